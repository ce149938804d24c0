//! Command lines as written for `terraform` and other programs. Those of `terraform providers lock`
//! and `terraform providers mirror` are translated, so that scripts and hooks only change the
//! program's name. Others get a hint.

use std::ffi::OsString;

use clap::{Args, Command, CommandFactory};

use crate::cli::args::GlobalArgs;
use crate::cli::definition::Cli;
use crate::diagnostic::{Hint, hint};

/// Rewrites `terraform`-style arguments into ours. Other command lines keep their meaning.
pub(crate) fn translate_args(args: Vec<OsString>) -> Vec<OsString> {
    let args = translate_chdir(args);
    let Some(start) = command_index(&args) else {
        return args;
    };
    let (before, words) = args.split_at(start);
    let command = match words {
        [providers, verb, rest @ ..] if providers == "providers" && verb == "lock" => {
            translate_lock(rest)
        }
        [providers, verb, rest @ ..] if providers == "providers" && verb == "mirror" => {
            translate_mirror(rest)
        }
        [mirror, ..] if mirror == "mirror" => return move_mirror_subcommand(args, start),
        _ => return args,
    };
    before.iter().cloned().chain(command).collect()
}

/// Moves the subcommand of the `mirror` at `start` in front of the options. After an option, clap
/// would take it for an address.
fn move_mirror_subcommand(mut args: Vec<OsString>, start: usize) -> Vec<OsString> {
    let allow_options = |mirror: Command| mirror.args_conflicts_with_subcommands(false);
    let parser = Cli::command().ignore_errors(true).mut_subcommand("mirror", allow_options);
    let is_subcommand = |index: &usize| {
        parser.find_subcommand("mirror").and_then(|it| it.find_subcommand(&args[*index])).is_some()
            && (parser.clone().try_get_matches_from(&args[..=*index]))
                .is_ok_and(|it| it.subcommand().and_then(|(_, it)| it.subcommand()).is_some())
    };
    if let Some(index) = (start + 1..args.len()).find(is_subcommand) {
        args[start + 1..=index].rotate_right(1);
    }
    args
}

/// Replaces `-chdir=DIR`, which `terraform` accepts before the command.
fn translate_chdir(mut args: Vec<OsString>) -> Vec<OsString> {
    let options = args.iter_mut().skip(1).take_while(|arg| arg_to_string(arg).starts_with('-'));
    for arg in options {
        if arg_to_string(arg).starts_with("-chdir=") {
            let mut long = OsString::from("-");
            long.push(&*arg);
            *arg = long;
        }
    }
    args
}

/// The position of the command's name, after the global options.
fn command_index(args: &[OsString]) -> Option<usize> {
    let parser = GlobalArgs::augment_args(Command::new("provender"));
    let matches = parser.allow_external_subcommands(true).try_get_matches_from(args).ok()?;
    let (_, command) = matches.subcommand()?;
    let rest = command.get_many::<OsString>("").map_or(0, Iterator::count);
    args.len().checked_sub(rest + 1)
}

fn translate_lock(rest: &[OsString]) -> Vec<OsString> {
    let command = ["lock", "--providers-only", "--like-tool"].map(OsString::from);
    command.into_iter().chain(rest.iter().filter_map(translate_option)).collect()
}

/// The last argument is the target directory.
fn translate_mirror(rest: &[OsString]) -> Vec<OsString> {
    let command = ["mirror", "--root=.", "--providers-only"].map(OsString::from);
    let (target, options) = match rest.split_last() {
        Some((target, options)) if !arg_to_string(target).starts_with('-') => {
            (Some(target), options)
        }
        _ => (None, rest),
    };
    let target = target.into_iter().flat_map(|target| [OsString::from("--to"), target.clone()]);
    command.into_iter().chain(options.iter().filter_map(translate_option)).chain(target).collect()
}

/// Translates an option of `terraform providers`. Returns `None` for one that has no effect here.
fn translate_option(arg: &OsString) -> Option<OsString> {
    let text = arg_to_string(arg);
    let Some(option) = text.strip_prefix('-') else {
        return Some(arg.clone());
    };
    let option = option.strip_prefix('-').unwrap_or(option);
    let (name, value) = option.split_once('=').unwrap_or((option, ""));
    let renamed = match (name, value) {
        ("fs-mirror" | "net-mirror", "") => "--from".to_owned(),
        ("fs-mirror" | "net-mirror", value) => format!("--from={value}"),
        ("lock-file", "false") => "--latest=1".to_owned(),
        ("no-color", _) => "--color=never".to_owned(),
        ("lock-file" | "enable-plugin-cache", _) => return None,
        ("platform" | "var" | "var-file" | "json" | "help", _) => format!("--{option}"),
        (_, _) => return Some(arg.clone()),
    };
    Some(renamed.into())
}

