//! The installation of one root module: its state, its providers directory and its lock file.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::sync::Arc;

use provender_configuration::lockfile::{LOCK_FILE_NAME, ProviderLocks};
use provender_configuration::{RootModule, UnresolvedCall};
use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, Hint, UserDisplay};
use provender_foundation::fs::break_hard_links;
use provender_foundation::task::run_blocking;
use provender_packages::cache::{CacheError, LinkMode, PackageCache};
use provender_packages::module::InstalledModules;
use provender_packages::provider::{HardLinks, HardlinkPool, LockMode, ProvidersDir};
use provender_packages::report::{
    Reporter, Summary, WarningMode, WriteMode, outdated_lock_error, update_locks_hint,
};

use crate::install::lock_files::{difference, is_incomplete, update_module_lock};
use crate::install::modules::RootWithModules;
use crate::install::options::{InstallRequest, LockUpdate};
use crate::install::provider::PackageResult;
use crate::resolve::{
    LockDiff, ProviderConstraints, ResolvedRoot, SelectedProviders, UnusedEntries,
    VersionOverrides, contradiction_error, lock_again,
};
use crate::roots::{
    ConfigRequirements, ConfiguredRoot, DependencyScope, LockingCommand, LockingSettings,
    LockingState, root_requirements, write_if_changed,
};

/// A root module whose packages are being installed.
pub(crate) struct PendingInstall<'a> {
    pub(crate) state: LockingState<'a>,
    /// The providers to install.
    pub(crate) constraints: ProviderConstraints,
    pub(super) overrides: VersionOverrides,
    pub(super) lock_update: LockUpdate,
    pub(super) request: &'a InstallRequest<'a>,
    pub(super) providers_dir: ProvidersDir,
    /// Whether all packages are installed, and the lock file is written if it had to be.
    is_complete: Cell<bool>,
}

impl<'a> PendingInstall<'a> {
    /// Reads the requirements of `root`. `modules` are those that were installed for it.
    pub(super) async fn prepare(
        root: &'a ConfiguredRoot<'a>,
        request: &'a InstallRequest<'_>,
        modules: RootWithModules,
        hardlink_pool: HardlinkPool,
        reporter: &'a dyn Reporter,
    ) -> Result<Self, Diagnostic> {
        let RootWithModules { locks, lock_update, relocked, installed } = modules;
        let module = &root.module;
        let mut results = Summary::default();
        let required = match installed {
            None => read_installed_requirements(module)?,
            Some(InstalledModules { walk, outcomes, would_write_manifest }) => {
                results.modules = outcomes;
                results
                    .differences
                    .extend(would_write_manifest.then(|| difference("modules.json")));

                let mut required = ConfigRequirements::from_walk(walk, module, WarningMode::Show)?;
                required.add_state(module, WarningMode::Show)?;
                required
            }
        };

        root.register(&required, &locks.usable);
        let mut resolved = ResolvedRoot::new(module, request.scope, locks, required, relocked);
        resolved.find_private_overrides(root).await;
        if request.lock_mode == LockMode::Locked {
            ensure_locks_current(root, &resolved, &results, request.unused_entries, reporter)?;
        }

        let only_for = if request.lock_mode == LockMode::Locked {
            let locks = resolved.locks().on_disk.providers.values();
            Some(Arc::new(locks.flat_map(|lock| lock.hashes.iter().cloned()).collect()))
        } else {
            None
        };
        let hard_links = HardLinks { mode: request.link_mode, pool: hardlink_pool, only_for };
        let providers_dir =
            ProvidersDir::new(module.data_dir.join("providers")).with_hard_links(hard_links);

        let mut constraints = providers_to_install(&resolved, &results, &providers_dir);
        if request.unused_entries == UnusedEntries::Ignore {
            exclude_unused_denied(&mut constraints, &resolved, root);
        }

        let overridden = exclude_dev_overrides(&mut constraints, root);
        let dropped = dropped_entries(&resolved, lock_update, request.unused_entries);
        constraints.retain(|addr, _| !dropped.contains(addr));

        results.failures.extend(resolved.required().failures.iter().cloned());
        if request.lock_mode == LockMode::Locked {
            results.failures.extend(resolved.unlocked_downloads());
            results.failures.extend(resolved.unlocked_providers());
        }
        let options = LockingSettings {
            command: LockingCommand::Install,
            write_mode: request.write_mode,
            reporter,
        };
        let state = LockingState::new(root, options, resolved, results);

        // This run writes the entries of the providers that it installs anew.
        state.retain_locks(|addr| {
            overridden.contains(addr) || !(dropped.contains(addr) || constraints.contains_key(addr))
        });

        Ok(Self {
            state,
            constraints,
            overrides: lock_update.overrides(request.lock_mode),
            lock_update,
            request,
            providers_dir,
            is_complete: Cell::new(false),
        })
    }

