//! [`RedactedUrl`]: a URL that is safe to print.

use std::fmt;

use url::Url;

use crate::secret::known::excerpt;
use crate::secret::redact::redact_url;
use crate::serde_string::serialize_as_string;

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

impl fmt::Display for RedactedUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

serialize_as_string!(RedactedUrl);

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
}
