//! The pages for a request that has failed.

use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use maud::{Markup, html};

use crate::error::RequestError;
use crate::page::layout;
use crate::page::widgets::sentence;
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
