//! [`BoundedCache`]: keeps what a run has computed from the text of a file, within a size limit.

use std::collections::BTreeMap;

use parking_lot::Mutex;

/// The maximum total size of the entries of one cache, as its callers count it.
const MAX_TOTAL_BYTES: usize = 16 << 20;

/// A map that all threads share, and that is cleared when it is full.
pub(crate) struct BoundedCache<K, V>(Mutex<Entries<K, V>>);

struct Entries<K, V> {
    values: BTreeMap<K, V>,
    bytes: usize,
}

impl<K, V> Entries<K, V> {
    const EMPTY: Self = Self { values: BTreeMap::new(), bytes: 0 };
}

impl<K: Ord, V: Clone> BoundedCache<K, V> {
    pub(crate) const fn new() -> Self {
        Self(Mutex::new(Entries::EMPTY))
    }

    pub(crate) fn get(&self, key: &K) -> Option<V> {
        self.0.lock().values.get(key).cloned()
    }

    /// Adds an entry, and first clears the cache if it is full. Frequently read files soon return.
    pub(crate) fn insert(&self, key: K, value: V, bytes: usize) {
        let mut entries = self.0.lock();
        if entries.bytes + bytes > MAX_TOTAL_BYTES {
            *entries = Entries::EMPTY;
        }

        entries.values.insert(key, value);
        entries.bytes += bytes;
    }

    pub(crate) fn clear(&self) {
        *self.0.lock() = Entries::EMPTY;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_cache_drops_its_entries() {
        let cache = BoundedCache::new();

        let counts = [1, 2, 3, 4].map(|key| {
            cache.insert(key, (), MAX_TOTAL_BYTES / 2);
            cache.0.lock().values.len()
        });

        assert_eq!(counts, [1, 2, 1, 2]);
    }
}
