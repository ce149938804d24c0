//! The results of a command as a whole, and their serialized form. The comments of the fields of
//! that form are their text in the manual.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::version::Version;
use provender_protocols::signature::Verdict;

use crate::report::module_outcome::ModuleOutcome;
use crate::report::outcome::{
    Action, MatchedReleases, PackageOutcome, PolicyDecision, PolicyOutcome, Releases, deny_hint,
    is_broken_release,
};

/// The packages of one or more summaries, and their totals.
#[derive(Debug, Serialize, JsonSchema)]
pub struct SummaryDocument {
    packages: Vec<PackageRow>,
    /// The versions that the project file denies, holds back or allows.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    policy: Vec<PolicyRow>,
    #[serde(rename = "summary")]
    pub totals: Totals,
}

impl SummaryDocument {
    /// Merges the summaries into one document, in the given order.
    pub fn new(summaries: &[&Summary]) -> Self {
        let mut packages = Vec::new();
        for summary in summaries {
            packages.extend(summary.packages.iter().map(PackageRow::from_provider));
            packages.extend(summary.modules.iter().map(PackageRow::from_module));
        }

        let mut document = Self::from_rows(packages);
        for summary in summaries {
            document.policy.extend(summary.policy.iter().map(PolicyRow::new));
            document.totals.failed += summary.failures.len();
        }

        document
    }

    /// Computes the totals from the rows. The document has no policy decisions.
    pub fn from_rows(packages: Vec<PackageRow>) -> Self {
        Self { totals: Totals::new(&packages), packages, policy: Vec::new() }
    }
}

impl Serialize for Summary {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        SummaryDocument::new(&[self]).serialize(serializer)
    }
}

/// The counts and the size in the JSON form of a summary.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Totals {
    /// The number of packages for each action that occurs.
    #[serde(flatten)]
    #[schemars(with = "BTreeMap<String, usize>")]
    actions: BTreeMap<Action, usize>,
    /// The number of errors. Each other `action` that occurs has its number of packages, too.
    failed: usize,
    /// The size of the new packages, each counted once.
    bytes: u64,
}

impl Totals {
    fn new(packages: &[PackageRow]) -> Self {
        let mut actions = BTreeMap::new();
        let mut sizes = BTreeMap::new();
        for row in packages {
            *actions.entry(row.action).or_default() += 1;

            if matches!(row.action, Action::Installed | Action::Mirrored | Action::WouldFetch)
                && let Some(size) = row.size
            {
                sizes.insert((&row.address, &row.version, &row.platform), size);
            }
        }

        let failed = actions.remove(&Action::Failed).unwrap_or(0);
        Self { actions, failed, bytes: sizes.values().sum() }
    }
}

/// What happened to a provider package or a module.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PackageRow {
    /// `provider` or `module`.
    kind: &'static str,
    /// The address of a provider, or the source of a module.
    address: String,
    /// For a module, only if it comes from a registry.
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<String>,
    /// Only for a provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    platform: Option<String>,
    /// The call of a module, as in `modules.json`.
    #[serde(skip_serializing_if = "String::is_empty")]
    key: String,
    /// The root module, if there are several.
    #[serde(skip_serializing_if = "Option::is_none")]
    root: Option<String>,
    action: Action,
    /// `signed`, `checksum` or `unauthenticated`.
    verdict: Option<&'static str>,
    /// A key id.
    signed_by: Option<String>,
    /// In bytes. In the `cache` commands, with the unpacked files.
    size: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<ErrorRow>,
}

impl PackageRow {
    /// The row of kind `provider`. Its `key` is empty, since only module calls have one.
    pub fn from_provider(outcome: &PackageOutcome) -> Self {
        let (verdict, signed_by) = match &outcome.verdict {
            Some(Verdict::Signed { key_id, .. }) => (Some("signed"), Some(key_id.clone())),
            Some(Verdict::Checksum) => (Some("checksum"), None),
            Some(Verdict::Unauthenticated) => (Some("unauthenticated"), None),
            None => (None, None),
        };

        Self {
            kind: "provider",
            address: outcome.id.addr.to_string(),
            version: Some(outcome.id.version.to_string()),
            platform: Some(outcome.id.platform.to_string()),
            key: String::new(),
            root: outcome.root.clone(),
            action: outcome.action,
            verdict,
            signed_by,
            size: outcome.size,
            error: outcome.error.as_ref().map(ErrorRow::new),
        }
    }

