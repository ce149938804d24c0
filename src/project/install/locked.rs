//! `install --locked`: refuses a root module whose lock files `lock` would change.

use provender_foundation::diagnostic::{Diagnostic, Hint, ReasonKind};
use provender_packages::cache::PackageCache;
use provender_packages::report::{
    Reporter, SilentReporter, Summary, outdated_lock_error, update_locks_hint,
};

use crate::install::modules::RootModules;
use crate::install::request::InstallRequest;
use crate::resolve::{
    LockDiff, ModuleFiles, Pins, ResolveOptions, ResolvedRoot, Resolver, UnusedEntries,
    contradiction_error, lock_again,
};
use crate::roots::{DependencyScope, RootContext};

/// Fails unless the diff of `resolved` is empty, which needs no request. `modules` are the results
/// for its modules, in which the calls that are not locked have failed already.
pub(super) fn ensure_locks_current(
    root: &RootContext<'_>,
    resolved: &ResolvedRoot,
    modules: &Summary,
    unused: UnusedEntries,
    reporter: &dyn Reporter,
) -> Result<(), Diagnostic> {
    let mut diff = LockDiff::new(resolved, unused);
    diff.keep_and_note_overridden_calls(resolved, reporter);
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
    let hints = Hint::merge(hints.into_iter().map(|hint| (hint, None)));
    outdated_lock_error(message, facts).with_hints(hints)
}

fn repair_hint(diff: &LockDiff) -> Hint {
    let needs_downgrade = diff.providers.iter().any(|(_, change)| change.needs_downgrade());
    update_locks_hint(diff.repair_command(lock_again(needs_downgrade)))
}

/// Completes the errors of calls that are not locked with their effect on the locked providers, so
/// that one command repairs everything. Reads their packages as `lock` does, and installs none.
pub(super) async fn explain_unlocked_calls(
    roots: &[&RootContext<'_>],
    results: &mut [Result<RootModules, Diagnostic>],
    request: &InstallRequest<'_>,
    cache: Option<&PackageCache>,
) {
    if request.scope == DependencyScope::Modules || request.unused_entries == UnusedEntries::Ignore
    {
        return;
    }

    let pins = Pins::default();
    let mut refused = Vec::new();
    let mut errors = Vec::new();
    for (root, result) in roots.iter().zip(results) {
        let Ok(RootModules { locks, installed: Some(modules), .. }) = result else { continue };
        let mut failed = modules.outcomes.iter_mut().filter_map(|module| module.error.as_mut());

        if !locks.on_disk.providers.is_empty()
            && let Some(error) = failed.find(|error| error.is_outdated_lock())
        {
            refused.push((*root, &pins));
            errors.push(error);
        }
    }
    if refused.is_empty() {
        return;
    }

    let options = ResolveOptions {
        verb: "read",
        scope: request.scope,
        files: ModuleFiles::Packages,
        cache,
        reporter: &SilentReporter,
        jobs: request.jobs,
        temp_dir: &request.temp_dir,
    };
    let results = Resolver::new(&request.roots, options).resolve_modules(&refused).await;

    for (error, result) in errors.into_iter().zip(results) {
        match result {
            Ok(resolved) => add_provider_changes(error, &resolved, request.unused_entries),
            Err(cause) => tracing::info!("cannot read the modules that are not locked: {cause}"),
        }
    }
}

fn add_provider_changes(error: &mut Diagnostic, resolved: &ResolvedRoot, unused: UnusedEntries) {
    let diff = LockDiff::new(resolved, unused);
    let facts = error.reason().into_iter().flat_map(|reason| reason.facts.clone());
    let reason = ReasonKind::OutdatedLocks.with(facts.chain(diff.provider_facts(resolved)));

    *error = error.clone().with_reason(reason).map_hints(|_| repair_hint(&diff));
}
