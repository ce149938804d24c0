//! The calls that an upgrade moves, for `find_impacts`.
//!
//! Both versions of a package are on disk once the upgrade is planned, so nothing is downloaded.

use std::sync::Arc;

use provender_configuration::{DependencyGraph, GraphModule, ModuleFiles};
use provender_project::{
    CallPackage, DependencyAddr, MovedCall, ResolvedRoot, SkipReason, SkippedCall, VersionChange,
};

use crate::apply::releases::recorded_releases;
use crate::candidates::{DependencyId, UpgradePlan};

/// The user's own calls whose release differs between `plan.before` and `resolved`.
pub(super) fn moved_calls<'r>(
    plan: &UpgradePlan<'r>,
    resolved: &ResolvedRoot,
) -> Vec<MovedCall<'r>> {
    let modules = &resolved.required().graph.modules;
    let [mut before, after] = recorded_releases(plan, resolved);

    let mut calls = Vec::new();
    for (dependency, new) in after {
        let old = before.remove(&dependency).flatten();
        let (id, package) = dependency;
        let Some(key) = id.key() else { continue };
        let Some(GraphModule { call: Some(written), files, .. }) = modules.get(key) else {
            continue;
        };

        let has_changed = old.is_some() && new.is_some() && old != new;
        if !has_changed || DependencyGraph::is_downloaded(&written.location) {
            continue;
        }

        let change = VersionChange { package, old, new, content: None };
        let providers = resolved.providers();
        let providers =
            providers.filter_map(|(addr, version)| Some((addr.clone(), version.clone().ok()?)));
        calls.push(MovedCall {
            root: &plan.root.module,
            root_name: plan.root.name.as_deref(),
            call: resolved.calls()[key].call.clone(),
            name: written.name.clone(),
            old: old_files(plan, &id, &change),
            new: files.clone(),
            providers: providers.collect(),
            change,
        });
    }
    calls
}

/// The user's own calls that get another module than their lock entries have, and are not among the
/// `moved` ones. The user has edited their sources, so the old module was not read.
pub(super) fn edited_calls(
    plan: &UpgradePlan<'_>,
    resolved: &ResolvedRoot,
    moved: &[MovedCall<'_>],
) -> Vec<SkippedCall> {
    let mut skipped = Vec::new();
    for (key, _, written) in resolved.required().graph.calls() {
        let package = resolved.calls().get(key).map(|called| &called.package);
        let (Some(old), Some(CallPackage::Hashed(new))) = (resolved.locks().module(key), package)
        else {
            continue;
        };

        let is_same = old.hash == new.hash && old.directory == new.directory;
        let is_moved = |other: &MovedCall<'_>| {
            other.call.key == *key && other.root.dir == plan.root.module.dir
        };
        if !is_same
            && !DependencyGraph::is_downloaded(&written.location)
            && !moved.iter().any(is_moved)
        {
            skipped.push(SkippedCall {
                package: Some(DependencyAddr::from_source(&written.source)),
                reason: SkipReason::EditedSource,
                root_name: plan.root.name.clone(),
                location: Some(written.location.clone()),
            });
        }
    }
    skipped
}

/// The files of the release that the call had. `None` if that release is denied or unavailable, or
/// if the user has already edited the constraint so that another one was read.
fn old_files(
    plan: &UpgradePlan<'_>,
    id: &DependencyId,
    change: &VersionChange,
) -> Option<Arc<ModuleFiles>> {
    let read = plan.before.module_versions.get(id).zip(change.old.as_ref());
    if read.is_some_and(|(read, old)| *read != old.version.normalized())
        || plan.excludes_locked_release(id)
    {
        return None;
    }
    plan.before.module_files.get(id).cloned()
}
