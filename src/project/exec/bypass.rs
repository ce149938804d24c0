//! Warns if a command of `exec` does not use the shims.

use std::ffi::OsString;
use std::iter;
use std::path::Path;
use std::process::ExitStatus;

use provender_foundation::diagnostic::shell;
use provender_settings::{Environment, environment};

use crate::exec::command::ExecRequest;
use crate::exec::files::has_shims;
use crate::exec::program::ToolProgram;

/// The variables that tell other programs where the tool is.
const TOOL_VARIABLES: [&str; 3] = [
    environment::TG_TF_PATH,
    environment::TERRAGRUNT_TFPATH,
    environment::ATMOS_COMPONENTS_TERRAFORM_COMMAND,
];

const VERSION_MANAGER_ADVICE: &str =
    "start a version manager first, as in `mise exec -- provender exec -- COMMAND`";

/// Warns about each variable that has the path of a real tool, and returns whether there is one.
/// `dir` is where the command runs.
pub(super) fn warn_about_tool_variables(environment: &Environment, dir: &Path) -> bool {
    let mut has_warned = false;

    for name in TOOL_VARIABLES {
        let program = environment.non_empty(name).map(Path::new);
        if let Some(tool) = program.and_then(|program| tool_without_shim(program, dir)) {
            let assignment = shell::variable(name, tool);
            tracing::warn!(
                "`{name}` bypasses the shims, so the cache, the mirror, the module lock and the \
                 release policy do not apply; set {assignment}, and put its directory on `PATH`"
            );
            has_warned = true;
        }
    }

    has_warned
}

/// The tool that `program` names by its path. Any other program may be a wrapper that finds a shim.
fn tool_without_shim(program: &Path, dir: &Path) -> Option<ToolProgram> {
    let parent = program.parent()?;
    if parent.as_os_str().is_empty() || has_shims(&dir.join(parent)) {
        return None;
    }

    ToolProgram::parse(program)
}

/// The advice for a command that names a real tool by its path, as its program or in an argument.
pub(super) fn tool_path_advice(request: &ExecRequest<'_>, dir: &Path) -> Option<String> {
    let mut words = iter::once(request.program).chain(request.args.iter().map(OsString::as_os_str));

    words.find_map(|word| {
        let path = word.to_str()?.rsplit('=').next()?;
        let tool = tool_without_shim(Path::new(path), dir)?;
        let advice = format!("write `{tool}` instead of `{path}`, and put its directory on `PATH`");
        dir.join(path).is_file().then_some(advice)
    })
}

/// Warns that no tool is on `PATH`. `advice` is that of [`tool_path_advice`].
pub(super) fn warn_about_missing_shims(advice: Option<&str>) {
    let advice = advice.unwrap_or(VERSION_MANAGER_ADVICE);
    tracing::warn!("neither `terraform` nor `tofu` is on `PATH`, so there are no shims; {advice}");
}

/// Warns that the command has ended without calling a shim. `advice` is that of
/// [`tool_path_advice`].
pub(super) fn warn_about_unused_shims(status: ExitStatus, advice: Option<&str>) {
    let effect = "the cache, the mirror, the module lock and the release policy did not apply";
    let bypass =
        format!("the command did not run `terraform` or `tofu` through a shim, so {effect}");

    match advice {
        Some(advice) => tracing::warn!("{bypass}; {advice}"),
        None if status.success() => tracing::warn!(
            "{bypass}; {VERSION_MANAGER_ADVICE}, or replace the tool's path with one from \
             `provender exec --shims DIR`"
        ),
        // The command may not have got as far as the tool, and its own error says why.
        None => tracing::warn!(
            "the command failed without running `terraform` or `tofu` through a shim, so {effect}"
        ),
    }
}
