//! `install`: into root modules (`roots`), or into a filesystem mirror (`directory`). `run` and
//! `addresses` start these with the settings of a run.
//!
//! `pending` holds the state of one root module, `packages` schedules the packages of all of
//! them, and `provider` observes one package and applies its `plan`. `installer` places the files,
//! through `plugin_cache` if the user has one. `lock_update` keeps the lock files current.

mod addresses;
mod directory;
mod installer;
mod lock_files;
mod modules;
mod options;
mod packages;
mod pending;
mod plugin_cache;
mod provider;
mod roots;
mod run;

pub use addresses::install_addresses;
pub use options::{InstallOptions, InstallRequest, LockUpdate};
pub use roots::install_roots;
pub use run::{InstallReport, install, preview_install};
pub(crate) use run::{ensure_separate_data_dirs, unlocked_modules_note};
