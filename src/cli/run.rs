//! The entry point: parses the arguments and dispatches to a command, a shim or the credentials
//! helper.

use std::ffi::OsString;
use std::path::Path;
use std::process;

use clap::{CommandFactory as _, Parser as _};

use provender_exec::{Invocation, ToolProgram, is_git, is_terragrunt, is_unit_gate};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::process::run_if_detaching;
use provender_foundation::secret::register_address;
use provender_project::{available_versions, check, diff};
use provender_settings::Environment;

use crate::commands::completions::completion_script;
use crate::compatibility::translate_args;
use crate::credentials_helper::{is_helper_call, run_helper};
use crate::definition::{Cli, Command};
use crate::output::{AnyReport, Format, Printer, install_logger};
use crate::panics::{catch_fatal_panic, catch_panics};
use crate::runtime::{finish, plain_printer, printer_options, with_session};
use crate::serve_variables::add_serve_variables;
use crate::session::Session;
use crate::shim::run_shim;
use crate::terragrunt_shims::{run_git_shim, run_terragrunt_shim, run_unit_gate};
use crate::usage::{report_usage, requested_format};

/// Runs the program and prints all results and errors. The first argument is the program's name,
/// which decides whether it acts as a credentials helper or as a shim. Sets the logger and the
/// panic hook of the process.
pub fn run(
    args: impl IntoIterator<Item = OsString>,
    environment: &Environment,
) -> process::ExitCode {
    if let Err(error) = run_if_detaching() {
        return finish(&plain_printer(Format::Text), "", Err(error));
    }

    let args: Vec<OsString> = args.into_iter().collect();
    if is_helper_call(&args) {
        let printer = plain_printer(Format::Text);
        install_logger(&printer);
        return run_helper(&args, &printer);
    }

    let environment = &Invocation::user_environment(environment);
    if let Some((name, args)) = args.split_first() {
        let name = Path::new(name);
        if is_git(name) {
            return run_git_shim(args, environment);
        }
        if let Some(tool) = ToolProgram::parse(name) {
            return run_shim(&tool, name, args, environment);
        }
        if is_unit_gate(name) {
            return run_unit_gate(environment);
        }
        if is_terragrunt(name) {
            return run_terragrunt_shim(args, environment);
        }
    }

    register_addresses(&args);
    let args = translate_args(args);
    let format = requested_format(&args);
    let args = match add_serve_variables(args, environment) {
        Ok(args) => args,
        Err(error) => return finish(&plain_printer(format), "serve", Err(error)),
    };

    let mut cli = match Cli::try_parse_from(&args) {
        Ok(cli) => cli,
        Err(error) => return report_usage(&args, error),
    };

    let printer = Printer::new(printer_options(&cli.global, environment));
    if matches!(cli.command, Command::Serve(_)) {
        install_logger(&printer.with_timestamps());
    } else {
        install_logger(&printer);
    }

    let dir = cli.global.chdir.as_deref().unwrap_or(Path::new("."));
    if let Err(error) = cli.command.move_paths_to_roots(dir) {
        return finish(&printer, &cli.name, Err(error));
    }

    // Catch panics separately for running and printing, so that a panic which the command has
    // survived joins the errors of its report instead of following it.
    let result = catch_fatal_panic(|| execute(&cli, &args, environment, &printer));
    let finished = catch_panics(|| Ok(finish(&printer, &cli.name, result)));
    finished.unwrap_or_else(|panic| finish(&printer, &cli.name, Err(panic)))
}

fn execute(
    cli: &Cli,
    args: &[OsString],
    environment: &Environment,
    printer: &Printer,
) -> Result<AnyReport, Diagnostic> {
    // `exec` installs no signal handlers, so that its command inherits which signals are ignored.
    if let Command::Exec(exec) = &cli.command {
        let options = cli.command.options();
        let session = Session::new(&cli.global, &options, environment, printer.clone())?;
        return exec.run(&session, args).map(AnyReport::new);
    }

    with_session(cli, environment, printer, async |session| dispatch(session, cli).await)
}

async fn dispatch(session: &Session<'_>, cli: &Cli) -> Result<AnyReport, Diagnostic> {
    match &cli.command {
        Command::Exec(_) => unreachable!("`exec` needs no runtime"),
        Command::Install(args) => Box::pin(args.run(session)).await,
        Command::Lock(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Verify(args) => {
            Box::pin(args.run(session, &cli.global.shared)).await.map(AnyReport::new)
        }
        Command::Check(_) => Box::pin(check(session)).await.map(AnyReport::new),
        Command::Outdated(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Upgrade(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Diff(args) => {
            let report = diff(session, args.old.as_deref(), args.new.as_deref());
            Box::pin(report).await.map(AnyReport::new)
        }
        Command::Tree(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::List(args) => Box::pin(args.run(session)).await,
        Command::Mirror(args) => Box::pin(args.run(session)).await,
        Command::Serve(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Publish(args) => Box::pin(args.run(session)).await,
        Command::Login(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Logout(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Auth(args) => Box::pin(args.run(session)).await,
        Command::Versions(args) => {
            Box::pin(available_versions(session, &args.address)).await.map(AnyReport::new)
        }
        Command::Explain(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Cache(args) => Box::pin(args.run(session)).await,
        Command::Completions(args) => {
            session.printer.document(&completion_script(Cli::command(), args.shell));
            Ok(AnyReport::new(()))
        }
        Command::Man(args) => args.run(session, Cli::command()).map(AnyReport::new),
    }
}

/// Any argument may be an address with a typo, whose password no message may show (promise 5).
fn register_addresses(args: &[OsString]) {
    for arg in args.iter().skip(1).filter_map(|arg| arg.to_str()) {
        let option = arg.strip_prefix('-').and_then(|option| option.split_once('='));
        register_address(option.map_or(arg, |(_, value)| value));
    }
}
