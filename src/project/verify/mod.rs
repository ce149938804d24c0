//! `verify` for root modules.
//!
//! `run` has the steps, `targets` and `unit_locks` find the lock files, and `repair` is `--fix`.
//! `installed` compares lock files with the installed providers and modules.
//! `registry`, `registry_hashes` and `registry_modules` compare them with the published packages.
//! `lock_file` also serves the checks against a mirror, which are in `mirror::verify`.

mod installed;
mod lock_file;
mod registry;
mod registry_hashes;
mod registry_modules;
mod repair;
mod run;
mod targets;
mod unit_locks;

pub use lock_file::{
    LockFileLocation, LockFileSet, PackageLocks, ParsedLockFile, VerifyResults, comparable_hashes,
    finding_kind, format_hashes,
};
pub(crate) use registry_modules::VerifiedModules;
pub(crate) use run::{
    UNTRUSTED_CHECKOUT, check_published, is_unreachable_without_mirror, source_pool,
};
pub use run::{VerifyTarget, hashing_jobs, verify};
pub(crate) use targets::PublishedTargets;
pub use targets::named_lock_files;
