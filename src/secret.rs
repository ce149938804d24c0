//! Text that must not be shown: tokens, and URLs that may contain passwords or signed queries.
//!
//! Floor 0. These types print a mask, so that a log line or an error cannot leak a secret by
//! accident.

mod known;
mod masked;

use std::fmt;
use std::ops::Range;

use serde_json::Value;
use url::Url;

pub use known::{excerpt, hide_tokens_in_path, without_known_secrets};
pub use masked::{masked, masked_url};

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
    pub fn masked_in(&self, answer: Vec<u8>) -> Vec<u8> {
        let text = std::str::from_utf8(&answer).unwrap_or_default();
        let secret = Self::new(self.0.trim());
        let plain = secret.replaced_in(text);
        let escaped = secret.replaced_in_json(plain.as_deref().unwrap_or(text));
        escaped.or(plain).map_or(answer, String::into_bytes)
    }

    fn replaced_in(&self, text: &str) -> Option<String> {
        let places = self.places_in(text);
        (!places.is_empty()).then(|| masked_at(text, places))
    }

    /// JSON has several escapes for each character, so both texts are written anew.
    fn replaced_in_json(&self, text: &str) -> Option<String> {
        let document: Value = text.contains('\\').then(|| serde_json::from_str(text))?.ok()?;
        let quoted = Value::from(self.expose()).to_string();
        let escaped = quoted.strip_prefix('"')?.strip_suffix('"')?;
        Self::new(escaped).replaced_in(&document.to_string())
    }

    /// Where `text` has the secret. These places can overlap.
    pub fn places_in(&self, text: &str) -> Vec<Range<usize>> {
        if self.0.is_empty() || !text.contains(&self.0) {
            return Vec::new();
        }
        let is_in_word = |place: &Range<usize>| {
            text[..place.start].ends_with(char::is_alphanumeric)
                || text[place.end..].starts_with(char::is_alphanumeric)
        };
        let starts = text.char_indices().map(|(start, _)| start);
        let starts = starts.filter(|start| text[*start..].starts_with(&self.0));
        let places = starts.map(|start| start..start + self.0.len());
        places.filter(|place| !(self.is_short() && is_in_word(place))).collect()
    }

    /// The secret itself. Only for the code that sends it.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

/// Masks all `places` at once, since one mask could keep another secret from being recognised.
pub fn masked_at(text: &str, mut places: Vec<Range<usize>>) -> String {
    places.sort_by_key(|place| place.start);
    let (mut shown, mut end) = (String::new(), 0);
    for place in places {
        if let Some(before) = text.get(end..place.start) {
            shown.extend([before, "***"]);
        }
        end = end.max(place.end);
    }
    shown + &text[end..]
}

/// Whether a user name for git looks like a token: it is long, and not an email address.
pub fn may_be_token(user: &str) -> bool {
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
const LONGEST_URL: usize = 300;

/// A URL for messages: without secrets and fragment, and cut to a readable length.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RedactedUrl(String);

impl RedactedUrl {
    pub fn of(url: &Url) -> Self {
        let text = masked_url(url.as_str().split('#').next().unwrap_or_default());
        Self(excerpt(&text, LONGEST_URL))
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
    fn servers_cannot_have_a_secret_shown() {
        let answer = |text: &str| Secret::new("s3cret-t0ken").masked_in(text.into());
        assert_eq!(answer("s3cret-t0ken has expired"), b"*** has expired");
        assert_eq!(answer("another"), b"another");
        assert_eq!(Secret::new("ab12cd34ab12").masked_in("ab12cd34ab12cd34ab12".into()), b"***");
        assert_eq!(
            Secret::new("pass").masked_in("bad password u:pass".into()),
            b"bad password u:***"
        );
    }

    #[test]
    fn escapes_of_json_do_not_hide_a_secret() {
        for (secret, repeated) in [
            ("hunter2hunter2\n", "hunter2hunter2"),
            ("hunter2\thunter2", r"hunter2\thunter2"),
            ("hunter2&\"/hunter2", r#"hunter2\u0026\"\/hunter2"#),
        ] {
            let answer = format!(r#"{{"message":"wrong {repeated}"}}"#).into_bytes();
            assert_eq!(Secret::new(secret).masked_in(answer), br#"{"message":"wrong ***"}"#);
        }
    }

    #[test]
    fn shown_urls_are_cut_at_a_bearable_length() {
        let url: Url = format!("https://example.com/{}", "a".repeat(9999)).parse().unwrap();
        assert_eq!(RedactedUrl::of(&url).to_string().chars().count(), LONGEST_URL + 1);
    }

    #[test]
    fn shown_urls_mask_passwords_and_query_values() {
        let url: Url = "https://user:pw@example.com/a.zip?X-Sig=abc&y=1#frag".parse().unwrap();
        assert_eq!(
            RedactedUrl::of(&url).to_string(),
            "https://***@example.com/a.zip?X-Sig=***&y=***"
        );
    }
}
