//! `install` for providers: into root modules, or into a mirror directory.

mod directory;
mod installer;
mod packages;
mod plugin_cache;
mod root_install;
mod roots;

pub(crate) use directory::{InstallDirRequest, install_into_directory};
pub use roots::{InstallRequest, install_roots};
