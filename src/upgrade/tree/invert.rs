//! `tree --invert`: who requires a package, and whose constraints exclude its newest version.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_configuration::{DependencyGraph, GraphCall, GraphModule, RootModule, UnitSource};
use provender_foundation::address::{CallKey, ModuleSource, ProviderAddr, Tool, split_subdir};
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::fs::real_path;
use provender_foundation::version::Prereleases;
use provender_packages::context::RunContext;
use provender_project::{
    ConfiguredRoot, ConstraintConflicts, DependencyAddr, DependencyRelease, show_dependents,
};

use crate::candidates::{ReleaseLists, names_package};
use crate::tree::report::{DependencyEdge, NewerVersion, ProviderVersions};

/// The argument of `--invert`.
pub(super) struct InvertTarget<'t> {
    /// As the user wrote it. Its default host depends on the root module.
    address: &'t str,
    /// The real path of the directory with that name, if there is one.
    dir: Option<PathBuf>,
}

impl<'t> InvertTarget<'t> {
    pub(super) fn new(context: &RunContext<'_>, address: &'t str) -> Self {
        let dir = real_path(&context.resolve_path(Path::new(address))).ok();
        Self { address, dir: dir.filter(|dir| dir.is_dir()) }
    }

    /// `error` without the advice to show this very tree.
    pub(super) fn without_own_hint(&self, error: Diagnostic, tool: Tool) -> Diagnostic {
        match ProviderAddr::parse(self.address, tool) {
            Ok(addr) => error.without_suggestion(&show_dependents(&addr, tool)),
            Err(_) => error,
        }
    }

    fn is_dir(&self, dir: &Path) -> bool {
        self.dir.is_some() && real_path(dir).ok() == self.dir
    }

    /// Whether `call` leads to this module. Each caller spells the path of a directory differently.
    fn is_called_by(&self, call: &GraphCall, tool: Tool) -> bool {
        let (Some(_), ModuleSource::Local(path)) = (&self.dir, &call.source) else {
            return names(self.address, &call.source, tool);
        };

        // A path in a downloaded module leads into its package.
        let caller = call.location.file.parent();
        !DependencyGraph::is_downloaded(&call.location)
            && caller.is_some_and(|caller| self.is_dir(&caller.join(path)))
    }

    /// The edge to this directory, if it is the source of the unit `root`. The graph has no such
    /// edge, because a local source is read as a part of the root module.
    fn unit_source_edge(&self, root: &RootModule) -> Option<DependencyEdge> {
        self.dir.as_ref()?;
        // The resolution has already reported a unit that cannot be read.
        let Ok(Some(unit)) = root.read_unit() else { return None };
        let UnitSource::Local { package, subdir } = &unit.source else { return None };

        let call = GraphCall {
            caller: CallKey::root(),
            name: CallKey::unit_source().to_string(),
            source: ModuleSource::Local(self.address.to_owned()),
            constraints: None,
            location: unit.source_location.clone(),
        };
        let module = GraphModule { is_read: true, ..GraphModule::default() };
        let edge = DependencyEdge::from_call(&CallKey::unit_source(), &module, &call);

        self.is_dir(&package.join(subdir)).then_some(DependencyEdge { is_target: true, ..edge })
    }
}

/// The dependencies on the provider or module `target`, and the calls that lead to them.
pub(super) async fn dependencies_on(
    lists: &ReleaseLists,
    target: &InvertTarget<'_>,
    root: &ConfiguredRoot<'_>,
    graph: &DependencyGraph,
    versions: &ProviderVersions,
    depth: usize,
) -> Vec<DependencyEdge> {
    let mut found = Vec::from_iter(target.unit_source_edge(&root.module));
    if let Ok(addr) = ProviderAddr::parse(target.address, root.module.tool) {
        let conflicts = ConstraintConflicts::find(graph, &addr);
        for (key, provider) in graph.dependents(&addr) {
            let selected = versions.get(&addr).map(DependencyRelease::from_provider);
            let newer =
                newer_release(lists, root, DependencyAddr::Provider(addr.clone()), selected).await;
            let version = newer.as_ref().and_then(DependencyRelease::provider_version);
            let newer = version.map(|version| NewerVersion {
                is_excluded: !provider.constraints.allows(version, Prereleases::ExactOnly),
                version: version.to_string(),
            });

            let dependency = DependencyEdge::from_provider(key, provider, versions);
            let conflicts_with = conflicts.opponents(&provider.constraints).map(<[String]>::to_vec);
            found.push(DependencyEdge { is_target: true, newer, conflicts_with, ..dependency });
        }
    }

    let targets = graph.calls().filter(|(.., call)| target.is_called_by(call, root.module.tool));
    for (key, module, call) in targets {
        let selected = module.version.as_ref().map(DependencyRelease::from_module);
        let newer =
            newer_release(lists, root, DependencyAddr::from_source(&call.source), selected).await;
        let newer = newer.map(|DependencyRelease { name, version, .. }| NewerVersion {
            is_excluded: call.constraints.as_ref().is_some_and(|allowed| !allowed.allows(&version)),
            version: name,
        });

        let dependency = DependencyEdge::from_call(key, module, call);
        found.push(DependencyEdge { is_target: true, newer, ..dependency });
    }

    found.extend(callers(graph, &found, depth.saturating_sub(1)));
    found
}

/// Up to `levels` calls above each of `targets`, unless they are targets themselves.
fn callers(
    graph: &DependencyGraph,
    targets: &[DependencyEdge],
    levels: usize,
) -> Vec<DependencyEdge> {
    let mut seen: BTreeSet<&CallKey> = targets.iter().filter_map(DependencyEdge::key).collect();
    let mut callers = Vec::new();
    for target in targets {
        let calls = graph.calls_leading_to(&target.required_by);
        for (key, module, call) in calls.into_iter().take(levels) {
            if seen.insert(key) {
                callers.push(DependencyEdge::from_call(key, module, call));
            }
        }
    }

    callers
}

/// Whether `address` names the package of `source`, in any version and with any directory.
fn names(address: &str, source: &ModuleSource, tool: Tool) -> bool {
    if let ModuleSource::Local(_) = source {
        return ModuleSource::parse(address, tool).is_ok_and(|named| named == *source);
    }
    names_package(&split_subdir(address).package, &DependencyAddr::from_source(source), tool)
}

/// Looks up a newer release. A failure is only a warning, since the tree is useful without it.
async fn newer_release(
    lists: &ReleaseLists,
    root: &ConfiguredRoot<'_>,
    package: DependencyAddr,
    selected: Option<DependencyRelease>,
) -> Option<DependencyRelease> {
    lists.newer_release(root, &package, selected.as_ref()).await.unwrap_or_else(|error| {
        tracing::warn!("{}", with_causes(&error));
        None
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_names_a_package_in_any_version_and_spelling() {
        let git = "git::https://github.com/acme/vpc.git//a?ref=v1";
        for (address, source, expected) in [
            ("acme/vpc/aws", "registry.terraform.io/acme/vpc/aws//a", true),
            ("acme/vpc/aws", "h.test/acme/vpc/aws", false),
            ("github.com/acme/vpc", git, true),
            ("https://github.com/acme/vpc", git, true),
            ("git@github.com:acme/vpc.git", git, true),
            ("h.test:2222/a/b/c", "git::ssh://git@h.test:2222/a/b/c.git", true),
            ("github.com/acme/vp", git, false),
            ("./a/", "./a", true),
        ] {
            let source = ModuleSource::parse(source, Tool::Terraform).unwrap();
            assert_eq!(names(address, &source, Tool::Terraform), expected, "{address}");
        }
    }
}
