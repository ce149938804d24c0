//! Every `provender` command that users read is parsed with the program's parser.
//!
//! A command must be complete, with placeholders in capitals. Prose may also name a subcommand
//! without any arguments.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::path::PathBuf;
use std::sync::LazyLock;

use clap::error::ErrorKind;
use clap::{Command, CommandFactory as _, FromArgMatches as _};
use provender_cli::{Cli, translate_args, with_help};
use provender_test_support::tree::repository_root;
use regex::Regex;
use walkdir::WalkDir;

use super::inputs::{command, pages};

/// Values for the placeholders whose syntax the parser checks. The others pass as paths.
const PLACEHOLDERS: [(&str, &str); 7] = [
    ("ADDRESS", "acme/net"),
    ("HOST", "example.com"),
    ("OS_ARCH", "linux_amd64"),
    ("URL", "https://example.com/"),
    ("[PORT]", "443"),
    ("sha256:...", DIGEST),
    ("sha256:…", DIGEST),
];

const DIGEST: &str = "sha256:0000000000000000000000000000000000000000000000000000000000000000";

/// The program's name, and its arguments up to an operator, a comment or a closing quote.
static INVOCATION: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r#"(?:^|[\s/("`])provender +([a-z-](?:'[^']*'| "[^"]*"|[^#&|;<>)"`])*)"#;
    Regex::new(pattern).unwrap()
});

/// An argument, which may be quoted.
static WORD: LazyLock<Regex> = LazyLock::new(|| Regex::new(r#"'[^']*'|"[^"]*"|\S+"#).unwrap());

/// A line break within a command: after a backslash, or before an option in folded YAML.
static CONTINUATION: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\\\n|\n +(--[a-z])").unwrap());

/// Where a command appears.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Context {
    /// In a sentence or a synopsis, where the name of a subcommand is enough.
    Prose,
    /// In a line to copy.
    Code,
}

/// The arguments of commands, each with the name of one text that shows it.
#[derive(Default)]
struct CommandLines(BTreeMap<(String, Context), String>);

impl CommandLines {
    fn add_markdown(&mut self, origin: &str, text: &str) {
        for (index, part) in text.split("```").enumerate() {
            if index % 2 == 0 {
                self.add_prose(origin, part);
            } else {
                self.add_code(origin, part);
            }
        }
    }

    fn add_prose(&mut self, origin: &str, text: &str) {
        for span in text.split('`').skip(1).step_by(2) {
            self.add_line(origin, &span.replace('\n', " "), Context::Prose);
        }
    }

    fn add_code(&mut self, origin: &str, text: &str) {
        for line in CONTINUATION.replace_all(text, " $1").lines() {
            let synopsis = line.split_once("[OPTIONS]").or_else(|| line.split_once("<COMMAND>"));
            match synopsis {
                Some((name, _)) => self.add_line(origin, name, Context::Prose),
                None => self.add_line(origin, line, Context::Code),
            }
        }
    }

    fn add_line(&mut self, origin: &str, line: &str, context: Context) {
        for found in INVOCATION.captures_iter(line) {
            self.0.insert((found[1].trim().to_owned(), context), origin.to_owned());
        }
    }

    /// Adds the commands in `-h` and `--help` of `command` and its subcommands.
    fn add_help(&mut self, command: &mut Command) {
        let origin = format!("the help of `{}`", command.get_name());

        for help in [command.render_help(), command.render_long_help()] {
            let help = help.to_string();
            self.add_prose(&origin, &help);

            for example in help.lines().filter(|line| line.starts_with("  provender ")) {
                self.add_code(&origin, example);
            }
        }

        for subcommand in command.get_subcommands_mut() {
            self.add_help(subcommand);
        }
    }

    /// A message for each command that the parser rejects.
    fn errors(&self) -> Vec<String> {
        let mut parser = command();
        let mut errors = Vec::new();

        for ((arguments, context), origin) in &self.0 {
            if *context == Context::Prose && names_subcommand(&parser, arguments) {
                continue;
            }
            if let Err(error) = parse(&mut parser, arguments) {
                errors.push(format!("{origin}: `provender {arguments}`\n{error}"));
            }
        }

        errors
    }

    /// Asserts that all commands parse. Fewer than `min_count` commands mean that the search has
    /// missed some.
    #[track_caller]
    fn assert_valid(&self, min_count: usize) {
        let errors = self.errors();
        assert!(errors.is_empty(), "{}", errors.join("\n"));
        assert!(self.0.len() >= min_count, "found only {} commands", self.0.len());
    }
}

fn names_subcommand(parser: &Command, arguments: &str) -> bool {
    arguments.split_whitespace().try_fold(parser, Command::find_subcommand).is_some()
}

fn parse(parser: &mut Command, arguments: &str) -> Result<(), clap::Error> {
    let mut line = format!("provender {arguments}");
    for (placeholder, value) in PLACEHOLDERS {
        line = line.replace(placeholder, value);
    }

    let words = WORD.find_iter(&line).map(|word| word.as_str().trim_matches(['\'', '"']));
    let words = translate_args(words.map(OsString::from).collect());

    match parser.try_get_matches_from_mut(words) {
        Ok(matches) => Cli::from_arg_matches(&matches).map(drop),
        Err(error) => {
            let is_help =
                matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion);
            if is_help { Ok(()) } else { Err(error) }
        }
    }
}

