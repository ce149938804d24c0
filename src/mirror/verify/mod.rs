//! `verify` for mirrors.
//!
//! - `command` is `mirror verify`.
//! - `run` verifies a mirror by itself, offline. For each `catalog`, that is the plan, the hashes
//!   of the packages and the signatures. `uncataloged` covers the rest of a directory.
//! - `fix` applies the repairs that `run` has collected.
//! - `roots` checks the requirements of targets. `unusable` finds the packages that may be absent.
//! - `lock_files` compares lock files with the packages that a mirror serves, and with its catalogs.

mod catalog;
pub(super) mod command;
mod fix;
mod lock_files;
mod roots;
mod run;
mod uncataloged;
mod unusable;

pub use catalog::{CatalogDamage, VerifyMirrorRequest, find_damage};
pub use run::verify_mirror;
