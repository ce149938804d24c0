//! The parts of a root module's configuration that could not be read.

use std::collections::BTreeSet;

use provender_configuration::{DependencyGraph, ModuleWalk, UnknownPart};
use provender_foundation::diagnostic::Diagnostic;

/// What is missing from a module graph. Each part may call modules and require providers.
#[derive(Debug, Default)]
pub(crate) struct Unread {
    /// The keys of the calls whose source cannot be computed, or whose package is not available.
    pub(crate) calls: BTreeSet<String>,
    /// The keys of the calls whose source cannot be computed, with their errors.
    pub(crate) unknown_sources: Vec<(String, Diagnostic)>,
    /// The parts of a Terragrunt unit that cannot be computed.
    pub(crate) unit_parts: Vec<UnknownPart>,
    /// Whether no file of the root module itself was read, as for a unit without its source.
    pub(crate) is_everything: bool,
}

impl Unread {
    /// What a finished `walk` lacks. `graph` is its graph.
    pub(super) fn new(walk: &ModuleWalk, graph: &DependencyGraph) -> Self {
        let unavailable = graph.calls().filter(|(_, module, _)| !module.is_read);
        let mut calls: BTreeSet<_> = unavailable.map(|(key, ..)| key.to_string()).collect();
        calls.extend(walk.failures.iter().map(|failure| failure.key.clone()));

        let root = walk.modules.get("");
        Self {
            calls,
            unknown_sources: Vec::new(),
            unit_parts: walk.unknown_parts().to_vec(),
            is_everything: root.is_none_or(|root| root.scan.declarations.files.is_empty()),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        !self.has_modules() && self.unit_parts.is_empty()
    }

    /// Whether whole modules are missing, and not only parts that a unit adds to its source.
    pub(crate) fn has_modules(&self) -> bool {
        self.is_everything || !self.calls.is_empty()
    }

    /// Whether an unread part may have the call with this key.
    pub(crate) fn may_contain(&self, key: &str) -> bool {
        self.is_everything || !self.unit_parts.is_empty() || self.is_in_unread_call(key)
    }

    /// Whether `key` names an unread call, or a call nested in an unread call.
    pub(crate) fn is_in_unread_call(&self, key: &str) -> bool {
        let mut callers = key.match_indices('.').map(|(end, _)| &key[..end]);
        self.calls.contains(key) || callers.any(|caller| self.calls.contains(caller))
    }
}
