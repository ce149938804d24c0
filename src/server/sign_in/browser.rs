//! Sign-in for the pages. The server acts as the OAuth client, and keeps first the PKCE verifier
//! and then the user's token in cookies.

use std::time::Duration;

use axum::http::StatusCode;
use axum::http::header::{AUTHORIZATION, CACHE_CONTROL, SET_COOKIE};
use axum::http::request::Parts;
use axum::response::{AppendHeaders, IntoResponse, Redirect, Response};
use url::form_urlencoded;

use provender_protocols::login::PkceVerifier;
use provender_protocols::login::oauth::random_bytes;

use crate::access::AccessControl;
use crate::error::RequestError;
use crate::page;
use crate::routing::request::{accepts_html, base_url, header_text, query_parameter};
use crate::routing::routes::{Route, SignInRoute};
use crate::settings::BaseUrl;
use crate::sign_in::issuer::Grant;
use crate::sign_in::session::{cookies, page_url, session_cookie, sessions, set_cookie};
use crate::sign_in::{
    LOGIN_TIMEOUT, LoginClient, PendingLogin, SignIn, SignInError, TokenPurpose, User,
};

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
