//! The state of one root module during `install`, and which providers it gets.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::iter;
use std::sync::Arc;

use futures_util::future::join_all;

use provender_configuration::{RootModule, UnresolvedCall};
use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, ReasonDetail, ReasonKind};
use provender_foundation::fs::break_hard_links;
use provender_foundation::task::run_blocking;
use provender_foundation::version::Prereleases;
use provender_packages::cache::{CacheError, LinkMode, PackageCache};
use provender_packages::gate::provider_denial;
use provender_packages::module::InstalledModules;
use provender_packages::provider::{HardLinks, HardlinkPool, LockMode, ProvidersDir};
use provender_packages::report::{
    Destination, Reporter, Summary, WarningMode, format_names, outdated_lock_error,
    update_locks_hint,
};
use provender_settings::BlockedRelease;

use crate::install::modules::RootWithModules;
use crate::install::options::{InstallOptions, LockUpdate, StateProviders};
use crate::resolve::{
    LockDiff, ProviderConstraints, ResolvedRoot, SelectedProviders, UnusedEntries,
    VersionOverrides, contradiction_error, lock_again,
};
use crate::roots::{
    ConfigRequirements, ConfiguredRoot, DependencyScope, LockingCommand, LockingSettings,
    LockingState, installed_requirements,
};

/// A root module whose packages are being installed.
pub(super) struct PendingInstall<'a> {
    pub(super) state: LockingState<'a>,
    pub(super) destination: Destination,
    /// The providers to install.
    pub(super) constraints: ProviderConstraints,
    /// The providers in `constraints` that the installation can do without.
    optional: BTreeSet<ProviderAddr>,
    pub(super) overrides: VersionOverrides,
    pub(super) lock_update: LockUpdate,
    pub(super) options: &'a InstallOptions,
    pub(super) providers_dir: ProvidersDir,
    /// Whether all packages are installed, and the lock file is written if it had to be.
    pub(super) is_complete: Cell<bool>,
}

