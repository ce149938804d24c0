//! Runs the user's command as a child process that behaves as if it had replaced this one.

use std::io;
use std::path::Path;
use std::process::{Command, ExitStatus};
use std::sync::atomic::{AtomicBool, Ordering};

use crate::diagnostic::{Diagnostic, ErrorKind, UserDisplay};

static HAS_COMMAND: AtomicBool = AtomicBool::new(false);

/// Whether [`run_and_exit`] is running the user's command. On a signal, this process must then wait
/// for the command instead of exiting.
pub fn has_foreground_command() -> bool {
    HAS_COMMAND.load(Ordering::Relaxed)
}

/// Runs `command`, calls `after`, and ends this process with the command's exit code or signal,
/// unless `after` returns another code. Returns only if the command cannot start.
#[expect(clippy::exit, reason = "an exit code has more than 8 bits on Windows")]
pub fn run_and_exit(
    mut command: Command,
    after: impl FnOnce(ExitStatus) -> Option<u8>,
) -> Diagnostic {
    HAS_COMMAND.store(true, Ordering::Relaxed);
    let status = match run(&mut command) {
        Ok(status) => status,
        Err(error) => return start_error(&command, &error),
    };

    // Allow child processes again after `kill_all`, since `after` may need a credentials helper.
    super::RUNNING.lock().get_or_insert_default();
    if let Some(code) = after(status) {
        std::process::exit(code.into());
    }

    #[cfg(unix)]
    if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
        // The first process of a container cannot end by its own signal.
        if std::process::id() != 1 {
            let _unknown_signal = signal_hook::low_level::emulate_default_handler(signal);
        }
        std::process::exit(128 + signal);
    }
    std::process::exit(status.code().unwrap_or(1))
}

/// The error for a command that cannot be started.
pub(super) fn start_error(command: &Command, error: &io::Error) -> Diagnostic {
    let program = Path::new(command.get_program());
    let hint = (error.kind() == io::ErrorKind::NotFound).then(|| {
        if program.components().count() == 1 {
            "check the spelling of the command, and that its directory is on `PATH`"
        } else {
            "check the path; for a script, also check the program in its first line"
        }
    });

    let message = format!("cannot run `{}`", program.user_display());
    ErrorKind::Local.error(message).caused_by(error).with_hints(hint)
}

#[cfg(unix)]
fn run(command: &mut Command) -> io::Result<ExitStatus> {
    super::signals::run_forwarding_signals(command)
}

/// The command gets Ctrl-C from the console. This process ignores it and waits for the command.
#[cfg(not(unix))]
fn run(command: &mut Command) -> io::Result<ExitStatus> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let _guard = runtime.enter();
    let _ctrl_c = tokio::signal::windows::ctrl_c()?;

    command.status()
}
