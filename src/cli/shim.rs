//! This program under the name `terraform` or `tofu`: its options and its output. The `exec` crate
//! decides what it installs, and whether the real tool starts.

use std::ffi::OsString;
use std::io::{IsTerminal as _, Write as _, stderr, stdout};
use std::path::Path;
use std::process::{self, ExitStatus};

use clap::Parser as _;

use provender_exec::{
    InstallCheckpoint, Invocation, NextStep, RealTool, ShimProgress, ToolCall, ToolProgram,
    ToolRun, WorkingDir, install_for_call, remove_damaged_providers,
};
use provender_foundation::address::{PackageId, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::process::{replace_with, run_and_exit};
use provender_packages::context::resolve_mirror;
use provender_settings::Environment;

use crate::args::{ColorChoice, ToolName};
use crate::definition::{Cli, Command};
use crate::exit_codes::exit_code;
use crate::output::{
    Format, Printer, Verbosity, install_logger, tool_message, validation_document,
};
use crate::panics::catch_panics;
use crate::runtime::{plain_printer, printer_options, with_session};
use crate::session::Session;

/// Terragrunt runs the tool again if its error has certain words, such as `provider`, `tcp` and
/// `timeout` in this order.
const RETRY_HINT: &str =
    "this failure may be transient, so Terragrunt retries it as it does a provider's tcp timeout";

/// The tools' summary for a module that needs `init`. Wrappers such as pre-commit-terraform run
/// that command only if they find this text.
const MODULE_SUMMARY: &str = "Module not installed";

/// The tools' exit code after an error. With `-detailed-exitcode`, 2 means that a plan has changes.
const TOOL_ERROR: i32 = 1;

/// Runs as the shim for `tool` at `path`, with its arguments. Returns only if the tool is not
/// started.
pub(super) fn run_shim(
    tool: &ToolProgram,
    path: &Path,
    args: &[OsString],
    environment: &Environment,
) -> process::ExitCode {
    let result = catch_panics(|| {
        let real_tool = RealTool::for_call(tool, path, args, environment)?;
        if real_tool.is_version_probe(args)
            && let Ok(session) = terragrunt_session(environment)
            && let Some(version) = real_tool.version_text(&session)
            && writeln!(stdout(), "{version}").is_ok()
        {
            return Ok(None);
        }
        shim(&real_tool, args, environment).map(Some)
    });
    result.transpose().map_or(process::ExitCode::SUCCESS, finish_shim)
}

/// A session with the options of `exec`, in the current directory.
pub(super) fn terragrunt_session(environment: &Environment) -> Result<Session<'_>, Diagnostic> {
    let invocation = Invocation::from_environment(environment)?;
    let mut cli = parse_options(&invocation)?;
    cli.global.format = Format::Text;
    cli.global.chdir = None;
    cli.global.shim_start = invocation.run_start(environment);

    let printer = Printer::new(printer_options(&cli.global, environment));
    install_logger(&printer);
    Session::new(&cli.global, &cli.command.options(), environment, printer)
}

pub(super) fn finish_shim(result: Result<ErrorKind, Diagnostic>) -> process::ExitCode {
    let kind = result.unwrap_or_else(|error| {
        plain_printer(Format::Text).error(&error);
        error.kind()
    });
    process::ExitCode::from(exit_code(kind))
}

fn shim(
    real_tool: &RealTool,
    args: &[OsString],
    environment: &Environment,
) -> Result<ErrorKind, Diagnostic> {
    let tool = real_tool.tool;

    let mut printer = plain_printer(Format::Text);
    let call = match ToolCall::parse(args, environment) {
        Ok(Some(call)) => call,
        Ok(None) => return Err(real_tool.replace_process(args)),
        // The tools exit with 1 after any error. With `-detailed-exitcode`, our 2 would be a success.
        Err(error) => return Err(error.with_kind(ErrorKind::Local)),
    };

    let mut shim = match Shim::new(tool, &call, environment, &mut printer) {
        Ok(Some(shim)) => shim,
        Ok(None) => return Err(real_tool.replace_process(args)),
        Err(_) if call.needs_no_check() => return Err(real_tool.replace_process(args)),
        Err(error) => return Ok(fail_like_tool(tool, &call, &[error], None, &printer)),
    };

    let mut step = shim.install(real_tool);
    if let Ok(NextStep::Restart(tool)) = step {
        shim.set_tool(tool);
        step = shim.install(real_tool);
    }

    match step {
        Ok(NextStep::RunTool(run)) => Err(shim.run_tool(real_tool, args, run)),
        Ok(NextStep::Restart(_)) => unreachable!("the program is asked only once"),
        Ok(NextStep::Stop(errors)) => Ok(shim.fail(errors, None)),
        Ok(NextStep::StopForModules(errors)) => Ok(shim.fail(errors, Some(MODULE_SUMMARY))),
        Err(error) if error.kind() == ErrorKind::Interrupted => Err(error),
        Err(_) if call.needs_no_check() => Err(real_tool.replace_process(args)),
        Err(error) => Ok(shim.fail(vec![error], None)),
    }
}

