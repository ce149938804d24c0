//! `provender completions`.

use clap::{Args, Command};
use clap_complete::Shell;

use crate::session::Session;

#[derive(Debug, Args)]
pub(crate) struct CompletionsArgs {
    /// Shell to print the script for
    #[arg(value_name = "SHELL")]
    pub(crate) shell: Shell,
}

impl CompletionsArgs {
    pub(crate) fn run(&self, session: &Session<'_>, cli: Command) {
        session.printer.document(&completion_script(cli, self.shell));
    }
}

/// The script that makes `shell` complete the arguments of `command`.
pub fn completion_script(mut command: Command, shell: Shell) -> String {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command, "provender", &mut script);
    String::from_utf8_lossy(&script).into_owned()
}
