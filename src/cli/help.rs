//! The layout of the help: commands under headings, and for `-h` only the common options and an
//! example. `--help` and the manual pages have all options.

use clap::{Arg, Command, CommandFactory as _};

use crate::definition::Cli;

/// The headings in the program's own help, with their commands.
const GROUPS: [(&str, &[&str]); 3] = [
    ("Root modules", &["install", "lock", "verify", "outdated", "upgrade", "tree", "list", "exec"]),
    ("Mirrors", &["mirror", "serve", "publish"]),
    ("Registries and cache", &["login", "logout", "auth", "versions", "explain", "cache"]),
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

/// For each command, the long names of the options that `-h` shows, and the arguments of its
/// examples, one on each line.
const SHORT_HELP: &[(&str, &str, &str)] = &[
    (
        "",
        "chdir tool offline version",
        "install -r --locked\n\
         mirror hashicorp/aws@5.0.0 --to DIR\n\
         mirror copy --from DIR --to s3://bucket/mirror\n\
         exec -- terragrunt run --all plan\n\
         cache gc --unused-for 30d",
    ),
    (
        "install",
        "dir platform upgrade locked dry-run recursive root exclude mirror chdir tool offline verbose json",
        "--recursive --locked",
    ),
    (
        "lock",
        "platform upgrade dry-run check recursive root exclude mirror chdir tool min-age json",
        "--recursive --platform linux_amd64,darwin_arm64",
    ),
    ("outdated", "check all recursive root exclude mirror chdir tool min-age json", "--recursive"),
    (
        "upgrade",
        "major except dry-run check recursive root exclude format platform chdir tool min-age",
        "--recursive --dry-run",
    ),
    (
        "verify",
        "lock registry recursive root exclude platform fix chdir tool verbose json",
        "--recursive --registry",
    ),
    ("tree", "invert format recursive root exclude mirror chdir tool", "--invert hashicorp/aws"),
    ("list", "format recursive root exclude chdir tool verbose", "--recursive"),
    ("exec", "mirror shims chdir offline verbose", "-- terragrunt run --all plan"),
    (
        "mirror",
        "to root recursive latest platform dry-run check chdir tool",
        "hashicorp/aws --to DIR\n--recursive --to DIR --platform linux_amd64",
    ),
    ("mirror list", "json", "DIR"),
    ("mirror verify", "lock recursive root platform fix json", "DIR"),
    (
        "mirror prune",
        "lock recursive root unused-for dry-run check yes json",
        "DIR --unused-for 30d",
    ),
    ("mirror delete", "mirror dry-run yes json", "tf.example.com/acme/vpc/aws@1.4.0 --mirror DIR"),
    ("mirror copy", "from to platform dry-run check json", "--from DIR --to s3://bucket/mirror"),
    ("mirror export", "since mirror json", "update.tar --since receipt.json"),
    ("mirror import", "digest mirror replace dry-run json", "update.tar --mirror DIR"),
    ("mirror receipt", "mirror", "receipt.json"),
    ("mirror settings", "mirror nginx tool", "https://mirror.example.com/"),
    (
        "serve",
        "listen tls-cert tls-key pull-through upstream token-file public-url access-log",
        "mirror --pull-through",
    ),
    (
        "publish",
        "from include key mirror dry-run json",
        "tf.example.com/acme/vpc/aws@1.4.0 modules/vpc\n\
         tf.example.com/acme/net@2.0.0 dist --key release.asc",
    ),
    ("versions", "mirror tool json", "hashicorp/aws"),
    ("explain", "platform mirror tool json", "hashicorp/aws"),
    ("login", "no-browser token-stdin tool", "app.terraform.io"),
    ("logout", "tool", "app.terraform.io"),
    ("auth", "tool", "status"),
    ("auth status", "tool json", "app.terraform.io"),
    ("auth token", "tool", "app.terraform.io"),
    ("auth install-helper", "tool", ""),
    ("cache", "cache-dir json", "gc --unused-for 30d"),
    ("cache info", "cache-dir json", "--json"),
    ("cache dir", "cache-dir json", ""),
    ("cache clean", "cache-dir json", ""),
    ("cache verify", "cache-dir json", "--json"),
    ("cache gc", "max-size unused-for dry-run check cache-dir json", "--max-size 5GiB"),
    ("completions", "", "bash"),
    ("man", "", "man1"),
];

/// The definition of the command line, with the commands grouped under headings and a short `-h`.
pub fn command_with_help() -> Command {
    let mut command = Cli::command();
    // Copies the global options to each command, which can then hide them on its own.
    command.build();
    shorten(group_commands(command), "")
}

/// Writes the list of commands under several headings, since clap supports only one.
fn group_commands(command: Command) -> Command {
    let header = command.get_styles().get_header();
    let literal = command.get_styles().get_literal();
    let row = |name: &str, text: &str| format!("  {literal}{name:18}{literal:#}  {text}");
    let about =
        |command: &Command| command.get_about().map(ToString::to_string).unwrap_or_default();

    let mut lines = Vec::new();
    for (heading, names) in GROUPS {
        lines.push(format!("{header}{heading}:{header:#}"));

        for listed in names.iter().filter_map(|name| command.find_subcommand(name)) {
            lines.push(row(listed.get_name(), &about(listed)));

            // The other commands with subcommands name them in their description.
            if listed.get_name() == "mirror" {
                for inner in listed.get_subcommands() {
                    lines.push(row(&format!("mirror {}", inner.get_name()), &about(inner)));
                }
            }
        }
        lines.push(String::new());
    }

    lines.push(format!("{header}After a command, where they apply:{header:#}"));
    lines.extend(CONVENTIONS.map(|(option, meaning)| row(option, meaning)));

    let template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n\
         {{before-help}}{header}Options:{header:#}\n{{options}}{{after-help}}"
    );
    command.before_help(lines.join("\n")).help_template(template)
}

/// Applies [`SHORT_HELP`] to the command at `path`, such as `cache gc`, and to its subcommands.
fn shorten(command: Command, path: &str) -> Command {
    let Some((_, common, arguments)) = SHORT_HELP.iter().find(|(name, ..)| *name == path) else {
        return command;
    };

    let join = |word: &str| format!("{path} {word}").trim().to_owned();
    let header = command.get_styles().get_header();

    let lines: Vec<String> =
        arguments.split('\n').map(|line| format!("  provender {}", join(line))).collect();
    let heading = if lines.len() == 1 { "Example" } else { "Examples" };
    let example = format!("{header}{heading}:{header:#}\n{}", lines.join("\n"));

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
