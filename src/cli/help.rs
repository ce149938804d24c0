//! The layout of the help: commands under headings, and for `-h` only the common options and an
//! example. `--help` and the manual pages have all options.
//!
//! An option stays out of `-h` with `hide_short_help = true`. If commands share an option and only
//! some show it, it is hidden, and those commands use [`HelpAttributes::short_help_adds`].

use std::sync::LazyLock;

use clap::{Arg, Args as _, Command, CommandFactory as _};

use crate::args::GlobalArgs;
use crate::definition::Cli;
use crate::manual::ADDRESS_HELP;

/// The headings in the program's own help, with their commands.
const GROUPS: [(&str, &[&str]); 4] = [
    ("Main commands", &["install", "lock", "mirror", "login", "verify"]),
    ("Root modules", &["check", "outdated", "upgrade", "diff", "tree", "list", "exec"]),
    ("Mirrors", &["mirror ...", "serve", "publish"]),
    ("Registries and cache", &["logout", "auth", "versions", "explain", "cache"]),
];

/// The options that mean the same in every command that has them.
const CONVENTIONS: [(&str, &str); 6] = [
    ("-r, --recursive", "All root modules here and below; `--root DIR` names one"),
    ("--mirror LOCATION", "The mirror: a directory, a bucket or a URL"),
    ("--platform OS_ARCH", "Platforms, separated by commas"),
    ("--dry-run, --check", "Change nothing; `--check` fails if anything would change"),
    ("--format FORMAT", "`text` or `json` (`--json`); some commands have a third"),
    ("--min-age 7d", "Skip releases that are newer than this"),
];

/// Our additions to `#[command(…)]`.
pub(crate) trait HelpAttributes {
    /// Adds an example to the help. `arguments` is the command line without `provender`.
    fn example(self, arguments: &str) -> Self;

    /// Shows these shared or global options in `-h`, by their long names. Must follow the
    /// attributes that add options, and panics if the command lacks one.
    fn short_help_adds(self, names: &[&str]) -> Self;
}

impl HelpAttributes for Command {
    fn example(self, arguments: &str) -> Self {
        let earlier = self.get_after_help().map(|text| format!("{text}\n")).unwrap_or_default();
        self.after_help(format!("{earlier}  provender {arguments}"))
    }

    fn short_help_adds(self, names: &[&str]) -> Self {
        let command = with_global_options(self);
        for &name in names {
            let exists = command.get_arguments().any(|arg| arg.get_long() == Some(name));
            assert!(exists, "`{command}` has no option `--{name}`");
        }

        command.mut_args(|arg| {
            let is_named = arg.get_long().is_some_and(|long| names.contains(&long));
            if is_named { arg.hide_short_help(false) } else { arg }
        })
    }
}

/// Copies the global options into `command`. Clap propagates them only when it builds the command,
/// which is too late for [`HelpAttributes::short_help_adds`].
fn with_global_options(mut command: Command) -> Command {
    static GLOBAL: LazyLock<Command> =
        LazyLock::new(|| GlobalArgs::augment_args(Command::new("global")));

    for option in GLOBAL.get_arguments() {
        if command.get_arguments().all(|arg| arg.get_id() != option.get_id()) {
            command = command.arg(option);
        }
    }
    command
}

/// The definition of the command line, with the commands grouped under headings and a short `-h`.
pub fn command_with_help() -> Command {
    let mut command = Cli::command();
    // Building adds `--version`. Afterwards, subcommands do not inherit changes to global options.
    command.build();

    let command = lay_out(group_commands(command));
    let examples = command.get_after_help().cloned().unwrap_or_default();
    command
        .short_help_adds(&["chdir", "tool", "offline"])
        .after_long_help(format!("{ADDRESS_HELP}\n\n{}", examples.ansi()))
}

/// Writes the list of commands under several headings, since clap supports only one.
fn group_commands(command: Command) -> Command {
    let header = command.get_styles().get_header();
    let literal = command.get_styles().get_literal();
    let row = |name: &str, width: usize, text: &str| {
        format!("  {literal}{name:width$}{literal:#}  {text}")
    };

    let mut lines = Vec::new();
    for (heading, names) in GROUPS {
        lines.push(format!("{header}{heading}:{header:#}"));
        lines.extend(names.iter().map(|name| row(name, 10, &describe(&command, name))));
        lines.push(String::new());
    }

    lines.push(format!("{header}After a command, where they apply:{header:#}"));
    lines.extend(CONVENTIONS.map(|(option, meaning)| row(option, 18, meaning)));

    let template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n\
         {{before-help}}{header}Options:{header:#}\n{{options}}{{after-help}}"
    );
    command.before_help(lines.join("\n")).help_template(template)
}

/// The description of the command `name`, or for `NAME ...` the names of its subcommands.
fn describe(program: &Command, name: &str) -> String {
    let find = |name: &str| program.find_subcommand(name).expect("the groups name only commands");

    match name.strip_suffix(" ...") {
        Some(parent) => {
            let names: Vec<_> = find(parent).get_subcommands().map(Command::get_name).collect();
            names.join("|")
        }
        None => find(name).get_about().map(ToString::to_string).unwrap_or_default(),
    }
}

/// Puts a heading above the examples and shortens the options, also in all subcommands.
fn lay_out(mut command: Command) -> Command {
    if let Some(examples) = command.get_after_help().map(ToString::to_string) {
        let header = *command.get_styles().get_header();
        let heading = if examples.lines().count() == 1 { "Example" } else { "Examples" };
        command = command.after_help(format!("{header}{heading}:{header:#}\n{examples}"));
    }

    command.mut_args(shorten_option).mut_subcommands(lay_out)
}

/// Removes hand-written `[default: …]` notes from `-h`. `--help` keeps them.
fn shorten_option(arg: Arg) -> Arg {
    let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
    let Some((short, _)) = help.split_once(" [default: ") else {
        return arg;
    };

    let long = arg.get_long_help().map_or_else(|| help.clone(), ToString::to_string);
    arg.help(short.to_owned()).long_help(long)
}
