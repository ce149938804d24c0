//! `install`: into root modules (`run`), or into a directory (`addresses`).
//!
//! Start with [`install_roots`] in `roots`, which has all steps in order. These files do the work:
//!
//! - `modules` installs the modules.
//! - `pending` reads the required providers, and holds the state of one root module.
//! - `packages` schedules the provider packages of all root modules.
//! - `provider` decides how one root module gets one package.
//! - `installer` places its files, through `plugin_cache` if the user has one.
//! - `lock_files` writes both lock files.

mod addresses;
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
pub use options::{InstallOptions, LockUpdate, StateProviders};
pub(crate) use provider::add_to_cache;
pub use roots::install_roots;
pub(crate) use run::ensure_separate_data_dirs;
pub use run::{
    InstallReport, install, note_skipped_providers, preview_install, unlocked_modules_note,
};
