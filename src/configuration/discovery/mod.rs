//! Finds the root modules below a directory.
//!
//! Terragrunt units, Terraform Stacks, and directories with a lock file, a `backend` or a `cloud`
//! block are *marked* as root modules. An unmarked directory is a root module if nothing outside it
//! calls it; calls from its own examples do not count. If any directory is marked, an unmarked one
//! also needs a `provider` block or a data directory, or else it is a library. The sources of
//! units, the components of stacks and directories of snippets are root modules only if they have a
//! lock file. So are the templates of Terragrunt stacks, which must also be readable in place.
//!
//! A hidden directory is a root module if git tracks its lock file, and is reported if git cannot
//! tell. A lock file that git ignores does not mark a module that a `module` block calls. For a
//! check, it marks nothing, and neither does a data directory.
//!
//! The tree may be untrusted. Attacks and their defences:
//! - *A link that leads out of the tree or in a cycle*: root modules behind links are ignored, and
//!   no directory is searched twice.
//! - *Configuration that escapes a check*, because it is behind a link or because two directories
//!   call each other: configuration that no root module reaches becomes a root module itself or is
//!   reported as skipped.
//! - *A tree so deep that paths or stacks overflow*: refused beyond `MAX_DEPTH` levels. The walk
//!   uses its own stack.
//! - *A tree so wide that the walk never ends*: refused beyond `MAX_DIRECTORIES` directories.
//! - *Hostile configuration*: read by `configuration::scan`, which has its own limits.

mod call_graph;
mod candidate;
mod classification;
mod error;
mod git_status;
mod snippets;
mod stacks;
mod templates;
#[cfg(test)]
mod tests;

pub use candidate::DiscoveredRootModule;
pub use classification::{ClassifiedDirectory, DirectoryRole};
pub use error::{RootModuleSearchError, stale_stacks_error};
pub use git_status::GitStatus;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::{DirPattern, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, warning};
use provender_foundation::fs::{DiskError, ReadRoot, WalkLimits, walk};
use provender_foundation::task::parallel_map;
use provender_settings::{
    Environment, PROJECT_FILE_NAME, ProjectFiles, find_repository_root, home_dir,
    is_linked_worktree,
};

use crate::discovery::call_graph::CallGraph;
use crate::discovery::candidate::{CandidateDir, DirSymlink, UnitReferences, is_config_file};
use crate::discovery::classification::RootModuleReason;
use crate::discovery::error::{
    SkippedDirectory, TEMPLATE_HINT, UngeneratedStack, describe_ungenerated, generate_hint,
    stale_error, ungenerated_error,
};
use crate::discovery::git_status::{TrackedLockDirs, dirs_with_leftover_locks, is_lock_file};
use crate::discovery::templates::StackTemplates;
use crate::root_module::RootModule;
use crate::scan::{LocalCalls, is_stack_file};
use crate::terragrunt::{
    GENERATED_UNITS_DIR, STACK_FILE, STACK_LOCKS_DIR, Template, Unit, UnitEnvironment, unit_file,
};
use crate::tool_choice::{ToolChoice, ToolChoiceOrigin};
use crate::working_copy::DOWNLOAD_DIR;

/// The search fails at a directory that is nested deeper than this.
const MAX_DEPTH: usize = 128;

/// The search fails after visiting more directories than this.
const MAX_DIRECTORIES: usize = 1 << 20;

/// The hidden directories whose lock files never belong to a root module in them.
const INTERNAL_DIRS: [&str; 4] = [".git", ".terraform/modules", DOWNLOAD_DIR, STACK_LOCKS_DIR];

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

/// The root modules that [`find_root_modules`] has found, and the directories that it has left out.
#[derive(Debug)]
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
    links: Vec<PathBuf>,
}

