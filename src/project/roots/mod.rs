//! The parts that commands on root modules share.
//!
//! `search` finds root modules, `selection` chooses those of a run, `others` finds the rest, and
//! `sources` gives each its clients. `readable` is the search of the commands on mirrors.
//!
//! `requirements` reads their required providers, and `unread` lists
//! what is missing from these. `root_state` tracks one root module during `install` or `lock`.
//! `lock_hashes` decides which hashes to lock, and `lock_file` reads and writes the file.
//! `lock_location` says where the lock files of units are, for which `ignored` asks git.
//! `units` has the warnings and errors for Terragrunt units that cannot be read.

mod ignored;
mod lock_file;
mod lock_hashes;
mod lock_location;
mod moving_source;
mod other_tool;
mod others;
mod outcome;
mod readable;
mod requirements;
mod root_context;
mod root_state;
mod scope;
mod search;
mod selection;
mod sources;
mod units;
mod unread;

pub(crate) use ignored::find_ignored_files;
pub use lock_file::read_lock_file;
pub(crate) use lock_file::{
    WriteOutcome, adopt_terraform_locks, read_locks, read_locks_leniently, read_locks_with,
    write_if_changed,
};
pub(crate) use lock_hashes::{
    detect_replaced_release, hashes_after_install, hashes_after_link, replaced_error,
    unattributed_hashes,
};
pub use lock_location::locate_lock_files;
pub(crate) use lock_location::{copy_lock_file, has_entry, update_copies};
pub(crate) use moving_source::{UnpinnedSource, unit_source};
pub(crate) use other_tool::explain_other_tool;
pub(crate) use others::find_other_roots;
pub use outcome::RunSummary;
pub use readable::{FoundRoots, SymlinkMode, find_readable_roots};
pub(crate) use requirements::{
    ConfigRequirements, installed_requirements, requires_providers, root_requirements,
    trusted_hosts,
};
pub use root_context::{ConfiguredRoot, SourceId};
pub(crate) use root_state::{
    LockingCommand, LockingSettings, LockingState, warn_about_written_locks,
};
pub use scope::DependencyScope;
pub(crate) use search::discover_root_modules;
pub(crate) use selection::{
    SearchMode, SelectedRoots, add_named_roots, check_generating_stacks, list_directories,
    select_root_modules,
};
pub use selection::{add_root_dirs, directory_hint, reject_directories};
pub(crate) use sources::SourcePool;
pub use units::warn_about_unknown_parts;
pub(crate) use units::{
    uncomputed_source_hint, unknown_source_error, unlocked_unit_error, unverifiable_module_error,
};
#[cfg(test)]
pub(crate) use unread::UnknownSource;
pub(crate) use unread::{UnresolvedConfig, unlocked_provider_error};