/// Prints `errors` where the tool's caller expects them. The tools exit with 1 after any error.
/// In JSON, `summary` takes the place of their messages.
fn fail_like_tool(
    tool: Tool,
    call: &ToolCall,
    errors: &[Diagnostic],
    summary: Option<&str>,
    printer: &Printer,
) -> ErrorKind {
    if !call.has_json_errors() {
        printer.errors(errors);
    } else if call.name == "validate" {
        printer.json(&validation_document(errors, summary));
    } else {
        for error in errors {
            printer.json_line(&tool_message(tool, error, summary));
        }
    }

    ErrorKind::Local
}

/// One intercepted invocation of `terraform` or `tofu`, with the options of the `provender exec`
/// that set up the shim.
struct Shim<'s> {
    tool: Tool,
    call: &'s ToolCall,
    cli: Cli,
    dir: WorkingDir,
    environment: Environment,
    printer: Printer,
}

impl<'s> Shim<'s> {
    /// Reads the options of `exec`, and sets up `printer`. `None` if the directory of the call is
    /// missing, which the tool reports.
    fn new(
        tool: Tool,
        call: &'s ToolCall,
        environment: &Environment,
        printer: &mut Printer,
    ) -> Result<Option<Self>, Diagnostic> {
        let invocation = Invocation::from_environment(environment)?;
        let mut cli = parse_options(&invocation)?;
        let Ok(dir) = provender_foundation::fs::canonicalize(Path::new(".").join(&call.dir)) else {
            return Ok(None);
        };

        cli.global.format = Format::Text;
        if call.switch("no-color") == Some(true) {
            cli.global.color = ColorChoice::Never;
        }
        *printer = Printer::new(printer_options(&cli.global, environment));
        install_logger(printer);

        let dir = WorkingDir::new(dir, &invocation, environment)?;
        cli.global.chdir = Some(dir.project_dir.clone());
        cli.global.shim_start = invocation.run_start(environment);

        let environment = call.environment(environment);
        let mut shim = Self { tool, call, cli, dir, environment, printer: printer.clone() };
        shim.set_tool(tool);
        Ok(Some(shim))
    }

    fn set_tool(&mut self, tool: Tool) {
        self.tool = tool;
        self.cli.global.tool = Some(match tool {
            Tool::Terraform => ToolName::Terraform,
            Tool::Tofu => ToolName::Tofu,
        });
    }

    /// Installs the modules and providers that this invocation of the tool needs, and decides
    /// whether the real tool starts.
    fn install(&self, program: &RealTool) -> Result<NextStep, Diagnostic> {
        // Hide progress if stderr is captured, because Terragrunt labels every line there as an
        // error.
        let progress = if stderr().is_terminal() || self.printer.verbosity() > Verbosity::Normal {
            ShimProgress::Shown
        } else {
            ShimProgress::Hidden
        };

        with_session(&self.cli, &self.environment, &self.printer, async |session| {
            let next =
                Box::pin(install_for_call(session, program, self.call, &self.dir, progress)).await;
            self.printer.print_changes();
            next
        })
    }

    /// Runs the tool with the user's `args`, and exits as it does. Returns only if it cannot start.
    fn run_tool(&self, program: &RealTool, args: &[OsString], run: ToolRun) -> Diagnostic {
        let command = run.command(program, &self.call.with_flags(args, &run.args));
        let ToolRun { skipped, has_new_locks, implied_mirror, checkpoint, .. } = run;
        self.name_skipped(&skipped, has_new_locks);

        let may_find_damage = skipped.is_empty()
            && self.call.hashes_providers()
            && self.dir.has_providers(&self.environment);
        if !may_find_damage && implied_mirror.is_none() && checkpoint.is_none() {
            return replace_with(command);
        }

        run_and_exit(command, |status| {
            // The process exits next, without running destructors.
            drop(implied_mirror);

            if may_find_damage && status.code() == Some(TOOL_ERROR) {
                self.remove_damaged_providers();
            }
            checkpoint.and_then(|checkpoint| self.finish(program, *checkpoint, status))
        })
    }

