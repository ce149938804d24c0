//! `tree`: the modules and providers of root modules, with the versions that `install` selects. It
//! changes none of their files.
//!
//! `report` lists the edges of their graphs, and `invert` keeps those that lead to one package.

mod invert;
mod report;

use std::collections::BTreeMap;

use provender_foundation::address::CallKey;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::CommitId;
use provender_foundation::task::boxed;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::ModulesDir;
use provender_project::{
    CallPackage, ConfiguredRoot, ModuleReadMode, ResolvedCall, ResolvedRoot, SearchMode,
    SelectedRoots, UnlockedUnits, resolve_for_display,
};

use crate::candidates::{ReleaseLists, not_required};
use crate::tree::invert::{InvertTarget, dependencies_on};
use crate::tree::report::{ProviderVersions, all_dependencies};

pub use report::{DependencyEdge, DependencyTree, TreeReport};

/// The input of `tree`.
#[derive(Debug)]
pub struct TreeRequest<'s> {
    /// The address of `--invert`, as the user wrote it. Its default host depends on the root
    /// module.
    pub target: Option<&'s str>,
    /// How many levels to keep, counted from the root module or from the target.
    pub depth: usize,
}

/// Resolves the run's root modules into dependency trees. With a target, root modules that do not
/// require it are left out.
///
/// Fails if the search for root modules fails or the settings are invalid. Other failures are in
/// the report.
#[boxed(?Send)]
pub async fn tree(
    context: &RunContext<'_>,
    request: &TreeRequest<'_>,
) -> Result<TreeReport, Diagnostic> {
    if request.target.is_some() {
        context.note_configured_mirror();
    }

    let found = SelectedRoots::find(context, SearchMode::Lenient, FetchRules::RESOLVE).await?;
    let roots = found.with_sources(context, UnlockedUnits::Skipped).await;

    let results = resolve_for_display(context, &roots, ModuleReadMode::PackagesOrInstalled).await;

    let target = request.target.map(|address| InvertTarget::new(context, address));
    let lists = ReleaseLists::default();
    let mut trees = Vec::new();
    let mut failures = Vec::new();
    for (root, result) in roots.iter().zip(results) {
        let in_root = |error: Diagnostic| match &target {
            Some(target) => root.error("resolve", target.without_own_hint(error, root.module.tool)),
            None => root.error("resolve", error),
        };
        let resolved = match result {
            Ok(resolved) => resolved,
            Err(error) => {
                failures.push(in_root(error));
                continue;
            }
        };
        failures.extend(resolved.errors().cloned().map(in_root));

        let mut versions = ProviderVersions::new();
        for (addr, selected) in resolved.providers() {
            // A denied version is the one that the user wants to trace.
            let is_denied = selected.as_ref().is_err_and(|error| error.denied_package().is_some());
            let version = if is_denied {
                resolved.locks().provider_version(addr)
            } else {
                selected.as_ref().ok()
            };
            versions.extend(version.map(|version| (addr.clone(), version.clone())));
        }
        let commits = module_commits(root, &resolved);
        let graph = resolved.into_graph();

        let mut dependencies = match &target {
            Some(target) => {
                Box::pin(dependencies_on(&lists, target, root, &graph, &versions, request.depth))
                    .await
            }
            None => all_dependencies(&graph, &versions, request.depth),
        };
        for dependency in &mut dependencies {
            dependency.commit = dependency.key().and_then(|key| commits.get(key)).cloned();
        }

        dependencies.sort_by(|a, b| (&a.required_by, a.key()).cmp(&(&b.required_by, b.key())));
        if request.target.is_none() || !dependencies.is_empty() {
            trees.push(DependencyTree { name: root.name.clone(), graph, dependencies });
        }
    }

    if trees.is_empty() && failures.is_empty() {
        failures.extend(request.target.map(|address| not_required(address, None)));
    }

    Ok(TreeReport { trees, inverted_depth: request.target.and(Some(request.depth)), failures })
}

/// The commit of each call: the fetched, the installed or the locked one.
fn module_commits(
    root: &ConfiguredRoot<'_>,
    resolved: &ResolvedRoot,
) -> BTreeMap<CallKey, CommitId> {
    // No call uses an installed module if the manifest is unreadable.
    let dir = ModulesDir::for_root(&root.module);
    let installed = dir.recorded_commits(&dir.read_manifest(resolved.tool()).unwrap_or_default());

    let commit = |(key, called): (&CallKey, &ResolvedCall)| {
        let commit = match &called.package {
            CallPackage::Hashed(entry) => entry.identity.commit(),
            CallPackage::Installed => installed.get(key),
            CallPackage::Unread | CallPackage::Failed { .. } => called.locked_commit.as_ref(),
        };
        Some((key.clone(), commit?.clone()))
    };

    resolved.calls().iter().filter_map(commit).collect()
}
