//! Decides which clients may read the mirror (promise 9).
//!
//! The tools send a token with JSON requests, but never with downloads (facts/serving 2.5). So the
//! URLs of downloads in a response are signed, with a key that belongs to the request's token.
//! Replicas with the same token accept each other's URLs, and removing a token revokes its URLs.

mod scope;
mod signed_url;
mod token;

use axum::http::request::Parts;
use axum::http::{HeaderMap, Method, StatusCode};
use jiff::Timestamp;

pub(super) use signed_url::Signer;
pub(crate) use token::{Token, parse_token_file};

use crate::server::access::signed_url::Signature;
use crate::server::access_log::record_token;
use crate::server::refusal::Refusal;
use crate::server::routes::Route;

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

    /// Fails with 401 unless a request has a token or a signed URL, or needs neither. Returns the
    /// token that signs the URLs in the response. `route` is `None` for an unknown path.
    pub(super) fn admit(
        &self,
        route: Option<&Route>,
        request: &Parts,
    ) -> Result<Option<&Token>, Refusal> {
        if !self.requires_token() || route.is_some_and(Route::is_public) {
            return Ok(None);
        }
        if let Some(token) = self.token(&request.headers) {
            record_token(request, token);
            return Ok(Some(token));
        }
        if let Some(host) = route.and_then(Route::registry_host)
            && let Some(parent) = self.parent_token(&request.headers, host)
        {
            record_token(request, parent);
            return Ok(Some(parent));
        }

        match self.verify_url(request, Timestamp::now().as_second()) {
            Ok(()) => Ok(None),
            Err(reason) => Err(Refusal::new(StatusCode::UNAUTHORIZED, reason)),
        }
    }

    fn verify_url(&self, request: &Parts, now: i64) -> Result<(), &'static str> {
        let only_reads = [Method::GET, Method::HEAD].contains(&request.method);
        let signature = Signature::from_uri(&request.uri).filter(|_| only_reads);
        let signature = signature.ok_or("this mirror requires a valid token")?;

        let signer = self.tokens.iter().find(|token| signature.is_by(token));
        record_token(request, signer.ok_or("the signature of this URL is invalid")?);

        if signature.has_expired(now) { Err("this URL has expired") } else { Ok(()) }
    }
}
