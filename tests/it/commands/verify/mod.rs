//! `verify`.

#[cfg(unix)]
mod after_install;
#[cfg(unix)]
mod installed;
mod locks;
mod mirror;
#[cfg(unix)]
mod mirror_modules;
#[cfg(unix)]
mod module_directories;
#[cfg(unix)]
mod modules;
