//! Runs the user's command with the shims first on `PATH`.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Serialize;
use tempfile::{NamedTempFile, TempPath};

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, hint};
use provender_foundation::fs;
use provender_foundation::process::{current_program, replace_with, run_and_exit, user_command};
use provender_packages::context::{RunContext, resolve_mirror};
use provender_settings::{Environment, environment};

use crate::exec::bypass::{tool_path_advice, warn_about_missing_shims, warn_about_unused_shims};
use crate::exec::files::{ShimLocation, ToolSearchPath, write_shims};
use crate::exec::invocation::Invocation;
use crate::exec::program::{ToolProgram, is_terragrunt, terragrunt_file_name};
use crate::exec::redirect::ToolRedirector;
use crate::exec::terragrunt::{refuse_unit_programs, without_provider_cache};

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
    let names: Vec<_> = tools.iter().map(ToolProgram::file_name).collect();
    let files = write_shims(&current_program()?, dir, &names)?;

    Ok(ShimFiles { shims: files.iter().map(|file| fs::normalize_path(file)).collect() })
}

/// Runs the command with the shims first on `PATH`, and exits as it does.
///
/// Fails if the shims cannot be set up, a unit would bypass them, or the command cannot start. Never
/// returns otherwise.
pub fn exec(context: &RunContext<'_>, request: &ExecRequest<'_>) -> Result<Infallible, Diagnostic> {
    let environment = context.environment;
    Invocation::record_call(environment);

    let shims = ShimLocation::new(context);
    let redirector = ToolRedirector { shims: &shims, dir: &context.dir, environment };
    let shim = redirector.shim_for_command(request.program)?;
    let program = Path::new(shim.as_deref().unwrap_or(request.program));

    let (mut command, has_redirects) = redirected_command(program, request.args, &redirector)?;
    command.envs(absolute_variables(context));
    set_working_dir(&mut command, program, context);

    let search_path = ToolSearchPath::new(environment);
    let tools = search_path.programs();
    let dirs = shim_dirs(&shims, &tools, program, &search_path)?;
    if !dirs.is_empty() {
        command.env(environment::PATH, search_path.join(&dirs)?);
    }

    let advice = tool_path_advice(request, &context.dir, environment);
    let mut marker = None;
    if tools.is_empty() && shim.is_none() && !has_redirects {
        warn_about_missing_shims(advice.as_deref());
    } else if ToolProgram::parse(program).is_none() {
        marker = create_unused_marker(context);
    }

    let invocation = Invocation::new(context, request, shims, marker.as_deref());
    command.env(environment::PROVENDER_EXEC, invocation.encode());

    let Some(marker) = marker else {
        return Err(replace_with(command));
    };
    Err(run_and_exit(command, move |status| {
        // The first shim has removed the marker.
        marker.close().ok()?;
        warn_about_unused_shims(status, advice.as_deref());

        // The units of a stack may exist only now.
        let checked = is_terragrunt(program)
            .then(|| refuse_unit_programs(request.args, &context.dir, environment));
        let error = checked?.err()?;
        error.hints().into_iter().fold(hint!("{error}"), Hint::and).warn();
        Some(1)
    }))
}

/// Runs as the shim for Terragrunt: prepares its call as [`exec`] does, and starts the real one.
///
/// Fails like [`exec`], and never returns otherwise.
pub fn exec_terragrunt(
    args: &[OsString],
    environment: &Environment,
) -> Result<Infallible, Diagnostic> {
    let invocation = Invocation::from_environment(environment)?.with_terragrunt(args);

    // A script may have cleared its environment, except for `PATH`.
    let temporary = ShimLocation { shared: None, temp: std::env::temp_dir() };
    let shims = invocation.shims().unwrap_or(&temporary);
    let dir = std::env::current_dir().map_err(|error| {
        ErrorKind::Local.error("cannot determine the working directory").caused_by(&error)
    })?;

    let search_path = ToolSearchPath::for_terragrunt(environment);
    let program = search_path.require(&terragrunt_file_name())?;
    let redirector = ToolRedirector { shims, dir: &dir, environment };
    let (mut command, _) = redirected_command(&program, args, &redirector)?;

    // The program may be a wrapper that searches `PATH` for Terragrunt.
    command.env(environment::PATH, search_path.join(&[])?);
    command.env(environment::PROVENDER_EXEC, invocation.encode());
    Err(replace_with(command))
}

/// The command for `program`, and whether a shim has replaced a tool in its arguments or variables.
fn redirected_command(
    program: &Path,
    args: &[OsString],
    redirector: &ToolRedirector<'_>,
) -> Result<(Command, bool), Diagnostic> {
    let variables = redirector.variables()?;
    let mut redirected = redirector.args(args)?;
    let has_redirects = !variables.is_empty() || redirected != args;

    // Terragrunt's provider cache refuses the first request for a package, and locks every release
    // that a shim asks about, whatever its age.
    let mut command = user_command(program.as_os_str());
    command.env_remove(environment::TG_PROVIDER_CACHE);
    command.env_remove(environment::TERRAGRUNT_PROVIDER_CACHE);

    if is_terragrunt(program) {
        refuse_unit_programs(args, redirector.dir, redirector.environment)?;
        redirected = without_provider_cache(&redirected);
    }

    command.args(redirected).envs(variables);
    Ok((command, has_redirects))
}

/// Applies `--chdir`.
fn set_working_dir(command: &mut Command, program: &Path, context: &RunContext<'_>) {
    if context.dir == context.settings.working_dir {
        return;
    }

    // Terragrunt reads a unit behind a link at the path in `PWD`, as `lock --chdir` does.
    command.current_dir(&context.dir);
    if is_terragrunt(program) {
        command.env(environment::PWD, fs::normalize_path(&context.dir));
    } else {
        command.env_remove(environment::PWD);
    }
}

/// The directories to put first on `PATH`. Only installed programs get a shim, because Terragrunt
/// and scripts choose the tool by what they find.
fn shim_dirs(
    shims: &ShimLocation,
    tools: &BTreeSet<ToolProgram>,
    program: &Path,
    search_path: &ToolSearchPath,
) -> Result<Vec<PathBuf>, Diagnostic> {
    let mut dirs = Vec::new();
    if !tools.is_empty() {
        let names: Vec<_> = tools.iter().map(ToolProgram::file_name).collect();
        dirs.push(shims.create(&names, None)?);
    }

    // This shim has a directory of its own, which it takes off `PATH` again.
    let may_be_script = !is_terragrunt(program) && ToolProgram::parse(program).is_none();
    if may_be_script && search_path.find(terragrunt_file_name()).is_some() {
        dirs.push(shims.create(&[terragrunt_file_name()], None)?);
    }
    Ok(dirs)
}

/// A file that the first shim of a tool removes.
fn create_unused_marker(context: &RunContext<'_>) -> Option<TempPath> {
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
