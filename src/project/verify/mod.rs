//! `verify` in all its forms: installed packages, a mirror by itself, and lock files against
//! mirrors and registries. Also `--fix`.

mod installed;
mod lock_file;
mod lock_file_set;
mod modules;
mod registry;
mod registry_hashes;
mod registry_modules;

pub(crate) use installed::{VerifyInstalledRequest, verify_installed};
pub(crate) use lock_file::{LockFileLocation, ParsedLockFile, comparable_hashes, format_hashes};
pub(crate) use lock_file_set::{LockFileSet, MirrorToVerify, PackageLocks, VerifyLocksRequest};
pub(crate) use registry::{VerifyPublishedRequest, verify_published};
