//! Runs the user's command with the shims first on `PATH`, and warns if it does not use them.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::sync::mpsc;
use std::thread;

use schemars::JsonSchema;
use serde::Serialize;
use tempfile::{NamedTempFile, TempDir, TempPath};
use tokio::sync::oneshot;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, notice, warning};
use provender_foundation::fs;
use provender_foundation::process::{current_program, replace_with, run_and_exit, user_command};
use provender_packages::context::{RunContext, resolve_mirror};
use provender_settings::{Environment, environment};

use crate::files::{NamedProgram, ShimLocation, ToolSearchPath, write_shims};
use crate::guessed_tool::needs_tool_variable;
use crate::invocation::{ExecRequest, Invocation, as_text};
use crate::program::{ToolProgram, file_name, is_terragrunt};
use crate::redirect::ToolRedirector;
use crate::served::ServedMirror;
use crate::terragrunt::{TerragruntRun, find_exec_command, own_binary, without_option};
use crate::unit_gate::add_gate;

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
    let names: Vec<_> = tools.iter().map(file_name).collect();
    let files = write_shims(&current_program()?, dir, &names)?;

    Ok(ShimFiles { shims: files.iter().map(|file| fs::normalize_path(file)).collect() })
}

/// A command that is ready to run with the shims.
pub struct UserCommand<'e> {
    /// The program and its environment.
    command: Command,
    args: Vec<OsString>,
    /// Whether a shim has replaced a tool in the arguments or the variables.
    has_redirects: bool,
    invocation: Invocation,
    environment: &'e Environment,
    terragrunt: Option<TerragruntRun>,
    bypass: Option<BypassCheck>,
    /// A directory that the command needs until it ends.
    temp_dir: Option<TempDir>,
}

impl<'e> UserCommand<'e> {
    fn new(
        program: &Path,
        args: &[OsString],
        redirector: &ToolRedirector<'_, 'e>,
        invocation: Invocation,
    ) -> Result<Self, Diagnostic> {
        let environment = redirector.environment;
        let variables = redirector.variables()?;
        let mut redirected = redirector.args(args)?;
        let has_redirects = !variables.is_empty() || redirected != args;

        // The command may be that of a hook, below another `exec`.
        let mut command = user_command(program.as_os_str());
        Invocation::replaced_variables(environment).restore(&mut command, environment);
        command.envs(variables);

        // Terragrunt's provider cache refuses the first request for a package, and locks every
        // release that a shim asks about, whatever its age.
        command.env_remove(environment::TG_PROVIDER_CACHE);
        command.env_remove(environment::TERRAGRUNT_PROVIDER_CACHE);

        let terragrunt =
            is_terragrunt(program).then(|| TerragruntRun::new(args, redirector.dir, environment));
        if let Some(run) = &terragrunt {
            run.refuse_unit_programs(environment)?;
            redirected = without_option(&redirected, "provider-cache", false);
        }

        Ok(Self {
            command,
            args: redirected,
            has_redirects,
            invocation,
            environment,
            terragrunt,
            bypass: None,
            temp_dir: None,
        })
    }

    /// The call of Terragrunt, if the command is one that may download sources.
    pub fn downloading_run(&self) -> Option<&TerragruntRun> {
        self.terragrunt.as_ref().filter(|run| run.may_download)
    }

    /// Makes Terragrunt run the project's tool, unless the user has chosen one. Blocks the thread.
    pub fn use_project_tool(&mut self, context: &RunContext<'_>) {
        if !self.downloading_run().is_some_and(|run| needs_tool_variable(context, run)) {
            return;
        }

        for name in [environment::TG_TF_PATH, environment::TERRAGRUNT_TFPATH] {
            let tool = Tool::Terraform.to_string();
            self.invocation.replaced.set(&mut self.command, name, tool, self.environment);
        }
    }

    /// Makes Terragrunt call the gate for each unit, if one may be denied. Blocks the thread.
    pub fn use_unit_gate(&mut self, context: &RunContext<'_>) -> Result<(), Diagnostic> {
        let Some(run) = self.downloading_run().cloned() else { return Ok(()) };
        self.temp_dir = add_gate(context, &run, &mut self.command, &mut self.invocation)?;
        if self.invocation.gate.is_some() {
            self.args = without_option(&self.args, "auth-provider-cmd", true);
        }
        Ok(())
    }

