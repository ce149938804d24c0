//! `provender completions`.

use clap::{Arg, Args, Command, ValueHint};
use clap_complete::Shell;

#[derive(Debug, Args)]
pub(crate) struct CompletionsArgs {
    /// Shell to print the script for
    #[arg(value_name = "SHELL")]
    pub(crate) shell: Shell,
}

/// The script that makes `shell` complete the arguments of `command`.
pub fn completion_script(command: Command, shell: Shell) -> String {
    let mut command = add_path_hints(command);
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command, "provender", &mut script);

    let script = String::from_utf8_lossy(&script).into_owned();
    match (shell, command.find_subcommand("mirror")) {
        (Shell::Zsh, Some(mirror)) => separate_operands_in_zsh(&script, mirror),
        (_, _) => script,
    }
}

/// Corrects the zsh script for `mirror`, which takes either operands or a subcommand.
///
/// `clap_complete` expects the subcommand after an operand. The new script looks at the first word
/// instead: after a subcommand, that one completes the rest, and otherwise `mirror` itself does.
fn separate_operands_in_zsh(script: &str, mirror: &Command) -> String {
    const SUBCOMMAND_SPEC: &str = "\":: :_provender__subcmd__mirror_commands\" \\";
    const REST_SPEC: &str = "*::: :->mirror";

    let mut lines: Vec<&str> = script.lines().collect();
    if let Some(index) = lines.iter().position(|line| *line == SUBCOMMAND_SPEC) {
        lines.remove(index - 1);
    }

    let names: Vec<_> = mirror.get_subcommands().map(Command::get_name).collect();
    let subcommand = format!("${{(M)words[2]:#({})}}", names.join("|"));
    let rest = format!("${{${{{subcommand}:+{REST_SPEC}}}:-*: :_default}}");

    (lines.join("\n") + "\n").replace(REST_SPEC, &rest).replace("$line[2]", "$line[1]")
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
