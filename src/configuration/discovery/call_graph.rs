//! Decides which directories with configuration are root modules.
//!
//! Every directory is a root module, is read when one is installed, or is reported as a library, so
//! that no configuration escapes a check unnoticed. An installation only reads the tests of root
//! modules. Modules that are only called by tests of other modules are left out, unless they call
//! modules that are not local.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_foundation::address::clean_path;

use crate::discovery::candidate::{CandidateDir, linked_dirs, snippet_dirs};
use crate::discovery::classification::{DirectoryRole, RootModuleReason};
use crate::scan::LocalCalls;
use crate::terragrunt::GENERATED_UNITS_DIR;

/// Selects the modules whose test files count when module calls are followed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TestScope {
    RootsOnly,
    All,
}

/// Maps the index of each reachable directory to the index of a directory that calls it.
type ReachedDirs = BTreeMap<usize, usize>;

/// The local module calls between the directories that the search has found. Directories are
/// identified by their index in `nodes`.
pub(super) struct CallGraph<'c> {
    nodes: Vec<DirNode<'c>>,
}

struct DirNode<'c> {
    candidate: &'c CandidateDir,
    /// The indices of the directories that this directory calls, or uses as its Terragrunt source.
    calls: Vec<usize>,
    test_calls: Vec<usize>,
    /// The role that the directory has because a unit or a stack refers to it, e.g. as a source.
    assigned_role: Option<DirectoryRole>,
}