    /// Makes Terragrunt download its sources from `served`. Fails without changing the command.
    pub fn use_mirror(&mut self, served: &ServedMirror) -> Result<(), Diagnostic> {
        served.configure(&mut self.command, &mut self.invocation.replaced, self.environment)?;

        // Unlike for a hook, no variable tells the shim for git that this command is the user's.
        if let Some(index) = find_exec_command(&self.args)
            && self.environment.find_program("env").is_some()
        {
            let prefix = ["env", "-u", environment::PROVENDER_EXEC_MIRROR];
            self.args.splice(index..index, prefix.map(OsString::from));
        }
        Ok(())
    }

    /// The command, and the check after it, which may return an exit code in place of the command's.
    fn into_parts(self) -> (Command, Option<impl FnOnce(ExitStatus) -> Option<u8>>) {
        let Self {
            mut command, args, invocation, environment, terragrunt, bypass, temp_dir, ..
        } = self;
        command.args(args).env(environment::PROVENDER_EXEC, invocation.encode());

        let check =
            (bypass.is_some() || temp_dir.is_some()).then_some(move |status: ExitStatus| {
                drop(temp_dir);
                bypass?.finish(status, terragrunt.as_ref(), environment)
            });
        (command, check)
    }

    /// Runs the command, and exits as it does. Returns only if it cannot start.
    pub fn run(self) -> Diagnostic {
        match self.into_parts() {
            (command, Some(check)) => run_and_exit(command, check),
            (command, None) => replace_with(command),
        }
    }

    /// Like [`Self::run`], but calls `meanwhile` on this thread, and exits only after that has
    /// returned. Its receiver gets the command's status, or an error if the command cannot start.
    /// It returns whether it has explained a failure, which then needs no further warning.
    pub fn run_beside(
        self,
        meanwhile: impl FnOnce(oneshot::Receiver<ExitStatus>) -> bool,
    ) -> Diagnostic {
        let (command, final_check) = self.into_parts();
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

        let is_explained = meanwhile(has_ended);
        let final_check = if is_explained { None } else { final_check };
        if let Ok(status) = status.recv() {
            let _has_panicked = send_code.send(final_check.and_then(|check| check(status)));
        }
        waiter.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

/// Puts the shims first on the `PATH` of the command.
///
/// Fails if the shims cannot be set up, or a unit would bypass them.
pub fn prepare_command<'e>(
    context: &RunContext<'e>,
    request: &ExecRequest<'_>,
) -> Result<UserCommand<'e>, Diagnostic> {
    let environment = context.environment;
    Invocation::record_call(environment);

    let shims = ShimLocation::new(context);
    let redirector = ToolRedirector { shims: &shims, dir: &context.dir, environment };
    let shim = redirector.shim_for_command(request.program)?;
    let program = Path::new(shim.as_deref().unwrap_or(request.program));

    let invocation = Invocation::new(context, request, &shims);
    let mut prepared = UserCommand::new(program, request.args, &redirector, invocation)?;
    prepared.command.envs(absolute_variables(context));
    set_working_dir(&mut prepared.command, program, context);

    let search_path = ToolSearchPath::new(environment);
    let tools = search_path.programs();
    let dirs = shim_dirs(&shims, &tools, program, &search_path)?;
    if !dirs.is_empty() {
        prepared.command.env(environment::PATH, search_path.join(&dirs)?);
    }

    let advice = tool_path_advice(request.args, &context.dir, environment);
    if tools.is_empty() && shim.is_none() && !prepared.has_redirects {
        warning!("neither `terraform` nor `tofu` is on `PATH`, so there are no shims")
            .hint(advice.as_deref().unwrap_or(VERSION_MANAGER_ADVICE))
            .warn();
    } else if ToolProgram::parse(program).is_none() {
        match NamedTempFile::with_prefix_in("provender-", context.temp_dir()) {
            Ok(file) => {
                prepared.invocation.unused_marker = Some(as_text(file.path()));
                prepared.bypass = Some(BypassCheck {
                    marker: file.into_temp_path(),
                    program: program.to_owned(),
                    advice,
                });
            }
            Err(error) => tracing::info!("cannot check whether the command calls a shim: {error}"),
        }
    }
    Ok(prepared)
}

