//! The new locks of one root module, until they are written or compared with its lock files.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use provender_configuration::lockfile::{LOCK_FILE_NAME, LockFilePath, ProviderLocks};
use provender_configuration::{RootModule, UnresolvedCall};
use provender_foundation::address::{CallKey, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ReasonDetail, Suggestion, hint};
use provender_foundation::fs;
use provender_foundation::hash::HashScheme;
use provender_foundation::task::boxed;
use provender_packages::gate::provider_denial;
use provender_packages::report::{Action, ModuleOutcome, Summary, WriteMode, outdated_lock_error};

use crate::changes::{VersionChange, compare_modules, compare_providers};
use crate::lock::merge::Merge;
use crate::lock::write::{apply_module_changes, write_lock_file};
use crate::resolve::{
    LockDiff, ProviderConstraints, ResolvedRoot, UnusedEntries, note_kept_providers,
};
use crate::roots::{
    ConfiguredRoot, DependencyScope, LockingSettings, LockingState, WriteOutcome, is_shared,
    read_locks_leniently,
};

/// The pending changes to the lock files of one root module.
///
/// `lock` and `upgrade` create a plan from a [`ResolvedRoot`]. `hash_providers` adds the hashes,
/// and [`apply_plans`] then writes or compares the files. No lock file changes before that last
/// step.
pub struct LockPlan<'r> {
    pub state: LockingState<'r>,
    pub(super) diff: LockDiff,
    /// The calls whose packages have failed. Unless this is empty, the module lock does not change.
    failed_calls: BTreeSet<CallKey>,
    /// Whether the module lock is written or compared.
    locks_modules: bool,
    /// Whether the dependency lock file is written or compared.
    locks_providers: bool,
    /// The conflicts that the new locks resolve.
    pub(super) merge: Option<&'r Merge<'r>>,
    /// What [`apply_plans`] has changed in the lock files, or would change.
    pub(super) changes: RefCell<Vec<VersionChange>>,
}

impl<'r> LockPlan<'r> {
    pub fn new(
        root: &'r ConfiguredRoot<'r>,
        resolved: ResolvedRoot,
        unused: UnusedEntries,
        keep: &ToleratedFailures,
        options: LockingSettings<'r>,
    ) -> Self {
        let mut diff = LockDiff::new(&resolved, unused);
        if unused != UnusedEntries::Remove {
            diff.keep_and_note_overridden_calls(&resolved, root.name.as_deref(), options.reporter);
        }
        let scope = resolved.scope();

        let mut modules = Summary::default();
        let mut failed_calls = BTreeSet::new();
        for (call, error) in keep.failed_calls(&resolved) {
            let outcome = ModuleOutcome::for_call(call, None, Action::Failed);
            modules.modules.push(outcome.failed(error.clone()));
            failed_calls.insert(call.key.clone());
        }
        modules.failures.extend_from_slice(keep.source_errors(&resolved));

        let removed: BTreeSet<_> = diff.removed_providers().cloned().collect();
        let mut skipped = removed.clone();
        if resolved.has_failed_call() {
            skipped.extend(unlocked_providers(&resolved).cloned());
        }

        let constraints = kept_constraints(&resolved, keep);
        let mut state = LockingState::new(root, options, resolved, modules);
        state.skipped = skipped;
        state.constraints = constraints;
        state.retain_locks(|addr| !removed.contains(addr));

        Self {
            state,
            diff,
            failed_calls,
            locks_modules: scope != DependencyScope::Providers,
            locks_providers: scope != DependencyScope::Modules,
            merge: None,
            changes: RefCell::default(),
        }
    }

    /// Leaves the module lock alone, and the dependency lock file too if no provider is selected.
    pub(super) fn only_selected_providers(self) -> Self {
        let locks_providers = !self.state.resolved.constraints().is_empty();
        Self { locks_modules: false, locks_providers, ..self }
    }

    /// Leaves a root module without a module lock if it has none.
    #[must_use]
    pub fn without_new_module_lock(self) -> Self {
        let locks_modules = self.locks_modules && self.state.resolved.locks().modules.is_some();
        Self { locks_modules, ..self }
    }

