//! Runs the user's command with the shims first on `PATH`.

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::sync::mpsc;
use std::thread;

use schemars::JsonSchema;
use serde::Serialize;
use tempfile::{NamedTempFile, TempPath};
use tokio::sync::oneshot;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs;
use provender_foundation::process::{current_program, replace_with, run_and_exit, user_command};
use provender_packages::context::{RunContext, resolve_mirror};
use provender_settings::{Environment, environment};

use crate::bypass::{tool_path_advice, warn_about_missing_shims, warn_about_unused_shims};
use crate::files::{ShimLocation, ToolSearchPath, write_shims};
use crate::invocation::Invocation;
use crate::program::{ToolProgram, is_terragrunt, terragrunt_file_name};
use crate::redirect::ToolRedirector;
use crate::served::{ServedMirror, TerragruntRun};
use crate::terragrunt::{
    downloading_run, refuse_unit_programs, runs_units, without_provider_cache,
};

/// The command that `exec` runs.
pub struct ExecRequest<'a> {
    pub program: &'a OsStr,
    pub args: &'a [OsString],
    /// Our own command line up to `program`, which each shim parses again.
    pub options: &'a [OsString],
}

/// The result of `exec --shims`.
#[derive(Debug, Serialize, JsonSchema)]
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

/// What `exec` checks after its command. It may return an exit code that replaces the command's.
type FinalCheck<'c> = Box<dyn FnOnce(ExitStatus) -> Option<u8> + 'c>;

/// A command that is ready to run with the shims.
pub struct UserCommand<'c> {
    command: Command,
    /// `None` unless the command is a Terragrunt that may download sources.
    pub terragrunt: Option<TerragruntRun>,
    final_check: Option<FinalCheck<'c>>,
}

impl UserCommand<'_> {
    /// Makes Terragrunt download its sources from `served`. Fails without changing the command.
    pub fn use_mirror(
        &mut self,
        served: &ServedMirror,
        environment: &Environment,
    ) -> Result<(), Diagnostic> {
        served.configure(&mut self.command, environment)
    }

    /// Runs the command, and exits as it does. Returns only if it cannot start.
    pub fn run(self) -> Diagnostic {
        match self.final_check {
            Some(check) => run_and_exit(self.command, check),
            None => replace_with(self.command),
        }
    }

    /// Like [`Self::run`], but calls `meanwhile` on this thread, and exits only after that has
    /// returned. Its receiver gets the command's status, or an error if the command cannot start.
    pub fn run_beside(self, meanwhile: impl FnOnce(oneshot::Receiver<ExitStatus>)) -> Diagnostic {
        let Self { command, final_check, .. } = self;
        let (announce_end, has_ended) = oneshot::channel();
        let (send_status, status) = mpsc::channel();
        let (send_code, code) = mpsc::channel::<Option<u8>>();

        let waiter = thread::Builder::new().spawn(move || {
            run_and_exit(command, move |status| {
                let _has_returned = announce_end.send(status);
                send_status.send(status).ok()?;
                code.recv().ok()?
            })
        });
        let waiter = match waiter {
            Ok(waiter) => waiter,
            Err(error) => return ErrorKind::Local.error("cannot start a thread").caused_by(&error),
        };

        meanwhile(has_ended);
        if let Ok(status) = status.recv() {
            let _has_panicked = send_code.send(final_check.and_then(|check| check(status)));
        }
        waiter.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

/// Puts the shims first on the `PATH` of the command.
///
/// Fails if the shims cannot be set up, or a unit would bypass them.
pub fn prepare_command<'c>(
    context: &'c RunContext<'c>,
    request: &'c ExecRequest<'c>,
) -> Result<UserCommand<'c>, Diagnostic> {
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

    let is_terragrunt = is_terragrunt(program);
    let final_check = marker.map(|marker| -> FinalCheck<'c> {
        Box::new(move |status| {
            // The first shim has removed the marker.
            marker.close().ok()?;
            if !is_terragrunt || runs_units(request.args, environment) {
                warn_about_unused_shims(status, advice.as_deref());
            }

            // The units of a stack may exist only now.
            let checked = is_terragrunt
                .then(|| refuse_unit_programs(request.args, &context.dir, environment));
            let error = checked?.err()?;
            error.warn();
            Some(1)
        })
    });

    let terragrunt =
        is_terragrunt.then(|| downloading_run(request.args, &context.dir, environment)).flatten();
    Ok(UserCommand { command, terragrunt, final_check })
}

/// Prepares the real Terragrunt for its shim, as [`prepare_command`] does, and fails like it.
pub fn prepare_terragrunt(
    args: &[OsString],
    environment: &Environment,
) -> Result<UserCommand<'static>, Diagnostic> {
    let invocation = Invocation::from_environment(environment)?.with_terragrunt(args);

    // A script may have cleared its environment, except for `PATH`.
    let temporary = ShimLocation { shared: None, temp: std::env::temp_dir() };
    let shims = invocation.shims().unwrap_or(&temporary);
    let dir = std::env::current_dir().map_err(|error| {
        ErrorKind::Local.error("cannot determine the working directory").caused_by(&error)
    })?;

    let search_path = ToolSearchPath::without_shim(&terragrunt_file_name(), environment);
    let program = search_path.require(&terragrunt_file_name())?;
    let redirector = ToolRedirector { shims, dir: &dir, environment };
    let (mut command, _) = redirected_command(&program, args, &redirector)?;

    // The program may be a wrapper that searches `PATH` for Terragrunt.
    command.env(environment::PATH, search_path.join(&[])?);
    command.env(environment::PROVENDER_EXEC, invocation.encode());

    let terragrunt = downloading_run(args, &dir, environment);
    Ok(UserCommand { command, terragrunt, final_check: None })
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
