//! The results of a run: for each package, for the rules of a mirror, and for the run as a whole.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::version::Version;
use provender_protocols::signature::Verdict;
use provender_settings::PROJECT_FILE_NAME;

use crate::report::document::SummaryDocument;
use crate::report::module_outcome::ModuleOutcome;
use crate::report::reasons::attribute_to_registry;

/// Versions of providers.
pub type Releases = BTreeSet<(ProviderAddr, Version)>;

/// The provider releases that were selected only because of an address pattern. Each has hints that
/// say how to exclude the matched modules that require it.
pub type MatchedReleases = BTreeMap<(ProviderAddr, Version), BTreeSet<String>>;

/// Whether `error` alone shows that a release will always fail. An authentication error does not,
/// since a login may fix it.
pub fn is_broken_release(error: &Diagnostic) -> bool {
    error.is_permanent() && error.kind() != ErrorKind::Authentication
}

/// The hint for a release that would fail in every run, and that the run can do without. The block
/// goes to the end because the last matching block counts.
pub fn deny_hint(addr: &impl Display, version: &impl Display) -> String {
    format!(
        "to leave this release out, add `deny \"{addr}@{version}\" {{}}` to the end of `{PROJECT_FILE_NAME}`"
    )
}

/// The result for one provider package.
#[derive(Debug)]
pub struct PackageOutcome {
    /// The provider, its selected version and the platform.
    pub id: PackageId,
    pub action: Action,
    /// The version that was locked before, if it is another one.
    pub previous: Option<Version>,
    /// Whether the lock file had this version before, so that locking it only adds hashes.
    pub was_locked: bool,
    /// How the package was authenticated, if known.
    pub verdict: Option<Verdict>,
    /// Size of the archive in bytes, if known.
    pub size: Option<u64>,
    pub error: Option<Diagnostic>,
    /// Whether the source has a package, but it failed verification. The user has to find the
    /// cause.
    pub is_refused: bool,
    /// Path of the root module below the searched directory, if the run has several.
    pub root: Option<String>,
}

impl PackageOutcome {
    /// An outcome without an error or a root module. `size` is in bytes.
    pub fn new(id: PackageId, action: Action, verdict: Option<Verdict>, size: Option<u64>) -> Self {
        Self {
            id,
            action,
            previous: None,
            was_locked: false,
            verdict,
            size,
            error: None,
            is_refused: false,
            root: None,
        }
    }

    /// The outcome with the error "cannot `verb` `id`".
    pub fn failed(verb: &'static str, id: PackageId, failure: impl Into<Diagnostic>) -> Self {
        let error = package_error(verb, &id, failure);
        Self::from_error(id, error)
    }

    /// A failed outcome. It counts as refused if the error is a verification failure.
    pub fn from_error(id: PackageId, error: Diagnostic) -> Self {
        let is_refused = error.kind() == ErrorKind::Verification;
        Self { error: Some(error), is_refused, ..Self::new(id, Action::Failed, None, None) }
    }
}

/// The error "cannot `verb` `id`".
pub fn package_error(verb: &str, id: &PackageId, cause: impl Into<Diagnostic>) -> Diagnostic {
    attribute_to_registry(cause.into(), &id.addr).context(format!("cannot {verb} {id}"))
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
        let modules = self.modules.iter();
        modules.filter(|outcome| outcome.action == action).count()
    }

    /// The total size of the packages with this `action`, and whether all sizes were known.
    pub fn bytes(&self, action: Action) -> (u64, bool) {
        let sizes = || {
            self.packages
                .iter()
                .filter(|outcome| outcome.action == action)
                .map(|outcome| outcome.size)
        };
        (sizes().flatten().sum(), sizes().all(|size| size.is_some()))
    }

    /// All failures, starting with those of packages.
    pub fn errors(&self) -> impl Iterator<Item = &Diagnostic> {
        self.packages
            .iter()
            .filter_map(|outcome| outcome.error.as_ref())
            .chain(self.modules.iter().filter_map(|outcome| outcome.error.as_ref()))
            .chain(&self.failures)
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

/// What was done with a package, or would be done.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    /// Downloaded, verified and placed in an install directory.
    Installed,
    /// Would be installed without a download (`--dry-run`).
    WouldInstall,
    /// Downloaded, verified and placed in a mirror.
    Mirrored,
    /// Hashes were added to a lock file.
    Locked,
    /// Hashes would be added to a lock file (`--dry-run`).
    WouldLock,
    /// The package was already present and intact.
    Kept,
    /// Would be downloaded (`--dry-run`).
    WouldFetch,
    /// The provider has no package for this platform, or `verify` has no hash to compare it with.
    Skipped,
    /// Deleted from the package cache, or removed from a module lock.
    Removed,
    /// Would be deleted from the package cache, or removed from a module lock (`--dry-run`).
    WouldRemove,
    /// Verified without findings.
    Verified,
    /// The package has failed. Its error or its findings say why.
    Failed,
}

/// A version that a mirror denies, holds back, deprecates, allows again or reserves. None of these
/// is a failure.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct PolicyOutcome {
    /// The address of a provider or a registry module.
    pub address: String,
    pub decision: PolicyDecision,
    /// Completes "version 1.2.3 is …", e.g. `denied: deletes buckets`.
    pub description: String,
    pub version: String,
}

/// What the rules of a project file decided for a version in a mirror.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum PolicyDecision {
    Denied,
    HeldBack,
    Deprecated,
    /// The version is allowed again, after it was denied or deprecated.
    Allowed,
    /// The version number is taken, because a release was published under it in another mirror.
    Reserved,
}

impl PolicyDecision {
    /// The word in JSON output.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Denied => "denied",
            Self::HeldBack => "held_back",
            Self::Deprecated => "deprecated",
            Self::Allowed => "allowed",
            Self::Reserved => "reserved",
        }
    }
}