    /// Writes the lock files, or in a dry run records each that would change. If the providers
    /// cannot be locked, neither file is written, because new modules may reject the old providers.
    #[boxed(?Send)]
    async fn apply(&self, write_mode: WriteMode) {
        if let Some(error) = self.state.lost_entry_error() {
            self.state.fail(error);
        }

        let _guard = match write_mode {
            WriteMode::Write => Some(self.state.exclude_other_writers().await),
            WriteMode::DryRun => None,
        };
        if write_mode == WriteMode::Write
            && let Err(error) = self.check_concurrent_changes()
        {
            self.state.fail(error);
        }

        if let Some(merge) = self.merge
            && write_mode == WriteMode::Write
            && !self.state.has_failed()
            && let Err(error) = merge.begin_write(&self.state)
        {
            self.state.fail(error);
        }

        let is_blocked = write_mode == WriteMode::Write && self.state.has_failed();

        if self.locks_modules && !is_blocked {
            let applied =
                apply_module_changes(&self.state, &self.diff, &self.failed_calls, write_mode);
            let summary = applied.await;
            if !self.diff.modules.is_empty()
                && self.failed_calls.is_empty()
                && summary.failures.is_empty()
            {
                let old = self.state.resolved.locks().modules.clone().unwrap_or_default();
                let new = self.diff.apply_to_modules(Some(&old));
                self.changes.borrow_mut().extend(compare_modules(&old, &new));
            }
            self.state.add_modules(summary);
        }

        if self.locks_providers {
            self.apply_provider_changes(write_mode).await;
        }
    }

    /// Checks both lock files before either is written.
    fn check_concurrent_changes(&self) -> Result<(), Diagnostic> {
        if self.locks_modules {
            self.state.check_concurrent_modules(&self.diff)?;
        }
        if self.locks_providers
            && let Some(new) = self.state.peek_locks()
        {
            self.state.check_concurrent_providers(&new)?;
        }
        Ok(())
    }

    fn record_provider_changes(&self, new: &ProviderLocks) {
        let old = &self.state.resolved.locks().on_disk;
        self.changes.borrow_mut().extend(compare_providers(old, new));
    }

    /// Whether the provider `addr` has a lock entry, and keeps one.
    pub fn keeps_entry(&self, addr: &ProviderAddr) -> bool {
        self.state.resolved.locks().on_disk.providers.contains_key(addr)
            && self.diff.removed_providers().all(|removed| removed != addr)
    }

    pub fn into_summary(self) -> Summary {
        self.state.into_summary()
    }

    async fn apply_provider_changes(&self, write_mode: WriteMode) {
        let state = &self.state;
        let Some(mut new) = state.take_locks() else {
            return state.revert_locked_outcomes();
        };
        if write_mode == WriteMode::Write {
            state.merge_concurrent_hashes(&mut new);
        }

        // `init` writes no file if nothing is required. After a failure, an empty one would be
        // wrong.
        let required = state.resolved.required();
        let needs_nothing = required.unresolved.is_empty() && required.requirements.is_empty();
        let may_be_absent = write_mode == WriteMode::DryRun || !needs_nothing;
        let file = &state.root.module.lock_files.providers;
        if new.providers.is_empty() && may_be_absent && !file.own.unchecked().exists() {
            return;
        }

        for (addr, lock) in required.carried_over_locks(state.tool()) {
            if provider_denial(state.root.source, addr, &lock.version).await.is_none() {
                new.providers.entry(addr.clone()).or_insert_with(|| lock.clone());
            }
        }

        let is_covered = |root: &RootModule| self.is_covered_by_source(root, &new);
        match write_lock_file(state, file, state.render(&new), is_covered, write_mode).await {
            Ok(WriteOutcome::Unchanged) => {}
            Ok(WriteOutcome::Written) => {
                state.record_written_locks(&new);
                self.note_copied_hashes(&new);
                self.record_provider_changes(&new);
            }
            Ok(WriteOutcome::WouldChange) => {
                state.add_difference(self.provider_difference(&new));
                self.record_provider_changes(&new);
            }
            Err(error) => {
                state.revert_locked_outcomes();
                state.fail(error);
            }
        }
    }