    /// Names the providers that the tool will not mention, and a change of their lock file.
    fn name_skipped(&self, skipped: &[PackageId], has_new_locks: bool) {
        let providers = skipped.iter().map(|PackageId { addr, version, .. }| {
            format!("Using {addr} v{version}, which matches the lock file")
        });
        let change =
            has_new_locks.then(|| "The lock file has changed; review and commit it".to_owned());

        for line in providers.chain(change) {
            // Terragrunt labels every line on stderr as an error.
            if !self.dir.is_for_terragrunt() || self.call.has_json_errors() {
                self.printer.note(&line);
            } else if self.printer.verbosity() >= Verbosity::Normal {
                self.printer.output(line);
            }
        }
    }

    fn remove_damaged_providers(&self) {
        let result = with_session(&self.cli, &self.environment, &self.printer, async |session| {
            remove_damaged_providers(session, &self.dir)
        });
        if let Err(error) = result {
            self.printer.error(&error.context("cannot check the installed providers"));
        }
    }

    /// Checks the packages that the real tool has installed, even if the tool has failed. If the
    /// check fails, returns an exit code that replaces the tool's.
    fn finish(
        &self,
        program: &RealTool,
        mut checkpoint: InstallCheckpoint,
        status: ExitStatus,
    ) -> Option<u8> {
        if let Err(error) = checkpoint.follow_wrapper(program, status) {
            let errors = [error].into_iter().chain(checkpoint.roll_back().err());
            return Some(exit_code(self.fail(errors.collect(), None)));
        }

        let findings = checkpoint.audit().map_or(Ok(Default::default()), |audit| {
            with_session(&self.cli, &self.environment, &self.printer, async |session| {
                let violations = audit.find_violations(session).await?;
                if !violations.is_empty() {
                    return Ok((violations, Vec::new()));
                }
                Ok((violations, Box::pin(audit.find_replaced(session)).await?))
            })
        });

        let errors = match findings {
            Ok((violations, _)) if !violations.is_empty() => checkpoint.reject(violations),
            Ok((_, replaced)) if !replaced.is_empty() => {
                replaced.into_iter().chain(checkpoint.roll_back().err()).collect()
            }
            Ok(_) if status.success() => return None,
            Ok(_) => {
                if let Err(error) = checkpoint.roll_back() {
                    self.printer.error(&error);
                }
                return None;
            }
            Err(error) => vec![error],
        };
        Some(exit_code(self.fail(errors, None)))
    }

    /// Calls [`fail_like_tool`], in words that make Terragrunt try again if that may help.
    fn fail(&self, mut errors: Vec<Diagnostic>, summary: Option<&str>) -> ErrorKind {
        // A local error only says what the shim has done about the others.
        let is_final =
            |error: &Diagnostic| !error.may_be_transient() && error.kind() != ErrorKind::Local;

        if self.dir.is_for_terragrunt() && !errors.iter().any(is_final) {
            let add_hint = |error: Diagnostic| {
                let hint = error.may_be_transient().then_some(RETRY_HINT);
                error.with_hints(hint)
            };
            errors = errors.into_iter().map(add_hint).collect();
        }
        fail_like_tool(self.tool, self.call, &errors, summary, &self.printer)
    }
}

/// The options of `provender exec`, with absolute paths.
pub(super) fn parse_options(invocation: &Invocation) -> Result<Cli, Diagnostic> {
    let args = invocation.args.iter().map(String::as_str).chain(["COMMAND"]);
    let mut cli = Cli::try_parse_from(args).map_err(|_| Invocation::invalid())?;
    let base = invocation.dir.as_deref().unwrap_or(Path::new(""));

    let shared = &mut cli.global.shared;
    let paths = [
        &mut cli.global.config,
        &mut shared.cache_dir,
        &mut shared.client_cert,
        &mut shared.client_key,
    ];
    for path in paths.into_iter().flatten().chain(&mut shared.ca_file) {
        *path = base.join(&*path);
    }

    if let Command::Exec(args) = &mut cli.command
        && let Some(mirror) = &mut args.source.mirror
    {
        *mirror = resolve_mirror(base, mirror);
    }

    Ok(cli)
}