impl<'a> PendingInstall<'a> {
    /// Reads the requirements of a root module, and of the `modules` that were installed for it.
    pub(super) async fn new(
        modules: RootWithModules<'a>,
        options: &'a InstallOptions,
        hardlink_pool: HardlinkPool,
        reporter: &'a dyn Reporter,
    ) -> Result<Self, Diagnostic> {
        let RootWithModules { root, destination, locks, lock_update, relocked, installed, .. } =
            modules;
        let module = &root.module;
        let mut results = Summary::default();
        let required = match installed {
            None => read_installed_requirements(root)?,
            Some(InstalledModules { walk, outcomes, would_write_manifest }) => {
                results.modules = outcomes;
                let manifest = would_write_manifest.then(|| difference("modules.json"));
                results.differences.extend(manifest);

                let mut required = ConfigRequirements::from_walk(walk, module, WarningMode::Show)?;
                if options.scope == DependencyScope::Modules {
                    required.add_state_if_readable(module);
                } else {
                    required.add_state(module, WarningMode::Show)?;
                }
                required
            }
        };

        let mut resolved = ResolvedRoot::new(module, options.scope, locks, required, relocked)?;
        root.register(resolved.required(), &resolved.locks().usable);
        resolved.find_private_overrides(root).await;
        // Do not suggest `lock` for a call that it would refuse to lock.
        for outcome in &mut results.modules {
            outcome.is_unlocked &= !resolved.private_overrides.sets_call(&outcome.key);
        }

        let is_frozen = options.lock_mode.freezes_providers();
        if is_frozen {
            ensure_locks_current(root, &resolved, &results, options, reporter)?;
        }

        let locks = resolved.locks().on_disk.providers.values();
        let hashes = locks.flat_map(|lock| lock.hashes.iter().cloned());
        let only_for = is_frozen.then(|| Arc::new(hashes.collect()));
        let hard_links = HardLinks { mode: options.link_mode, pool: hardlink_pool, only_for };
        let providers_dir =
            ProvidersDir::new(module.data_dir.join("providers")).with_hard_links(hard_links);

        let mut constraints = providers_to_install(&resolved, &results, &providers_dir);
        let denied = denied_entries(&resolved, root).await;
        if options.unused_entries == UnusedEntries::Ignore {
            exclude_unused_denied(&mut constraints, &resolved, root, &denied);
        }

        let mut overrides = lock_update.overrides(options.lock_mode);
        let optional =
            add_state_providers(&mut constraints, &mut overrides, &resolved, &denied, options);

        exclude_dev_overrides(&mut constraints, &resolved, root);
        let mut dropped = dropped_entries(&resolved, lock_update, options.unused_entries);
        if is_frozen {
            // The lock file stays as it is, so the tool still finds these entries.
            dropped.retain(|addr| !optional.contains(addr));
        }
        constraints.retain(|addr, _| !dropped.contains(addr));

        results.failures.extend(resolved.required().failures.iter().cloned());
        if options.lock_mode == LockMode::Locked {
            results.failures.extend(resolved.unlocked_downloads());
        }
        if is_frozen {
            results.failures.extend(resolved.unlocked_providers());
        } else if destination != Destination::Cache
            && !postpones_move(&resolved)
            && results.error_kind().is_none()
        {
            results.failures.extend(resolved.blocked_move_error());
        }
        let write_mode = options.write_mode;
        let settings = LockingSettings { command: LockingCommand::Install, write_mode, reporter };
        let state = LockingState::new(root, settings, resolved, results);

        // This run writes the entries of the providers that it installs anew. An optional provider
        // keeps its entry even if it cannot be installed.
        let is_rewritten = |addr: &_| constraints.contains_key(addr) && !optional.contains(addr);
        state.retain_locks(|addr| !dropped.contains(addr) && !is_rewritten(addr));

        Ok(Self {
            state,
            destination,
            constraints,
            optional,
            overrides,
            lock_update,
            options,
            providers_dir,
            is_complete: Cell::new(false),
        })
    }

    /// Takes the selected versions, and skips the optional providers that have none.
    ///
    /// Fails like `lock` if a private override file would change a locked version.
    pub(super) fn with_selection(self, selection: SelectedProviders) -> Result<Self, Diagnostic> {
        let mut state = self.state;
        state.resolved = state.resolved.with_selection(selection);
        if self.options.lock_update == LockUpdate::LikeLock
            && !self.options.lock_mode.freezes_providers()
            && self.destination != Destination::Cache
            && let Some(error) = state.resolved.private_provider_error(|_| false)
        {
            return Err(error);
        }

        for (addr, version) in state.resolved.providers() {
            if let Err(error) = version
                && self.optional.contains(addr)
            {
                state.add_optional_failure(error.clone());
                state.skipped.insert(addr.clone());
            }
        }

        Ok(Self { state, ..self })
    }

    /// Records that the pending package `id` has failed. That fails the root module, unless the
    /// package is optional and merely unavailable.
    pub(super) fn record_failure(&self, id: &PackageId, error: Diagnostic) {
        // Files that are there and had to be replaced do not match the lock file (promise 3).
        let is_mismatch =
            error.kind() == ErrorKind::Verification || self.providers_dir.contains(id);
        if is_mismatch || !self.optional.contains(&id.addr) {
            return self.state.record_failure(id, error);
        }

        self.state.add_optional_failure(error);
        self.state.record_skipped(id);
    }

    pub(super) fn root(&self) -> &'a ConfiguredRoot<'a> {
        self.state.root
    }

