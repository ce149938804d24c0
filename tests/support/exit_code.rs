//! The exit codes of `provender` other than 0, as the manual lists them.
//!
//! The numbers are repeated here, not imported, so that the tests fail if the program changes one.

/// An I/O error, or an unreadable configuration or lock file.
pub const LOCAL: i32 = 1;
/// An invalid command line or project file.
pub const USAGE: i32 = 2;
/// A server requires a login, or has refused it.
pub const AUTHENTICATION: i32 = 4;
/// A wrong digest or signature, or a malicious archive.
pub const VERIFICATION: i32 = 10;
/// A lock file does not match the configuration, or a check has found other differences.
pub const DIFFERENCE: i32 = 11;
/// A package, version or platform does not exist, is denied, or is not available offline.
pub const NOT_FOUND: i32 = 12;
/// A server is unavailable, or its response is invalid.
pub const REMOTE: i32 = 13;
/// The user has pressed Ctrl-C.
pub const INTERRUPTED: i32 = 130;

/// The exit code of `terraform`, `tofu` and `terragrunt` for any error, also under `exec`.
pub const TOOL_ERROR: i32 = 1;
