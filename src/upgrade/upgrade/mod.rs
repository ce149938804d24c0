//! `upgrade`: writes the candidates that `candidates` has chosen.
//!
//! It resolves the root modules with them and hashes the providers. Only then, `write` changes the
//! configuration and the lock files.

mod report;
mod write;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use futures_util::FutureExt;

use provender_foundation::diagnostic::{Diagnostic, Hint, Suggestion, hint};
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::provider::ProviderDownloader;
use provender_packages::report::{Summary, WriteMode};
use provender_project::{
    HashCommand, LockOptions, LockPlan, LockingCommand, LockingSettings, ModuleReadMode,
    ResolvedCall, ResolvedRoot, RunSummary, SearchMode, SelectedRoots, UnlockedUnits,
    UnusedEntries, VersionChanges, hash_providers, report_moves, report_written_locks,
    unlocked_provider_errors,
};

use crate::candidates::{
    DeniedRun, Leeway, OriginReleases, PromotionSource, UpgradeGoals, UpgradePlan, UpgradePlanner,
    UpgradeRequest, release_changes, warn_about_unknown_constraints, widen_run,
};
use crate::impact::find_impacts;
use crate::upgrade::write::write_upgrade;

pub use report::UpgradeReport;

/// The input of `upgrade`.
#[derive(Debug)]
pub struct UpgradeOptions {
    pub goals: UpgradeGoals,
    /// The root modules or the stages whose locked versions are the goals, relative to `--chdir`.
    pub from: Vec<PathBuf>,
    pub lock: LockOptions,
    /// Whether to look up the release dates, signers and changelogs of the new versions.
    pub needs_details: bool,
}

/// Upgrades the run's root modules, and locks them.
///
/// Fails if the search for root modules fails, the settings are invalid, no root module has a
/// dependency that the user names, or a configuration file cannot be written. Nothing has then
/// changed. Other failures are in the report.
pub async fn upgrade(
    context: &RunContext<'_>,
    options: UpgradeOptions,
) -> Result<UpgradeReport, Diagnostic> {
    context.note_configured_mirror();

    let mode = SearchMode::strict_if(options.lock.is_check);
    let mut found = SelectedRoots::find(context, mode, FetchRules::RESOLVE).await?;
    let mut goals = options.goals;
    let denied = if goals.leeway.leaves_denied() {
        Box::pin(widen_run(context, &mut found, &mut goals)).await?
    } else {
        DeniedRun::default()
    };

    let roots = found.with_sources(context, UnlockedUnits::Skipped).await;
    let source = match options.from.as_slice() {
        [] => None,
        dirs => Some(PromotionSource::read(context, dirs, &roots).await?),
    };
    let request = UpgradeRequest {
        roots: &roots,
        goals,
        source: source.as_ref(),
        options: options.lock,
        context,
    };

    let reporter = context.reporter();
    let cache = context.writable_cache();
    let downloader = found.downloader(&*reporter, cache.as_ref());

    let writes = request.options.write_mode == WriteMode::Write;
    let markers = writes.then(|| found.mark_assumed_roots(context));
    let mut result =
        Box::pin(upgrade_roots(&downloader, &request, &denied, options.needs_details)).await;
    if writes && let Ok(report) = &mut result {
        report.roots.update_copies(context, &roots).await;
    }

    let is_partial = result.as_ref().is_ok_and(|report| report.roots.error_kind().is_some());
    if !is_partial && let Some(markers) = markers {
        markers.remove();
    }

    let mut report = result?;
    warn_about_unknown_constraints(&report.candidates);
    if options.needs_details {
        report.changes.look_up_details(&roots, context.settings.jobs).await;
    }
    Ok(report)
}

