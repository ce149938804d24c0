//! Records the metrics and the access log for every request.

use std::time::Instant;

use axum::body::{Body, HttpBody as _};
use axum::extract::Request;
use axum::http::header::X_CONTENT_TYPE_OPTIONS;
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::Response;
use bytes::Bytes;
use http_body_util::BodyExt as _;

use crate::monitoring::access_log::LogEntry;
use crate::monitoring::metrics::{CacheResult, Metrics};
use crate::state::ServerState;

pub(crate) async fn around_request<F: Future<Output = Response>>(
    state: &ServerState,
    mut request: Request,
    handler: impl FnOnce(Request) -> F,
) -> Response {
    let began = Instant::now();
    if let Some(url) = &state.public_url {
        request.extensions_mut().insert(url.clone());
    }

    let method = request.method().clone();
    let uri = request.uri().clone();
    let log = state.access_log.map(|format| LogEntry::new(format, &mut request));

    let mut response = handler(request).await;
    response.headers_mut().insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));

    let status = response.status();
    let cache = CacheResult::from_response(&method, uri.path(), &response);
    state.metrics.response(status, cache);

    let transfer =
        ResponseMeter { metrics: state.metrics.clone(), began, log, status, cache, bytes: 0 };
    if method == Method::HEAD {
        // Hyper sends no body, and states a length only if it has one (facts/serving 2.4).
        return response;
    }
    response.map(|body| transfer.measure(body))
}

/// A response that is being sent. It is logged when dropped, also if the client has hung up.
struct ResponseMeter {
    metrics: Metrics,
    began: Instant,
    log: Option<LogEntry>,
    status: StatusCode,
    cache: Option<CacheResult>,
    bytes: u64,
}

impl ResponseMeter {
    fn measure(mut self, body: Body) -> Body {
        // A body of known size is in memory, and wrapping it would lose its `Content-Length`.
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

impl Drop for ResponseMeter {
    fn drop(&mut self) {
        let duration = self.began.elapsed();
        self.metrics.duration(duration, self.cache);

        if let Some(log) = &self.log {
            log.write(self.status, self.cache, self.bytes, duration);
        }
    }
}