impl DiscoveredRootModules {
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

/// Finds the root modules in and below `search.top`. Other worktrees and links to directories are
/// left out, and so are hidden directories (whose names begin with a dot) without a tracked lock
/// file. Configuration that is only reachable through a link and directories that cannot be read are
/// reported. Blocks the thread.
pub fn find_root_modules(
    search: &RootModuleSearch,
) -> Result<DiscoveredRootModules, RootModuleSearchError> {
    find_with_limit(search, MAX_DIRECTORIES)
}

fn find_with_limit(
    search: &RootModuleSearch,
    limit: usize,
) -> Result<DiscoveredRootModules, RootModuleSearchError> {
    let mut walk = DiscoveryWalk::new(search, limit);
    while let Some(queued) = walk.pop_dir() {
        walk.visit(queued)?;
    }

    let discovered = walk.finish();
    if discovered.roots.is_empty() {
        return Err(match ungenerated_error(&discovered.ungenerated) {
            Some(error) => {
                RootModuleSearchError::NotGenerated { error, rest: Box::new(discovered) }
            }
            None => RootModuleSearchError::NotFound {
                top: search.top.clone(),
                rest: Box::new(discovered),
            },
        });
    }

    Ok(discovered)
}

/// A directory to search.
struct QueuedDir {
    /// The path from the directory where the search started, possibly through a symlink.
    relative: PathBuf,
    /// The path with symlinks resolved.
    real: PathBuf,
    /// The symlink through which the search reached the directory.
    link: Option<DirSymlink>,
    /// Whether the directory is hidden, or below a hidden one.
    is_hidden: bool,
}

struct DiscoveryWalk<'s> {
    search: &'s RootModuleSearch,
    /// The directory where the search starts, with symlinks resolved.
    real_top: PathBuf,
    to_visit: Vec<QueuedDir>,
    /// The directories visited so far, with links resolved.
    visited: BTreeSet<PathBuf>,
    links: Vec<QueuedDir>,
    /// The maximum number of visited directories.
    limit: usize,
    tracked_locks: TrackedLockDirs<'s>,
    uncertain_hidden_dirs: BTreeSet<String>,
    /// Data directories that are not hidden and would otherwise be visited.
    data_dirs: BTreeSet<PathBuf>,
    /// The directories whose files have to be read, each with its path and its entries.
    to_read: Vec<(QueuedDir, PathBuf, DirEntries)>,
    skipped: Vec<SkippedDirectory>,
    /// The directories with a Terragrunt stack, relative to the searched directory.
    stack_dirs: Vec<PathBuf>,
    /// The templates of the stacks that are neither excluded nor templates themselves.
    used_templates: Vec<Template>,
    /// The directories that a pattern has matched, relative to the searched directory.
    excluded_dirs: Vec<PathBuf>,
    ungenerated: Vec<UngeneratedStack>,
    /// For each pattern, whether it has matched a directory.
    matched: Vec<bool>,
    project_dirs: Vec<PathBuf>,
    visited_links: Vec<PathBuf>,
}

impl<'s> DiscoveryWalk<'s> {
    fn new(search: &'s RootModuleSearch, limit: usize) -> Self {
        let real = provender_foundation::fs::canonicalize(&search.top);
        let real_top = real.unwrap_or_else(|_| search.top.clone());
        let top = QueuedDir {
            relative: PathBuf::new(),
            real: real_top.clone(),
            link: None,
            is_hidden: false,
        };
        Self {
            search,
            real_top,
            to_visit: vec![top],
            visited: BTreeSet::new(),
            links: Vec::new(),
            limit,
            tracked_locks: TrackedLockDirs::new(&*search.git),
            uncertain_hidden_dirs: BTreeSet::new(),
            data_dirs: BTreeSet::new(),
            to_read: Vec::new(),
            skipped: Vec::new(),
            stack_dirs: Vec::new(),
            used_templates: Vec::new(),
            excluded_dirs: Vec::new(),
            ungenerated: Vec::new(),
            matched: vec![false; search.excluded.len()],
            project_dirs: Vec::new(),
            visited_links: Vec::new(),
        }
    }

    /// The next directory. Links come last, so that directories that are also reachable without a
    /// link are found by their real path.
    fn pop_dir(&mut self) -> Option<QueuedDir> {
        self.to_visit.pop().or_else(|| self.links.pop())
    }

