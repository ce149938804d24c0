//! `lock`: writes the difference between resolved root modules and their lock files.
//!
//! - `command` finds the root modules and returns the report, and `run` has the steps.
//! - `plan` holds the new locks of a root module, and writes or compares them. `modules` does the
//!   same for the module lock.
//! - `providers` hashes all provider packages, and `hasher` hashes a single package.
//! - `platforms` finds the platforms that an upgrade keeps.
//! - `ignored` warns about lock files that git would not commit.

mod command;
mod hasher;
mod ignored;
mod modules;
mod plan;
mod platforms;
mod providers;
mod request;
mod run;
mod tolerated;
mod unpinned;
mod write;

pub use command::{LockReport, LockRules, LockSelection, OutdatedFile, lock, version_hint};
pub use hasher::PackageHasher;
pub(crate) use hasher::attribute_cached_hashes;
pub(crate) use modules::{apply_module_changes, change_action};
pub use plan::{LockPlan, apply_plans};
pub use platforms::PlatformDetector;
pub use providers::hash_providers;
pub(crate) use providers::{NeededPackages, hash_packages, needed_packages};
pub use request::LockOptions;
pub(crate) use request::LockRequest;
pub use run::unlocked_provider_errors;
pub(crate) use run::{lock_resolved, resolve_for_lock};
pub use tolerated::ToleratedFailures;
