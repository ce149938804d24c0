//! Keeps the commands in the help usable in a narrow terminal.
//!
//! Clap wraps all text at spaces. So examples and literals get no-break spaces before it renders
//! the help, and ordinary ones afterwards.

use clap::builder::StyledStr;
use clap::error::ErrorKind;
use clap::{Arg, Command};

use crate::output::{command_lines, stdout_width};

const NO_BREAK_SPACE: &str = "\u{a0}";

/// How the line of an example starts.
const EXAMPLE_START: &str = "  provender ";

/// Protects the texts of `command` and its subcommands. Pass its errors to [`restore_spaces`].
pub(crate) fn protect_spaces(mut command: Command) -> Command {
    if let Some(text) = command.get_about().map(protect_text) {
        command = command.about(text);
    }
    if let Some(text) = command.get_long_about().map(protect_text) {
        command = command.long_about(text);
    }
    if let Some(text) = command.get_before_help().map(protect_text) {
        command = command.before_help(text);
    }
    if let Some(text) = command.get_after_help().map(protect_text) {
        command = command.after_help(text);
    }
    if let Some(text) = command.get_after_long_help().map(protect_text) {
        command = command.after_long_help(text);
    }

    command.mut_args(protect_option).mut_subcommands(protect_spaces)
}

fn protect_option(mut arg: Arg) -> Arg {
    if let Some(text) = arg.get_help().map(protect_text) {
        arg = arg.help(text);
    }
    if let Some(text) = arg.get_long_help().map(protect_text) {
        arg = arg.long_help(text);
    }
    arg
}

fn protect_text(text: &StyledStr) -> String {
    text.ansi().to_string().split_inclusive('\n').map(protect_line).collect()
}

fn protect_line(line: &str) -> String {
    if line.starts_with(EXAMPLE_START) {
        return line.replace(' ', NO_BREAK_SPACE);
    }

    let mut parts: Vec<String> = line.split('`').map(str::to_owned).collect();
    for literal in parts.iter_mut().skip(1).step_by(2) {
        *literal = literal.replace(' ', NO_BREAK_SPACE);
    }
    parts.join("`")
}

/// The help with ordinary spaces, and with backslashes in long examples. Other errors are unchanged.
pub(crate) fn restore_spaces(error: clap::Error) -> clap::Error {
    let args: &[&str] = if error.kind() == ErrorKind::DisplayHelp {
        &["provender", "--help"]
    } else if error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        &["provender"]
    } else {
        return error;
    };

    let text = error.render().ansi().to_string().replace(NO_BREAK_SPACE, " ");
    let mut lines = Vec::new();
    for line in text.lines() {
        let width = if line.starts_with(EXAMPLE_START) { stdout_width() } else { None };
        lines.extend(command_lines(line, width));
    }

    // Only a command can create the error that prints a help on the right stream, with colours.
    let command = Command::new("provender").override_help(lines.join("\n"));
    command.arg_required_else_help(true).try_get_matches_from(args).err().unwrap_or(error)
}
