//! Service discovery, for Terragrunt's `tfr:///` sources.
//!
//! Terragrunt ignores `host` blocks, but `TG_TF_DEFAULT_REGISTRY_HOST` can name this server. Its
//! requests then do not say which registry they mean, so they get the module from either tool's
//! default registry. Terragrunt resolves a relative location against the URL that it has requested,
//! so the packages are below the same path, and there is no redirect.

use std::sync::Arc;

use axum::extract::State;
use axum::http::Uri;
use axum::http::header::CONTENT_TYPE;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use serde_json::json;

use crate::address::Tool;
use crate::server::files;
use crate::server::refusal::Refusal;
use crate::server::request::base_url;
use crate::server::routes::ServerState;

pub(super) const DISCOVERY_PATH: &str = "/.well-known/terraform.json";
/// No host has this name.
pub(super) const DEFAULT_MODULES_PATH: &str = "modules/_default/";

pub(super) async fn services(request: Parts) -> Result<Response, Refusal> {
    let document =
        json!({ "modules.v1": format!("{}{DEFAULT_MODULES_PATH}", base_url(&request)?) });
    Ok(([(CONTENT_TYPE, "application/json")], document.to_string()).into_response())
}

/// Responds with the file of the first default registry for which the mirror knows it.
pub(super) async fn default_module_file(
    State(state): State<Arc<ServerState>>,
    request: Parts,
) -> Result<Response, Refusal> {
    let target = request.uri.path().split_once(DEFAULT_MODULES_PATH).unwrap_or_default().1;
    let on_host = |tool: Tool| {
        let uri = format!("/modules/{}/{target}", tool.default_host()).parse::<Uri>();
        let mut request = request.clone();
        request.uri = uri.map_err(|_| Refusal::not_found())?;
        Ok::<_, Refusal>(request)
    };
    match files::get_file(&state, &on_host(Tool::Tofu)?).await {
        Err(refusal) if refusal.is_unknown_path() => {
            files::get_any(&state, &on_host(Tool::Terraform)?).await
        }
        response => response,
    }
}
