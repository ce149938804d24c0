//! Paths among the operands of a command, which are its arguments besides options and their values.
//!
//! Only spelling makes an operand a path, so a command line means the same in every directory.

use std::ffi::{OsStr, OsString};
use std::path::{Component, Path};

use clap::{Arg, Command, CommandFactory as _};

use provender_foundation::diagnostic::{Hint, Suggestion, hint};
use provender_project::directory_hint;

use crate::definition::Cli;

/// The commands for which a path means `--root`.
const ROOT_COMMANDS: [&str; 3] = ["install", "lock", "verify"];

/// Whether `word` is `.` or `..`, or starts with `./`, `../` or `/`. On Windows, backslashes and
/// drive letters count, too.
pub(crate) fn is_path(word: impl AsRef<OsStr>) -> bool {
    !matches!(Path::new(&word).components().next(), None | Some(Component::Normal(_)))
}

/// Turns paths into `--root`. `words` start with the name of the command.
///
/// With `--recursive`, `.` is where the search starts anyway. Another path could limit the search or
/// add to it, so it stays an invalid operand.
pub(crate) fn translate_root_paths(words: &[OsString]) -> Vec<OsString> {
    if !words.iter().any(is_path) {
        return words.to_vec();
    }
    let Some(SplitWords { mut options, operands, is_recursive }) = SplitWords::new(words) else {
        return words.to_vec();
    };

    let mut remaining = Vec::new();
    for operand in operands {
        if !is_recursive && is_path(&operand) {
            let mut root = OsString::from("--root=");
            root.push(operand);
            options.push(root);
        } else if Path::new(&operand) != Path::new(".") {
            remaining.push(operand);
        }
    }

    if !remaining.is_empty() {
        options.push("--".into());
    }
    [options, remaining].concat()
}

/// The hint for an operand that [`translate_root_paths`] has left, and that cannot be an address.
pub(crate) fn operand_hint(words: &[OsString]) -> Option<Hint> {
    let SplitWords { options, operands, is_recursive } = SplitWords::new(words)?;

    let has_root = options.iter().any(|word| word.to_string_lossy().starts_with("--root="));
    if words[0] == "install" && has_root && !operands.is_empty() {
        return Some(hint!("a path means `--root`; to install addresses there, use `--dir DIR`"));
    }

    let is_verify = words[0] == "verify";
    let operand = operands.iter().find(|word| is_verify || is_path(word))?.to_string_lossy();

    let for_root = directory_hint(&operand, is_recursive);
    if !is_verify {
        return Some(for_root);
    }

    let fix = options.iter().any(|word| word == "--fix");
    let verify = Suggestion::VerifyMirror { mirror: operand.to_string(), fix };

    let for_mirror = hint!("for a mirror, run ").command(verify);
    Some(if operand.contains("://") { for_mirror } else { for_root.and(for_mirror) })
}

/// The words of one of the [`ROOT_COMMANDS`].
struct SplitWords {
    /// The name of the command, its options and their values.
    options: Vec<OsString>,
    operands: Vec<OsString>,
    is_recursive: bool,
}

impl SplitWords {
    /// `None` for another command, or if an option is unknown.
    fn new(words: &[OsString]) -> Option<Self> {
        let (name, rest) = words.split_first()?;
        let command = root_command(name.to_str()?)?;

        let mut split =
            Self { options: vec![name.clone()], operands: Vec::new(), is_recursive: false };
        let mut expected_values = 0;

        let mut rest = rest.iter().cloned();
        for word in rest.by_ref().take_while(|word| word != "--") {
            let text = word.to_string_lossy();
            if text.starts_with('-') && text != "-" {
                expected_values = split.read_option(&command, &text)?;
                split.options.push(word);
            } else if expected_values > 0 {
                expected_values -= 1;
                split.options.push(word);
            } else {
                split.operands.push(word);
            }
        }

        split.operands.extend(rest);
        Some(split)
    }

    /// Reads `--name[=VALUE]` or short options such as `-rC`. Returns how many values may follow.
    fn read_option(&mut self, command: &Command, text: &str) -> Option<usize> {
        if let Some(long) = text.strip_prefix("--") {
            let name = long.split('=').next();
            let option = command.get_arguments().find(|option| option.get_long() == name)?;
            self.record(option);
            return Some(if long.contains('=') { 0 } else { max_values(option) });
        }

        let mut letters = text.chars().skip(1);
        while let Some(letter) = letters.next() {
            let option =
                command.get_arguments().find(|option| option.get_short() == Some(letter))?;
            self.record(option);
            if max_values(option) > 0 {
                return Some(if letters.next().is_some() { 0 } else { max_values(option) });
            }
        }

        Some(0)
    }

    fn record(&mut self, option: &Arg) {
        if option.get_id() == "recursive" {
            self.is_recursive = true;
        } else if option.get_id() == "no_recursive" {
            self.is_recursive = false;
        }
    }
}

/// The definition of one of the [`ROOT_COMMANDS`], including the global options.
fn root_command(name: &str) -> Option<Command> {
    if !ROOT_COMMANDS.contains(&name) {
        return None;
    }

    let mut program = Cli::command();
    program.build();
    program.find_subcommand(name).cloned()
}

fn max_values(option: &Arg) -> usize {
    option.get_num_args().map_or(0, |range| range.max_values())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_spelling_makes_a_path() {
        for word in [".", "..", "./", "./a", "../a/b", "/", "/a"] {
            assert!(is_path(word), "{word}");
        }
        for word in ["", "a", "envs/prod", ".hidden", "...", "..a/b", "~/a", "s3://a", "host:1/a/b"]
        {
            assert!(!is_path(word), "{word}");
        }
        for word in [r".\a", r"..\a", r"C:\a", "C:/a", r"\\host\share"] {
            assert_eq!(is_path(word), cfg!(windows), "{word}");
        }
    }

    #[test]
    fn paths_become_roots_unless_they_are_values() {
        let split = |line: &str| line.split(' ').map(OsString::from).collect::<Vec<_>>();

        for (line, expected) in [
            ("install . --locked /a", "install --locked --root=. --root=/a"),
            ("lock a/b ../a --upgrade", "lock --upgrade --root=../a -- a/b"),
            ("lock -- ./a -x", "lock --root=./a -- -x"),
            ("lock --mirror ./m ./a", "lock --mirror ./m --root=./a"),
            ("lock --mirror=./m ./a", "lock --mirror=./m --root=./a"),
            ("lock -vC ./c ./a", "lock -vC ./c --root=./a"),
            ("lock -Cr ./a", "lock -Cr --root=./a"),
            ("verify --lock ./a ./b", "verify --lock ./a ./b"),
            ("lock ./ -qr", "lock -qr"),
            ("lock -r ./a", "lock -r -- ./a"),
            ("lock -r --no-recursive .", "lock -r --no-recursive --root=."),
            ("lock --unknown ./a", "lock --unknown ./a"),
            ("upgrade ./a", "upgrade ./a"),
        ] {
            assert_eq!(translate_root_paths(&split(line)), split(expected), "{line}");
        }
    }
}