    fn from_module(outcome: &ModuleOutcome) -> Self {
        Self {
            kind: "module",
            address: outcome.source.clone(),
            version: outcome.version.clone(),
            platform: None,
            key: outcome.key.clone(),
            root: outcome.root.clone(),
            action: outcome.action,
            verdict: None,
            signed_by: None,
            size: None,
            error: outcome.error.as_ref().map(ErrorRow::new),
        }
    }
}

/// The error of a package or a root module. Its causes and hints are in the run's list of errors.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ErrorRow {
    kind: &'static str,
    message: String,
}

impl ErrorRow {
    /// Takes the message and the error kind of `error`, without its causes and hints.
    pub fn new(error: &Diagnostic) -> Self {
        Self { kind: error.kind().name(), message: error.to_string() }
    }
}

/// A version that a mirror denies, holds back or allows again.
#[derive(Debug, Serialize, JsonSchema)]
struct PolicyRow {
    address: String,
    version: String,
    /// `denied`, `held_back`, `allowed` or `reserved`.
    #[schemars(with = "String")]
    decision: PolicyDecision,
    message: String,
}

impl PolicyRow {
    fn new(outcome: &PolicyOutcome) -> Self {
        let PolicyOutcome { address, version, decision, description } = outcome.clone();
        Self { address, version, decision, message: description }
    }
}

/// The results of a command for one root module, mirror or cache.
#[derive(Debug, Default, JsonSchema)]
#[schemars(with = "SummaryDocument")]
pub struct Summary {
    /// Sorted by address, version and platform.
    pub packages: Vec<PackageOutcome>,
    /// One entry for each call of a module that is not local, sorted by key.
    pub modules: Vec<ModuleOutcome>,
    /// The versions that a mirror denies, holds back or allows again.
    pub policy: BTreeSet<PolicyOutcome>,
    /// The releases that the run can do without: only an address pattern selects them, or they are
    /// older matches under `--latest` or `--all-versions`.
    pub optional: Releases,
    pub matched: MatchedReleases,
    /// Failures that concern no single package, such as an address without a matching version.
    pub failures: Vec<Diagnostic>,
    /// Why providers that only an unread state may need are not installed. These are not among the
    /// [`Self::errors`].
    pub optional_failures: Vec<Diagnostic>,
    /// The names of the lock files that were written.
    pub written_lock_files: Vec<&'static str>,
    /// Whether `install` has left lock entries for `lock` to update.
    pub needs_lock: bool,
    /// The lock files that a preview would change. Only `--check` counts these as failures.
    pub differences: Vec<Diagnostic>,
}

/// Adds the `new` rows whose keys `rows` lacks. A failure replaces a success. Returns the errors of
/// the rows that have failed twice, for different reasons.
fn merge_rows<R, K: Ord>(
    rows: &mut Vec<R>,
    new: Vec<R>,
    key: impl Fn(&R) -> K,
    error: impl Fn(&R) -> Option<&Diagnostic>,
) -> Vec<Diagnostic> {
    let mut indices = BTreeMap::<K, usize>::new();
    indices.extend(rows.iter().map(&key).zip(0..));

    let mut errors = Vec::new();
    for row in new {
        let Some(&index) = indices.get(&key(&row)) else {
            rows.push(row);
            continue;
        };

        match (error(&rows[index]), error(&row)) {
            (None, Some(_)) => rows[index] = row,
            (Some(first), Some(second)) if first != second => errors.push(second.clone()),
            (_, _) => {}
        }
    }

    errors
}

impl Summary {
    /// Adds the results for another tool or group. A package or module that both have appears once,
    /// and counts as failed if it has failed in either.
    pub fn merge(&mut self, other: Self) {
        let id = |package: &PackageOutcome| package.id.clone();
        let errors = merge_rows(&mut self.packages, other.packages, id, |row| row.error.as_ref());
        self.failures.extend(errors);
        self.sort();

        let name = |module: &ModuleOutcome| {
            (module.key.clone(), module.source.clone(), module.version.clone())
        };
        let errors = merge_rows(&mut self.modules, other.modules, name, |row| row.error.as_ref());
        self.failures.extend(errors);

        self.policy.extend(other.policy);
        self.optional.extend(other.optional);
        self.matched.extend(other.matched);
        self.failures.extend(other.failures);
        self.optional_failures.extend(other.optional_failures);
        self.written_lock_files.extend(other.written_lock_files);
        self.differences.extend(other.differences);
    }

