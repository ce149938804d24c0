//! Forwards signals to a child process, so that it gets each of them once.
//!
//! The tools stop cleanly at the first interrupt, and abort without saving the state at the second.
//! So a signal that was sent to the whole process group, as by Ctrl-C, must not be forwarded.

use std::io::{self, Write as _};
use std::os::unix::process::ExitStatusExt as _;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use signal_hook::consts::{SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
use signal_hook::iterator::Signals;

/// Equal signals within this time count as one, because `timeout` signals its child and then the
/// whole process group.
const DEBOUNCE: Duration = Duration::from_millis(50);

/// Runs `command` to its end, in the process group of this program.
pub(super) fn run_forwarding_signals(command: &mut Command) -> io::Result<ExitStatus> {
    let mut signals = Signals::new([SIGCHLD, SIGTERM])?;
    let mut child = command.spawn()?;

    // Handle these signals only after the spawn, so that the child inherits which of them are
    // ignored, as under `nohup`.
    for signal in [SIGHUP, SIGINT, SIGQUIT, SIGUSR1, SIGUSR2] {
        signals.add_signal(signal)?;
    }
    let mut monitor = GroupMonitor::start(&child);

    loop {
        if let Some(status) = child.try_wait()? {
            monitor.stop();
            return Ok(status);
        }

        let mut received: Vec<i32> = signals.wait().filter(|signal| *signal != SIGCHLD).collect();
        if received.is_empty() {
            continue;
        }

        std::thread::sleep(DEBOUNCE);
        received.extend(signals.pending());
        received.sort_unstable();
        received.dedup();

        let sent_to_group = std::mem::replace(&mut monitor, GroupMonitor::start(&child)).stop();
        received.retain(|signal| *signal != SIGCHLD && Some(*signal) != sent_to_group);
        for signal in received.into_iter().filter_map(Signal::from_named_raw) {
            if let Err(error) = kill_process(Pid::from_child(&child), signal) {
                tracing::debug!("cannot forward a signal: {error}");
            }
        }
    }
}

/// An idle shell in this process group. A signal handler cannot tell whether a signal was sent to
/// the group, but such a signal ends the shell.
///
/// The shell also kills the command if this process gets `SIGKILL`, which cannot be forwarded. On a
/// system without a shell, all other signals are forwarded.
struct GroupMonitor(io::Result<Child>);

impl GroupMonitor {
    #[expect(clippy::disallowed_methods, reason = "the script is fixed (promise 1)")]
    fn start(command: &Child) -> Self {
        let script = format!("read line || kill -KILL {}", command.id());

        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", &script]).env_clear().current_dir("/");
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        Self(shell.spawn())
    }

    /// Ends the shell. Returns the signal that has already ended it, if any.
    fn stop(self) -> Option<i32> {
        let mut shell = self.0.ok()?;
        let _has_ended = shell.stdin.take()?.write_all(b"\n");

        shell.wait().ok()?.signal()
    }
}