/// Suggests what to type instead of a command or option that only other tools have.
pub(crate) fn compat_hint(args: &[OsString]) -> Option<Hint> {
    let words = command_index(args).map(|start| &args[start..]).unwrap_or_default();
    let words: Vec<String> = words.iter().map(arg_to_string).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let hint = match words.as_slice() {
        ["init", rest @ ..] if rest.contains(&"-backend=false") => {
            hint!(
                "run ",
                ["install"],
                "; the pre-commit hook `terraform_providers_lock` does not need `init` with `--hook-config=--mode=always-regenerate-lockfile`"
            )
        }
        ["init", ..] => hint!("run ", ["install"]),
        ["fetch", ..] => hint!("run ", ["install"], ", or ", ["mirror"], " to fill a directory"),
        ["vendor", ..] => hint!("run ", ["mirror", "--recursive", "--to", "DIR"]),
        ["check", ..] => {
            hint!(
                "run ",
                ["lock", "--check"],
                " for the lock files, or ",
                ["verify"],
                " for what is installed"
            )
        }
        ["get", ..] => hint!("run ", ["install", "--modules-only"]),
        ["sync", ..] => hint!("run ", ["install", "--locked"]),
        ["version", ..] => {
            hint!(
                "run ",
                ["--version"],
                ", or ",
                ["versions", "ADDRESS"],
                " to list the versions of a provider or module"
            )
        }
        ["add", ..] => hint!("add it to the configuration, then run ", retry["install"]),
        ["remove", ..] => hint!("remove it from the configuration, then run ", retry["install"]),
        ["ls", ..] => hint!("run ", ["list"]),
        ["update", ..] => {
            hint!(
                "run ",
                ["upgrade"],
                ", or ",
                ["lock", "--upgrade"],
                " to change only the lock files"
            )
        }
        ["cache", "clean" | "clear" | "prune" | "purge", ..] => {
            hint!("run ", ["cache", "gc", "--max-size", "0"])
        }
        ["plan" | "apply" | "destroy" | "validate", ..] => {
            hint!("`provender` does not run providers; use `terraform` or `tofu` for that")
        }
        ["verify", dir, ..] if !dir.starts_with('-') => {
            hint!("use `--chdir DIR` for a root module, or `--mirror DIR` for a mirror")
        }
        ["providers", ..] => {
            hint!(
                "only ",
                ["providers", "lock"],
                " and ",
                ["providers", "mirror"],
                " are supported"
            )
        }
        _ => {
            return renamed_option_hint(&words)
                .or_else(|| single_hyphen_hint(args).map(Hint::from));
        }
    };
    Some(hint)
}

/// The hint for an option that other tools have, and that has another name here.
fn renamed_option_hint(words: &[&str]) -> Option<Hint> {
    let (command, rest) = words.split_first()?;
    let mut options = rest.iter().take_while(|word| **word != "--");
    options.find_map(|option| match (*command, option.split('=').next()?) {
        ("install", "--frozen") => Some(hint!("use `--locked`")),
        ("install", "--dry-run") => {
            Some(hint!("run ", ["lock", "--check"], " to see what would be locked"))
        }
        ("install", "--upgrade-package") => {
            Some(hint!("run ", ["lock", "--upgrade", "ADDRESS"], ", then ", ["install"]))
        }
        ("lock", "--upgrade-package") => Some(hint!("run ", ["lock", "--upgrade", "ADDRESS"])),
        ("lock", "--dry-run" | "--frozen" | "--locked") => Some(hint!("use `--check`")),
        ("install" | "lock", "-U") => Some(hint!("use `--upgrade`")),
        (
            "install" | "list" | "lock" | "mirror" | "outdated" | "tree" | "verify",
            "-r" | "--workspace",
        ) => Some(hint!("use `--recursive`")),
        _ => None,
    })
}