    /// Whether the file of the unit's source has the selected versions, with all hashes in `new`.
    fn is_covered_by_source(
        &self,
        unit: &RootModule,
        new: &ProviderLocks,
    ) -> Result<bool, Diagnostic> {
        let of_source = read_locks_leniently(unit)?.providers;
        let mut selected =
            self.state.providers().filter_map(|(addr, _)| new.providers.get_key_value(addr));

        Ok(selected.all(|(addr, new)| {
            of_source.get(addr).is_some_and(|lock| {
                lock.version == new.version
                    && new.hashes.iter().all(|hash| lock.hashes.contains(hash))
            })
        }))
    }

    /// The directory of the unit's source, if the unit uses one of its lock files.
    fn source_dir(&self) -> Option<&Path> {
        self.state.root.module.lock_files.both().into_iter().find_map(LockFilePath::source_dir)
    }

    /// Prints a note if the `new` locks have hashes from a unit's source. Its author may have added
    /// any hash, and a reviewer would take them all for verified.
    fn note_copied_hashes(&self, new: &ProviderLocks) {
        let has_copied = new.providers.iter().any(|(addr, new)| {
            let inherited = self.state.resolved.required().inherited_lock(addr);
            inherited.is_some_and(|old| old.version == new.version && !old.hashes.is_empty())
        });

        if has_copied {
            let note = hint!("note: copied hashes from the lock file of a unit's source");
            let check = hint!("check them with ", Suggestion::VerifyPublished);
            self.state.options.reporter.suggest(&note.and(check));
        }
    }

    /// Why the dependency lock file would change to the `new` locks.
    fn provider_difference(&self, new: &ProviderLocks) -> Diagnostic {
        let resolved = &self.state.resolved;
        let file = &self.state.root.module.lock_files.providers;
        let file_fact = |problem| ReasonDetail::new(format!("`{LOCK_FILE_NAME}`"), problem);

        let mut facts = self.diff.provider_facts(resolved);
        if file.source_dir().is_none() {
            facts.extend((!file.own.unchecked().exists()).then(|| file_fact("does not exist")));
        }
        facts.extend(missing_hash_facts(&self.state, new));
        if facts.is_empty() && self.state.is_merge {
            facts.push(file_fact("has a merge conflict"));
        } else if facts.is_empty() && resolved.tool_change().is_move {
            facts.push(file_fact("has the header of the other tool"));
        } else if facts.is_empty() {
            facts.push(file_fact(
                "differs in a `constraints` line, or has unsorted or repeated hashes",
            ));
        }

        let changes = facts.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ");
        let message = format!("the lock file `{LOCK_FILE_NAME}` would change: {changes}");
        outdated_lock_error(message, facts)
    }

    /// Whether the plan adds hashes for a platform, other than by moving a provider to another
    /// version.
    pub(super) fn adds_platform(&self) -> bool {
        let locks = self.state.resolved.locks();
        let mut packages = self.state.would_lock().into_iter();
        packages.any(|id| locks.provider_version(&id.addr).is_none_or(|old| *old == id.version))
    }
}

