//! Wraps messages to the width of the terminal.
//!
//! A word or a literal in backticks is never split, so that a URL or a command can be pasted.

use unicode_width::UnicodeWidthStr as _;

use crate::output::abbreviation::abbreviate;
use crate::output::lines::sanitize_line;

/// The extra indentation of all lines after the first.
const HANGING_INDENT: usize = 2;

const SIGNS: [&str; 4] = ["+", "-", "~", "!"];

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
    let Some(width) = width.filter(|width| length(text) > *width) else {
        return vec![text.to_owned()];
    };

    let unindented = text.trim_start_matches(' ');
    let indent = text.len() - unindented.len();

    let mut lines: Vec<String> = Vec::new();
    for phrase in phrases(unindented) {
        match lines.last_mut() {
            // The sign of a change stays with its package.
            Some(line) if length(line) + length(phrase) < width || SIGNS.contains(&line.trim()) => {
                line.extend([" ", phrase]);
            }
            Some(_) => lines.push(" ".repeat(indent + HANGING_INDENT) + phrase),
            None => lines.push(" ".repeat(indent) + phrase),
        }
    }

    lines
}

/// Splits text at the spaces outside of backticks. A last backtick that opens nothing is ignored.
fn phrases(text: &str) -> impl Iterator<Item = &str> {
    let mut remaining = text.matches('`').count();
    let mut is_in_literal = false;
    let mut previous = None;

    text.split(move |c| {
        if c == '`' {
            remaining -= 1;
            // A backtick after a space always opens a literal. Otherwise a backtick in a name could
            // make a command wrap, and a shell would run its second line (promise 1).
            is_in_literal = (!is_in_literal || previous == Some(' ')) && remaining > 0;
        }
        previous = Some(c);
        c == ' ' && !is_in_literal
    })
}

/// The number of columns that a terminal needs for the text.
pub(super) fn length(text: &str) -> usize {
    text.width()
}

#[cfg(test)]
mod tests {
    use provender_foundation::diagnostic::shell;

    use super::*;

    #[test]
    fn messages_wrap_between_words_and_literals() {
        for (text, expected) in [
            ("  one two three four five six", "  one two three four\n    five six"),
            ("first run `git add x` now", "first run\n  `git add x` now"),
            ("run `git gc && git add --all`", "run\n  `git gc && git add --all`"),
            ("see aaaaaaaaaabbbbbbbbbbcc x", "see\n  aaaaaaaaaabbbbbbbbbbcc\n  x"),
            ("add `exclude = [\"a b\", \"c d\"]`", "add\n  `exclude = [\"a b\", \"c d\"]`"),
            ("in `a`b` run `git add x y z`", "in\n  `a`b` run `git add x y z`"),
            ("~ `aaaaaaaaaa/bbbbbbbbbb` 1.0", "~ `aaaaaaaaaa/bbbbbbbbbb`\n  1.0"),
            ("one ` two three four five", "one ` two three four\n  five"),
            ("one two three four ::error::x", "one two three four\n  \\u{3a}:error::x"),
        ] {
            assert_eq!(message_lines("", text, Some(20)).join("\n"), expected);
            assert_eq!(message_lines("", text, None), [text]);
        }
    }

    #[test]
    fn usual_values_are_quoted_in_commands() {
        for value in ["my app (old)", "R&D", "git::https://h.test/a.git//b?ref=v1&depth=1"] {
            let text = shell::literal("provender mirror").value(value).to_string();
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
            let command = shell::literal("provender mirror").value(&value);
            let text = format!("{command} or {}", command.clone().value("b=;id;#").value("' ;id"));
            assert_eq!(text.matches('`').count(), 4, "{text}");

            for width in [None, Some(20)] {
                let lines = message_lines("", &text, width);
                let lines = lines.iter().map(|line| line.trim_start());
                assert_eq!(lines.collect::<Vec<_>>().join(" "), text);
            }
        }
    }
}
