//! The callback: the URL that the browser requests, or that the user pastes (facts/login 2.5, 7.2).
//!
//! The request may be hostile: any page in any browser and any user of this machine can send
//! requests to the listener.
//!
//! | attack | defence |
//! |---|---|
//! | a forged code, to log the user in to someone else's account | the state must match, and is compared in constant time |
//! | a forged error, to end the login | errors need the right state as well |
//! | an error together with a code | the error counts |
//! | a code from another server than the host's, to make the client send it to the host | issuers in the callback (`iss`, RFC 9207) are all compared with those that the host lists |
//! | a pasted URL of another server | host, port and path must be those of the callback |

use std::borrow::Cow;

use subtle::ConstantTimeEq;
use url::{Url, form_urlencoded};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::secret::Secret;

use crate::http::is_loopback;
use crate::login::oauth::OAuthErrorResponse;
use crate::login::oauth::authorization::{CALLBACK_PATH, encode_random_bytes};

/// The state of one login: 256 random bits that only its callback knows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OAuthState(Secret);

impl OAuthState {
    /// Encodes random bytes as 43 URL-safe characters.
    pub fn from_random(bytes: [u8; 32]) -> Self {
        Self(Secret::new(encode_random_bytes(bytes)))
    }

    /// The text for the authorization request.
    pub(crate) fn expose(&self) -> &str {
        self.0.expose()
    }

    fn matches(&self, other: &str) -> bool {
        self.expose().as_bytes().ct_eq(other.as_bytes()).into()
    }
}

/// The decision of the authorization server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Callback {
    /// Access was granted (RFC 6749, section 4.1.2).
    Code {
        /// The authorization code, to be exchanged for a token. It is never empty.
        code: Secret,
        /// The issuers (`iss`) in the callback.
        issuers: Vec<String>,
    },
    /// Access was refused, or the request was invalid (RFC 6749, section 4.1.2.1).
    Error(OAuthErrorResponse),
}

impl Callback {
    /// Parses the query of a request to the callback's path. If a parameter is repeated, the first
    /// one counts.
    ///
    /// Fails if the query lacks the right `state`, or has neither a `code` nor an `error`.
    pub fn parse(query: &str, state: &OAuthState) -> Result<Self, Diagnostic> {
        let first = |name: &str| -> Option<Cow<'_, str>> {
            let mut pairs = form_urlencoded::parse(query.as_bytes());
            pairs.find(|(key, _)| key == name).map(|(_, value)| value)
        };

        if !first("state").is_some_and(|received| state.matches(&received)) {
            return Err(ErrorKind::Usage.error("its `state` does not belong to this login"));
        }

        if let Some(error) = first("error") {
            let description = first("error_description");
            return Ok(Self::Error(OAuthErrorResponse::new(&error, description.as_deref())));
        }

        match first("code") {
            Some(code) if !code.is_empty() => {
                let pairs = form_urlencoded::parse(query.as_bytes());
                let issuers = pairs.filter(|(key, _)| key == "iss");
                Ok(Self::Code {
                    code: Secret::new(code),
                    issuers: issuers.map(|(_, value)| value.into_owned()).collect(),
                })
            }
            Some(_) | None => Err(ErrorKind::Usage.error("it has neither a `code` nor an `error`")),
        }
    }
}

/// Reads a URL that the user pasted from the address bar of a browser.
///
/// Fails if the text is not the `http` callback URL on loopback and `port`, or [`Callback::parse`]
/// refuses its query.
pub fn parse_pasted_callback(
    text: &str,
    port: u16,
    state: &OAuthState,
) -> Result<Callback, Diagnostic> {
    if let Ok(url) = Url::parse(text.trim())
        && url.scheme() == "http"
        && is_loopback(&url)
        && url.port_or_known_default() == Some(port)
        && url.path() == CALLBACK_PATH
    {
        return Callback::parse(url.query().unwrap_or_default(), state);
    }

    Err(ErrorKind::Usage.error(format!(
        "it is not a URL with the host `localhost`, the port of this login and the path `{CALLBACK_PATH}`"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state() -> OAuthState {
        OAuthState::from_random([7; 32])
    }

    #[test]
    fn callback_with_a_wrong_state_is_rejected() {
        let valid_state = state().expose().to_owned();
        for query in [
            String::new(),
            "code=c".to_owned(),
            "code=c&state=".to_owned(),
            format!("code=c&state={}", &valid_state[1..]),
            format!("code=c&state={valid_state}x"),
            format!("error=access_denied&state={}", valid_state.to_ascii_lowercase()),
            format!("code=c&state=x&state={valid_state}"),
        ] {
            assert_eq!(
                Callback::parse(&query, &state()),
                Err(ErrorKind::Usage.error("its `state` does not belong to this login")),
                "{query}"
            );
        }
    }

    fn code(code: &str, issuers: &[&str]) -> Callback {
        Callback::Code {
            code: Secret::new(code),
            issuers: issuers.iter().map(ToString::to_string).collect(),
        }
    }

    #[test]
    fn callback_with_the_right_state_has_a_code_or_an_error() {
        let valid_state = state().expose().to_owned();
        let parse = |rest: &str| Callback::parse(&format!("state={valid_state}{rest}"), &state());

        assert_eq!(parse("&code=a%2Bb+c"), Ok(code("a+b c", &[])));
        assert_eq!(parse("&iss=a&code=c&iss=b"), Ok(code("c", &["a", "b"])));
        let empty = parse("&code=").unwrap_err();
        assert_eq!(empty.to_string(), "it has neither a `code` nor an `error`");

        let error = Callback::Error(OAuthErrorResponse::new("access_denied", Some("no")));
        assert_eq!(parse("&error=access_denied&error_description=no"), Ok(error.clone()));
        assert_eq!(parse("&code=c&error=access_denied&error_description=no"), Ok(error));
    }

    #[test]
    fn pasted_url_must_be_the_callback() {
        let valid_state = state().expose().to_owned();
        let paste = |url: &str| {
            parse_pasted_callback(&format!(" {url}?code=c&state={valid_state}\n"), 10_001, &state())
        };

        assert!(paste("http://localhost:10001/login").is_ok());
        assert!(paste("http://127.0.0.1:10001/login").is_ok());
        for url in [
            "http://localhost:10002/login",
            "http://example.com:10001/login",
            "https://localhost:10001/login",
            "http://localhost:10001/other",
            "code",
        ] {
            let error = paste(url).unwrap_err().to_string();
            assert!(error.starts_with("it is not a URL with the host `localhost`"), "{url}");
        }
    }

    #[test]
    fn debug_output_shows_neither_state_nor_code() {
        let output = format!("{:?} {:?}", state(), code("hunter2", &[]));
        assert!(!output.contains(state().expose()) && !output.contains("hunter2"), "{output}");
    }
}
