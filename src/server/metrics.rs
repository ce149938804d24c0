//! Counters for Prometheus. No label comes from a request, so clients cannot add series.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::http::header::{ACCEPT_RANGES, CONTENT_TYPE};
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Response};
use parking_lot::Mutex;
use serde::Serialize;

/// The counters of one server. Clones share them.
#[derive(Debug, Clone, Default)]
pub(super) struct Metrics(Arc<Counters>);

#[derive(Debug, Default)]
struct Counters {
    requests: AtomicU64,
    hits: AtomicU64,
    misses: AtomicU64,
    sent_bytes: AtomicU64,
    upstream_errors: AtomicU64,
    refusals: Mutex<BTreeMap<StatusCode, u64>>,
}

/// Whether the mirror had the package or repository that a client downloads.
#[derive(Debug, Clone, Copy, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum CacheResult {
    Hit,
    Miss,
}

/// Marks a download that needed its upstream.
pub(super) fn mark_miss(mut response: Response) -> Response {
    response.extensions_mut().insert(CacheResult::Miss);
    response
}

impl CacheResult {
    /// `None` unless `response` is a download. Only stored packages accept ranges.
    pub(super) fn from_response(method: &Method, path: &str, response: &Response) -> Option<Self> {
        let is_stored = response.status().is_success()
            && (response.headers().contains_key(ACCEPT_RANGES) || path.ends_with("/info/refs"));
        let result = response.extensions().get().copied().or(is_stored.then_some(Self::Hit));
        result.filter(|_| method == Method::GET)
    }
}

impl Metrics {
    pub(super) fn response(&self, status: StatusCode, cache: Option<CacheResult>) {
        add(&self.0.requests, 1);
        match cache {
            Some(CacheResult::Hit) => add(&self.0.hits, 1),
            Some(CacheResult::Miss) => add(&self.0.misses, 1),
            None => {}
        }
        if status.is_client_error() || status.is_server_error() {
            *self.0.refusals.lock().entry(status).or_default() += 1;
        }
    }

    pub(super) fn sent_bytes(&self, bytes: u64) {
        add(&self.0.sent_bytes, bytes);
    }

    pub(super) fn upstream_error(&self) {
        add(&self.0.upstream_errors, 1);
    }

    /// The response to `/metrics`, in the text format of Prometheus.
    pub(super) fn render(&self) -> Response {
        let Counters { requests, hits, misses, sent_bytes, upstream_errors, refusals } = &*self.0;
        let total = |counter: &AtomicU64| vec![format!(" {}", counter.load(Ordering::Relaxed))];
        let labelled =
            |(status, n): (&StatusCode, _)| format!("{{status=\"{}\"}} {n}", status.as_str());
        let refusals: Vec<_> = refusals.lock().iter().map(labelled).collect();
        let families = [
            family("requests", "Requests of any kind.", &total(requests)),
            family("hits", "Downloads that the mirror had.", &total(hits)),
            family("misses", "Downloads that needed an upstream.", &total(misses)),
            family("sent_bytes", "Bytes in the bodies of responses.", &total(sent_bytes)),
            family("upstream_errors", "Failed requests to upstreams.", &total(upstream_errors)),
            family("refusals", "Responses with an error status.", &refusals),
        ];
        ([(CONTENT_TYPE, "text/plain; version=0.0.4")], families.concat()).into_response()
    }
}

fn add(counter: &AtomicU64, amount: u64) {
    counter.fetch_add(amount, Ordering::Relaxed);
}

/// Each of `samples` is what follows the name in a line.
fn family(name: &str, help: &str, samples: &[String]) -> String {
    let name = format!("provender_{name}_total");
    let lines = samples.iter().map(|sample| format!("{name}{sample}\n"));
    [format!("# HELP {name} {help}\n# TYPE {name} counter\n")].into_iter().chain(lines).collect()
}
