//! Wraps messages to the width of the terminal.
//!
//! What a user may copy stays usable: a word or a literal in backticks is never split, except that
//! a command continues after a backslash.

use unicode_width::UnicodeWidthStr as _;

use crate::output::abbreviation::abbreviate;
use crate::output::lines::sanitize_line;

/// The extra indentation of all lines after the first.
const HANGING_INDENT: usize = 2;

/// Ends a line inside a command, so that the command can still be pasted into a shell.
const CONTINUATION: &str = " \\";

/// The programs whose commands may continue on another line. Any other literal may be a setting or
/// a path, which a backslash would change.
const PROGRAMS: [&str; 9] =
    ["provender", "terraform", "tofu", "terragrunt", "git", "curl", "docker", "gpg", "mkdir"];

/// A message as it is printed: masked, abbreviated, wrapped and escaped. `label` is trusted, and
/// starts the first line.
pub(super) fn message_lines(label: &str, text: &str, width: Option<usize>) -> Vec<String> {
    let text = sanitize_line(&abbreviate(&sanitize_line(text)));
    let mut lines = wrap(&format!("{label}{text}"), width);

    // Escape again: text that is harmless inside a line may be a CI command at the start of one.
    lines.iter_mut().skip(1).for_each(|line| *line = sanitize_line(line));
    lines
}

/// Wraps text at the spaces outside of backticks. Mask its secrets before, and escape the lines
/// afterwards.
pub(super) fn wrap(text: &str, width: Option<usize>) -> Vec<String> {
    wrap_phrases(text, phrases(text.trim_start_matches(' ')), width)
}

/// A line that is one shell command, with its indentation, as lines that can be pasted.
pub(crate) fn command_lines(line: &str, width: Option<usize>) -> Vec<String> {
    wrap_phrases(line, [line.trim_start_matches(' ')], width)
}

fn wrap_phrases<'t>(
    text: &str,
    phrases: impl IntoIterator<Item = &'t str>,
    width: Option<usize>,
) -> Vec<String> {
    let Some(width) = width.filter(|width| length(text) > *width) else {
        return vec![text.to_owned()];
    };

    let indent = text.len() - text.trim_start_matches(' ').len();
    let room = width.saturating_sub(indent + HANGING_INDENT);
    let mut lines = WrappedLines { lines: Vec::new(), indent, width };

    for phrase in phrases {
        if length(phrase) > room && can_continue(phrase) {
            lines.push(&arguments(phrase, room.saturating_sub(CONTINUATION.len())));
        } else {
            lines.push(&[phrase.to_owned()]);
        }
    }

    lines.lines
}

struct WrappedLines {
    lines: Vec<String>,
    indent: usize,
    width: usize,
}

impl WrappedLines {
    /// Appends the parts of a phrase. A line that ends between two of them gets a backslash.
    fn push(&mut self, parts: &[String]) {
        for (index, part) in parts.iter().enumerate() {
            let Some(line) = self.lines.last_mut() else {
                self.lines.push(" ".repeat(self.indent) + part);
                continue;
            };

            let reserved = if index + 1 < parts.len() { CONTINUATION.len() } else { 0 };
            let starts_command = index > 0 && parts[index - 1] == "&&";
            if !starts_command && length(line) + 1 + length(part) + reserved <= self.width {
                line.extend([" ", part]);
                continue;
            }

            if index > 0 {
                line.push_str(CONTINUATION);
            }
            self.lines.push(" ".repeat(self.indent + HANGING_INDENT) + part);
        }
    }
}

/// Splits text at the spaces outside of backticks. A last backtick that opens nothing is ignored.
pub(super) fn phrases(text: &str) -> impl Iterator<Item = &str> {
    let mut remaining = text.matches('`').count();
    let mut is_in_literal = false;

    text.split(move |c| {
        if c == '`' {
            remaining -= 1;
            is_in_literal = !is_in_literal && remaining > 0;
        }
        c == ' ' && !is_in_literal
    })
}

/// Whether the phrase is a command that a backslash continues. No shell of Windows does that.
fn can_continue(phrase: &str) -> bool {
    let command = phrase.trim_start_matches(['(', '`']).split_once(' ');
    let is_command = command
        .is_some_and(|(name, rest)| PROGRAMS.contains(&name) && !rest.starts_with(['{', '=']));

    is_command && cfg!(unix)
}

