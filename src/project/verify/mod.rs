//! `verify` for root modules.
//!
//! `run` has the steps, `targets` and `unit_locks` find the lock files, and `repair` is `--fix`.
//! `installed` compares lock files with the installed providers and modules.
//! `registry`, `registry_hashes` and `registry_modules` compare them with the published packages.
//! `excluded` explains their failures in directories that the project file excludes.
//! `lock_file`, `lock_file_set` and `results` also serve the checks against a mirror, which are in
//! `mirror::verify`.

mod excluded;
mod hints;
mod installed;
mod lock_file;
mod lock_file_set;
mod registry;
mod registry_hashes;
mod registry_modules;
mod repair;
mod results;
mod run;
mod targets;
mod unit_locks;
mod unused;

pub use lock_file::{LockFileLocation, ParsedLockFile, comparable_hashes, format_hashes};
pub use lock_file_set::{LockFileSet, PackageLocks};
pub(crate) use registry_modules::VerifiedModules;
pub use results::{VerifyResults, finding_kind};
pub(crate) use run::{
    UNTRUSTED_CHECKOUT, check_published, is_unreachable_without_mirror, source_pool,
};
pub use run::{VerifyTarget, hashing_jobs, verify};
pub(crate) use targets::PublishedTargets;
pub use targets::named_lock_files;
