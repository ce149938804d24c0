//! Replaces Terragrunt's default program with the project's tool, or else keeps it from running a
//! unit that is meant for the other tool.
//!
//! Terragrunt runs `tofu` wherever that is installed. That is no request for a move, unlike a tool
//! that the user runs or names.

use provender_configuration::{
    RootModule, ToolChoice, ToolChoiceOrigin, UnitDownload, has_unit_file,
};
use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, shell};
use provender_foundation::task::parallel_map;
use provender_packages::context::RunContext;
use provender_packages::report::WarningMode;
use provender_project::{
    LoadedLocks, installed_requirements, read_locks_leniently, refuse_detected_tool,
};
use provender_settings::environment;

use crate::files::ToolSearchPath;
use crate::program::file_name;
use crate::terragrunt::{TerragruntRun, predict_download};
use crate::tool_call::ToolCall;
use crate::working_dir::{LoadedUnit, WorkingDir, plain_root};

/// Whether all units of `run` are meant for Terraform, while Terragrunt would choose `tofu`. Blocks
/// the thread.
pub(super) fn needs_tool_variable(context: &RunContext<'_>, run: &TerragruntRun) -> bool {
    let environment = context.environment;
    let search_path = ToolSearchPath::new(environment);
    let is_installed = |tool: Tool| search_path.find(file_name(tool)).is_some();
    let names_tool = run.options.get("tf-path", environment).is_some();
    if names_tool || !Tool::ALL.into_iter().all(is_installed) {
        return false;
    }

    // The start stands in for the units that a stack has yet to generate.
    let mut dirs = run.dirs();
    if dirs.len() > 1 {
        dirs.retain(|dir| has_unit_file(dir));
    }

    let is_for_terraform = dirs.iter().all(|dir| {
        let choice = context.settings.tool_for(dir);
        choice.is_ok_and(|choice| choice.is_named() && choice.tool == Tool::Terraform)
    });
    is_for_terraform
        && !parallel_map(&dirs, |dir| may_choose_other_program(&predict_download(dir, environment)))
            .contains(&true)
}

/// Whether a unit's `terraform_binary`, which `TG_TF_PATH` overrides, may not be `terraform`.
fn may_choose_other_program(download: &UnitDownload) -> bool {
    download.may_set_program && download.program.as_deref() != Some(Tool::Terraform.name())
}

/// Fails if `exec` has overridden the tool that `unit` chooses. Also fails if only Terragrunt has
/// chosen the tool, while the other one is named, or `call` would replace its entries in the lock
/// file of `unit`. Blocks the thread.
pub(super) fn refuse_guessed_tool(
    context: &RunContext<'_>,
    call: &ToolCall,
    dir: &WorkingDir,
    unit: &LoadedUnit,
) -> Result<(), Diagnostic> {
    // `exec` cannot see dependencies and the units of a new stack in advance.
    let invocation = &dir.invocation;
    let is_set_by_exec = invocation.replaced.contains(environment::TG_TF_PATH);
    if is_set_by_exec && may_choose_other_program(&unit.download) {
        let message = format!(
            "the project's tool is `terraform`, but the unit `{}` may set another `terraform_binary`",
            unit.root.dir.user_display()
        );
        let hint =
            "run Terragrunt for that unit alone, or set `TG_TF_PATH` to the tool for all units";
        return Err(ErrorKind::Usage.error(message).hint(hint));
    }

    let tool = context.tool;
    let named = invocation.tool.as_ref().and_then(|name| name.parse().ok());
    let named = named.or(context.project.tool().map(|(tool, _)| tool));
    let is_chosen = !dir.is_for_terragrunt()
        || invocation.terragrunt.get("tf-path", context.environment).is_some()
        || named == Some(tool)
        || unit.download.program.is_some();
    if is_chosen || !has_unit_file(&dir.path) {
        return Ok(());
    }

    let other = tool.other();
    let [set_other, set_own] = [other, tool].map(|tool| shell::variable("TG_TF_PATH", tool));
    if call.writes_lock_file() && would_move(context, dir, &unit.root) {
        let message = format!(
            "`{}` has entries for `{other}`, but Terragrunt runs `{tool}` by default",
            unit.root.lock_files.providers.current.user_display()
        );
        return Err(ErrorKind::Difference
            .error(message)
            .hint(format!("to keep them, set {set_other}"))
            .hint(format!("to move them, set {set_own}")));
    }

    // Even without providers, the tool would rewrite the state. A hook names its own program.
    let is_in_hook = context.environment.get(environment::TG_CTX_HOOK_NAME).is_some();
    if named.is_none() || is_set_by_exec || is_in_hook {
        return Ok(());
    }

    let message =
        format!("the project's tool is `{other}`, but Terragrunt runs `{tool}` by default");
    let hint = format!("run Terragrunt for this unit alone, or set {set_other} for all units");
    Err(ErrorKind::Usage.error(message).hint(hint))
}

/// Only the dependency lock file counts, because a shim never writes the module lock.
fn would_move(context: &RunContext<'_>, dir: &WorkingDir, unit: &RootModule) -> bool {
    let guess = ToolChoice { chosen_by: ToolChoiceOrigin::Hints, ..context.tool_choice() };
    let mut root = plain_root(context, &dir.path, guess);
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
