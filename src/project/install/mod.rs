//! `install`: into root modules (`roots`), or into a filesystem mirror (`directory`).
//!
//! `root_install` holds the state of one root module, `packages` schedules the packages of all of
//! them, and `installer` installs one package, through `plugin_cache` if the user has one.

mod directory;
mod installer;
mod locked;
mod packages;
mod plugin_cache;
mod request;
mod root_install;
mod roots;
mod units;

pub(crate) use directory::{InstallDirRequest, install_into_directory};
pub use request::{InstallRequest, UnusedLocks};
pub(crate) use roots::ensure_separate_data_dirs;
pub use roots::install_roots;
