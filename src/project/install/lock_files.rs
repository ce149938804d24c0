//! Writes the dependency lock file and the module lock of a root module, once all of its packages
//! are installed and hashed. A dry run reports what would change.

use std::collections::BTreeSet;

use provender_configuration::lockfile::{
    LOCK_FILE_NAME, MODULE_LOCK_NAME, ProviderLock, ProviderLocks,
};
use provender_foundation::diagnostic::UserDisplay;
use provender_foundation::hash::HashScheme;
use provender_foundation::task::run_blocking;
use provender_foundation::version::Prereleases;
use provender_packages::report::{Destination, Summary, WriteMode};

use crate::install::options::LockUpdate;
use crate::install::pending::{PendingInstall, difference, postpones_move};
use crate::lock::{apply_module_changes, change_action};
use crate::resolve::LockDiff;
use crate::roots::{DependencyScope, LockingState, update_lock_file};

/// Writes the lock files that change, once, when no package is pending and none has failed.
pub(super) async fn write_locks_if_finished(install: &PendingInstall<'_>) {
    let state = &install.state;
    let Some(mut new) = state.take_locks() else { return };
    if postpones_move(&state.resolved) {
        return state.mark_needs_lock();
    }

    let is_read_only = install.options.lock_mode.freezes_providers()
        || state.resolved.scope() == DependencyScope::Modules
        || install.destination == Destination::Cache;

    let mut diff = install.lock_diff();
    diff.keep_overridden_calls(&state.resolved, |text| tracing::info!("{text}"));

    let on_disk = &state.resolved.locks().on_disk;
    let has_old_header = on_disk.header.is_some_and(|tool| tool != state.resolved.header_tool());
    let is_outdated = !is_read_only && (has_old_header || on_disk.is_outdated_by(&new));
    let changes_modules = install.lock_update == LockUpdate::LikeLock && !diff.modules.is_empty();

    // Most runs change neither file, and so take no lock.
    let will_write = install.writes_data_dir() && (is_outdated || changes_modules);
    let _guard = if will_write { Some(state.exclude_other_writers().await) } else { None };
    if changes_modules && let Err(error) = state.check_concurrent_modules(&diff) {
        return state.fail(error);
    }
    if is_outdated && let Err(error) = state.check_concurrent_providers(&new) {
        return state.fail(error);
    }
    if !is_read_only {
        state.merge_concurrent_hashes(&mut new);
    }

    let changed = is_outdated.then_some(&new);
    if install.writes_data_dir() {
        write_provider_locks(install, changed).await;
        if is_incomplete(state, &new) {
            state.mark_needs_lock();
        }
    } else if install.destination == Destination::Preview {
        preview_provider_locks(install, changed);
    }

    // The module lock comes second, so that it stays as it is if the first write fails.
    if install.lock_update == LockUpdate::LikeLock {
        Box::pin(write_module_lock(state, &diff)).await;
    } else if !diff.providers.is_empty()
        || diff.modules.iter().any(|(key, _)| !state.resolved.private_overrides.sets_call(key))
    {
        state.mark_needs_lock();
    }
}

/// Removes the directories that the lock file would not cover, and writes any `changed` locks.
async fn write_provider_locks(install: &PendingInstall<'_>, changed: Option<&ProviderLocks>) {
    let text = changed.map(|locks| install.state.render(locks));
    let providers_dir = install.providers_dir.clone();
    let path = install.module().lock_files.providers.own.clone();
    let write = move || {
        providers_dir.remove_ambiguous_dirs()?;
        text.map(|text| update_lock_file(&path, &text, WriteMode::Write)).transpose()
    };

    if let Err(error) = run_blocking(write).await {
        return install.state.fail(error.into());
    }
    install.is_complete.set(true);

    if let Some(locks) = changed {
        install.state.record_written_locks(locks);
    }
}

/// Reports what [`write_provider_locks`] would write and remove.
fn preview_provider_locks(install: &PendingInstall<'_>, changed: Option<&ProviderLocks>) {
    if changed.is_some() {
        install.state.add_difference(difference(LOCK_FILE_NAME));
    }

    match install.providers_dir.find_ambiguous_dirs() {
        Ok(dirs) => {
            for (_, dir) in dirs {
                install.state.add_difference(difference(dir.user_display()));
            }
        }
        Err(error) => install.state.fail(error.into()),
    }
}

/// Writes the changes of `diff` to the module lock, unless anything in the root module has failed.
async fn write_module_lock(state: &LockingState<'_>, diff: &LockDiff) {
    if diff.modules.is_empty() || state.has_errors() {
        return;
    }
    if state.options.write_mode == WriteMode::DryRun {
        for (key, change) in &diff.modules {
            let mut outcome = change.outcome(key, change_action(change, WriteMode::DryRun));
            outcome.root.clone_from(&state.root.name);
            state.options.reporter.on_module_change(&outcome);
        }
        return state.add_difference(difference(MODULE_LOCK_NAME));
    }

    // Drop the module outcomes, because the installation has already reported each call.
    let written = apply_module_changes(state, diff, &BTreeSet::new(), WriteMode::Write).await;
    state.add_modules(Summary { modules: Vec::new(), ..written });

    // The new modules may require other providers.
    if state.resolved.scope() == DependencyScope::Modules
        && state.root.module.lock_files.providers.exists()
    {
        state.mark_needs_lock();
    }
}

/// Whether `locks` may lack a required provider or platform. To avoid requests, this only counts
/// hashes, so an unpublished platform can look like a missing one.
fn is_incomplete(state: &LockingState<'_>, locks: &ProviderLocks) -> bool {
    let has_all_platforms = |lock: &ProviderLock| {
        let locked = lock.count_hashes(HashScheme::H1);
        locked >= state.root.platforms.len() || locked == lock.count_hashes(HashScheme::Zh)
    };

    !state.resolved.required().requirements.iter().all(|(addr, constraints)| {
        locks.providers.get(addr).is_some_and(|lock| {
            constraints.allows(&lock.version, Prereleases::ExactOnly) && has_all_platforms(lock)
        })
    })
}
