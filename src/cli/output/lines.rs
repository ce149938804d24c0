//! Output text as lines. Everything written to stdout and stderr goes through here, except progress
//! bars and requested tokens.
//!
//! Hostile input: nearly every message contains text from registries, mirrors or repositories, and
//! a CI system may take such text for a command (promise 1). The attacks and their defences:
//! - *A line break that forges an error or a hint*: only [`Lines`] creates lines; a line break
//!   within one is escaped.
//! - *Characters that move the cursor, change colours or reorder text*: escaped.
//! - *Commands to a CI system, such as `::error` at the start of a line or `##vso[` anywhere*: one
//!   of their characters is escaped.
//! - *A message of several megabytes*: only the beginning is printed.
//! - *A password in a URL that an error repeats*: masked in every message.

use std::fmt;

use provender_foundation::secret::{is_deceptive, redact};

/// The maximum number of characters in a line.
const MAX_LINE_CHARS: usize = 16 << 10;

/// Line prefixes that start a collapsed group in Buildkite's logs.
const BUILDKITE_GROUP_PREFIXES: [&str; 4] = ["--- ", "+++ ", "~~~ ", "^^^ "];

/// Lines of text. Each added string becomes exactly one line, whatever it contains.
///
/// Reports and tables build their output as `Lines`. Displaying the value masks the secrets in URLs
/// and escapes control characters, so text from a registry cannot forge a line or a CI command.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Lines(Vec<String>);

impl Lines {
    pub(crate) fn push(&mut self, line: impl Into<String>) {
        self.0.push(line.into());
    }
}

impl From<String> for Lines {
    fn from(line: String) -> Self {
        Self(vec![line])
    }
}

impl From<&str> for Lines {
    fn from(line: &str) -> Self {
        line.to_owned().into()
    }
}

impl<L: Into<String>> FromIterator<L> for Lines {
    fn from_iter<I: IntoIterator<Item = L>>(lines: I) -> Self {
        Self(lines.into_iter().map(Into::into).collect())
    }
}

impl<L: Into<String>> Extend<L> for Lines {
    fn extend<I: IntoIterator<Item = L>>(&mut self, lines: I) {
        self.0.extend(lines.into_iter().map(Into::into));
    }
}

impl IntoIterator for Lines {
    type Item = String;
    type IntoIter = std::vec::IntoIter<String>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl fmt::Display for Lines {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|line| writeln!(f, "{}", sanitize_line(line)))
    }
}

/// Prepares a message for printing: a single line, without secrets in URLs and without control
/// characters.
pub(super) fn sanitize_line(text: &str) -> String {
    // Text beyond the limit is not printed, but a secret that begins before the limit may end after
    // it.
    let end = text.char_indices().nth(2 * MAX_LINE_CHARS);
    let text = redact(&text[..end.map_or(text.len(), |(end, _)| end)]);

    match text.char_indices().nth(MAX_LINE_CHARS) {
        Some((end, _)) => escape_unsafe(&text[..end], escape_character) + "…",
        None => escape_unsafe(&text, escape_character),
    }
}

/// Whether `text` needs no masking, escaping or truncation when it is printed.
pub(crate) fn is_safe_line(text: &str) -> bool {
    sanitize_line(text) == text
}

/// Escapes a URL that the user has to open. Its secrets are not masked, or it would not work.
pub(super) fn sanitize_url(url: &str) -> String {
    escape_unsafe(url, escape_character)
}

fn escape_character(c: char) -> String {
    if c.is_ascii_punctuation() {
        c.escape_unicode().to_string()
    } else {
        c.escape_default().to_string()
    }
}

/// Masks the secrets in the strings of a JSON document. Then escapes them, so that parsers read the
/// same values but terminals and CI systems see no commands. Line breaks between values stay.
pub(super) fn sanitize_json(document: &str) -> String {
    let escape = |c: char| {
        let mut units = [0; 2];
        let units = c.encode_utf16(&mut units).iter();
        let units: Vec<String> = units.map(|unit| format!("\\u{unit:04x}")).collect();
        units.concat()
    };

    let lines = document.split('\n').map(|line| escape_unsafe(&mask_json_strings(line), escape));
    lines.collect::<Vec<String>>().join("\n")
}

