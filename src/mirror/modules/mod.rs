//! Mirrors modules with everything that they call.
//!
//! - `run` walks all trees (`tree`) level by level, and handles each package once.
//! - `writer` adds one registry version, archive or repository, after comparing it with module locks
//!   (`expected`).
//! - `download` turns an origin's package into one file, and `reader` unpacks such files.

mod download;
mod expected;
mod reader;
mod request;
mod run;
mod tree;
mod writer;

pub(crate) use download::{release_identity, release_subdir, repair_module};
pub(crate) use reader::{ModuleReader, archive_id, stored_package, unpack_package};
pub(crate) use request::{MirrorModulesRequest, ModuleMirrorRequirement};
pub(crate) use run::{mirror_modules, needed_modules};
pub(crate) use writer::mirror_release;
