//! Decides which directories with configuration are root modules.
//!
//! Every directory is either a root module or read when one is installed, so that no configuration
//! escapes a check. An installation only reads the tests of root modules. Modules that are only
//! called by tests of other modules are left out, unless they call modules that are not local.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::address::clean_path;
use crate::configuration::root_modules::candidate::Candidate;
use crate::configuration::scan::LocalCalls;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DirectoryRole {
    Root,
    /// Another directory calls it.
    Called,
    /// It is behind a link, and no directory calls it, or it is marked as a root module.
    Unreachable,
}

/// Whose tests are followed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TestScope {
    RootsOnly,
    All,
}

/// The directories by number, and the directories that each one calls.
pub(super) struct CallGraph<'c> {
    nodes: Vec<Node<'c>>,
}

struct Node<'c> {
    candidate: &'c Candidate,
    calls: Vec<usize>,
    test_calls: Vec<usize>,
}

impl<'c> CallGraph<'c> {
    pub(super) fn new(candidates: &[&'c Candidate]) -> Self {
        let indices = candidates.iter().enumerate();
        let indices: BTreeMap<&Path, usize> = indices.map(|(n, it)| (&*it.real, n)).collect();
        let node = |candidate: &&'c Candidate| {
            let called = |sources: &BTreeSet<String>| {
                // Like the tools, cleans the path lexically: `./link/../b` is `./b`, wherever the
                // link leads.
                let sources = sources.iter().map(|source| clean_path(source));
                let dirs = sources.map(|source| candidate.root.dir.join(source));
                let real = dirs.filter_map(|dir| dir.canonicalize().ok());
                let others = real.filter(|dir| *dir != candidate.real);
                others.filter_map(|dir| indices.get(&*dir).copied()).collect()
            };
            Node {
                candidate,
                calls: called(&candidate.calls.configuration),
                test_calls: called(&candidate.calls.tests),
            }
        };
        Self { nodes: candidates.iter().map(node).collect() }
    }

    /// The role of each directory, in order.
    pub(super) fn roles(&self) -> Vec<DirectoryRole> {
        let visible = self.nodes.iter().filter(|it| it.candidate.link.is_none());
        let called: BTreeSet<usize> = visible.flat_map(|it| self.called_from_outside(it)).collect();
        let mut roots = BTreeSet::new();
        self.add_roots(&mut roots, TestScope::All, |index, it, _| {
            it.has_root_marker || !called.contains(&index)
        });
        // If directories call each other in a cycle, the first one becomes a root module.
        self.add_roots(&mut roots, TestScope::All, |_, _, is_reached| !is_reached);
        self.add_roots(&mut roots, TestScope::RootsOnly, |_, it, is_reached| {
            let LocalCalls { non_local, .. } = it.calls;
            non_local.in_tests || (non_local.in_configuration && !is_reached)
        });
        let reached = self.reachable(&roots, TestScope::All);
        let role = |index: usize| {
            // Callers do not check the lock file of a root module.
            let is_read = reached.contains(&index) && !self.nodes[index].candidate.has_root_marker;
            match (roots.contains(&index), is_read) {
                (true, _) => DirectoryRole::Root,
                (false, true) => DirectoryRole::Called,
                (false, false) => DirectoryRole::Unreachable,
            }
        };
        (0..self.nodes.len()).map(role).collect()
    }

    /// The directories that `node` calls, without those that contain it. Examples and tests call
    /// the root module above them.
    fn called_from_outside(&self, node: &Node<'_>) -> impl Iterator<Item = usize> {
        let called = node.calls.iter().chain(&node.test_calls).copied();
        let real = |index: usize| &self.nodes[index].candidate.real;
        called.filter(move |called| !node.candidate.real.starts_with(real(*called)))
    }

    /// Makes each directory a root module for which `is_root` holds. Its last argument says whether
    /// the directory is reachable from the current root modules.
    fn add_roots(
        &self,
        roots: &mut BTreeSet<usize>,
        tests: TestScope,
        is_root: impl Fn(usize, &Candidate, bool) -> bool,
    ) {
        let mut reached = self.reachable(roots, tests);
        for (index, node) in self.nodes.iter().enumerate() {
            let is_new = node.candidate.link.is_none() && !roots.contains(&index);
            if is_new && is_root(index, node.candidate, reached.contains(&index)) {
                roots.insert(index);
                self.mark_reachable(index, tests, &mut reached);
            }
        }
    }

    fn reachable(&self, roots: &BTreeSet<usize>, tests: TestScope) -> BTreeSet<usize> {
        let mut reached = BTreeSet::new();
        for root in roots {
            self.mark_reachable(*root, tests, &mut reached);
        }
        reached
    }

    /// Adds all directories that are reachable from a root module.
    fn mark_reachable(&self, root: usize, tests: TestScope, reached: &mut BTreeSet<usize>) {
        let mut next = vec![root];
        while let Some(index) = next.pop() {
            let node = &self.nodes[index];
            let has_tests = index == root || tests == TestScope::All;
            let test_calls = node.test_calls.iter().filter(|_| has_tests);
            let called = node.calls.iter().chain(test_calls).copied();
            next.extend(called.filter(|called| reached.insert(*called)));
        }
    }
}
