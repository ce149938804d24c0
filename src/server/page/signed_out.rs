//! The page for a visitor who could not sign in. It shows nothing of the mirror.

use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use maud::html;

use crate::page::layout;
use crate::page::widgets::prose;

/// Renders the page. `reason` is in lower case without a final period, and `link` starts a new
/// login.
pub(crate) fn signed_out(
    request: &Parts,
    status: StatusCode,
    reason: &str,
    link: &str,
) -> Response {
    let mut sentence = format!("{reason}.");
    if let Some(first) = sentence.get_mut(..1) {
        first.make_ascii_uppercase();
    }

    let content = html! {
        div.wrap.narrow.empty {
            h1 { "You are not signed in" }
            p { (prose(&sentence)) }
            p { a href=(link) { "Sign in again" } }
        }
    };

    (status, layout::page(request, "Not signed in", &content)).into_response()
}