    fn visit(&mut self, queued: QueuedDir) -> Result<(), Diagnostic> {
        let top = &self.search.top;
        // Joining an empty path would add a trailing separator.
        let is_top = queued.relative.as_os_str().is_empty();
        let dir = if is_top { top.clone() } else { top.join(&queued.relative) };
        if !self.visited.insert(queued.real.clone()) {
            return Ok(());
        }

        let too_large = |message: String| {
            let hint = "choose a directory closer to the root modules with `--chdir DIR`";
            Err(ErrorKind::Local.error(message).hint(hint))
        };
        if self.visited.len() > self.limit {
            let top = top.user_display();
            let limit = self.limit;
            return too_large(format!("there are more than {limit} directories below `{top}`"));
        }
        if queued.relative.components().count() > MAX_DEPTH {
            return too_large(format!(
                "`{}` is more than {MAX_DEPTH} levels deep",
                dir.user_display()
            ));
        }

        match list_dir(&dir) {
            Ok(entries) if entries.has_git_file && !is_top && self.is_other_worktree(&dir) => {
                tracing::info!("skipping `{}`, which is another worktree", dir.display());
            }
            Ok(entries) => self.visit_entries(queued, dir, entries),
            Err(error) if is_top => return Err(error.into()),
            Err(error) => self.skipped.push(SkippedDirectory::Unreadable(error)),
        }
        Ok(())
    }

    /// Whether `dir` is a linked git worktree, which the search skips. If the search starts outside
    /// a repository, worktrees are searched like other checkouts.
    fn is_other_worktree(&self, dir: &Path) -> bool {
        is_linked_worktree(dir) && find_repository_root(&self.real_top, None).is_some()
    }

    fn visit_entries(&mut self, queued: QueuedDir, dir: PathBuf, mut entries: DirEntries) {
        self.apply_rules_for_hidden_dirs(&queued, &mut entries);
        self.data_dirs.extend(self.visible_data_dir(&dir, &entries));
        entries.dirs.retain(|name| !self.data_dirs.contains(&dir.join(name)));
        let excluded =
            entries.dirs.extract_if(.., |name| self.excludes(&queued.relative.join(name)));
        let excluded: Vec<_> = excluded.map(|name| queued.relative.join(name)).collect();
        if queued.link.is_none() {
            self.excluded_dirs.extend(excluded);
        }

        entries.links.retain(|name| !self.excludes(&queued.relative.join(name)));
        // Sort in reverse, because the last directory on the stack is visited first.
        entries.dirs.sort_by(|a, b| b.cmp(a));

        // Do not descend further once a symlink has led out of the searched directory.
        if queued.real.starts_with(&self.real_top) {
            self.to_visit.extend(entries.dirs.iter().map(|name| QueuedDir {
                relative: queued.relative.join(name),
                real: queued.real.join(name),
                link: queued.link.clone(),
                is_hidden: queued.is_hidden || is_skipped_as_hidden(name),
            }));

            for name in &entries.links {
                match resolve_symlink(&dir.join(name), queued.relative.join(name)) {
                    Ok(target) => self.links.extend(target),
                    Err(error) => self.skipped.push(SkippedDirectory::Unreadable(error)),
                }
            }
        }

        match &queued.link {
            Some(link) if link.relative == queued.relative => {
                self.visited_links.push(link.relative.clone());
            }
            None if entries.has_project_file && queued.real != self.real_top => {
                self.project_dirs.push(dir.clone());
            }
            Some(_) | None => {}
        }

        if queued.is_hidden && !self.tracked_locks.contains(&queued.real) {
            return;
        }
        // The lock file is tracked even if somebody has deleted it, to lock afresh.
        entries.has_lock_file |= queued.is_hidden && entries.has_config_files;

        if entries.has_stack_file && queued.link.is_none() {
            self.stack_dirs.push(queued.relative.clone());
        }
        if entries.has_lock_file || entries.has_config_files || entries.marker.is_some() {
            self.to_read.push((queued, dir, entries));
        }
    }

