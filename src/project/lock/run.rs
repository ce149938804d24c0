//! `lock`: resolves all root modules, hashes their providers, and writes the lock files last.

use std::collections::BTreeSet;

use provender_foundation::address::{Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, LockSuggestion, Suggestion, hint};
use provender_foundation::fs::{self, ConfinedPath};
use provender_foundation::task::run_blocking;
use provender_packages::context::RunContext;
use provender_packages::provider::ProviderDownloader;
use provender_packages::report::{Reporter, WriteMode, update_locks_hint};

use crate::changes::VersionChanges;
use crate::lock::hasher::LockOptions;
use crate::lock::merge::{Merge, Merges, report_merges};
use crate::lock::plan::{LockPlan, ToleratedFailures, apply_plans};
use crate::lock::platforms::PlatformDetector;
use crate::lock::providers::hash_providers;
use crate::lock::warnings::{
    needed_lock_files, warn_about_ignored_lock_files, warn_about_moving_sources,
};
use crate::resolve::{
    ModuleReadMode, ModuleSelector, ProviderConstraints, RejectedVersions, ResolveOptions,
    ResolvedRoot, Resolver, UnusedEntries, VersionOverrides,
};
use crate::roots::{
    ConfiguredRoot, DependencyScope, HashCommand, LockingCommand, LockingSettings, RunSummary,
    report_written_locks, unlocked_provider_error, unlocked_unit_error, warn_about_ignored_roots,
};

/// The root modules to lock, and which of their dependencies.
#[derive(Debug)]
pub(crate) struct LockRequest<'s> {
    /// The root modules, in the order of reports.
    pub(crate) roots: Vec<ConfiguredRoot<'s>>,
    /// The providers that the user names. If nothing is named, everything is locked.
    pub(crate) only_providers: BTreeSet<ProviderAddr>,
    /// The modules that the user names, which needs `--upgrade`.
    pub(crate) only_modules: Vec<ModuleSelector>,
    pub(crate) scope: DependencyScope,
    /// `--upgrade`: selects the newest versions that the constraints allow.
    pub(crate) is_upgrade: bool,
    pub(crate) unused_entries: UnusedEntries,
    pub(crate) rejected_versions: RejectedVersions,
    pub(crate) hash_command: HashCommand,
    pub(crate) options: LockOptions,
}

impl<'s> LockRequest<'s> {
    /// The request of a plain `lock --check`.
    pub(crate) fn for_check(context: &RunContext<'_>, roots: Vec<ConfiguredRoot<'s>>) -> Self {
        Self {
            roots,
            only_providers: BTreeSet::new(),
            only_modules: Vec::new(),
            scope: DependencyScope::All,
            is_upgrade: false,
            unused_entries: UnusedEntries::RemoveIfSafe,
            rejected_versions: RejectedVersions::Raise,
            hash_command: HashCommand::LockCheck,
            options: LockOptions { is_check: true, ..LockOptions::new(context, WriteMode::DryRun) },
        }
    }

    /// Whether the user names providers or modules.
    fn has_names(&self) -> bool {
        !self.only_providers.is_empty() || !self.only_modules.is_empty()
    }

    /// A resolver for the root modules, which reads their modules from `files`.
    pub(super) fn resolver<'r>(
        &'r self,
        downloader: &ProviderDownloader<'r>,
        files: ModuleReadMode,
    ) -> Resolver<'r> {
        let options = ResolveOptions {
            verb: self.options.write_mode.verb("lock"),
            scope: self.scope,
            files,
            // A cached module says nothing about what its source serves today.
            cache: if files == ModuleReadMode::Published { None } else { downloader.cache },
            reporter: downloader.reporter,
            jobs: self.options.jobs,
            temp_dir: &self.options.temp_dir,
        };
        Resolver::new(&self.roots, options)
    }

    fn overrides(&self) -> VersionOverrides {
        // A provider with unknown constraints stays pinned, so its version can be rejected.
        let mut overrides = VersionOverrides {
            rejected_versions: self.rejected_versions,
            unpins_all: self.is_upgrade && !self.has_names(),
            ..VersionOverrides::default()
        };
        if self.is_upgrade {
            overrides.named_providers.clone_from(&self.only_providers);
            overrides.named_modules.clone_from(&self.only_modules);
        }
        overrides
    }
}

