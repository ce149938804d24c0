//! Child processes that are killed together with their descendants, and the command that replaces
//! this process.
//!
//! The callers choose the program, its arguments and its environment.

mod foreground;
#[cfg(unix)]
mod signals;
mod terminal;

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::io;

use parking_lot::Mutex;
use tokio::process::{Child, Command};

pub use foreground::{has_foreground_command, run_and_exit};
pub use terminal::{
    SavedTerminal, TerminalGuard, acquire_terminal, has_controlling_terminal, is_in_foreground,
    is_terminal_shared, restore_terminal, run_if_detaching, save_terminal, share_terminal,
    without_terminal, write_to_terminal,
};

use crate::diagnostic::{Diagnostic, ErrorKind};

/// The process group ids of all running child processes; `None` after [`kill_all`], so that no more
/// can start.
static RUNNING: Mutex<Option<BTreeSet<u32>>> = Mutex::new(Some(BTreeSet::new()));

/// Makes the first Ctrl-C or SIGTERM wait until the guard is dropped, for writes that belong
/// together. The code that handles the signal takes a guard, too, so that no such writes begin.
pub async fn defer_interruption() -> tokio::sync::MutexGuard<'static, ()> {
    static WRITING: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
    WRITING.lock().await
}

/// Kills all child processes and their descendants, and makes later spawns fail. Call it at exit,
/// when threads may still wait for some of them.
pub fn kill_all() {
    RUNNING.lock().take().into_iter().flatten().for_each(kill_group);
    restore_terminal();
}

/// A command for [`replace_with`] or [`run_and_exit`].
#[expect(clippy::disallowed_methods, reason = "the user names the program (promise 1)")]
pub fn user_command(program: &OsStr) -> std::process::Command {
    std::process::Command::new(program)
}

/// Runs `command` in place of this process. Returns only if it cannot start.
#[cfg(unix)]
pub fn replace_with(mut command: std::process::Command) -> Diagnostic {
    let error = std::os::unix::process::CommandExt::exec(&mut command);
    foreground::start_error(&command, &error)
}

/// Runs `command` and exits with its status, since this system cannot replace a process. Returns
/// only if it cannot start.
#[cfg(not(unix))]
pub fn replace_with(command: std::process::Command) -> Diagnostic {
    run_and_exit(command, |_| None)
}

/// Raises the soft limit on open files. 24 downloads need 200 of them, and macOS starts with 256.
#[cfg(unix)]
pub fn raise_open_file_limit() {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    /// `OPEN_MAX` of macOS, which refuses more even if its hard limit is infinite.
    const WANTED: u64 = 10_240;

    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let wanted = maximum.map_or(WANTED, |maximum| maximum.min(WANTED));
    if current.is_some_and(|current| current < wanted)
        && let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum })
    {
        tracing::debug!("cannot raise the limit on open files: {error}");
    }
}

/// Does nothing, since this system has no soft limit on open files.
#[cfg(not(unix))]
pub fn raise_open_file_limit() {}

/// The path of this program.
///
/// Fails if the system does not report it, as on Linux without `/proc`.
pub fn current_program() -> Result<std::path::PathBuf, Diagnostic> {
    std::env::current_exe().map_err(|error| {
        ErrorKind::Local.error("cannot determine the path of this program").caused_by(&error)
    })
}

/// A child process and its descendants. Dropping it kills all of them if the process is still
/// running.
#[derive(Debug)]
pub struct ProcessTree {
    pub child: Child,
    group: Option<u32>,
}

impl ProcessTree {
    /// Starts `command` in its own process group.
    ///
    /// Fails if the program cannot be started, or [`kill_all`] has been called
    /// (`io::ErrorKind::Interrupted`).
    pub fn spawn(command: &mut Command) -> io::Result<Self> {
        #[cfg(unix)]
        command.process_group(0);
        Self::spawn_in_foreground(command)
    }

    /// Starts `command` in the process group of this program, so that it can use the terminal.
    ///
    /// Fails if [`Self::spawn`] would.
    pub fn spawn_in_foreground(command: &mut Command) -> io::Result<Self> {
        let mut running = RUNNING.lock();
        let running = running.as_mut().ok_or(io::ErrorKind::Interrupted)?;

        let child = command.kill_on_drop(true).spawn()?;
        let group = child.id();
        running.extend(group);
        Ok(Self { child, group })
    }
}

impl Drop for ProcessTree {
    fn drop(&mut self) {
        // Hold the lock to the end, so that the program does not exit between stopping and killing.
        let mut running = RUNNING.lock();
        if let (Some(running), Some(group)) = (running.as_mut(), self.group) {
            running.remove(&group);
        }

        // A process that has ended has no id. Anything it left running was meant to stay, such as a
        // password cache.
        if let Some(id) = self.child.id() {
            kill_group(id);
        }
    }
}

/// Whether the child process `id` or a descendant has opened the terminal, as a prompt does. `None`
/// if the system does not show that.
pub fn has_terminal_open(id: u32) -> Option<bool> {
    if !children(std::process::id()).contains(&id) {
        return None;
    }

    let mut pending = vec![id];
    while let Some(id) = pending.pop() {
        // A process that forbids tracing also hides its open files in `/proc`.
        let files = match std::fs::read_dir(format!("/proc/{id}/fd")) {
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => return None,
            files => files.into_iter().flatten().flatten(),
        };

        let mut paths = files.flat_map(|file| std::fs::read_link(file.path()));
        if paths.any(|path| path.starts_with("/dev/tty")) {
            return Some(true);
        }
        pending.extend(children(id));
    }
    Some(false)
}

/// Kills a process, its descendants, and all process groups that they lead. Some programs, such as
/// `timeout`, start a group of their own.
#[cfg(unix)]
fn kill_group(id: u32) {
    use rustix::process::{Pid, Signal, kill_process, kill_process_group};

    // Errors are ignored: most processes lead no group, and some may have just ended.
    let send = |id: u32, signal: Signal| {
        if let Some(pid) = id.try_into().ok().and_then(Pid::from_raw) {
            let _ = kill_process_group(pid, signal);
            let _ = kill_process(pid, signal);
        }
    };

    let mut tree = vec![id];
    let mut next = 0;
    while let Some(&parent) = tree.get(next) {
        // Stop the process first, so that it cannot start more children.
        send(parent, Signal::STOP);
        tree.extend(children(parent));
        next += 1;
    }

    tree.into_iter().rev().for_each(|id| send(id, Signal::KILL));
}

/// The ids of a process's children, which only Linux lists. The `/proc` of another namespace has
/// other processes under the same ids.
fn children(id: u32) -> Vec<u32> {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let ids = status.lines().find_map(|line| line.strip_prefix("NSpid:"));
    if ids.is_some_and(|ids| ids.split_whitespace().count() > 1) {
        return Vec::new();
    }

    let threads = std::fs::read_dir(format!("/proc/{id}/task")).into_iter().flatten().flatten();
    let lists: String = threads
        .flat_map(|thread| std::fs::read_to_string(thread.path().join("children")))
        .collect();
    lists.split_whitespace().flat_map(str::parse).collect()
}

/// There are no process groups, so only the process itself is killed.
#[cfg(not(unix))]
fn kill_group(_id: u32) {}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::os::unix::process::ExitStatusExt as _;

    use super::*;

    #[test]
    fn process_that_leads_no_group_is_killed() {
        let mut child = std::process::Command::new("/bin/sleep").arg("20").spawn().unwrap();
        kill_group(child.id());
        assert_eq!(child.wait().unwrap().signal(), Some(9));
    }
}