    /// Lets the search enter a hidden directory only on its way to a lock file that git tracks.
    fn apply_rules_for_hidden_dirs(&mut self, queued: &QueuedDir, entries: &mut DirEntries) {
        let mut hidden = std::mem::take(&mut entries.hidden_dirs);
        if queued.is_hidden {
            hidden.append(&mut entries.dirs);
            entries.links.clear();
        }

        if queued.link.is_some() {
            return;
        }

        // Beside a configuration, `.terraform` is its data directory. Elsewhere, it may have one.
        if entries.has_config_files || entries.marker.is_some() {
            hidden.retain(|name| name != ".terraform");
        }
        hidden.retain(|name| !is_internal(&queued.relative.join(name)));

        for name in hidden {
            match self.tracked_locks.has_any_below(&queued.real.join(&name)) {
                Some(true) => entries.dirs.push(name),
                Some(false) => {}
                None => self.record_uncertain_dirs(&queued.relative.join(name)),
            }
        }
    }

    /// Records the directories with a lock file in and below the `hidden` one, except excluded ones.
    fn record_uncertain_dirs(&mut self, hidden: &Path) {
        if self.excludes(hidden) {
            return;
        }

        let top = self.real_top.clone();
        let mut entries = walk(&top.join(hidden), WalkLimits::default());
        while let Some(entry) = entries.next() {
            // The search would not enter an unreadable hidden directory, either.
            let Ok(entry) = entry else { continue };
            let Ok(path) = entry.path().strip_prefix(&top) else { continue };

            if is_lock_file(entry.file_name()) {
                self.uncertain_hidden_dirs.extend(path.parent().map(display_name));
            } else if entry.file_type().is_dir() && (is_internal(path) || self.excludes(path)) {
                entries.exclude(&entry);
            }
        }
    }

    fn repository_of(&self, dir: &Path, tool: ToolChoice) -> ReadRoot {
        let RootModuleSearch { top, environment, .. } = self.search;
        let root = RootModule::new(dir, environment, tool);
        root.with_search_root(top, home_dir(environment).as_deref()).repository
    }

    fn excludes(&mut self, relative: &Path) -> bool {
        let mut is_excluded = false;
        for (pattern, has_matched) in self.search.excluded.iter().zip(&mut self.matched) {
            if pattern.matches(relative) {
                *has_matched = true;
                is_excluded = true;
            }
        }
        is_excluded
    }

    /// Reads the directories that may be root modules, on all cores. Returns them ordered by path.
    fn read_candidates(&mut self) -> Vec<CandidateDir> {
        self.to_read.sort_by(|(a, ..), (b, ..)| a.relative.cmp(&b.relative));

        let candidates = parallel_map(&self.to_read, |(queued, dir, entries)| {
            self.read_candidate(queued, dir.clone(), entries)
        });
        candidates.into_iter().flatten().collect()
    }

    fn read_candidate(
        &self,
        queued: &QueuedDir,
        dir: PathBuf,
        entries: &DirEntries,
    ) -> Option<CandidateDir> {
        // An invalid project file is reported if a root module depends on it.
        let project = self.search.project_files.for_dir(&dir).unwrap_or_default();
        let choice = self.search.tool.with_project(&project);

        // OpenTofu reads all files that Terraform reads.
        let tool = if choice.is_named() { choice.tool } else { Tool::Tofu };

        // Errors in a root module are reported when it is installed.
        let calls = LocalCalls::read(&dir, tool).unwrap_or_else(|_| Some(LocalCalls::default()));
        if calls.is_none() && !entries.has_lock_file && entries.marker.is_none() {
            return None;
        }

        let calls = calls.unwrap_or_default();
        let data_dir = &self.search.data_dir;
        let counts_data_dir = !self.search.is_like_fresh_clone && !entries.has_leftovers;
        let has_data_dir = counts_data_dir && data_dir.is_relative() && dir.join(data_dir).is_dir();
        let reason = entries.root_reason(&calls, has_data_dir);
        let unit =
            if reason == RootModuleReason::Unit { self.read_unit(&dir, &choice) } else { None };

        Some(CandidateDir {
            root: DiscoveredRootModule {
                name: display_name(&queued.relative),
                dir,
                tool: choice,
                is_assumed: matches!(
                    reason,
                    RootModuleReason::DataDir | RootModuleReason::Uncalled
                ),
            },
            real: queued.real.clone(),
            reason,
            has_lock_file: entries.has_lock_file,
            link: queued.link.clone(),
            calls,
            unit: unit.as_ref().map(UnitReferences::new).unwrap_or_default(),
            is_empty_unit: !entries.has_config_files
                && unit.is_some_and(|unit| unit.adds_nothing()),
        })
    }

