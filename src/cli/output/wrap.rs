//! Wraps messages to the width of the terminal.

use crate::output::abbreviation::abbreviate;
use crate::output::lines::sanitize_line;

/// The extra indentation of all lines after the first.
const HANGING_INDENT: usize = 2;

/// Ends a line inside a command, so that the command can still be pasted into a shell.
const CONTINUATION: &str = " \\";

/// A message as it is printed: masked, abbreviated, wrapped and escaped. `label` is trusted, and
/// starts the first line.
pub(super) fn message_lines(label: &str, text: &str, width: Option<usize>) -> Vec<String> {
    let text = sanitize_line(&abbreviate(&sanitize_line(text)));
    let mut lines = wrap(&format!("{label}{text}"), width);

    // Escape again: text that is harmless inside a line may be a CI command at the start of one.
    lines.iter_mut().skip(1).for_each(|line| *line = sanitize_line(line));
    lines
}

/// Wraps text at spaces, outside of backticks if possible. A word longer than a line is not split,
/// so that it can be copied.
fn wrap(text: &str, width: Option<usize>) -> Vec<String> {
    let Some(width) = width.filter(|width| length(text) > *width) else {
        return vec![text.to_owned()];
    };

    let content = text.trim_start_matches(' ');
    let indent = text.len() - content.len();
    let mut lines = WrappedLines { lines: Vec::new(), indent, width };

    for phrase in phrases(content) {
        if indent + HANGING_INDENT + length(phrase) <= width {
            lines.push(phrase, "");
            continue;
        }

        let continuation = if phrase.starts_with("`provender ") { CONTINUATION } else { "" };
        for (index, word) in phrase.split(' ').enumerate() {
            lines.push(word, if index == 0 { "" } else { continuation });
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
    /// Appends a word. If it starts a new line, the previous one ends with `continuation`.
    fn push(&mut self, word: &str, continuation: &str) {
        let Some(line) = self.lines.last_mut() else {
            return self.lines.push(" ".repeat(self.indent) + word);
        };

        if length(line) + 1 + length(word) + continuation.len() <= self.width {
            line.extend([" ", word]);
        } else {
            line.push_str(continuation);
            self.lines.push(" ".repeat(self.indent + HANGING_INDENT) + word);
        }
    }
}

/// Splits text at the spaces outside of backticks.
fn phrases(text: &str) -> impl Iterator<Item = &str> {
    let mut is_in_literal = false;
    text.split(move |c| {
        is_in_literal ^= c == '`';
        c == ' ' && !is_in_literal
    })
}

fn length(text: &str) -> usize {
    text.chars().count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_wrap_between_words_and_keep_commands_usable() {
        for (text, expected) in [
            ("  one two three four five six", "  one two three four\n    five six"),
            ("first run `git add x` now", "first run\n  `git add x` now"),
            ("see aaaaaaaaaabbbbbbbbbbcc x", "see\n  aaaaaaaaaabbbbbbbbbbcc\n  x"),
            ("`provender lock -C a/b --upgrade`", "`provender lock -C \\\n  a/b --upgrade`"),
            ("one two three four ::error::x", "one two three four\n  \\u{3a}:error::x"),
        ] {
            assert_eq!(message_lines("", text, Some(20)).join("\n"), expected);
            assert_eq!(message_lines("", text, None), [text]);
        }
    }
}
