//! The server's own JSON Web Tokens (RFC 7519). They are signed, not encrypted.
//!
//! The `aud` of a token is its [`TokenPurpose`], so that one kind cannot replace another (RFC 8725,
//! 3.12).

use std::sync::Once;
use std::time::Duration;

use jsonwebtoken::crypto::{CryptoProvider, JwtSigner, JwtVerifier, KeyUtils};
use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey, Header, Validation, signature};
use ring::hmac;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use provender_foundation::address::Hostname;
use provender_foundation::secret::Secret;

use crate::sign_in::claims::RequiredClaim;
use crate::sign_in::issuer::Issuer;

/// The only use for which a token is accepted.
#[derive(Debug, Clone, Copy)]
pub(crate) enum TokenPurpose<'a> {
    /// The `state` that the issuer returns to the callback.
    State,
    /// The authorization code that a tool redeems.
    Code,
    /// The token that `login` stores. It grants read access to the whole mirror.
    Read,
    /// The cookie of a browser.
    Session,
    /// A token for the packages of one registry. Clients store it under that registry's name and
    /// may send it there, so it must grant nothing else (promise 5).
    Registry(&'a Hostname),
}

impl TokenPurpose<'_> {
    fn audience(self) -> String {
        match self {
            Self::State => "provender:state".to_owned(),
            Self::Code => "provender:code".to_owned(),
            Self::Read => "provender:read".to_owned(),
            Self::Session => "provender:session".to_owned(),
            Self::Registry(host) => format!("provender:registry:{}", host.for_comparison()),
        }
    }
}

/// The payload of a token. `T` is a struct, whose fields become further claims.
#[derive(Serialize, Deserialize)]
pub(super) struct Payload<T> {
    aud: String,
    /// The time of expiry, in seconds since 1970.
    pub(super) exp: u64,
    #[serde(flatten)]
    pub(super) content: T,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum JwtError {
    Expired,
    /// The text is not a token of this server, or has another purpose.
    Invalid,
}

/// The keys that are derived from the signing secret.
pub(crate) struct Keys {
    secret: hmac::Key,
    encoding: EncodingKey,
    decoding: DecodingKey,
}

impl Keys {
    /// The keys also depend on the claims that `issuer` requires, so that a change of these ends the
    /// logins of users who no longer qualify.
    pub(crate) fn new(signing_secret: &[u8], issuer: &Issuer) -> Self {
        install();

        // The HMAC labels contain spaces and tokens cannot, so no token in the token file derives
        // the same key.
        let secret = hmac::Key::new(hmac::HMAC_SHA256, signing_secret);
        let claims = RequiredClaim::canonical_list(&issuer.options.claims);
        let scoped = hmac::sign(&secret, format!("logins with {claims}").as_bytes());

        let secret = hmac::Key::new(hmac::HMAC_SHA256, scoped.as_ref());
        let key = hmac::sign(&secret, b"JSON Web Tokens");

        Self {
            secret,
            encoding: EncodingKey::from_secret(key.as_ref()).expect("a digest is not empty"),
            decoding: DecodingKey::from_secret(key.as_ref()).expect("a digest is not empty"),
        }
    }

    /// The key that signs the URLs of this user's downloads.
    pub(crate) fn url_key(&self, user: &str) -> hmac::Key {
        let key = hmac::sign(&self.secret, format!("URLs of {user}").as_bytes());
        hmac::Key::new(hmac::HMAC_SHA256, key.as_ref())
    }

    pub(super) fn sign(
        &self,
        purpose: TokenPurpose<'_>,
        exp: u64,
        content: &impl Serialize,
    ) -> Secret {
        let payload = Payload { aud: purpose.audience(), exp, content };
        let token = jsonwebtoken::encode(&Header::new(Algorithm::HS256), &payload, &self.encoding);

        Secret::new(token.expect("the payload is JSON, and the key is for HMAC"))
    }

    pub(super) fn verify<T: DeserializeOwned>(
        &self,
        purpose: TokenPurpose<'_>,
        token: &str,
    ) -> Result<Payload<T>, JwtError> {
        let mut validation = Validation::new(Algorithm::HS256);
        validation.leeway = 0;
        validation.set_audience(&[purpose.audience()]);
        validation.set_required_spec_claims(&["aud", "exp"]);

        match jsonwebtoken::decode(token, &self.decoding, &validation) {
            Ok(token) => Ok(token.claims),
            Err(error) if *error.kind() == ErrorKind::ExpiredSignature => Err(JwtError::Expired),
            Err(_) => Err(JwtError::Invalid),
        }
    }
}

/// The `exp` of a token that is issued now.
pub(super) fn expiry(lifetime: Duration) -> u64 {
    jsonwebtoken::get_current_timestamp() + lifetime.as_secs()
}

static PROVIDER: CryptoProvider = CryptoProvider {
    signer_factory: |algorithm, key| Ok(Box::new(Hs256::new(*algorithm, key.as_bytes())?)),
    verifier_factory: |algorithm, key| {
        Ok(Box::new(Hs256::new(*algorithm, key.try_get_as_bytes()?)?))
    },
    key_utils: KeyUtils::new_unimplemented(),
};

/// Installs the crypto provider for JWTs. Call it before the first token is signed or verified.
fn install() {
    static INSTALL: Once = Once::new();

    INSTALL.call_once(|| PROVIDER.install_default().expect("no other code installs a provider"));
}

struct Hs256(hmac::Key);

impl Hs256 {
    fn new(algorithm: Algorithm, key: &[u8]) -> Result<Self, ErrorKind> {
        if algorithm != Algorithm::HS256 {
            return Err(ErrorKind::InvalidAlgorithm);
        }

        Ok(Self(hmac::Key::new(hmac::HMAC_SHA256, key)))
    }
}

impl signature::Signer<Vec<u8>> for Hs256 {
    fn try_sign(&self, message: &[u8]) -> Result<Vec<u8>, signature::Error> {
        Ok(hmac::sign(&self.0, message).as_ref().to_vec())
    }
}

impl signature::Verifier<Vec<u8>> for Hs256 {
    fn verify(&self, message: &[u8], tag: &Vec<u8>) -> Result<(), signature::Error> {
        hmac::verify(&self.0, message, tag).map_err(|_| signature::Error::new())
    }
}

impl JwtSigner for Hs256 {
    fn algorithm(&self) -> Algorithm {
        Algorithm::HS256
    }
}

impl JwtVerifier for Hs256 {
    fn algorithm(&self) -> Algorithm {
        Algorithm::HS256
    }
}
