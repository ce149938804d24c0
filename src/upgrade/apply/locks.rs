//! Computes the lock files for a plan, without writing them.

use std::collections::BTreeMap;

use provender_foundation::diagnostic::Diagnostic;
use provender_packages::provider::ProviderDownloader;
use provender_packages::report::WriteMode;
use provender_project::{
    HashCommand, LockOptions, LockPlan, LockingCommand, LockingSettings, ResolvedRoot,
    UnusedEntries, hash_providers, unlocked_provider_errors,
};

use crate::candidates::{UpgradePlan, UpgradePlanner};

/// The new locks of the root modules that the upgrade changes, by the index of their plans.
pub(super) type NewLocks<'r> = BTreeMap<usize, LockPlan<'r>>;

/// Resolves the planned root modules, and hashes their providers unless this is a dry run.
///
/// Returns `None` if something has failed. The planner then knows about it, and has to plan again.
pub(super) async fn prepare_locks<'r>(
    planner: &mut UpgradePlanner<'r>,
    downloader: &ProviderDownloader<'r>,
    options: &LockOptions,
) -> Option<NewLocks<'r>> {
    let settings = LockingSettings {
        command: LockingCommand::Lock,
        write_mode: options.write_mode,
        reporter: downloader.reporter,
    };

    let mut locks = NewLocks::new();
    let mut has_failed = false;
    for (index, resolved) in planner.resolve_upgraded().await {
        let plan = &planner.roots[index];
        match new_lock(plan, resolved, settings) {
            Ok(lock) => {
                has_failed |= planner.reject_untested_module(index, &lock.state.resolved);
                locks.insert(index, lock);
            }
            Err(errors) => {
                let errors = errors.into_iter().map(|error| plan.in_root(error)).collect();
                planner.fail_root(index, errors);
                has_failed = true;
            }
        }
    }

    if !has_failed && options.write_mode == WriteMode::Write {
        let plans: Vec<_> = locks.values().collect();
        hash_providers(&plans, HashCommand::Upgrade, &planner.locked_platforms).await;
    }
    has_failed |= reject_unlockable_providers(planner, &locks);

    // A change of tool is checked last, so that the run names every package that it lacks.
    if has_failed || fail_partial_changes(planner, &locks) {
        return None;
    }
    Some(locks)
}

/// The lock of one upgraded root module, still without the hashes of its providers. Fails with the
/// errors that `plan` does not have yet, which may be none.
fn new_lock<'r>(
    plan: &UpgradePlan<'r>,
    resolved: Result<ResolvedRoot, Diagnostic>,
    settings: LockingSettings<'r>,
) -> Result<LockPlan<'r>, Vec<Diagnostic>> {
    let resolved = resolved.map_err(|error| vec![error])?;

    let tolerated = plan.tolerated_failures();
    let errors: Vec<_> = tolerated.errors(&resolved).into_iter().cloned().collect();
    if !errors.is_empty() {
        return Err(errors);
    }

    let mut errors = unlocked_provider_errors(plan.root, &resolved);
    errors.extend(resolved.private_change_error(|_| false, &[]));
    if !errors.is_empty() {
        errors.retain(|error| !resolved.required().failures.contains(error));
        return Err(errors);
    }

    let unused = UnusedEntries::RemoveIfSafe;
    let mut lock = LockPlan::new(plan.root, resolved, unused, &tolerated, settings);
    lock.state.adopted = plan.promoted_providers();
    Ok(lock.without_new_module_lock())
}

/// Tells the planner about the providers that have got no lock entry. Returns whether there was any.
fn reject_unlockable_providers(planner: &mut UpgradePlanner<'_>, locks: &NewLocks<'_>) -> bool {
    let mut has_failed = false;
    for (&index, lock) in locks {
        // Without a failed package, another plan would leave out the same provider.
        if !lock.state.has_errors()
            && let Some(error) = lock.state.lost_entry_error()
        {
            planner.fail_root(index, vec![planner.roots[index].in_root(error)]);
            has_failed = true;
        }

        for (package, error) in lock.state.failed_packages() {
            planner.roots[index].reject_package(&package, error);
            has_failed = true;
        }
    }
    has_failed
}

/// Gives up each root module that has an error and must not be upgraded in part. Returns whether
/// there was any.
///
/// After half a change of tool, neither tool could use the lock files. And packages that were
/// backtracked for a target would have moved in vain.
fn fail_partial_changes(planner: &mut UpgradePlanner<'_>, locks: &NewLocks<'_>) -> bool {
    let mut has_failed = false;
    for (&index, lock) in locks {
        let plan = &planner.roots[index];
        let is_all_or_nothing = lock.state.resolved.tool_change().is_move || plan.has_backtracked();

        if is_all_or_nothing && plan.has_errors() {
            // A failed plan drops its choices, but keeps all other errors.
            let mut errors = plan.choice_errors();
            errors.extend(plan.downgrade_errors());
            planner.fail_root(index, errors);
            has_failed = true;
        }
    }
    has_failed
}
