//! `install`: into root modules (`roots`), or into a filesystem mirror (`directory`). `run` and
//! `addresses` start these with the settings of a run.
//!
//! `pending` holds the state of one root module, `packages` schedules the packages of all of
//! them, and `provider` observes one package and applies its `plan`. `installer` places the files,
//! through `plugin_cache` if the user has one. `lock_update` keeps the lock files current.

mod addresses;
mod directory;
mod installer;
mod lock_update;
mod locked;
mod modules;
mod packages;
mod pending;
mod plan;
mod plugin_cache;
mod provider;
mod request;
mod roots;
mod run;
mod units;

pub use addresses::install_addresses;
pub use lock_update::LockUpdate;
pub use request::InstallRequest;
pub(crate) use roots::ensure_separate_data_dirs;
pub use roots::install_roots;
pub(crate) use run::unlocked_modules_note;
pub use run::{InstallOptions, InstallReport, install, preview_install};
