//! The contents of one project file, and how it is read from disk. `find` lists the attacks that
//! this defends against.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_foundation::address::{
    DirPattern, ModuleAddr, PatternRequest, PerTool, Platform, ProviderAddr, Tool,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs::{LinkedFile, ReadRoot};
use provender_foundation::text;
use provender_foundation::version::{LatestVersions, ModuleConstraints, VersionConstraints};

use crate::checkout::find_repository_root;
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

/// The maximum size of a project file, enough for more than a thousand rules.
const MAX_BYTES: u64 = 128 << 10;

/// A parsed project file and its path.
#[derive(Debug)]
pub struct LoadedProjectFile {
    pub path: PathBuf,
    pub file: ProjectFile,
}

impl LoadedProjectFile {
    /// Reads the file that the user named.
    ///
    /// Fails if it is missing, unreadable, too large or invalid.
    pub fn read(path: PathBuf, home: Option<&Path>) -> Result<Self, Diagnostic> {
        let mut links = path.ancestors().filter(|ancestor| ancestor.is_symlink());
        if let Some(repository_root) =
            links.find_map(|link| find_repository_root(link.parent()?, home))
        {
            return Self::read_in_repository(&path, &repository_root);
        }

        let bytes = provender_foundation::fs::read_capped(&path, MAX_BYTES)?;
        Self::parse(path, &bytes)
    }

    pub(super) fn read_in_repository(
        path: &Path,
        repository_root: &Path,
    ) -> Result<Self, Diagnostic> {
        let unreadable = |cause| {
            let message = format!("cannot read the project file `{}`", path.user_display());
            ErrorKind::Local.error(message).caused_by(&cause)
        };
        let file = ReadRoot::for_checkout(repository_root).read_following_links(path, MAX_BYTES);
        let LinkedFile { bytes, outside } = file.map_err(unreadable)?;

        match (Self::parse(path.to_owned(), &bytes), outside) {
            // Parse errors would quote a file outside of the repository, which may hold secrets
            // (promise 5).
            (Err(_), Some(cause)) => Err(ErrorKind::Usage
                .error(format!("the project file `{}` is invalid", path.user_display()))
                .caused_by(&cause)
                .hint("to see its problems, pass the target of the link with `--config FILE`")),
            (parsed, _) => parsed,
        }
    }

    fn parse(path: PathBuf, bytes: &[u8]) -> Result<Self, Diagnostic> {
        let text = text::decode(bytes);

        // HCL ends a comment only at a line feed, so the rules after it would be part of it.
        if text.split("\r\n").any(|part| part.trim_end().contains('\r')) {
            let name = path.user_display();
            return Err(ErrorKind::Usage
                .error(format!(
                    "the project file `{name}` has a carriage return without a line feed"
                ))
                .hint("save it with LF or CRLF line ends"));
        }

        match ProjectFile::parse(&text, &path.user_display().to_string()) {
            Ok(file) => Ok(Self { path, file }),
            Err(error) => {
                let message = format!("cannot use the project file `{}`", path.user_display());
                let error = Diagnostic::from(error.without_snippets_if(path.is_symlink()));
                Err(error.context(message).with_kind(ErrorKind::Usage))
            }
        }
    }
}
