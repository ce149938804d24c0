//! Text that must not be shown: tokens, and URLs that may contain passwords or signed queries.
//!
//! Floor 0. These types print a mask, so that a log line or an error cannot leak a secret by
//! accident.

mod known;
mod redact;

pub(crate) use known::{excerpt, redact_known_secrets, register_path_tokens};
pub(crate) use redact::{redact, redact_url};

use std::fmt;
use std::ops::Range;

use serde_json::Value;
use url::Url;

/// A token or password. Prints as `***`.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// Whether the secret could be part of any text by chance.
    pub fn is_short(&self) -> bool {
        self.0.len() < 8
    }

    /// Masks the secret in the answer of a server, which may repeat it in words that are shown. A short one
    /// is only masked as a whole word.
    #[must_use]
    pub fn redact_bytes(&self, body: Vec<u8>) -> Vec<u8> {
        let text = std::str::from_utf8(&body).unwrap_or_default();
        let secret = Self::new(self.0.trim());
        let plain = secret.redact_text(text);
        let escaped = secret.redact_json(plain.as_deref().unwrap_or(text));
        escaped.or(plain).map_or(body, String::into_bytes)
    }

    fn redact_text(&self, text: &str) -> Option<String> {
        let ranges = self.find_ranges(text);
        (!ranges.is_empty()).then(|| redact_ranges(text, ranges))
    }

    /// JSON has several escapes for each character, so both texts are written anew.
    fn redact_json(&self, text: &str) -> Option<String> {
        let document: Value = text.contains('\\').then(|| serde_json::from_str(text))?.ok()?;
        let quoted = Value::from(self.expose()).to_string();
        let escaped = quoted.strip_prefix('"')?.strip_suffix('"')?;
        Self::new(escaped).redact_text(&document.to_string())
    }

    /// Where `text` has the secret. These places can overlap.
    pub fn find_ranges(&self, text: &str) -> Vec<Range<usize>> {
        if self.0.is_empty() || !text.contains(&self.0) {
            return Vec::new();
        }
        let is_in_word = |range: &Range<usize>| {
            text[..range.start].ends_with(char::is_alphanumeric)
                || text[range.end..].starts_with(char::is_alphanumeric)
        };
        let starts = text.char_indices().map(|(start, _)| start);
        let starts = starts.filter(|start| text[*start..].starts_with(&self.0));
        let ranges = starts.map(|start| start..start + self.0.len());
        ranges.filter(|range| !(self.is_short() && is_in_word(range))).collect()
    }

    /// The secret itself. Only for the code that sends it.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

/// Masks all `ranges` at once, since one mask could keep another secret from being recognised.
pub fn redact_ranges(text: &str, mut ranges: Vec<Range<usize>>) -> String {
    ranges.sort_by_key(|range| range.start);
    let (mut redacted, mut end) = (String::new(), 0);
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

/// The maximum number of characters of a URL in a message.
const MAX_URL_LEN: usize = 300;

/// A URL for messages: without secrets and fragment, and cut to a readable length.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RedactedUrl(String);

impl RedactedUrl {
    pub fn new(url: &Url) -> Self {
        let text = redact_url(url.as_str().split('#').next().unwrap_or_default());
        Self(excerpt(&text, MAX_URL_LEN))
    }
}

impl fmt::Display for RedactedUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
    fn redacted_urls_are_truncated() {
        let url: Url = format!("https://example.com/{}", "a".repeat(9999)).parse().unwrap();
        assert_eq!(RedactedUrl::new(&url).to_string().chars().count(), MAX_URL_LEN + 1);
    }

    #[test]
    fn redacted_urls_mask_passwords_and_query_values() {
        let url: Url = "https://user:pw@example.com/a.zip?X-Sig=abc&y=1#frag".parse().unwrap();
        assert_eq!(
            RedactedUrl::new(&url).to_string(),
            "https://***@example.com/a.zip?X-Sig=***&y=***"
        );
    }
}
