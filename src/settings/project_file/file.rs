//! The parsed contents of a project file.

use std::collections::{BTreeMap, BTreeSet};

use crate::address::{DirPattern, ModuleAddr, PerTool, Platform, ProviderAddr, Tool};
use crate::settings::project_file::release_rules::ReleaseRules;
use crate::version::{LatestVersions, ModuleConstraints, VersionConstraints};

pub(crate) const PROJECT_FILE_NAME: &str = "provender.hcl";

/// The settings in `provender.hcl`. All are optional, and command-line options override them.
#[derive(Debug, Clone, Default)]
pub struct ProjectFile {
    pub tool: Option<Tool>,
    /// Empty if not set.
    pub platforms: BTreeSet<Platform>,
    /// Whether commands for root modules act as with `--recursive`.
    pub recursive: Option<bool>,
    /// Directories that `--recursive` skips, relative to that of the file.
    pub exclude: Vec<DirPattern>,
    /// A URL, or a directory relative to that of the file.
    pub mirror: Option<String>,
    pub rules: ReleaseRules,
    pub(super) providers: Vec<MirrorEntry<ProviderAddr, VersionConstraints>>,
    pub(super) modules: Vec<MirrorEntry<ModuleAddr, ModuleConstraints>>,
}

/// A `provider` or `module` block: versions to mirror in addition to those that root modules
/// require.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MirrorEntry<A, C> {
    pub addr: PerTool<A>,
    pub constraints: C,
    pub latest: LatestVersions,
}

impl ProjectFile {
    /// Whether the file names packages to mirror.
    pub fn has_mirror_entries(&self) -> bool {
        !(self.providers.is_empty() && self.modules.is_empty())
    }

    /// The mirror entries for providers, by their addresses for `tool`.
    pub fn providers(
        &self,
        tool: Tool,
    ) -> BTreeMap<&ProviderAddr, &MirrorEntry<ProviderAddr, VersionConstraints>> {
        by_addr(&self.providers, tool)
    }

    /// The mirror entries for modules, by their addresses for `tool`.
    pub fn modules(
        &self,
        tool: Tool,
    ) -> BTreeMap<&ModuleAddr, &MirrorEntry<ModuleAddr, ModuleConstraints>> {
        by_addr(&self.modules, tool)
    }
}

/// If several entries have the same address, the last one wins.
fn by_addr<A: Ord, C>(
    entries: &[MirrorEntry<A, C>],
    tool: Tool,
) -> BTreeMap<&A, &MirrorEntry<A, C>> {
    entries.iter().filter_map(|entry| Some((entry.addr.get(tool)?, entry))).collect()
}
