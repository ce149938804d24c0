//! Accepts command lines written for `terraform`. The arguments of `terraform providers lock` and
//! `terraform providers mirror` are translated, so that scripts and hooks only change the program's
//! name.

use std::ffi::OsString;

use clap::{Args, Command};

use crate::args::GlobalArgs;
use crate::commands::mirror::MirrorArgs;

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

pub(crate) fn is_passed(option: &str, words: &[OsString]) -> bool {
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
pub(crate) fn command_index(args: &[OsString]) -> Option<usize> {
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

pub(crate) fn arg_to_string(arg: &OsString) -> String {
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
}
