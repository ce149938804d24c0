//! The frame of every page, and its response headers.

use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, REFERRER_POLICY};
use axum::http::request::Parts;
use axum::response::{Html, IntoResponse, Response};
use maud::{DOCTYPE, Markup, html};

use crate::page::query::parameter;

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
    let root = root_link(request);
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
                (header(&root, &parameter(request, "q")))
                main { (content) }
                footer.wrap { "Served by provender " (env!("CARGO_PKG_VERSION")) }
            }
        }
    };

    let headers = [
        (CONTENT_SECURITY_POLICY, POLICY),
        (REFERRER_POLICY, "no-referrer"),
        (CACHE_CONTROL, "private, no-cache"),
    ];
    (headers, Html(document.into_string())).into_response()
}

fn header(root: &str, query: &str) -> Markup {
    html! {
        header.top {
            div.wrap {
                a.brand href=(root) {
                    img src={ (root) "-/icon.svg" } alt="" width="28" height="28";
                    "provender"
                }
                form role="search" action=(root) {
                    input type="search" name="q" value=(query) aria-label="Search"
                        placeholder="Search providers and modules"
                        autocapitalize="none" spellcheck="false";
                    button { "Search" }
                }
                nav {
                    a href=(root) { "Browse" }
                    a href={ (root) "-/setup" } { "Set up" }
                }
            }
        }
    }
}