    /// The versions that were skipped for every platform.
    fn skipped_releases(&self) -> Releases {
        let version =
            |package: &PackageOutcome| (package.id.addr.clone(), package.id.version.clone());
        let (skipped, rest): (Vec<_>, Vec<_>) =
            self.packages.iter().partition(|package| package.action == Action::Skipped);
        let present: BTreeSet<_> = rest.into_iter().map(version).collect();
        let skipped: BTreeSet<_> = skipped.into_iter().map(version).collect();
        &skipped - &present
    }

    /// Errors for provider versions that lack all requested platforms, and that a module selected
    /// by an address pattern requires.
    pub fn unusable_module_errors(&self) -> Vec<Diagnostic> {
        let error = |release: &(ProviderAddr, Version)| {
            let hints = self.matched.get(release).filter(|hints| !hints.is_empty())?;
            let (addr, version) = release;
            let message =
                format!("a module requires `{addr}` {version}, which lacks all required platforms");
            Some(ErrorKind::NotFound.error(message).with_hints(hints.clone()))
        };

        self.skipped_releases().iter().filter_map(error).collect()
    }

    /// Adds a hint with a `deny` block to each permanent failure of an optional release. An
    /// explicitly named provider gets no hint if all its packages have failed, since one release is
    /// then not the cause.
    pub fn suggest_denials(&mut self) {
        let succeeded = self
            .packages
            .iter()
            .filter(|package| package.error.is_none() && package.action != Action::Skipped);
        let working: BTreeSet<_> = succeeded.map(|package| package.id.addr.clone()).collect();

        for PackageOutcome { id, error, .. } in &mut self.packages {
            let release = (id.addr.clone(), id.version.clone());
            let is_broken_match = self.matched.contains_key(&release)
                && error.as_ref().is_some_and(is_broken_release);

            if self.optional.contains(&release)
                && (is_broken_match || working.contains(&id.addr))
                && let Some(failure) = error.take_if(|error| error.is_permanent())
            {
                *error = Some(failure.hint(deny_hint(&id.addr, &id.version)));
            }
        }
    }

    /// Sorts the provider packages by id. Modules keep their order.
    pub fn sort(&mut self) {
        self.packages.sort_by(|a, b| a.id.cmp(&b.id));
    }

    /// The number of provider packages with this action. Modules do not count.
    pub fn count(&self, action: Action) -> usize {
        self.packages.iter().filter(|outcome| outcome.action == action).count()
    }

    /// The number of modules with this action. Provider packages do not count.
    pub fn count_modules(&self, action: Action) -> usize {
        self.modules.iter().filter(|outcome| outcome.action == action).count()
    }

    /// The total size of the packages with this `action`, and whether all sizes were known.
    pub fn bytes(&self, action: Action) -> (u64, bool) {
        let outcomes = self.packages.iter().filter(|outcome| outcome.action == action);
        let mut sizes = outcomes.map(|outcome| outcome.size);
        (sizes.clone().flatten().sum(), sizes.all(|size| size.is_some()))
    }

    /// All failures, starting with those of packages.
    pub fn errors(&self) -> impl Iterator<Item = &Diagnostic> {
        let packages = self.packages.iter().filter_map(|outcome| outcome.error.as_ref());
        let modules = self.modules.iter().filter_map(|outcome| outcome.error.as_ref());
        packages.chain(modules).chain(&self.failures)
    }

    /// Like [`Self::errors`], without the rest of the summary.
    pub fn into_errors(self) -> Vec<Diagnostic> {
        self.errors().cloned().collect()
    }

    /// The error kind of the most serious failure; `None` if there was no failure.
    pub fn error_kind(&self) -> Option<ErrorKind> {
        ErrorKind::most_severe(self.errors().map(Diagnostic::kind))
    }
}
