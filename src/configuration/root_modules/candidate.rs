//! The directories that the search finds, and that may be root modules.

use std::path::PathBuf;

use crate::configuration::root_modules::classification::RootReason;
use crate::configuration::root_modules::snippets::unit_snippets;
use crate::configuration::scan::LocalCalls;
use crate::configuration::terragrunt::{Unit, unit_file};
use crate::configuration::tool_choice::ToolChoice;

/// A root module that `find_root_modules` found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DiscoveredRootModule {
    /// The path from the top, separated by `/` on every system. `.` is the top itself.
    pub name: String,
    /// The directory, below the top as given.
    pub dir: PathBuf,
    /// The tool for which it is read.
    pub tool: ToolChoice,
    /// Whether only a data directory can keep it from counting as a library, once others have lock
    /// files.
    pub is_assumed: bool,
}

/// A symlink to a directory.
#[derive(Clone)]
pub(super) struct Link {
    /// Relative to the top.
    pub(super) relative: PathBuf,
    pub(super) target: PathBuf,
}

/// A directory with configuration, a lock file or a file of Terragrunt.
pub(super) struct Candidate {
    pub(super) root: DiscoveredRootModule,
    pub(super) real: PathBuf,
    /// The strongest reason to take it for a root module.
    pub(super) reason: RootReason,
    pub(super) has_lock_file: bool,
    pub(super) link: Option<Link>,
    pub(super) calls: LocalCalls,
    pub(super) unit: UnitReferences,
    /// Whether it is a unit that gives the tool nothing to read.
    pub(super) is_empty_unit: bool,
}

/// The directories that a Terragrunt unit refers to. Empty for anything else.
#[derive(Default)]
pub(super) struct UnitReferences {
    /// Its source, if that is on this machine.
    pub(super) source: Option<PathBuf>,
    /// The directories that look like units, but whose file it includes.
    pub(super) parents: Vec<PathBuf>,
    /// The files that it reads or links to, as canonical paths.
    pub(super) snippets: Vec<PathBuf>,
}

impl UnitReferences {
    pub(super) fn new(unit: &Unit) -> Self {
        let parent = |file: &PathBuf| {
            let dir = file.parent()?;
            (unit_file(dir)? == *file).then(|| dir.to_owned())
        };
        let parents = unit.includes.iter().filter_map(parent).collect();
        Self { source: unit.source.local_dir(), parents, snippets: unit_snippets(unit) }
    }
}
