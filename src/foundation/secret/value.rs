//! [`Secret`]: a token or password, and how to find and mask it in a text.

use std::fmt;
use std::ops::Range;

use serde_json::Value;
use url::form_urlencoded::byte_serialize;

/// A token or password.
///
/// Code that reads a credential wraps it at once. `Debug` and `Display` print `***`, and there is
/// no `Serialize`, so logs and reports cannot include it by accident. [`Self::expose`] returns the
/// text.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    /// Wraps `text` unchanged, so that it cannot be printed by accident.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// Whether the secret could be part of any text by chance.
    pub(crate) fn is_short(&self) -> bool {
        self.0.len() < 8
    }

    /// The secret as it appears in a form or a query.
    #[must_use]
    pub fn form_encoded(&self) -> Self {
        Self(byte_serialize(self.0.as_bytes()).collect())
    }

    /// Masks the secret in a response body, also if it is JSON-escaped or form-encoded. A short
    /// secret is only masked as a whole word. If the body has the secret, bytes that are not UTF-8
    /// are replaced.
    #[must_use]
    pub fn redact_bytes(&self, body: Vec<u8>) -> Vec<u8> {
        let secret = Self::new(self.0.trim());
        let body = secret.form_encoded().redact_plain_or_escaped(body);
        secret.redact_plain_or_escaped(body)
    }

    fn redact_plain_or_escaped(&self, body: Vec<u8>) -> Vec<u8> {
        let text = String::from_utf8_lossy(&body);
        let plain = self.redact_text(&text);
        let escaped = self.redact_json(plain.as_deref().unwrap_or(&text));
        escaped.or(plain).map_or(body, String::into_bytes)
    }

    fn redact_text(&self, text: &str) -> Option<String> {
        let ranges = self.find_ranges(text);
        (!ranges.is_empty()).then(|| redact_ranges(text, ranges))
    }

    /// Masks the secret in a JSON document. JSON has several escapes for each character, so both
    /// are serialised again before they are compared.
    fn redact_json(&self, text: &str) -> Option<String> {
        if !text.contains('\\') {
            return None;
        }

        let document: Value = serde_json::from_str(text).ok()?;
        let quoted = Value::from(self.expose()).to_string();
        let escaped = quoted.strip_prefix('"')?.strip_suffix('"')?;
        Self::new(escaped).redact_text(&document.to_string())
    }

    /// The byte ranges of the secret in `text`, which can overlap. A short secret only matches as a
    /// whole word. A range includes the line breaks and indentation of a wrapped secret.
    ///
    /// For a given secret, the time is linear in the length of `text`.
    pub fn find_ranges(&self, text: &str) -> Vec<Range<usize>> {
        let Some(first) = self.0.chars().next() else { return Vec::new() };

        let is_in_word = |range: &Range<usize>| {
            text[..range.start].ends_with(char::is_alphanumeric)
                || text[range.end..].starts_with(char::is_alphanumeric)
        };

        let mut matchers: Vec<_> = self.0.chars().map(CharMatcher::new).collect();
        let ranges = text.match_indices(first).filter_map(|(start, _)| {
            let end =
                matchers.iter_mut().try_fold(start, |at, matcher| matcher.match_at(text, at))?;
            Some(start..end)
        });
        ranges.filter(|range| !(self.is_short() && is_in_word(range))).collect()
    }

    /// The secret itself. Only for the code that sends it.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

/// Matches one character of a secret, with any separators before it, at several places in one text.
struct CharMatcher {
    expected: char,
    /// The byte range of the separators that were skipped last. Many matches can pass through one
    /// such run: if a secret starts with `n`, each escaped line break starts a match. Reading the run
    /// again for each would take quadratic time.
    skipped: Range<usize>,
}

impl CharMatcher {
    fn new(expected: char) -> Self {
        Self { expected, skipped: 0..0 }
    }

    /// The byte offset after the character. `None` unless only separators lie between `start` and it.
    fn match_at(&mut self, text: &str, start: usize) -> Option<usize> {
        let mut at = start;
        while !text[at..].starts_with(self.expected) {
            let rest = strip_separator(&text[at..])?;
            if !self.skipped.contains(&at) {
                self.skipped = start..text.len() - rest.len();
            }
            at = self.skipped.end;
        }
        Some(at + self.expected.len_utf8())
    }
}