    /// The unit in `dir`, if it is valid. Its errors are reported when a command works on it.
    fn read_unit(&self, dir: &Path, tool: &ToolChoice) -> Option<Unit> {
        let repository = self.repository_of(dir, tool.clone());
        Unit::read(dir, &repository, tool.tool, &self.search.unit_environment).ok()
    }

    /// The data directory of a root module in `dir`, if the search would visit it. A directory with
    /// that name may also be a root module. If it contains configuration, it is searched.
    fn visible_data_dir(&self, dir: &Path, entries: &DirEntries) -> Option<PathBuf> {
        let data_dir = &self.search.data_dir;
        let is_hidden_part = |part: Component<'_>| match part {
            Component::Normal(name) => is_hidden(name),
            Component::Prefix(_)
            | Component::RootDir
            | Component::CurDir
            | Component::ParentDir => false,
        };
        let is_visible = !data_dir.components().any(is_hidden_part);
        let may_exist = data_dir.is_absolute() || entries.has_config_files;
        if !is_visible || !may_exist {
            return None;
        }

        let path = dir.join(data_dir);
        let has_configuration = list_dir(&path).is_ok_and(|entries| entries.has_config_files);
        (!has_configuration).then_some(path)
    }

    fn finish(mut self) -> DiscoveredRootModules {
        let templates = self.check_stacks();
        let mut candidates = self.read_candidates();
        let mut graph = CallGraph::new(&Vec::from_iter(&candidates));

        // A linter's `init` leaves a lock file in a module, which the team does not commit.
        let called = graph.called_dirs();
        let may_be_leftover = |dir: &&CandidateDir| {
            let is_only_marker = dir.reason == RootModuleReason::LockFile;
            (dir.has_lock_file && called.contains(&dir.real))
                || (is_only_marker && self.search.is_like_fresh_clone)
        };
        let dirs: Vec<_> =
            candidates.iter().filter(may_be_leftover).map(|dir| &*dir.real).collect();

        let units = running_units(&candidates, &graph, &templates);
        let leftovers = dirs_with_leftover_locks(&*self.search.git, &dirs, &units);
        if !leftovers.is_empty() {
            for (queued, _, entries) in &mut self.to_read {
                entries.has_leftovers = leftovers.contains(&queued.real);
                entries.has_lock_file &= !entries.has_leftovers;
            }
            candidates = self.read_candidates();
            graph = CallGraph::new(&Vec::from_iter(&candidates));
        }

        let roles = graph.roles();
        let uncertain_libraries = graph.uncertain_libraries(&roles);
        let called_dirs = graph.called_dirs();

        let mut roots = Vec::new();
        let mut indirect = Vec::new();
        let mut links = BTreeMap::new();
        let mut directories = Vec::new();
        for (candidate, role) in candidates.into_iter().zip(roles) {
            let role = role.map(|role| terragrunt_role(&candidate, role, &templates));
            let CandidateDir { root, link, .. } = candidate;
            let Some(role) = role else {
                links.extend(link.map(|link| (link.relative, link.target)));
                indirect.push(root);
                continue;
            };

            directories.push(ClassifiedDirectory { name: root.name.clone(), role: role.clone() });
            match role {
                DirectoryRole::Root(_) => roots.push(root),
                DirectoryRole::EmptyUnit
                | DirectoryRole::Template(_)
                | DirectoryRole::UnitSource(_)
                | DirectoryRole::Component(_) => indirect.push(root),
                DirectoryRole::Included(_)
                | DirectoryRole::Snippets(_)
                | DirectoryRole::Called(_)
                | DirectoryRole::Library => {}
            }
        }

        let links = links
            .into_iter()
            .map(|(link, target)| SkippedDirectory::Linked { link: display_name(&link), target });
        choose_tools(&mut roots);
        let unchecked_templates = self.unchecked_templates(&templates, &directories);
        let skipped = self.skipped.into_iter().chain(links).collect();

        let patterns = self.search.excluded.iter().zip(self.matched);
        let unmatched =
            patterns.filter(|(_, has_matched)| !has_matched).map(|(pattern, _)| pattern.clone());
        let unmatched = unmatched.collect();
        let Self { ungenerated, project_dirs, visited_links, .. } = self;
        DiscoveredRootModules {
            roots,
            indirect,
            directories,
            uncertain_libraries,
            uncertain_hidden_dirs: self.uncertain_hidden_dirs.into_iter().collect(),
            unchecked_templates,
            called_dirs,
            skipped,
            ungenerated,
            unmatched,
            project_dirs,
            has_leftover_locks: !leftovers.is_empty(),
            links: visited_links,
        }
    }
}

