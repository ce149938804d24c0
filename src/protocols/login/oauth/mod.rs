//! The messages of an OAuth 2.0 login, in their order: `authorization`, `callback` and `token`
//! (facts/login 2). Only `token` uses the network.

mod authorization;
mod callback;
mod token;

use std::fmt;

use provender_foundation::secret::sanitize_server_text;

pub(crate) use authorization::CALLBACK_PATH;
pub use authorization::{
    AuthorizationRequest, PkceVerifier, encode_random_bytes, random_bytes, redirect_uri,
};
pub use callback::{Callback, OAuthState, parse_pasted_callback};
pub use token::{TokenResponse, TokenResponseError, authorization_code_form, password_form};
pub(crate) use token::{renew_login, request_token};

/// The `error` and `error_description` of an OAuth server (RFC 6749, 4.1.2.1 and 5.2).
///
/// Both may be hostile, so control characters are removed and long texts are truncated.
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
    fn control_characters_are_removed() {
        let response = OAuthErrorResponse::new("a\u{1b}[2Jb", Some("x\r\ny"));
        assert_eq!(response.to_string(), "`a[2Jb` (server message: xy)");
        assert_eq!(OAuthErrorResponse::new("e", Some("\n")).to_string(), "`e`");
    }
}
