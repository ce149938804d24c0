//! Mirrors modules with everything that they call.
//!
//! - `run` finds the required packages of root modules, and `addresses` walks the trees (`tree`) of
//!   other modules. Both get their packages from `packages`, which handles each once.
//! - `writer` stores one registry version, archive or repository, after comparing it with module
//!   locks.
//! - The stored packages enter their catalogs in batches: `addresses` writes these after each level
//!   of calls, and `run` writes the rest at its end.
//! - `download` turns an origin's package into one file, with `packing`, and `reader` unpacks such
//!   files.

mod addresses;
mod download;
mod packages;
mod packing;
mod reader;
mod run;
mod tree;
mod writer;

pub(crate) use download::{fetch_release, repair_module};
pub use download::{is_release_unchanged, release_subdir};
pub(crate) use packing::PackedModule;
pub(crate) use reader::{MirrorModuleReader, unpack_package};
pub(crate) use run::{MirroredModules, ModuleMirrorRun, OfferedVersions};
pub use writer::mirror_release;

use std::path::PathBuf;

use provender_foundation::address::{ModuleRequest, Tool};
use provender_foundation::version::{ModuleVersion, Prereleases};
use provender_packages::provider::VersionLimit;
use provender_packages::report::WriteMode;
use provender_protocols::http::SpecifiedBy;

use crate::Overwrite;

/// How to mirror modules.
#[derive(Debug, Clone)]
pub(crate) struct ModuleOptions {
    /// Whether constraints match prereleases.
    pub(crate) prereleases: Prereleases,
    /// Whether packages and tags that have changed at their origin are accepted.
    pub(crate) overwrite: Overwrite,
    /// How many packages are processed at once.
    pub(crate) jobs: usize,
    pub(crate) tool: Tool,
    /// The directory in which packages are unpacked to read their module calls.
    pub(crate) temp_dir: PathBuf,
    /// Whether this is a dry run. A dry run downloads nothing, so it cannot follow the calls in
    /// modules that the mirror lacks.
    pub(crate) mode: WriteMode,
}

/// A registry module to mirror, with the rules for selecting its versions.
#[derive(Debug, Clone)]
pub(crate) struct ModuleMirrorRequirement {
    pub(crate) request: ModuleRequest,
    /// How many versions to mirror.
    pub(crate) limit: VersionLimit,
    /// The version that a root module has selected, which is mirrored already.
    pub(crate) except: Option<ModuleVersion>,
    /// The name of the root module that has selected `except`.
    pub(crate) required_by: Option<String>,
    /// The name of the project file that lists the module.
    pub(crate) listed_in: Option<String>,
    pub(crate) specified_by: SpecifiedBy,
    /// Whether the module comes from a pattern. If so, having no usable release is no error.
    pub(crate) is_matched: bool,
}

impl ModuleOptions {
    /// The default options.
    pub(crate) fn new(tool: Tool, jobs: usize, temp_dir: PathBuf) -> Self {
        Self {
            prereleases: Prereleases::ExactOnly,
            overwrite: Overwrite::Refuse,
            jobs,
            tool,
            temp_dir,
            mode: WriteMode::Write,
        }
    }
}

impl ModuleMirrorRequirement {
    /// A module that the user names.
    pub(crate) fn new(request: ModuleRequest, limit: VersionLimit) -> Self {
        Self {
            request,
            limit,
            except: None,
            required_by: None,
            listed_in: None,
            specified_by: SpecifiedBy::User,
            is_matched: false,
        }
    }
}

#[cfg(test)]
mod tests;
