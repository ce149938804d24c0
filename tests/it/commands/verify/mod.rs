//! `verify`. The tests of `mirror verify` are in `mirror`.

#[cfg(unix)]
mod after_install;
#[cfg(unix)]
mod installed;
mod locks;
#[cfg(unix)]
mod module_directories;
#[cfg(unix)]
mod modules;
