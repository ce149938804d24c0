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

pub(crate) use download::repair_module;
pub use download::{release_identity, release_subdir};
pub(crate) use reader::{ModuleReader, unpack_package};
pub use reader::{archive_id, stored_package};
pub(crate) use request::{MirrorModulesRequest, ModuleMirrorRequirement};
pub(crate) use run::{mirror_modules, needed_modules};
pub use writer::mirror_release;