/// Prepares the real Terragrunt for its shim, as [`prepare_command`] does, and fails like it.
pub fn prepare_terragrunt<'e>(
    args: &[OsString],
    environment: &'e Environment,
) -> Result<UserCommand<'e>, Diagnostic> {
    let invocation = Invocation::from_environment(environment)?.with_terragrunt(args);

    // A script may have cleared its environment, except for `PATH`.
    let temporary = ShimLocation { shared: None, temp: std::env::temp_dir() };
    let shims = invocation.shims.clone().unwrap_or(temporary);
    let dir = std::env::current_dir().map_err(|error| {
        ErrorKind::Local.error("cannot determine the working directory").caused_by(&error)
    })?;

    let name = file_name("terragrunt");
    let search_path = ToolSearchPath::without_shim(&name, environment);
    let redirector = ToolRedirector { shims: &shims, dir: &dir, environment };
    let mut prepared =
        UserCommand::new(&search_path.require(&name)?, args, &redirector, invocation)?;

    // The program may be a wrapper that searches `PATH` for Terragrunt.
    prepared.command.env(environment::PATH, search_path.join(&[])?);
    Ok(prepared)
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
        let names: Vec<_> = tools.iter().map(file_name).collect();
        dirs.push(shims.create(&names, None)?);
    }

    // This shim has a directory of its own, which it takes off `PATH` again.
    let may_be_script = !is_terragrunt(program) && ToolProgram::parse(program).is_none();
    if may_be_script && search_path.find(file_name("terragrunt")).is_some() {
        dirs.push(shims.create(&[file_name("terragrunt")], None)?);
    }
    Ok(dirs)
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

const BYPASS_EFFECT: &str =
    "the cache, the mirror, the module lock and the release policy did not apply";

const VERSION_MANAGER_ADVICE: &str =
    "start a version manager first, as in `mise exec -- provender exec -- COMMAND`";

/// The check, after a command, that it has called a shim.
struct BypassCheck {
    /// A file that the first shim of a tool removes.
    marker: TempPath,
    program: PathBuf,
    /// That of [`tool_path_advice`].
    advice: Option<String>,
}

impl BypassCheck {
    /// Returns an exit code if a unit of `terragrunt` has run past the shims.
    fn finish(
        self,
        status: ExitStatus,
        terragrunt: Option<&TerragruntRun>,
        environment: &Environment,
    ) -> Option<u8> {
        self.marker.close().ok()?;
        let is_own_binary = own_binary(&self.program, environment).is_some();
        match terragrunt {
            Some(run) if !run.runs_units() => {}
            // A filter may select no unit, so this asks for nothing.
            Some(run) if run.may_skip_tool(is_own_binary, environment) => notice!(
                "Terragrunt did not run `terraform` or `tofu` through a shim; if a script has run one by its path, {BYPASS_EFFECT}"
            ),
            Some(_) | None => warn_about_unused_shims(status, self.advice.as_deref()),
        }

        // The units of a stack may exist only now.
        terragrunt?.refuse_unit_programs(environment).err()?.warn();
        Some(1)
    }
}

/// The advice for a command with the path of a real tool in an argument that is not redirected.
fn tool_path_advice(args: &[OsString], dir: &Path, environment: &Environment) -> Option<String> {
    args.iter().find_map(|word| {
        let path = word.to_str()?.rsplit('=').next().filter(|path| dir.join(path).is_file())?;
        let NamedProgram::Tool(tool, _) = NamedProgram::find(Path::new(path), dir, environment)
        else {
            return None;
        };
        Some(format!("write `{tool}` instead of `{path}`, and put its directory on `PATH`"))
    })
}

/// Warns that the command has ended without calling a shim. `advice` is that of
/// [`tool_path_advice`].
fn warn_about_unused_shims(status: ExitStatus, advice: Option<&str>) {
    let bypass =
        format!("the command did not run `terraform` or `tofu` through a shim, so {BYPASS_EFFECT}");

    let usual_advice = format!(
        "{VERSION_MANAGER_ADVICE}, or replace the tool's path with one from `provender exec --shims DIR`"
    );

    match advice {
        Some(advice) => warning!("{bypass}").hint(advice).warn(),
        None if status.success() => warning!("{bypass}").hint(usual_advice).warn(),
        // The command may not have got as far as the tool, and its own error says why.
        None => tracing::warn!(
            "the command failed without running `terraform` or `tofu` through a shim, so {BYPASS_EFFECT}"
        ),
    }
}
