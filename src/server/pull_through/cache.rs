//! The last good responses of upstreams.

use std::hash::Hash;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;

use crate::error::RequestError;
use crate::lru_map::LruMap;
use crate::pull_through::tasks::{SharedTasks, UpstreamWait};
use crate::pull_through::upstream_timeout;

const MAX_ENTRIES: usize = 1000;
const MAX_REQUESTS: usize = 64;

type Fetch<V> = BoxFuture<'static, Result<V, RequestError>>;

/// A response, and when it was received.
type Cached<V> = (Arc<V>, Instant);

/// Caches responses, which stay fresh for a time to live. "Not found" is never cached.
pub(super) struct ResponseCache<K, V> {
    /// The cached responses. Reading does not update the LRU order, so a full cache drops the
    /// oldest response.
    entries: Arc<LruMap<K, Cached<V>, MAX_ENTRIES>>,
    requests: SharedTasks<K, Result<Arc<V>, RequestError>>,
    ttl: Duration,
}

impl<K, V> ResponseCache<K, V>
where
    K: Eq + Hash + Clone + Send + 'static,
    V: Send + Sync + 'static,
{
    pub(super) fn new(ttl: Duration) -> Self {
        Self { entries: Arc::default(), requests: SharedTasks::new(MAX_REQUESTS), ttl }
    }

    /// Returns the cached response for `key` if it is fresh, and runs `fetch` otherwise. If that
    /// fails, falls back to the stale response.
    pub(super) async fn get(&self, key: K, fetch: Fetch<V>) -> Result<Arc<V>, RequestError> {
        if let Some(value) = self.fresh(&key) {
            return Ok(value);
        }

        let response = self.refresh(key.clone(), UpstreamWait::Full, fetch).await;
        let stale = || self.entries.lock().peek(&key).map(|(value, _)| Arc::clone(value));
        response.or_else(|error| stale().ok_or(error))
    }

    pub(super) fn fresh(&self, key: &K) -> Option<Arc<V>> {
        let entries = self.entries.lock();
        let (value, received) = entries.peek(key)?;
        (received.elapsed() < self.ttl).then(|| Arc::clone(value))
    }

    pub(super) fn insert(&self, key: K, value: V) {
        self.entries.lock().put(key, (Arc::new(value), Instant::now()));
    }

    pub(super) fn remove(&self, key: &K) {
        self.entries.lock().pop(key);
    }

    /// Runs `fetch` in a shared task, which caches its response even if the caller stops waiting. Fails
    /// with status 504 after the `wait`.
    pub(super) async fn refresh(
        &self,
        key: K,
        wait: UpstreamWait,
        fetch: Fetch<V>,
    ) -> Result<Arc<V>, RequestError> {
        let entries = Arc::clone(&self.entries);
        let task_key = key.clone();
        let work = async move {
            let response = fetch.await.map(Arc::new);
            match &response {
                Ok(value) => drop(entries.lock().put(key, (Arc::clone(value), Instant::now()))),
                Err(error) if error.is_unknown_path() => drop(entries.lock().pop(&key)),
                Err(_) => {}
            }
            response
        };

        let timeout = self.requests.timeout(&task_key, wait)?;
        let result = tokio::time::timeout(timeout, self.requests.run(task_key, work)).await;
        result.unwrap_or_else(|_| Err(upstream_timeout()))?
    }
}

#[cfg(test)]
mod tests {
    use std::future;

    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn size_is_limited_and_unknown_names_are_not_kept() {
        let cache = ResponseCache::<usize, usize>::new(Duration::from_hours(1));
        assert!(cache.get(0, Box::pin(async { Err(RequestError::not_found()) })).await.is_err());
        assert!(cache.entries.lock().is_empty());

        for key in 0..MAX_ENTRIES + 10 {
            assert_eq!(*cache.get(key, Box::pin(async move { Ok(key) })).await.unwrap(), key);
        }
        assert_eq!(cache.entries.lock().len(), MAX_ENTRIES);
    }

    #[tokio::test]
    async fn brief_wait_does_not_join_a_running_request() {
        let cache = ResponseCache::<usize, usize>::new(Duration::ZERO);
        let poll_once = |wait| cache.refresh(0, wait, Box::pin(future::pending())).now_or_never();

        assert!(poll_once(UpstreamWait::Brief).is_none());
        assert!(poll_once(UpstreamWait::Full).is_none());
        assert!(matches!(poll_once(UpstreamWait::Brief), Some(Err(_))));
    }
}
