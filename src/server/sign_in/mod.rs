//! Sign-in with an OIDC issuer, for `terraform login` and for browsers.
//!
//! The server is stateless: the state of a login travels in a signed token, so
//! replicas share only the signing secret.
//!
//! 1. `authorize` (for tools) or `start` (for browsers) redirects to the issuer, with the
//!    [`PendingLogin`] as `state`.
//! 2. The issuer redirects to `callback`. A tool gets the issuer's code inside a code of ours.
//! 3. The code is redeemed with the client secret and the PKCE verifier. A tool sends its verifier
//!    to `token`, and a browser has one in a cookie.
//!
//! `tool` has the handlers for tools, and `session` those for browsers, which can also use a token of the
//! token file. `issuer` talks to the issuer, and `claims` decides who may sign in. `jwt` makes the tokens
//! of a [`User`].
//!
//! Specifications:
//!
//! - <https://developer.hashicorp.com/terraform/internals/login-protocol>
//! - <https://openid.net/specs/openid-connect-core-1_0.html>

mod claims;
mod issuer;
mod jwt;
pub(super) mod session;
mod tool;

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::header::CACHE_CONTROL;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Redirect, Response};
use ring::hmac;
use serde::{Deserialize, Serialize};

use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::secret::Secret;
use provender_protocols::login::oauth::OAuthErrorResponse;

use crate::error::RequestError;
use crate::monitoring::access_log::record_user;
use crate::page;
use crate::routing::request::{base_url, query_parameter};
use crate::routing::routes::SignInRoute;
use crate::settings::BaseUrl;
use crate::sign_in::issuer::Grant;
use crate::sign_in::jwt::expiry;
use crate::state::ServerState;

pub use claims::RequiredClaim;
pub(super) use issuer::Issuer;
pub(super) use jwt::{JwtError, Keys, TokenPurpose};
pub(super) use tool::login_service;

/// How long a user may take on the issuer's pages.
const LOGIN_TIMEOUT: Duration = Duration::from_mins(30);

/// The options for sign-in, without the secrets.
#[derive(Debug, Clone)]
pub struct SignInOptions {
    pub issuer: BaseUrl,
    pub client_id: String,
    /// The claims that a user must have. Never empty, since many issuers sign in anybody.
    pub claims: Vec<RequiredClaim>,
    /// The OAuth scopes to request; empty for the default.
    pub scopes: Vec<String>,
    /// How long a login lasts.
    pub ttl: Duration,
}

/// The issuer, and the secrets as they were last read.
pub(super) struct SignIn {
    pub(super) issuer: Arc<Issuer>,
    pub(super) client_secret: Secret,
    pub(super) keys: Keys,
}

/// A login that waits for the user to return from the issuer.
#[derive(Serialize, Deserialize)]
struct PendingLogin {
    /// The URL to which the issuer redirects.
    callback: String,
    /// The hash of the verifier that can finish the login.
    challenge: String,
    client: LoginClient,
}

/// Who has begun a login.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum LoginClient {
    Tool(tool::Listener),
    /// A browser, with the URL of the page to show after the login.
    Browser(String),
}

/// Why a login has failed, in words for its user.
#[derive(Debug, Serialize, Deserialize)]
struct SignInError(String);

impl SignInError {
    fn from_issuer(error: &OAuthErrorResponse) -> Self {
        Self(format!("the issuer refused the login: {error}"))
    }
}

/// Logs the error. The user does not get it, since it may describe the server's network.
impl From<Diagnostic> for SignInError {
    fn from(error: Diagnostic) -> Self {
        tracing::warn!("cannot sign in a user: {}", with_causes(&error));
        Self("the server got no usable response from its issuer; its log has the cause".to_owned())
    }
}

/// Responds to one step of a login. Fails with 404 if that needs an OIDC issuer, and the server has
/// none.
pub(super) async fn respond(
    state: &ServerState,
    route: SignInRoute,
    request: &Parts,
    body: Body,
) -> Result<Response, RequestError> {
    let access = state.access.current();
    let sign_in = || access.sign_in.as_ref().ok_or_else(RequestError::not_found);
    let base = base_url(request)?;

    let response = match route {
        SignInRoute::Authorize => tool::authorize(sign_in()?, &base, request).await?,
        SignInRoute::Start => session::start(sign_in()?, &base, request).await?,
        SignInRoute::Callback => sign_in()?.callback(&base, request).await,
        SignInRoute::Token => tool::token(sign_in()?, request, body).await?,
        SignInRoute::Session => session::begin_with_token(&access, &base, request, body).await?,
        SignInRoute::End => session::end(&base, request)?,
    };

    Ok(([(CACHE_CONTROL, "no-store")], response).into_response())
}

impl SignIn {
    async fn redirect_to_issuer(&self, login: &PendingLogin) -> Result<Response, SignInError> {
        let state = self.keys.sign(TokenPurpose::State, jwt::expiry(LOGIN_TIMEOUT), login);
        let url = self.issuer.authorization_url(&login.callback, &login.challenge, &state).await?;

        Ok(Redirect::to(url.as_str()).into_response())
    }

    async fn callback(&self, base: &BaseUrl, request: &Parts) -> Response {
        let state = query_parameter(request, "state").unwrap_or_default();
        let Ok(state) = self.keys.verify::<PendingLogin>(TokenPurpose::State, &state) else {
            let reason = "this login has expired, or began on a server with another secret; \
                          if you ran `login` in a terminal, run it again";
            let home = base.as_url().as_str();
            return page::signed_out(request, StatusCode::BAD_REQUEST, reason, home);
        };

        let login = state.content;
        let code = issuer_code(request);
        match &login.client {
            LoginClient::Tool(listener) => {
                tool::redirect_with_code(self, base, &login, listener, code)
            }
            LoginClient::Browser(next) => {
                session::finish(self, base, &login, next, code, request).await
            }
        }
    }

    /// Redeems the issuer's code, checks the required claims, and logs the result.
    async fn authenticate(
        &self,
        grant: &Grant<'_>,
        request: &Parts,
    ) -> Result<User<'_>, SignInError> {
        let log_refusal = |error: &SignInError| tracing::info!("refused a login: {}", error.0);
        let options = &self.issuer.options;

        let account = Box::pin(self.issuer.redeem(grant, &self.client_secret)).await;
        let account = account.inspect_err(log_refusal)?;
        let name = account.name();
        record_user(request, &name);

        account.check(&options.claims).map_err(SignInError).inspect_err(log_refusal)?;
        tracing::info!("signed in `{name}` (subject `{}`)", account.subject());

        Ok(User::new(&self.keys, name, options.ttl))
    }
}

/// The code or the error in the issuer's redirect (RFC 6749, 4.1.2).
fn issuer_code(request: &Parts) -> Result<String, SignInError> {
    if let Some(error) = query_parameter(request, "error") {
        let description = query_parameter(request, "error_description");
        let error = OAuthErrorResponse::new(&error, description.as_deref());
        return Err(SignInError::from_issuer(&error));
    }

    query_parameter(request, "code")
        .ok_or_else(|| SignInError("the issuer sent no code".to_owned()))
}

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
    fn new(keys: &'a Keys, name: String, lifetime: Duration) -> Self {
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
