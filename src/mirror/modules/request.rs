//! The request for a run.

use std::path::PathBuf;

use crate::address::{ModuleRequest, Tool};
use crate::configuration::RootModule;
use crate::mirror::Overwrite;
use crate::provider::VersionLimit;
use crate::report::WriteMode;
use crate::version::Prereleases;

/// The modules to mirror, and how.
#[derive(Debug, Clone)]
pub(crate) struct MirrorModulesRequest {
    pub modules: Vec<ModuleMirrorRequirement>,
    /// Root modules, whose calls are followed.
    pub roots: Vec<RootModule>,
    /// How many versions to mirror of what root modules and other modules need.
    pub limit: VersionLimit,
    /// Whether constraints match prereleases.
    pub prereleases: Prereleases,
    /// Whether packages and tags that have changed at their origin are accepted.
    pub overwrite: Overwrite,
    /// How many packages are processed at once.
    pub jobs: usize,
    pub tool: Tool,
    /// Directory for files that are only read.
    pub temp_dir: PathBuf,
    /// A preview fetches nothing, so the calls in unknown packages stay unknown.
    pub mode: WriteMode,
}

/// A module given by address.
#[derive(Debug, Clone)]
pub(crate) struct ModuleMirrorRequirement {
    pub request: ModuleRequest,
    /// How many versions to mirror.
    pub limit: VersionLimit,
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
