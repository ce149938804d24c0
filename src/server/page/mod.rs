//! The web pages, which show the mirror's packages and how to use them.
//!
//! Catalogs have untrusted text. `maud` escapes that text, and the content security policy allows
//! only the server's own style and script. Links are relative, since a proxy may add a prefix.
//!
//! - `directory` lists the names of catalogs, `search` ranks them, and `home` shows the result.
//!   `row` is one result, in the version that `version_search` finds.
//! - `package` shows one catalog, with the block from `usage`. `setup` shows the client settings.
//! - `module` adds the README, inputs and outputs from the package of a registry module.
//! - `status` shows the size, the upstreams and what needs attention.
//! - `layout` is the frame of every page, and shows errors and the sign-in. `widgets` has the parts that
//!   pages share.

mod directory;
mod home;
mod layout;
mod module;
mod package;
mod row;
mod search;
mod setup;
mod status;
mod usage;
mod version_search;
mod widgets;

use std::sync::Arc;

use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE, VARY};
use axum::http::request::Parts;
use axum::response::{IntoResponse, Redirect, Response};

pub(super) use directory::CatalogDirectory;
pub(super) use layout::{error, signed_out, token_form};
pub(super) use module::{DocumentationCache, SubmoduleIndex};

use crate::error::RequestError;
use crate::routing::request::{accepts_html, base_url};
use crate::routing::routes::PageRoute;
use crate::settings::ClientSetup;
use crate::state::ServerState;

pub(super) async fn get(
    state: &Arc<ServerState>,
    route: &PageRoute,
    request: &Parts,
) -> Result<Response, RequestError> {
    match route {
        PageRoute::Home => root(state, request).await,
        PageRoute::Setup => setup::get(state, request).await,
        PageRoute::Package(Some(id)) => package::get(state, id, request).await,
        PageRoute::Package(None) => Ok(layout::not_found(request, &maud::html! {})),
        PageRoute::FormAction => Ok(Redirect::to(&layout::root_link(request)).into_response()),
        PageRoute::Style => Ok(asset("text/css; charset=utf-8", include_str!("style.css"))),
        PageRoute::Script => Ok(asset("text/javascript; charset=utf-8", include_str!("copy.js"))),
        PageRoute::Icon => Ok(asset("image/svg+xml", include_str!("icon.svg"))),
    }
}

fn asset(content_type: &'static str, text: &'static str) -> Response {
    ([(CONTENT_TYPE, content_type), (CACHE_CONTROL, "max-age=600")], text).into_response()
}

/// The home page for a browser, and the instructions as text for `curl`.
async fn root(state: &Arc<ServerState>, request: &Parts) -> Result<Response, RequestError> {
    let url = base_url(request)?;
    let response = if accepts_html(request) {
        home::render(state, request, &url).await?
    } else {
        let setup = ClientSetup::new(&url, &state.access.current());
        setup.instructions(state.pull_through.is_some()).into_response()
    };

    Ok(([(VARY, "accept")], response).into_response())
}
