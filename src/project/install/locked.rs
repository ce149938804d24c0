//! `install --locked`: refuses a root module whose lock files `lock` would change.

use provender_configuration::lockfile::LOCK_FILE_NAME;
use provender_foundation::diagnostic::{Diagnostic, ExitCode, Hint, hint};
use provender_packages::module::module_lock_differs;
use provender_packages::report::{Reporter, Summary};

use crate::resolve::{LockDiff, ProviderChange, ResolvedRoot, UnusedEntries, lock_again_hint};
use crate::roots::RootContext;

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
    diff.keep_overridden_calls(resolved, reporter);
    diff.providers.retain(|(addr, _)| !root.dev_overrides.contains_key(addr));

    // If a module has failed, its error is more useful than one about a leftover lock entry.
    if !diff.modules.is_empty() && modules.exit_code().is_none() {
        let hint = hint!("run ", ["lock"], ", then commit the file");
        return Err(module_lock_differs(&diff.describe_modules()).hint(hint));
    }

    if !diff.providers.is_empty() {
        let changes = diff.describe_providers().join("; ");
        let message =
            format!("the lock file `{LOCK_FILE_NAME}` does not match the configuration: {changes}");
        return Err(ExitCode::Difference.error(message).hint(lock_hint(&diff, resolved)));
    }

    diff.note_kept_providers(reporter);
    Ok(())
}

/// The command that makes the changes of `diff`.
fn lock_hint(diff: &LockDiff, resolved: &ResolvedRoot) -> Hint {
    let mut lowered = Vec::new();
    for (addr, change) in &diff.providers {
        if let ProviderChange::Rejected { locked, constraints } = change
            && !constraints.allows_newer_than(locked)
        {
            lowered.push(addr.for_display(resolved.tool()));
        }
    }

    if lowered.is_empty() {
        return hint!(
            "run ",
            ["lock"],
            ", with `--platform` if several are locked, then commit the lock files"
        );
    }
    lock_again_hint(lowered).text(", then commit the lock file")
}
