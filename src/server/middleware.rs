//! What happens around every request: access control, metrics and the access log. It is one layer,
//! since each layer costs time.

use std::sync::Arc;

use axum::body::{Body, HttpBody as _};
use axum::extract::{Request, State};
use axum::http::header::X_CONTENT_TYPE_OPTIONS;
use axum::http::{HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::Response;
use bytes::Bytes;
use futures_util::stream;
use http_body_util::BodyExt as _;

use crate::server::access_log::LogEntry;
use crate::server::metrics::{CacheResult, Metrics};
use crate::server::routes::ServerState;

pub(super) async fn around_request(
    State(state): State<Arc<ServerState>>,
    mut request: Request,
    next: Next,
) -> Response {
    if let Some(url) = &state.public_url {
        request.extensions_mut().insert(url.clone());
    }
    let (method, uri) = (request.method().clone(), request.uri().clone());
    let log = state.access_log.map(|format| LogEntry::new(format, &request));
    let mut response = state.access.guard(request, next).await;
    response.headers_mut().insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    let (status, cache) =
        (response.status(), CacheResult::from_response(&method, uri.path(), &response));
    state.metrics.response(status, cache);
    let transfer = Transfer { metrics: state.metrics.clone(), log, status, cache, bytes: 0 };
    if method == Method::HEAD {
        // The router takes an empty body for a length of zero, unless the response has a length
        // (facts/serving 2.4).
        return response.map(|_| Body::from_stream(stream::empty::<std::io::Result<Bytes>>()));
    }
    response.map(|body| transfer.measure(body))
}

/// A response that is being sent. It is logged when dropped, also if the client has hung up.
struct Transfer {
    metrics: Metrics,
    log: Option<LogEntry>,
    status: StatusCode,
    cache: Option<CacheResult>,
    bytes: u64,
}

impl Transfer {
    fn measure(mut self, body: Body) -> Body {
        // Such a body is in memory, and would lose its length in a wrapper.
        if let Some(len) = body.size_hint().exact() {
            self.add(len);
            return body;
        }
        Body::new(body.map_frame(move |frame| {
            self.add(frame.data_ref().map_or(0, Bytes::len) as u64);
            frame
        }))
    }

    fn add(&mut self, bytes: u64) {
        self.bytes += bytes;
        self.metrics.sent_bytes(bytes);
    }
}

impl Drop for Transfer {
    fn drop(&mut self) {
        if let Some(log) = &self.log {
            log.write(self.status, self.cache, self.bytes);
        }
    }
}
