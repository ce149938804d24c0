//! The directories that the search finds, and that may be root modules.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_foundation::fs;

use crate::discovery::classification::RootModuleReason;
use crate::scan::LocalCalls;
use crate::terragrunt::{Unit, unit_file};
use crate::tool_choice::ToolChoice;

/// A root module that `find_root_modules` found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DiscoveredRootModule {
    /// The path from the searched directory, separated by `/` on every system. `.` is the searched
    /// directory itself.
    pub name: String,
    /// The root module's directory, which starts with [`crate::RootModuleSearch::top`].
    pub dir: PathBuf,
    /// The tool whose rules apply to the root module, and how that tool was chosen.
    pub tool: ToolChoice,
    /// Whether the directory is only assumed to be a root module, since nothing in its files says
    /// so. Once other directories have lock files, it counts as a library unless it has a data
    /// directory.
    pub is_assumed: bool,
}

/// A symlink to a directory.
#[derive(Clone)]
pub(super) struct DirSymlink {
    /// The path of the symlink, relative to the searched directory.
    pub(super) relative: PathBuf,
    pub(super) target: PathBuf,
}

/// A directory with configuration, a lock file or a file of Terragrunt.
pub(super) struct CandidateDir {
    pub(super) root: DiscoveredRootModule,
    pub(super) real: PathBuf,
    /// The strongest reason to treat the directory as a root module.
    pub(super) reason: RootModuleReason,
    pub(super) has_lock_file: bool,
    pub(super) link: Option<DirSymlink>,
    pub(super) calls: LocalCalls,
    pub(super) unit: UnitReferences,
    /// Whether the directory is a Terragrunt unit without a source or configuration.
    pub(super) is_empty_unit: bool,
}

impl CandidateDir {
    /// Whether the directory has a lock file and can run where it is, without being copied by a
    /// Terragrunt stack first.
    pub(super) fn runs_in_place(&self) -> bool {
        self.has_lock_file && !self.unit.is_incomplete
    }
}

/// The directories that a Terragrunt unit refers to. Empty for anything else.
#[derive(Default)]
pub(super) struct UnitReferences {
    /// The directory of the unit's source, if the source is a local path.
    pub(super) source: Option<PathBuf>,
    /// The directories that look like units, but whose Terragrunt file this unit includes.
    pub(super) parents: Vec<PathBuf>,
    /// The canonical paths of the files that the unit reads or links to.
    pub(super) snippets: Vec<PathBuf>,
    /// Whether a part of the unit cannot be computed, or its local source does not exist.
    is_incomplete: bool,
}

impl UnitReferences {
    pub(super) fn new(unit: &Unit) -> Self {
        let parent = |file: &PathBuf| {
            let dir = file.parent()?;
            (unit_file(dir)? == *file).then(|| dir.to_owned())
        };

        let parents = unit.includes.iter().filter_map(parent).collect();
        let source = unit.source.local_dir();
        let is_incomplete = unit.unknown.iter().any(|part| !part.is_hook())
            || source.as_ref().is_some_and(|dir| !dir.is_dir());
        Self { source, parents, snippets: unit_snippets(unit), is_incomplete }
    }
}

/// The files that `unit` reads or links to, as canonical paths.
fn unit_snippets(unit: &Unit) -> Vec<PathBuf> {
    let own = unit.file.parent().map(config_files).unwrap_or_default();
    unit.snippets.iter().cloned().chain(own).collect()
}

/// The configuration files in `dir`, with links resolved where possible. The search itself reports
/// a directory that cannot be read.
pub(super) fn config_files(dir: &Path) -> Vec<PathBuf> {
    let mut names = fs::file_names(dir).unwrap_or_default();
    names.retain(|name| !name.starts_with('.') && is_config_file(name));

    let paths = names.iter().map(|name| dir.join(name));
    paths.map(|path| fs::canonicalize(&path).unwrap_or(path)).collect()
}

pub(super) fn is_config_file(name: &str) -> bool {
    [".tf", ".tf.json", ".tofu", ".tofu.json"].iter().any(|suffix| name.ends_with(suffix))
}

/// Maps each directory whose configuration files are all read or linked by Terragrunt units to the
/// name of one such unit.
pub(super) fn snippet_dirs<'c>(candidates: &[&'c CandidateDir]) -> BTreeMap<&'c Path, &'c str> {
    let mut snippets = BTreeSet::new();
    let mut dirs = BTreeMap::new();
    for candidate in candidates.iter().copied().filter(|candidate| candidate.link.is_none()) {
        for file in &candidate.unit.snippets {
            snippets.insert(file);
            if let Some(dir) = file.parent() {
                dirs.entry(dir).or_insert(candidate.root.name.as_str());
            }
        }
    }

    dirs.retain(|dir, _| {
        let files = config_files(dir);
        !files.is_empty() && files.iter().all(|file| snippets.contains(file))
    });
    dirs
}