/// The hint for a long option with one hyphen, e.g. `-upgrade`.
fn single_hyphen_hint(args: &[OsString]) -> Option<String> {
    let mut command = Cli::command();
    command.build();
    let options = args.iter().skip(1).map(arg_to_string).take_while(|arg| arg != "--");
    let mut options = options.filter(|arg| {
        let name = arg.strip_prefix('-').unwrap_or_default();
        let name = name.split('=').next().unwrap_or_default();
        name.len() > 1 && has_option(&command, name)
    });
    let option = options.next()?;
    // The value of a variable may be a secret.
    let option = if option.starts_with("-var=") { "-var=NAME=VALUE" } else { &option };
    Some(format!("use two hyphens: `-{option}`"))
}

fn has_option(command: &Command, name: &str) -> bool {
    command.get_arguments().any(|arg| arg.get_long() == Some(name))
        || command.get_subcommands().any(|command| has_option(command, name))
}

fn arg_to_string(arg: &OsString) -> String {
    arg.to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split_args(line: &str) -> Vec<OsString> {
        line.split(' ').map(OsString::from).collect()
    }

    #[test]
    fn options_may_precede_a_subcommand_of_mirror() {
        for (line, expected) in [
            ("p mirror --json export f", "p mirror export --json f"),
            ("p -q mirror --to import import f", "p -q mirror import --to import f"),
            ("p mirror export import", "p mirror export import"),
            ("p mirror --to export a/b", "p mirror --to export a/b"),
            ("p mirror --root a settings", "p mirror --root a settings"),
            ("p mirror --json -- export", "p mirror --json -- export"),
        ] {
            assert_eq!(translate_args(split_args(line)), split_args(expected), "{line}");
        }
    }

    #[test]
    fn command_lines_of_terraform_are_translated() {
        for (theirs, ours) in [
            (
                "provender -chdir=a providers lock -platform=linux_amd64 -platform darwin_arm64",
                "provender --chdir=a lock --providers-only --like-tool --platform=linux_amd64 --platform darwin_arm64",
            ),
            (
                "p providers lock -fs-mirror=m -enable-plugin-cache -no-color hashicorp/aws",
                "p lock --providers-only --like-tool --from=m --color=never hashicorp/aws",
            ),
            (
                "p --tool tofu providers lock -net-mirror https://m.example/ -- a/b",
                "p --tool tofu lock --providers-only --like-tool --from https://m.example/ -- a/b",
            ),
            (
                "p providers mirror -platform=linux_amd64 -lock-file=false dir",
                "p mirror --root=. --providers-only --platform=linux_amd64 --latest=1 --to dir",
            ),
            ("p providers mirror -help", "p mirror --root=. --providers-only --help"),
            ("p providers schema", "p providers schema"),
            ("p install providers lock -platform=x", "p install providers lock -platform=x"),
            ("p install -chdir=a", "p install -chdir=a"),
            ("p", "p"),
        ] {
            assert_eq!(translate_args(split_args(theirs)), split_args(ours), "{theirs}");
        }
    }

    #[test]
    fn commands_of_other_tools_get_a_hint() {
        for (line, expected) in [
            ("p init", "provender install"),
            ("p -C a init -backend=false", "--mode=always-regenerate-lockfile"),
            ("p update", "lock --upgrade"),
            ("p version", "provender --version"),
            ("p fetch", "provender install"),
            ("p vendor", "provender mirror"),
            ("p check", "provender lock --check"),
            ("p lock -r", "`--recursive`"),
            ("p install --workspace", "`--recursive`"),
            ("p verify mirror", "`--mirror DIR`"),
            ("p add hashicorp/aws", "provender install"),
            ("p remove hashicorp/aws", "provender install"),
            ("p ls", "provender list"),
            ("p install --frozen", "`--locked`"),
            ("p install --dry-run", "provender lock --check"),
            ("p -C a lock --dry-run", "`--check`"),
            ("p lock --locked", "`--check`"),
            ("p install -U", "`--upgrade`"),
            ("p lock --upgrade-package=acme/net", "provender lock --upgrade ADDRESS"),
            ("p cache clean", "cache gc"),
            ("p providers", "providers lock"),
            ("p install -upgrade", "`--upgrade`"),
            ("p lock -platform=linux_amd64", "`--platform=linux_amd64`"),
            ("p install -chdir=a", "`--chdir=a`"),
        ] {
            let hint = compat_hint(&split_args(line)).unwrap_or_default().to_string();
            assert!(hint.contains(expected), "{line}: {hint}");
        }
        for line in
            ["p", "p instal", "p lock -x", "p lock --upgrad", "p lock -- -upgrade", "p lock -- -U"]
        {
            assert_eq!(compat_hint(&split_args(line)), None, "{line}");
        }
    }
}