/// Hashes the providers of the `resolved` root modules, and writes or compares their lock files.
pub(crate) async fn lock_resolved(
    downloader: &ProviderDownloader<'_>,
    request: &LockRequest<'_>,
    merges: &Merges<'_>,
    resolved: Vec<Result<ResolvedRoot, Diagnostic>>,
) -> (RunSummary, VersionChanges) {
    let mut plans = Vec::new();
    let mut needed = Vec::new();
    for (index, resolved) in resolved.into_iter().enumerate() {
        let merge = merges.get(&index).and_then(|merge| merge.as_ref().ok());
        let root = merge.map_or(&request.roots[index], |merge| &merge.root);
        let resolved = resolved.and_then(|resolved| {
            let is_named = |addr: &_| request.is_upgrade && request.only_providers.contains(addr);
            let error = resolved.private_change_error(is_named, &request.only_modules);
            error.map_or(Ok(resolved), Err)
        });
        needed.extend(resolved.iter().flat_map(|resolved| needed_lock_files(root, resolved)));
        plans.push(
            resolved.map(|resolved| plan(root, resolved, merge, request, downloader.reporter)),
        );
    }

    let readable: Vec<_> = plans.iter().flatten().collect();
    let locked_platforms = PlatformDetector::new(downloader, &request.options);
    hash_providers(&readable, request.hash_command, &locked_platforms).await;

    apply_plans(&readable, request.options.write_mode).await;
    report_merges(&readable, request.options.write_mode, downloader.reporter);
    if request.options.is_check {
        fail_on_differences(&readable);
    } else {
        warn_about_moving_sources(&readable, request.options.jobs).await;
    }
    let states: Vec<_> = readable.iter().map(|plan| &plan.state).collect();
    report_written_locks(&states, downloader.cache);

    let mut changes = VersionChanges::default();
    for (index, plan) in plans.iter().enumerate() {
        let Ok(plan) = plan else { continue };
        changes.extend(index, plan.state.root.name.as_deref(), plan.changes.take());
    }
    let results: Vec<_> = plans.into_iter().map(|plan| plan.map(LockPlan::into_summary)).collect();
    let summary = RunSummary::new(request.options.write_mode.verb("lock"), &request.roots, results);

    // Skip the warning after a passed check, which should not start git, and when imitating the
    // tools' `providers lock`, which does not warn.
    let is_passed_check = request.options.is_check && summary.error_kind().is_none();
    if !is_passed_check
        && !request.unused_entries.are_ignored()
        && let Some(first) = request.roots.first()
    {
        warn_about_ignored_lock_files(&first.module_resolver.downloader.git, &needed).await;
    }
    if request.options.is_check {
        Box::pin(warn_about_ignored_roots(&request.roots, &summary)).await;
    }

    (summary, changes)
}

