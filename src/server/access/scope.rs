//! Derived tokens, which open the packages of one registry and nothing else (promise 5).
//!
//! The server stores none of them. So every replica accepts them, until their parent is removed.

use axum::http::HeaderMap;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;
use sha2::{Digest as _, Sha256};
use subtle::ConstantTimeEq as _;

use crate::address::Hostname;
use crate::secret::Secret;
use crate::server::access::token::offered_digests;
use crate::server::access::{Access, Token};

impl Token {
    /// The token to store under the name `host`. It does not reveal this one.
    pub(in crate::server) fn for_host(&self, host: &Hostname) -> Secret {
        let key = hmac::Key::new(hmac::HMAC_SHA256, self.secret().expose().as_bytes());
        let tag = hmac::sign(&key, format!("packages of {}", host.for_comparison()).as_bytes());

        Secret::new(format!("provender-{}", URL_SAFE_NO_PAD.encode(tag)))
    }
}

impl Access {
    /// The token from which the one in `headers` was derived for `host`.
    pub(super) fn parent_token(&self, headers: &HeaderMap, host: &Hostname) -> Option<&Token> {
        offered_digests(headers).find_map(|offered| {
            self.tokens.iter().find(|token| {
                let expected: [u8; 32] = Sha256::digest(token.for_host(host).expose()).into();
                expected.ct_eq(&offered).into()
            })
        })
    }
}
