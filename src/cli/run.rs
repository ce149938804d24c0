//! Runs a command: parses arguments, sets up the terminal and the runtime, reports errors, returns
//! the exit code.

use std::ffi::OsString;
use std::io::{self, IsTerminal};
use std::path::Path;
use std::process;
use std::time::Duration;

use clap::error::ErrorKind;
use clap::{Arg, CommandFactory as _, Parser};
use tokio::runtime::{Builder, Runtime};

use crate::cli::args::{ColorChoice, GlobalArgs};
use crate::cli::compatibility::{compat_hint, translate_args};
use crate::cli::credentials_helper::{is_helper_call, run_helper};
use crate::cli::definition::{Cli, Command};
use crate::cli::help::command_with_help;
use crate::cli::interrupt::{InterruptListener, SHUTDOWN_TIMEOUT, ignore_file_size_signal};
use crate::cli::output::{
    Colour, JsonReport, Printer, PrinterOptions, RunningCommand, Verbosity, install_logger,
    is_safe_line,
};
use crate::cli::panics::catch_panics;
use crate::cli::print_summary::stdout_error;
use crate::cli::serve_variables::add_serve_variables;
use crate::cli::session::Session;
use crate::cli::stand_in::{run_stand_in, tool_named};
use crate::diagnostic::{Diagnostic, ExitCode, Hint, hint};
use crate::process::kill_all;
use crate::settings::{Environment, environment, find_invalid_numeric_variable};

/// Runs the program and prints all results and errors. The first argument is the program's name,
/// which decides whether it acts as a credentials helper or as a stand-in. Sets the logger and the
/// panic hook of the process.
pub fn run(
    args: impl IntoIterator<Item = OsString>,
    environment: &Environment,
) -> process::ExitCode {
    let args: Vec<OsString> = args.into_iter().collect();
    if is_helper_call(&args) {
        let printer = plain_printer(false);
        install_logger(&printer);
        return run_helper(&args, &printer);
    }
    if let Some(tool) = args.first().map(Path::new).and_then(tool_named) {
        return run_stand_in(tool, &args[1..], environment);
    }

    let json = wants_json(&args);
    let args = match add_serve_variables(translate_args(args), environment) {
        Ok(args) => args,
        Err(error) => {
            report_failure(&plain_printer(json), "serve", &error);
            return process::ExitCode::from(error.exit_code().number());
        }
    };

    let cli = match Cli::try_parse_from(&args) {
        Ok(cli) => cli,
        Err(error) => {
            // Only a command line that prints help pays for its layout.
            let with_help = command_with_help().try_get_matches_from(&args).err();
            return report_usage(&args, &with_help.unwrap_or(error));
        }
    };
    let printer = Printer::new(printer_options(&cli.global, environment));
    if matches!(cli.command, Command::Serve(_)) {
        install_logger(&printer.with_timestamps());
    } else {
        install_logger(&printer);
    }

    running_command(&args).install();
    let code = match catch_panics(|| execute(&cli, &args, environment, &printer)) {
        Ok(code) => code,
        Err(error) => {
            report_failure(&printer, cli.command.name(), &error);
            Some(error.exit_code())
        }
    };
    if let Some(source) = printer.take_write_error() {
        let error = stdout_error(&source);
        printer.error(&error);
        return process::ExitCode::from(error.exit_code().number());
    }
    process::ExitCode::from(code.map_or(0, ExitCode::number))
}

