//! Metrics for Prometheus, and the measurement of each request for them and for the access log. No
//! label comes from a request, so clients cannot add series.

use std::sync::Arc;
use std::time::Instant;

use axum::body::{Body, HttpBody as _};
use axum::extract::Request;
use axum::http::header::{ACCEPT_RANGES, CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS};
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http_body_util::BodyExt as _;
use prometheus::core::Collector;
use prometheus::{
    Histogram, HistogramOpts, HistogramVec, IntCounter, IntCounterVec, IntGauge, Opts, Registry,
    TEXT_FORMAT, TextEncoder,
};
use serde::Serialize;

use crate::capacity::StorageUsage;
use crate::monitoring::access_log::LogEntry;
use crate::state::ServerState;

/// The histogram buckets for request durations in seconds, from a cached list to the download of a
/// large provider.
const DURATION_BUCKETS: [f64; 10] = [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10.0, 30.0, 120.0, 600.0];

/// The metrics of one server.
pub(crate) struct Metrics {
    registry: Registry,
    requests: IntCounter,
    hits: IntCounter,
    misses: IntCounter,
    sent_bytes: IntCounter,
    pub(crate) upstream_errors: IntCounter,
    refusals: IntCounterVec,
    hit_durations: Histogram,
    miss_durations: Histogram,
    other_durations: Histogram,
}

/// Whether the mirror had the package or repository that a client downloads.
#[derive(Debug, Clone, Copy, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum CacheResult {
    Hit,
    Miss,
}

/// Marks a download that needed its upstream.
pub(crate) fn mark_miss(mut response: Response) -> Response {
    response.extensions_mut().insert(CacheResult::Miss);
    response
}

impl CacheResult {
    /// Classifies a download as a hit or a miss; `None` for other responses. `Accept-Ranges` marks
    /// a hit, because only stored packages have that header.
    fn from_response(method: &Method, path: &str, response: &Response) -> Option<Self> {
        if method != Method::GET {
            return None;
        }

        let is_stored = response.status().is_success()
            && (response.headers().contains_key(ACCEPT_RANGES) || path.ends_with("/info/refs"));
        response.extensions().get().copied().or(is_stored.then_some(Self::Hit))
    }
}

impl Metrics {
    pub(crate) fn response(&self, status: StatusCode, cache: Option<CacheResult>) {
        self.requests.inc();

        match cache {
            Some(CacheResult::Hit) => self.hits.inc(),
            Some(CacheResult::Miss) => self.misses.inc(),
            None => {}
        }

        if status.is_client_error() || status.is_server_error() {
            self.refusals.with_label_values(&[status.as_str()]).inc();
        }
    }

    /// The response to `/metrics`. Without `usage`, it lacks the metrics of the storage.
    pub(crate) fn render(&self, usage: Option<&StorageUsage>) -> Response {
        let mut families = self.registry.gather();
        if let Some(usage) = usage {
            families.extend(storage_metrics(usage).gather());
        }

        let text = TextEncoder::new().encode_to_string(&families);
        let text = text.expect("gathered metrics have names and samples");
        ([(CONTENT_TYPE, TEXT_FORMAT)], text).into_response()
    }
}

impl Default for Metrics {
    fn default() -> Self {
        let registry = Registry::new();

        let refusals = describe("refusals_total", "Responses with an error status.");
        let refusals = register(&registry, IntCounterVec::new(refusals, &["status"]));

        let durations = describe("request_duration_seconds", "Time to the end of the response.");
        let durations = HistogramOpts::from(durations).buckets(DURATION_BUCKETS.to_vec());
        let durations = register(&registry, HistogramVec::new(durations, &["cache"]));

        Self {
            requests: counter(&registry, "requests", "Requests of any kind."),
            hits: counter(&registry, "hits", "Downloads that the mirror had."),
            misses: counter(&registry, "misses", "Downloads that needed an upstream."),
            sent_bytes: counter(&registry, "sent_bytes", "Bytes in the bodies of responses."),
            upstream_errors: counter(&registry, "upstream_errors", "Failed requests to upstreams."),
            refusals,
            hit_durations: durations.with_label_values(&["hit"]),
            miss_durations: durations.with_label_values(&["miss"]),
            other_durations: durations.with_label_values(&["none"]),
            registry,
        }
    }
}

fn storage_metrics(usage: &StorageUsage) -> Registry {
    let registry = Registry::new();

    let stored = IntGauge::with_opts(describe("stored_bytes", "Size of the stored packages."));
    register(&registry, stored).set(i64::try_from(usage.stored_bytes).unwrap_or(i64::MAX));

    counter(&registry, "evictions", "Evictions for the size limit.").inc_by(usage.evictions);
    counter(&registry, "evicted_bytes", "Size of what was evicted.").inc_by(usage.evicted_bytes);

    registry
}

fn describe(name: &str, help: &str) -> Opts {
    Opts::new(name, help).namespace("provender")
}

fn counter(registry: &Registry, name: &str, help: &str) -> IntCounter {
    register(registry, IntCounter::with_opts(describe(&format!("{name}_total"), help)))
}

fn register<C: Collector + Clone + 'static>(
    registry: &Registry,
    metric: prometheus::Result<C>,
) -> C {
    let metric = metric.expect("the name is valid");
    registry.register(Box::new(metric.clone())).expect("the name is unique");
    metric
}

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
        ResponseMeter { metrics: Arc::clone(&state.metrics), began, log, status, cache, bytes: 0 };
    if method == Method::HEAD {
        // Hyper sends no body, and states a length only if it has one (facts/serving 2.4).
        return response;
    }
    response.map(|body| transfer.measure(body))
}

/// A response that is being sent. It is logged when dropped, also if the client has hung up.
struct ResponseMeter {
    metrics: Arc<Metrics>,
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
        self.metrics.sent_bytes.inc_by(bytes);
    }
}

impl Drop for ResponseMeter {
    fn drop(&mut self) {
        let duration = self.began.elapsed();
        let histogram = match self.cache {
            Some(CacheResult::Hit) => &self.metrics.hit_durations,
            Some(CacheResult::Miss) => &self.metrics.miss_durations,
            None => &self.metrics.other_durations,
        };
        histogram.observe(duration.as_secs_f64());

        if let Some(log) = &self.log {
            log.write(self.status, self.cache, self.bytes, duration);
        }
    }
}
