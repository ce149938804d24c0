//! The binary: passes arguments and environment to the library.

use std::process::ExitCode;

use provender::commands;
use provender::config::Environment;

fn main() -> ExitCode {
    commands::run(std::env::args_os(), &Environment::from_process())
}
