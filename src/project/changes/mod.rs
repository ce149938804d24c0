//! What `upgrade`, `lock` and `diff` tell people who review a change: one entry for each package and
//! pair of versions.
//!
//! `release` has the packages and their versions, `versions` collects the entries of all root
//! modules, and `locks` finds them in two states of a lock file.

mod locks;
mod release;
mod versions;

pub(crate) use locks::{
    DeletedLocks, MovedEntry, compare_modules, compare_providers, moved_entries,
};
pub use release::{DependencyAddr, DependencyRelease, DependencyReleaseKind};
pub use versions::{ChangeDetails, ChangeKind, ContentChange, VersionChange, VersionChanges};
