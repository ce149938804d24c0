//! Shows the line of a file that an error is about, with a marker below it.
//!
//! The line is untrusted, and any value in it may be a secret (promise 5): a password, a token in a
//! comment, a line of a key in a heredoc. The line is often not even valid HCL. So only the tokens
//! that are known to be harmless are shown, and all others become `***`.

use annotate_snippets::{AnnotationKind, Group, Level, Renderer};

use provender_foundation::diagnostic::Snippet;
use provender_foundation::secret::{redact, redact_url};

use crate::output::lines::sanitize_line;

/// How many characters of a line are read. The renderer cuts it further, around the marker.
const MAX_LINE_LEN: usize = 2000;

const MASK: &str = "***";

/// The characters that end a word, besides whitespace.
const PUNCTUATION: &str = "\"'`#=:,?!&|<>()[]{}$%*+/\\";

/// Blocks whose labels are shown.
const BLOCKS: [&str; 14] = [
    "allow",
    "check",
    "data",
    "deny",
    "deprecate",
    "ephemeral",
    "module",
    "output",
    "provider",
    "provider_meta",
    "resource",
    "run",
    "variable",
    "backend",
];

/// Arguments whose values are shown, apart from the secrets in URLs.
const ARGUMENTS: [&str; 18] = [
    "alias",
    "constraints",
    "direct",
    "exclude",
    "hash",
    "hashes",
    "latest",
    "min_age",
    "not_after",
    "per",
    "platforms",
    "reason",
    "recursive",
    "required_version",
    "source",
    "tool",
    "version",
    "versions",
];

const KEYWORDS: [&str; 6] = ["true", "false", "null", "for", "in", "if"];

/// The prefixes of HCL references, which are shown unmasked.
const REFERENCES: [&str; 6] = ["var.", "local.", "module.", "data.", "each.", "path."];

/// The lines to print below `message`, masked and escaped. There are none if the line is blank.
pub(super) fn render(snippet: Option<&Snippet>, message: &str) -> Vec<String> {
    let line = snippet.and_then(Snippet::unmasked_line).filter(|(line, _)| !line.trim().is_empty());
    let (Some(snippet), Some((line, offset))) = (snippet, line) else {
        return Vec::new();
    };

    // The label of a conflict marker is git's, such as `HEAD`.
    let is_conflict = line.starts_with("<<<<<<< ") || line.starts_with(">>>>>>> ");

    let mut text = String::new();
    let mut marker = None;
    let mut filter = SnippetRedactor { message, previous: "", shows_strings: false };
    let mut rest = line.char_indices().nth(MAX_LINE_LEN).map_or(line, |(end, _)| &line[..end]);
    let mut end = 0;
    while !rest.is_empty() {
        let token;
        (token, rest) = rest.split_at(if is_conflict { rest.len() } else { token_len(rest) });

        let start = text.len();
        text.push_str(&filter.mask(token, rest));
        end += token.len();
        if end > offset {
            marker.get_or_insert(start..text.len());
        }
    }

    let marker = AnnotationKind::Primary.span(marker.unwrap_or(text.len()..text.len()));
    let source = annotate_snippets::Snippet::source(&text).line_start(snippet.position.line);
    let group = Group::with_level(Level::ERROR).element(source.annotation(marker));
    Renderer::plain().render(&[group]).lines().map(sanitize_line).collect()
}

/// The length of the string, comment, word or single character at the start of `text`.
fn token_len(text: &str) -> usize {
    if text.starts_with('"') {
        return string_len(text).unwrap_or(text.len());
    }
    if comment_start(text).is_some() {
        return text.len();
    }

    match text.char_indices().find(|(_, c)| is_separator(*c)) {
        Some((0, separator)) => separator.len_utf8(),
        Some((end, _)) => end,
        None => text.len(),
    }
}

