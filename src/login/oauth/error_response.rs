//! Error texts from a server, made safe for terminals and web pages.
//!
//! The text may be hostile. Control characters are removed, and only the first few hundred
//! characters are shown.

use std::fmt;

/// The maximum number of characters shown of one text.
const MAX_LEN: usize = 300;

/// Removes control characters from an untrusted text and shortens it.
pub(crate) fn sanitize_server_text(text: &str) -> String {
    let printable = text.chars().filter(|c| !c.is_control());
    let mut sanitized: String = printable.take(MAX_LEN + 1).collect();
    if let Some((end, _)) = sanitized.char_indices().nth(MAX_LEN) {
        sanitized.truncate(end);
        sanitized.push('…');
    }
    sanitized
}

/// An OAuth error: its code and the server's description.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OAuthErrorResponse {
    error: String,
    description: Option<String>,
}

impl OAuthErrorResponse {
    /// Takes `error`, and `error_description` unless it is empty.
    pub fn new(error: &str, description: Option<&str>) -> Self {
        let description = description.map(sanitize_server_text).filter(|text| !text.is_empty());
        Self { error: sanitize_server_text(error), description }
    }

    /// The error code, e.g. `access_denied`.
    pub fn error(&self) -> &str {
        &self.error
    }
}

impl fmt::Display for OAuthErrorResponse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`", self.error)?;
        match &self.description {
            Some(description) => write!(f, " (server message: {description})"),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_removed_and_long_texts_truncated() {
        let response = OAuthErrorResponse::new("a\u{1b}[2Jb", Some("x\r\ny"));
        assert_eq!(response.to_string(), "`a[2Jb` (server message: xy)");
        assert_eq!(OAuthErrorResponse::new("e", Some("\n")).to_string(), "`e`");
        assert_eq!(sanitize_server_text(&"é".repeat(9999)).chars().count(), MAX_LEN + 1);
    }
}
