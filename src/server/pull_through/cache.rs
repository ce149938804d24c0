//! The last good responses of upstreams.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::diagnostic::Diagnostic;
use crate::server::metrics::Metrics;
use crate::server::pull_through::tasks::SharedTasks;
use crate::server::pull_through::{upstream_refusal, upstream_timeout};
use crate::server::refusal::Refusal;

const MAX_ENTRIES: usize = 1000;
const MAX_REQUESTS: usize = 64;

/// How long a client waits for an upstream. The tools give up after ten seconds, and their retry
/// finds the response (facts/serving 2.1).
const TIMEOUT: Duration = Duration::from_secs(7);
/// The same if there is an older response.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(3);
/// How long an old response is used after its upstream has failed.
const RETRY_DELAY: Duration = Duration::from_secs(30);

type Entries<K, V> = HashMap<K, Cached<V>>;

/// Keeps responses for a time to live, and beyond it while their upstream fails. Unknown names are
/// not kept.
#[derive(Debug)]
pub(super) struct ResponseCache<K, V> {
    entries: Arc<Mutex<Entries<K, V>>>,
    requests: SharedTasks<K, Result<Arc<V>, Refusal>>,
    ttl: Duration,
    metrics: Metrics,
}

#[derive(Debug)]
struct Cached<V> {
    value: Arc<V>,
    expires: Instant,
}

impl<K, V> ResponseCache<K, V>
where
    K: Eq + Hash + Clone + Send + 'static,
    V: Send + Sync + 'static,
{
    pub(super) fn new(ttl: Duration, metrics: &Metrics) -> Self {
        let requests = SharedTasks::new(MAX_REQUESTS);
        Self { entries: Arc::default(), requests, ttl, metrics: metrics.clone() }
    }

    /// The response for `key`. Runs `fetch` in a shared task unless there is a fresh one.
    pub(super) async fn get(
        &self,
        key: K,
        fetch: impl Future<Output = Result<V, Diagnostic>> + Send + 'static,
    ) -> Result<Arc<V>, Refusal> {
        self.get_if(key, |_| true, fetch).await
    }

    /// Like [`Self::get`], but uses a kept response only if it `is_enough`.
    pub(super) async fn get_if(
        &self,
        key: K,
        is_enough: impl FnOnce(&V) -> bool,
        fetch: impl Future<Output = Result<V, Diagnostic>> + Send + 'static,
    ) -> Result<Arc<V>, Refusal> {
        let old = match self.entries.lock().get(&key).filter(|it| is_enough(&it.value)) {
            Some(it) if Instant::now() < it.expires => return Ok(Arc::clone(&it.value)),
            old => old.map(|it| Arc::clone(&it.value)),
        };
        let timeout = if old.is_some() { REFRESH_TIMEOUT } else { TIMEOUT };
        let request = self.requests.run(key.clone(), self.refresh(key, fetch));
        let response = tokio::time::timeout(timeout, request).await;
        match response.unwrap_or_else(|_| Err(upstream_timeout())).and_then(|it| it) {
            Err(refusal) if !refusal.is_unknown_path() => old.ok_or(refusal),
            response => response,
        }
    }

    fn refresh<F: Future<Output = Result<V, Diagnostic>> + Send + 'static>(
        &self,
        key: K,
        fetch: F,
    ) -> impl Future<Output = Result<Arc<V>, Refusal>> + Send + use<K, V, F> {
        let (entries, ttl, metrics) = (Arc::clone(&self.entries), self.ttl, self.metrics.clone());
        async move {
            let response = fetch.await.map(Arc::new).map_err(|it| upstream_refusal(&metrics, &it));
            let (mut entries, now) = (entries.lock(), Instant::now());
            match &response {
                Ok(value) => {
                    let cached = Cached { value: Arc::clone(value), expires: now + ttl };
                    insert(&mut entries, key, cached);
                }
                Err(refusal) if refusal.is_unknown_path() => drop(entries.remove(&key)),
                Err(_) => {
                    let expires = now + ttl.min(RETRY_DELAY);
                    entries.entry(key).and_modify(|it| it.expires = it.expires.max(expires));
                }
            }
            response
        }
    }
}

/// Makes room by removing the entry that expires first.
fn insert<K: Eq + Hash + Clone, V>(entries: &mut Entries<K, V>, key: K, cached: Cached<V>) {
    if entries.len() >= MAX_ENTRIES
        && !entries.contains_key(&key)
        && let Some(oldest) = entries.iter().min_by_key(|it| it.1.expires).map(|it| it.0.clone())
    {
        entries.remove(&oldest);
    }
    entries.insert(key, cached);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnostic::ExitCode;

    #[tokio::test]
    async fn size_is_limited_and_unknown_names_are_not_kept() {
        let cache = ResponseCache::new(Duration::from_secs(3600), &Metrics::default());
        assert!(cache.get(0, async { Err(ExitCode::NotFound.error("unknown")) }).await.is_err());
        assert!(cache.entries.lock().is_empty());
        for key in 0..MAX_ENTRIES + 10 {
            assert_eq!(*cache.get(key, async move { Ok(key) }).await.unwrap(), key);
        }
        assert_eq!(cache.entries.lock().len(), MAX_ENTRIES);
    }
}
