//! The parts that commands on root modules share.
//!
//! `search` finds root modules, `requirements` reads their required providers, and
//! `version_queries` selects versions. `root_state` tracks one root module during `install` or
//! `lock`. `lock_hashes` decides which hashes to lock, and `lock_file` reads and writes the file.
//! `conflict` explains constraints that no version satisfies.
//! `units` falls back to the lock file where a Terragrunt unit cannot be read.

mod chosen;
mod conflict;
mod lock_file;
mod lock_hashes;
mod outcome;
mod requirements;
mod root_context;
mod root_state;
mod search;
mod units;
mod version_queries;

pub use chosen::ChosenVersions;
pub(crate) use lock_file::{
    WriteOutcome, adopt_terraform_locks, read_lock_file, read_locks, write_if_changed,
};
pub(crate) use lock_hashes::{hashes_after_install, hashes_after_link, required_changes};
pub(crate) use outcome::{RootOutcome, RootsSummary};
pub(crate) use requirements::{
    CalledModule, Completeness, RootRequirements, configuration_requirements,
    requirements_and_calls, requirements_from_walk, requirements_with_state, requires_providers,
    root_requirements, trusted_hosts,
};
pub use root_context::RootContext;
pub use root_state::DependencyScope;
pub(crate) use root_state::{
    LOCK_VERB, RootOptions, RootState, select_all_versions, warn_about_lost_platforms,
};
pub(crate) use search::discover_root_modules;
pub(crate) use units::{unlocked_unit_error, unverifiable_module_error, warn_about_unknown_parts};
pub(crate) use version_queries::UpgradePolicy;
