//! Keeps Terragrunt's default program from moving the lock file of a unit to the other tool.
//!
//! Terragrunt runs `tofu` wherever that is installed. That is no request for a move, unlike a tool
//! that the user runs or names.

use provender_configuration::{
    RootModule, RootModuleKind, ToolChoice, ToolChoiceOrigin, UnitEnvironment, has_unit_file,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, shell};
use provender_packages::context::RunContext;
use provender_packages::report::WarningMode;
use provender_project::{
    LoadedLocks, installed_requirements, read_locks_leniently, refuse_detected_tool,
};

use crate::tool_call::ToolCall;
use crate::working_dir::WorkingDir;

/// Fails if `call` would replace the other tool's entries in the lock file of `unit`, and only
/// Terragrunt has chosen the tool. Blocks the thread.
pub(super) fn refuse_guessed_tool(
    context: &RunContext<'_>,
    call: &ToolCall,
    dir: &WorkingDir,
    unit: &RootModule,
) -> Result<(), Diagnostic> {
    if !call.writes_lock_file()
        || !has_unit_file(&dir.path)
        || is_tool_named(context, dir, unit)
        || !would_move(context, dir, unit)
    {
        return Ok(());
    }

    let tool = context.tool;
    let other = tool.other();
    let message = format!(
        "`{}` has entries for `{other}`, but Terragrunt runs `{tool}` by default",
        unit.lock_files.providers.current.user_display()
    );
    Err(ErrorKind::Difference
        .error(message)
        .hint(format!("to keep them, set {}", shell::variable("TG_TF_PATH", other)))
        .hint(format!("to move them, set {}", shell::variable("TG_TF_PATH", tool))))
}

fn is_tool_named(context: &RunContext<'_>, dir: &WorkingDir, unit: &RootModule) -> bool {
    let invocation = &dir.invocation;
    let configured = invocation.named_tool().or(context.project.tool().map(|(tool, _)| tool));
    let variables = UnitEnvironment::unrestricted(context.environment);

    !dir.is_for_terragrunt()
        || invocation.terragrunt.names_tool(context.environment)
        || configured == Some(context.tool)
        || unit.predict_download(&variables).program.is_some()
}

/// Only the dependency lock file counts, because a shim never writes the module lock.
fn would_move(context: &RunContext<'_>, dir: &WorkingDir, unit: &RootModule) -> bool {
    let guess = ToolChoice { chosen_by: ToolChoiceOrigin::Hints, ..context.tool_choice() };
    let mut root = context.root_module(dir.path.clone(), guess);
    root.kind = RootModuleKind::Plain;
    root.lock_files = unit.lock_files.clone();

    // The installation itself reports a lock file or a configuration that is invalid.
    let on_disk = read_locks_leniently(unit).unwrap_or_default();
    let locks = LoadedLocks { on_disk, ..LoadedLocks::default() };
    let is_refused = |required| refuse_detected_tool(&root, &locks, required).is_err();

    // The header decides, unless the file has none. Modules may not be installed yet.
    if locks.on_disk.header.is_some() {
        return is_refused(None);
    }
    let required = installed_requirements(&root, WarningMode::Hide).ok();
    is_refused(required.as_ref())
}
