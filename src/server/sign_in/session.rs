//! The session of a browser: its cookie, the sign-in with an issuer or a token, and the sign-out.
//!
//! For an issuer, the server acts as the OAuth client, and keeps first the PKCE verifier and then the user's
//! token in cookies.
//!
//! A browser's own dialog for a password cannot explain what to enter, and has no way to sign out. So the
//! pages of a server with tokens have a form instead.

use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::StatusCode;
use axum::http::header::{AUTHORIZATION, CACHE_CONTROL, COOKIE, SET_COOKIE};
use axum::http::request::Parts;
use axum::response::{AppendHeaders, IntoResponse, Redirect, Response};
use jiff::Timestamp;
use url::{Url, form_urlencoded};

use provender_foundation::secret::Secret;
use provender_protocols::login::PkceVerifier;
use provender_protocols::login::oauth::random_bytes;

use crate::access::AccessControl;
use crate::error::RequestError;
use crate::monitoring::access_log::record_token;
use crate::page;
use crate::routing::request::{accepts_html, base_url, form_field, header_text, query_parameter};
use crate::routing::routes::{Route, SignInRoute};
use crate::settings::BaseUrl;
use crate::sign_in::issuer::Grant;
use crate::sign_in::{
    LOGIN_TIMEOUT, LoginClient, PendingLogin, SignIn, SignInError, TokenPurpose, User,
};

/// How long a sign-in with a token lasts.
const TOKEN_SESSION_TTL: Duration = Duration::from_hours(24);

/// The longest URL to return to after a login. The URL is part of the OAuth `state`, whose length
/// issuers limit.
const MAX_PAGE_URL_LEN: usize = 800;

const MAX_FORM_LEN: usize = 16 << 10;

/// Begins a session for the `token` in the form, and redirects to its page `next`.
pub(super) async fn begin_with_token(
    access: &AccessControl,
    base: &BaseUrl,
    request: &Parts,
    body: Body,
) -> Result<Response, RequestError> {
    reject_other_sites(request)?;
    let form = to_bytes(body, MAX_FORM_LEN).await;
    let form =
        form.map_err(|_| RequestError::bad_request("the form is too large or incomplete"))?;

    let next = form_field(&form, "next").unwrap_or_default();
    let offered = Secret::new(form_field(&form, "token").unwrap_or_default().trim());
    let Some(token) = access.find_token(&offered, None) else {
        return Ok(page::token_form(request, &next, Some("This token is not valid.")));
    };
    record_token(request, token);

    let session = token.session(Timestamp::now() + TOKEN_SESSION_TTL);
    let cookie = set_cookie(base, &session_cookie(base), &session, TOKEN_SESSION_TTL);
    Ok(([(SET_COOKIE, cookie)], Redirect::to(&page_url(base, &next))).into_response())
}

/// Removes the session's cookie. A redirect to a page would let an issuer sign the user in again.
pub(super) fn end(base: &BaseUrl, request: &Parts) -> Result<Response, RequestError> {
    reject_other_sites(request)?;

    let page = page::signed_out(request, StatusCode::OK, "you have signed out", &base.to_string());
    let removal = set_cookie(base, &session_cookie(base), "", Duration::ZERO);
    Ok(([(SET_COOKIE, removal)], page).into_response())
}

/// The values of the request's session cookies.
pub(crate) fn sessions(request: &Parts) -> Vec<&str> {
    let name = base_url(request).map(|base| session_cookie(&base));
    name.map(|name| cookies(request, &name).collect()).unwrap_or_default()
}

/// The name of the session's cookie. It has the port, because all servers on a host share their cookies.
fn session_cookie(base: &BaseUrl) -> String {
    let port = base.as_url().port().map(|port| format!("-{port}"));
    format!("provender-session{}", port.unwrap_or_default())
}

/// Keeps the form of another site from signing a visitor in or out.
fn reject_other_sites(request: &Parts) -> Result<(), RequestError> {
    match header_text(&request.headers, "sec-fetch-site") {
        Some("cross-site" | "same-site") => {
            Err(RequestError::new(StatusCode::FORBIDDEN, "this form belongs to another site"))
        }
        Some(_) | None => Ok(()),
    }
}

/// The URL of `path` on this server. Falls back to the home page if `path` leads elsewhere.
fn page_url(base: &BaseUrl, path: &str) -> String {
    let home = base.to_string();
    let url = Url::parse(&format!("{home}{}", path.trim_start_matches('/')));

    match url.map(String::from) {
        Ok(url) if url.starts_with(&home) && url.len() <= MAX_PAGE_URL_LEN => url,
        _ => home,
    }
}

/// The value of a `Set-Cookie` header. It has `SameSite=Lax`, since with `Strict` the browser would
/// omit the cookie when it returns from the issuer.
fn set_cookie(base: &BaseUrl, name: &str, value: &str, lifetime: Duration) -> String {
    let path = base.as_url().path();
    let max_age = lifetime.as_secs();
    let secure = if base.is_https() { "; Secure" } else { "" };

    format!("{name}={value}; Path={path}; Max-Age={max_age}; HttpOnly; SameSite=Lax{secure}")
}

