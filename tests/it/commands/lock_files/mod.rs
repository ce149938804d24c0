//! The rules for lock files that `lock`, `install` and the checks share.

mod branches;
pub(super) mod failed_runs;
mod git_pins;
mod hashes;
mod ignored_by_git;
mod layout;
mod module_format;
mod modules;
mod override_files;
mod unused_providers;
