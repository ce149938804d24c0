//! What a run did with a package or module.

use schemars::JsonSchema;

/// What was done with a package, or would be done.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, JsonSchema)]
#[schemars(rename_all = "snake_case")]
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

impl Action {
    /// The word in JSON output.
    pub fn name(self) -> &'static str {
        match self {
            Self::Installed => "installed",
            Self::WouldInstall => "would_install",
            Self::Mirrored => "mirrored",
            Self::Locked => "locked",
            Self::WouldLock => "would_lock",
            Self::Kept => "kept",
            Self::WouldFetch => "would_fetch",
            Self::Skipped => "skipped",
            Self::Removed => "removed",
            Self::WouldRemove => "would_remove",
            Self::Verified => "verified",
            Self::Failed => "failed",
        }
    }
}
