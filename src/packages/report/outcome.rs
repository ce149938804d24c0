//! The results of a run for each package, and for the rules of a mirror.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::version::Version;
use provender_protocols::signature::Verdict;
use provender_settings::PROJECT_FILE_NAME;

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
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum PolicyDecision {
    Denied,
    HeldBack,
    Deprecated,
    /// The version is allowed again, after it was denied or deprecated.
    Allowed,
    /// The version number is taken, because a release was published under it in another mirror.
    Reserved,
}