async fn upgrade_roots(
    downloader: &ProviderDownloader<'_>,
    request: &UpgradeRequest<'_>,
    denied: &DeniedRun,
    needs_details: bool,
) -> Result<UpgradeReport, Diagnostic> {
    let mut planner = UpgradePlanner::new(downloader, request, ModuleReadMode::Packages).await?;
    let writes = request.options.write_mode == WriteMode::Write;
    let mut origins = OriginReleases::default();
    let (mut locks, files) = loop {
        planner.plan().await;
        if Box::pin(origins.reject_steps_back(request.context, &mut planner)).await {
            continue;
        }

        let prepared =
            prepare_locks(&mut planner, downloader, &request.options).boxed_local().await;
        let Some(locks) = prepared else { continue };

        let files = planner.edited_files();
        if !writes || write_upgrade(&files, &locks.values().collect::<Vec<_>>()).await? {
            break (locks, files);
        }
        for (index, lock) in locks.into_iter().filter(|(_, lock)| lock.state.has_errors()) {
            planner.fail_root(index, lock.into_summary().errors().cloned().collect());
        }
    };

    planner.preview_majors();
    let downgrade = Box::pin(downgrade_hint(&planner, downloader, request)).await;
    let kept = request.source.map(|source| source.kept_versions(&planner.roots));

    planner.warn_about_excluded_roots(&files);
    if writes {
        report_written_locks(&locks.values().map(|lock| &lock.state).collect::<Vec<_>>());
        if locks.values().any(|lock| keeps_installed_module(&lock.state.resolved)) {
            downloader.reporter.note(
                "note: without a module lock, nothing records the new version of a module whose constraint allows the installed one; run `provender lock`, then this command again",
            );
        }
    } else {
        report_moves(locks.values().map(|lock| &lock.state));
    }

    let upgraded = locks.iter().map(|(index, lock)| (&planner.roots[*index], &lock.state.resolved));
    let impacts = find_impacts(upgraded, &request.context.dir, needs_details);

    let mut changes = VersionChanges::default();
    let mut candidates = Vec::new();
    let mut results = Vec::new();
    for (index, (root, plan)) in request.roots.iter().zip(&planner.roots).enumerate() {
        let mut summary = Summary::default();
        if let Some(lock) = locks.remove(&index) {
            let after = plan.releases_in(&lock.state.resolved);
            let changed = release_changes(plan.current_releases(&after), after);
            changes.extend(index, root.name.as_deref(), changed);
            summary = lock.into_summary();

            if let Some(minimum) = plan.raised_tool_minimum() {
                tracing::warn!("a new module raises `required_version` to at least {minimum}");
            }
        }

        let hint = denied.hints.get(&root.module.dir).or(downgrade.as_ref());
        for mut error in plan.errors() {
            // The usual hint of a denial is this very command.
            if request.goals.leeway.leaves_denied() {
                error = error.with_denied_package(None);
            }
            summary.failures.push(hint.into_iter().cloned().fold(error, Diagnostic::hint_first));
        }
        summary.failures.extend(plan.downgrade_errors());
        candidates.extend(plan.candidates());
        results.push(Ok(summary));
    }

    let roots = RunSummary::new("upgrade", request.roots, results);
    let LockOptions { write_mode, is_check, .. } = request.options;
    let constraint_changes = planner.roots.iter().flat_map(UpgradePlan::constraint_changes);
    Ok(UpgradeReport {
        roots,
        files,
        dir: request.context.dir.clone(),
        changes,
        impacts,
        constraint_changes: constraint_changes.collect(),
        candidates,
        kept: kept.unwrap_or_default(),
        sharing_roots: sharing_roots(&planner.roots, request.roots.len() - denied.added_roots),
        write_mode,
        is_check,
    })
}

