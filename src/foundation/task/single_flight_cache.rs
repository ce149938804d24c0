//! An in-memory cache that computes each value once, even if several tasks request it at once.

use std::collections::HashMap;
use std::convert::Infallible;
use std::future::Future;
use std::hash::Hash;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::OnceCell;

/// By default, the cache is cleared at this size. A mirror can have any number of packages, and
/// each is needed for a short time only.
const MAX_ENTRIES: usize = 1000;

type Cell<V> = Arc<OnceCell<Arc<V>>>;

/// Caches one value per key, and is cleared when it has too many keys.
#[derive(Debug)]
pub struct SingleFlightCache<K, V> {
    cells: Mutex<HashMap<K, Cell<V>>>,
    max_entries: usize,
}

impl<K, V> SingleFlightCache<K, V> {
    /// A cache that is cleared at `max_entries` keys.
    pub fn with_max_entries(max_entries: usize) -> Self {
        Self { cells: Mutex::default(), max_entries }
    }
}

impl<K, V> Default for SingleFlightCache<K, V> {
    fn default() -> Self {
        Self::with_max_entries(MAX_ENTRIES)
    }
}

impl<K: Eq + Hash, V> SingleFlightCache<K, V> {
    /// The value for `key`. Calls `init` if there is none yet. If another task is computing it,
    /// waits for that task, and calls `init` if it failed.
    ///
    /// Fails if `init` fails. Errors are not cached.
    pub async fn get_or_try_init<E, F>(&self, key: K, init: impl FnOnce() -> F) -> Result<Arc<V>, E>
    where
        F: Future<Output = Result<V, E>>,
    {
        let cell = {
            let mut cells = self.cells.lock();
            if cells.len() >= self.max_entries && !cells.contains_key(&key) {
                cells.clear();
            }
            Arc::clone(cells.entry(key).or_default())
        };

        cell.get_or_try_init(|| async { init().await.map(Arc::new) }).await.cloned()
    }

    /// Sets a new value for `key`, and returns it.
    pub fn replace(&self, key: K, value: V) -> Arc<V> {
        let value = Arc::new(value);
        self.cells.lock().insert(key, Arc::new(OnceCell::from(Arc::clone(&value))));
        value
    }

    /// The value for `key`, if it is finished.
    pub fn get(&self, key: &K) -> Option<Arc<V>> {
        self.cells.lock().get(key)?.get().cloned()
    }

    /// The keys of the finished values that meet `condition`.
    pub fn keys_where(&self, condition: impl Fn(&V) -> bool) -> Vec<K>
    where
        K: Clone,
    {
        self.cells
            .lock()
            .iter()
            .filter(|(_, cell)| cell.get().is_some_and(|value| condition(value)))
            .map(|(key, _)| key.clone())
            .collect()
    }

    /// Like [`Self::get_or_try_init`], but caches whatever `init` returns, even a `Result` with an
    /// error.
    pub async fn get_or_init<F: Future<Output = V>>(
        &self,
        key: K,
        init: impl FnOnce() -> F,
    ) -> Arc<V> {
        let init = || async { Ok::<_, Infallible>(init().await) };
        let Ok(value) = self.get_or_try_init(key, init).await;
        value
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[tokio::test]
    async fn initialises_once_per_key_and_again_after_an_error() {
        let cache = SingleFlightCache::default();
        let calls = AtomicU32::new(0);
        let init = |value: Result<u32, ()>| {
            calls.fetch_add(1, Ordering::Relaxed);
            async move { value }
        };

        assert_eq!(cache.get_or_try_init("a", || init(Err(()))).await, Err(()));

        let (one, other) = tokio::join!(
            cache.get_or_try_init("a", || init(Ok(7))),
            cache.get_or_try_init("a", || init(Ok(8))),
        );
        assert_eq!((*one.unwrap(), *other.unwrap()), (7, 7));

        assert_eq!(*cache.get_or_try_init("b", || init(Ok(9))).await.unwrap(), 9);
        assert_eq!(calls.load(Ordering::Relaxed), 3);
    }

    #[tokio::test]
    async fn number_of_entries_is_limited() {
        let cache = SingleFlightCache::default();
        for key in 0..=3 * MAX_ENTRIES {
            assert_eq!(*cache.get_or_init(key, || async { key }).await, key);
            assert!(cache.cells.lock().len() <= MAX_ENTRIES);
        }

        assert_eq!(*cache.get_or_init(3 * MAX_ENTRIES, || async { 0 }).await, 3 * MAX_ENTRIES);
    }

    #[tokio::test]
    async fn errors_stored_as_values_are_shared() {
        let cache = SingleFlightCache::default();

        let (one, other) = tokio::join!(
            cache.get_or_init("a", || async { Err::<u32, _>("dead") }),
            cache.get_or_init("a", || async { Ok(1) }),
        );

        assert_eq!((*one, *other), (Err("dead"), Err("dead")));
        assert_eq!(*cache.get_or_init("a", || async { Ok(2) }).await, Err("dead"));
    }
}
