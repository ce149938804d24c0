//! Installs modules.
//!
//! - `installer` fills `.terraform/modules` (`modules_dir`, `manifest_format`).
//! - `installed` decides whether an installed module stays, with `records`, `changes` and
//!   `tracked_files`.
//! - `by_address` installs one module into a directory.

pub(super) mod by_address;
pub(super) mod changes;
mod detach;
pub(super) mod installed;
pub(super) mod installer;
pub(super) mod manifest_format;
pub(super) mod modules_dir;
pub(super) mod persist;
mod records;
mod tracked_files;
