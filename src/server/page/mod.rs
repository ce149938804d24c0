//! The pages for people: what the mirror has, and how to use it.
//!
//! Catalogs have untrusted text. `maud` escapes them, and the content security policy allows
//! only the server's own style and script. Links are relative, since a proxy may add a prefix.
//!
//! - `directory` searches the names of catalogs, and `home` shows the result.
//! - `package` shows one catalog, with the block from `usage`. `setup` shows the client settings.
//! - `layout` is the frame of every page, and `widgets` the parts that pages share.

mod directory;
mod home;
mod layout;
mod package;
mod setup;
mod usage;
mod widgets;

use std::sync::Arc;

use axum::Router;
use axum::extract::State;
use axum::http::header::{ACCEPT, CACHE_CONTROL, CONTENT_TYPE, VARY};
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, get};
use url::form_urlencoded;

pub(super) use directory::Directory;

use crate::server::refusal::Refusal;
use crate::server::request::{base_url, header_text};
use crate::server::routes::ServerState;
use crate::server::settings::ClientSettings;

/// In characters. The rest of a query parameter is ignored.
const MAX_PARAMETER_LEN: usize = 200;

/// `/`, and everything below `/-/`, which no host can be called.
pub(super) fn routes() -> Router<Arc<ServerState>> {
    Router::new()
        .route("/", get(root))
        .route("/-/setup", get(setup::get))
        .route("/-/style.css", asset("text/css; charset=utf-8", include_str!("style.css")))
        .route("/-/copy.js", asset("text/javascript; charset=utf-8", include_str!("copy.js")))
        .route("/-/icon.svg", asset("image/svg+xml", include_str!("icon.svg")))
        .route("/-/{*catalog}", get(package::get))
}

fn asset(content_type: &'static str, text: &'static str) -> MethodRouter<Arc<ServerState>> {
    get(([(CONTENT_TYPE, content_type), (CACHE_CONTROL, "max-age=600")], text))
}

/// The home page for a browser, and the instructions as text for `curl`.
async fn root(State(state): State<Arc<ServerState>>, request: Parts) -> Result<Response, Refusal> {
    let url = base_url(&request)?;
    let response = if header_text(&request.headers, ACCEPT).is_some_and(|it| it.contains("html")) {
        home::render(&state, &request, &url).await?
    } else {
        ClientSettings::instructions(&url, state.access.requires_token()).into_response()
    };
    Ok(([(VARY, "accept")], response).into_response())
}

/// The value of a query parameter; empty if there is none.
fn parameter(request: &Parts, name: &str) -> String {
    let mut pairs = form_urlencoded::parse(request.uri.query().unwrap_or_default().as_bytes());
    let value = pairs.find(|(key, _)| key == name).unwrap_or_default().1;
    value.trim().chars().take(MAX_PARAMETER_LEN).collect()
}

/// A link to the current page with these parameters. Empty ones are left out.
fn query_link(parameters: &[(&str, &str)]) -> String {
    let parameters = parameters.iter().filter(|(_, value)| !value.is_empty());
    format!(
        "?{}",
        form_urlencoded::Serializer::new(String::new()).extend_pairs(parameters).finish()
    )
}
