//! The result of `check`. Its parts often find the same problem, which is reported once.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ErrorScope};
use provender_packages::report::{Finding, FindingKind, Summary, VerifyReport};

use crate::roots::RunSummary;

/// The problems of all root modules.
#[derive(Debug, JsonSchema)]
#[schemars(with = "CheckDocument<'static>")]
pub struct CheckReport {
    /// What `lock --check` and `install --locked` would report.
    pub roots: RunSummary,
    /// What `verify --registry` would add.
    pub published: VerifyReport,
}

impl CheckReport {
    pub(super) fn new(mut roots: RunSummary, mut published: VerifyReport) -> Self {
        remove_repetitions(&mut published, &roots);

        let mut findings = BTreeMap::<&str, Vec<&Finding>>::new();
        for finding in &published.findings {
            findings.entry(finding_root(finding)).or_default().push(finding);
        }
        for root in &mut roots.roots {
            if let Some(findings) = findings.get(root.name.as_str()) {
                remove_errors_with_findings(&mut root.summary, findings);
            }
        }

        Self { roots, published }
    }

    /// The error that stands for the findings, and all others.
    pub fn errors(&self) -> Vec<Diagnostic> {
        let mut errors = self.published.errors();
        errors.extend(self.roots.summaries().flat_map(Summary::errors).cloned());
        errors
    }

    /// The root modules that a finding or an error names, including those that only the comparison
    /// of hashes reads.
    pub fn failed_roots(&self) -> BTreeSet<&str> {
        let failed = self.roots.roots.iter().filter(|root| root.summary.error_kind().is_some());

        let mut names: BTreeSet<_> = failed.map(|root| root.name.as_str()).collect();
        names.extend(self.published.findings.iter().map(finding_root));
        names.extend(self.published.summary.errors().filter_map(|error| split_root(error).0));
        names
    }
}

/// Removes what the errors of `roots` say already. All that `lock` repairs is then one error, with
/// one command.
fn remove_repetitions(published: &mut VerifyReport, roots: &RunSummary) {
    let summaries: BTreeMap<&str, &Summary> =
        roots.roots.iter().map(|root| (root.name.as_str(), &root.summary)).collect();
    let errors_of = |root: &str| summaries.get(root).copied().into_iter().flat_map(Summary::errors);
    let is_outdated = |root: &str| errors_of(root).any(Diagnostic::is_outdated_lock);

    // `lock` has refused an invalid file with an error of its own, unless it can repair it.
    published.findings.retain(|finding| {
        let root = finding_root(finding);
        let is_invalid = finding.kind == FindingKind::InvalidLockFile;
        let is_refused =
            is_invalid && errors_of(root).any(|error| error.kind() == ErrorKind::Local);
        !(is_refused || ((is_invalid || finding.needs_lock()) && is_outdated(root)))
    });

    let is_repeated = |error: &Diagnostic, root: Option<&str>| {
        let (named, cause) = split_root(error);
        let root = named.or(root).unwrap_or_default();
        (error.is_outdated_lock() && is_outdated(root))
            || errors_of(root).any(|known| split_root(known).1 == cause)
    };
    published.summary.failures.retain(|error| !is_repeated(error, None));
    for module in &mut published.summary.modules {
        module.error.take_if(|error| is_repeated(error, module.root.as_deref()));
    }
}

/// Removes the errors about packages for which there is a finding of the same severity. A finding
/// shows the hashes, and does not advise to lock a forged one again.
fn remove_errors_with_findings(summary: &mut Summary, findings: &[&Finding]) {
    let like = |kind| findings.iter().filter(move |finding| finding.kind.error_kind() == kind);

    for package in &mut summary.packages {
        let addr = Some(&package.id.addr);
        package.error.take_if(|error| {
            like(error.kind()).any(|finding| finding.subject.addr.as_ref() == addr)
        });
    }
    for module in &mut summary.modules {
        let key = Some(&module.key);
        module
            .error
            .take_if(|error| like(error.kind()).any(|finding| finding.subject.module_key() == key));
    }

    // `lock` takes a forged checksum for the sign of a replaced release.
    let is_unpublished = |finding: &&Finding| {
        finding.kind == FindingKind::UnpublishedHash && finding.subject.addr.is_some()
    };
    if findings.iter().any(is_unpublished) {
        summary.failures.retain(|error| error.kind() != ErrorKind::Verification);
    }
}

/// The name of the root module of `finding`; empty if the run has only one.
fn finding_root(finding: &Finding) -> &str {
    finding.lock_name.as_deref().unwrap_or_default()
}

/// The root module that `error` names, and the error without that context.
fn split_root(error: &Diagnostic) -> (Option<&str>, &Diagnostic) {
    match (error.scope(), error.chain().nth(1)) {
        (Some(ErrorScope::Root { dir, .. }), Some(cause)) => (Some(dir), cause),
        (Some(_) | None, _) => (None, error),
    }
}

#[derive(Serialize, JsonSchema)]
struct CheckDocument<'r> {
    #[serde(flatten)]
    published: &'r VerifyReport,
    /// The root modules. The other fields are about the comparison of hashes; other problems are
    /// only in `errors`.
    checked_roots: Vec<&'r str>,
    /// Those that a problem names.
    failed_roots: Vec<&'r str>,
}

impl Serialize for CheckReport {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let checked = self.roots.roots.iter().map(|root| root.name.as_str());

        let document = CheckDocument {
            published: &self.published,
            checked_roots: checked.map(dir_name).collect(),
            failed_roots: self.failed_roots().into_iter().map(dir_name).collect(),
        };
        document.serialize(serializer)
    }
}

/// The only root module of a run has no name.
fn dir_name(name: &str) -> &str {
    if name.is_empty() { "." } else { name }
}
