//! Runs the user's command with the shims first on `PATH`.

use std::convert::Infallible;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Serialize;
use tempfile::{NamedTempFile, TempPath};

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs;
use provender_foundation::process::{current_program, replace_with, run_and_exit, user_command};
use provender_packages::context::{RunContext, resolve_mirror};
use provender_settings::{Environment, environment, user_data_dir};

use crate::exec::bypass::{
    tool_path_advice, warn_about_missing_shims, warn_about_tool_variables, warn_about_unused_shims,
};
use crate::exec::files::{ToolSearchPath, write_shims};
use crate::exec::invocation::Invocation;
use crate::exec::program::ToolProgram;

/// The command that `exec` runs.
pub struct ExecRequest<'a> {
    pub program: &'a OsStr,
    pub args: &'a [OsString],
    /// Our own command line up to `program`, which each shim parses again.
    pub options: &'a [OsString],
}

/// The result of `exec --shims`.
#[derive(Debug, Serialize)]
pub struct ShimFiles {
    /// An absolute path for each tool.
    pub shims: Vec<PathBuf>,
}

/// Writes the shims for both tools, and for their versions on `PATH`, into `dir`.
///
/// Fails if `dir` holds anything but shims or cannot be written, or if the path of this program is
/// unknown.
pub fn create_shims(dir: &Path, environment: &Environment) -> Result<ShimFiles, Diagnostic> {
    let mut tools = ToolSearchPath::new(environment).programs();
    tools.extend(Tool::ALL.map(ToolProgram::from));
    let files = write_shims(&current_program()?, dir, &Vec::from_iter(tools))?;

    Ok(ShimFiles { shims: files.iter().map(|file| fs::normalize_path(file)).collect() })
}

/// Runs the command with the shims first on `PATH`, and exits as it does.
///
/// Fails if the shims cannot be set up or the command cannot start. Never returns otherwise.
pub fn exec(context: &RunContext<'_>, request: &ExecRequest<'_>) -> Result<Infallible, Diagnostic> {
    Invocation::record_call(context.environment);

    let mut command = command_without_provider_cache(request);
    command.envs(absolute_variables(context));
    if context.dir != context.settings.working_dir {
        command.current_dir(&context.dir).env_remove(environment::PWD);
    }

    let advice = tool_path_advice(request, &context.dir);
    let mut marker = None;
    if let Some(path) = path_with_shims(context, &current_program()?)? {
        command.env(environment::PATH, path);
        marker = detect_bypass(context, Path::new(request.program));
    } else if !warn_about_tool_variables(context.environment, &context.dir) {
        warn_about_missing_shims(advice.as_deref());
    }

    let invocation = Invocation::new(context, request, marker.as_deref());
    command.env(environment::PROVENDER_EXEC, invocation.encode());

    let Some(marker) = marker else {
        return Err(replace_with(command));
    };
    Err(run_and_exit(command, move |status| {
        if marker.close().is_ok() {
            warn_about_unused_shims(status, advice.as_deref());
        }
        None
    }))
}

/// The user's command, with Terragrunt's provider cache turned off. That cache refuses the first
/// request for a package, and locks every release that a shim asks about, whatever its age.
fn command_without_provider_cache(request: &ExecRequest<'_>) -> Command {
    let mut command = user_command(request.program);
    command.env_remove(environment::TG_PROVIDER_CACHE);
    command.env_remove(environment::TERRAGRUNT_PROVIDER_CACHE);

    let mut is_for_terragrunt =
        Path::new(request.program).file_stem() == Some("terragrunt".as_ref());
    for arg in request.args {
        // Terragrunt passes the arguments after `--` on to another program.
        is_for_terragrunt &= arg != "--";

        let name = arg.to_str().and_then(|arg| arg.strip_prefix('-')?.split('=').next());
        let name = name.unwrap_or_default().trim_start_matches('-');
        if !(is_for_terragrunt && matches!(name, "provider-cache" | "terragrunt-provider-cache")) {
            command.arg(arg);
        }
    }
    command
}

/// Warns if `program` is known to bypass the shims. If only running it can tell, returns a file
/// that the first shim removes.
fn detect_bypass(context: &RunContext<'_>, program: &Path) -> Option<TempPath> {
    let is_shim = program.components().count() == 1 && ToolProgram::parse(program).is_some();
    if is_shim || warn_about_tool_variables(context.environment, &context.dir) {
        return None;
    }

    match NamedTempFile::with_prefix_in("provender-", context.temp_dir()) {
        Ok(file) => Some(file.into_temp_path()),
        Err(error) => {
            tracing::info!("cannot check whether the command calls a shim: {error}");
            None
        }
    }
}

/// Our variables with paths, made valid for shims that run in other directories.
fn absolute_variables(context: &RunContext<'_>) -> Vec<(&'static str, OsString)> {
    let base = &context.settings.working_dir;
    let value = |name| context.environment.non_empty(name);

    let paths = [environment::PROVENDER_CACHE_DIR, environment::PROVENDER_CONFIG].into_iter();
    let paths = paths.filter_map(|name| Some((name, base.join(value(name)?).into())));

    let name = environment::PROVENDER_MIRROR;
    paths.chain(value(name).map(|mirror| (name, resolve_mirror(base, mirror).into()))).collect()
}

/// `PATH` with shims first. Only installed tools get one, because Terragrunt and scripts choose
/// the tool by what they find.
fn path_with_shims(
    context: &RunContext<'_>,
    program: &Path,
) -> Result<Option<OsString>, Diagnostic> {
    let search_path = ToolSearchPath::new(context.environment);
    let tools = Vec::from_iter(search_path.programs());
    if tools.is_empty() {
        return Ok(None);
    }

    let dir = shim_dir(context, program, &tools)?;
    search_path.join(Some(&dir)).map(Some)
}

/// A directory with the shims, which later runs reuse. Falls back to a temporary directory if the
/// usual directory is not writable, as in many containers, or is in the checkout, where a pull
/// request could put its own programs on `PATH` (promise 1).
fn shim_dir(
    context: &RunContext<'_>,
    program: &Path,
    tools: &[ToolProgram],
) -> Result<PathBuf, Diagnostic> {
    // One directory for each program and set of tools.
    let key = tools.iter().fold(program.to_owned(), |key, tool| key.join(tool.to_string()));
    let name = fs::sha256_path_text(&key).to_string();

    let shared = user_data_dir(context.environment).map(|dir| dir.join("shims").join(name));
    if let Some(dir) =
        shared.filter(|dir| dir.is_absolute() && !context.settings.checkout.contains(dir))
    {
        match write_shims(program, &dir, tools) {
            Ok(_) => return Ok(dir),
            Err(error) => tracing::info!("{error}"),
        }
    }

    let dir = tempfile::TempDir::with_prefix_in("provender-", context.temp_dir());
    let dir = dir.map_err(|error| {
        let hint = "set `HOME` or `TMPDIR` to a writable directory";
        ErrorKind::Local.error("cannot create the shims").caused_by(&error).hint(hint)
    })?;

    write_shims(program, dir.path(), tools)?;
    Ok(dir.keep())
}
