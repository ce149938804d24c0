//! Decides which clients may read the mirror, so that private packages do not reach a client
//! without a valid token (promise 9).
//!
//! The tools send a token with JSON requests, but never with downloads (facts/serving 2.5). So the
//! URLs of downloads in a response are signed, with a key that belongs to the request's token.
//! Replicas with the same token accept each other's URLs, and removing a token revokes its URLs.
//! For a signed-in user, the key belongs to their name and the signing secret.

pub(super) mod host_check;
mod signed_url;
mod token;

use std::sync::Arc;

use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use jiff::Timestamp;
use parking_lot::RwLock;
use tokio::task::JoinSet;

use provender_foundation::address::Hostname;
use provender_foundation::secret::Secret;
use provender_mirror::CatalogId;
use provender_mirror::backend::{PullTarget, SERVER_RULES_QUERY};

use crate::access::signed_url::Signature;
use crate::error::RequestError;
use crate::monitoring::access_log::{record_token, record_user};
use crate::reload::{Reloadable, StaleValue};
use crate::routing::routes::Route;
use crate::sign_in::session::sessions;
use crate::sign_in::{Issuer, JwtError, Keys, SignIn, TokenPurpose, User};

pub(super) use signed_url::UrlSigner;
pub(crate) use token::{Token, TokenFile, TokenLine};

const EXPIRED_LOGIN: &str =
    "your login has expired; log in again, and download your settings again if they have tokens";

/// The tokens and sign-in settings that decide who may use the server.
///
/// [`ReloadableAccess`] builds a new value whenever a token or secret file changes; a value itself
/// never changes. Every request passes [`Self::admit`] before it reaches a handler.
pub(crate) struct AccessControl {
    /// Whether clients must authenticate. This depends on the options and not on `tokens`, or
    /// emptying the token file would open the server to everybody (promise 9).
    pub(super) requires_token: bool,
    pub(super) tokens: Vec<Token>,
    pub(super) sign_in: Option<SignIn>,
    /// Whether the packages of the two public registries need no token.
    pub(super) opens_public_packages: bool,
}

impl AccessControl {
    /// Whether the packages of this registry are exempt from tokens.
    pub(crate) fn is_open(&self, registry: &Hostname) -> bool {
        self.opens_public_packages && registry.is_public_registry()
    }

    /// Whether a client needs `route` for an open package. A token for one registry does not get the
    /// files of `provender` clients, so [`Route::registry_host`] leaves them out.
    fn is_open_route(&self, route: &Route, request: &Parts) -> bool {
        let registry = if let Route::Catalog(id) = route {
            if *id == CatalogId::RULES {
                let is_client = request.uri.query() == Some(SERVER_RULES_QUERY);
                return self.opens_public_packages && is_client;
            }
            id.registry()
        } else if let Route::Pull(PullTarget::Provider(id)) = route {
            Some(id.addr.hostname())
        } else if let Route::Pull(PullTarget::Module(addr, _)) = route {
            Some(addr.hostname())
        } else {
            route.registry_host()
        };
        registry.is_some_and(|host| self.is_open(host))
    }

    /// Fails with 401 unless a request has a token or a signed URL, or needs neither. Returns the
    /// client for whom the URLs in the response are signed. `route` is `None` for an unknown path.
    pub(super) fn admit(
        &self,
        route: Option<&Route>,
        request: &Parts,
    ) -> Result<Option<Identity<'_>>, RequestError> {
        if !self.requires_token || route.is_some_and(Route::is_public) {
            return Ok(None);
        }

        let reason = match self.identify(route, request) {
            Ok(identity) => {
                match &identity {
                    Identity::Token(token) => record_token(request, token),
                    Identity::User(user) => record_user(request, user.name()),
                }
                return Ok(Some(identity));
            }
            Err(reason) => reason,
        };

        let only_reads = [Method::GET, Method::HEAD].contains(&request.method);
        let verified = match Signature::from_uri(&request.uri) {
            Some(signature) if only_reads => self.verify_url(&signature, request),
            _ => Err(reason),
        };

