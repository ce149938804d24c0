//! The frame of every page with its response headers, and the pages that have little else: for a request
//! that has failed, or whose visitor is not signed in.

use axum::http::StatusCode;
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, REFERRER_POLICY, WWW_AUTHENTICATE,
};
use axum::http::request::Parts;
use axum::response::{Html, IntoResponse, Response};
use maud::{DOCTYPE, Markup, html};

use crate::error::RequestError;
use crate::page::widgets::{parameter, sentence};
use crate::routing::routes::SignInRoute;
use crate::settings::BaseUrl;
use crate::sign_in::session::sessions;

const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; \
    form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/// The relative URL of the home page.
pub(super) fn root_link(request: &Parts) -> String {
    match request.uri.path().matches('/').count() {
        0 | 1 => "./".to_owned(),
        count => "../".repeat(count - 1),
    }
}

/// A complete page around `content`.
pub(super) fn page(request: &Parts, title: &str, content: &Markup) -> Response {
    page_below(&root_link(request), request, title, content)
}

/// Like [`page`], with `root` as the URL of the home page.
fn page_below(root: &str, request: &Parts, title: &str, content: &Markup) -> Response {
    let controls = controls(root, &parameter(request, "q"), !sessions(request).is_empty());
    frame(root, title, &controls, content)
}

/// A page for a visitor who is not signed in, and so can neither search nor browse. It shows nothing of
/// the mirror.
fn public_page(request: &Parts, title: &str, content: &Markup) -> Response {
    frame(&root_link(request), title, &html! {}, content)
}

fn frame(root: &str, title: &str, controls: &Markup, content: &Markup) -> Response {
    let document = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " · provender" }
                link rel="icon" href={ (root) "-/icon.svg" };
                link rel="stylesheet" href={ (root) "-/style.css" };
                script defer src={ (root) "-/copy.js" } {}
            }
            body {
                header.top {
                    div.wrap {
                        a.brand href=(root) {
                            img src={ (root) "-/icon.svg" } alt="" width="28" height="28";
                            "provender"
                        }
                        (controls)
                    }
                }
                main { (content) }
                footer.wrap { "Served by provender " (env!("CARGO_PKG_VERSION")) }
            }
        }
    };

    let headers = [
        (CONTENT_SECURITY_POLICY, POLICY),
        (REFERRER_POLICY, "no-referrer"),
        // With `no-cache`, the Back button would still show the page after a sign-out.
        (CACHE_CONTROL, "no-store"),
    ];
    (headers, Html(document.into_string())).into_response()
}

/// The search and the links in the header.
fn controls(root: &str, query: &str, can_sign_out: bool) -> Markup {
    html! {
        form role="search" action=(root) {
            input type="search" name="q" value=(query) aria-label="Search"
                placeholder="Search providers and modules"
                autocapitalize="none" spellcheck="false";
            button { "Search" }
        }
        nav {
            a.wide href=(root) { "Browse" }
            a href={ (root) "-/setup" } { "Set up" }
            @if can_sign_out {
                form method="post" action={ (root) (SignInRoute::End.path()) } { button { "Sign out" } }
            }
        }
    }
}

/// Shows an error to a browser, which other clients get as plain text.
pub(crate) fn error(request: &Parts, error: &RequestError) -> Response {
    if error.status == StatusCode::NOT_FOUND {
        return not_found(request, &html! {});
    }

    let details = html! {
        p { (sentence(&error.reason)) }
        @if error.status.is_server_error() { p { "The server's log has the cause." } }
    };
    error_page(request, error.status, "This page cannot be shown", &details)
}

/// The page for a 404. `details` may link to a page that does exist.
pub(super) fn not_found(request: &Parts, details: &Markup) -> Response {
    error_page(request, StatusCode::NOT_FOUND, "Not in this mirror", details)
}

fn error_page(request: &Parts, status: StatusCode, title: &str, details: &Markup) -> Response {
    // A path without a route may still have the prefix of the public URL, so its depth says nothing.
    let public_url = request.extensions.get::<BaseUrl>();
    let root = public_url.map_or_else(|| root_link(request), |url| url.as_url().path().to_owned());

    let content = html! {
        div.wrap.empty {
            h1 { (title) }
            (details)
            p { a href=(root) { "Browse all providers and modules" } }
        }
    };
    (status, page_below(&root, request, title, &content)).into_response()
}

/// Says why the visitor has no session. `reason` is in lower case without a final period, and `link`
/// starts a new login.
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

    (status, public_page(request, "Not signed in", &content)).into_response()
}

/// Asks for a token. `next` is the path of the page to show afterwards, and `problem` says what was
/// wrong with the last attempt.
pub(crate) fn token_form(request: &Parts, next: &str, problem: Option<&str>) -> Response {
    let action = root_link(request) + &SignInRoute::Session.path();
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
    let page = public_page(request, "Sign in", &content);
    (StatusCode::UNAUTHORIZED, challenge, page).into_response()
}