/// The command line without the program's name and the global options.
fn running_command(args: &[OsString]) -> RunningCommand {
    let cli = Cli::command();
    let mut words = args.iter().skip(1).map(|arg| arg.to_string_lossy());
    let mut command_args = Vec::new();
    while let Some(word) = words.next() {
        let name = word.split('=').next().unwrap_or_default();
        let matches_name = |option: &&Arg| {
            option.get_long().is_some_and(|long| name == format!("--{long}"))
                || option.get_short().is_some_and(|short| name.starts_with(&format!("-{short}")))
        };
        let is_bare = name == word && (name.starts_with("--") || name.len() == 2);
        match cli.get_arguments().find(matches_name) {
            Some(option) if is_bare && option.get_action().takes_values() => drop(words.next()),
            Some(_) => {}
            None if word.starts_with("--") => {
                command_args.extend(word.splitn(2, '=').map(str::to_owned));
            }
            None => command_args.push(word.to_string()),
        }
    }
    RunningCommand(command_args)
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
) -> Result<Option<ExitCode>, Diagnostic> {
    // Without signal handlers, so that its command inherits which signals are ignored.
    if let Command::Exec(exec) = &cli.command {
        let options = cli.command.options();
        let session = Session::new(&cli.global, &options, environment, printer.clone())?;
        return exec.run(&session, args).map(|()| None);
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
    if let Some(name) = find_invalid_numeric_variable(environment) {
        let error = format!("the environment variable `{name}` is not a whole number above 0");
        return Err(ExitCode::Usage
            .error(error)
            .hint("write the number without a unit, or unset it"));
    }
    let (command, interrupt_printer) = (cli.command.name(), printer.clone());
    let drain_timeout = cli.command.drain_timeout();
    let interrupt =
        InterruptListener::spawn(drain_timeout, cli.command.on_hangup(), move |error| {
            interrupt_printer.show_bars(false);
            report_failure(&interrupt_printer, command, &error);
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

async fn dispatch(session: &Session<'_>, cli: &Cli) -> Result<Option<ExitCode>, Diagnostic> {
    match &cli.command {
        Command::Install(args) => args.run(session).await,
        Command::Exec(_) => unreachable!("`exec` needs no runtime"),
        Command::Mirror(args) => Box::pin(args.run(session)).await,
        Command::Prune(args) => args.run(session).await,
        Command::Serve(args) => Box::pin(args.run(session, &cli.global)).await,
        Command::Lock(args) => args.run(session).await,
        Command::Upgrade(args) => args.run(session).await,
        Command::Outdated(args) => args.run(session).await,
        Command::Tree(args) => Box::pin(args.run(session)).await,
        Command::List(args) => args.run(session).await,
        Command::Verify(args) => args.run(session).await,
        Command::Versions(args) => args.run(session).await,
        Command::Explain(args) => args.run(session).await,
        Command::Cache(args) => args.run(session).await,
        Command::Login(args) => args.run(session).await,
        Command::Logout(args) => args.run(session).await,
        Command::Auth(args) => args.run(session).await,
        Command::Completions(args) => Ok(args.run(session, Cli::command())),
        Command::Man(args) => args.run(session, Cli::command()),
    }
}

fn report_failure(printer: &Printer, command: &'static str, error: &Diagnostic) {
    if printer.is_json() {
        printer.json(&JsonReport::from_error(command, error, printer.take_finished()));
    } else {
        printer.error(error);
    }
}

/// Prints help, the version or a usage error. Uses clap's own output, which repeats arguments
/// unchanged, unless that could break the layout, `--json` is given or there is a better hint.
fn report_usage(args: &[OsString], error: &clap::Error) -> process::ExitCode {
    let json = wants_json(args);
    let is_plain = |arg: &OsString| is_safe_line(&arg.to_string_lossy());
    let hint = compat_hint(args).filter(|_| !is_help_or_version(error));
    if is_help_or_version(error) || (!json && hint.is_none() && args.iter().all(is_plain)) {
        return print_clap_message(error);
    }
    let failure = usage_failure(error, hint);
    report_failure(&plain_printer(json), "provender", &failure);
    process::ExitCode::from(failure.exit_code().number())
}

/// Help and version go to stdout with exit code 0; anything else is a usage error. A closed pipe is
/// not an error.
#[expect(clippy::print_stderr, reason = "clap renders its own messages, before there is a printer")]
fn print_clap_message(error: &clap::Error) -> process::ExitCode {
    let is_help_or_version = is_help_or_version(error);
    let code = match error.print() {
        Err(cause) if cause.kind() != io::ErrorKind::BrokenPipe => {
            eprintln!("error: cannot write to standard output: {cause}");
            ExitCode::Local.number()
        }
        Ok(()) | Err(_) if is_help_or_version => 0,
        Ok(()) | Err(_) => ExitCode::Usage.number(),
    };
    process::ExitCode::from(code)
}

/// Whether `--json` is among the arguments, for command lines that do not parse.
fn wants_json(args: &[OsString]) -> bool {
    let options = args.iter().take_while(|arg| *arg != "--");
    options.into_iter().any(|arg| arg == "--json")
}

fn is_help_or_version(error: &clap::Error) -> bool {
    matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion)
}

/// Converts a clap error to the form used in reports.
fn usage_failure(error: &clap::Error, hint: Option<Hint>) -> Diagnostic {
    let text = error.to_string();
    // Clap separates the message from the usage text by a blank line.
    let message = text.split("\n\n").next().unwrap_or_default();
    let words: Vec<&str> = message.split_whitespace().collect();
    let message = words.join(" ");
    let message = message.trim_start_matches("error: ").to_owned();
    let hint = hint.unwrap_or_else(|| hint!("see ", ["--help"]));
    ExitCode::Usage.error(message).hint(hint)
}

/// A printer with default settings, for when there are no parsed options.
pub(super) fn plain_printer(json: bool) -> Printer {
    Printer::new(PrinterOptions {
        verbosity: Verbosity::Normal,
        colour: Colour::Off,
        bars: false,
        json,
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
        json: args.json,
    }
}