/// The words of a command. The program stays with its subcommand, and an option with its value, if
/// both fit into `room`.
fn arguments(command: &str, room: usize) -> Vec<String> {
    let mut arguments: Vec<String> = Vec::new();
    let mut takes_value = false;

    for (index, word) in shell_words(command).enumerate() {
        let is_option = word.starts_with('-');
        match arguments.last_mut() {
            Some(last) if takes_value && !is_option && length(last) + length(word) < room => {
                last.extend([" ", word]);
            }
            Some(_) | None => arguments.push(word.to_owned()),
        }
        takes_value = is_option || index == 0;
    }

    arguments
}

/// Splits a command at the spaces that are neither quoted nor escaped.
fn shell_words(command: &str) -> impl Iterator<Item = &str> {
    let mut quote = None;
    let mut is_escaped = false;

    command.split(move |c| {
        match (quote, c) {
            _ if is_escaped => is_escaped = false,
            (None, ' ') => return true,
            (None | Some('"'), '\\') => is_escaped = true,
            (None, '\'' | '"') => quote = Some(c),
            (Some(opening), _) if c == opening => quote = None,
            _ => {}
        }
        false
    })
}

/// The number of columns that a terminal needs for the text.
pub(super) fn length(text: &str) -> usize {
    text.width()
}

#[cfg(test)]
mod tests {
    use provender_foundation::diagnostic::shell_word;

    use super::*;

    #[test]
    fn messages_wrap_between_words_and_literals() {
        for (text, expected) in [
            ("  one two three four five six", "  one two three four\n    five six"),
            ("first run `git add x` now", "first run\n  `git add x` now"),
            ("see aaaaaaaaaabbbbbbbbbbcc x", "see\n  aaaaaaaaaabbbbbbbbbbcc\n  x"),
            ("add `exclude = [\"a b\", \"c d\"]`", "add\n  `exclude = [\"a b\", \"c d\"]`"),
            ("one ` two three four five", "one ` two three four\n  five"),
            ("one two three four ::error::x", "one two three four\n  \\u{3a}:error::x"),
        ] {
            assert_eq!(message_lines("", text, Some(20)).join("\n"), expected);
            assert_eq!(message_lines("", text, None), [text]);
        }
    }

    #[cfg(unix)]
    #[test]
    fn commands_continue_between_their_arguments() {
        for (text, expected) in [
            ("`provender lock -C a/b --upgrade`", "`provender lock \\\n  -C a/b --upgrade`"),
            ("`git gc && git add --all`", "`git gc && \\\n  git add --all`"),
            ("(`git add 'one two three'`)", "(`git add \\\n  'one two three'`)"),
            (r"`git add 'a'\''s b' c\ d`", "`git add \\\n  'a'\\''s b' c\\ d`"),
        ] {
            assert_eq!(message_lines("", text, Some(20)).join("\n"), expected);
        }

        let lines = command_lines("  curl -u \"a b\" -o some/file", Some(20));
        assert_eq!(lines, ["  curl -u \"a b\" \\", "    -o some/file"]);
    }

    #[test]
    fn usual_values_are_quoted_in_commands() {
        for value in ["my app (old)", "R&D", "git::https://h.test/a.git//b?ref=v1&depth=1"] {
            let text = format!("`provender mirror {}`", shell_word(value));
            assert_eq!(message_lines("", &text, None), [format!("`provender mirror '{value}'`")]);
        }
    }

    #[cfg(unix)]
    #[test]
    fn printing_does_not_change_the_words_of_a_command() {
        let parts =
            ["", " ", "'", "\"", "`", "\\", "\t", "#", "?x=", "?ref=a", "u:p", "@", "https://h"];
        let extend = |start: String| parts.map(|part| format!("{start}{part}"));

        for value in extend(String::new()).into_iter().flat_map(extend).flat_map(extend) {
            let command = format!("provender mirror {}", shell_word(&value));
            let text = format!("`{command}` or `{command} {}`", shell_word("b=\";id;#"));
            assert_eq!(text.matches('`').count(), 4, "{text}");

            for width in [None, Some(20)] {
                let lines = message_lines("", &text, width);
                let lines =
                    lines.iter().map(|line| line.trim_start().trim_end_matches(CONTINUATION));
                assert_eq!(lines.collect::<Vec<_>>().join(" "), text);
            }
        }
    }
}
