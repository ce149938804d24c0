//! [`LruMap`]: a map of limited size, which requests share.

use std::hash::Hash;
use std::num::NonZeroUsize;

use lru::LruCache;
use parking_lot::{Mutex, MutexGuard};

/// Keeps the `MAX_LEN` most recently used entries. Takes memory only for the entries that it has.
pub(crate) struct LruMap<K, V, const MAX_LEN: usize>(Mutex<LruCache<K, V>>);

impl<K, V, const MAX_LEN: usize> LruMap<K, V, MAX_LEN> {
    pub(crate) fn lock(&self) -> MutexGuard<'_, LruCache<K, V>> {
        self.0.lock()
    }
}

impl<K: Eq + Hash, V, const MAX_LEN: usize> Default for LruMap<K, V, MAX_LEN> {
    fn default() -> Self {
        let max_len = NonZeroUsize::new(MAX_LEN).expect("the limit is above 0");
        Self(Mutex::new(LruCache::sparse(max_len)))
    }
}
