//! Updates the lock entries that no longer fit the configuration, with the code of `lock`.
//!
//! Changed module calls are resolved before any module is installed. Providers are installed for
//! one platform, and new entries then get the hashes of the others. Both lock files are written
//! last.

use std::collections::BTreeSet;
use std::fmt::Display;

use provender_configuration::lockfile::{MODULE_LOCK_NAME, ProviderLock, ProviderLocks};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ReasonDetail, ReasonKind};
use provender_foundation::hash::HashScheme;
use provender_foundation::version::Prereleases;
use provender_packages::report::{Summary, WriteMode};

use crate::lock::{apply_module_changes, change_action};
use crate::resolve::LockDiff;
use crate::roots::{DependencyScope, LockingState};

/// Writes the changes of `diff` to the module lock, unless anything in the root module has failed.
pub(super) async fn update_module_lock(state: &LockingState<'_>, diff: &LockDiff) {
    if diff.modules.is_empty() || state.has_errors() {
        return;
    }
    if state.options.write_mode == WriteMode::DryRun {
        for (key, change) in &diff.modules {
            let outcome = change.outcome(key, change_action(change, WriteMode::DryRun));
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
pub(super) fn is_incomplete(state: &LockingState<'_>, locks: &ProviderLocks) -> bool {
    let has_all_platforms = |lock: &ProviderLock| {
        let count = |scheme| lock.hashes.iter().filter(|hash| hash.scheme() == scheme).count();
        let locked = count(HashScheme::H1);
        locked >= state.root.platforms.len() || locked == count(HashScheme::Zh)
    };

    !state.resolved.required().requirements.iter().all(|(addr, constraints)| {
        locks.providers.get(addr).is_some_and(|lock| {
            constraints.allows(&lock.version, Prereleases::ExactOnly) && has_all_platforms(lock)
        })
    })
}

/// The error with which a dry run reports that `install` would change `path`.
pub(super) fn difference(path: impl Display) -> Diagnostic {
    let fact = ReasonDetail::new(format!("`{path}`"), "would change");
    ErrorKind::Difference.error(fact.to_string()).with_reason(ReasonKind::NotInstalled.with([fact]))
}