/// The text after a leading white space or control character, which may be JSON-escaped.
fn strip_separator(text: &str) -> Option<&str> {
    let plain = text.strip_prefix(|c: char| c.is_whitespace() || c.is_control());
    plain.or_else(|| text.strip_prefix('\\')?.strip_prefix(['n', 'r', 't']))
}

/// Masks all `ranges` at once, since one mask could keep another secret from being recognised.
pub fn redact_ranges(text: &str, mut ranges: Vec<Range<usize>>) -> String {
    ranges.sort_by_key(|range| range.start);

    let mut redacted = String::new();
    let mut end = 0;
    for range in ranges {
        if let Some(before) = text.get(end..range.start) {
            redacted.extend([before, "***"]);
        }
        end = end.max(range.end);
    }

    redacted + &text[end..]
}

/// Whether a user name for git looks like a token: it is long, and not an email address.
pub fn looks_like_token(user: &str) -> bool {
    user.len() >= 20 && !user.contains('@')
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

impl fmt::Display for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_body_in_another_encoding_is_masked_too() {
        let secret = Secret::new("0123456789abcdefghij");
        let body = secret.redact_bytes(b"ung\xfcltig: 0123456789abcdefghij".to_vec());
        assert_eq!(body, "ung\u{fffd}ltig: ***".as_bytes());
        assert_eq!(secret.redact_bytes(b"\xfc".to_vec()), b"\xfc");
    }

    #[test]
    fn secrets_print_as_a_mask() {
        let secret = Secret::new("hunter2");
        assert_eq!(format!("{secret} {secret:?}"), "*** ***");
        assert_eq!(secret.expose(), "hunter2");
    }

    #[test]
    fn secret_is_redacted_in_response_bodies() {
        let redact = |text: &str| Secret::new("s3cret-t0ken").redact_bytes(text.into());
        assert_eq!(redact("s3cret-t0ken has expired"), b"*** has expired");
        assert_eq!(redact("another"), b"another");
        assert_eq!(Secret::new("ab12cd34ab12").redact_bytes("ab12cd34ab12cd34ab12".into()), b"***");
        assert_eq!(
            Secret::new("pass").redact_bytes("bad password u:pass".into()),
            b"bad password u:***"
        );
    }

    #[test]
    fn json_escaped_secret_is_redacted() {
        for (secret, repeated) in [
            ("hunter2hunter2\n", "hunter2hunter2"),
            ("hunter2\thunter2", r"hunter2\thunter2"),
            ("hunter2&\"/hunter2", r#"hunter2\u0026\"\/hunter2"#),
        ] {
            let body = format!(r#"{{"message":"wrong {repeated}"}}"#).into_bytes();
            assert_eq!(Secret::new(secret).redact_bytes(body), br#"{"message":"wrong ***"}"#);
        }
    }

    #[test]
    fn wrapped_secret_is_redacted_as_a_whole() {
        let secret = Secret::new("s3cret-t0ken");

        for separator in ["\n", "\r\n", "\n    ", " ", "\0", r"\r\n\t"] {
            let body = format!("bad\ns3cr{separator}et-t{separator}0ken\nfound");
            assert_eq!(secret.redact_bytes(body.into()), b"bad\n***\nfound", "{separator:?}");
        }
    }

    #[test]
    fn secret_is_redacted_if_its_start_looks_like_an_escape() {
        let secret = Secret::new("n0t-for-logs");

        assert_eq!(secret.redact_bytes(r"CORP\n0t-for-logs".into()), br"CORP\***");
        assert_eq!(secret.redact_bytes(r"a\n\nn0t-\n\nfor-logs".into()), br"a\n\n***");
    }

    /// With a quadratic search, this test runs for hours.
    #[test]
    fn secret_is_found_after_long_runs_of_separators() {
        for (secret, separator) in
            [("n0t-for-logs", r"\n"), ("t0p-secret", r"\r\t"), ("n 0 passphrase", r"\n ")]
        {
            // Each match that starts in the first run goes on through the second.
            let run = separator.repeat(200_000);
            let text = format!("{run}0{run}: {secret}");

            let expected = text.len() - secret.len()..text.len();
            assert_eq!(Secret::new(secret).find_ranges(&text), [expected], "{secret}");
        }
    }
}
