//! The request for a run.

use std::path::PathBuf;

use provender_configuration::RootModule;
use provender_foundation::address::{ModuleRequest, Tool};
use provender_foundation::version::Prereleases;
use provender_packages::provider::VersionLimit;
use provender_packages::report::WriteMode;

use crate::Overwrite;

/// The modules to mirror, and how.
#[derive(Debug, Clone)]
pub(crate) struct MirrorModulesRequest {
    pub(crate) modules: Vec<ModuleMirrorRequirement>,
    /// Root modules, whose calls are followed.
    pub(crate) roots: Vec<RootModule>,
    /// How many versions to mirror of each dependency.
    pub(crate) limit: VersionLimit,
    /// Whether constraints match prereleases.
    pub(crate) prereleases: Prereleases,
    /// Whether packages and tags that have changed at their origin are accepted.
    pub(crate) overwrite: Overwrite,
    /// How many packages are processed at once.
    pub(crate) jobs: usize,
    pub(crate) tool: Tool,
    /// Directory for files that are only read.
    pub(crate) temp_dir: PathBuf,
    /// A preview fetches nothing, so the calls in unknown packages stay unknown.
    pub(crate) mode: WriteMode,
}

/// A module given by address.
#[derive(Debug, Clone)]
pub(crate) struct ModuleMirrorRequirement {
    pub(crate) request: ModuleRequest,
    /// How many versions to mirror.
    pub(crate) limit: VersionLimit,
}

impl MirrorModulesRequest {
    /// A request without modules, and with the default options.
    pub(crate) fn empty(tool: Tool, jobs: usize, temp_dir: PathBuf) -> Self {
        Self {
            modules: Vec::new(),
            roots: Vec::new(),
            limit: VersionLimit::Default,
            prereleases: Prereleases::ExactOnly,
            overwrite: Overwrite::Refuse,
            jobs,
            tool,
            temp_dir,
            mode: WriteMode::Write,
        }
    }
}
