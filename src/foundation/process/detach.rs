//! Starts a child process without the terminal, so that it can neither write to it nor wait for it.
//!
//! That takes a new session, which the standard library starts only with `unsafe`. So this program
//! runs under another name, starts the session, and replaces itself with the command.

use std::path::PathBuf;
use std::sync::OnceLock;

use tokio::process::Command;

use crate::diagnostic::Diagnostic;
use crate::process::{has_controlling_terminal, replace_with, user_command};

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
