//! The text of the module lock, `.provender.lock.hcl`, which records the package of each module
//! call that is not local.
//!
//! The format is our own. The file is next to the tools' lock file, which cannot contain modules,
//! and like that one it belongs in version control. This module does not access files.
//!
//! Format 2 has a `package` block for each package, with a `module` line for each of its calls.
//! Format 1, which has no `format` argument, repeats the package in a `module` block for each call.
//! Only `read` knows it. Both parse to the same entries, and a file is rewritten only if they change.
//!
//! Unknown blocks and arguments are refused. If they were skipped, an older version would compare
//! less than intended and would remove them when it writes the file. So raise `FORMAT` to add one,
//! and keep reading all earlier formats.

mod locked;
mod read;
mod render;

pub use locked::{LockedModule, MODULE_LOCK_NAME, ModuleLock};

/// The format that is written, and the newest one that is read.
const FORMAT: u32 = 2;

/// The `exact_hash` of a package that was locked before line ends were recorded.
const UNKNOWN_HASH: &str = "unknown";
