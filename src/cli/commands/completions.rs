//! `provender completions`.

use clap::{Args, CommandFactory};
use clap_complete::Shell;

use crate::cli::args::Cli;
use crate::cli::session::Session;
use crate::diagnostic::ExitCode;

#[derive(Debug, Args)]
pub struct CompletionsArgs {
    /// Shell to print the script for
    #[arg(value_name = "SHELL")]
    pub shell: Shell,
}

impl CompletionsArgs {
    pub(crate) fn run(&self, session: &Session<'_>) -> Option<ExitCode> {
        session.printer.document(&completion_script(self.shell));
        None
    }
}

pub fn completion_script(shell: Shell) -> String {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Cli::command(), "provender", &mut script);
    String::from_utf8_lossy(&script).into_owned()
}