    pub(crate) fn with_selection(self, selection: SelectedProviders) -> Self {
        Self { state: self.state.with_selection(selection), ..self }
    }

    /// Whether this run changes the data directory. A preview does not, and the packages of units
    /// and stacks only go to the cache.
    pub(super) fn writes_data_dir(&self) -> bool {
        self.request.write_mode == WriteMode::Write && !self.state.root.module.is_cache_only()
    }

    /// Whether all packages are installed, and the lock file is written if it had to be.
    pub(crate) fn is_complete(&self) -> bool {
        self.is_complete.get()
    }

    /// With `--link-mode copy`, replaces all links of package `id`.
    pub(crate) async fn replace_forbidden_links(
        &self,
        id: &PackageId,
        cache: Option<&PackageCache>,
    ) {
        if !self.writes_data_dir() || self.request.link_mode != LinkMode::Copy {
            return;
        }

        let lock = self.state.resolved.locks().on_disk.providers.get(&id.addr).cloned();
        let is_complete = self.is_complete.get();
        let providers_dir = self.providers_dir.clone();
        let id = id.clone();
        let cache = cache.cloned();

        let replace = move || -> Result<(), CacheError> {
            // A package that is missing or broken has been reported.
            let Ok(Some(h1)) = providers_dir.hash(&id, cache.as_ref()) else {
                return Ok(());
            };

            let is_locked = lock.is_some_and(|lock| lock.hashes.contains(&h1));

            // Copy a symlink's target only if it is verified. Otherwise any files of this machine
            // could end up in the checkout (promise 5).
            if is_complete || is_locked {
                providers_dir.replace_symlink(&id, &h1)?;
            }
            Ok(break_hard_links(&providers_dir.dir(&id))?)
        };

        if let Err(error) = run_blocking(replace).await {
            self.state.fail(error.into());
        }
    }

    /// Records the result for an expected package, and writes the lock file after the last one.
    pub(super) async fn record(&self, id: &PackageId, result: Result<PackageResult, Diagnostic>) {
        match result {
            Ok((outcome, lock)) => self.state.record(outcome, Some(lock)),
            Err(error) => self.state.record_failure(id, error),
        }
        self.finish_if_complete().await;
    }

    /// Writes the lock files that change, once all packages are installed and hashed.
    pub(crate) async fn finish_if_complete(&self) {
        let state = &self.state;
        let is_read_only = self.request.lock_mode == LockMode::Locked
            || state.resolved.scope() == DependencyScope::Modules
            || state.root.module.is_cache_only();
        let write_mode = if is_read_only { WriteMode::DryRun } else { WriteMode::Write };
        let Some(new) = state.take_locks(write_mode) else { return };

        let mut diff = LockDiff::new(&state.resolved, self.request.unused_entries);
        diff.keep_overridden_calls(&state.resolved, |text| tracing::info!("{text}"));

        let is_outdated = !is_read_only && state.resolved.locks().on_disk.is_outdated_by(&new);
        if self.writes_data_dir() {
            self.write_lock_file(is_outdated.then_some(&new)).await;
            if is_incomplete(state, &new) {
                state.mark_needs_lock();
            }
        } else if !state.root.module.is_cache_only() {
            if is_outdated {
                state.add_difference(difference(LOCK_FILE_NAME));
            }
            self.report_ambiguous_dirs();
        }

        if self.lock_update == LockUpdate::LikeLock {
            Box::pin(update_module_lock(state, &diff)).await;
        } else if !diff.providers.is_empty() || !diff.modules.is_empty() {
            state.mark_needs_lock();
        }
    }