        let is_open = route.is_some_and(|route| self.is_open_route(route, request));
        match verified {
            Err(reason) if !is_open => Err(RequestError::new(StatusCode::UNAUTHORIZED, reason)),
            _ => Ok(None),
        }
    }

    /// Finds the client whose token or cookie grants access to `route`.
    ///
    /// Fails with the reason for a 401.
    fn identify(
        &self,
        route: Option<&Route>,
        request: &Parts,
    ) -> Result<Identity<'_>, &'static str> {
        let registry = route.and_then(Route::registry_host);
        let offered = || token::offered_tokens(&request.headers);

        if let Some(token) = offered().find_map(|token| self.find_token(&token, registry)) {
            return Ok(Identity::Token(token));
        }

        // Such a session opens only the pages, because the settings files contain the token.
        if matches!(route, Some(Route::Page(_))) {
            let now = Timestamp::now();
            for cookie in sessions(request) {
                if let Some(token) = self.tokens.iter().find(|token| token.has_session(cookie, now))
                {
                    return Ok(Identity::Token(token));
                }
            }
        }

        let Some(sign_in) = &self.sign_in else {
            return Err("this mirror requires a valid token");
        };

        let mut reason = "this server requires a login";
        for token in offered() {
            for purpose in
                registry.map(TokenPurpose::Registry).into_iter().chain([TokenPurpose::Read])
            {
                match User::from_token(&sign_in.keys, purpose, token.expose()) {
                    Ok(user) => return Ok(Identity::User(user)),
                    Err(JwtError::Expired) => reason = EXPIRED_LOGIN,
                    Err(JwtError::Invalid) => {}
                }
            }
        }

        route.and_then(|route| sign_in.session(route, request)).map(Identity::User).ok_or(reason)
    }

    fn verify_url(&self, signature: &Signature, request: &Parts) -> Result<(), &'static str> {
        if let Some(sign_in) = &self.sign_in
            && let Some(user) = &signature.user
            && signature.is_signed_by(&sign_in.keys.url_key(user))
        {
            record_user(request, user);
        } else {
            let signer = self.tokens.iter().find(|token| signature.is_signed_by(&token.url_key));
            record_token(request, signer.ok_or("the signature of this URL is invalid")?);
        }

        let now = Timestamp::now().as_second();
        if signature.has_expired(now) { Err("this URL has expired") } else { Ok(()) }
    }
}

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
            Self::Token(token) => token.secret.clone(),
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

/// The reloadable tokens and secrets from which an [`AccessControl`] is built.
pub(crate) struct AccessSources {
    /// The lines of the token file; `None` without `--token-file`.
    pub(crate) tokens: Option<Arc<Reloadable<Vec<TokenLine>>>>,
    /// The secret that signs logins and download URLs; empty if the server has none.
    pub(crate) signing_secret: Arc<Reloadable<Vec<u8>>>,
    /// The issuer, and the client secret.
    pub(crate) sign_in: Option<(Arc<Issuer>, Arc<Reloadable<Secret>>)>,
    pub(crate) opens_public_packages: bool,
}

/// The current [`AccessControl`], which is rebuilt whenever a token or secret file changes. Clones share it.
///
/// Each file is reloaded separately, so that one invalid file cannot block a revocation in another file.
#[derive(Clone)]
pub(crate) struct ReloadableAccess {
    sources: Arc<AccessSources>,
    current: Arc<RwLock<Arc<AccessControl>>>,
}

impl ReloadableAccess {
    pub(crate) fn new(sources: AccessSources) -> Self {
        let current = Arc::new(RwLock::new(Arc::new(sources.combine())));
        Self { sources: Arc::new(sources), current }
    }

    pub(crate) fn current(&self) -> Arc<AccessControl> {
        Arc::clone(&self.current.read())
    }

    /// Starts the tasks that rebuild the access control when one of its files changes.
    pub(crate) fn watch(&self, tasks: &mut JoinSet<()>) {
        let update = || {
            let access = self.clone();
            move || access.update()
        };

        self.sources.signing_secret.watch(tasks, update());
        if let Some(tokens) = &self.sources.tokens {
            tokens.watch(tasks, update());
        }
        if let Some((_, client_secret)) = &self.sources.sign_in {
            client_secret.watch(tasks, update());
        }
    }

    /// The secrets whose files are invalid.
    pub(crate) fn stale(&self) -> Vec<StaleValue> {
        let AccessSources { tokens, signing_secret, sign_in, .. } = &*self.sources;
        let tokens = tokens.as_deref().and_then(Reloadable::stale);
        let client_secret = sign_in.as_ref().and_then(|(_, secret)| secret.stale());

        [tokens, signing_secret.stale(), client_secret].into_iter().flatten().collect()
    }

    fn update(&self) {
        // Take the lock before reading the sources, or a slower task could bring back a revoked
        // token.
        let mut current = self.current.write();
        *current = Arc::new(self.sources.combine());
    }
}

impl AccessSources {
    fn combine(&self) -> AccessControl {
        let secret = self.signing_secret.current();
        let lines = self.tokens.as_deref().map(Reloadable::current).unwrap_or_default();
        let sign_in = self.sign_in.as_ref().map(|(issuer, client_secret)| SignIn {
            issuer: Arc::clone(issuer),
            client_secret: Secret::clone(&client_secret.current()),
            keys: Keys::new(&secret, issuer),
        });

        AccessControl {
            requires_token: self.tokens.is_some() || sign_in.is_some(),
            tokens: lines.iter().map(|line| Token::new(line, &secret)).collect(),
            sign_in,
            opens_public_packages: self.opens_public_packages,
        }
    }
}