impl<'c> CallGraph<'c> {
    pub(super) fn new(candidates: &[&'c CandidateDir]) -> Self {
        let indices = candidates.iter().enumerate();
        let indices: BTreeMap<&Path, usize> =
            indices.map(|(index, candidate)| (&*candidate.real, index)).collect();
        let find = |dir: &PathBuf| {
            indices.get(&*provender_foundation::fs::canonicalize(dir).ok()?).copied()
        };

        let node = |(index, candidate): (usize, &&'c CandidateDir)| {
            let called = |sources: &BTreeSet<String>, unit_source: Option<&PathBuf>| {
                // Like the tools, cleans the path lexically: `./link/../b` is `./b`, wherever the
                // link leads.
                let dirs = sources.iter().map(|source| candidate.root.dir.join(clean_path(source)));
                let dirs = dirs.chain(unit_source.cloned());
                dirs.filter_map(|dir| find(&dir)).filter(|other| *other != index).collect()
            };
            DirNode {
                candidate,
                calls: called(&candidate.calls.configuration, candidate.unit.source.as_ref()),
                test_calls: called(&candidate.calls.tests, None),
                assigned_role: None,
            }
        };

        let mut graph = Self { nodes: candidates.iter().enumerate().map(node).collect() };
        for (index, candidate) in candidates.iter().enumerate() {
            if candidate.link.is_some() {
                continue;
            }

            let name = &candidate.root.name;
            if let Some(source) = candidate.unit.source.as_ref().and_then(find) {
                graph.assign(source, DirectoryRole::UnitSource(name.clone()));
            }
            for parent in
                candidate.unit.parents.iter().filter_map(find).filter(|other| *other != index)
            {
                graph.assign(parent, DirectoryRole::Included(name.clone()));
            }
            if candidate.reason == RootModuleReason::Stack {
                for component in graph.nodes[index].calls.clone() {
                    graph.assign(component, DirectoryRole::Component(name.clone()));
                }
            }
        }

        for (dir, unit) in snippet_dirs(candidates) {
            if let Some(&index) = indices.get(dir) {
                graph.assign(index, DirectoryRole::Snippets(unit.to_owned()));
            }
        }

        let called = graph.dirs_called_from_outside();
        for (dir, user) in linked_dirs(candidates) {
            if let Some(&index) = indices.get(dir)
                && !candidates[index].is_in_use()
                && !called.contains(dir)
            {
                graph.assign(index, DirectoryRole::Linked(user.to_owned()));
            }
        }

        graph
    }

    /// Assigns a role to a directory that has none yet. A unit stays a unit if it is also a source.
    /// A directory with a lock file stays a root module, since somebody runs the tool there.
    fn assign(&mut self, index: usize, role: DirectoryRole) {
        let node = &mut self.nodes[index];
        let CandidateDir { has_lock_file, reason, real, .. } = node.candidate;

        let applies = if matches!(role, DirectoryRole::Included(_)) {
            !has_lock_file
        } else {
            let is_generated = real.iter().any(|name| name == GENERATED_UNITS_DIR);
            *reason != RootModuleReason::Unit && (!has_lock_file || is_generated)
        };
        if applies {
            node.assigned_role.get_or_insert(role);
        }
    }

    /// The role of each directory, in order. A directory behind a link has no role if no root
    /// module calls it, or if it is marked as a root module.
    pub(super) fn roles(&self) -> Vec<Option<DirectoryRole>> {
        let mut roots = self.possible_roots();
        let reason = |index: &usize| self.nodes[*index].candidate.reason;
        let reached_by_any = self.reachable(&roots, TestScope::All);
        if roots.iter().any(|root| reason(root).is_marker()) {
            let called = self.called_dirs();
            roots.retain(|root| {
                let CandidateDir { reason, real, .. } = self.nodes[*root].candidate;
                *reason != RootModuleReason::Uncalled
                    && !(*reason == RootModuleReason::RootFile && called.contains(real))
            });
        }

        let reached = self.reachable(&roots, TestScope::All);
        let role = |(index, node): (usize, &DirNode<'_>)| {
            let CandidateDir { reason, link, .. } = node.candidate;
            if roots.contains(&index) {
                return Some(DirectoryRole::Root(*reason));
            }

            // A marked root module does not count as read through its callers, because they do not
            // check its lock file.
            let is_read = reached_by_any.contains_key(&index) && !reason.is_marker();
            let caller =
                reached.get(&index).map(|caller| self.nodes[*caller].candidate.root.name.clone());
            let role = caller.map_or(DirectoryRole::Library, DirectoryRole::Called);
            node.assigned_role.clone().or((link.is_none() || is_read).then_some(role))
        };
        self.nodes.iter().enumerate().map(role).collect()
    }

    /// The names of the libraries that may be root modules after all: nothing calls them, they need
    /// packages or are linked into others, and they are not below a directory `modules`. `roles` is
    /// from [`Self::roles`].
    pub(super) fn uncertain_libraries(&self, roles: &[Option<DirectoryRole>]) -> Vec<String> {
        let called: BTreeSet<usize> =
            self.nodes.iter().flat_map(|node| self.called_from_outside(node)).collect();

        let mut names = Vec::new();
        for (index, node) in self.nodes.iter().enumerate() {
            let name = &node.candidate.root.name;
            let is_linked = matches!(roles[index], Some(DirectoryRole::Linked(_)));
            if (is_linked || roles[index] == Some(DirectoryRole::Library))
                && !called.contains(&index)
                && !name.split('/').any(|part| part == "modules")
                && (is_linked || self.needs_packages(index))
            {
                names.push(name.clone());
            }
        }

        names
    }

    /// The canonical paths of all directories that are called as modules.
    pub(super) fn called_dirs(&self) -> BTreeSet<PathBuf> {
        let called = self.nodes.iter().flat_map(|node| node.calls.iter().chain(&node.test_calls));
        called.map(|index| self.nodes[*index].candidate.real.clone()).collect()
    }

    /// Like [`Self::called_dirs`], without those that only their own examples and tests call.
    pub(super) fn dirs_called_from_outside(&self) -> BTreeSet<PathBuf> {
        let called = self.nodes.iter().flat_map(|node| self.called_from_outside(node));
        called.map(|index| self.nodes[index].candidate.real.clone()).collect()
    }

    /// Whether a directory, or one that it calls, requires a provider or a remote module.
    fn needs_packages(&self, index: usize) -> bool {
        let reached = self.reachable(&BTreeSet::from([index]), TestScope::RootsOnly);

        reached.into_keys().chain([index]).any(|index| {
            let LocalCalls { has_other_calls, evidence, .. } = self.nodes[index].candidate.calls;
            has_other_calls || evidence.is_some_and(|evidence| evidence.requires_providers)
        })
    }

    /// The root modules and the libraries that nothing calls.
    fn possible_roots(&self) -> BTreeSet<usize> {
        let visible = self.nodes.iter().filter(|node| node.candidate.link.is_none());
        let called: BTreeSet<usize> =
            visible.flat_map(|node| self.called_from_outside(node)).collect();

        let mut roots = BTreeSet::new();
        self.add_roots(&mut roots, TestScope::All, |index, node, _| {
            node.assigned_role.is_none()
                && (node.candidate.reason.is_marker() || !called.contains(&index))
        });

        // If directories call each other in a cycle, the first one becomes a root module.
        self.add_roots(&mut roots, TestScope::All, |_, node, is_reached| {
            !is_reached
                && (node.assigned_role.is_none()
                    || node.candidate.reason == RootModuleReason::Stack)
        });

        self.add_roots(&mut roots, TestScope::RootsOnly, |_, node, is_reached| {
            let LocalCalls { has_other_calls, has_other_test_calls, .. } = node.candidate.calls;
            node.assigned_role.is_none()
                && (has_other_test_calls || (has_other_calls && !is_reached))
        });

        roots
    }

    /// The directories that `node` calls, without those that contain it. Examples and tests call
    /// the root module above them.
    fn called_from_outside(&self, node: &DirNode<'_>) -> impl Iterator<Item = usize> {
        let called = node.calls.iter().chain(&node.test_calls).copied();
        let real = |index: usize| &self.nodes[index].candidate.real;
        called.filter(move |called| !node.candidate.real.starts_with(real(*called)))
    }

    /// Adds each directory that `is_root` accepts to `roots`. The last argument of `is_root` says
    /// whether the root modules so far already reach the directory.
    fn add_roots(
        &self,
        roots: &mut BTreeSet<usize>,
        tests: TestScope,
        is_root: impl Fn(usize, &DirNode<'_>, bool) -> bool,
    ) {
        let mut reached = self.reachable(roots, tests);
        for (index, node) in self.nodes.iter().enumerate() {
            let is_new = node.candidate.link.is_none() && !roots.contains(&index);
            if is_new && is_root(index, node, reached.contains_key(&index)) {
                roots.insert(index);
                self.mark_reachable(index, tests, &mut reached);
            }
        }
    }

    fn reachable(&self, roots: &BTreeSet<usize>, tests: TestScope) -> ReachedDirs {
        let mut reached = ReachedDirs::new();
        for root in roots {
            self.mark_reachable(*root, tests, &mut reached);
        }
        reached
    }

    /// Adds all directories that are reachable from a root module.
    fn mark_reachable(&self, root: usize, tests: TestScope, reached: &mut ReachedDirs) {
        let mut next = vec![root];
        while let Some(index) = next.pop() {
            let node = &self.nodes[index];
            let has_tests = index == root || tests == TestScope::All;
            let test_calls: &[usize] = if has_tests { &node.test_calls } else { &[] };
            for called in node.calls.iter().chain(test_calls).copied() {
                if let Entry::Vacant(entry) = reached.entry(called) {
                    entry.insert(index);
                    next.push(called);
                }
            }
        }
    }
}
