//! The binary: passes arguments and environment to the library.

use std::process::ExitCode;

use provender::cli;
use provender::settings::Environment;

fn main() -> ExitCode {
    cli::run(std::env::args_os(), &Environment::from_process())
}