fn mask_json_strings(mut json: &str) -> String {
    let mut output = String::with_capacity(json.len());
    while let Some(start) = json.find('"') {
        let mut strings = serde_json::Deserializer::from_str(&json[start..]).into_iter::<String>();
        let Some(Ok(string)) = strings.next() else { break };

        output.push_str(&json[..start]);
        output.push_str(&serde_json::Value::from(redact(&string)).to_string());
        json = &json[start + strings.byte_offset()..];
    }

    output + json
}

fn escape_unsafe(text: &str, escape: impl Fn(char) -> String) -> String {
    let mut output = String::with_capacity(text.len());
    let mut previous = None;
    let begins_group =
        BUILDKITE_GROUP_PREFIXES.iter().any(|group| text.trim_start().starts_with(group));

    let mut characters = text.chars().peekable();
    while let Some(c) = characters.next() {
        let begins_command = match c {
            '#' => previous == Some('#'),
            ':' => characters.peek() == Some(&':') && output.trim_start().is_empty(),
            '-' | '+' | '~' | '^' => begins_group && output.trim_start().is_empty(),
            _ => false,
        };

        if begins_command || is_deceptive(c) {
            output.push_str(&escape(c));
        } else {
            output.push(c);
        }
        previous = Some(c);
    }

    output
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_string_of_a_json_document_is_masked() {
        let document = |url: &str| serde_json::json!({"a": ["x\"y\n", 1], "b": {"any": url}});
        let text = serde_json::to_string_pretty(&document("https://u:pw@a.test/?sig=x")).unwrap();

        let output: serde_json::Value = serde_json::from_str(&sanitize_json(&text)).unwrap();
        assert_eq!(output, document("https://***@a.test/?sig=***"));
    }

    #[test]
    fn untrusted_text_cannot_break_lines_or_control_the_terminal() {
        for (text, expected) in [
            ("a\nhint: b\r\n", "a\\nhint: b\\r\\n"),
            ("a\u{2028}b\u{2029}c\u{85}d\u{b}", "a\\u{2028}b\\u{2029}c\\u{85}d\\u{b}"),
            ("\u{1b}[2J\t\u{202e}\u{61c}", "\\u{1b}[2J\\t\\u{202e}\\u{61c}"),
            ("Größe \\n ok 🙂", "Größe \\n ok 🙂"),
            ("a\u{ad}\u{3164}b\u{e0041}", "a\\u{ad}\\u{3164}b\\u{e0041}"),
            (" ~~~ x", " \\u{7e}~~ x"),
            ("--tool", "--tool"),
        ] {
            assert_eq!(sanitize_line(text), expected);
            assert_eq!(sanitize_line(expected), expected, "twice");
        }
    }

    #[test]
    fn long_text_is_truncated() {
        let output = sanitize_line(&"é".repeat(3 << 20));
        assert_eq!(output.chars().count(), MAX_LINE_CHARS + 1);
        assert!(output.ends_with("é…"));
    }

    #[test]
    fn untrusted_text_cannot_inject_ci_commands() {
        for (text, expected) in [
            ("::error::x", "\\u{3a}:error::x"),
            (" \u{a0}::error::x", " \u{a0}\\u{3a}:error::x"),
            ("a ##vso[task] ##[group]", "a #\\u{23}vso[task] #\\u{23}[group]"),
            ("###[x]", "#\\u{23}\\u{23}[x]"),
            ("git::https://h ::x #1", "git::https://h ::x #1"),
        ] {
            assert_eq!(sanitize_line(text), expected);
        }
    }

    #[test]
    fn sanitized_json_parses_to_the_same_value() {
        let value = serde_json::json!({"a": "##vso[x]\n\u{2028}\u{7f}\u{202e}🙂\u{1}"});
        let text = sanitize_json(&format!("{value:#}\n"));
        assert_eq!(text, "{\n  \"a\": \"#\\u0023vso[x]\\n\\u2028\\u007f\\u202e🙂\\u0001\"\n}\n");
        assert_eq!(serde_json::from_str::<serde_json::Value>(&text).unwrap(), value);
    }
}
