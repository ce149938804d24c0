//! Applies the lock files of a Terragrunt unit to the directory in which the tool runs.

use std::path::Path;

use provender_configuration::lockfile::LOCK_FILE_NAME;
use provender_configuration::{RootModule, UnitSource, has_unit_file};
use provender_foundation::diagnostic::{Diagnostic, Suggestion, UserDisplay, hint};
use provender_foundation::fs;
use provender_packages::context::RunContext;
use provender_packages::report::{WarningMode, WriteMode};
use provender_settings::home_dir;

use crate::exec::gate::ShimCheck;
use crate::exec::tool_call::{ToolCall, ToolCommand};
use crate::exec::unit_source::check_unit_source;
use crate::exec::working_dir::WorkingDir;
use crate::roots::{SearchMode, check_generating_stacks, copy_lock_file, locate_lock_files};

/// The unit that `dir` belongs to, if any, with the locations of its lock files.
pub(super) async fn find_unit(context: &RunContext<'_>, dir: &WorkingDir) -> Option<RootModule> {
    let unit_dir = dir.unit.as_ref()?;

    let mut unit = context.root_module(unit_dir.clone(), context.tool_choice());
    if let Some(top) = &dir.exec_dir {
        unit = unit.with_search_root(top, home_dir(context.environment).as_deref());
    }
    locate_lock_files(context, [&mut unit]).await;
    Some(unit)
}

/// Prepares `dir`, which belongs to `unit`, for `call`.
///
/// Fails if the tool must not start.
pub(super) async fn prepare_unit(
    context: &RunContext<'_>,
    call: &ToolCall,
    dir: &WorkingDir,
    unit: &RootModule,
) -> Result<(), Diagnostic> {
    check_generating_stacks(context, std::slice::from_ref(&unit.dir), SearchMode::Lenient)?;

    // Terragrunt runs `init` before the other commands, so only `init` suggests locking a source.
    let warnings =
        if call.command == ToolCommand::Run { WarningMode::Hide } else { WarningMode::Show };
    if let Some(downloaded) = &dir.downloaded {
        let add_hint = |error: Diagnostic| match call.check_mode {
            ShimCheck::SavedPlan => error.hint("then make the plan again"),
            ShimCheck::Full => error,
        };
        check_unit_source(context, unit, downloaded, &dir.path, call.check_mode, warnings)
            .await
            .map_err(add_hint)?;
    }

    // A hook may run the tool in another directory of the download.
    if !has_unit_file(&dir.path) {
        return Ok(());
    }
    if dir.downloaded.is_some() {
        unit.record_working_copy(&dir.path);
    }

    let file = &unit.lock_files.providers;
    let destination = dir.path.join(LOCK_FILE_NAME);
    let sync = LockFileSync::for_unit(unit, dir);
    let is_stale = match sync {
        LockFileSync::Always => true,
        LockFileSync::IfNewer => is_newer(&file.current, &destination),
        LockFileSync::Never => false,
    };
    if is_stale {
        copy_lock_file(unit, file, &destination, WriteMode::Write, |note| context.note(&note))?;
    }

    if sync == LockFileSync::Always && call.command == ToolCommand::Init && call.upgrades() {
        let path = file.current.user_display();
        hint!(
            "the next run goes by `{path}` again; to upgrade that, run ",
            Suggestion::lock_newest()
        )
        .warn();
    }

    Ok(())
}

/// When the shim copies a unit's provider lock file to the directory in which the tool runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LockFileSync {
    /// The file is outside of the unit, as for a stack, so Terragrunt does not know it.
    Always,
    /// The unit is its own source. Terragrunt 1.x then keeps the working copy if only the lock file
    /// has changed, and its `init` would put the old file back into the unit.
    ///
    /// A newer file in the working copy stays. A hook has written it, or `init` has, with
    /// `copy_terraform_lock_file = false`.
    IfNewer,
    /// Terragrunt copies the file for each run, the tool runs in the unit, or there is no file.
    Never,
}

impl LockFileSync {
    /// The rule for `dir`, which belongs to `unit`. Blocks the thread.
    pub(super) fn for_unit(unit: &RootModule, dir: &WorkingDir) -> Self {
        let file = &unit.lock_files.providers;

        if !file.exists() {
            Self::Never
        } else if file.copy.is_some() {
            Self::Always
        } else if dir.downloaded.is_some() && is_own_source(unit) {
            Self::IfNewer
        } else {
            Self::Never
        }
    }
}

/// Whether the unit has no source, or names its own directory, which must be canonical. A source
/// that cannot be evaluated counts, too, because it may be either.
fn is_own_source(unit: &RootModule) -> bool {
    match unit.read_unit().ok().flatten().map(|unit| unit.source) {
        Some(UnitSource::None | UnitSource::Unknown) => true,
        Some(UnitSource::Local { package, subdir }) => {
            fs::normalize_path(&package.join(subdir)) == unit.dir
        }
        Some(UnitSource::Package { .. }) | None => false,
    }
}

/// Whether `file` was modified after `other`. A missing file is older than any other.
fn is_newer(file: &Path, other: &Path) -> bool {
    fs::modified_time(file) > fs::modified_time(other)
}
