//! Keeps web pages away from a server on loopback that has private sources, and that serves
//! packages without a token.
//!
//! A page can make its own name resolve to 127.0.0.1 (DNS rebinding), and then read the server's
//! responses. Only the `Host` header tells its requests from those of local tools (promise 6).

use std::sync::Arc;

use axum::http::header::HOST;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode, Uri};
use axum::response::Response;

use provender_protocols::http::is_loopback;

use crate::error::RequestError;
use crate::protocol::{archives, files};
use crate::routing::request::requested_origin;
use crate::routing::routes::Route;
use crate::settings::BaseUrl;
use crate::state::ServerState;

/// The values of the `Host` header that a server accepts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HostPolicy {
    AnyName,
    /// Loopback names, and the name in the public URL.
    OwnNames,
}

impl HostPolicy {
    pub(crate) fn accepts(self, request: &Parts, public_url: Option<&BaseUrl>) -> bool {
        // Accept a request without `Host`. Browsers always send the header, but some health checks
        // do not.
        if self == Self::AnyName || !request.headers.contains_key(HOST) {
            return true;
        }

        let Ok(origin) = requested_origin(request) else { return false };
        let origin = origin.as_url();

        // All names below `localhost` are reserved for loopback (RFC 6761, section 6.3).
        let last_label = origin.domain().and_then(|name| name.rsplit_terminator('.').next());

        is_loopback(origin)
            || last_label == Some("localhost")
            || public_url.is_some_and(|url| url.as_url().host() == origin.host())
    }
}

/// Responds to a request whose `Host` is not a name of this server. Such a request may read only
/// the module archives that were mirrored from that host.
pub(crate) async fn get_foreign(
    state: &Arc<ServerState>,
    route: Option<&Route>,
    original: &Uri,
    request: &Parts,
) -> Result<Response, RequestError> {
    if request.method != Method::GET && request.method != Method::HEAD {
        return Err(foreign_host());
    }

    if let Some(Route::SourceFile(id, path)) = route
        && archives::is_from_requested_host(state, id, request).await?
    {
        return files::get_source_file(state, id, path, request).await;
    }

    let archive = archives::get(state, original, request).await;
    archive.map_err(|error| if error.is_unknown_path() { foreign_host() } else { error })
}

fn foreign_host() -> RequestError {
    let reason = "this server has private sources and no tokens, so it accepts only loopback names; \
                  use `localhost`, or start it with `--token-file`";
    RequestError::new(StatusCode::FORBIDDEN, reason)
}
