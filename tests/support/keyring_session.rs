//! A private desktop session with an unlocked keyring in the test's home directory.

use std::process::Command;

use super::context::TestContext;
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
