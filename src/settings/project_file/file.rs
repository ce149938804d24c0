//! The parsed contents of a project file.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::address::{
    DirPattern, ModuleAddr, PatternRequest, PerTool, Platform, ProviderAddr, Tool,
};
use provender_foundation::version::{LatestVersions, ModuleConstraints, VersionConstraints};

use crate::project_file::release_rules::ReleaseRules;

pub const PROJECT_FILE_NAME: &str = "provender.hcl";

/// The settings in `provender.hcl`. All are optional, and command-line options override them.
#[derive(Debug, Clone, Default)]
pub struct ProjectFile {
    pub(crate) tool: Option<Tool>,
    /// Empty if not set.
    pub(crate) platforms: BTreeSet<Platform>,
    /// Whether commands for root modules act as with `--recursive`.
    pub recursive: Option<bool>,
    /// Directories that `--recursive` skips, relative to the project file's directory.
    pub exclude: Vec<DirPattern>,
    /// A URL, or a path relative to the project file's directory.
    pub(crate) mirror: Option<String>,
    /// Which releases are denied or held back.
    pub rules: ReleaseRules,
    pub(super) providers: Vec<MirrorEntry<ProviderAddr, VersionConstraints>>,
    pub(super) modules: Vec<MirrorEntry<ModuleAddr, ModuleConstraints>>,
    pub(super) patterns: Vec<(PerTool<PatternRequest>, LatestVersions)>,
}

/// A `provider` or `module` block: versions to mirror in addition to those that root modules
/// require.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MirrorEntry<A, C> {
    /// Parsed once for each tool, since their default hosts differ.
    pub addr: PerTool<A>,
    pub constraints: C,
    pub latest: LatestVersions,
}

impl ProjectFile {
    /// Whether the file names packages to mirror.
    pub fn has_mirror_entries(&self) -> bool {
        !(self.providers.is_empty() && self.modules.is_empty() && self.patterns.is_empty())
    }

    /// The blocks that select versions and have `*` in their labels, in the order of the file.
    pub fn patterns(&self, tool: Tool) -> Vec<(&PatternRequest, LatestVersions)> {
        let blocks = self.patterns.iter();
        blocks.filter_map(|(request, latest)| Some((request.get(tool)?, *latest))).collect()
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
