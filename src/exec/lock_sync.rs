//! The dependency lock file in a working copy. The shim keeps it equal to that of the unit, where
//! Terragrunt does not. For a unit that has none, it checks the one that comes with a remote source.

use std::path::PathBuf;

use provender_configuration::lockfile::LOCK_FILE_NAME;
use provender_configuration::{HookScope, RootModule, UnitSource, has_unit_file};
use provender_foundation::diagnostic::{Diagnostic, Suggestion, UserDisplay, hint, warning};
use provender_foundation::fs::{self, DiskError, FileFingerprint};
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::gate::{Purpose, admit_provider};
use provender_packages::report::WriteMode;
use provender_project::{
    ConfigRequirements, CopyRecord, copy_lock_file, has_entry, read_locks_leniently,
    record_unit_copy, source_version_error, update_lock_file,
};

use crate::tool_call::{ToolCall, ToolCommand};
use crate::working_dir::{LoadedUnit, WorkingDir};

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
    let downloaded = match &dir.downloaded {
        Some(downloaded) if may_have_own_file => downloaded,
        _ => return copy(),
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

/// The name of a source's file while it is hidden from Terragrunt.
const HIDDEN_NAME: &str = ".terraform.lock.hcl.unchecked";

/// The lock file in a working copy that comes from the unit's remote source.
///
/// After `init` and `providers lock`, Terragrunt copies that file into the unit, even if the call
/// has failed. There its versions count as reviewed. So the shim hides the file until the next call
/// if it refuses the source, or if the file does not pass the release policy.
///
/// In every other case the file stays with all of its hashes, so that a later `init` without the
/// shim still refuses what the shim has refused (promise 3).
pub(super) struct WorkingCopyLockFile {
    path: PathBuf,
}

impl WorkingCopyLockFile {
    /// Finds the file that Terragrunt would copy into `unit` after `call`, and restores it if it is
    /// hidden. Blocks the thread.
    pub(super) fn restore(
        call: &ToolCall,
        dir: &WorkingDir,
        unit: &LoadedUnit,
    ) -> Result<Option<Self>, DiskError> {
        // Only a working copy in Terragrunt's download can have the lock file of a source.
        if dir.downloaded.is_none() || !has_unit_file(&dir.path) {
            return Ok(None);
        }

        let is_copied = call.writes_lock_file();

        // A new lock file replaces the hidden one. Otherwise the hidden file is restored only for
        // `init` and `providers lock`, which check it again before Terragrunt copies it.
        let path = dir.path.join(LOCK_FILE_NAME);
        let hidden = dir.path.join(HIDDEN_NAME);
        if hidden.is_file() && has_entry(&path) {
            std::fs::remove_file(&hidden).map_err(DiskError::wrap("remove", &hidden))?;
        } else if hidden.is_file() && is_copied {
            std::fs::rename(&hidden, &path).map_err(DiskError::wrap("restore", &path))?;
        }

        let is_from_source = has_entry(&path)
            && !unit.root.lock_files.providers.exists()
            && !unit.has_local_source();
        Ok((is_copied && is_from_source).then_some(Self { path }))
    }

    /// Keeps Terragrunt from copying the file. It is deleted if it cannot be renamed, as when the
    /// download has a directory of that name. Blocks the thread.
    pub(super) fn hide(&self) -> Result<(), DiskError> {
        tracing::warn!(
            "the lock file of the unit's source is set aside; until `init` succeeds through `exec`, a plain `init` here ignores its versions and hashes"
        );

        std::fs::rename(&self.path, self.path.with_file_name(HIDDEN_NAME))
            .or_else(|_| std::fs::remove_file(&self.path))
            .map_err(DiskError::wrap("remove", &self.path))
    }
}

/// Applies the release policy to the lock file of the working copy `root`. Drops the entries that
/// the policy rules out, and that nothing requires.
///
/// Fails if a version that may be required is ruled out or cannot be checked.
pub(super) async fn apply_release_policy<'r>(
    context: &RunContext<'_>,
    root: &RootModule,
    required: impl FnOnce() -> Result<&'r ConfigRequirements, &'r Diagnostic>,
) -> Result<(), Diagnostic> {
    if !context.may_block() {
        return Ok(());
    }

    let source = &*context.clients(FetchRules::INSTALL)?.source;
    let mut locks = read_locks_leniently(root)?;

    // An invalid configuration is an error only if the policy rules out one of the versions.
    let required = required();
    let unknown = ConfigRequirements::default();
    let usable = required.unwrap_or(&unknown).usable_locks(&locks, root);

    for (addr, lock) in &usable.providers {
        let cause = match admit_provider(source, addr, &lock.version, Purpose::Add).await {
            Ok(Ok(_)) => continue,
            Ok(Err(blocked)) => blocked.into(),
            Err(error) => error,
        };
        if required.map_err(Clone::clone)?.may_require(addr) {
            return Err(source_version_error(addr, &lock.version, cause));
        }

        // If a remote state needs the provider, the tool selects a version, which the audit checks.
        locks.providers.remove(addr);
    }

    // After a failed move, the entries are still the other tool's, and so is the header.
    let text = locks.render(locks.header.unwrap_or(root.tool));
    update_lock_file(&root.lock_files.providers.own, &text, WriteMode::Write)?;
    Ok(())
}
