//! What `upgrade`, `lock` and `diff` tell people who review a change: one entry for each package and
//! pair of versions.
//!
//! `release` has the packages and their versions, `versions` collects the entries of all root
//! modules, and `locks` finds them in two states of a lock file. `calls` finds the earlier entry of each
//! module call.

mod calls;
mod locks;
mod release;
mod versions;

pub(crate) use calls::{ChangedEntries, LockStates, MovedEntry, changed_entries};
pub(crate) use locks::{DeletedLocks, compare_modules, compare_providers};
pub use release::{DependencyAddr, DependencyRelease, DependencyReleaseKind};
pub use versions::{ChangeDetails, ChangeKind, ContentChange, VersionChange, VersionChanges};
