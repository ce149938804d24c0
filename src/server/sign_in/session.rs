//! The session of a browser: its cookie, the sign-in with a token, and the sign-out.
//!
//! A browser's own dialog for a password cannot explain what to enter, and has no way to sign out.
//! So the pages of a server with tokens have a form instead.

use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::StatusCode;
use axum::http::header::{COOKIE, SET_COOKIE};
use axum::http::request::Parts;
use axum::response::{IntoResponse, Redirect, Response};
use jiff::Timestamp;
use url::Url;

use provender_foundation::secret::Secret;

use crate::access::AccessControl;
use crate::error::RequestError;
use crate::monitoring::access_log::record_token;
use crate::page;
use crate::routing::request::{base_url, form_field, header_text};
use crate::settings::BaseUrl;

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

/// Whether the request has a session's cookie, valid or not.
pub(crate) fn has_session(request: &Parts) -> bool {
    !sessions(request).is_empty()
}

/// The values of the request's session cookies.
pub(crate) fn sessions(request: &Parts) -> Vec<&str> {
    let name = base_url(request).map(|base| session_cookie(&base));
    name.map(|name| cookies(request, &name).collect()).unwrap_or_default()
}

/// The name of the session's cookie. It has the port, because all servers on a host share their cookies.
pub(super) fn session_cookie(base: &BaseUrl) -> String {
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
pub(super) fn page_url(base: &BaseUrl, path: &str) -> String {
    let home = base.to_string();
    let url = Url::parse(&format!("{home}{}", path.trim_start_matches('/')));

    match url.map(String::from) {
        Ok(url) if url.starts_with(&home) && url.len() <= MAX_PAGE_URL_LEN => url,
        _ => home,
    }
}

/// The value of a `Set-Cookie` header. It has `SameSite=Lax`, since with `Strict` the browser would
/// omit the cookie when it returns from the issuer.
pub(super) fn set_cookie(base: &BaseUrl, name: &str, value: &str, lifetime: Duration) -> String {
    let path = base.as_url().path();
    let max_age = lifetime.as_secs();
    let secure = if base.is_https() { "; Secure" } else { "" };

    format!("{name}={value}; Path={path}; Max-Age={max_age}; HttpOnly; SameSite=Lax{secure}")
}

/// The values of the cookies called `name` (RFC 6265, 4.2.1). Other sites of the domain may have
/// set cookies that are not text.
pub(super) fn cookies<'r>(request: &'r Parts, name: &str) -> impl Iterator<Item = &'r str> {
    let headers = request.headers.get_all(COOKIE).into_iter();
    let pairs = headers.flat_map(|header| header.as_bytes().split(|byte| *byte == b';'));

    pairs.filter_map(move |pair| {
        let (key, value) = str::from_utf8(pair).ok()?.trim().split_once('=')?;
        (key == name).then_some(value)
    })
}