    /// Removes the directories that the lock file would not cover, and writes the `new` locks.
    async fn write_lock_file(&self, new: Option<&ProviderLocks>) {
        let text = new.map(|new| self.state.render(new));
        let providers_dir = self.providers_dir.clone();
        let path = self.state.root.module.lock_files.providers.own.clone();
        let write = move || {
            providers_dir.remove_ambiguous_dirs()?;
            text.map(|text| write_if_changed(&path, &text, WriteMode::Write)).transpose()
        };

        if let Err(error) = run_blocking(write).await {
            return self.state.fail(error.into());
        }
        self.is_complete.set(true);

        if let Some(new) = new {
            self.state.record_written_locks(new);
            self.state.mark_written();
        }
    }

    fn report_ambiguous_dirs(&self) {
        match self.providers_dir.find_ambiguous_dirs() {
            Ok(dirs) => {
                for (_, dir) in dirs {
                    self.state.add_difference(difference(dir.user_display()));
                }
            }
            Err(error) => self.state.fail(error.into()),
        }
    }
}

/// The providers that nothing requires, and whose lock entries are not written again.
fn dropped_entries(
    resolved: &ResolvedRoot,
    lock_update: LockUpdate,
    unused_entries: UnusedEntries,
) -> BTreeSet<ProviderAddr> {
    let locks = resolved.locks();
    let mut dropped: BTreeSet<_> = locks.usable.providers.keys().cloned().collect();
    dropped.retain(|addr| !resolved.constraints().contains_key(addr));

    if lock_update == LockUpdate::LikeLock {
        dropped.retain(|addr| !locks.on_disk.providers.contains_key(addr));
        dropped.extend(LockDiff::new(resolved, unused_entries).removed_providers().cloned());
    } else if unused_entries == UnusedEntries::Ignore || !resolved.required().is_complete() {
        dropped.clear();
    }

    dropped
}

/// The required providers, given the results for the `modules`.
fn providers_to_install(
    resolved: &ResolvedRoot,
    modules: &Summary,
    providers_dir: &ProvidersDir,
) -> ProviderConstraints {
    let locked = &resolved.locks().usable.providers;
    let mut constraints = resolved.constraints().clone();

    // A missing module may exclude the version that would be locked now, and the next run would
    // then fail.
    if modules.modules.iter().any(|module| module.error.is_some()) {
        constraints.retain(|addr, _| locked.contains_key(addr));
    }

    for (addr, _) in resolved.unselectable_providers() {
        tracing::warn!(
            "`{addr}` is left to `init`, as an unresolved part may have constraints on it"
        );
        constraints.remove(&addr);
    }

    // An unread state or module could need any locked provider, so the installed ones are checked.
    if !resolved.required().is_complete() {
        for (addr, lock) in locked.iter().filter(|(addr, _)| providers_dir.may_contain(addr)) {
            constraints.entry(addr.clone()).or_insert_with(|| lock.constraints.clone());
        }
    }

    constraints
}

