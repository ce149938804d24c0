//! The request with which a `provender` client asks the server to pull a missing package
//! ([`PullTarget`]).

use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};

use provender_mirror::backend::PullTarget;

use crate::error::RequestError;
use crate::monitoring::metrics::mark_miss;
use crate::pull_through::providers::Provider;
use crate::pull_through::{git, modules, packages};
use crate::state::ServerState;

/// How long the server waits for a pull before it responds with 202. A client gives up after ten
/// seconds.
const MAX_WAIT: Duration = Duration::from_secs(6);

/// Responds with 204 when the mirror is up to date, and with 202 if the client has to ask again.
pub(crate) async fn get(
    state: &Arc<ServerState>,
    target: PullTarget,
) -> Result<Response, RequestError> {
    let Ok(is_miss) = tokio::time::timeout(MAX_WAIT, pull(state, target)).await else {
        return Ok(StatusCode::ACCEPTED.into_response());
    };

    let response = StatusCode::NO_CONTENT.into_response();
    Ok(if is_miss? { mark_miss(response) } else { response })
}

/// Adds `target` to the mirror. Returns whether the metrics count the request as a cache miss.
async fn pull(state: &Arc<ServerState>, target: PullTarget) -> Result<bool, RequestError> {
    match target {
        PullTarget::Provider(id) => {
            let provider = Provider::find(state, &id.addr).await?;
            if !provider.has_package(&id) {
                packages::store(&provider, &id).await?;
            }
            Ok(true)
        }
        PullTarget::Module(addr, version) => modules::pull(state, &addr, &version).await,
        PullTarget::Repository { address, reference } => {
            git::update(state, &address, reference.as_deref()).await
        }
    }
}
