//! The routes of the server, and the layers around them.

use std::sync::Arc;

use axum::Router;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::header::CACHE_CONTROL;
use axum::http::request::Parts;
use axum::middleware;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::timeout::RequestBodyTimeoutLayer;

use crate::mirror::backend::PULL_PATH;
use crate::mirror::{Catalog, CatalogId, Mirror};
use crate::server::access::{Access, HEALTH_PATH};
use crate::server::access_log::LogFormat;
use crate::server::activity::Activity;
use crate::server::catalogs::CatalogCache;
use crate::server::discovery::{self, DEFAULT_MODULES_PATH, DISCOVERY_PATH};
use crate::server::git::Repositories;
use crate::server::listener::ServerOptions;
use crate::server::metrics::Metrics;
use crate::server::middleware::around_request;
use crate::server::page::{self, Directory};
use crate::server::policy::LivePolicy;
use crate::server::pull_through::{PullThrough, pull};
use crate::server::refusal::Refusal;
use crate::server::request::base_url;
use crate::server::settings::{BaseUrl, CLI_CONFIG_PATH, ClientSettings, GIT_CONFIG_PATH};
use crate::server::{files, git};

/// What all requests share.
#[derive(Debug)]
pub(super) struct ServerState {
    pub(super) access: Access,
    pub(super) directory: Directory,
    pub(super) activity: Activity,
    pub(super) policy: LivePolicy,
    pub(super) access_log: Option<LogFormat>,
    pub(super) public_url: Option<BaseUrl>,
    pub(super) metrics: Metrics,
    pub(super) pull_through: Option<PullThrough>,
    pub(super) mirror: Mirror,
    pub(super) catalogs: CatalogCache,
    pub(super) repositories: Repositories,
}

pub(super) fn router(mirror: Mirror, options: ServerOptions) -> Router {
    let metrics = Metrics::default();
    let catalogs = CatalogCache::new(mirror.clone(), options.policy.clone());
    let state = Arc::new(ServerState {
        access: options.access,
        directory: Directory::default(),
        pull_through: options.pull_through.map(|it| PullThrough::new(it, &metrics)),
        activity: options.activity,
        policy: options.policy,
        access_log: options.access_log,
        public_url: options.public_url,
        catalogs,
        repositories: Repositories::new(options.git),
        metrics,
        mirror,
    });
    Router::new()
        .merge(page::routes())
        .route(&format!("/{CLI_CONFIG_PATH}"), get(cli_config))
        .route(&format!("/{GIT_CONFIG_PATH}"), get(git_config))
        .route(DISCOVERY_PATH, get(discovery::services))
        .route(&format!("/{DEFAULT_MODULES_PATH}{{*path}}"), get(discovery::default_module_file))
        .route(HEALTH_PATH, get("ok\n"))
        .route("/metrics", get(render_metrics))
        .route("/git/{*path}", get(git::get).post(git::post))
        .route(&format!("/{PULL_PATH}"), get(pull::get))
        .fallback(get(files::get))
        .layer(DefaultBodyLimit::max(git::MAX_REQUEST_LEN))
        .layer(RequestBodyTimeoutLayer::new(options.timeout))
        .layer(CatchPanicLayer::new())
        .layer(middleware::from_fn_with_state(Arc::clone(&state), around_request))
        .with_state(state)
}

async fn render_metrics(State(state): State<Arc<ServerState>>) -> Response {
    state.metrics.render()
}

async fn cli_config(
    State(state): State<Arc<ServerState>>,
    request: Parts,
) -> Result<Response, Refusal> {
    let (url, settings) = (base_url(&request)?, state.client_settings().await?);
    let token = state.access.token(&request.headers);
    Ok(settings_file(settings.cli_config(&url), token.map(|it| settings.cli_credentials(&url, it))))
}

async fn git_config(
    State(state): State<Arc<ServerState>>,
    request: Parts,
) -> Result<Response, Refusal> {
    let (url, settings) = (base_url(&request)?, state.client_settings().await?);
    let token = state.access.token(&request.headers);
    let credentials = token.map(|it| ClientSettings::git_credentials(&url, it));
    Ok(settings_file(settings.git_config(&url), credentials))
}

fn settings_file(text: String, credentials: Option<String>) -> Response {
    ([(CACHE_CONTROL, "no-store")], text + &credentials.unwrap_or_default()).into_response()
}

impl ServerState {
    /// The catalog with its current statuses, which is empty if the mirror lacks it.
    pub(super) async fn catalog_or_empty(&self, id: &CatalogId) -> Result<Arc<Catalog>, Refusal> {
        match self.catalogs.get(id).await {
            Ok(cached) => Ok(Arc::clone(&cached.catalog)),
            Err(refusal) if refusal.is_unknown_path() => Ok(Arc::new(Catalog::new(id.clone()))),
            Err(refusal) => Err(refusal),
        }
    }

    pub(super) async fn client_settings(&self) -> Result<ClientSettings, Refusal> {
        let mut settings = ClientSettings::read(&self.mirror).await?;
        if let Some(pull) = &self.pull_through {
            settings.add_upstreams(&pull.upstreams);
        }
        Ok(settings)
    }
}