/// Leaves the denied providers that only the lock file names to the tool, which runs next. It
/// removes their entries unless the state needs them, and `exec` fails for those that stay.
fn exclude_unused_denied(
    constraints: &mut ProviderConstraints,
    resolved: &ResolvedRoot,
    root: &ConfiguredRoot<'_>,
) {
    let rules = &root.source.policy().rules;

    for (addr, lock) in &resolved.locks().usable.providers {
        if !resolved.constraints().contains_key(addr)
            && rules.check_provider(addr, &lock.version).is_err()
        {
            constraints.remove(addr);
        }
    }
}

/// Removes providers under development from the requirements (facts/providers 9.6), with a warning
/// for each.
fn exclude_dev_overrides(
    constraints: &mut ProviderConstraints,
    root: &ConfiguredRoot<'_>,
) -> BTreeSet<ProviderAddr> {
    let mut overridden = BTreeSet::new();
    for (addr, reason) in root.dev_overrides {
        if constraints.remove(addr).is_some() {
            tracing::warn!("`{addr}` is not installed: {reason}");
            overridden.insert(addr.clone());
        }
    }

    overridden
}

/// The requirements of `root` and its installed modules, with a warning for each other module.
fn read_installed_requirements(root: &RootModule) -> Result<ConfigRequirements, Diagnostic> {
    let required = root_requirements(root, WarningMode::Show)?;
    for UnresolvedCall { key, source, location, .. } in &required.not_installed {
        tracing::warn!(
            "module `{key}` from `{}` is not installed, so providers that only it requires are left out ({location})",
            source.redacted()
        );
    }

    Ok(required)
}

/// Fails unless the diff of `resolved` is empty, which needs no request. `modules` are the results
/// for its modules, in which the calls that are not locked have failed already.
fn ensure_locks_current(
    root: &ConfiguredRoot<'_>,
    resolved: &ResolvedRoot,
    modules: &Summary,
    unused: UnusedEntries,
    reporter: &dyn Reporter,
) -> Result<(), Diagnostic> {
    let mut diff = LockDiff::new(resolved, unused);
    diff.keep_and_note_overridden_calls(resolved, root.name.as_deref(), reporter);
    diff.providers.retain(|(addr, _)| !root.dev_overrides.contains_key(addr));

    for (addr, constraints) in resolved.constraints() {
        if diff.providers.iter().any(|(changed, _)| changed == addr)
            && constraints.is_contradictory()
        {
            let graph = &resolved.required().graph;
            return Err(contradiction_error(graph, addr, constraints, root.module.tool));
        }
    }

    // If a module has failed, its error is more useful than one about a leftover lock entry.
    if !modules.errors().all(Diagnostic::is_outdated_lock) {
        diff.modules.clear();
    }

    if diff.modules.is_empty() && diff.providers.is_empty() {
        return Ok(());
    }
    Err(mismatch_error(&diff, resolved, modules))
}

/// One error for `diff`, and for the calls among `modules` that are not locked.
fn mismatch_error(diff: &LockDiff, resolved: &ResolvedRoot, modules: &Summary) -> Diagnostic {
    let mut changes = [diff.describe_providers(), diff.describe_modules()].concat();
    let mut facts = [diff.provider_facts(resolved), diff.module_facts()].concat();
    let mut hints = vec![repair_hint(diff)];

    for module in &modules.modules {
        let error = module.error.as_ref().filter(|error| error.is_outdated_lock());
        if let Some(reason) = error.and_then(Diagnostic::reason) {
            changes.push(format!("module `{}` has no matching entry", module.key));
            facts.extend_from_slice(&reason.facts);
            hints.extend(error.into_iter().flat_map(Diagnostic::hints));
        }
    }

    let message = format!("the lock files do not match the configuration: {}", changes.join("; "));
    outdated_lock_error(message, facts).with_hints(Hint::merge(hints))
}

fn repair_hint(diff: &LockDiff) -> Hint {
    let needs_downgrade = diff.providers.iter().any(|(_, change)| change.needs_downgrade());
    update_locks_hint(diff.repair_command(lock_again(needs_downgrade)))
}
