//! [`User`]: somebody who has signed in, and their tokens.

use std::time::Duration;

use ring::hmac;
use serde::{Deserialize, Serialize};

use provender_foundation::secret::Secret;

use crate::sign_in::jwt::{JwtError, Keys, TokenPurpose, expiry};

/// A signed-in user, who may read but not publish.
pub(crate) struct User<'a> {
    subject: Subject,
    /// The end of the login, in seconds since 1970.
    expires: u64,
    keys: &'a Keys,
}

#[derive(Serialize, Deserialize)]
struct Subject {
    sub: String,
}

impl<'a> User<'a> {
    pub(super) fn new(keys: &'a Keys, name: String, lifetime: Duration) -> Self {
        Self { subject: Subject { sub: name }, expires: expiry(lifetime), keys }
    }

    pub(crate) fn from_token(
        keys: &'a Keys,
        purpose: TokenPurpose<'_>,
        token: &str,
    ) -> Result<Self, JwtError> {
        let payload = keys.verify(purpose, token)?;
        Ok(Self { subject: payload.content, expires: payload.exp, keys })
    }

    /// The name of the user in the logs.
    pub(crate) fn name(&self) -> &str {
        &self.subject.sub
    }

    /// Issues a token that expires with the login, so that deriving tokens never extends a login.
    pub(crate) fn token(&self, purpose: TokenPurpose<'_>) -> Secret {
        self.keys.sign(purpose, self.expires, &self.subject)
    }

    pub(crate) fn url_key(&self) -> hmac::Key {
        self.keys.url_key(self.name())
    }
}
