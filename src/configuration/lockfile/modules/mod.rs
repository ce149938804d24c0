//! The text of the module lock, `.provender.lock.hcl`, which records the package of each module
//! call that is not local.
//!
//! The format is our own. The file is next to the tools' lock file, which cannot contain modules,
//! and like that one it belongs in version control. This module does not access files.
//!
//! Unknown blocks and arguments are refused, because they may come from newer versions. If they
//! were skipped, an older version would compare less than intended and would remove them when it
//! writes the file. Instead, it reports that it is too old.

mod locked;
mod read;
mod render;

pub use locked::{LockedModule, MODULE_LOCK_NAME, ModuleLock};
