//! The last good responses of upstreams.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;
use parking_lot::Mutex;

use crate::error::RequestError;
use crate::pull_through::tasks::{SharedTasks, Wait};

const MAX_ENTRIES: usize = 1000;
const MAX_REQUESTS: usize = 64;

type Entries<K, V> = HashMap<K, Cached<V>>;
type Fetch<V> = BoxFuture<'static, Result<V, RequestError>>;

/// Caches responses, which stay fresh for a time to live. "Not found" is never cached.
#[derive(Debug)]
pub(super) struct ResponseCache<K, V> {
    entries: Arc<Mutex<Entries<K, V>>>,
    requests: SharedTasks<K, Result<Arc<V>, RequestError>>,
    ttl: Duration,
}

#[derive(Debug)]
struct Cached<V> {
    value: Arc<V>,
    received: Instant,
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

        let response = self.refresh(key.clone(), Wait::Full, fetch).await;
        response.or_else(|error| self.last(&key).ok_or(error))
    }

    pub(super) fn fresh(&self, key: &K) -> Option<Arc<V>> {
        let entries = self.entries.lock();
        let cached = entries.get(key)?;

        (cached.received.elapsed() < self.ttl).then(|| Arc::clone(&cached.value))
    }

    fn last(&self, key: &K) -> Option<Arc<V>> {
        self.entries.lock().get(key).map(|cached| Arc::clone(&cached.value))
    }

    pub(super) fn insert(&self, key: K, value: V) {
        insert(&mut self.entries.lock(), key, Arc::new(value));
    }

    pub(super) fn remove(&self, key: &K) {
        self.entries.lock().remove(key);
    }

    /// Runs `fetch` in a shared task, which caches its response even if the caller stops waiting.
    pub(super) async fn refresh(
        &self,
        key: K,
        wait: Wait,
        fetch: Fetch<V>,
    ) -> Result<Arc<V>, RequestError> {
        let entries = Arc::clone(&self.entries);
        let task_key = key.clone();
        let work = async move {
            let response = fetch.await.map(Arc::new);
            match &response {
                Ok(value) => insert(&mut entries.lock(), key, Arc::clone(value)),
                Err(error) if error.is_unknown_path() => drop(entries.lock().remove(&key)),
                Err(_) => {}
            }
            response
        };

        self.requests.run_within(task_key, wait, work).await?
    }
}

/// Inserts a response. If the cache is full, removes the oldest entry first.
fn insert<K: Eq + Hash + Clone, V>(entries: &mut Entries<K, V>, key: K, value: Arc<V>) {
    if entries.len() >= MAX_ENTRIES && !entries.contains_key(&key) {
        let oldest = entries.iter().min_by_key(|(_, cached)| cached.received);
        if let Some(oldest) = oldest.map(|(key, _)| key.clone()) {
            entries.remove(&oldest);
        }
    }

    entries.insert(key, Cached { value, received: Instant::now() });
}

#[cfg(test)]
mod tests {
    use std::future;

    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn size_is_limited_and_unknown_names_are_not_kept() {
        let cache = ResponseCache::<usize, usize>::new(Duration::from_secs(3600));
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

        assert!(poll_once(Wait::Brief).is_none());
        assert!(poll_once(Wait::Full).is_none());
        assert!(matches!(poll_once(Wait::Brief), Some(Err(_))));
    }
}