/// The units in which Terragrunt runs the tool. Templates and included files name a source, too,
/// but never need a lock file.
fn running_units<'c>(
    candidates: &'c [CandidateDir],
    graph: &CallGraph<'_>,
    templates: &StackTemplates,
) -> Vec<&'c CandidateDir> {
    let mut units = Vec::new();
    for (candidate, role) in candidates.iter().zip(graph.roles()) {
        let role = role.map(|role| terragrunt_role(candidate, role, templates));
        if role == Some(DirectoryRole::Root(RootModuleReason::Unit)) {
            units.push(candidate);
        }
    }
    units
}

/// Corrects `role` for a unit in which Terragrunt would not run the tool: a stack's template, or an
/// empty unit. The call graph treats such units as root modules, so that the modules they use do
/// not become root modules.
fn terragrunt_role(
    candidate: &CandidateDir,
    role: DirectoryRole,
    templates: &StackTemplates,
) -> DirectoryRole {
    if role != DirectoryRole::Root(RootModuleReason::Unit) {
        return role;
    }

    match templates.stack_of(&candidate.real) {
        Some(stack) if !candidate.runs_in_place() => DirectoryRole::Template(stack.clone()),
        Some(_) | None if candidate.is_empty_unit => DirectoryRole::EmptyUnit,
        Some(_) | None => role,
    }
}

/// Chooses the tool of each root module. If all root modules with tool hints agree on a tool, the
/// root modules without hints use it too.
fn choose_tools(roots: &mut [DiscoveredRootModule]) {
    let detect = |root: &DiscoveredRootModule| {
        if root.tool.is_named() {
            Some(root.tool.clone())
        } else {
            ToolChoice::detect_in_repository(&root.dir)
        }
    };
    let detected = parallel_map(roots, detect);

    // Ignore tools that project files have selected, since such a file does not apply to sibling
    // directories. Ignore hidden root modules, too, which may be retired, as in `.archive`.
    let is_visible = |root: &DiscoveredRootModule| {
        root.name == "." || !root.name.split('/').map(OsStr::new).any(is_skipped_as_hidden)
    };
    let visible = roots.iter().zip(&detected).filter(|(root, _)| is_visible(root));
    let mut known = visible
        .filter_map(|(_, tool)| tool.as_ref())
        .filter(|tool| tool.chosen_by == ToolChoiceOrigin::Hints);
    let common = known.next().filter(|first| known.all(|other| other.tool == first.tool));
    let cause = "the other root modules".into();
    let common = common.map(|first| ToolChoice { cause, ..first.clone() });

    for (root, detected) in roots.iter_mut().zip(detected) {
        let detected = detected.or_else(|| common.clone());
        root.tool = detected.unwrap_or_else(|| root.tool.without_hints_in(&root.dir));
    }
}

/// The directory behind `link`; `None` if it leads to a file or to nothing. Fails if the target is
/// unknown, as for a link through `/proc`, which the tools may follow to a lock file that no check
/// has seen (promise 3).
fn resolve_symlink(link: &Path, relative: PathBuf) -> Result<Option<QueuedDir>, DiskError> {
    let real = match provender_foundation::fs::real_path(link) {
        Ok(real) if real.is_dir() => real,
        Err(error)
            if !matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) =>
        {
            return Err(DiskError::wrap("follow the link", link)(error));
        }
        Ok(_) | Err(_) => return Ok(None),
    };

    let link = DirSymlink { relative: relative.clone(), target: real.clone() };
    Ok(Some(QueuedDir { relative, real, link: Some(link), is_hidden: false }))
}

