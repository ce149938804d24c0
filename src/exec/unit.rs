//! Applies the lock files of a Terragrunt unit to the directory in which the tool runs.

use provender_configuration::{RootModule, has_unit_file};
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::context::RunContext;
use provender_packages::report::WarningMode;
use provender_project::{SearchMode, check_generating_stacks, locate_lock_files};
use provender_settings::home_dir;

use crate::gate::ShimCheck;
use crate::lock_sync::sync_lock_file;
use crate::tool_call::{ToolCall, ToolCommand};
use crate::unit_source::check_unit_source;
use crate::working_dir::WorkingDir;

/// The unit that `dir` belongs to, if any, with the locations of its lock files.
pub(super) async fn find_unit(context: &RunContext<'_>, dir: &WorkingDir) -> Option<RootModule> {
    let unit_dir = dir.unit.as_ref()?;

    let mut unit = context.root_module(unit_dir.clone(), context.tool_choice());
    if let Some(top) = dir.invocation.dir() {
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
        check_unit_source(context, unit, downloaded, dir, call.check_mode, warnings)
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

    sync_lock_file(context, call, dir, unit)
}
