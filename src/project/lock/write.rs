//! Writes or compares one lock file of a root module, unless the file of a unit's source will do.
//!
//! If a package is not available, the module lock does not change. The entries of calls that were
//! not read stay.

use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::lockfile::{
    LockFilePath, LockOwner, MODULE_LOCK_NAME, ModuleLock, commented_lock_text,
};
use provender_configuration::{RootModule, STACK_LOCKS_DIR};
use provender_foundation::address::CallKey;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ReasonDetail, UserDisplay};
use provender_foundation::hcl::{MAX_CONFIG_BYTES, MAX_HCL_BYTES};
use provender_foundation::task::run_blocking;
use provender_packages::module::read_module_lock;
use provender_packages::report::{
    Action, ModuleOutcome, Reporter, Summary, WriteMode, outdated_lock_error,
};

use crate::resolve::{LockDiff, ModuleChange, ResolvedRoot};
use crate::roots::{LockingState, WriteOutcome, update_lock_file, write_if_changed};

/// Writes `text` to the root module's own file, or compares it. If the file that applies belongs to
/// the source of a unit, and `is_covered` finds all of the new locks in it, nothing changes.
pub(super) async fn write_lock_file(
    state: &LockingState<'_>,
    file: &LockFilePath,
    text: String,
    is_covered: impl FnOnce(&RootModule) -> Result<bool, Diagnostic>,
    write_mode: WriteMode,
) -> Result<WriteOutcome, Diagnostic> {
    if let Some(source) = file.source_dir() {
        // The source has been written by now, and may differ from its merged text in memory.
        let mut root = state.root.module.clone();
        if state.is_merge && write_mode == WriteMode::Write {
            root.repository = root.repository.with_overlay(BTreeMap::new());
        }

        // A unit shares the file of its source for as long as that covers its requirements.
        if is_covered(&root)? {
            return Ok(WriteOutcome::Unchanged);
        }
        if write_mode == WriteMode::DryRun {
            return Ok(WriteOutcome::WouldChange);
        }

        // Git ignores the unit's own file, so a lock written there would reach nobody else. Only
        // the source's file can fix this.
        if file.owner == LockOwner::OnlySource {
            let message = format!(
                "the unit uses `{}`, because git ignores its own lock file",
                file.current.user_display()
            );
            let hint = format!("run the same command in `{}`", source.user_display());
            return Err(ErrorKind::Difference.error(message).hint(hint));
        }
    }

    let path = file.own.clone();
    let is_new = !path.unchecked().exists();
    let adds_comments = state.adds_comments && path.unchecked().ends_with(MODULE_LOCK_NAME);
    let write = move || {
        let outcome = update_lock_file(&path, &text, write_mode)?;
        let lacks_comments = adds_comments && matches!(outcome, WriteOutcome::Unchanged);
        let commented = lacks_comments.then(|| commented_lock_text(path.unchecked(), &text));
        commented.flatten().map_or(Ok(outcome), |text| write_if_changed(&path, &text, write_mode))
    };
    let outcome = run_blocking(write).await?;

    // Generated units keep their lock files in a directory that the user may not expect, so name it
    // when a file is created there.
    let is_in_stack = file.own.unchecked().starts_with(file.own.root().join(STACK_LOCKS_DIR));
    if is_new && is_in_stack && outcome == WriteOutcome::Written {
        state.options.reporter.note(&format!(
            "note: the lock files of generated units are in `{STACK_LOCKS_DIR}`, beside the stack file; commit that directory"
        ));
    }
    Ok(outcome)
}

