//! The parts that commands on root modules share.
//!
//! `search` finds root modules, `selection` chooses those of a run, and `configured_root`
//! gives each its clients. `readable` is the search of the commands on mirrors.
//!
//! `requirements` reads their required providers, and `unresolved` lists
//! what is missing from these. `locking_state` tracks one root module during `install` or `lock`.
//! `lock_hashes` decides which hashes to lock, and `lock_file` reads and writes the file.
//! `concurrent` keeps the changes of other processes. `lost_platforms` warns if an entry shrinks.
//! `lock_location` says where the lock files of units are, for which `ignored` asks git.
//! `units` has the warnings and errors for Terragrunt units that cannot be read.

mod concurrent;
mod configured_root;
mod ignored;
mod lock_file;
mod lock_hashes;
mod lock_location;
mod locking_state;
mod lost_platforms;
mod outcome;
mod readable;
mod requirements;
mod scope;
mod search;
mod selection;
mod tool_mismatch;
mod units;
mod unpinned_source;
mod unresolved;

pub(crate) use concurrent::{changed_error, is_shared};
pub(crate) use configured_root::SourcePool;
pub use configured_root::{ConfiguredRoot, NamedRoot, SourceId};
pub use ignored::{exclusion_hint, find_all_ignored_files};
pub(crate) use ignored::{find_ignored_files, warn_about_ignored_roots};
pub(crate) use lock_file::{WriteOutcome, read_locks_with, write_if_changed};
pub use lock_file::{read_lock_file, read_locks, read_locks_leniently, update_lock_file};
pub use lock_hashes::HashCommand;
pub(crate) use lock_hashes::{
    EntryUpdate, HashRules, HashedPackage, PackageMatch, replaced_error, unattributed_hashes,
};
pub use lock_location::{
    CopyRecord, copy_lock_file, has_entry, locate_lock_files, record_unit_copy,
};
pub(crate) use lock_location::{locate_units, update_copies};
pub(crate) use locking_state::LockingState;
pub use locking_state::{LockingCommand, LockingSettings, report_moves, report_written_locks};
pub use outcome::RunSummary;
pub use readable::{FoundRoots, SymlinkMode, find_readable_roots};
pub use requirements::{ConfigRequirements, installed_requirements, root_requirements};
pub(crate) use requirements::{requires_providers, trusted_hosts};
pub use scope::DependencyScope;
pub use search::new_search;
pub(crate) use search::run_search;
pub use selection::{
    SearchMode, SelectedRoots, add_root_dirs, check_generating_stacks, directory_hint,
    reject_directories, search_below,
};
pub(crate) use selection::{list_directories, name_roots, select_root_modules};
pub(crate) use tool_mismatch::explain_other_tool;
pub use units::{UnlockedUnits, uncomputed_source_hint, warn_about_unknown_parts};
pub(crate) use units::{
    environment_hint, main_cause, unknown_source_error, unlocked_unit_error,
    unverifiable_module_error,
};
pub use unpinned_source::UnpinnedSource;
pub(crate) use unpinned_source::unit_source;
#[cfg(test)]
pub(crate) use unresolved::UnknownSource;
pub use unresolved::UnresolvedConfig;
pub(crate) use unresolved::unlocked_provider_error;
