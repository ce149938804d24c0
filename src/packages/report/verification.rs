//! The result of `verify`: what was verified, and all problems.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, LockSuggestion, ReasonDetail, Suggestion, hint,
};
use provender_foundation::version::Version;
use provender_protocols::signature::Verdict;

use crate::report::finding::{Finding, FindingKind, Fixability};
use crate::report::format::pluralize;
use crate::report::outcome::{Action, PackageOutcome};
use crate::report::reasons::{module_fact, outdated_lock_error, update_locks_hint};
use crate::report::summary::Summary;

/// The checked packages and the findings of one `verify` run.
#[derive(Debug, Default, JsonSchema)]
#[schemars(with = "VerifyDocument<'static>")]
pub struct VerifyReport {
    /// The checked packages, each verified, skipped or failed, and errors that prevented a check.
    pub summary: Summary,
    /// All problems, sorted by address, version, platform and kind.
    pub findings: Vec<Finding>,
    /// Whether `--fix` was tried or can be tried.
    pub fix_state: FixState,
    pub verified_against: VerifiedAgainst,
    /// Whether the report covers all root modules of `--recursive`, so that hints are about all of
    /// them.
    pub is_recursive: bool,
    /// Whether packages are missing because none is installed, as in a fresh clone. One error then
    /// stands for these findings.
    pub has_nothing_installed: bool,
}

/// The reference that packages were compared with.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum VerifiedAgainst {
    /// Packages were compared with the hashes in a lock file, and not with signatures.
    #[default]
    LockFile,
    /// The publishers' signed checksums, where available.
    Signatures,
}

/// Whether hints suggest `--fix`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum FixState {
    /// `--fix` has not been tried, so hints suggest it.
    #[default]
    Available,
    /// `--fix` was already tried, or cannot be used.
    Unavailable,
}

impl VerifyReport {
    /// Combines the checked packages with their problems. A package with a problem counts as
    /// failed.
    pub fn new(
        checked: BTreeMap<PackageId, CheckedDetails>,
        findings: Vec<Finding>,
        failures: Vec<Diagnostic>,
    ) -> Self {
        let checked =
            checked.into_iter().map(|(id, details)| CheckedPackage { id, root: None, details });
        Self::for_roots(checked, findings, failures)
    }

    /// Like [`Self::new`], but each root module has its own packages.
    pub fn for_roots(
        checked: impl IntoIterator<Item = CheckedPackage>,
        mut findings: Vec<Finding>,
        failures: Vec<Diagnostic>,
    ) -> Self {
        findings.sort_by(|a, b| sort_key(a).cmp(&sort_key(b)));
        findings.dedup();

        let by_package = FindingsByPackage::new(&findings);
        let outcome = |CheckedPackage { id, root, details }: CheckedPackage| {
            let is_in_root = |finding: &&Finding| root.is_none() || finding.lock_name == root;
            let related = by_package.for_package(&id);
            let package_findings = || related.iter().copied().filter(is_in_root);

            let action = details.action(package_findings().next());
            let is_invalidated =
                package_findings().any(|finding| finding.kind.invalidates_verdict());
            let verdict = if is_invalidated { None } else { details.verdict };

            let outcome = PackageOutcome::new(id, action, verdict, details.size);
            PackageOutcome { root, ..outcome }
        };
        let packages = checked.into_iter().map(outcome).collect();

        Self {
            summary: Summary { packages, failures, ..Summary::default() },
            findings,
            ..Self::default()
        }
    }

