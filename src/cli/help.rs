//! The layout of the help. `-h` has the common options and an example. `--help` has every option,
//! but only the first paragraph of each text, so that it stays within 100 lines. The manual pages
//! and the reference have the other paragraphs.
//!
//! An option stays out of `-h` with `hide_short_help = true`. If commands share an option and only
//! some show it, it is hidden, and those commands use [`HelpAttributes::short_help_adds`].

use std::sync::LazyLock;

use clap::builder::StyledStr;
use clap::{Arg, Args as _, Command};

use crate::args::GlobalArgs;
use crate::manual::ADDRESS_HELP;

/// The headings in the program's own help, with their commands.
const GROUPS: [(&str, &[&str]); 4] = [
    ("Main commands", &["install", "lock", "verify", "mirror", "login"]),
    ("Root modules", &["check", "upgrade", "exec", "outdated", "diff", "tree", "list"]),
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

/// Lays out `-h` and `--help` of `program` and all its commands.
pub fn with_help(mut program: Command) -> Command {
    // Building adds `--version`. Afterwards, subcommands do not inherit changes to global options.
    program.build();

    lay_out(group_commands(program).short_help_adds(&["chdir", "tool", "offline"]))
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

/// Replaces both help texts of `command` and its subcommands by rendered ones, because clap's own
/// layout for `--help` takes three lines for each option.
fn lay_out(mut command: Command) -> Command {
    if command.get_name() == "help" {
        return command;
    }

    if let Some(examples) = command.get_after_help().map(ToString::to_string) {
        let header = *command.get_styles().get_header();
        let heading = if examples.lines().count() == 1 { "Example" } else { "Examples" };
        command = command.after_help(format!("{header}{heading}:{header:#}\n{examples}"));
    }

    let short = command.clone().mut_args(without_default_note).render_help();
    let long = long_help(command.clone());

    // The texts are wrapped already.
    let command = command.term_width(0).help_template("{before-help}");
    command.before_help(short).before_long_help(long).mut_subcommands(lay_out)
}

/// Removes a hand-written `[default: …]` note, which only `--help` shows.
fn without_default_note(arg: Arg) -> Arg {
    let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
    match help.split_once(" [default: ") {
        Some((short, _)) => arg.help(short.to_owned()),
        None => arg,
    }
}

/// The text of `--help`, in the layout of `-h`.
fn long_help(command: Command) -> StyledStr {
    // Only subcommands have a display name, and hidden ones have no page of their own.
    let name = command.get_display_name();
    let page = match name {
        Some(name) if !command.is_hide_set() => name,
        _ => "provender",
    };

    let mut closing = Vec::from_iter(name.is_none().then(|| ADDRESS_HELP.to_owned()));
    closing.extend(command.get_after_help().map(|examples| examples.ansi().to_string()));
    closing.push(format!("The details are in `man {page}`, and in `docs/reference/commands.md`."));

    let about = first_paragraphs(command.get_long_about().or(command.get_about()), 2);
    let show = |arg: Arg| {
        let help = first_paragraphs(arg.get_long_help().or(arg.get_help()), 1);
        arg.help(help).hide_short_help(false)
    };
    command.about(about).after_help(closing.join("\n\n")).mut_args(show).render_help()
}

fn first_paragraphs(text: Option<&StyledStr>, count: usize) -> String {
    let text = text.map(ToString::to_string).unwrap_or_default();
    text.split("\n\n").take(count).collect::<Vec<_>>().join("\n\n")
}