/// Turns the differences of a check into errors, with the command that removes them.
fn fail_on_differences(plans: &[&LockPlan<'_>]) {
    let current = Platform::current();
    let is_default = plans.iter().all(|plan| plan.state.root.platforms.iter().eq([&current]));

    // Name the platform in the hint, because the user may run the command on another kind of
    // machine.
    let mut lock = LockSuggestion::repair();
    if is_default && plans.iter().any(|plan| plan.adds_platform()) {
        lock = lock.platform(&current);
    }

    for plan in plans {
        let hint = update_locks_hint(plan.diff.repair_command(lock.clone()));
        plan.state.fail_on_differences(&hint);
    }
}

/// Resolves the root modules, but selects only the providers that `request` locks.
pub(crate) async fn resolve_for_lock(
    downloader: &ProviderDownloader<'_>,
    request: &LockRequest<'_>,
    merges: &Merges<'_>,
    files: ModuleReadMode,
) -> Vec<Result<ResolvedRoot, Diagnostic>> {
    let temp_dir = ConfinedPath::new(&request.options.temp_dir);
    run_blocking(move || fs::try_remove_stale_temps(&temp_dir)).await;

    let resolver = request.resolver(downloader, files);
    let overrides = request.overrides();
    let merged = merges.values().flatten();
    let merged: Vec<_> = merged.map(|merge| (merge, merge.overrides(overrides.clone()))).collect();

    let mut pinned: Vec<_> = request.roots.iter().map(|root| (root, &overrides)).collect();
    for (merge, overrides) in &merged {
        pinned[merge.index] = (&merge.root, overrides);
    }

    let mut results = resolver.resolve_modules(&pinned).await;
    for (&index, merge) in merges {
        if let Err(error) = merge {
            results[index] = Err(error.clone());
        }
    }
    reject_unknown_names(&mut results, request);

    let constraints = |index, resolved: &ResolvedRoot| {
        providers_to_lock(resolved, merges.contains_key(&index), request)
    };
    resolver.resolve_providers(&pinned, results, &constraints).await
}

/// Whether `request` locks everything in a root module, and not only the providers that it names.
/// A conflict is always resolved as a whole.
fn locks_everything(resolved: &ResolvedRoot, is_merge: bool, request: &LockRequest<'_>) -> bool {
    // A new version of a module can change what its root module requires of any provider.
    is_merge
        || !request.has_names()
        || request.only_modules.iter().any(|name| calls(resolved, name))
}

fn providers_to_lock(
    resolved: &ResolvedRoot,
    is_merge: bool,
    request: &LockRequest<'_>,
) -> ProviderConstraints {
    let mut constraints = resolved.constraints().clone();

    if !locks_everything(resolved, is_merge, request) {
        // The first lock file of a unit replaces that of its source, whose other entries must
        // stay.
        let locks_any = request.only_providers.iter().any(|addr| constraints.contains_key(addr));
        let is_inherited =
            |addr: &ProviderAddr| resolved.required().source_locks.contains_key(addr);

        constraints.retain(|addr, _| {
            request.only_providers.contains(addr) || (locks_any && is_inherited(addr))
        });
        return constraints;
    }

    for (addr, _) in resolved.unselectable_providers() {
        constraints.remove(&addr);
    }
    if request.unused_entries.are_ignored() {
        // The tools' `providers lock` does not read the state.
        constraints.retain(|addr, _| !resolved.required().state_only.contains(addr));
    }

    constraints
}

fn plan<'r>(
    root: &'r ConfiguredRoot<'r>,
    resolved: ResolvedRoot,
    merge: Option<&'r Merge<'r>>,
    request: &LockRequest<'_>,
    reporter: &'r dyn Reporter,
) -> LockPlan<'r> {
    let write_mode = request.options.write_mode;
    let options = LockingSettings { command: LockingCommand::Lock, write_mode, reporter };

    let keep = ToleratedFailures::default();
    if !locks_everything(&resolved, merge.is_some(), request) {
        let has_named_provider = !resolved.constraints().is_empty();
        let unused = match request.unused_entries {
            UnusedEntries::RemoveIfSafe | UnusedEntries::Remove => UnusedEntries::Ignore,
            ignored @ (UnusedEntries::Ignore | UnusedEntries::KeepForBothTools) => ignored,
        };
        let plan = LockPlan::new(root, resolved, unused, &keep, options);
        if has_named_provider && let Some(error) = plan.state.resolved.blocked_move_error() {
            plan.state.fail(error);
        }
        return plan.only_selected_providers();
    }

    let mut errors = unlocked_provider_errors(root, &resolved);
    if request.options.is_check {
        errors.extend(resolved.unlocked_downloads());
    }

    let mut plan = match merge {
        Some(merge) => merge.plan(resolved, request.unused_entries, options),
        None => LockPlan::new(root, resolved, request.unused_entries, &keep, options),
    };
    plan.state.adds_comments = !request.options.is_check;
    for error in errors {
        plan.state.fail(error);
    }
    plan
}

