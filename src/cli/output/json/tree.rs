//! The JSON output of `tree`.

use serde::Serialize;

use crate::fs::to_slash_string;
use crate::project::{Dependency, RootTree};

/// An element of `dependencies`: an edge of the graph.
#[derive(Debug, Serialize)]
pub(super) struct DependencyRow {
    /// `provider` or `module`.
    kind: &'static str,
    address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    root: Option<String>,
    /// The key of a module; empty for the root module.
    required_by: String,
    constraints: String,
    version: Option<String>,
    file: String,
    line: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    newest: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    excludes_newest: Option<bool>,
}

impl DependencyRow {
    pub(super) fn all_in(tree: &RootTree) -> impl Iterator<Item = Self> {
        tree.dependencies.iter().map(|dependency| Self::new(tree, dependency))
    }

    fn new(tree: &RootTree, dependency: &Dependency) -> Self {
        let newer = dependency.newer.as_ref();
        Self {
            kind: if dependency.call.is_some() { "module" } else { "provider" },
            address: dependency.address.clone(),
            key: dependency.key().map(ToString::to_string),
            root: tree.name.clone(),
            required_by: dependency.required_by.to_string(),
            constraints: dependency.constraints.clone(),
            version: dependency.version.clone(),
            file: to_slash_string(&dependency.location.file),
            line: dependency.location.line,
            newest: newer.map(|it| it.version.clone()),
            excludes_newest: newer.map(|it| it.is_excluded),
        }
    }
}
