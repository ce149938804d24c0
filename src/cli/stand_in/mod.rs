//! This program under the name `terraform` or `tofu`: a shim. On `init` and `get` it installs
//! modules and providers first. Then it runs the real tool.
//!
//! `tool_call` reads the tool's command line, and `invocation` the options of `provender exec`.
//! `install` does the work, `working_dir` says where, and `from_module` fills that directory first.
//! `restrictions` applies if the installation fails, and `rollback` if the tool does. `files` writes
//! shims and tells them from the real tools, and `bypass` warns if a command does not use them.

mod bypass;
mod files;
mod from_module;
mod install;
mod invocation;
mod restrictions;
mod rollback;
mod tool_call;
mod working_dir;

use std::ffi::OsString;
use std::path::Path;
use std::process;

pub(super) use bypass::{warn_about_tool_variables, warn_about_unused_shims};
pub(super) use files::{ToolSearchPath, write_stand_ins};
pub(super) use invocation::Invocation;

use crate::address::Tool;
use crate::cli::args::{ColorChoice, ToolName};
use crate::cli::definition::Cli;
use crate::cli::output::{Printer, RunningCommand, install_logger, tool_diagnostic};
use crate::cli::panics::catch_panics;
use crate::cli::run::{plain_printer, printer_options, with_session};
use crate::cli::stand_in::install::{NextStep, install_for_call};
use crate::cli::stand_in::tool_call::ToolCall;
use crate::cli::stand_in::working_dir::WorkingDir;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::process::{replace_with, run_and_exit, user_command};
use crate::settings::{Environment, environment};

/// The tool whose name `program` has.
pub(super) fn tool_named(program: &Path) -> Option<Tool> {
    let name = program.file_name()?.to_str()?.to_ascii_lowercase();
    let name = name.strip_suffix(".exe").unwrap_or(&name);
    Tool::ALL.into_iter().find(|tool| tool.name() == name)
}

/// Runs as the shim for `tool`, with its arguments. Returns only if the tool is not started.
pub(super) fn run_stand_in(
    tool: Tool,
    args: &[OsString],
    environment: &Environment,
) -> process::ExitCode {
    let code = catch_panics(|| stand_in(tool, args, environment)).unwrap_or_else(|error| {
        plain_printer(false).error(&error);
        error.exit_code()
    });
    process::ExitCode::from(code.number())
}

fn stand_in(
    tool: Tool,
    args: &[OsString],
    environment: &Environment,
) -> Result<ExitCode, Diagnostic> {
    // Terragrunt looks for its default tool in this way, even if it then runs another program.
    if args != ["-version"] {
        Invocation::record_call(environment);
    }

    let search_path = ToolSearchPath::new(environment);
    let program = search_path.find(tool).ok_or_else(|| {
        let message = format!("this `{tool}` is a shim, and the real one is not on `PATH`");
        ExitCode::Local.error(message).hint(format!("add the directory of `{tool}` to `PATH`"))
    })?;
    let mut command = user_command(program.as_os_str());
    // The program may be a wrapper that searches `PATH` for the tool.
    command.env(environment::PATH, search_path.join(None)?);
    let Some(call) = ToolCall::parse(args, environment) else {
        command.args(args);
        return Err(replace_with(command));
    };

    // Some systems have `terraform` as a link to `tofu`.
    let tool =
        crate::fs::canonicalize(&program).ok().and_then(|path| tool_named(&path)).unwrap_or(tool);
    let mut printer = plain_printer(false);
    let (added, rollback) = match prepare(tool, &call, environment, &mut printer) {
        Ok(NextStep::RunTool { args, rollback }) => (args, rollback),
        Ok(NextStep::Stop(errors)) => return Ok(fail_like_tool(tool, &call, &errors, &printer)),
        Err(error) if error.exit_code() == ExitCode::Interrupted => return Err(error),
        Err(error) => return Ok(fail_like_tool(tool, &call, &[error], &printer)),
    };

    command.args(call.with_flags(args, &added));
    let Some(rollback) = rollback else {
        return Err(replace_with(command));
    };
    Err(run_and_exit(command, |status| {
        if !status.success()
            && let Err(error) = rollback.apply()
        {
            printer.error(&error.into());
        }
    }))
}

/// Prints `errors` where the tool's caller expects them. The tools exit with 1 after any error.
fn fail_like_tool(
    tool: Tool,
    call: &ToolCall,
    errors: &[Diagnostic],
    printer: &Printer,
) -> ExitCode {
    if call.switch("json") == Some(true) {
        for error in errors {
            printer.json_line(&tool_diagnostic(tool, error));
        }
    } else {
        printer.errors(errors);
    }

    ExitCode::Local
}

/// Installs what the call needs, with the options of `provender exec`. These also set up `printer`.
fn prepare(
    tool: Tool,
    call: &ToolCall,
    environment: &Environment,
    printer: &mut Printer,
) -> Result<NextStep, Diagnostic> {
    let invocation = Invocation::from_environment(environment)?;
    let Cli { mut global, command } = invocation.parse()?;
    let Ok(dir) = crate::fs::canonicalize(Path::new(".").join(&call.dir)) else {
        return Ok(NextStep::run_tool(Vec::new()));
    };
    global.json = false;
    if call.switch("no-color") == Some(true) {
        global.color = ColorChoice::Never;
    }
    *printer = Printer::new(printer_options(&global, environment));
    install_logger(printer);
    RunningCommand(vec!["install".to_owned()]).install();
    let dir = WorkingDir::new(dir, invocation.dir());
    global.chdir = Some(dir.project_dir.clone());
    global.tool = Some(match tool {
        Tool::Terraform => ToolName::Terraform,
        Tool::Tofu => ToolName::Tofu,
    });
    let (cli, environment) = (Cli { global, command }, call.environment(environment));
    with_session(&cli, &environment, printer, async |session| {
        install_for_call(session, call, &dir).await
    })
}
