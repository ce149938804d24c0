//! What a finished upgrade tells the user: the changed versions, the errors, and their hints.

use std::collections::BTreeSet;

use provender_foundation::diagnostic::{Diagnostic, Hint, Suggestion, hint, warning};
use provender_packages::provider::ProviderDownloader;
use provender_packages::report::WriteMode;
use provender_project::{
    DependencyAddr, LockPlan, RunSummary, VersionChange, VersionChanges, report_moves,
    report_written_locks,
};

use crate::apply::locks::NewLocks;
use crate::apply::releases::{recorded_releases, unrecorded_calls};
use crate::candidates::{DeniedRun, UpgradePlan, UpgradePlanner, UpgradeRequest, release_changes};

/// Prints what has happened to the lock files, or in a dry run which of them would move.
pub(super) fn report_locks(
    locks: &NewLocks<'_>,
    write_mode: WriteMode,
    downloader: &ProviderDownloader<'_>,
) {
    let ProviderDownloader { cache, reporter, .. } = *downloader;
    let states = locks.values().map(|lock| &lock.state);
    if write_mode == WriteMode::DryRun {
        report_moves(states);
        return;
    }

    report_written_locks(&states.collect::<Vec<_>>(), cache);
    if locks.values().any(|lock| unrecorded_calls(&lock.state.resolved).next().is_some()) {
        reporter.note(
            "note: without a module lock, nothing records the new version of a module whose constraint allows the installed one; run `provender lock`, then this command again",
        );
    }
}

/// The versions that `locks` change. Warns if a new module needs a newer Terraform or OpenTofu.
pub(super) fn version_changes(plans: &[UpgradePlan<'_>], locks: &NewLocks<'_>) -> VersionChanges {
    let mut changes = VersionChanges::default();
    for (&index, lock) in locks {
        let plan = &plans[index];
        let [before, after] = recorded_releases(plan, &lock.state.resolved);
        let mut changed = release_changes(before, after);
        changed.retain(|change| !leaves_entry(change, lock));
        changes.extend(index, plan.root.name.as_deref(), changed);

        if let Some(requirement) = plan.raised_tool_minimum() {
            warning!("the upgrade raises `required_version`: {requirement}")
                .hint(format!("check that you run such a version of `{}`", plan.root.module.tool))
                .warn();
        }
    }
    changes
}

/// Whether `change` only drops the requirement of a provider that stays locked, as for a state.
fn leaves_entry(change: &VersionChange, lock: &LockPlan<'_>) -> bool {
    let DependencyAddr::Provider(addr) = &change.package else { return false };
    change.new.is_none() && lock.keeps_entry(addr)
}

/// The result of each root module. The errors of its plan start with its hint from `denied`, or else
/// with `downgrade`.
pub(super) fn summarize_roots(
    request: &UpgradeRequest<'_>,
    plans: &[UpgradePlan<'_>],
    mut locks: NewLocks<'_>,
    denied: &DeniedRun,
    downgrade: Option<&Hint>,
) -> RunSummary {
    let mut results = Vec::new();
    for (index, plan) in plans.iter().enumerate() {
        let mut summary = locks.remove(&index).map(LockPlan::into_summary).unwrap_or_default();

        let hint = denied.hints.get(&plan.root.module.dir).or(downgrade);
        for mut error in plan.errors() {
            // The usual hint of a denial is this very command.
            if request.targets.mode.replaces_denied {
                error = error.with_denied_package(None);
            }
            summary.failures.push(hint.into_iter().cloned().fold(error, Diagnostic::hint_first));
        }

        summary.failures.extend(plan.downgrade_errors());
        results.push(Ok(summary));
    }
    RunSummary::new("upgrade", request.roots, results)
}

/// The root modules that change because of a file that they share. Those after the first `selected`
/// have joined the run for that reason.
pub(super) fn sharing_roots(plans: &[UpgradePlan<'_>], selected: usize) -> BTreeSet<String> {
    let plans = plans.iter().enumerate().filter(|(_, plan)| plan.is_active());
    let sharing = plans.filter(|(index, plan)| *index >= selected || plan.follows_shared_edit());
    sharing.filter_map(|(_, plan)| plan.root.name.clone()).collect()
}

/// The hint that names all that `--allow-downgrade` would lower, if a named version is blocked and
/// the command succeeds with that option.
pub(super) async fn downgrade_hint(
    planner: &UpgradePlanner<'_>,
    downloader: &ProviderDownloader<'_>,
    request: &UpgradeRequest<'_>,
) -> Option<Hint> {
    let is_blocked = planner.roots.iter().any(UpgradePlan::misses_explicit_target);
    if !is_blocked || request.targets.mode.may_backtrack() || request.source.is_some() {
        return None;
    }

    let mut request = request.clone();
    request.targets.mode.allows_downgrade = true;
    let trial = UpgradePlanner::try_out(downloader, &request).await.ok()?;
    if trial.roots.iter().any(UpgradePlan::has_errors) {
        return None;
    }

    let lowered: BTreeSet<_> =
        trial.roots.iter().flat_map(UpgradePlan::describe_backtracked).collect();
    let lowered = if lowered.is_empty() {
        "the minimums in your files".to_owned()
    } else {
        Vec::from_iter(lowered).join(", ")
    };
    Some(hint!("run ", Suggestion::AllowDowngrade, " to also lower {lowered}"))
}
