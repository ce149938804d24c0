//! This program under the name `terraform` or `tofu`: a stand-in. On `init` and `get` it installs
//! modules and providers first. Then it becomes the real tool.
//!
//! `tool_call` reads the tool's command line, and `invocation` the options of `provender exec`.
//! `install` does the work, `working_dir` says where, and `from_module` fills that directory first.
//! `files` writes stand-ins and tells them from the real tools.

mod files;
mod from_module;
mod install;
mod invocation;
mod tool_call;
mod working_dir;

use std::ffi::OsString;
use std::path::Path;
use std::process;

pub(super) use files::{ToolSearchPath, write_stand_ins};
pub(super) use invocation::Invocation;

use crate::address::Tool;
use crate::cli::args::ToolName;
use crate::cli::definition::Cli;
use crate::cli::output::{Printer, RunningCommand, install_logger};
use crate::cli::panics::catch_panics;
use crate::cli::run::{plain_printer, printer_options, with_session};
use crate::cli::stand_in::install::{NextStep, install_for_call};
use crate::cli::stand_in::tool_call::ToolCall;
use crate::cli::stand_in::working_dir::WorkingDir;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::process::{replace_with, user_command};
use crate::settings::{Environment, environment};

/// The tool whose name `program` has.
pub(super) fn tool_named(program: &Path) -> Option<Tool> {
    let name = program.file_name()?.to_str()?.to_ascii_lowercase();
    let name = name.strip_suffix(".exe").unwrap_or(&name);
    Tool::ALL.into_iter().find(|tool| tool.name() == name)
}

/// Stands in for `tool` with its arguments. Returns only if the tool is not started.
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
    let search_path = ToolSearchPath::new(environment);
    let program = search_path.find(tool).ok_or_else(|| {
        let message = format!("this `{tool}` is a stand-in, and the real one is not on `PATH`");
        ExitCode::Local.error(message).hint(format!("add the directory of `{tool}` to `PATH`"))
    })?;
    let mut command = user_command(program.as_os_str());
    // The program may be a wrapper that searches `PATH` for the tool.
    command.args(args).env(environment::PATH, search_path.join(None)?);
    if let Some(call) = ToolCall::parse(args, environment) {
        // Some systems have `terraform` as a link to `tofu`.
        let tool =
            crate::fs::canonicalize(&program).ok().and_then(|it| tool_named(&it)).unwrap_or(tool);
        match prepare(tool, &call, environment)? {
            NextStep::RunTool(more_args) => command.args(more_args),
            NextStep::Exit(code) => return Ok(code),
        };
    }
    Err(replace_with(command))
}

/// Installs what the call needs, with the options of `provender exec`.
fn prepare(tool: Tool, call: &ToolCall, environment: &Environment) -> Result<NextStep, Diagnostic> {
    let invocation = Invocation::from_environment(environment)?;
    let Cli { mut global, command } = invocation.parse()?;
    let Ok(dir) = crate::fs::canonicalize(Path::new(".").join(&call.dir)) else {
        return Ok(NextStep::RunTool(Vec::new()));
    };
    global.json = false;
    let printer = Printer::new(printer_options(&global, environment));
    install_logger(&printer);
    RunningCommand(vec!["install".to_owned()]).install();
    let dir = WorkingDir::new(dir, invocation.dir());
    global.chdir = Some(dir.project_dir.clone());
    global.tool = Some(match tool {
        Tool::Terraform => ToolName::Terraform,
        Tool::Tofu => ToolName::Tofu,
    });
    let (cli, environment) = (Cli { global, command }, call.environment(environment));
    let from = invocation.mirror(&cli);
    with_session(&cli, &environment, &printer, async |session| {
        install_for_call(session, call, &dir, &from).await
    })
}
