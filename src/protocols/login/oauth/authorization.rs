//! The authorization request: the URL for the browser, and its random values (facts/login 2.3).

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest, Sha256};
use url::Url;
use url::form_urlencoded::Serializer;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ParseError};
use provender_foundation::secret::Secret;

/// The path of the callback. Identity providers have registered exactly this path.
pub(crate) const CALLBACK_PATH: &str = "/login";

/// The redirect URI for a port. Servers compare it as text, so it must not be written differently.
pub fn redirect_uri(port: u16) -> String {
    format!("http://localhost:{port}{CALLBACK_PATH}")
}

/// The parameters of the authorization request.
#[derive(Debug, Clone, Copy)]
pub struct AuthorizationRequest<'a> {
    /// The authorization endpoint. Its query is kept.
    pub authz: &'a Url,
    /// The `client` of the host's `login.v1` service (RFC 6749, section 2.2).
    pub client_id: &'a str,
    /// The OAuth scopes to request. If empty, no `scope` is sent.
    pub scopes: &'a [String],
    /// The port of the callback.
    pub port: u16,
    /// The state that the callback must return.
    pub state: &'a str,
    /// The PKCE challenge.
    pub challenge: &'a str,
}

impl AuthorizationRequest<'_> {
    /// The URL, with the parameters in the same order as in the tools.
    pub fn url(&self) -> Url {
        let mut parameters = Serializer::new(String::new());
        parameters
            .append_pair("client_id", self.client_id)
            .append_pair("code_challenge", self.challenge)
            .append_pair("code_challenge_method", "S256")
            .append_pair("redirect_uri", &redirect_uri(self.port))
            .append_pair("response_type", "code");
        if !self.scopes.is_empty() {
            parameters.append_pair("scope", &self.scopes.join(" "));
        }
        parameters.append_pair("state", self.state);
        let request_query = parameters.finish();

        let mut url = self.authz.clone();
        let query = match url.query() {
            Some(endpoint_query) if !endpoint_query.is_empty() => {
                format!("{endpoint_query}&{request_query}")
            }
            Some(_) | None => request_query,
        };
        url.set_query(Some(&query));
        url
    }
}

/// The code verifier of one login. `Debug` prints a mask.
///
/// Of the methods of Proof Key for Code Exchange (RFC 7636), only S256 is supported.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PkceVerifier(Secret);

impl PkceVerifier {
    /// A verifier from 256 random bits, as recommended in section 7.1.
    pub fn from_random(bytes: [u8; 32]) -> Self {
        Self(Secret::new(encode_random_bytes(bytes)))
    }

    /// Parses a verifier by the rules of section 4.1.
    ///
    /// Fails if the text is not 43 to 128 characters, each an ASCII letter, a digit or one of
    /// `-._~`.
    pub fn parse(text: &str) -> Result<Self, ParseError> {
        let is_unreserved =
            |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'.' | b'_' | b'~');
        if !(43..=128).contains(&text.len()) || !text.bytes().all(is_unreserved) {
            let message =
                "a code verifier must have 43 to 128 characters from letters, digits and `-._~`";
            return Err(ParseError::new(message));
        }

        Ok(Self(Secret::new(text)))
    }

    /// The verifier for the token request.
    pub fn expose(&self) -> &str {
        self.0.expose()
    }

    /// The challenge for the authorization request, which has 43 characters.
    pub fn challenge(&self) -> String {
        URL_SAFE_NO_PAD.encode(Sha256::digest(self.expose()))
    }
}

/// Random bytes as 43 characters that do not have to be escaped in URLs.
pub fn encode_random_bytes(bytes: [u8; 32]) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}

/// Bytes from the operating system's generator, suitable for secrets.
pub fn random_bytes<const N: usize>() -> Result<[u8; N], Diagnostic> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|cause| {
        ErrorKind::Local
            .error("cannot get random bytes from the operating system")
            .caused_by(&cause)
    })?;
    Ok(bytes)
}
