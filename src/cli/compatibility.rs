//! Accepts command lines written for `terraform`. The arguments of `terraform providers lock` and
//! `terraform providers mirror` are translated, so that scripts and hooks only change the program's
//! name.

use std::ffi::OsString;

use clap::{Args, Command, CommandFactory};

use provender_foundation::diagnostic::{Hint, ShellWords, hint, shell};

use crate::args::GlobalArgs;
use crate::commands::{MirrorArgs, mirror_address_hint};
use crate::definition::{Cli, innermost_command};

/// Rewrites the arguments of other programs into our options.
/// Other command lines keep their meaning.
pub fn translate_args(args: Vec<OsString>) -> Vec<OsString> {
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
        [mirror, ..] if mirror == "mirror" => move_subcommand_first(words),
        [serve, ..] if serve == "serve" && !is_passed("--listen", words) => translate_port(words),
        _ => words.to_vec(),
    };

    before.iter().cloned().chain(command).collect()
}

/// Turns `mirror -q list` into `mirror list -q`. After any option, even a global one, clap would
/// take the subcommand for an address.
fn move_subcommand_first(words: &[OsString]) -> Vec<OsString> {
    let mut words = words.to_vec();

    if let Some(index) = command_index(&words)
        && MirrorArgs::has_subcommand(&arg_to_string(&words[index]))
    {
        words[1..=index].rotate_right(1);
    }

    words
}

/// Turns `--port`, which most other servers have, into `--listen` on loopback.
///
/// A real option would read `PROVENDER_SERVE_PORT`, which Kubernetes sets for a service of that
/// name.
fn translate_port(words: &[OsString]) -> Vec<OsString> {
    let listen = |port: &str| OsString::from(format!("--listen=127.0.0.1:{port}"));
    let end = words.iter().position(|word| word == "--").unwrap_or(words.len());

    let mut translated = Vec::new();
    let mut options = words[..end].iter();
    while let Some(word) = options.next() {
        translated.push(if word == "--port" {
            listen(&options.next().map(arg_to_string).unwrap_or_default())
        } else {
            arg_to_string(word).strip_prefix("--port=").map_or_else(|| word.clone(), listen)
        });
    }

    translated.extend_from_slice(&words[end..]);
    translated
}

fn is_passed(option: &str, words: &[OsString]) -> bool {
    let mut options = words.iter().map(arg_to_string).take_while(|word| word != "--");
    options.any(|word| word.split('=').next() == Some(option))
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

/// Translates the arguments of `providers mirror`, the last of which is the target directory.
fn translate_mirror(rest: &[OsString]) -> Vec<OsString> {
    let command =
        ["mirror", "--root=.", "--providers-only", "--lock-file=true"].map(OsString::from);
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
        ("fs-mirror" | "net-mirror", "") => "--mirror".to_owned(),
        ("fs-mirror" | "net-mirror", value) => format!("--mirror={value}"),
        ("lock-file", "false") => "--lock-file=false".to_owned(),
        ("no-color", _) => "--color=never".to_owned(),
        ("lock-file" | "enable-plugin-cache", _) => return None,
        (
            "platform" | "var" | "var-file" | "test-directory" | "oci-mirror" | "json" | "help",
            _,
        ) => {
            format!("--{option}")
        }
        (_, _) => return Some(arg.clone()),
    };

    Some(renamed.into())
}

/// The hint for a command line of `terraform` that has no translation, or for a wrong operand.
pub(crate) fn compat_hint(args: &[OsString]) -> Option<Hint> {
    if command_index(args).is_some_and(|start| args[start] == "providers") {
        return Some("only `providers lock` and `providers mirror` are supported".into());
    }

    if let Some(hint) =
        command_index(args).and_then(|start| other_command_hint(&arg_to_string(&args[start])))
    {
        return Some(hint.into());
    }

    if is_passed("--port", args) && is_passed("--listen", args) {
        return Some("`--listen` includes the port, so remove `--port`".into());
    }

    single_hyphen_hint(args).or_else(|| mirror_address_hint(args)).map(Hint::from)
}

/// The hint for a command that other package managers have.
fn other_command_hint(name: &str) -> Option<&'static str> {
    Some(match name {
        "why" => "to see what requires a package, run `provender tree --invert ADDRESS`",
        "sync" => "to install what the configuration requires, run `provender install`",
        "add" => {
            "add a `module` block or an entry in `required_providers`, then run `provender install`"
        }
        "remove" => "remove it from the configuration, then run `provender lock --prune`",
        "version" => "to see the version of this program, run `provender --version`",
        "info" => "to see the versions of a package, run `provender versions ADDRESS`",
        "run" => "to run a command with the locked packages, use `provender exec -- COMMAND`",
        "whoami" => "to see your token for each host, run `provender auth status`",
        _ => return None,
    })
}

