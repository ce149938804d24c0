//! `tree --invert`: who requires a package, and whose constraints exclude its newest version.

use std::collections::BTreeSet;

use crate::address::{CallKey, ModuleSource, ProviderAddr, Tool, split_query};
use crate::configuration::{DependencyGraph, GraphCall};
use crate::diagnostic::{Diagnostic, with_causes};
use crate::module::{OfflineVersions, module_versions_error};
use crate::project::roots::RootContext;
use crate::project::tree::dependency::{Dependency, NewerVersion, ProviderVersions};
use crate::provider::{VersionCandidates, versions_error};
use crate::version::{
    LatestVersions, ModuleConstraints, ModuleVersion, Prereleases, Version, VersionConstraints,
};

/// The dependencies on the provider or module `address`, and the calls that lead to them.
pub(super) async fn dependencies_on(
    address: &str,
    root: &RootContext<'_>,
    graph: &DependencyGraph,
    versions: &ProviderVersions,
) -> Vec<Dependency> {
    let mut found = Vec::new();
    if let Ok(addr) = ProviderAddr::parse(address, root.module.tool) {
        for (key, provider) in graph.dependents(&addr) {
            let newer = warn_on_error(newer_provider(root, &addr, versions.get(&addr)).await);
            let newer = newer.map(|it| NewerVersion {
                is_excluded: !provider.constraints.allows(&it, Prereleases::ExactOnly),
                version: it.to_string(),
            });
            let dependency = Dependency::from_provider(key, provider, versions);
            found.push(Dependency { is_target: true, newer, ..dependency });
        }
    }
    let targets = graph.calls().filter(|(.., call)| names(address, &call.source, root.module.tool));
    for (key, module, call) in targets {
        let newer = warn_on_error(newer_module(root, call, module.version.as_ref()).await);
        let newer = newer.map(|it| NewerVersion {
            is_excluded: call.constraints.as_ref().is_some_and(|allowed| !allowed.allows(&it)),
            version: it.to_string(),
        });
        let dependency = Dependency::from_call(key, module, call);
        found.push(Dependency { is_target: true, newer, ..dependency });
    }
    found.extend(callers(graph, &found));
    found
}

/// The calls between the root module and `targets`, unless they are targets themselves.
fn callers(graph: &DependencyGraph, targets: &[Dependency]) -> Vec<Dependency> {
    let mut seen: BTreeSet<&CallKey> = targets.iter().filter_map(Dependency::key).collect();
    let mut callers = Vec::new();
    for target in targets {
        let mut key = &target.required_by;
        while let Some(module) = graph.modules.get(key)
            && let Some(call) = &module.call
            && seen.insert(key)
        {
            callers.push(Dependency::from_call(key, module, call));
            key = &call.caller;
        }
    }
    callers
}

/// Whether `address` names the package of `source`, in any version and with any directory.
fn names(address: &str, source: &ModuleSource, tool: Tool) -> bool {
    let package = |source: &ModuleSource| match source {
        ModuleSource::Local(path) => path.clone(),
        ModuleSource::Registry(module) => module.addr.to_string(),
        ModuleSource::Remote(module) => {
            split_query(module.url()).0.trim_end_matches(".git").to_owned()
        }
    };
    ModuleSource::parse(address, tool).is_ok_and(|named| package(&named) == package(source))
}

/// The tree is useful even if the newest version is unknown.
fn warn_on_error<V>(newer: Result<Option<V>, Diagnostic>) -> Option<V> {
    newer.unwrap_or_else(|error| {
        tracing::warn!("{}", with_causes(&error));
        None
    })
}

async fn newer_provider(
    root: &RootContext<'_>,
    addr: &ProviderAddr,
    selected: Option<&Version>,
) -> Result<Option<Version>, Diagnostic> {
    let available = root.source.available_versions(addr).await;
    let available = available.map_err(|error| versions_error(addr, error))?;
    let candidates = VersionCandidates::new(root.source, addr, &available, selected);
    let any = VersionConstraints::default();
    let latest =
        candidates.select_latest(&any, LatestVersions::ONE, Prereleases::ExactOnly).await?;
    Ok(latest.newest().filter(|it| Some(*it) > selected).cloned())
}

async fn newer_module(
    root: &RootContext<'_>,
    call: &GraphCall,
    selected: Option<&ModuleVersion>,
) -> Result<Option<ModuleVersion>, Diagnostic> {
    let ModuleSource::Registry(module) = &call.source else {
        return Ok(None);
    };
    let (addr, resolver) = (&module.addr, root.module_resolver);
    let failed = |error| module_versions_error(addr, error);
    let available = resolver.available_versions(addr, OfflineVersions::Cache(None)).await;
    let available = available.map_err(failed)?;
    let (any, rules) =
        (ModuleConstraints::default(), (LatestVersions::ONE, Prereleases::ExactOnly));
    let latest = resolver.select_latest(addr, &any, rules, &available, selected).await;
    let is_newer = |it: &&ModuleVersion| selected.is_none_or(|old| it.cmp_precedence(old).is_gt());
    Ok(latest.map_err(failed)?.newest().filter(is_newer).cloned())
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
            ("github.com/acme/vp", git, false),
            ("./a/", "./a", true),
        ] {
            let source = ModuleSource::parse(source, Tool::Terraform).unwrap();
            assert_eq!(names(address, &source, Tool::Terraform), expected, "{address}");
        }
    }
}
