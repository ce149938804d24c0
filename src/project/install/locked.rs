//! `install --locked`: refuses a root module whose lock files `lock` would change.

use provender_foundation::diagnostic::{Diagnostic, Hint};
use provender_packages::report::{Reporter, Summary, outdated_lock_error, update_locks_hint};

use crate::resolve::{LockDiff, ResolvedRoot, UnusedEntries, contradiction_error, lock_again};
use crate::roots::ConfiguredRoot;

/// Fails unless the diff of `resolved` is empty, which needs no request. `modules` are the results
/// for its modules, in which the calls that are not locked have failed already.
pub(super) fn ensure_locks_current(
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
