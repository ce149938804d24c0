//! The routes of the server, and the layers around them.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderValue, header};
use axum::middleware::{self, Next};
use axum::response::Response;
use axum::routing::get;
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::set_header::SetResponseHeaderLayer;
use tower_http::timeout::RequestBodyTimeoutLayer;

use crate::git::GitClient;
use crate::mirror::Mirror;
use crate::server::catalogs::CatalogCache;
use crate::server::git::Repositories;
use crate::server::refusal::Refusal;
use crate::server::request::base_url;
use crate::server::settings::{CLI_CONFIG_PATH, ClientSettings, GIT_CONFIG_PATH};
use crate::server::{files, git};

/// What all requests share.
#[derive(Debug)]
pub(super) struct ServerState {
    pub(super) mirror: Mirror,
    pub(super) catalogs: CatalogCache,
    pub(super) repositories: Repositories,
}

/// `timeout` is how long a client may pause in the body of a request.
pub(super) fn router(mirror: Mirror, git: GitClient, timeout: Duration) -> Router {
    let catalogs = CatalogCache::new(mirror.clone());
    let state = Arc::new(ServerState { mirror, catalogs, repositories: Repositories::new(git) });
    let no_sniffing = HeaderValue::from_static("nosniff");
    Router::new()
        .route("/", get(instructions))
        .route(&format!("/{CLI_CONFIG_PATH}"), get(cli_config))
        .route(&format!("/{GIT_CONFIG_PATH}"), get(git_config))
        .route("/git/{*path}", get(git::get).post(git::post))
        .fallback(get(files::get))
        .layer(DefaultBodyLimit::max(git::MAX_REQUEST_LEN))
        .layer(RequestBodyTimeoutLayer::new(timeout))
        .layer(CatchPanicLayer::new())
        .layer(SetResponseHeaderLayer::overriding(header::X_CONTENT_TYPE_OPTIONS, no_sniffing))
        .layer(middleware::from_fn(log))
        .with_state(state)
}

/// Leaves out the query, which may have secrets.
async fn log(request: Request, next: Next) -> Response {
    let (method, uri) = (request.method().clone(), request.uri().clone());
    let response = next.run(request).await;
    tracing::info!("{method} {} {}", uri.path(), response.status().as_u16());
    response
}

async fn instructions(request: Parts) -> Result<String, Refusal> {
    Ok(ClientSettings::instructions(&base_url(&request)?))
}

async fn cli_config(
    State(state): State<Arc<ServerState>>,
    request: Parts,
) -> Result<String, Refusal> {
    let url = base_url(&request)?;
    Ok(state.client_settings().await?.cli_config(&url))
}

async fn git_config(
    State(state): State<Arc<ServerState>>,
    request: Parts,
) -> Result<String, Refusal> {
    let url = base_url(&request)?;
    Ok(state.client_settings().await?.git_config(&url))
}

impl ServerState {
    async fn client_settings(&self) -> Result<ClientSettings, Refusal> {
        Ok(ClientSettings::read(&self.mirror).await?)
    }
}
