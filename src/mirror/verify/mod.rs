//! `verify` for mirrors.
//!
//! - `request` is the command.
//! - `run` verifies a mirror by itself, offline. For each `catalog`, that is the plan, the `hashes`
//!   of the packages and the signatures. `uncataloged` covers the rest of a directory.
//! - `fix` repairs what `run` found.
//! - `lock_files` compares lock files with what a mirror serves, and `lock_catalogs` with its
//!   catalogs.

mod catalog;
mod fix;
mod hashes;
mod lock_catalogs;
mod lock_files;
pub(super) mod request;
mod run;
mod uncataloged;

pub use fix::Repairs;
pub use run::{VerifyMirrorRequest, verify_mirror};
