//! The parts that commands on root modules share.
//!
//! `search` finds root modules, `selection` chooses those of a run, `others` finds the rest, and
//! `sources` gives each its clients.
//!
//! `requirements` reads their required providers, and `unread` lists
//! what is missing from these. `root_state` tracks one root module during `install` or `lock`.
//! `lock_hashes` decides which hashes to lock, and `lock_file` reads and writes the file.
//! `units` has the warnings and errors for Terragrunt units that cannot be read.

mod lock_file;
mod lock_hashes;
mod others;
mod outcome;
mod requirements;
mod root_context;
mod root_state;
mod scope;
mod search;
mod selection;
mod sources;
mod units;
mod unread;

pub(crate) use lock_file::{WriteOutcome, read_locks_with, write_if_changed};
pub use lock_file::{adopt_terraform_locks, read_lock_file, read_locks};
pub(crate) use lock_hashes::{hashes_after_install, hashes_after_link};
pub(crate) use others::find_other_roots;
pub use outcome::RootsSummary;
pub use requirements::{Completeness, RootRequirements, root_requirements};
pub(crate) use requirements::{installed_requirements, requires_providers, trusted_hosts};
pub use root_context::{RootContext, SourceId};
pub(crate) use root_state::{LOCK_VERB, RootOptions, RootState, warn_about_lost_platforms};
pub use scope::DependencyScope;
pub(crate) use search::discover_root_modules;
pub(crate) use selection::{RootModules, add_named_roots, select_root_modules};
pub use selection::{SearchMode, find_root_modules, reject_directories, search_directories};
pub(crate) use sources::RootSources;
pub use units::warn_about_unknown_parts;
pub(crate) use units::{unlocked_unit_error, unverifiable_module_error};
