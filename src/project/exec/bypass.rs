//! Warns if a command of `exec` does not use the shims.

use std::path::Path;

use provender_settings::{Environment, environment};

use crate::exec::files::has_shims;
use crate::exec::program::ToolProgram;

/// The variables that tell other programs where the tool is.
const TOOL_VARIABLES: [&str; 3] = [
    environment::TG_TF_PATH,
    environment::TERRAGRUNT_TFPATH,
    environment::ATMOS_COMPONENTS_TERRAFORM_COMMAND,
];

/// Warns about each variable that has the path of a real tool, and returns whether there is one.
/// `dir` is where the command runs.
pub(super) fn warn_about_tool_variables(environment: &Environment, dir: &Path) -> bool {
    let mut has_warned = false;

    for name in TOOL_VARIABLES {
        let program = environment.non_empty(name).map(Path::new);
        if let Some(tool) = program.and_then(|program| tool_without_shim(program, dir)) {
            tracing::warn!(
                "`{name}` bypasses the shims, so the cache, the mirror, the module lock and the \
                 release policy do not apply; set `{name}={tool}`, and put its directory on `PATH`"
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

/// Warns that the command has ended without calling a shim.
pub(super) fn warn_about_unused_shims() {
    tracing::warn!(
        "the command did not run `terraform` or `tofu` through a shim, so the cache, the mirror, \
         the module lock and the release policy did not apply; start a version manager first, as \
         in `mise exec -- provender exec -- COMMAND`, or replace the tool's path with one from \
         `provender exec --shims DIR`"
    );
}
