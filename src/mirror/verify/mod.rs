//! `verify` for mirrors.
//!
//! - `request` is the command.
//! - `run` verifies a mirror by itself, offline. For each `catalog`, that is the plan, the `hashes`
//!   of the packages and the signatures. `uncataloged` covers the rest of a directory.
//! - `fix` applies the `repairs` that `run` has collected.
//! - `roots` requires what root modules need.
//! - `lock_files` compares lock files with what a mirror serves, and `lock_catalogs` with its
//!   catalogs.

mod catalog;
mod fix;
mod hashes;
mod input;
mod lock_catalogs;
mod lock_files;
mod repairs;
pub(super) mod request;
mod roots;
mod run;
mod uncataloged;

pub(crate) use hashes::ArchiveHashes;

pub use input::VerifyMirrorRequest;
pub use run::verify_mirror;
