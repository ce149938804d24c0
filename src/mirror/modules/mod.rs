//! Mirrors modules with everything that they call.
//!
//! - `run` finds the required packages of root modules, and `addresses` walks the trees (`tree`) of
//!   other modules. Both get their packages from `packages`, which handles each once.
//! - `writer` adds one registry version, archive or repository, after comparing it with module
//!   locks (`expected`).
//! - `download` turns an origin's package into one file, and `reader` unpacks such files.

mod addresses;
mod download;
mod expected;
mod packages;
mod reader;
mod request;
mod run;
mod tree;
mod writer;

pub(crate) use download::{fetch_release, repair_module};
pub use download::{release_identity, release_subdir};
pub(crate) use reader::{MirrorModuleReader, unpack_package};
pub use reader::{archive_id, stored_package};
pub(crate) use request::{ModuleMirrorRequirement, ModuleOptions};
pub(crate) use run::{MirroredModules, ModuleMirrorRun, OfferedVersions};
pub use writer::mirror_release;