/// The length of the string at the start of `text` with its quotes; `None` if it is not closed.
fn string_len(text: &str) -> Option<usize> {
    let mut characters = text.char_indices().skip(1);
    loop {
        match characters.next()? {
            (at, '"') => return Some(at + 1),
            (_, '\\') => drop(characters.next()),
            (_, _) => {}
        }
    }
}

fn comment_start(text: &str) -> Option<&'static str> {
    ["#", "//", "/*"].into_iter().find(|start| text.starts_with(start))
}

fn is_separator(c: char) -> bool {
    c.is_whitespace() || PUNCTUATION.contains(c)
}

/// Decides for each token of a line, from left to right, how it is shown.
struct SnippetRedactor<'t> {
    /// The error message. Tokens that it already quotes need not be masked.
    message: &'t str,
    /// The last token that is not whitespace.
    previous: &'t str,
    /// Whether strings at the current position are shown unmasked, because they are labels of
    /// [`BLOCKS`] or values of [`ARGUMENTS`].
    shows_strings: bool,
}

impl<'t> SnippetRedactor<'t> {
    /// `token` as it is printed. `rest` follows it in the line.
    fn mask(&mut self, token: &'t str, rest: &str) -> String {
        if token.trim().is_empty() {
            return if token == "\t" { token } else { " " }.to_owned();
        }

        let text = if let Some(start) = comment_start(token) {
            format!("{start} {MASK}")
        } else if token.starts_with('"') {
            self.mask_string(token, rest)
        } else if token.starts_with(is_separator) {
            // After any punctuation but that of an assignment or a list, strings are masked again.
            self.shows_strings &= "=:[,".contains(token);
            token.to_owned()
        } else {
            self.mask_word(token, rest).to_owned()
        };

        self.previous = token;
        sanitize_line(&text)
    }

    fn mask_string(&mut self, token: &str, rest: &str) -> String {
        if string_len(token).is_none() {
            return format!("\"{MASK}");
        }

        let content = &token[1..token.len() - 1];
        let is_name = self.may_begin_item() && (rest.starts_with(':') || is_assignment(rest));
        if is_name {
            self.shows_strings = ARGUMENTS.contains(&content);
        }

        // The token may be only part of a string: a template can nest strings, and a stray quote
        // can cut a password in two.
        let is_whole = !content.contains("${") && rest.chars().next().is_none_or(is_separator);
        if is_name || content.is_empty() || (is_whole && self.shows_strings) || self.quotes(content)
        {
            return format!("\"{}\"", redact_url(&redact(content)));
        }

        format!("\"{MASK}\"")
    }

    fn mask_word<'w>(&mut self, word: &'w str, rest: &str) -> &'w str {
        // Show an unquoted value only if nothing follows it. Otherwise it may be the first part of
        // `user:password`.
        let is_value =
            self.shows_strings && self.previous == "=" && ["", "}"].contains(&rest.trim());
        let is_block =
            self.previous.is_empty() && (self.means_any(word, &BLOCKS) || rest.trim() == "{");
        let is_argument = self.may_begin_item() && is_assignment(rest);
        self.shows_strings = (is_block && rest.trim_start().starts_with('"'))
            || (is_argument && self.means_any(word, &ARGUMENTS));

        let is_code = KEYWORDS.contains(&word)
            || REFERENCES.iter().any(|start| word.starts_with(start))
            || (rest.starts_with('(') && word.bytes().all(|byte| byte.is_ascii_lowercase()));
        if is_block || is_argument || is_value || is_code || self.quotes(word) {
            word
        } else {
            MASK
        }
    }

    /// Whether `word` is one of `names`, or a typo that the message corrects to one of them.
    fn means_any(&self, word: &str, names: &[&str]) -> bool {
        let is_typo = |name: &&str| {
            self.quotes(word) && self.quotes(name) && strsim::damerau_levenshtein(word, name) == 1
        };
        names.contains(&word) || names.iter().any(is_typo)
    }

    fn may_begin_item(&self) -> bool {
        ["", "{", ","].contains(&self.previous)
    }

    fn quotes(&self, text: &str) -> bool {
        self.message.contains(&format!("`{text}`"))
    }
}