/// The values of the cookies called `name` (RFC 6265, 4.2.1). Other sites of the domain may have
/// set cookies that are not text.
fn cookies<'r>(request: &'r Parts, name: &str) -> impl Iterator<Item = &'r str> {
    let headers = request.headers.get_all(COOKIE).into_iter();
    let pairs = headers.flat_map(|header| header.as_bytes().split(|byte| *byte == b';'));

    pairs.filter_map(move |pair| {
        let (key, value) = str::from_utf8(pair).ok()?.trim().split_once('=')?;
        (key == name).then_some(value)
    })
}

impl SignIn {
    /// The user of the request's session cookie, if a cookie grants access to `route`.
    pub(crate) fn session(&self, route: &Route, request: &Parts) -> Option<User<'_>> {
        if !route.is_for_browsers() {
            return None;
        }

        sessions(request)
            .into_iter()
            .find_map(|token| User::from_token(&self.keys, TokenPurpose::Session, token).ok())
    }
}

/// Sends a browser that has no session to the issuer, or asks it for a token. `None` for other
/// clients.
pub(crate) fn ask_to_sign_in(
    access: &AccessControl,
    route: &Route,
    request: &Parts,
) -> Option<Response> {
    if !accepts_html(request) {
        return None;
    }

    let next = request.uri.path_and_query()?.as_str();
    if access.sign_in.is_none() {
        return matches!(route, Route::Page(_)).then(|| page::token_form(request, next, None));
    }
    if !route.is_for_browsers() || request.headers.contains_key(AUTHORIZATION) {
        return None;
    }

    let next: String = form_urlencoded::byte_serialize(next.as_bytes()).collect();
    let start = format!("{}?next={next}", SignInRoute::Start.url(&base_url(request).ok()?));

    // The content security policy keeps the search form from following a redirect to the issuer.
    if header_text(&request.headers, "sec-fetch-site") == Some("same-origin")
        && query_parameter(request, "q").is_some()
    {
        let reason = "sign in to search this server";
        return Some(page::signed_out(request, StatusCode::FORBIDDEN, reason, &start));
    }

    Some(([(CACHE_CONTROL, "no-store")], Redirect::to(&start)).into_response())
}

/// Redirects to the issuer. The parameter `next` is the path of the page to show afterwards.
pub(super) async fn start(
    sign_in: &SignIn,
    base: &BaseUrl,
    request: &Parts,
) -> Result<Response, RequestError> {
    let next = page_url(base, &query_parameter(request, "next").unwrap_or_default());
    let verifier = PkceVerifier::from_random(random_bytes()?);
    let login = PendingLogin {
        callback: SignInRoute::Callback.url(base),
        challenge: verifier.challenge(),
        client: LoginClient::Browser(next.clone()),
    };

    let cookie = set_cookie(base, &verifier_cookie(&login), verifier.expose(), LOGIN_TIMEOUT);
    Ok(match sign_in.redirect_to_issuer(&login).await {
        Ok(redirect) => ([(SET_COOKIE, cookie)], redirect).into_response(),
        Err(error) => page::signed_out(request, StatusCode::BAD_GATEWAY, &error.0, &next),
    })
}

/// Begins the session and redirects to `next`, or shows why the user is refused.
pub(super) async fn finish(
    sign_in: &SignIn,
    base: &BaseUrl,
    login: &PendingLogin,
    next: &str,
    code: Result<String, SignInError>,
    request: &Parts,
) -> Response {
    let response = match redeem(sign_in, login, code, request).await {
        Ok(user) => {
            let token = user.token(TokenPurpose::Session);
            let cookie =
                set_cookie(base, &session_cookie(base), token.expose(), sign_in.issuer.options.ttl);
            ([(SET_COOKIE, cookie)], Redirect::to(next)).into_response()
        }
        Err(error) => page::signed_out(request, StatusCode::FORBIDDEN, &error.0, next),
    };

    let removal = set_cookie(base, &verifier_cookie(login), "", Duration::ZERO);
    (AppendHeaders([(SET_COOKIE, removal)]), response).into_response()
}

/// Exchanges the authorization code for a user. Only the browser that has begun a login can finish
/// it, since no other has the verifier.
async fn redeem<'a>(
    sign_in: &'a SignIn,
    login: &PendingLogin,
    code: Result<String, SignInError>,
    request: &Parts,
) -> Result<User<'a>, SignInError> {
    let verifier = cookies(request, &verifier_cookie(login))
        .filter_map(|value| PkceVerifier::parse(value).ok())
        .find(|verifier| verifier.challenge() == login.challenge);
    let Some(verifier) = verifier else {
        let reason = "this login is over, or the browser does not keep cookies";
        return Err(SignInError(reason.to_owned()));
    };

    let grant = Grant { code: &code?, verifier: &verifier, callback: &login.callback };
    sign_in.authenticate(&grant, request).await
}

/// The name of the cookie with a login's PKCE verifier. Each login has its own cookie, so that
/// several tabs can sign in at once.
fn verifier_cookie(login: &PendingLogin) -> String {
    format!("provender-login-{:.8}", login.challenge)
}
