//! Runs a command: parses arguments, sets up the terminal and the runtime, reports errors, returns
//! the exit code.

use std::ffi::OsString;
use std::io::{self, IsTerminal};
use std::path::Path;
use std::process;
use std::time::Duration;

use clap::{CommandFactory as _, Parser};
use tokio::runtime::{Builder, Runtime};

use crate::cli::args::{ColorChoice, GlobalArgs};
use crate::cli::compatibility::translate_args;
use crate::cli::credentials_helper::{is_helper_call, run_helper};
use crate::cli::definition::{Cli, Command};
use crate::cli::interrupt::{InterruptListener, SHUTDOWN_TIMEOUT, ignore_file_size_signal};
use crate::cli::output::{
    AnyReport, Colour, Format, Printer, PrinterOptions, Verbosity, install_logger, stdout_error,
};
use crate::cli::panics::catch_panics;
use crate::cli::serve_variables::add_serve_variables;
use crate::cli::session::Session;
use crate::cli::shim::run_shim;
use crate::cli::usage::{report_usage, requested_format};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::process::kill_all;
use crate::project::tool_named;
use crate::settings::{Environment, environment, find_invalid_duration_variable};

/// Runs the program and prints all results and errors. The first argument is the program's name,
/// which decides whether it acts as a credentials helper or as a shim. Sets the logger and the
/// panic hook of the process.
pub fn run(
    args: impl IntoIterator<Item = OsString>,
    environment: &Environment,
) -> process::ExitCode {
    let args: Vec<OsString> = args.into_iter().collect();
    if is_helper_call(&args) {
        let printer = plain_printer(Format::Text);
        install_logger(&printer);
        return run_helper(&args, &printer);
    }
    if let Some(tool) = args.first().map(Path::new).and_then(tool_named) {
        return run_shim(tool, &args[1..], environment);
    }

    let args = translate_args(args);
    let format = requested_format(&args);
    let args = match add_serve_variables(args, environment) {
        Ok(args) => args,
        Err(error) => return finish(&plain_printer(format), "serve", Err(error)),
    };

    let cli = match Cli::try_parse_from(&args) {
        Ok(cli) => cli,
        Err(error) => return report_usage(&args, error),
    };

    let printer = Printer::new(printer_options(&cli.global, environment));
    if matches!(cli.command, Command::Serve(_)) {
        install_logger(&printer.with_timestamps());
    } else {
        install_logger(&printer);
    }

    // In two steps, so that a panic on another thread replaces the report instead of following it.
    let result = catch_panics(|| execute(&cli, &args, environment, &printer));
    let finished = catch_panics(|| Ok(finish(&printer, &cli.name, result)));
    finished.unwrap_or_else(|panic| finish(&printer, &cli.name, Err(panic)))
}

/// Prints the result of `command`, and returns the exit code of the process.
pub(super) fn finish(
    printer: &Printer,
    command: &str,
    result: Result<AnyReport, Diagnostic>,
) -> process::ExitCode {
    let report = result.unwrap_or_else(|error| AnyReport::from_error(error, printer));
    let mut code = report.print(printer, command);

    if let Some(cause) = printer.take_write_error() {
        let error = stdout_error(&cause);
        printer.error(&error);
        code = Some(error.exit_code());
    }

    process::ExitCode::from(code.map_or(0, ExitCode::number))
}

/// Tokio's usual runtime, but without its variable `TOKIO_WORKER_THREADS`, which panics if it is
/// not a number.
fn build_runtime() -> io::Result<Runtime> {
    /// Idle threads end quickly, because the allocator keeps freed memory for each thread.
    const THREAD_KEEP_ALIVE: Duration = Duration::from_millis(20);

    let threads = std::thread::available_parallelism()?.get();
    Builder::new_multi_thread()
        .worker_threads(threads)
        .thread_keep_alive(THREAD_KEEP_ALIVE)
        .enable_all()
        .build()
}

fn thread_start_error(cause: &io::Error) -> Diagnostic {
    let hint = "raise the limits on processes and open files; `ulimit -u -n` shows them";
    ExitCode::Local.error("cannot start the worker threads").caused_by(cause).hint(hint)
}

fn execute(
    cli: &Cli,
    args: &[OsString],
    environment: &Environment,
    printer: &Printer,
) -> Result<AnyReport, Diagnostic> {
    // Without signal handlers, so that its command inherits which signals are ignored.
    if let Command::Exec(exec) = &cli.command {
        let options = cli.command.options();
        let session = Session::new(&cli.global, &options, environment, printer.clone())?;
        return exec.run(&session, args).map(AnyReport::new);
    }
    with_session(cli, environment, printer, async |session| dispatch(session, cli).await)
}

