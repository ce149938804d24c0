//! Decides which clients may read the mirror (promise 9).
//!
//! The tools send a token with JSON requests, but never with downloads (facts/serving 2.5). So the
//! URLs of downloads in a response are signed, with a key that belongs to the request's token.
//! Replicas with the same token accept each other's URLs, and removing a token revokes its URLs.

mod signed_url;
mod token;

use axum::extract::Request;
use axum::http::{HeaderMap, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use jiff::Timestamp;

pub(crate) use token::{Token, parse_token_file};

use crate::server::access::signed_url::{Signature, Signer};
use crate::server::refusal::Refusal;

/// The only path that needs no token.
pub(super) const HEALTH_PATH: &str = "/healthz";

/// The tokens that clients may use. Without any, everybody may read.
#[derive(Debug, Default)]
pub(crate) struct Access {
    tokens: Vec<Token>,
}

impl Access {
    pub(crate) fn new(tokens: Vec<Token>) -> Self {
        Self { tokens }
    }

    pub(crate) fn requires_token(&self) -> bool {
        !self.tokens.is_empty()
    }

    /// The valid token among the headers of a request.
    pub(super) fn token(&self, headers: &HeaderMap) -> Option<&Token> {
        let mut offered = token::offered_digests(headers);
        offered.find_map(|digest| self.tokens.iter().find(|token| token.has_digest(&digest)))
    }

    /// Passes a request on to `next` if it has a token or a signed URL.
    pub(super) async fn guard(&self, request: Request, next: Next) -> Response {
        if !self.requires_token() || request.uri().path() == HEALTH_PATH {
            return next.run(request).await;
        }
        let now = Timestamp::now().as_second();
        if let Some(token) = self.token(request.headers()) {
            let uri = request.uri().clone();
            let response = next.run(request).await;
            return Signer::new(token, uri.path(), now).sign_response(response).await;
        }
        match self.verify_url(&request, now) {
            Ok(()) => next.run(request).await,
            Err(reason) => unauthorized(reason),
        }
    }

    fn verify_url(&self, request: &Request, now: i64) -> Result<(), &'static str> {
        let only_reads = [Method::GET, Method::HEAD].contains(request.method());
        let signature = Signature::from_uri(request.uri()).filter(|_| only_reads);
        let signature = signature.ok_or("this mirror requires a valid token")?;
        if !self.tokens.iter().any(|token| signature.is_by(token)) {
            return Err("the signature of this URL is invalid");
        }
        if signature.has_expired(now) { Err("this URL has expired") } else { Ok(()) }
    }
}

/// The challenge makes git and browsers ask for a password.
fn unauthorized(reason: &str) -> Response {
    let challenge = [(header::WWW_AUTHENTICATE, "Basic realm=\"provender\"")];
    (challenge, Refusal::new(StatusCode::UNAUTHORIZED, reason)).into_response()
}
