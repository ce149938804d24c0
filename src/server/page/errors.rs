//! The pages for a request that has failed, or whose visitor is not signed in.

use axum::http::StatusCode;
use axum::http::header::WWW_AUTHENTICATE;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use maud::{Markup, html};

use crate::error::RequestError;
use crate::page::layout;
use crate::page::widgets::sentence;
use crate::routing::routes::SignInRoute;
use crate::settings::BaseUrl;

/// Shows an error to a browser, which other clients get as plain text.
pub(crate) fn error(request: &Parts, error: &RequestError) -> Response {
    if error.status() == StatusCode::NOT_FOUND {
        return not_found(request, &html! {});
    }

    let details = html! {
        p { (sentence(error.reason())) }
        @if error.status().is_server_error() { p { "The server's log has the cause." } }
    };
    render(request, error.status(), "This page cannot be shown", &details)
}

/// The page for a 404. `details` may link to a page that does exist.
pub(super) fn not_found(request: &Parts, details: &Markup) -> Response {
    render(request, StatusCode::NOT_FOUND, "Not in this mirror", details)
}

fn render(request: &Parts, status: StatusCode, title: &str, details: &Markup) -> Response {
    // A path without a route may still have the prefix of the public URL, so its depth says nothing.
    let public_url = request.extensions.get::<BaseUrl>();
    let root =
        public_url.map_or_else(|| layout::root_link(request), |url| url.as_url().path().to_owned());

    let content = html! {
        div.wrap.empty {
            h1 { (title) }
            (details)
            p { a href=(root) { "Browse all providers and modules" } }
        }
    };
    (status, layout::page_below(&root, request, title, &content)).into_response()
}

// The pages for a visitor who is not signed in. They show nothing of the mirror.

/// Says why the visitor has no session. `reason` is in lower case without a final period, and `link` starts a new
/// login.
pub(crate) fn signed_out(
    request: &Parts,
    status: StatusCode,
    reason: &str,
    link: &str,
) -> Response {
    let content = html! {
        div.wrap.narrow.empty {
            h1 { "You are not signed in" }
            p { (sentence(reason)) }
            p { a href=(link) { "Sign in again" } }
        }
    };

    (status, layout::public_page(request, "Not signed in", &content)).into_response()
}

/// Asks for a token. `next` is the path of the page to show afterwards, and `problem` says what was
/// wrong with the last attempt.
pub(crate) fn token_form(request: &Parts, next: &str, problem: Option<&str>) -> Response {
    let action = layout::root_link(request) + &SignInRoute::Session.path();
    let content = html! {
        form.wrap.empty.sign-in method="post" action=(action) {
            h1 { "Sign in" }
            p { "This server needs a token, which you get from its operator." }
            input type="hidden" name="next" value=(next);
            label for="token" { "Token" }
            input #token type="password" name="token" autocomplete="current-password" required autofocus;
            @if let Some(problem) = problem { p.notice.bad role="alert" { (problem) } }
            button { "Sign in" }
            p { "For " code { "git" } " and " code { "curl" } ", the token is the password, with any user name." }
        }
    };

    // A 401 needs a challenge. With `Basic`, a browser would hide the page behind its own dialog.
    let challenge = [(WWW_AUTHENTICATE, "Bearer realm=\"provender\"")];
    let page = layout::public_page(request, "Sign in", &content);
    (StatusCode::UNAUTHORIZED, challenge, page).into_response()
}
