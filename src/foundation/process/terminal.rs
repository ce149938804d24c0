//! The terminal on which git, ssh and credentials helpers ask for passwords.
//!
//! Many of them may run at once, so one at a time gets the terminal, and no progress bar is drawn
//! meanwhile.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitStatus;
use std::sync::OnceLock;

use parking_lot::Mutex as SyncMutex;
use tokio::process::Command;
use tokio::sync::{Mutex, MutexGuard};

use crate::diagnostic::Diagnostic;
use crate::process::{replace_with, user_command};

type ShowProgress = Box<dyn Fn(bool) + Send + Sync>;
type RestoreTerminal = Box<dyn Fn() + Send>;

static TERMINAL: OnceLock<Mutex<ShowProgress>> = OnceLock::new();
/// The function that restores the terminal's settings. It is set while a prompt may be open.
static RESTORE: SyncMutex<Option<RestoreTerminal>> = SyncMutex::new(None);

/// Exclusive use of the terminal. Progress bars are hidden until it is dropped. Dropping it also
/// restores the terminal's settings, for a child process that was killed at its prompt.
pub struct TerminalGuard {
    _settings: SavedTerminal,
    show_progress: MutexGuard<'static, ShowProgress>,
}

/// Restores the settings of the terminal when it is dropped. A prompt that is killed leaves the
/// echo off.
pub struct SavedTerminal(());

/// Declares that a user sees the terminal of this process. `show_progress` hides the progress bars
/// with `false`, and shows them again with `true`.
pub fn share_terminal(show_progress: impl Fn(bool) + Send + Sync + 'static) {
    TERMINAL.get_or_init(|| Mutex::new(Box::new(show_progress)));
}

/// Whether a user can answer prompts; see [`share_terminal`].
pub fn is_terminal_shared() -> bool {
    TERMINAL.get().is_some()
}

/// Waits until no other child process uses the terminal; `None` if no user sees one.
pub async fn acquire_terminal() -> Option<TerminalGuard> {
    let show_progress = TERMINAL.get()?.lock().await;
    show_progress(false);
    Some(TerminalGuard { _settings: save_terminal(), show_progress })
}

/// Whether a child process can open the terminal, even if all streams are redirected.
pub fn has_controlling_terminal() -> bool {
    cfg!(unix) && std::fs::File::open("/dev/tty").is_ok()
}

/// Whether this process may read from its terminal, even if all streams are redirected.
#[cfg(unix)]
pub fn is_in_foreground() -> bool {
    let Ok(terminal) = std::fs::File::open("/dev/tty") else { return false };
    rustix::termios::tcgetpgrp(terminal) == Ok(rustix::process::getpgrp())
}

/// Always `false`, since this system has no process groups.
#[cfg(not(unix))]
pub fn is_in_foreground() -> bool {
    false
}

/// Remembers the settings of the terminal before a prompt.
pub fn save_terminal() -> SavedTerminal {
    *RESTORE.lock() = read_settings();
    SavedTerminal(())
}

/// Undoes what an open prompt has changed in the terminal's settings.
pub fn restore_terminal() {
    if let Some(restore) = &*RESTORE.lock() {
        restore();
    }
}

/// Returns a function that restores the terminal's current settings. `None` in a background
/// process, where the settings belong to another program.
#[cfg(unix)]
fn read_settings() -> Option<RestoreTerminal> {
    use rustix::termios::{OptionalActions, tcgetattr, tcsetattr};

    if !is_in_foreground() {
        return None;
    }

    let terminal = std::fs::File::open("/dev/tty").ok()?;
    let settings = tcgetattr(&terminal).ok()?;
    Some(Box::new(move || {
        if is_in_foreground() {
            // The terminal may be gone, and then nothing can be printed either.
            let _restored = tcsetattr(&terminal, OptionalActions::Now, &settings);
        }
    }))
}

/// Always `None`: shells on this system restore the console's settings themselves.
#[cfg(not(unix))]
fn read_settings() -> Option<RestoreTerminal> {
    None
}

/// Writes the output of a child process directly to the terminal. The caller holds a
/// [`TerminalGuard`].
pub fn write_to_terminal(text: &str) {
    let device = if cfg!(windows) { "CONOUT$" } else { "/dev/tty" };
    let terminal = std::fs::File::options().write(true).open(device);

    if let Err(error) = terminal.and_then(|mut terminal| terminal.write_all(text.as_bytes())) {
        tracing::debug!("cannot write to the terminal: {error}");
    }
}

impl TerminalGuard {
    /// Releases the terminal without restoring its settings, which another program may have changed
    /// in the meantime.
    pub fn release(self) {
        *RESTORE.lock() = None;
        drop(self);
    }

    /// Like [`Self::release`], but restores the settings if a signal has ended the child process.
    pub fn release_after(self, status: ExitStatus) {
        // Shells report a signal as 128 plus its number.
        if !matches!(status.code(), None | Some(129..160)) {
            self.release();
        }
    }
}

impl Drop for TerminalGuard {
    fn drop(&mut self) {
        (self.show_progress)(true);
    }
}

impl Drop for SavedTerminal {
    fn drop(&mut self) {
        restore_terminal();
        *RESTORE.lock() = None;
    }
}

const NAME: &str = "provender-detach";

/// The path by which this program can start itself. Unset unless [`run_if_detaching`] was called.
static PROGRAM: OnceLock<PathBuf> = OnceLock::new();

/// If [`without_terminal`] has started this process, leaves the terminal and replaces the process
/// with the command in its arguments. Otherwise, enables [`without_terminal`] and returns. Call it
/// at the start of `main`.
///
/// Fails if the command cannot start.
pub fn run_if_detaching() -> Result<(), Diagnostic> {
    // Read the real arguments of the process, since a program that embeds this library may pass
    // other arguments to it.
    let args: Vec<_> = std::env::args_os().collect();
    if let [name, program, arguments @ ..] = args.as_slice()
        && name == NAME
    {
        // `setsid` fails only for the leader of a process group, which this process is not.
        #[cfg(unix)]
        let _session = rustix::process::setsid();

        let mut command = user_command(program);
        command.args(arguments);
        return Err(replace_with(command));
    }

    if let Ok(program) = own_program() {
        PROGRAM.get_or_init(|| program);
    }
    Ok(())
}

/// The path of this program. On Linux, it still works after the program's file was replaced or
/// removed.
fn own_program() -> std::io::Result<PathBuf> {
    if cfg!(target_os = "linux") {
        return Ok(PathBuf::from("/proc/self/exe"));
    }

    // Make the path absolute, since the command may have another working directory.
    crate::fs::canonicalize(&std::env::current_exe()?)
}

/// A copy of `command`, apart from its streams, that runs without a controlling terminal. Start it
/// with `ProcessTree::spawn_in_foreground`. `None` if there is no terminal, or no way to leave it.
///
/// That takes a new session, which the standard library starts only with `unsafe`. So this program
/// runs under another name, starts the session, and replaces itself with the command.
pub fn without_terminal(command: &Command) -> Option<Command> {
    let program = PROGRAM.get()?;
    if !has_controlling_terminal() || !program.exists() {
        return None;
    }

    let command = command.as_std();
    let mut detached = Command::from(user_command(program.as_os_str()));
    #[cfg(unix)]
    detached.arg0(NAME);
    detached.arg(command.get_program()).args(command.get_args());

    if let Some(dir) = command.get_current_dir() {
        detached.current_dir(dir);
    }
    for (name, value) in command.get_envs() {
        match value {
            Some(value) => detached.env(name, value),
            None => detached.env_remove(name),
        };
    }
    Some(detached)
}