/// Writes or compares the lock files of all `plans`. A unit that shares the lock files of its local
/// source is applied after that source, and stays unchanged if the source has failed. A root module
/// with a symlink to a lock file comes late, too.
pub async fn apply_plans(plans: &[&LockPlan<'_>], write_mode: WriteMode) {
    if let Some(first) = plans.first() {
        let locking = plans.iter().filter(|plan| plan.locks_providers);
        let diffs = locking.map(|plan| (plan.state.root, &plan.diff));
        note_kept_providers(diffs, first.state.options.reporter);
    }

    let (sharing, others): (Vec<&LockPlan<'_>>, Vec<_>) = plans
        .iter()
        .partition(|plan| plan.state.root.module.lock_files.both().into_iter().any(is_shared));

    let mut failed = BTreeSet::new();
    for plan in others {
        plan.apply(write_mode).await;
        if plan.state.has_errors() {
            failed.extend(fs::real_path(&plan.state.root.module.dir));
        }
    }

    for plan in sharing {
        let source = plan.source_dir().and_then(|dir| fs::real_path(dir).ok());
        if source.is_some_and(|dir| failed.contains(&dir)) && !plan.state.has_errors() {
            plan.state.revert_locked_outcomes();
        } else {
            plan.apply(write_mode).await;
        }
    }
}

/// The providers that get their first entry.
fn unlocked_providers(resolved: &ResolvedRoot) -> impl Iterator<Item = &ProviderAddr> {
    let selected = resolved.providers().filter(|(_, version)| version.is_ok());
    selected.map(|(addr, _)| addr).filter(|addr| resolved.locks().provider_version(addr).is_none())
}

/// The constraints of new entries that do not come from the configuration alone.
fn kept_constraints(resolved: &ResolvedRoot, keep: &ToleratedFailures) -> ProviderConstraints {
    let required = resolved.required();

    let mut kept = ProviderConstraints::new();
    for (addr, selected) in resolved.constraints() {
        // A state has no constraints, so a provider that only the state needs keeps its locked
        // ones. Those of a private override file are not the team's.
        if (required.state_only.contains(addr) || resolved.private_overrides.may_decide(addr))
            && let Some(lock) = resolved.locks().usable.providers.get(addr)
            && resolved.provider_version(addr) == Some(&lock.version)
        {
            kept.insert(addr.clone(), lock.constraints.clone());
        } else if !required.unresolved.is_empty()
            && let Some(unresolved) = keep.constraints.get(addr)
        {
            kept.entry(addr.clone()).or_insert_with(|| selected.clone()).add(unresolved);
        }
    }

    kept
}

/// The hashes of the `new` locks that existing entries lack: those of a platform, or only
/// checksums. If a platform is new to the whole root module, it is named once.
fn missing_hash_facts(state: &LockingState<'_>, new: &ProviderLocks) -> Vec<ReasonDetail> {
    let mut missing = BTreeMap::<Platform, BTreeSet<ProviderAddr>>::new();
    let mut without_checksums = BTreeSet::new();
    for id in state.would_lock() {
        let Some(old) = state.existing_lock(&id) else { continue };

        let mut hashes = new.providers.get(&id.addr).into_iter().flat_map(|lock| &lock.hashes);
        if hashes.any(|hash| hash.scheme() == HashScheme::H1 && !old.hashes.contains(hash)) {
            missing.entry(id.platform).or_default().insert(id.addr);
        } else {
            without_checksums.insert(id.addr);
        }
    }

    let mut changes = Vec::new();
    for addr in without_checksums {
        changes.push(ReasonDetail::new(format!("`{addr}`"), "is missing checksums"));
    }
    for (platform, providers) in missing {
        let platform = format!("`{platform}`");
        if providers.len() == state.providers().count() {
            changes.push(ReasonDetail::new("hashes for", "are missing").version(&platform));
        } else {
            let fact = |addr| ReasonDetail::new(format!("`{addr}`"), "is missing hashes for");
            changes.extend(providers.iter().map(|addr| fact(addr).object(&platform)));
        }
    }

    changes
}

/// The failures that do not keep the rest of a root module from being locked. By default, none.
#[derive(Debug, Default)]
pub struct ToleratedFailures {
    /// The keys of the calls that keep their entries if their packages fail.
    pub calls: BTreeSet<String>,
    /// Whether the errors for module sources that cannot be computed are already reported.
    pub has_reported_sources: bool,
    /// The constraints that the lock file has for parts that were not read.
    pub constraints: ProviderConstraints,
}

impl ToleratedFailures {
    /// The calls whose packages have failed, except the tolerated calls.
    pub(super) fn failed_calls<'r>(
        &self,
        resolved: &'r ResolvedRoot,
    ) -> impl Iterator<Item = (&'r UnresolvedCall, &'r Diagnostic)> {
        resolved.failed_calls().filter(|(call, _)| !self.calls.contains(call.key.as_str()))
    }

    /// The errors of the sources that cannot be computed, unless they are reported already.
    pub(super) fn source_errors<'r>(&self, resolved: &'r ResolvedRoot) -> &'r [Diagnostic] {
        if self.has_reported_sources { &[] } else { &resolved.required().failures }
    }

    /// The failures of `resolved` that are not tolerated.
    pub fn errors<'r>(&self, resolved: &'r ResolvedRoot) -> Vec<&'r Diagnostic> {
        let packages = self.failed_calls(resolved).map(|(_, error)| error);
        let sources = self.source_errors(resolved).iter();

        sources.chain(packages).chain(resolved.provider_errors()).collect()
    }
}