    pub(super) fn module(&self) -> &'a RootModule {
        &self.root().module
    }

    /// The changes that `lock` would make to its lock files.
    pub(super) fn lock_diff(&self) -> LockDiff {
        LockDiff::new(&self.state.resolved, self.options.unused_entries)
    }

    pub(super) fn writes_data_dir(&self) -> bool {
        self.destination == Destination::DataDir
    }

    /// With `--link-mode copy`, replaces all links of package `id`.
    pub(super) async fn replace_forbidden_links(
        &self,
        id: &PackageId,
        cache: Option<&PackageCache>,
    ) {
        if !self.writes_data_dir() || self.options.link_mode != LinkMode::Copy {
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
}

/// The error with which a dry run reports that `install` would change `path`.
pub(super) fn difference(path: impl Display) -> Diagnostic {
    let fact = ReasonDetail::new(format!("`{path}`"), "would change");
    ErrorKind::Difference.error(fact.to_string()).with_reason(ReasonKind::NotInstalled.with([fact]))
}

/// Whether a move has to wait for modules that `--providers-only` does not install. The providers
/// are then installed, but not locked.
pub(super) fn postpones_move(resolved: &ResolvedRoot) -> bool {
    resolved.tool_change().blocker.is_some() && !resolved.required().not_installed.is_empty()
}

/// The providers that nothing requires, and whose lock entries are not written again.
fn dropped_entries(
    resolved: &ResolvedRoot,
    lock_update: LockUpdate,
    unused_entries: UnusedEntries,
) -> BTreeSet<ProviderAddr> {
    // `init` removes every unused entry, so that rule applies only if all that it reads is known.
    let unused_entries = match (lock_update, unused_entries) {
        (LockUpdate::LikeLock, _) | (_, UnusedEntries::Ignore) => unused_entries,
        (LockUpdate::LikeInit, _) if resolved.required().is_complete() => UnusedEntries::Remove,
        (LockUpdate::LikeInit, _) => UnusedEntries::Ignore,
    };

    let diff = LockDiff::new(resolved, unused_entries);
    let removed = diff.removed_providers().cloned();
    removed.filter(|addr| !resolved.private_overrides.may_decide(addr)).collect()
}

/// The required providers, given the results for the `modules`.
fn providers_to_install(
    resolved: &ResolvedRoot,
    modules: &Summary,
    providers_dir: &ProvidersDir,
) -> ProviderConstraints {
    let locked = &resolved.locks().usable.providers;
    let mut constraints = resolved.constraints().clone();

    if resolved.has_failed_call() || modules.modules.iter().any(|module| module.error.is_some()) {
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
        let on_disk = resolved.locks().on_disk.providers.iter();
        for (addr, lock) in on_disk.filter(|(addr, _)| providers_dir.may_contain(addr)) {
            constraints.entry(addr.clone()).or_insert_with(|| lock.constraints.clone());
        }
    }

    constraints
}

/// Adds the locked providers that only an unread state may need, if `options` ask for them, and
/// returns them.
fn add_state_providers(
    constraints: &mut ProviderConstraints,
    overrides: &mut VersionOverrides,
    resolved: &ResolvedRoot,
    denied: &DeniedEntries,
    options: &InstallOptions,
) -> BTreeSet<ProviderAddr> {
    // A local backend counts, too, because `-backend-config` may give it another path.
    let required = resolved.required();
    let has_state = required.backend.is_some() || required.has_unread_state;
    if !has_state
        || options.state_providers == StateProviders::Installed
        || options.scope == DependencyScope::Modules
    {
        return BTreeSet::new();
    }

    let mut added = BTreeSet::new();
    for (addr, lock) in &resolved.locks().on_disk.providers {
        if required.requirements.contains_key(addr) {
            continue;
        }

        // Unlike `init`, `lock` changes no entry that the configuration does not require.
        if options.lock_update == LockUpdate::LikeLock {
            if denied.contains_key(addr)
                || !lock.constraints.allows(&lock.version, Prereleases::ExactOnly)
            {
                continue;
            }
            overrides.providers.insert(addr.clone(), lock.version.clone());
        }

        constraints.insert(addr.clone(), lock.constraints.clone());
        added.insert(addr.clone());
    }

    added
}

/// Why the gate denies the locked versions of providers.
type DeniedEntries = BTreeMap<ProviderAddr, Box<BlockedRelease>>;

/// The denied entries of the lock file, if it has any that the configuration does not require. The
/// mirror is asked about all at once, so that the others take no further round trip.
async fn denied_entries(resolved: &ResolvedRoot, root: &ConfiguredRoot<'_>) -> DeniedEntries {
    let locks = &resolved.locks().on_disk.providers;
    let is_required = |addr| resolved.required().requirements.contains_key(addr);
    if resolved.scope() == DependencyScope::Modules || locks.keys().all(is_required) {
        return DeniedEntries::new();
    }

    let denials = locks.iter().map(async |(addr, lock)| {
        Some((addr.clone(), provider_denial(root.source, addr, &lock.version).await?))
    });
    join_all(denials).await.into_iter().flatten().collect()
}

/// Leaves the denied providers that only the lock file names to the tool, which runs next. It
/// removes their entries unless the state needs them, and `exec` fails for those that stay.
fn exclude_unused_denied(
    constraints: &mut ProviderConstraints,
    resolved: &ResolvedRoot,
    root: &ConfiguredRoot<'_>,
    denied: &DeniedEntries,
) {
    for (addr, denial) in denied {
        if !resolved.constraints().contains_key(addr) {
            constraints.remove(addr);
            root.source.policy().record_denied(iter::once(denial.clone()));
        }
    }
}

/// Removes providers under development from the requirements (facts/providers 9.6), with a warning
/// for each. A provider that moves to this tool is installed all the same, since its new entry needs
/// hashes.
fn exclude_dev_overrides(
    constraints: &mut ProviderConstraints,
    resolved: &ResolvedRoot,
    root: &ConfiguredRoot<'_>,
) {
    for (addr, reason) in root.dev_overrides {
        let counterpart = addr.with_default_registry(resolved.tool().other());
        let is_moving = counterpart.is_some_and(|old| resolved.tool_change().replaces(&old));

        if !is_moving && constraints.remove(addr).is_some() {
            tracing::warn!("`{addr}` is not installed: {reason}");
        }
    }
}

/// The requirements of `root` and its installed modules, with one warning for the other modules.
fn read_installed_requirements(
    root: &ConfiguredRoot<'_>,
) -> Result<ConfigRequirements, Diagnostic> {
    let mut required = installed_requirements(&root.module, WarningMode::Show)?;
    required.add_state(&root.module, WarningMode::Show)?;

    for UnresolvedCall { key, source, location, .. } in &required.not_installed {
        tracing::info!("module `{key}` from `{}` is not installed ({location})", source.redacted());
    }

    // Several root modules get the same text, so that it is printed once.
    if !required.not_installed.is_empty() {
        let keys = format_names(required.not_installed.iter().map(|call| call.key.as_str()));
        let names = if root.name.is_some() { "`-v` names them" } else { &keys };
        tracing::warn!(
            "modules are not installed ({names}), so providers that only they require are left out"
        );
    }

    Ok(required)
}

/// Fails if `lock` would change a lock file that must stay as it is. Makes no request. `modules` are the
/// results for the modules, in which the calls that are not locked have failed already.
fn ensure_locks_current(
    root: &ConfiguredRoot<'_>,
    resolved: &ResolvedRoot,
    modules: &Summary,
    options: &InstallOptions,
    reporter: &dyn Reporter,
) -> Result<(), Diagnostic> {
    let mut diff = LockDiff::new(resolved, options.unused_entries);
    if options.lock_mode == LockMode::ReadOnly {
        diff.modules.clear();
    }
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
    let mut facts = [diff.provider_facts(resolved), diff.module_facts(resolved)].concat();
    let needs_downgrade = diff.providers.iter().any(|(_, change)| change.needs_downgrade());
    let mut hints = vec![update_locks_hint(diff.repair_command(lock_again(needs_downgrade)))];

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
