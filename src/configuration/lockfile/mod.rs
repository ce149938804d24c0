//! The dependency lock file, `.terraform.lock.hcl`, and the module lock, `.provender.lock.hcl`.
//!
//! `providers` parses and renders the first ([`ProviderLocks`]), and `modules` the second ([`ModuleLock`]).
//! `location` says where they are, `file` reads either from disk, and `update` decides on its new
//! text.

mod file;
mod location;
mod modules;
mod providers;
mod update;

pub use file::{LockFileError, LockFileText, RepeatedEntries, max_lock_file_bytes, no_lock_file};
pub use location::{LockFilePath, LockFiles, LockOwner};
pub use modules::{LockedModule, MODULE_LOCK_NAME, ModuleLock};
pub use providers::{
    LOCK_FILE_NAME, NonCanonicalConstraints, ProviderLock, ProviderLocks, UnknownLockBlocks,
    parse_header_tool,
};
pub use update::{commented_lock_text, updated_lock_text};
