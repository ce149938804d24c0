//! A private desktop session with an unlocked keyring in the test's home directory.

use std::process::Command;

use super::context::TestContext;
use super::interactive::InteractiveProcess;
use super::programs;

/// A shell script in such a session, ready to run. Returns `None` and reports a skipped test if the
/// required programs are not installed.
pub fn session(context: &TestContext, script: &str) -> Option<Command> {
    let session = programs::find("dbus-run-session")?;
    programs::find("gnome-keyring-daemon")?;

    let unlock = "printf pw | gnome-keyring-daemon --unlock --components=secrets > /dev/null\n";
    let isolated = context.command([""; 0]);
    let environment = isolated.get_envs().filter_map(|(name, value)| Some((name, value?)));

    let mut command = Command::new(session);
    command
        .args(["--", "sh", "-ec", &format!("{unlock}{script}")])
        .current_dir(context.work_dir())
        .env_clear()
        .envs(environment)
        .env("XDG_RUNTIME_DIR", context.path("tmp"));
    Some(command)
}

/// A session that lasts until it is dropped.
pub struct KeyringSession(Option<InteractiveProcess>);

impl KeyringSession {
    /// Starts a session, and makes all programs of `context` use it. Returns `None` like [`session`].
    pub fn start(context: &mut TestContext) -> Option<Self> {
        let script = "echo \"$DBUS_SESSION_BUS_ADDRESS\" >&2; cat";
        let process = InteractiveProcess::start(session(context, script)?);

        let address = process.wait_for_line(|line| line.starts_with("unix:"));
        context.env("DBUS_SESSION_BUS_ADDRESS", address);
        Some(Self(Some(process)))
    }
}

impl Drop for KeyringSession {
    /// Lets the script end, because a kill would leave the daemons running.
    fn drop(&mut self) {
        if let Some(mut process) = self.0.take() {
            process.close_stdin();
            process.wait();
        }
    }
}
