//! The frame of every page, and its response headers.

use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, REFERRER_POLICY};
use axum::http::request::Parts;
use axum::response::{Html, IntoResponse, Response};
use maud::{DOCTYPE, Markup, html};

use crate::page::widgets::parameter;
use crate::routing::routes::SignInRoute;
use crate::sign_in::session::has_session;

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
pub(super) fn page_below(root: &str, request: &Parts, title: &str, content: &Markup) -> Response {
    let controls = controls(root, &parameter(request, "q"), has_session(request));
    frame(root, title, &controls, content)
}

/// A page for a visitor who is not signed in, and so can neither search nor browse.
pub(super) fn public_page(request: &Parts, title: &str, content: &Markup) -> Response {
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
