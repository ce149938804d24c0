//! Proof Key for Code Exchange (RFC 7636). Only the method S256 is supported.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest, Sha256};

use provender_foundation::secret::Secret;

/// The code verifier of one login. `Debug` prints a mask.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PkceVerifier(Secret);

/// A text that is not 43 to 128 unreserved characters (RFC 7636, section 4.1).
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a code verifier must have 43 to 128 characters from letters, digits and `-._~`")]
pub struct PkceVerifierError;

impl PkceVerifier {
    /// A verifier from 256 random bits, as recommended in section 7.1.
    pub fn from_random(bytes: [u8; 32]) -> Self {
        Self(Secret::new(encode_random_bytes(bytes)))
    }

    /// Parses a verifier by the rules of section 4.1.
    ///
    /// Fails if the text is not 43 to 128 characters, each an ASCII letter, a digit or one of
    /// `-._~`.
    pub fn parse(text: &str) -> Result<Self, PkceVerifierError> {
        let is_unreserved =
            |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'.' | b'_' | b'~');
        if !(43..=128).contains(&text.len()) || !text.bytes().all(is_unreserved) {
            return Err(PkceVerifierError);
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
