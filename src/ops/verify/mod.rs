//! `verify` in all its forms: installed packages, a mirror by itself, and lock files against
//! mirrors and registries. Also `--fix`.

pub(super) mod evidence;
pub(super) mod fix;
pub(super) mod installed;
pub(super) mod lock_file;
pub(super) mod locks_read;
pub(super) mod mirror;
pub(super) mod modules;
pub(super) mod published;
mod published_hashes;
mod published_modules;
