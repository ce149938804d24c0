//! Keeps the dependency lock file in a working copy equal to that of its unit, where Terragrunt
//! does not.

use provender_configuration::lockfile::LOCK_FILE_NAME;
use provender_configuration::{HookScope, UnitSource};
use provender_foundation::diagnostic::{Diagnostic, Suggestion, UserDisplay, hint, warning};
use provender_foundation::fs::{self, FileFingerprint};
use provender_packages::context::RunContext;
use provender_packages::report::WriteMode;
use provender_project::{CopyRecord, copy_lock_file, record_unit_copy};

use crate::tool_call::{ToolCall, ToolCommand};
use crate::unit::LoadedUnit;
use crate::working_dir::WorkingDir;

/// When the shim copies a unit's provider lock file to the directory in which the tool runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LockFileSync {
    /// The file is outside of the unit, as for a stack, so Terragrunt does not know it.
    Always,
    /// The unit is its own source. Terragrunt 1.x then keeps the working copy if only the lock file
    /// has changed, and its `init` would put the old file back into the unit.
    ///
    /// The file in the working copy stays if only that has changed. A hook has written it, or `init`
    /// has, with `copy_terraform_lock_file = false`.
    IfChanged,
    /// Terragrunt copies the file for each run, the tool runs in the unit, or there is no file.
    Never,
}

impl LockFileSync {
    /// The rule for `dir`, which belongs to `unit`. Blocks the thread.
    pub(super) fn for_unit(unit: &LoadedUnit, dir: &WorkingDir) -> Self {
        let file = &unit.root.lock_files.providers;

        if !file.exists() {
            Self::Never
        } else if file.copy.is_some() {
            Self::Always
        } else if dir.downloaded.is_some() && is_own_source(unit) {
            Self::IfChanged
        } else {
            Self::Never
        }
    }
}

/// Copies the lock file of `unit` to `dir` if the one there is stale. Blocks the thread.
///
/// Fails if the file cannot be read or written.
pub(super) fn sync_lock_file(
    context: &RunContext<'_>,
    call: &ToolCall,
    dir: &WorkingDir,
    unit: &LoadedUnit,
) -> Result<(), Diagnostic> {
    let file = &unit.root.lock_files.providers;
    let destination = dir.path.join(LOCK_FILE_NAME);
    let copy = || {
        copy_lock_file(&unit.root, file, &destination, WriteMode::Write, |note| context.note(&note))
            .map(drop)
    };

    match LockFileSync::for_unit(unit, dir) {
        LockFileSync::Never => Ok(()),
        LockFileSync::IfChanged => copy_if_changed(call, dir, unit, copy),
        LockFileSync::Always => {
            copy()?;
            if call.writes_lock_file() {
                // Terragrunt copies the result into the unit.
                record_unit_copy(&unit.root);
            }

            if call.command == ToolCommand::Init && call.upgrades() && !unit.root.is_partly_read() {
                let path = file.current.user_display();
                warning!("the next run goes by `{path}` again")
                    .hint(hint!("to upgrade that, run ", Suggestion::lock_newest()))
                    .warn();
            }
            Ok(())
        }
    }
}

/// Calls `copy`, unless only the file in the working copy has changed since the last call.
fn copy_if_changed(
    call: &ToolCall,
    dir: &WorkingDir,
    unit: &LoadedUnit,
    copy: impl Fn() -> Result<(), Diagnostic>,
) -> Result<(), Diagnostic> {
    // If nothing else writes the working copy's file, the unit has every change of it already.
    let download = &unit.download;
    let may_have_own_file = download.keeps_lock_file || download.hooks != HookScope::None;
    let Some(downloaded) = dir.downloaded.as_ref().filter(|_| may_have_own_file) else {
        return copy();
    };

    let original = &unit.root.lock_files.providers.current;
    let destination = dir.path.join(LOCK_FILE_NAME);
    let record = CopyRecord(downloaded.record_path("lock-file"));

    // Without a record, go by the time at which the unit's file has arrived on this disk. Unlike its
    // date, no archive can set that.
    let has_changed = record.has_changed(original).unwrap_or_else(|| {
        let times = |path| FileFingerprint::read(&fs::real_path(path).ok()?).ok();
        times(original).zip(times(&destination)).is_none_or(|(original, copy)| {
            original.changed_ns.max(original.mtime_ns) >= copy.mtime_ns
        })
    });
    if has_changed || !destination.exists() {
        copy()?;
    }

    if call.writes_lock_file() && !download.keeps_lock_file {
        // Terragrunt replaces the unit's file next, with one that is not known yet.
        record.remove();
    } else {
        record.write(original);
    }
    Ok(())
}

/// Whether the unit has no source, or names its own directory. A source that cannot be evaluated
/// counts, too, because it may be either.
fn is_own_source(unit: &LoadedUnit) -> bool {
    match unit.source() {
        Some(UnitSource::None | UnitSource::Unknown) => true,
        Some(UnitSource::Local { package, subdir }) => {
            fs::canonicalize(package.join(subdir)).ok() == fs::canonicalize(&unit.root.dir).ok()
        }
        Some(UnitSource::Package { .. }) | None => false,
    }
}
