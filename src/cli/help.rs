//! The layout of the help: commands under headings, and for `-h` only the common options and an
//! example. `--help` and the manual pages have all options.

use clap::{Arg, Command, CommandFactory as _};

use crate::cli::definition::Cli;

/// The headings in the program's own help, with their commands.
const GROUPS: [(&str, &[&str]); 4] = [
    ("Root modules", &["install", "lock", "outdated", "upgrade", "tree", "verify", "list", "exec"]),
    ("Mirrors", &["mirror", "prune", "serve"]),
    ("Registries", &["versions", "explain", "login", "logout", "auth"]),
    ("Other commands", &["cache", "completions", "man"]),
];

/// For each command, the long names of the options that `-h` shows, and the arguments of its example.
const SHORT_HELP: &[(&str, &str, &str)] = &[
    ("", "chdir version", "install --recursive"),
    (
        "install",
        "dir platform upgrade locked recursive exclude from chdir tool offline verbose json",
        "--recursive --locked",
    ),
    (
        "lock",
        "platform upgrade check recursive exclude from chdir tool min-age verbose json",
        "--recursive --platform linux_amd64,darwin_arm64",
    ),
    ("outdated", "check all recursive exclude from chdir tool min-age json", "--recursive"),
    (
        "upgrade",
        "major except dry-run recursive exclude format platform chdir tool min-age json",
        "--recursive --dry-run",
    ),
    (
        "verify",
        "lock mirror registry recursive exclude platform fix chdir tool verbose json",
        "--recursive --registry",
    ),
    ("tree", "invert format recursive exclude from chdir tool json", "--invert hashicorp/aws"),
    ("list", "mirror recursive exclude chdir tool verbose json", "--recursive"),
    ("exec", "from stand-ins chdir offline verbose", "-- terragrunt run --all plan"),
    (
        "mirror",
        "to root recursive latest platform dry-run chdir tool",
        "--recursive --to mirror --platform linux_amd64",
    ),
    ("mirror receipt", "mirror", "receipt.json"),
    ("mirror export", "since mirror json", "update.tar --since receipt.json"),
    ("mirror import", "digest to replace json", "update.tar --to mirror"),
    ("mirror settings", "mirror nginx tool", "https://mirror.example.com/"),
    ("prune", "mirror lock recursive wanted-within apply json", "--mirror mirror --apply"),
    (
        "serve",
        "listen tls-cert tls-key pull-through upstream token-file public-url access-log",
        "mirror --pull-through",
    ),
    ("versions", "from tool json", "hashicorp/aws"),
    ("explain", "platform from tool json", "hashicorp/aws"),
    ("login", "no-browser token-stdin tool", "app.terraform.io"),
    ("logout", "tool", "app.terraform.io"),
    ("auth", "tool", "status"),
    ("auth status", "tool json", "app.terraform.io"),
    ("auth token", "tool", "app.terraform.io"),
    ("auth install-helper", "tool", ""),
    ("cache", "cache-dir json", "gc --unused-for 30d"),
    ("cache info", "cache-dir json", "--json"),
    ("cache verify", "cache-dir json", "--json"),
    ("cache gc", "max-size unused-for dry-run cache-dir json", "--max-size 5GiB"),
    ("completions", "", "bash"),
    ("man", "", "man1"),
];

/// The definition of the command line with this layout.
pub(super) fn command_with_help() -> Command {
    let mut command = Cli::command();
    // Copies the global options to each command, which can then hide them on its own.
    command.build();
    shorten(group_commands(command), "")
}

/// Clap has only one heading for commands, so their list is written here.
fn group_commands(command: Command) -> Command {
    let (header, literal) = (command.get_styles().get_header(), command.get_styles().get_literal());
    let width = command.get_subcommands().map(|it| it.get_name().len()).max().unwrap_or_default();
    let line = |name: &&str| {
        let about = command.find_subcommand(name)?.get_about()?;
        Some(format!("\n  {literal}{name:width$}{literal:#}  {about}"))
    };
    let groups = GROUPS.map(|(heading, names)| {
        let lines: String = names.iter().filter_map(line).collect();
        format!("{header}{heading}:{header:#}{lines}")
    });
    let template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n\
         {{before-help}}{header}Options:{header:#}\n{{options}}{{after-help}}"
    );
    command.before_help(groups.join("\n\n")).help_template(template)
}

/// Applies [`SHORT_HELP`] to the command at `path`, such as `cache gc`, and to those below it.
fn shorten(command: Command, path: &str) -> Command {
    let Some((_, common, arguments)) = SHORT_HELP.iter().find(|(name, ..)| *name == path) else {
        return command;
    };
    let join = |word: &str| format!("{path} {word}").trim().to_owned();
    let header = command.get_styles().get_header();
    let example = format!("{header}Example:{header:#}\n  provender {}", join(arguments));
    let long = match command.get_after_help() {
        Some(text) => format!("{text}\n\n{example}"),
        None => example.clone(),
    };
    let command = command.after_help(example).after_long_help(long);
    command.mut_args(|arg| shorten_option(arg, common)).mut_subcommands(|subcommand| {
        let path = join(subcommand.get_name());
        shorten(subcommand, &path)
    })
}

/// Hides an option from `-h` unless it is `common`. Defaults that need prose are left to `--help`.
fn shorten_option(arg: Arg, common: &str) -> Arg {
    let is_common = |long: &str| long == "help" || common.split(' ').any(|name| name == long);
    if !arg.get_long().is_none_or(is_common) {
        return arg.hide_short_help(true);
    }
    let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
    let Some((short, _)) = help.split_once(" [default: ") else {
        return arg;
    };
    let long = arg.get_long_help().map_or_else(|| help.clone(), ToString::to_string);
    arg.help(short.to_owned()).long_help(long)
}
