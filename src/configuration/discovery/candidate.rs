//! The directories that the search finds, and that may be root modules.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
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
    /// Whether the directory has a local state or a variables file.
    pub(super) has_root_files: bool,
    pub(super) link: Option<DirSymlink>,
    /// The canonical paths of the configuration files in other directories that this one links to.
    pub(super) linked_files: Vec<PathBuf>,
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

    /// Whether a file beside the configuration shows that somebody runs a tool in this directory.
    pub(super) fn is_in_use(&self) -> bool {
        self.has_lock_file
            || self.has_root_files
            || matches!(self.reason, RootModuleReason::Unit | RootModuleReason::Stack)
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

/// The configuration files outside `dir` that its `links` lead to. `dir` and the result are canonical.
pub(super) fn linked_files(dir: &Path, links: &[OsString]) -> Vec<PathBuf> {
    let links = links.iter().filter(|name| is_config_file(&name.to_string_lossy()));
    let targets = links.filter_map(|name| fs::canonicalize(dir.join(name)).ok());
    targets.filter(|target| target.parent() != Some(dir)).collect()
}

/// Maps each directory whose configuration files are all read or linked by Terragrunt units to the
/// name of one such unit.
pub(super) fn snippet_dirs<'c>(candidates: &[&'c CandidateDir]) -> BTreeMap<&'c Path, &'c str> {
    fully_used_dirs(candidates, |candidate| candidate.unit.snippets.iter().collect())
}

/// Maps each directory whose configuration files are all linked into others, or read by units, to the
/// name of one of those.
pub(super) fn linked_dirs<'c>(candidates: &[&'c CandidateDir]) -> BTreeMap<&'c Path, &'c str> {
    let used_files = |candidate: &'c CandidateDir| {
        candidate.linked_files.iter().chain(&candidate.unit.snippets).collect()
    };

    // Directories that only link to each other must not all escape the checks.
    let linked = fully_used_dirs(candidates, used_files);
    let mut users = candidates.to_vec();
    users.retain(|candidate| candidate.is_in_use() || !linked.contains_key(&*candidate.real));
    fully_used_dirs(&users, used_files)
}

/// The directories whose configuration files are all among the `used_files` of `users`, each with the
/// name of one of those.
fn fully_used_dirs<'c>(
    users: &[&'c CandidateDir],
    used_files: impl Fn(&'c CandidateDir) -> Vec<&'c PathBuf>,
) -> BTreeMap<&'c Path, &'c str> {
    let mut used = BTreeSet::new();
    let mut dirs = BTreeMap::new();
    for user in users.iter().copied().filter(|user| user.link.is_none()) {
        for file in used_files(user) {
            used.insert(file);
            if let Some(dir) = file.parent() {
                dirs.entry(dir).or_insert(user.root.name.as_str());
            }
        }
    }

    dirs.retain(|dir, _| {
        let files = config_files(dir);
        !files.is_empty() && files.iter().all(|file| used.contains(file))
    });
    dirs
}
