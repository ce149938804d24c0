//! Installs modules.
//!
//! - `installer` fills `.terraform/modules` (`modules_dir`, `manifest_format`).
//! - `installed` and `unlocked` observe an installed module, with `records`, `changes` and
//!   `tracked_files`. `decision` says whether it stays.
//! - `check` reports the modules that would not stay, and `findings` words that for `verify`.
//! - `by_address` installs one module into a directory.

pub(super) mod by_address;
pub(super) mod changes;
pub(super) mod check;
pub(super) mod decision;
pub(super) mod findings;
mod installed;
pub(super) mod installer;
pub(super) mod manifest_format;
pub(super) mod modules_dir;
mod records;
pub(super) mod tracked_files;
mod unlocked;
