//! The dependency lock file, `.terraform.lock.hcl`, and the module lock, `.provender.lock.hcl`.
//!
//! `providers` parses and renders the first ([`Locks`]), and `modules` the second ([`ModuleLock`]).
//! `file` reads either from disk.

mod file;
mod modules;
mod providers;

pub(crate) use file::{LockFileError, LockFileText, no_lock_file};
pub use modules::ModuleLock;
pub(crate) use modules::{LockedModule, MODULE_LOCK_NAME};
pub(crate) use providers::{LOCK_FILE_NAME, NonCanonicalConstraints, OtherBlocks};
pub use providers::{Locks, ProviderLock, parse_header_tool};
