//! The steps that commands, shims and usage errors share: setting up the printer, the async runtime
//! and the session, and turning a result into an exit code.

use std::io::{self, IsTerminal};
use std::process;
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::process::{
    is_in_foreground, kill_all, raise_open_file_limit, share_terminal,
};
use provender_settings::{Environment, environment, find_invalid_duration_variable};

use crate::args::{ColorChoice, GlobalArgs};
use crate::commands::serve::ServeArgs;
use crate::definition::{Cli, Command};
use crate::exit_codes::exit_code;
use crate::interrupt::{
    InterruptListener, SHUTDOWN_TIMEOUT, ignore_file_size_signal, thread_start_error,
};
use crate::output::{
    AnyReport, Colour, Format, Printer, PrinterOptions, Spinner, Verbosity, is_interactive,
    stdout_error,
};
use crate::panics::take_first_panic;
use crate::session::Session;

/// Prints the result of `command`, and returns the exit code of the process. The first panic counts
/// as one more error, even if the command has gone on after it.
pub(super) fn finish(
    printer: &Printer,
    command: &str,
    result: Result<AnyReport, Diagnostic>,
) -> process::ExitCode {
    let report = result.unwrap_or_else(|error| AnyReport::from_error(error, printer));
    let mut kind = report.print(printer, command, take_first_panic());

    if let Some(cause) = printer.take_write_error() {
        let error = stdout_error(&cause);
        printer.error(&error);
        kind = Some(error.kind());
    }

    process::ExitCode::from(kind.map_or(0, exit_code))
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

/// Runs `work` in the session of a command, until it ends or a signal interrupts it.
pub(super) fn with_session<T>(
    cli: &Cli,
    environment: &Environment,
    printer: &Printer,
    work: impl AsyncFnOnce(&Session<'_>) -> Result<T, Diagnostic>,
) -> Result<T, Diagnostic> {
    if let Some(name) = environment.non_unicode_variable() {
        let error = format!("the environment variable `{name}` is not valid UTF-8");
        return Err(ErrorKind::Usage.error(error).hint("change its value, or unset it"));
    }
    if let Some(name) = find_invalid_duration_variable(environment) {
        let error = format!("the environment variable `{name}` is not a duration above 0");
        return Err(ErrorKind::Usage
            .error(error)
            .hint("write a number with a unit, such as `30s`, or unset it"));
    }

    let command = cli.name.clone();
    let interrupt_printer = printer.clone();
    let is_server = matches!(cli.command, Command::Serve(_));
    let drain_timeout = is_server.then_some(ServeArgs::DRAIN_TIMEOUT);
    let interrupt = InterruptListener::spawn(drain_timeout, move |error| {
        interrupt_printer.show_bars(false);
        finish(&interrupt_printer, &command, Err(error));
    });
    let interrupt = interrupt.map_err(|error| thread_start_error(&error))?;

    raise_open_file_limit();
    // A prompt for a password would block the clients of a server. `diff` can do without a package,
    // and its sources are not reviewed yet.
    if can_prompt(environment) && !is_server && !matches!(cli.command, Command::Diff(_)) {
        let printer = printer.clone();
        share_terminal(move |show| printer.show_bars(show));
    }

    let session = Session::new(&cli.global, &cli.command.options(), environment, printer.clone())?;
    let runtime = build_runtime().map_err(|error| thread_start_error(&error))?;

    let spinner = Spinner::start(if is_server { None } else { printer.bars() });
    let result = runtime.block_on(async {
        ignore_file_size_signal();
        tokio::select! {
            result = async {
                let result = work(&session).await;
                session.note_undated_releases();
                session.save_revocations().await;
                session.cache.trim().await;
                result
            } => result,
            error = interrupt.wait() => {
                printer.show_bars(false);
                Err(error)
            }
        }
    });

    drop(spinner);

    // Gives blocking work time to remove its temporary files.
    runtime.shutdown_timeout(SHUTDOWN_TIMEOUT);
    kill_all();

    result
}

/// Whether a user can answer a password prompt. In CI, a controlling terminal is not enough,
/// because nobody may be watching it, as with `docker run -t`.
fn can_prompt(environment: &Environment) -> bool {
    is_interactive() || (is_in_foreground() && !is_ci(environment))
}

fn is_ci(environment: &Environment) -> bool {
    environment.non_empty(environment::CI).is_some()
}

/// A printer with default settings, for when there are no parsed options.
pub(super) fn plain_printer(format: Format) -> Printer {
    Printer::new(PrinterOptions {
        verbosity: Verbosity::Normal,
        colour: Colour::Off,
        stdout_colour: Colour::Off,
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

    let colour = |is_terminal: bool| {
        let is_on = match args.color {
            ColorChoice::Always => true,
            ColorChoice::Never => false,
            ColorChoice::Auto => {
                let is_forced = environment
                    .non_empty(environment::CLICOLOR_FORCE)
                    .is_some_and(|value| value != "0");
                environment.non_empty(environment::NO_COLOR).is_none()
                    && (is_forced || is_terminal && !is_dumb)
            }
        };
        if is_on { Colour::On } else { Colour::Off }
    };

    PrinterOptions {
        verbosity,
        colour: colour(is_terminal),
        stdout_colour: colour(io::stdout().is_terminal()),
        bars: is_terminal && !is_dumb && !is_ci(environment) && !args.no_progress,
        format: args.format,
    }
}
