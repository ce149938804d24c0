//! Decides which directories with configuration are root modules.
//!
//! Every directory is either a root module or read when one is installed, so that no configuration
//! escapes a check. An installation only reads the tests of root modules. Modules that are only
//! called by tests of other modules are left out, unless they bring in code from elsewhere.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::Candidate;
use crate::address::clean_path;
use crate::config::scan::LocalCalls;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Standing {
    Root,
    /// Another directory calls it.
    Called,
    /// It is behind a link, and no directory calls it, or it is marked as a root module.
    Unreached,
}

/// Whose tests are followed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Tests {
    OfRoots,
    OfAll,
}

/// The directories by number, and the directories that each one calls.
pub(super) struct CallGraph<'c> {
    nodes: Vec<Node<'c>>,
}

struct Node<'c> {
    candidate: &'c Candidate,
    calls: Vec<usize>,
    in_tests: Vec<usize>,
}

impl<'c> CallGraph<'c> {
    pub(super) fn of(candidates: &[&'c Candidate]) -> Self {
        let numbers = candidates.iter().enumerate();
        let numbers: BTreeMap<&Path, usize> = numbers.map(|(n, it)| (&*it.real, n)).collect();
        let node = |candidate: &&'c Candidate| {
            let called = |sources: &BTreeSet<String>| {
                // Like the tools, as text: `./link/../b` is `./b`, wherever the link leads.
                let sources = sources.iter().map(|source| clean_path(source));
                let dirs = sources.map(|source| candidate.root.dir.join(source));
                let real = dirs.filter_map(|dir| dir.canonicalize().ok());
                let others = real.filter(|dir| *dir != candidate.real);
                others.filter_map(|dir| numbers.get(&*dir).copied()).collect()
            };
            Node {
                candidate,
                calls: called(&candidate.calls.configuration),
                in_tests: called(&candidate.calls.tests),
            }
        };
        Self { nodes: candidates.iter().map(node).collect() }
    }

    /// The standing of each directory, in order.
    pub(super) fn standings(&self) -> Vec<Standing> {
        let visible = self.nodes.iter().filter(|it| it.candidate.link.is_none());
        let called: BTreeSet<usize> = visible.flat_map(|it| self.called_from_outside(it)).collect();
        let mut roots = BTreeSet::new();
        self.add(&mut roots, Tests::OfAll, |number, it, _| {
            it.is_marked || !called.contains(&number)
        });
        // If directories call each other in a circle, the first one becomes a root module.
        self.add(&mut roots, Tests::OfAll, |_, _, is_reached| !is_reached);
        self.add(&mut roots, Tests::OfRoots, |_, it, is_reached| {
            let LocalCalls { elsewhere, .. } = it.calls;
            elsewhere.in_tests || (elsewhere.in_configuration && !is_reached)
        });
        let reached = self.reached(&roots, Tests::OfAll);
        let standing = |number: usize| {
            // Callers do not check the lock file of a root module.
            let is_read = reached.contains(&number) && !self.nodes[number].candidate.is_marked;
            match (roots.contains(&number), is_read) {
                (true, _) => Standing::Root,
                (false, true) => Standing::Called,
                (false, false) => Standing::Unreached,
            }
        };
        (0..self.nodes.len()).map(standing).collect()
    }

    /// The directories that `node` calls, without those that contain it. Examples and tests call the
    /// root module above them.
    fn called_from_outside(&self, node: &Node<'_>) -> impl Iterator<Item = usize> {
        let called = node.calls.iter().chain(&node.in_tests).copied();
        let real = |number: usize| &self.nodes[number].candidate.real;
        called.filter(move |called| !node.candidate.real.starts_with(real(*called)))
    }

    /// Makes each directory a root module for which `is_root` holds. Its last argument says whether
    /// the directory is reachable from the current root modules.
    fn add(
        &self,
        roots: &mut BTreeSet<usize>,
        tests: Tests,
        is_root: impl Fn(usize, &Candidate, bool) -> bool,
    ) {
        let mut reached = self.reached(roots, tests);
        for (number, node) in self.nodes.iter().enumerate() {
            let is_new = node.candidate.link.is_none() && !roots.contains(&number);
            if is_new && is_root(number, node.candidate, reached.contains(&number)) {
                roots.insert(number);
                self.follow(number, tests, &mut reached);
            }
        }
    }

    fn reached(&self, roots: &BTreeSet<usize>, tests: Tests) -> BTreeSet<usize> {
        let mut reached = BTreeSet::new();
        for root in roots {
            self.follow(*root, tests, &mut reached);
        }
        reached
    }

    /// Adds all directories that are reachable from a root module.
    fn follow(&self, root: usize, tests: Tests, reached: &mut BTreeSet<usize>) {
        let mut next = vec![root];
        while let Some(number) = next.pop() {
            let node = &self.nodes[number];
            let has_tests = number == root || tests == Tests::OfAll;
            let in_tests = node.in_tests.iter().filter(|_| has_tests);
            let called = node.calls.iter().chain(in_tests).copied();
            next.extend(called.filter(|called| reached.insert(*called)));
        }
    }
}