/// Whether the text after a name starts with `=`, other than a comparison or the padding of base64.
fn is_assignment(rest: &str) -> bool {
    let value = rest.trim_start().strip_prefix('=');
    value.is_some_and(|value| !value.starts_with('=')) && rest.trim_end() != "="
}

#[cfg(test)]
mod tests {
    use provender_foundation::diagnostic::SourceText;

    use super::*;

    fn rendered(line: &str, offset: usize) -> Vec<String> {
        let source = SourceText::new(line);
        render(Some(&source.snippet(source.position(offset))), "unknown block `dney`")
    }

    #[test]
    fn the_marker_is_below_its_token_after_masking() {
        let lines = rendered("a = f(\"long secret\" var.b)", 20);
        assert_eq!(lines, ["  |", "1 | a = f(\"***\" var.b)", "  |             ^^^^^"]);
    }

    #[test]
    fn only_harmless_tokens_are_shown() {
        for (line, expected) in [
            (r#"module "net" {"#, r#"module "net" {"#),
            (r#"dney "a/b" {"#, r#"dney "***" {"#),
            (r#"version = "~> 1.0" # hunter2"#, r#"version = "~> 1.0" # ***"#),
            (r#"source = "https://u:pw@h.test/?k=v""#, r#"source = "https://***@h.test/?k=***""#),
            (r#"source = "https://hunter2"#, r#"source = "***"#),
            (r#"source = "https://hun"ter2@h""#, r#"source = "***"***"***"#),
            (r#"source = f("hunter2")"#, r#"source = f("***")"#),
            (r#"password = "hun\"ter2""#, r#"password = "***""#),
            (r#"password "hunter2""#, r#"*** "***""#),
            (r#"latest = "two""#, r#"latest = "two""#),
            ("latest = 0", "latest = 0"),
            ("source = hunter2:x@h", "source = ***:***"),
            ("password = hunter2", "password = ***"),
            (r#"a = "${f("hunter2")}""#, r#"a = "***"***"***""#),
            (r#"  "hunter2" : null"#, r#"  "***" : null"#),
            ("aHVudGVyMgo=", "***="),
            ("<<<<<<< HEAD", "<<<<<<< HEAD"),
            ("a = <<<<<<< hunter2", "a = <<<<<<< ***"),
            (r#"{"source": "./a", "key": "hunter2"}"#, r#"{"source": "./a", "key": "***"}"#),
        ] {
            assert_eq!(rendered(line, 0)[1], format!("1 | {expected}"));
        }
    }

    #[test]
    fn corrected_typo_shows_the_value_of_a_harmless_argument() {
        let message = "unknown arguments `platform`, `secret`; did you mean `platforms`, `source`?";

        for (line, expected) in [
            (r#"platform = ["linux_amd64"]"#, r#"platform = ["linux_amd64"]"#),
            (r#"secret = "hunter2""#, r#"secret = "***""#),
            (r#"sourc = "hunter2""#, r#"sourc = "***""#),
        ] {
            let source = SourceText::new(line);
            let lines = render(Some(&source.snippet(source.position(0))), message);
            assert_eq!(lines[1], format!("1 | {expected}"));
        }
    }

    #[test]
    fn control_characters_and_ci_commands_are_escaped() {
        let lines = rendered("module \"\u{1b}[2J\u{202e}##[x]\" {\r::error", 0);
        assert_eq!(lines[1], r#"1 | module "\u{1b}[2J\u{202e}#***" { ::***"#);
    }

    #[test]
    fn a_long_line_is_cut_wherever_the_marker_is() {
        let line = "é = \"漢\",\t".repeat(2_000);
        for offset in (0..1100).filter(|offset| line.is_char_boundary(*offset)) {
            let lines = rendered(&line, offset);
            assert!(lines.iter().all(|line| line.chars().count() < 200), "{lines:?}");
        }
    }
}
