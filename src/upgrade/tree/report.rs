//! The result of `tree`: the edges of dependency graphs, in one form for providers and modules.

use std::collections::BTreeMap;
use std::iter::repeat;

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_configuration::{DeclaredProvider, DependencyGraph, GraphCall, GraphModule};
use provender_foundation::address::{CallKey, ModuleSource, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, Location};
use provender_foundation::fs::to_slash_string;
use provender_foundation::hash::CommitId;
use provender_foundation::version::Version;

/// What a root module depends on.
#[derive(Debug)]
pub struct DependencyTree {
    /// `None` if the run has only one root module.
    pub name: Option<String>,
    pub graph: DependencyGraph,
    /// The edges, sorted by the key of the requiring module, so callers come first.
    pub dependencies: Vec<DependencyEdge>,
}

/// One requirement of a provider, or one call of a module.
#[derive(Debug)]
pub struct DependencyEdge {
    pub required_by: CallKey,
    /// Only for modules: the key and the name of the call.
    pub call: Option<(CallKey, String)>,
    /// The address of a provider, or the source of a module without secrets.
    pub address: String,
    /// The selected version of a provider or a registry module.
    pub version: Option<String>,
    /// The commit of a module, if it is known.
    pub commit: Option<CommitId>,
    /// The version constraints; empty if there are none.
    pub constraints: String,
    pub location: Location,
    /// Whether the edge leads to a module whose own dependencies are unknown.
    pub is_unresolved: bool,
    /// Whether the edge leads to the package that `--invert` names.
    pub is_target: bool,
    /// The newest version of the package that `--invert` names, if that is newer than `version`.
    pub newer: Option<NewerVersion>,
    /// If the constraints on the provider that `--invert` names are part of a conflict: those that they
    /// exclude. Empty if no version can meet them even by themselves.
    pub conflicts_with: Option<Vec<String>>,
}

/// The newest version that the release rules allow.
#[derive(Debug)]
pub struct NewerVersion {
    pub version: String,
    /// Whether the constraints of this dependency rule it out.
    pub is_excluded: bool,
}

/// The selected versions of the providers of one root module.
pub(super) type ProviderVersions = BTreeMap<ProviderAddr, Version>;

impl DependencyEdge {
    pub(super) fn from_provider(
        required_by: &CallKey,
        provider: &DeclaredProvider,
        versions: &ProviderVersions,
    ) -> Self {
        Self {
            required_by: required_by.clone(),
            call: None,
            address: provider.addr.to_string(),
            version: versions.get(&provider.addr).map(ToString::to_string),
            commit: None,
            constraints: provider.constraints.to_string(),
            location: provider.location.clone(),
            is_unresolved: false,
            conflicts_with: None,
            is_target: false,
            newer: None,
        }
    }

    pub(super) fn from_call(key: &CallKey, module: &GraphModule, call: &GraphCall) -> Self {
        Self {
            required_by: call.caller.clone(),
            call: Some((key.clone(), call.name.clone())),
            address: call.source.redacted().to_string(),
            version: module.version.as_ref().map(ToString::to_string),
            commit: None,
            constraints: call.constraints.as_ref().map(ToString::to_string).unwrap_or_default(),
            location: call.location.clone(),
            is_unresolved: !module.is_read,
            conflicts_with: None,
            is_target: false,
            newer: None,
        }
    }

    /// The key of a module's call; `None` for a provider.
    pub fn key(&self) -> Option<&CallKey> {
        self.call.as_ref().map(|(key, _)| key)
    }

    /// Whether the address is a path relative to the caller.
    pub fn is_local(&self) -> bool {
        ModuleSource::is_local(&self.address)
    }
}

/// The edges of `graph`, down to `depth` levels below the root module.
pub(super) fn all_dependencies(
    graph: &DependencyGraph,
    versions: &ProviderVersions,
    depth: usize,
) -> Vec<DependencyEdge> {
    let providers = graph
        .providers()
        .map(|(key, provider)| DependencyEdge::from_provider(key, provider, versions));
    let calls =
        graph.calls().map(|(key, module, call)| DependencyEdge::from_call(key, module, call));

    let is_shown = |edge: &DependencyEdge| graph.calls_leading_to(&edge.required_by).len() < depth;
    providers.chain(calls).filter(is_shown).collect()
}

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
    let edges = trees.iter().flat_map(|tree| repeat(tree).zip(&tree.dependencies));
    serializer.collect_seq(edges.map(|(tree, edge)| DependencyRow {
        kind: if edge.call.is_some() { "module" } else { "provider" },
        address: edge.address.clone(),
        key: edge.key().map(ToString::to_string),
        root: tree.name.clone(),
        required_by: edge.required_by.to_string(),
        constraints: edge.constraints.clone(),
        version: edge.version.clone(),
        file: to_slash_string(&edge.location.file),
        line: edge.location.line,
        newest: edge.newer.as_ref().map(|newer| newer.version.clone()),
        excludes_newest: edge.newer.as_ref().map(|newer| newer.is_excluded),
    }))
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
