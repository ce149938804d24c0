//! Stops the program cleanly on Ctrl-C and similar signals.

use std::sync::mpsc;
use std::time::Duration;
use std::{io, thread};

use tokio::runtime::Builder;
use tokio::sync::oneshot;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::cancel_lock_waits;
use provender_foundation::process::{
    defer_interruption, has_foreground_command, kill_all, restore_terminal,
};

use crate::exit_codes::exit_code;

/// How long blocking work may continue after an interruption to remove its temporary files. Any
/// leftovers are harmless.
pub(super) const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);

/// How long the program may take to end after an interruption, and then to print its last message.
const EXIT_TIMEOUT: Duration = Duration::from_secs(3);
const FINAL_MESSAGE_TIMEOUT: Duration = Duration::from_millis(500);

/// Two signals within this time count as one, because `timeout(1)` sends its signal twice.
const DEBOUNCE: Duration = Duration::from_millis(50);

/// What SIGHUP does to a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OnHangup {
    Stop,
    /// The command keeps running. `serve` reloads its files on SIGHUP.
    Continue,
}

/// Resolves when the program is interrupted.
pub(super) struct InterruptListener(oneshot::Receiver<()>);

impl InterruptListener {
    /// Starts to watch for interruptions, on a separate thread so that neither computations nor a
    /// hanging disk can block it. If the program does not end soon after the first interruption,
    /// calls `print_error` and ends the process. A second signal ends it immediately.
    ///
    /// With a `drain_timeout`, the command has that long to stop by itself, or until another
    /// signal. It is a server then, which also outlives SIGHUP.
    pub(super) fn spawn(
        drain_timeout: Option<Duration>,
        print_error: impl FnOnce(Diagnostic) + Send + 'static,
    ) -> io::Result<Self> {
        let on_hangup = if drain_timeout.is_some() { OnHangup::Continue } else { OnHangup::Stop };
        let (sender, receiver) = oneshot::channel();
        let runtime = Builder::new_current_thread().enable_all().build()?;

        thread::Builder::new().spawn(move || {
            runtime.block_on(async {
                wait_for_signal(on_hangup).await;
                if has_foreground_command() {
                    std::future::pending::<()>().await;
                }

                if let Some(timeout) = drain_timeout {
                    tokio::time::sleep(DEBOUNCE).await;
                    let _elapsed = tokio::time::timeout(timeout, wait_for_signal(on_hangup)).await;
                }

                let second_signal = async {
                    tokio::time::sleep(DEBOUNCE).await;
                    wait_for_signal(on_hangup).await;
                };
                let _guard = tokio::select! {
                    guard = defer_interruption() => guard,
                    () = second_signal => return,
                };

                cancel_lock_waits();
                restore_terminal();
                // The program may have ended in the meantime.
                let _ended = sender.send(());

                tokio::time::sleep(DEBOUNCE).await;
                tokio::select! {
                    () = wait_for_signal(on_hangup) => return,
                    () = tokio::time::sleep(EXIT_TIMEOUT) => {}
                }

                run_with_timeout(move || print_error(interrupted()));
            });
            exit_now();
        })?;

        Ok(Self(receiver))
    }

    pub(super) async fn wait(self) -> Diagnostic {
        match self.0.await {
            Ok(()) => interrupted(),
            Err(_) => std::future::pending().await,
        }
    }
}

/// Runs `print_error` on its own thread with a timeout, because whatever blocks the program may
/// also block its output.
fn run_with_timeout(print_error: impl FnOnce() + Send + 'static) {
    let (sender, done) = mpsc::channel();
    let handle = thread::Builder::new().spawn(move || {
        print_error();
        sender.send(())
    });

    // Ignore a failure to print, because logging the failure could block, too.
    let _done = handle.map(|_| done.recv_timeout(FINAL_MESSAGE_TIMEOUT));
}

#[expect(clippy::exit, reason = "nothing else ends a computation")]
fn exit_now() {
    kill_all();
    std::process::exit(exit_code(ErrorKind::Interrupted).into());
}

/// Waits for Ctrl-C, SIGTERM, SIGQUIT or, if `on_hangup` says so, SIGHUP. Signals from before the
/// first poll are missed.
#[cfg(unix)]
pub(super) async fn wait_for_signal(on_hangup: OnHangup) {
    use tokio::signal::unix::{SignalKind, signal};

    let streams = [SignalKind::terminate(), SignalKind::hangup(), SignalKind::quit()].map(signal);
    let [Ok(mut terminate), Ok(mut hang_up), Ok(mut quit)] = streams else {
        tracing::debug!("cannot wait for signals");
        return std::future::pending().await;
    };

    tokio::select! {
        _ = terminate.recv() => {}
        _ = hang_up.recv(), if on_hangup == OnHangup::Stop => {}
        _ = quit.recv() => {}
        result = tokio::signal::ctrl_c() => wait_forever_on_error(result).await,
    }
}

/// Makes a write fail when it exceeds the limit on file sizes, instead of ending the process.
#[cfg(unix)]
pub(super) fn ignore_file_size_signal() {
    use tokio::signal::unix::{SignalKind, signal};

    /// `SIGXFSZ` on Linux, macOS and the BSDs.
    const FILE_SIZE_EXCEEDED: i32 = 25;

    // Once a signal has a handler, its default action no longer applies. The handler stays
    // installed.
    if let Err(error) = signal(SignalKind::from_raw(FILE_SIZE_EXCEEDED)) {
        tracing::debug!("exceeding the file size limit will end the process: {error}");
    }
}

/// Does nothing, since only Unix has a signal for exceeding the file size limit.
#[cfg(not(unix))]
pub(super) fn ignore_file_size_signal() {}

#[cfg(not(unix))]
pub(super) async fn wait_for_signal(_on_hangup: OnHangup) {
    wait_forever_on_error(tokio::signal::ctrl_c().await).await;
}

/// If signals cannot be caught, the system's default action applies, so wait forever.
async fn wait_forever_on_error(result: io::Result<()>) {
    if let Err(error) = result {
        tracing::debug!("cannot wait for the interrupt signal: {error}");
        std::future::pending::<()>().await;
    }
}

pub(super) fn thread_start_error(cause: &io::Error) -> Diagnostic {
    let hint = "raise the limits on processes and open files; `ulimit -u -n` shows them";
    ErrorKind::Local.error("cannot start the worker threads").caused_by(cause).hint(hint)
}

fn interrupted() -> Diagnostic {
    let hint = "finished work is kept; run the command again to continue";
    ErrorKind::Interrupted.error("interrupted").hint(hint)
}
