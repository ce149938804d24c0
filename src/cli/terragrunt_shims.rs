//! This program under the names that only a run of Terragrunt needs: `terragrunt`, `git`, and the gate
//! for its units.

use std::ffi::OsString;
use std::io::{Write as _, stderr, stdout};
use std::process::{self, Output};

use provender_exec::{GateCall, prepare_terragrunt, run_git};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_settings::Environment;

use crate::commands::exec::run_user_command;
use crate::output::{Format, Printer, install_logger};
use crate::panics::catch_panics;
use crate::runtime::{printer_options, with_session};
use crate::shim::{finish_shim, parse_options, terragrunt_session};

/// Runs as the shim for Terragrunt. Returns only if that is not started.
pub(super) fn run_terragrunt_shim(
    args: &[OsString],
    environment: &Environment,
) -> process::ExitCode {
    finish_shim(catch_panics(|| {
        let command = prepare_terragrunt(args, environment)?;
        if command.downloading_run().is_none() {
            return Err(command.run());
        }
        Err(run_user_command(&terragrunt_session(environment)?, command))
    }))
}

/// Runs as the shim for git, which only Terragrunt has on its `PATH`.
pub(super) fn run_git_shim(args: &[OsString], environment: &Environment) -> process::ExitCode {
    pass_on(catch_panics(|| run_git(args, environment)))
}

/// Runs as Terragrunt's command for credentials, in the directory of a unit.
pub(super) fn run_unit_gate(environment: &Environment) -> process::ExitCode {
    let answer = catch_panics(|| {
        let call = GateCall::new(environment)?;
        if !call.is_repeated(environment) {
            match judge(&call, environment) {
                Ok(verdict) => verdict?,
                Err(error) if call.needs_verdict(environment) => return Err(error),
                // Invalid settings must not keep anyone from the state.
                Err(_) => {}
            }
        }
        call.answer(environment)
    });

    // Terragrunt exits with this code, which is 1 after any refusal of a tool's shim.
    pass_on(answer.map_err(|error| error.with_kind(ErrorKind::Local)))
}

/// The verdict on the unit of `call`. Fails if the settings are invalid.
fn judge(call: &GateCall, environment: &Environment) -> Result<Result<(), Diagnostic>, Diagnostic> {
    let mut cli = parse_options(&call.invocation)?;
    cli.global.format = Format::Text;
    cli.global.chdir = Some(call.dir.clone());
    cli.global.shim_start = call.invocation.run_start(environment);

    let printer = Printer::new(printer_options(&cli.global, environment));
    install_logger(&printer);
    with_session(&cli, environment, &printer, async |session| {
        Ok(Box::pin(call.judge(session)).await)
    })
}

/// Prints the output of another program, and ends as that has.
fn pass_on(output: Result<Output, Diagnostic>) -> process::ExitCode {
    let output = match output {
        Ok(output) => output,
        Err(error) => return finish_shim(Err(error)),
    };

    let written =
        stdout().write_all(&output.stdout).and_then(|()| stderr().write_all(&output.stderr));
    if written.is_err() {
        return process::ExitCode::FAILURE;
    }

    let code = output.status.code().and_then(|code| u8::try_from(code).ok());
    code.map_or(process::ExitCode::FAILURE, process::ExitCode::from)
}
