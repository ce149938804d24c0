//! [`Identity`]: who has sent a request.

use provender_foundation::address::Hostname;
use provender_foundation::secret::Secret;

use crate::access::Token;
use crate::sign_in::{TokenPurpose, User};

/// A client that has sent a valid token, or a token derived from a valid one.
pub(crate) enum Identity<'a> {
    /// A client with a token from the token file.
    Token(&'a Token),
    User(User<'a>),
}

impl Identity<'_> {
    /// The client's entry in the token file; `None` for a signed-in user. Only such an entry can
    /// allow publishing, so signing in never lets a user upload a release (promise 9).
    pub(crate) fn file_token(&self) -> Option<&Token> {
        match self {
            Self::Token(token) => Some(token),
            Self::User(_) => None,
        }
    }

    /// The token to send to the server itself.
    pub(crate) fn secret(&self) -> Secret {
        match self {
            Self::Token(token) => token.secret().clone(),
            Self::User(user) => user.token(TokenPurpose::Read),
        }
    }

    /// The token that a client stores for the registry `host`. It grants access only to the
    /// packages of that registry.
    pub(crate) fn for_host(&self, host: &Hostname) -> Secret {
        match self {
            Self::Token(token) => token.for_host(host),
            Self::User(user) => user.token(TokenPurpose::Registry(host)),
        }
    }
}
