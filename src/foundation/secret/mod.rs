//! Keeps secrets out of messages and logs (promise 5).
//!
//! [`Secret`] and [`RedactedUrl`] print a mask, so that a log line or an error cannot leak a secret
//! by accident. `redact` masks passwords and signed queries in any text. `known` masks secrets that
//! only their value identifies. `path_token` finds possible ones in the path of a URL, and
//! `malformed` in an address with a typo.

mod known;
mod malformed;
mod path_token;
mod redact;
mod syntax;
mod value;

use url::Url;

use crate::macros::{display_field, serialize_as_string};

pub use known::{
    excerpt, redact_known_secrets, register_address, register_path_tokens, sent_path_tokens,
};
pub use path_token::redact_signatures;
pub(crate) use redact::is_unmasked_in_quotes;
pub use redact::{Redacted, may_have_secrets, redact, redact_url, without_credentials};
pub use value::{Secret, looks_like_token, redact_ranges};

/// The maximum number of characters of a URL in a message.
const MAX_URL_LEN: usize = 300;

/// A URL for messages: without secrets and fragment, and cut to a readable length.
#[derive(Debug, Clone)]
pub struct RedactedUrl(String);

impl RedactedUrl {
    /// Masks the secrets in `url`, drops its fragment, and shortens it if it is long.
    pub fn new(url: &Url) -> Self {
        let text = redact_url(url.as_str().split('#').next().unwrap_or_default());
        Self(excerpt(&text.0, MAX_URL_LEN))
    }
}

display_field!(RedactedUrl, 0);

serialize_as_string!(RedactedUrl);

/// The maximum number of characters that are kept.
const MAX_LEN: usize = 300;

/// Removes control characters, which could forge lines in a terminal, and truncates the text to 300
/// characters followed by `…`. It masks only the secrets that [`excerpt`] does.
pub fn sanitize_server_text(text: &str) -> String {
    excerpt(&text.replace(char::is_control, ""), MAX_LEN)
}

/// Whether the character breaks a line, controls a terminal, is invisible, or reorders text, which
/// could make one address look like another.
pub fn is_deceptive(c: char) -> bool {
    if c.is_ascii() {
        return c.is_ascii_control();
    }

    c.is_control()
        || matches!(c,
            '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{115f}'..='\u{1160}' | '\u{17b4}'..='\u{17b5}'
            | '\u{180b}'..='\u{180f}' | '\u{200b}' | '\u{200e}'..='\u{200f}' | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{2800}' | '\u{3164}' | '\u{feff}' | '\u{ffa0}'
            | '\u{fff0}'..='\u{fffb}' | '\u{1d173}'..='\u{1d17a}' | '\u{e0000}'..='\u{e0fff}'
        )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redacted_urls_are_truncated() {
        let url: Url = format!("https://example.com/{}", "a/".repeat(9999)).parse().unwrap();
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

    #[test]
    fn long_texts_are_truncated() {
        assert_eq!(sanitize_server_text(&"é".repeat(9999)).chars().count(), MAX_LEN + 1);
    }
}