/// The entries of a directory that matter to the search for root modules.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each stands for a name, in any combination")]
struct DirEntries {
    /// Directories that are neither hidden nor links.
    dirs: Vec<OsString>,
    /// Hidden directories that are not links.
    hidden_dirs: Vec<OsString>,
    /// Links to files and directories that are not hidden.
    links: Vec<OsString>,
    has_lock_file: bool,
    /// Whether an `init` has left lock files that do not count, and so neither does its data directory.
    has_leftovers: bool,
    has_config_files: bool,
    has_project_file: bool,
    /// Whether the directory has a Terragrunt stack file.
    has_stack_file: bool,
    /// Whether `.git` is a file, as in a submodule or a worktree.
    has_git_file: bool,
    /// Set if the file names show that the directory is a Terragrunt unit or a Terraform Stack.
    marker: Option<RootModuleReason>,
}

impl DirEntries {
    /// The strongest reason to take the directory for a root module.
    fn root_reason(&self, calls: &LocalCalls, has_data_dir: bool) -> RootModuleReason {
        self.marker.unwrap_or(match calls.evidence {
            Some(evidence) if evidence.has_backend => RootModuleReason::Backend,
            _ if self.has_lock_file => RootModuleReason::LockFile,
            Some(evidence) if evidence.has_provider_block => RootModuleReason::ProviderBlock,
            Some(_) if has_data_dir => RootModuleReason::DataDir,
            Some(_) => RootModuleReason::Uncalled,
            None => RootModuleReason::Invalid,
        })
    }
}

fn list_dir(dir: &Path) -> Result<DirEntries, DiskError> {
    let unreadable = || DiskError::wrap("read the directory", dir);
    let mut entries = DirEntries::default();
    for entry in fs::read_dir(dir).map_err(unreadable())? {
        let entry = entry.map_err(unreadable())?;
        let name = entry.file_name();
        let kind = entry.file_type().map_err(unreadable())?;

        if is_lock_file(&name) {
            // A broken link counts, because it may lead somewhere when the tools run.
            entries.has_lock_file |= !kind.is_dir();
        }
        entries.has_git_file |= name == ".git" && kind.is_file();
        if is_skipped_as_hidden(&name) {
            if kind.is_dir() {
                entries.hidden_dirs.push(name);
            }
            continue;
        }

        if kind.is_dir() {
            entries.dirs.push(name);
        } else {
            if kind.is_symlink() {
                entries.links.push(name.clone());
            }
            let name = name.to_string_lossy();
            entries.has_config_files |= is_config_file(&name);
            entries.has_project_file |= name == PROJECT_FILE_NAME;
            entries.has_stack_file |= name == STACK_FILE;
            entries.marker =
                entries.marker.or(is_stack_file(&name).then_some(RootModuleReason::Stack));
        }
    }

    entries.marker = unit_file(dir).map(|_| RootModuleReason::Unit).or(entries.marker);
    Ok(entries)
}

/// Whether `name` is hidden, and is not where Terragrunt generates the units of a stack.
fn is_skipped_as_hidden(name: &OsStr) -> bool {
    is_hidden(name) && name != GENERATED_UNITS_DIR
}

fn is_internal(dir: &Path) -> bool {
    INTERNAL_DIRS.iter().any(|internal| dir.ends_with(internal))
}

fn is_hidden(name: &OsStr) -> bool {
    name.as_encoded_bytes().starts_with(b".")
}

/// Formats a relative path for reports, with `/` as the separator and `.` for the empty path.
fn display_name(relative: &Path) -> String {
    let parts: Vec<_> = relative.iter().map(OsStr::to_string_lossy).collect();
    if parts.is_empty() { ".".to_owned() } else { parts.join("/") }
}
