//! Writes one lock file of a root module, unless the file of a unit's source will do.

use provender_configuration::STACK_LOCKS_DIR;
use provender_configuration::lockfile::{LockFilePath, LockOwner};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::task::run_blocking;
use provender_packages::report::{Reporter, WriteMode};

use crate::roots::{WriteOutcome, update_lock_file};

/// Writes `text` to the root module's own file, or compares it. If the file that applies belongs to
/// the source of a unit, and `is_covered` finds all of the new locks in it, nothing changes.
pub(super) async fn write_lock_file(
    file: &LockFilePath,
    text: String,
    is_covered: impl FnOnce() -> Result<bool, Diagnostic>,
    write_mode: WriteMode,
    reporter: &dyn Reporter,
) -> Result<WriteOutcome, Diagnostic> {
    if let Some(source) = file.source_dir() {
        // A unit shares the file of its source for as long as that covers its requirements.
        if is_covered()? {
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
    let outcome = run_blocking(move || update_lock_file(&path, &text, write_mode)).await?;

    // Generated units keep their lock files in a directory that the user may not expect, so name it
    // when a file is created there.
    let is_in_stack = file.own.unchecked().starts_with(file.own.root().join(STACK_LOCKS_DIR));
    if is_new && is_in_stack && outcome == WriteOutcome::Written {
        reporter.note(&format!(
            "note: the lock files of generated units are in `{STACK_LOCKS_DIR}`, beside the stack file; commit that directory"
        ));
    }
    Ok(outcome)
}
