//! The last step of the search, which reads the directories and gives each its role.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use provender_foundation::address::Tool;
use provender_foundation::task::parallel_map;

use crate::discovery::call_graph::CallGraph;
use crate::discovery::candidate::{
    CandidateDir, DiscoveredRootModule, UnitReferences, linked_files,
};
use crate::discovery::classification::{ClassifiedDirectory, DirectoryRole, RootModuleReason};
use crate::discovery::entries::{DirEntries, is_skipped_as_hidden};
use crate::discovery::error::SkippedDirectory;
use crate::discovery::git_status::{dirs_with_leftover_locks, ignored_files};
use crate::discovery::search::DiscoveredRootModules;
use crate::discovery::stacks::StackTemplates;
use crate::discovery::walk::{DiscoveryWalk, QueuedDir, display_name};
use crate::scan::LocalCalls;
use crate::terragrunt::{Unit, UnitReader};
use crate::tool_choice::{ToolChoice, ToolChoiceOrigin};

impl DiscoveryWalk<'_> {
    pub(super) fn finish(mut self) -> DiscoveredRootModules {
        let templates = self.check_stacks();
        self.drop_irrelevant_root_files();
        let mut candidates = self.read_candidates();
        let mut graph = CallGraph::new(&Vec::from_iter(&candidates));

        // A linter's `init` leaves a lock file in a module, which the team does not commit.
        let called = self.called_modules(&candidates, &graph);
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
                | DirectoryRole::Linked(_)
                | DirectoryRole::Called(_)
                | DirectoryRole::Library => {}
            }
        }

        let links = links
            .into_iter()
            .map(|(link, target)| SkippedDirectory::Linked { link: display_name(&link), target });
        choose_tools(&mut roots);
        let unchecked_templates = self.unchecked_templates(&templates, &directories);
        self.found.skipped.extend(links);

        let patterns = self.search.excluded.iter().zip(self.matched);
        let unmatched =
            patterns.filter(|(_, has_matched)| !has_matched).map(|(pattern, _)| pattern.clone());
        let unmatched = unmatched.collect();
        DiscoveredRootModules {
            roots,
            indirect,
            directories,
            uncertain_libraries,
            uncertain_hidden_dirs: self.uncertain_hidden_dirs.into_iter().collect(),
            unchecked_templates,
            called_dirs,
            unmatched,
            has_leftover_locks: !leftovers.is_empty(),
            ..self.found
        }
    }

    /// The directories in which a lock file that git ignores is a leftover. One that only its own examples
    /// call is a root module in a fresh clone, unless that has a marked directory.
    fn called_modules(
        &self,
        candidates: &[CandidateDir],
        graph: &CallGraph<'_>,
    ) -> BTreeSet<PathBuf> {
        let called = graph.called_dirs();
        let from_outside = graph.dirs_called_from_outside();

        let marked = || candidates.iter().filter(|dir| dir.reason.is_marker());
        let may_differ = marked().all(|dir| dir.reason == RootModuleReason::LockFile)
            && marked().any(|dir| called.contains(&dir.real) && !from_outside.contains(&dir.real));
        if !may_differ {
            return called;
        }

        let locked: Vec<_> = marked().map(|dir| &*dir.real).collect();
        let ignored = dirs_with_leftover_locks(&*self.search.git, &locked, &[]);
        if ignored.len() == locked.len() { from_outside } else { called }
    }

    /// Forgets the states and variables files below `modules`, and for a check those that a fresh clone
    /// lacks.
    fn drop_irrelevant_root_files(&mut self) {
        for (queued, _, entries) in &mut self.to_read {
            if entries.marker.is_some() || queued.relative.iter().any(|name| name == "modules") {
                entries.root_files.clear();
            }
        }
        if !self.search.is_like_fresh_clone {
            return;
        }

        let files = self.to_read.iter().flat_map(|(queued, _, entries)| {
            entries.root_files.iter().map(|name| queued.real.join(name))
        });
        let ignored = ignored_files(&*self.search.git, files);
        for (queued, _, entries) in &mut self.to_read {
            entries.root_files.retain(|name| !ignored.contains(&queued.real.join(name)));
        }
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
            has_root_files: !entries.root_files.is_empty(),
            link: queued.link.clone(),
            linked_files: linked_files(&queued.real, &entries.links),
            calls,
            unit: unit.as_ref().map(UnitReferences::new).unwrap_or_default(),
            is_empty_unit: !entries.has_config_files
                && unit.is_some_and(|unit| unit.adds_nothing()),
        })
    }

    /// The unit in `dir`, if it is valid. Its errors are reported when a command works on it.
    fn read_unit(&self, dir: &Path, tool: &ToolChoice) -> Option<Unit> {
        let repository = self.repository_of(dir, tool.clone());
        UnitReader::new(dir, &repository, &self.search.unit_environment).read(tool.tool).ok()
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
pub(super) fn choose_tools(roots: &mut [DiscoveredRootModule]) {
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
