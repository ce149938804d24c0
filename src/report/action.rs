//! What a run did with a package or module.

/// What was done with a package, or would be done.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Action {
    /// Downloaded, verified and placed in an install directory.
    Installed,
    /// Downloaded, verified and placed in a mirror.
    Mirrored,
    /// Hashes were added to a lock file.
    Locked,
    /// Hashes would be added to a lock file (`--check`).
    WouldLock,
    /// Already present and intact.
    Kept,
    /// Would be downloaded (`--dry-run`).
    WouldFetch,
    /// Not published for the platform (`--missing-platform skip`).
    Skipped,
    /// Deleted from the package cache, or removed from a module lock.
    Removed,
    /// Would be deleted from the package cache (`--dry-run`), or removed from a module lock
    /// (`--check`).
    WouldRemove,
    /// Verified without findings.
    Verified,
    /// The error or the findings say why.
    Failed,
}

impl Action {
    /// The word in JSON output.
    pub fn name(self) -> &'static str {
        match self {
            Self::Installed => "installed",
            Self::Mirrored => "mirrored",
            Self::Locked => "locked",
            Self::WouldLock => "lock",
            Self::Kept => "kept",
            Self::WouldFetch => "fetch",
            Self::Skipped => "skipped",
            Self::Removed => "removed",
            Self::WouldRemove => "remove",
            Self::Verified => "verified",
            Self::Failed => "failed",
        }
    }
}
