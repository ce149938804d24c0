//! The service `login.v1`, for `terraform login`, `tofu login` and `provender login`.

use std::time::Duration;

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Redirect, Response};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use url::{Url, form_urlencoded};

use provender_protocols::login::{PkceVerifier, redirect_uri};

use crate::error::RequestError;
use crate::protocol::reply::{Reply, to_json};
use crate::routing::request::{form_field, query_parameter, read_body};
use crate::routing::routes::SignInRoute;
use crate::settings::BaseUrl;
use crate::sign_in::issuer::Grant;
use crate::sign_in::jwt::{TokenPurpose, expiry};
use crate::sign_in::{LoginClient, PendingLogin, SignIn, SignInError, User};

/// How long an authorization code is valid: the maximum that RFC 6749, 4.1.2 recommends.
const CODE_LIFETIME: Duration = Duration::from_mins(10);
/// The length of a PKCE challenge, which is a SHA-256 digest in base64url.
const CHALLENGE_LEN: usize = 43;
const MAX_STATE_LEN: usize = 512;
const MAX_FORM_LEN: usize = 64 << 10;

/// The local server on which a tool waits for its code. Only the port is stored, so a code cannot
/// be sent to another machine (promise 5).
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Listener {
    port: u16,
    state: String,
}

/// The signed content of the authorization code that this server gives to `terraform login`.
#[derive(Serialize, Deserialize)]
struct AuthorizationCode {
    callback: String,
    challenge: String,
    port: u16,
    /// The issuer's code, or why there is none.
    result: Result<String, SignInError>,
}

/// The value of `login.v1` in the discovery document (facts/login 1).
pub(crate) fn login_service(base: &BaseUrl) -> Value {
    json!({
        "client": "terraform-cli",
        "grant_types": ["authz_code"],
        "authz": SignInRoute::Authorize.url(base),
        "token": SignInRoute::Token.url(base),
    })
}

/// Redirects to the issuer.
///
/// Fails with 400 unless the request has the parameters that the tools send (facts/login 2.3).
pub(super) async fn authorize(
    sign_in: &SignIn,
    base: &BaseUrl,
    request: &Parts,
) -> Result<Response, RequestError> {
    let parameter = |name: &str| query_parameter(request, name).unwrap_or_default();

    let Some(port) = local_port(&parameter("redirect_uri")) else {
        let reason = "`redirect_uri` must be `http://localhost:PORT/login`";
        return Err(RequestError::bad_request(reason));
    };
    if parameter("response_type") != "code" {
        return Err(RequestError::bad_request("`response_type` must be `code`"));
    }

    let challenge = parameter("code_challenge");
    if parameter("code_challenge_method") != "S256" || challenge.len() != CHALLENGE_LEN {
        let reason = "a `code_challenge` with the method `S256` is required";
        return Err(RequestError::bad_request(reason));
    }

    let listener = Listener { port, state: parameter("state") };
    if listener.state.len() > MAX_STATE_LEN {
        return Err(RequestError::bad_request("`state` is too long"));
    }

    let client = LoginClient::Tool(listener.clone());
    let login = PendingLogin { callback: SignInRoute::Callback.url(base), challenge, client };
    let response = sign_in.redirect_to_issuer(&login).await;

    Ok(response
        .unwrap_or_else(|error| redirect_with_code(sign_in, base, &login, &listener, Err(error))))
}

/// Redirects to the tool's listener. A failed login also gets a code, which then fails at `token`,
/// because the tools ignore an error in a redirect and keep waiting (facts/login 2.5).
///
/// The redirect names this server in `iss` (RFC 9207). A hostile host can send the browser here from
/// its own login page, and the client must not give the code to that host (promise 5).
pub(super) fn redirect_with_code(
    sign_in: &SignIn,
    base: &BaseUrl,
    login: &PendingLogin,
    listener: &Listener,
    result: Result<String, SignInError>,
) -> Response {
    let code = AuthorizationCode {
        callback: login.callback.clone(),
        challenge: login.challenge.clone(),
        port: listener.port,
        result,
    };
    let code = sign_in.keys.sign(TokenPurpose::Code, expiry(CODE_LIFETIME), &code);

    let query = form_urlencoded::Serializer::new(String::new())
        .append_pair("code", code.expose())
        .append_pair("state", &listener.state)
        .append_pair("iss", base.as_url().as_str())
        .finish();
    Redirect::to(&format!("{}?{query}", redirect_uri(listener.port))).into_response()
}

/// Exchanges a code for a token. The tools print the `error_description` of a failure.
pub(super) async fn token(
    sign_in: &SignIn,
    request: &Parts,
    body: Body,
) -> Result<Response, RequestError> {
    let form = read_body(body, MAX_FORM_LEN).await?;

    if form_field(&form, "grant_type").as_deref() != Some("authorization_code") {
        return Ok(oauth_error("unsupported_grant_type", "only `authorization_code` is supported"));
    }

    let user = match redeem(sign_in, request, &form).await {
        Ok(user) => user,
        Err(SignInError(reason)) => return Ok(oauth_error("invalid_grant", &reason)),
    };

    let document = json!({
        "access_token": user.token(TokenPurpose::Read).expose(),
        "token_type": "Bearer",
        "expires_in": sign_in.issuer.options.ttl.as_secs(),
    });
    Ok(Reply::Metadata(to_json(&document)).into_response())
}

async fn redeem<'a>(
    sign_in: &'a SignIn,
    request: &Parts,
    form: &[u8],
) -> Result<User<'a>, SignInError> {
    let field = |name: &str| form_field(form, name).unwrap_or_default();

    let Ok(code) = sign_in.keys.verify::<AuthorizationCode>(TokenPurpose::Code, &field("code"))
    else {
        return Err(SignInError("the code is invalid or has expired; log in again".to_owned()));
    };
    let AuthorizationCode { callback, challenge, port, result } = code.content;

    let verifier = PkceVerifier::parse(&field("code_verifier"))
        .map_err(|error| SignInError(error.to_string()))?;
    if verifier.challenge() != challenge || field("redirect_uri") != redirect_uri(port) {
        return Err(SignInError("the code belongs to another login".to_owned()));
    }

    let grant = Grant { code: &result?, verifier: &verifier, callback: &callback };
    sign_in.authenticate(&grant, request).await
}

/// The port of exactly `http://localhost:PORT/login`.
fn local_port(uri: &str) -> Option<u16> {
    let port = Url::parse(uri).ok()?.port()?;
    (uri == redirect_uri(port)).then_some(port)
}

/// An OAuth error response (RFC 6749, 5.2).
fn oauth_error(error: &str, description: &str) -> Response {
    let document = json!({ "error": error, "error_description": description });
    (StatusCode::BAD_REQUEST, Reply::Metadata(to_json(&document))).into_response()
}