/// Runs `work` in the session of a command, until it ends or a signal interrupts it.
pub(super) fn with_session<T>(
    cli: &Cli,
    environment: &Environment,
    printer: &Printer,
    work: impl AsyncFnOnce(&Session<'_>) -> Result<T, Diagnostic>,
) -> Result<T, Diagnostic> {
    if let Some(name) = environment.non_unicode_variable() {
        let error = format!("the environment variable `{name}` is not valid UTF-8");
        return Err(ExitCode::Usage.error(error).hint("change its value, or unset it"));
    }
    if let Some(name) = find_invalid_duration_variable(environment) {
        let error = format!("the environment variable `{name}` is not a duration above 0");
        return Err(ExitCode::Usage
            .error(error)
            .hint("write a number with a unit, such as `30s`, or unset it"));
    }

    let command = cli.name.clone();
    let interrupt_printer = printer.clone();
    let drain_timeout = cli.command.drain_timeout();
    let interrupt =
        InterruptListener::spawn(drain_timeout, cli.command.on_hangup(), move |error| {
            interrupt_printer.show_bars(false);
            finish(&interrupt_printer, &command, Err(error));
        });
    let interrupt = interrupt.map_err(|error| thread_start_error(&error))?;
    let session = Session::new(&cli.global, &cli.command.options(), environment, printer.clone())?;
    let runtime = build_runtime().map_err(|error| thread_start_error(&error))?;
    let result = runtime.block_on(async {
        ignore_file_size_signal();
        tokio::select! {
            result = async {
                let result = work(&session).await;
                session.note_undated_releases();
                session.save_signing_keys().await;
                session.cache.trim().await;
                result
            } => result,
            error = interrupt.wait() => {
                printer.show_bars(false);
                Err(error)
            }
        }
    });
    // Gives blocking work time to remove its temporary files.
    runtime.shutdown_timeout(SHUTDOWN_TIMEOUT);
    kill_all();
    result
}

async fn dispatch(session: &Session<'_>, cli: &Cli) -> Result<AnyReport, Diagnostic> {
    match &cli.command {
        Command::Exec(_) => unreachable!("`exec` needs no runtime"),
        Command::Install(args) => Box::pin(args.run(session)).await,
        Command::Lock(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Verify(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Outdated(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Upgrade(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Tree(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::List(args) => Box::pin(args.run(session)).await,
        Command::Mirror(args) => Box::pin(args.run(session)).await,
        Command::Serve(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Publish(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Login(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Logout(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Auth(args) => Box::pin(args.run(session)).await,
        Command::Versions(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Explain(args) => Box::pin(args.run(session)).await.map(AnyReport::new),
        Command::Cache(args) => Box::pin(args.run(session)).await,
        Command::Completions(args) => {
            args.run(session, Cli::command());
            Ok(AnyReport::new(()))
        }
        Command::Man(args) => args.run(session, Cli::command()).map(AnyReport::new),
    }
}

/// A printer with default settings, for when there are no parsed options.
pub(super) fn plain_printer(format: Format) -> Printer {
    Printer::new(PrinterOptions {
        verbosity: Verbosity::Normal,
        colour: Colour::Off,
        bars: false,
        format,
    })
}

pub(super) fn printer_options(args: &GlobalArgs, environment: &Environment) -> PrinterOptions {
    let verbosity = match (args.quiet, args.verbose) {
        (true, _) => Verbosity::Quiet,
        (false, 0) => Verbosity::Normal,
        (false, 1) => Verbosity::Verbose,
        (false, _) => Verbosity::Debug,
    };
    let is_terminal = std::io::stderr().is_terminal();
    let is_dumb = environment.get(environment::TERM) == Some("dumb");
    let in_ci = environment.non_empty(environment::CI).is_some();
    let coloured = match args.color {
        ColorChoice::Always => true,
        ColorChoice::Never => false,
        ColorChoice::Auto => {
            if environment.non_empty(environment::NO_COLOR).is_some() {
                false
            } else if environment.non_empty(environment::CLICOLOR_FORCE).is_some_and(|v| v != "0") {
                true
            } else {
                is_terminal && !is_dumb
            }
        }
    };
    PrinterOptions {
        verbosity,
        colour: if coloured { Colour::On } else { Colour::Off },
        bars: is_terminal && !is_dumb && !in_ci && !args.no_progress,
        format: args.format,
    }
}
