//! What a search for root modules is told, and what it finds.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::DirPattern;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, warning};
use provender_foundation::fs::{normalize_path, to_slash_string};
use provender_settings::{Environment, ProjectFiles};

use crate::discovery::candidate::DiscoveredRootModule;
use crate::discovery::classification::ClassifiedDirectory;
use crate::discovery::error::{
    SkippedDirectory, TEMPLATE_HINT, UngeneratedStack, describe_ungenerated, generate_hint,
    stale_error, ungenerated_error,
};
use crate::discovery::git_status::GitStatus;
use crate::terragrunt::UnitEnvironment;
use crate::tool_choice::ToolChoice;

/// Where and how to search for root modules.
#[derive(Debug, Clone)]
pub struct RootModuleSearch {
    /// The directory to search, which may be a root module itself.
    pub top: PathBuf,
    /// The tool for all root modules if the user chose it. Otherwise, the default for root modules
    /// whose files do not indicate a tool.
    pub tool: ToolChoice,
    /// The data directory: one for all root modules, or relative to each. It is not searched.
    pub data_dir: PathBuf,
    /// Directories that are not searched.
    pub excluded: Vec<DirPattern>,
    pub environment: Environment,
    /// The variables that the sources of Terragrunt units may use.
    pub unit_environment: UnitEnvironment,
    /// The project files (`provender.hcl`). A nested file may select the tool for the directories
    /// below it.
    pub project_files: ProjectFiles,
    /// Says which lock files a fresh clone would have.
    pub git: Arc<dyn GitStatus>,
    /// Whether to find only the root modules of a fresh clone, and none that data directories or
    /// ignored lock files mark.
    pub is_like_fresh_clone: bool,
}

/// The root modules that a search has found, and the directories that it has left out.
#[derive(Debug, Default)]
pub struct DiscoveredRootModules {
    /// The root modules, ordered by path.
    pub roots: Vec<DiscoveredRootModule>,
    /// Directories that are not among `roots`, although the tools may use a lock file in them: the
    /// root modules that only a link leads to, empty units, templates, and generated sources.
    pub indirect: Vec<DiscoveredRootModule>,
    /// The role of each directory, ordered by path.
    pub directories: Vec<ClassifiedDirectory>,
    /// The uncalled modules that were not taken for root modules, but need packages. They may be
    /// root modules without a backend.
    pub uncertain_libraries: Vec<String>,
    /// The hidden directories with a lock file that are left out because git cannot say whether it
    /// tracks that file.
    pub uncertain_hidden_dirs: Vec<String>,
    /// The templates of Terragrunt stacks that no check covers, because their generated copies are
    /// excluded, missing or unknown.
    pub unchecked_templates: Vec<String>,
    /// The canonical paths of the directories that are called as a module or used as a unit's
    /// source.
    pub called_dirs: BTreeSet<PathBuf>,
    /// Directories that the tools would read, but that are neither root modules nor called by one.
    pub skipped: Vec<SkippedDirectory>,
    /// The Terragrunt stacks whose units are missing or out of date, ordered by path.
    pub ungenerated: Vec<UngeneratedStack>,
    /// The exclusion patterns that have matched no directory.
    pub unmatched: Vec<DirPattern>,
    /// The subdirectories that have a project file, except directories behind symlinks.
    pub project_dirs: Vec<PathBuf>,
    /// Whether a lock file has not counted because git ignores it.
    pub has_leftover_locks: bool,
    /// The links to directories that the search does not reach otherwise, relative to the searched
    /// directory.
    pub links: Vec<PathBuf>,
}

impl DiscoveredRootModules {
    /// Makes all names start at the directory from which the searched one has the name `top`.
    #[must_use]
    pub fn named_from(mut self, top: &str) -> Self {
        let names = (self.roots.iter_mut().chain(&mut self.indirect).map(|root| &mut root.name))
            .chain(self.directories.iter_mut().map(|dir| &mut dir.name))
            .chain(self.ungenerated.iter_mut().map(|stack| &mut stack.name))
            .chain(&mut self.uncertain_libraries)
            .chain(&mut self.uncertain_hidden_dirs)
            .chain(&mut self.unchecked_templates);

        for name in names {
            *name = to_slash_string(&normalize_path(&Path::new(top).join(&name)));
        }
        self
    }

    /// Requires that the search has covered everything, as checks must.
    ///
    /// Fails if a directory could not be read, or a stack is not generated.
    pub fn require_complete(mut self) -> Result<Self, Diagnostic> {
        self.take_unreadable().map_or(Ok(self), Err)
    }

    /// Requires that no unit is known to be out of date, as commands that write lock files must.
    ///
    /// Fails if a stack has to be generated again.
    pub fn require_current(self) -> Result<Self, Diagnostic> {
        stale_error(&self.ungenerated).map_or(Ok(self), Err)
    }

    /// Takes the unreadable directories out of this result, and returns an error that lists them.
    /// If there are none, does the same for the Terragrunt stacks that are not generated.
    pub fn take_unreadable(&mut self) -> Option<Diagnostic> {
        let skipped: Vec<_> = self
            .skipped
            .extract_if(.., |dir| matches!(dir, SkippedDirectory::Unreadable(_)))
            .map(|dir| dir.to_string())
            .collect();
        if skipped.is_empty() {
            return ungenerated_error(&std::mem::take(&mut self.ungenerated));
        }

        Some(
            ErrorKind::Local
                .error(format!("some configuration cannot be checked: {}", skipped.join("; ")))
                .hint("if it has no configuration of yours, skip it with `--exclude GLOB`"),
        )
    }

    /// Takes the symlinks to directories out of this result, for a caller that searches their
    /// targets itself.
    pub fn take_links(&mut self) -> Vec<PathBuf> {
        self.skipped.retain(|dir| !matches!(dir, SkippedDirectory::Linked { .. }));
        std::mem::take(&mut self.links)
    }

    /// The warning about the stacks that are not generated, if there are any.
    pub fn ungenerated_warning(&self) -> Option<Diagnostic> {
        let stacks = describe_ungenerated(&self.ungenerated)?;
        Some(warning!("{stacks}").hint(generate_hint(None)).hint(TEMPLATE_HINT))
    }
}
