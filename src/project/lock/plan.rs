//! The new locks of one root module, until they are written or compared with its lock files.

use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::lockfile::{LOCK_FILE_NAME, Locks};
use provender_foundation::address::{Platform, ProviderAddr};
use provender_foundation::diagnostic::{ExitCode, hint};
use provender_foundation::fs::run_blocking;
use provender_packages::report::{Reporter, Summary, WriteMode};

use crate::lock::modules::{apply_module_changes, failed_modules};
use crate::resolve::{LockDiff, ResolvedRoot, UnusedEntries};
use crate::roots::{
    DependencyScope, LOCK_VERB, RootContext, RootOptions, RootState, WriteOutcome, write_if_changed,
};

/// What `lock` does to one root module. Pass it to `hash_providers`, then apply it.
pub(crate) struct LockPlan<'r> {
    pub(crate) state: RootState<'r>,
    diff: LockDiff,
    /// Whether the dependency lock file is written or compared.
    locks_providers: bool,
}

impl<'r> LockPlan<'r> {
    pub(crate) fn new(
        root: &'r RootContext<'r>,
        mut resolved: ResolvedRoot,
        unused: UnusedEntries,
        reporter: &'r dyn Reporter,
    ) -> Self {
        let diff = LockDiff::new(&resolved, unused);
        let locks_providers = resolved.scope != DependencyScope::Modules;

        let removed: BTreeSet<_> = diff.removed_providers().collect();
        resolved.providers.retain(|addr, _| !removed.contains(addr));

        // A state has no constraints, so a provider that only the state needs keeps its locked ones.
        let required = &mut resolved.required;
        for (addr, constraints) in &mut required.requirements {
            if required.state_only.contains(addr)
                && let Some(lock) = resolved.locks.usable.providers.get(addr)
                && matches!(resolved.providers.get(addr), Some(Ok(new)) if *new == lock.version)
            {
                constraints.clone_from(&lock.constraints);
            }
        }

        let modules = Summary { modules: failed_modules(&resolved), ..Summary::default() };
        let options = RootOptions { verb: LOCK_VERB, reporter };
        let state = RootState::new(root, options, resolved, modules);

        // An entry that OpenTofu has adopted for a provider that it does not need is not written.
        let resolved = &state.resolved;
        state.retain_locks(|addr| {
            let is_kept = resolved.locks.on_disk.providers.contains_key(addr);
            (is_kept && !removed.contains(addr)) || resolved.providers.contains_key(addr)
        });

        Self { state, diff, locks_providers }
    }

    /// Leaves the dependency lock file alone.
    pub(super) fn without_providers(self) -> Self {
        Self { locks_providers: false, ..self }
    }

    /// Writes the lock files, or in a dry run records each that would change. A lock
    /// file stays as it is if one of its packages has failed.
    pub(crate) async fn apply(&self, write_mode: WriteMode) {
        if self.state.resolved.scope != DependencyScope::Providers {
            self.state.add_modules(apply_module_changes(&self.state, &self.diff, write_mode).await);
        }

        if self.locks_providers {
            self.diff.note_kept_providers(self.state.options.reporter);
            self.apply_provider_changes(write_mode).await;
        }
    }

    pub(crate) fn into_summary(self) -> Summary {
        self.state.into_summary()
    }

    async fn apply_provider_changes(&self, write_mode: WriteMode) {
        let state = &self.state;
        let Some(new) = state.take_locks(write_mode) else {
            return state.revert_locked_outcomes();
        };

        // `init` writes no file if nothing is required. After a failure, an empty one would be wrong.
        let required = &state.resolved.required;
        let needs_nothing = required.unread.is_empty() && required.requirements.is_empty();
        let may_be_absent = write_mode == WriteMode::DryRun || !needs_nothing;
        if new.providers.is_empty() && may_be_absent && !required.lock_path.exists() {
            return;
        }

        let path = required.lock_path.clone();
        let text = state.render(&new);
        match run_blocking(move || write_if_changed(&path, &text, write_mode)).await {
            Ok(WriteOutcome::Unchanged) => {}
            Ok(WriteOutcome::Written) => {
                state.mark_written();
                state.detect_lost_platforms(&new);
                self.note_removed_providers();
            }
            Ok(WriteOutcome::WouldChange) => {
                let changes = self.describe_provider_changes(&new).join("; ");
                let message = format!("the lock file `{LOCK_FILE_NAME}` would change: {changes}");
                let hint = hint!(
                    "run ",
                    ["lock"],
                    " with the same arguments but without `--check`, then commit the lock file"
                );
                state.add_difference(ExitCode::Difference.error(message).hint(hint));
            }
            Err(error) => {
                state.revert_locked_outcomes();
                state.fail(error.into());
            }
        }
    }

    fn note_removed_providers(&self) {
        for addr in self.diff.removed_providers() {
            let text = format!("removed `{addr}`, which is no longer required");
            let for_all = format!("removed `{addr}` where it is no longer required");
            self.state.options.reporter.note_in_root(&text, Some(&for_all));
        }
    }

    /// Why the dependency lock file differs from `new`.
    fn describe_provider_changes(&self, new: &Locks) -> Vec<String> {
        let resolved = &self.state.resolved;

        let mut changes = Vec::new();
        if !resolved.required.lock_path.exists() {
            changes.push("it does not exist".to_owned());
        }
        changes.extend(self.diff.describe_providers());
        changes.extend(describe_constraints(&resolved.locks.on_disk, new));
        changes.extend(describe_missing_hashes(&self.state));

        if changes.is_empty() {
            changes.push("its formatting differs from what the tool writes".to_owned());
        }
        changes
    }
}

/// The entries that keep their version but get other constraints.
fn describe_constraints(old: &Locks, new: &Locks) -> Vec<String> {
    let mut changes = Vec::new();
    for (addr, new) in &new.providers {
        let Some(old) = old.providers.get(addr).filter(|old| old.version == new.version) else {
            continue;
        };

        // `3.5` and `3.5.0` have the same text in a lock file.
        let old = old.constraints.to_string();
        let new = new.constraints.to_string();
        if old != new {
            changes.push(format!(
                "`{addr}` is locked with the constraints `{old}`, but `{new}` is required"
            ));
        }
    }

    changes
}

/// The platforms for which the lock file has too few hashes. If a platform is new to the whole root
/// module, it is named once.
fn describe_missing_hashes(state: &RootState<'_>) -> Vec<String> {
    let mut missing = BTreeMap::<Platform, BTreeSet<ProviderAddr>>::new();
    for id in state.would_lock() {
        if state.existing_lock(&id).is_some() {
            missing.entry(id.platform).or_default().insert(id.addr);
        }
    }

    let mut changes = Vec::new();
    for (platform, providers) in missing {
        if providers.len() == state.resolved.providers.len() {
            changes.push(format!("hashes for `{platform}` are missing"));
        } else {
            let describe = |addr| format!("`{addr}` is missing hashes for `{platform}`");
            changes.extend(providers.iter().map(describe));
        }
    }

    changes
}