    /// The problems that are not fixed.
    pub fn remaining(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| !finding.fixed)
    }

    /// Whether `--fix` may repair any of the problems.
    pub fn is_fixable(&self) -> bool {
        self.findings.iter().any(|finding| finding.fixability() == Fixability::Automatic)
    }

    /// The findings to list. If nothing is installed, a single error replaces the `Missing`
    /// findings.
    pub fn specific_findings(&self) -> impl Iterator<Item = &Finding> {
        let findings = self.findings.iter();
        findings
            .filter(|finding| !self.has_nothing_installed || finding.kind != FindingKind::Missing)
    }

    /// The errors, besides the findings, for lock files that `lock` would change.
    pub fn outdated_lock_errors(&self) -> impl Iterator<Item = &Diagnostic> {
        let errors = self.summary.errors();
        errors.filter(|error| error.is_outdated_lock() && error.kind() == ErrorKind::Difference)
    }

    /// Whether `lock` has to run. Its hint then also covers the packages that are not installed.
    pub fn needs_lock(&self) -> bool {
        self.remaining().any(Finding::needs_lock) || self.outdated_lock_errors().next().is_some()
    }

    /// The error for the remaining problems, and the errors that prevented a check or a repair.
    pub fn errors(&self) -> Vec<Diagnostic> {
        let mut findings: Vec<_> =
            self.specific_findings().filter(|finding| !finding.fixed).collect();

        // Findings that `lock` repairs are merged into the error about outdated lock files, so that
        // one cause gives one error.
        let mut unlocked = Vec::new();
        if self.outdated_lock_errors().next().is_some() {
            findings.retain(|finding| {
                !(finding.needs_install && finding.kind.error_kind() == ErrorKind::Difference)
            });
            unlocked.extend(findings.extract_if(.., |finding| finding.needs_lock()));
        }

        let mut errors = Vec::from_iter(self.failure(findings));
        errors.extend(unlocked.into_iter().map(|finding| self.unlocked_error(finding)));
        errors.extend(self.summary.errors().cloned());

        if self.has_nothing_installed && !self.needs_lock() {
            let error = FindingKind::Missing.error_kind().error("nothing is installed");
            errors.push(error.hint(hint!("run ", Suggestion::Install, " first")));
        }

        errors
    }

    fn unlocked_error(&self, finding: &Finding) -> Diagnostic {
        let address = finding.subject.address().unwrap_or_default();
        let predicate = "differs from the lock file";
        let fact = match finding.subject.module {
            Some(_) => module_fact(&address, None, predicate),
            None => ReasonDetail::new(format!("`{address}`"), predicate),
        };

        outdated_lock_error(fact.to_string(), vec![fact])
            .with_hints(hint_for(finding, self.fix_state))
            .in_root("verify", self.root_of(finding))
    }

    fn root_of<'f>(&self, finding: &'f Finding) -> Option<&'f str> {
        if self.is_recursive { finding.lock_name.as_deref() } else { None }
    }

    /// The error for `findings`; `None` if there are none.
    fn failure(&self, mut findings: Vec<&Finding>) -> Option<Diagnostic> {
        let error_kind =
            ErrorKind::most_severe(findings.iter().map(|finding| finding.kind.error_kind()))?;
        let problems = pluralize(findings.len(), "problem");

        if self.needs_lock() {
            findings.retain(|finding| !finding.needs_install);
        }
        findings.sort_by_key(|finding| finding.kind);
        let hints = Hint::merge(findings.into_iter().filter_map(|finding| {
            Some(hint_for(finding, self.fix_state)?.for_roots(self.root_of(finding)))
        }));

        Some(error_kind.error(format!("verification found {problems}")).with_hints(hints))
    }

    /// Adds the problems of the verification `before` that `--fix` has repaired, marked as fixed.
    #[must_use]
    pub fn after_fix(mut self, before: &Self) -> Self {
        let remaining: BTreeSet<_> = self.findings.iter().map(Finding::dedup_key).collect();
        let resolved =
            before.findings.iter().filter(|finding| !remaining.contains(&finding.dedup_key()));
        let fixed = |finding: &Finding| Finding { fixed: true, ..finding.clone() };
        let fixed: Vec<Finding> = resolved.map(fixed).collect();
        drop(remaining);

        self.findings.extend(fixed);
        self.findings.sort_by(|a, b| sort_key(a).cmp(&sort_key(b)));
        self.fix_state = FixState::Unavailable;
        self
    }
}

/// A package that was checked.
pub struct CheckedPackage {
    pub id: PackageId,
    /// The root module, if each has its own packages.
    pub root: Option<String>,
    pub details: CheckedDetails,
}

/// The verdict of a checked package and its size in bytes, where known.
#[derive(Debug, Clone, Default)]
pub struct CheckedDetails {
    pub verdict: Option<Verdict>,
    pub size: Option<u64>,
    /// Whether there was no hash to compare the package with. It then counts as skipped.
    pub lacks_hash: bool,
}

impl CheckedDetails {
    /// How the package counts, given its first problem.
    pub fn action(&self, finding: Option<&Finding>) -> Action {
        match finding {
            Some(_) => Action::Failed,
            None if self.lacks_hash => Action::Skipped,
            None => Action::Verified,
        }
    }
}

/// Problems by the provider and version that they concern.
struct FindingsByPackage<'f>(BTreeMap<(&'f ProviderAddr, Option<&'f Version>), Vec<&'f Finding>>);

impl<'f> FindingsByPackage<'f> {
    /// Groups `findings` by provider and version. An unknown file beside packages is not a problem
    /// of the packages, so it is left out.
    fn new(findings: &'f [Finding]) -> Self {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        for finding in findings {
            let subject = &finding.subject;
            let is_file_finding =
                matches!(finding.kind, FindingKind::UnexpectedFile | FindingKind::Leftover);
            if let Some(addr) = &subject.addr
                && !(is_file_finding && subject.platform.is_none())
            {
                let key = (addr, subject.version.as_ref());
                all.entry(key).or_default().push(finding);
            }
        }

        Self(all)
    }

    /// The problems of a package, including those of its version and provider.
    fn for_package(&self, id: &PackageId) -> Vec<&'f Finding> {
        let keys = [None, Some(&id.version)].map(|version| (&id.addr, version));
        let related = keys.into_iter().filter_map(|key| self.0.get(&key));
        let matches_platform = |finding: &&Finding| {
            let platform = finding.subject.platform.as_ref();
            platform.is_none_or(|platform| *platform == id.platform)
        };
        related.flatten().copied().filter(matches_platform).collect()
    }
}

fn sort_key(finding: &Finding) -> impl Ord + '_ {
    (
        &finding.lock_name,
        &finding.subject,
        finding.kind,
        &finding.path,
        &finding.actual,
        &finding.expected,
    )
}

fn hint_for(finding: &Finding, fix_state: FixState) -> Option<Hint> {
    let is_fixable = finding.fixability() == Fixability::Automatic;
    let is_fixable_kind = finding.kind.fixability() == Fixability::Automatic;
    if is_fixable_kind && (!is_fixable || fix_state == FixState::Unavailable) {
        return None;
    }

    if let (FindingKind::Unlocked, Some(platform)) = (finding.kind, &finding.subject.platform)
        && finding.hint.is_none()
    {
        return Some(update_locks_hint(LockSuggestion::repair().platform(platform)));
    }

    finding.hint.clone().or_else(|| finding.kind.hint(&finding.subject))
}

#[derive(Serialize, JsonSchema)]
struct VerifyDocument<'r> {
    #[serde(flatten)]
    summary: &'r Summary,
    findings: &'r [Finding],
}

impl Serialize for VerifyReport {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        VerifyDocument { summary: &self.summary, findings: &self.findings }.serialize(serializer)
    }
}