/// The name and the text of each file.
fn read_all(paths: impl IntoIterator<Item = PathBuf>) -> Vec<(String, String)> {
    let read = |path: PathBuf| (path.display().to_string(), fs::read_to_string(path).unwrap());
    paths.into_iter().map(read).collect()
}

pub(super) fn rust_files(dir: &str) -> Vec<(String, String)> {
    let entries = WalkDir::new(repository_root().join(dir)).into_iter();
    let paths = entries.map(|entry| entry.unwrap().into_path());
    read_all(paths.filter(|path| path.extension().is_some_and(|extension| extension == "rs")))
}

#[test]
fn commands_in_the_documentation_parse() {
    let mut commands = CommandLines::default();
    for (name, text) in read_all(pages()) {
        commands.add_markdown(&name, &text);
    }
    for (name, text) in read_all([repository_root().join(".pre-commit-hooks.yaml")]) {
        commands.add_code(&name, &text);
    }

    commands.assert_valid(150);
}

#[test]
fn commands_in_the_examples_parse() {
    let mut commands = CommandLines::default();
    for dir in ["examples/ci", "examples/listings", "examples/server"] {
        let entries = fs::read_dir(repository_root().join(dir)).unwrap();
        for (name, text) in read_all(entries.map(|entry| entry.unwrap().path())) {
            commands.add_code(&name, &text);
        }
    }

    commands.assert_valid(7);
}

#[test]
fn commands_in_the_help_parse() {
    let mut commands = CommandLines::default();
    // Without a width, clap would wrap the examples for the terminal in which the tests run.
    commands.add_help(&mut with_help(Cli::command().term_width(100)));

    commands.assert_valid(25);
}

#[test]
fn commands_in_snapshots_parse() {
    let labels = ["hint: ", "note: ", "warning: ", "error: "];

    let mut commands = CommandLines::default();
    for (name, text) in rust_files("tests/it") {
        for line in text.lines() {
            if labels.iter().any(|label| line.trim_start().starts_with(label)) {
                commands.add_prose(&name, line);
            }
        }
    }

    commands.assert_valid(15);
}

/// Covers the messages that have no snapshot, unless they format their arguments.
#[test]
fn literal_commands_in_the_source_parse() {
    let literal = Regex::new(r"`provender [^`{\\\n]+`").unwrap();

    let mut commands = CommandLines::default();
    for (name, text) in rust_files("src") {
        for span in literal.find_iter(&text) {
            commands.add_prose(&name, span.as_str());
        }
    }

    commands.assert_valid(20);
}

#[test]
fn wrong_commands_are_found() {
    let mistakes = [
        "Run `provender prune`.",
        "Run `provender install\n--to DIR`.",
        "Run `provender install --mirror`.",
        "```sh\nprovender logout\n```",
        "```sh\nA=b provender lock \\\n  --fix # comment\n```",
        "```sh\nprovender lock && sudo provender instal\n```",
        "```sh\nprovender install 'a/b@~> 1' --yes\n```",
        "```sh\necho \"$(provender auth tokens HOST)\"\n```",
        "```yaml\n- run: >\n    provender upgrade\n    --format mermaid > file\n```",
    ];

    let mut commands = CommandLines::default();
    for text in mistakes {
        commands.add_markdown("test", text);
    }

    let errors = commands.errors();
    assert_eq!(errors.len(), mistakes.len(), "{}", errors.join("\n"));
}