/// The root modules that change because of a file that they share. Those after the first `selected`
/// have joined the run for that reason.
fn sharing_roots(plans: &[UpgradePlan<'_>], selected: usize) -> BTreeSet<String> {
    let plans = plans.iter().enumerate().filter(|(_, plan)| plan.is_active());
    let sharing = plans.filter(|(index, plan)| *index >= selected || !plan.followers.is_empty());
    sharing.filter_map(|(_, plan)| plan.root.name.clone()).collect()
}

/// The hint that names all that `--allow-downgrade` would lower, if a named version is blocked and
/// the command succeeds with that option.
async fn downgrade_hint(
    planner: &UpgradePlanner<'_>,
    downloader: &ProviderDownloader<'_>,
    request: &UpgradeRequest<'_>,
) -> Option<Hint> {
    let is_blocked = planner.roots.iter().any(UpgradePlan::misses_named_version);
    if !is_blocked || request.goals.leeway != Leeway::None || request.source.is_some() {
        return None;
    }

    let mut request = request.clone();
    request.goals.leeway = Leeway::Downgrade;
    let trial = UpgradePlanner::try_out(downloader, &request).await.ok();
    let trial = trial.filter(UpgradePlanner::succeeds)?;

    let lowered: BTreeSet<_> = trial.roots.iter().flat_map(UpgradePlan::lowered).collect();
    let lowered = if lowered.is_empty() {
        "the minimums in your files".to_owned()
    } else {
        Vec::from_iter(lowered).join(", ")
    };
    Some(hint!("run ", Suggestion::AllowDowngrade, " to also lower {lowered}"))
}

/// Whether a module has got a new version that neither a lock entry nor its constraint demands.
fn keeps_installed_module(resolved: &ResolvedRoot) -> bool {
    let is_kept = |called: &ResolvedCall| {
        let Some(installed) = &called.installed else { return false };
        let constraints = called.call.constraints.as_ref();
        called.version != called.installed
            && constraints.is_none_or(|allowed| allowed.allows(installed))
    };
    resolved.locks().modules.is_none() && resolved.calls().values().any(is_kept)
}

/// The new locks of the planned root modules, by index. A dry run hashes no providers. `None` if
/// something has failed and was rejected, so that a new plan is needed.
async fn prepare_locks<'r>(
    planner: &mut UpgradePlanner<'r>,
    downloader: &ProviderDownloader<'r>,
    options: &LockOptions,
) -> Option<BTreeMap<usize, LockPlan<'r>>> {
    let locking_settings = LockingSettings {
        command: LockingCommand::Lock,
        write_mode: options.write_mode,
        reporter: downloader.reporter,
    };

    let mut locks = BTreeMap::new();
    let mut has_failed = false;
    for (index, result) in planner.resolve_upgraded().await {
        let plan = &planner.roots[index];
        let keep = plan.keep();
        let errors = match result {
            Ok(resolved) if keep.errors(&resolved).is_empty() => {
                let mut errors = unlocked_provider_errors(plan.root, &resolved);
                errors.extend(resolved.private_change_error(|_| false, &[]));
                if errors.is_empty() {
                    let unused = UnusedEntries::RemoveIfSafe;
                    let mut lock =
                        LockPlan::new(plan.root, resolved, unused, &keep, locking_settings);
                    lock.state.adopted = plan.promoted_providers();
                    has_failed |= planner.reject_untested_modules(index, &lock.state.resolved);
                    locks.insert(index, lock.without_new_module_lock());
                    continue;
                }

                // The plan reports these already.
                errors.retain(|error| !resolved.required().failures.contains(error));
                errors
            }
            Ok(resolved) => keep.errors(&resolved).into_iter().cloned().collect(),
            Err(error) => vec![error],
        };

        planner.fail_root(index, errors.into_iter().map(|error| plan.in_root(error)).collect());
        has_failed = true;
    }

    if !has_failed && options.write_mode == WriteMode::Write {
        let plans: Vec<_> = locks.values().collect();
        hash_providers(&plans, HashCommand::Upgrade, &planner.locked_platforms).await;
    }

    for (index, lock) in &locks {
        // Without a failed package, another plan would leave out the same provider.
        if !lock.state.has_errors()
            && let Some(error) = lock.state.lost_entry_error()
        {
            planner.fail_root(*index, vec![planner.roots[*index].in_root(error)]);
            has_failed = true;
        }

        for (package, error) in lock.state.failed_packages() {
            planner.roots[*index].reject_package(&package, error);
            has_failed = true;
        }
    }

    // A change of tool is checked last, so that the run names every package that it lacks.
    if has_failed || fail_partial_changes(planner, &locks) {
        return None;
    }
    Some(locks)
}

/// Gives up each root module that would change its tool despite an error, because neither tool could
/// use its lock files then, or that would lower packages in vain. Returns whether there was any.
fn fail_partial_changes(
    planner: &mut UpgradePlanner<'_>,
    locks: &BTreeMap<usize, LockPlan<'_>>,
) -> bool {
    let mut has_failed = false;
    for (&index, lock) in locks {
        let plan = &planner.roots[index];
        let is_whole = lock.state.resolved.tool_change().is_move || !plan.in_way.is_empty();

        if is_whole && plan.has_errors() {
            // A failed plan drops its choices, but keeps all other errors.
            let mut errors = plan.choice_errors();
            errors.extend(plan.downgrade_errors());
            planner.fail_root(index, errors);
            has_failed = true;
        }
    }
    has_failed
}