/// The errors for the providers that only the tool can lock, or move to the other tool.
pub fn unlocked_provider_errors(
    root: &ConfiguredRoot<'_>,
    resolved: &ResolvedRoot,
) -> Vec<Diagnostic> {
    if let Some(error) =
        resolved.blocked_move_error().or_else(|| check_unit_is_locked(root, resolved))
    {
        return vec![error];
    }

    let unselectable = resolved.unselectable_providers();
    if unselectable.is_empty() {
        return resolved.unlocked_providers();
    }

    let errors = unselectable.into_iter().map(|(addr, cause)| {
        // A requirement without a value has failed already, with advice on how to supply one.
        if resolved.required().failures.contains(&cause) {
            return cause;
        }

        let name = addr.for_display(resolved.tool());
        let hint =
            hint!("if that part has no constraints on it, run ", Suggestion::lock_only(vec![name]));
        let hint = resolved.required().can_lock_by_address().then_some(hint);
        unlocked_provider_error(Some(&addr), cause).with_hints(hint)
    });
    errors.collect()
}

/// The error for a unit with unresolved parts whose providers are not all locked. Such a part may
/// reject the version that would be selected, and `init` would then fail.
fn check_unit_is_locked(root: &ConfiguredRoot<'_>, resolved: &ResolvedRoot) -> Option<Diagnostic> {
    let required = resolved.required();

    // Most hooks change no requirement, so they do not keep a unit from getting its first entries.
    let is_partly_read = required.unresolved.has_modules()
        || required.unresolved.unit_parts.iter().any(|part| !part.is_hook());
    if !root.module.is_unit()
        || !is_partly_read
        || resolved.scope() == DependencyScope::Modules
        || resolved.errors().next().is_some()
    {
        return None;
    }

    let addrs = resolved.constraints().keys();
    let unlocked = addrs.filter(|addr| resolved.locks().provider_version(addr).is_none());
    let unlocked: Vec<_> = unlocked.map(|addr| addr.for_display(resolved.tool())).collect();

    let has_locks = root.module.lock_files.providers.exists() || !resolved.constraints().is_empty();
    if has_locks && unlocked.is_empty() {
        return None;
    }

    Some(unlocked_unit_error(&required.unresolved.unit_parts, &unlocked))
}

fn calls(resolved: &ResolvedRoot, name: &ModuleSelector) -> bool {
    resolved.calls().iter().any(|(key, called)| name.matches(key, called.call.source.id().as_str()))
}

/// Fails the first root module if none has a provider or module that the user named, since the
/// name is probably misspelled.
fn reject_unknown_names(
    results: &mut [Result<ResolvedRoot, Diagnostic>],
    request: &LockRequest<'_>,
) {
    let readable = || results.iter().flatten();
    if readable().any(|root| root.failed_calls().next().is_some()) {
        // The module that has failed may require the named dependency.
        return;
    }

    let provider = (request.only_providers.iter())
        .find(|addr| !readable().any(|root| root.constraints().contains_key(addr)));
    let module = request.only_modules.iter().find(|name| !readable().any(|root| calls(root, name)));

    let similar = provider.and_then(|named| {
        let mut required = readable().flat_map(|root| root.constraints().keys());
        required.find(|addr| addr.ty() == named.ty()).cloned()
    });

    if let Some(name) = provider.map(ToString::to_string).or(module.map(ToString::to_string))
        && let Some(first @ Ok(_)) = results.first_mut()
    {
        let message = format!("the configuration does not require `{name}`");
        let hint = match similar {
            Some(similar) => hint!("did you mean `{similar}`?"),
            None => {
                hint!("run ", Suggestion::lock(), " without addresses to lock all that is required")
            }
        };
        *first = Err(ErrorKind::NotFound.error(message).hint(hint));
    }
}