/// Applies the changes of `diff` to the module lock. Returns the results for the calls that have
/// not failed.
pub(crate) async fn apply_module_changes(
    state: &LockingState<'_>,
    diff: &LockDiff,
    failed_calls: &BTreeSet<CallKey>,
    write_mode: WriteMode,
) -> Summary {
    let resolved = &state.resolved;
    let old = resolved.locks().modules.as_ref();
    let new = diff.apply_to_modules(old);

    note_unknown_sources(resolved, &new, state.options.reporter);

    let mut summary = Summary::default();
    let mut is_written_by_source = false;
    if failed_calls.is_empty() && (old.is_some() || !new.calls.is_empty()) {
        match write_module_lock(state, diff, &new, write_mode).await {
            Ok(WriteOutcome::Written) => summary.written_lock_files.push(MODULE_LOCK_NAME),
            Ok(WriteOutcome::Unchanged) => is_written_by_source = resolved.locks().shares_modules,
            Ok(WriteOutcome::WouldChange) => {}
            Err(error) => summary.failures.push(error),
        }
    }

    let mut outcomes = BTreeMap::new();
    for (key, entry) in &new.calls {
        if !failed_calls.contains(key) {
            outcomes.insert(key, ModuleOutcome::for_entry(key, entry, Action::Kept));
        }
    }

    let is_skipped = write_mode == WriteMode::Write && summary.written_lock_files.is_empty();

    // If a unit shares the module lock of its local source, that source reports the changes.
    let changes = if is_written_by_source { &[][..] } else { &diff.modules };
    for (key, change) in changes {
        let action = if is_skipped { Action::Skipped } else { change_action(change, write_mode) };
        let outcome =
            ModuleOutcome { root: state.root.name.clone(), ..change.outcome(key, action) };

        if !is_skipped {
            state.options.reporter.on_module_change(&outcome);
        }
        outcomes.insert(key, outcome);
    }

    Summary { modules: outcomes.into_values().collect(), ..summary }
}

/// Names the calls that stay in `lock` because their sources cannot be computed.
fn note_unknown_sources(resolved: &ResolvedRoot, lock: &ModuleLock, reporter: &dyn Reporter) {
    for key in resolved.required().unresolved.calls.iter().map(String::as_str) {
        if lock.calls.contains_key(key) && !resolved.calls().contains_key(key) {
            let text =
                format!("the locks of module `{key}` and of the modules that it calls are kept");
            let for_all = "the locks of modules whose source cannot be computed are kept";
            reporter.note_in_root(&text.into(), Some(for_all));
        }
    }
}

/// Writes the module lock. A dry run records how it would change.
async fn write_module_lock(
    state: &LockingState<'_>,
    diff: &LockDiff,
    new: &ModuleLock,
    write_mode: WriteMode,
) -> Result<WriteOutcome, Diagnostic> {
    let is_covered = |root: &RootModule| {
        let of_source = read_module_lock(root)?.unwrap_or_default().calls;
        Ok(new.calls.iter().all(|(key, entry)| of_source.get(key) == Some(entry)))
    };

    let file = &state.root.module.lock_files.modules;
    let outcome = write_lock_file(state, file, readable_text(new)?, is_covered, write_mode).await?;
    if outcome != WriteOutcome::WouldChange {
        return Ok(outcome);
    }

    let mut changes = diff.describe_modules();
    let mut facts = diff.module_facts(&state.resolved);
    if changes.is_empty() {
        let problem = match file.own.unchecked().exists() {
            false => "does not exist",
            true if state.is_merge => "has a merge conflict",
            true if file.current == file.own.unchecked() => "lacks the version on a call's line",
            true => "has other entries",
        };
        changes.push(format!("it {problem}"));
        facts.push(ReasonDetail::new(format!("`{MODULE_LOCK_NAME}`"), problem));
    }

    let message =
        format!("the module lock `{MODULE_LOCK_NAME}` would change: {}", changes.join("; "));
    state.add_difference(outdated_lock_error(message, facts));
    Ok(outcome)
}

/// The text of `lock`. Fails if it is beyond the limits of its reader, which no small one is.
fn readable_text(lock: &ModuleLock) -> Result<String, Diagnostic> {
    let text = lock.render();
    let size = text.len() as u64;

    if size > MAX_CONFIG_BYTES || (size > MAX_HCL_BYTES && ModuleLock::parse(&text).is_err()) {
        let message = format!("{} calls are too many for one module lock", lock.calls.len());
        return Err(ErrorKind::Local.error(message).hint("split the root module"));
    }
    Ok(text)
}

pub(crate) fn change_action(change: &ModuleChange, write_mode: WriteMode) -> Action {
    match (matches!(change, ModuleChange::Remove(_)), write_mode) {
        (false, WriteMode::Write) => Action::Locked,
        (false, WriteMode::DryRun) => Action::WouldLock,
        (true, WriteMode::Write) => Action::Removed,
        (true, WriteMode::DryRun) => Action::WouldRemove,
    }
}
