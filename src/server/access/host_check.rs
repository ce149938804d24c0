//! Keeps web pages away from a server on loopback that serves packages without a token.
//!
//! A page can make its own name resolve to 127.0.0.1 (DNS rebinding), and then read the server's
//! responses. Only the `Host` header tells its requests from those of local tools (promise 6).

use std::sync::Arc;

use axum::http::header::HOST;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode, Uri};
use axum::response::Response;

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
    /// IP addresses, names that public DNS does not have, and the name in the public URL.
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

        // Nobody can register a name below `localhost` (RFC 6761, section 6.3) or `internal`.
        // Containers and virtual machines reach their host as `host.docker.internal`, or by address.
        let last_label = origin.domain().and_then(|name| name.rsplit_terminator('.').next());

        matches!(last_label, None | Some("localhost" | "internal"))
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
    let reason = "this server has no tokens, so it accepts only local names; use `localhost`, \
                  or start it with `--public-url` or `--token-file`";
    RequestError::new(StatusCode::FORBIDDEN, reason)
}
