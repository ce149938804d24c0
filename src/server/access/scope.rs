//! Derived tokens, which grant access only to the packages of one registry. A client may send such
//! a token to the real registry, which must not learn the full token (promise 5).
//!
//! The server stores no derived tokens. Every replica accepts them until the token from which they
//! were derived is removed.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;
use sha2::{Digest as _, Sha256};
use subtle::ConstantTimeEq as _;

use provender_foundation::address::Hostname;
use provender_foundation::secret::Secret;

use crate::access::{AccessControl, Token};

impl Token {
    /// Derives the token that a client stores for the registry `host`. The result does not reveal
    /// this token.
    pub(crate) fn for_host(&self, host: &Hostname) -> Secret {
        let key = hmac::Key::new(hmac::HMAC_SHA256, self.secret().expose().as_bytes());
        let tag = hmac::sign(&key, format!("packages of {}", host.for_comparison()).as_bytes());

        Secret::new(format!("provender-{}", URL_SAFE_NO_PAD.encode(tag)))
    }
}

impl AccessControl {
    /// Finds the token that equals `offered`, or from which `offered` was derived for `registry`.
    pub(crate) fn find_token(
        &self,
        offered: &Secret,
        registry: Option<&Hostname>,
    ) -> Option<&Token> {
        let offered: [u8; 32] = Sha256::digest(offered.expose()).into();
        if let Some(token) = self.tokens.iter().find(|token| token.has_digest(&offered)) {
            return Some(token);
        }

        let registry = registry?;
        self.tokens.iter().find(|token| {
            let expected: [u8; 32] = Sha256::digest(token.for_host(registry).expose()).into();
            expected.ct_eq(&offered).into()
        })
    }
}
