//! The catalogs of the served mirror, kept in memory and compared with the stored ones on every
//! request.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;
use parking_lot::Mutex;

use crate::diagnostic::{Diagnostic, with_causes};
use crate::mirror::{Catalog, CatalogId, Mirror, MirrorPath, Snapshot};
use crate::server::policy::{LivePolicy, PolicyView};
use crate::server::refusal::Refusal;

/// How many rendered index files are kept for each catalog.
const MAX_INDEX_FILES: usize = 64;

/// Holds only catalogs that exist, so that unknown names take no memory.
#[derive(Debug)]
pub(super) struct CatalogCache {
    mirror: Mirror,
    policy: LivePolicy,
    slots: Mutex<HashMap<CatalogId, Arc<tokio::sync::Mutex<Slot>>>>,
}

#[derive(Debug)]
struct Slot {
    snapshot: Snapshot,
    cached: Arc<CachedCatalog>,
    /// When the last comparison with the mirror began.
    checked: Instant,
}

/// One revision of a catalog, with the statuses that the policy gives it.
#[derive(Debug)]
pub(super) struct CachedCatalog {
    pub(super) catalog: Arc<Catalog>,
    view: PolicyView,
    index_files: Mutex<HashMap<MirrorPath, Bytes>>,
}

impl CatalogCache {
    pub(super) fn new(mirror: Mirror, policy: LivePolicy) -> Self {
        Self { mirror, policy, slots: Mutex::default() }
    }

    /// The catalog as it is now. Concurrent requests share one comparison. If that fails, the last
    /// good catalog is returned.
    pub(super) async fn get(&self, id: &CatalogId) -> Result<Arc<CachedCatalog>, Refusal> {
        let asked = Instant::now();
        let known = self.slots.lock().get(id).cloned();
        let slot = match known {
            Some(slot) => slot,
            None => self.load(id).await?.ok_or_else(Refusal::not_found)?,
        };
        let mut slot = slot.lock().await;
        if slot.checked < asked {
            self.refresh(&mut slot).await;
        }
        if slot.snapshot.revision.is_none() {
            self.slots.lock().remove(id);
            return Err(Refusal::not_found());
        }
        if !self.policy.is_current(&slot.cached.view) {
            slot.cached = CachedCatalog::new(&slot.snapshot, &self.policy);
        }
        Ok(Arc::clone(&slot.cached))
    }

    async fn load(
        &self,
        id: &CatalogId,
    ) -> Result<Option<Arc<tokio::sync::Mutex<Slot>>>, Diagnostic> {
        let checked = Instant::now();
        let snapshot = self.mirror.read(id).await?;
        if snapshot.revision.is_none() {
            return Ok(None);
        }
        let slot = Slot { cached: CachedCatalog::new(&snapshot, &self.policy), snapshot, checked };
        let mut slots = self.slots.lock();
        Ok(Some(Arc::clone(slots.entry(id.clone()).or_insert_with(|| Arc::new(slot.into())))))
    }

    async fn refresh(&self, slot: &mut Slot) {
        let began = Instant::now();
        match self.mirror.refresh(&mut slot.snapshot).await {
            Ok(true) => slot.cached = CachedCatalog::new(&slot.snapshot, &self.policy),
            Ok(false) => {}
            Err(error) => tracing::warn!("serving the last good catalog: {}", with_causes(&error)),
        }
        slot.checked = began;
    }
}

impl CachedCatalog {
    fn new(snapshot: &Snapshot, policy: &LivePolicy) -> Arc<Self> {
        let view = policy.apply(&snapshot.catalog);
        Arc::new(Self { catalog: Arc::clone(&view.catalog), view, index_files: Mutex::default() })
    }

    /// The index file at `path`, if it was requested recently.
    pub(super) fn rendered(&self, path: &MirrorPath) -> Option<Bytes> {
        self.index_files.lock().get(path).cloned()
    }

    /// The index file at `path`. Calls `render` unless it is [rendered](Self::rendered).
    pub(super) fn index_file(
        &self,
        path: &MirrorPath,
        render: impl FnOnce() -> Option<Bytes>,
    ) -> Option<Bytes> {
        if let Some(bytes) = self.rendered(path) {
            return Some(bytes);
        }
        let bytes = render()?;
        let mut files = self.index_files.lock();
        if files.len() >= MAX_INDEX_FILES {
            files.clear();
        }
        files.insert(path.clone(), bytes.clone());
        Some(bytes)
    }
}
