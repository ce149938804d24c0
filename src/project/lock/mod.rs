//! `lock`: writes the difference between resolved root modules and their lock files.
//!
//! - `command` finds the root modules and returns the report, and `run` has the steps.
//! - `plan` holds the new locks of a root module, and writes or compares them. `write` does that
//!   for one file.
//! - `providers` hashes all provider packages, and `hasher` hashes a single package.
//! - `platforms` finds the platforms that an upgrade keeps.
//! - `warnings` names the locks that will not hold.

mod command;
mod hasher;
mod plan;
mod platforms;
mod providers;
mod run;
mod warnings;
mod write;

pub(crate) use command::LockRequest;
pub use command::{
    LockOptions, LockReport, LockRules, LockSelection, OutdatedFile, lock, version_hint,
};
pub use hasher::PackageHasher;
pub(crate) use hasher::attribute_cached_hashes;
pub use plan::{LockPlan, ToleratedFailures, apply_plans};
pub use platforms::PlatformDetector;
pub use providers::hash_providers;
pub(crate) use providers::{NeededPackages, hash_packages, needed_packages};
pub use run::unlocked_provider_errors;
pub(crate) use run::{lock_resolved, resolve_for_lock};
pub(crate) use write::{apply_module_changes, change_action};
