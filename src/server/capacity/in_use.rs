//! The entries that this server is sending or pulling.

use std::collections::HashMap;
use std::sync::Arc;

use futures_util::{Stream, StreamExt as _};
use parking_lot::Mutex;

use provender_mirror::{CatalogId, EntryId};

pub(super) type EntryKey = (CatalogId, EntryId);

/// The number of live [`UseGuard`]s for each catalog entry. Clones share the counts.
#[derive(Debug, Clone, Default)]
pub(super) struct UseCounts(Arc<Mutex<HashMap<EntryKey, usize>>>);

/// Protects a catalog entry from eviction until the guard is dropped. The default guard protects
/// nothing.
#[derive(Debug, Default)]
pub(crate) struct UseGuard(Option<(UseCounts, EntryKey)>);

impl UseCounts {
    pub(super) fn insert(&self, key: EntryKey) -> UseGuard {
        *self.0.lock().entry(key.clone()).or_default() += 1;
        UseGuard(Some((self.clone(), key)))
    }

    pub(super) fn contains(&self, key: &EntryKey) -> bool {
        self.0.lock().contains_key(key)
    }
}

impl UseGuard {
    /// Keeps the guard for as long as the body of a response exists.
    pub(crate) fn attach<S: Stream>(self, body: S) -> impl Stream<Item = S::Item> {
        body.map(move |chunk| {
            let _held_until_the_end = &self;
            chunk
        })
    }
}

impl Drop for UseGuard {
    fn drop(&mut self) {
        let Some((in_use, key)) = self.0.take() else { return };

        let mut counts = in_use.0.lock();
        if let Some(count @ 2..) = counts.remove(&key) {
            counts.insert(key, count - 1);
        }
    }
}
