//! `provender completions`.

use clap::{Arg, Args, Command, ValueHint};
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
pub fn completion_script(command: Command, shell: Shell) -> String {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut add_path_hints(command), "provender", &mut script);
    String::from_utf8_lossy(&script).into_owned()
}

/// Marks the arguments that take paths, also in all subcommands. Otherwise bash ends the word after
/// the name of a directory, instead of descending into it.
fn add_path_hints(command: Command) -> Command {
    command.mut_args(add_path_hint).mut_subcommands(add_path_hints)
}

fn add_path_hint(arg: Arg) -> Arg {
    let name = arg.get_value_names().and_then(<[_]>::first);

    match name.map(clap::builder::Str::as_str) {
        Some("DIR" | "LOCATION" | "MIRROR") => arg.value_hint(ValueHint::DirPath),
        Some("FILE" | "PATH" | "PEM") => arg.value_hint(ValueHint::FilePath),
        Some(_) | None => arg,
    }
}
