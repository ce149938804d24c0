//! The result of `tree`, and its serialized form.

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::to_slash_string;

use crate::tree::dependency::{DependencyEdge, DependencyTree};

/// The trees of the root modules, as far as they can be resolved.
#[derive(Debug, Serialize, JsonSchema)]
pub struct TreeReport {
    /// The edges of the graph. With `--invert`, only those that lead to that package.
    #[serde(rename = "dependencies", serialize_with = "serialize_edges")]
    #[schemars(with = "Vec<DependencyRow>")]
    pub trees: Vec<DependencyTree>,
    /// Only with `--invert`: how many levels above the package the trees have.
    #[serde(skip)]
    pub inverted_depth: Option<usize>,
    #[serde(skip)]
    pub failures: Vec<Diagnostic>,
}

fn serialize_edges<S: Serializer>(
    trees: &[DependencyTree],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(trees.iter().flat_map(DependencyRow::all_in))
}

/// An element of `dependencies`: an edge of the graph.
#[derive(Debug, Serialize, JsonSchema)]
struct DependencyRow {
    /// `provider` or `module`.
    kind: &'static str,
    address: String,
    /// The call of a module, as in `modules.json`.
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    /// The root module, if there are several.
    #[serde(skip_serializing_if = "Option::is_none")]
    root: Option<String>,
    /// The key of a module; empty for the root module.
    required_by: String,
    constraints: String,
    /// The selected one.
    version: Option<String>,
    /// In a downloaded module, it begins with `<package>`.
    file: String,
    line: usize,
    /// With `--invert`, if the package has a newer version.
    #[serde(skip_serializing_if = "Option::is_none")]
    newest: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    excludes_newest: Option<bool>,
}

impl DependencyRow {
    fn all_in(tree: &DependencyTree) -> impl Iterator<Item = Self> {
        tree.dependencies.iter().map(|dependency| Self::new(tree, dependency))
    }

    fn new(tree: &DependencyTree, dependency: &DependencyEdge) -> Self {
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
            newest: newer.map(|newer| newer.version.clone()),
            excludes_newest: newer.map(|newer| newer.is_excluded),
        }
    }
}