/// The hint for a rejected `option` that other package managers have.
pub(crate) fn other_option_hint(option: &str, args: &[OsString]) -> Option<Hint> {
    match option {
        "--version" | "-V" => match versioned_address(option, args) {
            Some(address) => Some(hint!("write the version after the address: {address}")),
            None => other_command_hint("version").map(Hint::from),
        },
        "--frozen" | "--frozen-lockfile" => Some(hint!(
            "to fail if a lock file would change, use `install --locked` or `lock --check`"
        )),
        _ => None,
    }
}

/// Joins the first address in `args` and the value of `option` to `ADDRESS@VERSION`. `None` if
/// either is missing.
fn versioned_address(option: &str, args: &[OsString]) -> Option<ShellWords> {
    let mut words = args.iter().map(arg_to_string);
    let mut others = Vec::new();
    let mut version = None;
    while let Some(word) = words.next() {
        match word.split_once('=') {
            Some((name, value)) if name == option => version = Some(value.to_owned()),
            None if word == option => version = words.next(),
            Some(_) | None => others.push(word),
        }
    }
    let version = version.filter(|version| !version.starts_with('-'))?;

    // Only the parser can tell an address from the value of an option, such as `--to a/b`.
    let matches = Cli::command().ignore_errors(true).try_get_matches_from(others).ok()?;
    let (_, command) = innermost_command(&matches);
    let first_value = |id| command.try_get_raw(id).ok()??.next()?.to_str();
    let operand =
        ["address", "addresses", "operands", "release"].into_iter().find_map(first_value)?;

    let address = operand.split_once('@').map_or(operand, |(address, _)| address);
    Some(shell::value(format!("{address}@{version}")))
}

/// The hint for a long option with one hyphen, e.g. `-upgrade`.
fn single_hyphen_hint(args: &[OsString]) -> Option<String> {
    let mut command = Cli::command();
    command.build();

    let mut words = args.iter().skip(1).map(arg_to_string).take_while(|arg| arg != "--");
    let option = words.find(|arg| {
        let name = arg.strip_prefix('-').unwrap_or_default();
        let name = name.split('=').next().unwrap_or_default();
        name.len() > 1 && has_option(&command, name)
    })?;

    // The value of a variable may be a secret.
    let option = if option.starts_with("-var=") { "-var=NAME=VALUE" } else { &option };
    Some(format!("use two hyphens: {}", shell::typed_option(&format!("-{option}"))))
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
    fn command_lines_of_terraform_are_translated() {
        for (theirs, ours) in [
            (
                "provender -chdir=a providers lock -platform=linux_amd64 -platform darwin_arm64",
                "provender --chdir=a lock --providers-only --like-tool --platform=linux_amd64 --platform darwin_arm64",
            ),
            (
                "p providers lock -fs-mirror=m -enable-plugin-cache -no-color hashicorp/aws",
                "p lock --providers-only --like-tool --mirror=m --color=never hashicorp/aws",
            ),
            (
                "p --tool tofu providers lock -net-mirror https://m.example/ -- a/b",
                "p --tool tofu lock --providers-only --like-tool --mirror https://m.example/ -- a/b",
            ),
            (
                "p providers mirror -platform=linux_amd64 -lock-file=false dir",
                "p mirror --root=. --providers-only --lock-file=true --platform=linux_amd64 --lock-file=false --to dir",
            ),
            (
                "p providers mirror -help",
                "p mirror --root=. --providers-only --lock-file=true --help",
            ),
            ("p providers schema", "p providers schema"),
            ("p install providers lock -platform=x", "p install providers lock -platform=x"),
            ("p install -chdir=a", "p install -chdir=a"),
            ("p", "p"),
        ] {
            assert_eq!(translate_args(split_args(theirs)), split_args(ours), "{theirs}");
        }
    }

    #[test]
    fn port_listens_on_loopback() {
        for (line, expected) in [
            ("p serve --port 80 dir", "p serve --listen=127.0.0.1:80 dir"),
            ("p -q serve dir --port=0", "p -q serve dir --listen=127.0.0.1:0"),
            ("p serve --port 1 --listen=:2", "p serve --port 1 --listen=:2"),
            ("p serve -- --port", "p serve -- --port"),
            ("p exec serve --port 80", "p exec serve --port 80"),
        ] {
            assert_eq!(translate_args(split_args(line)), split_args(expected), "{line}");
        }
    }

    #[test]
    fn untranslated_command_lines_get_a_hint() {
        for (line, expected) in [
            ("p providers", "providers lock"),
            ("p serve --port=1 --listen :2", "remove `--port`"),
            ("p install -upgrade", "`--upgrade`"),
            ("p lock -platform=linux_amd64", "`--platform=linux_amd64`"),
            ("p install -chdir=a", "`--chdir=a`"),
        ] {
            let hint =
                crate::output::hint_text(&compat_hint(&split_args(line)).unwrap_or_default());
            assert!(hint.contains(expected), "{line}: {hint}");
        }

        for line in
            ["p", "p instal", "p lock -x", "p lock --upgrad", "p lock -- -upgrade", "p lock -- -U"]
        {
            assert_eq!(compat_hint(&split_args(line)), None, "{line}");
        }
    }
}
