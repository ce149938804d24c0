//! The catalogs of the served mirror, kept in memory and compared with the stored ones on every
//! request.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use bytes::Bytes;
use parking_lot::Mutex;

use crate::diagnostic::{Diagnostic, with_causes};
use crate::mirror::{Catalog, CatalogId, Mirror, MirrorPath, Snapshot, index};
use crate::server::refusal::Refusal;

/// Holds only catalogs that exist, so that unknown names take no memory.
#[derive(Debug)]
pub(super) struct CatalogCache {
    mirror: Mirror,
    slots: Mutex<HashMap<CatalogId, Arc<tokio::sync::Mutex<Slot>>>>,
}

#[derive(Debug)]
struct Slot {
    snapshot: Snapshot,
    cached: Arc<CachedCatalog>,
    /// When the last comparison with the mirror began.
    checked: Instant,
}

/// One revision of a catalog.
#[derive(Debug)]
pub(super) struct CachedCatalog {
    pub(super) catalog: Arc<Catalog>,
    /// Rendering these takes time in proportion to the catalog.
    list_files: OnceLock<HashMap<MirrorPath, Bytes>>,
}

impl CatalogCache {
    pub(super) fn new(mirror: Mirror) -> Self {
        Self { mirror, slots: Mutex::default() }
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
        let slot = Slot { cached: CachedCatalog::new(&snapshot), snapshot, checked };
        let mut slots = self.slots.lock();
        Ok(Some(Arc::clone(slots.entry(id.clone()).or_insert_with(|| Arc::new(slot.into())))))
    }

    async fn refresh(&self, slot: &mut Slot) {
        let began = Instant::now();
        match self.mirror.refresh(&mut slot.snapshot).await {
            Ok(true) => slot.cached = CachedCatalog::new(&slot.snapshot),
            Ok(false) => {}
            Err(error) => tracing::warn!("serving the last good catalog: {}", with_causes(&error)),
        }
        slot.checked = began;
    }
}

impl CachedCatalog {
    fn new(snapshot: &Snapshot) -> Arc<Self> {
        Arc::new(Self { catalog: Arc::clone(&snapshot.catalog), list_files: OnceLock::new() })
    }

    /// One of [`index::list_files`].
    pub(super) fn list_file(&self, path: &MirrorPath) -> Option<Bytes> {
        let files = self.list_files.get_or_init(|| {
            let files = index::list_files(&self.catalog).into_iter();
            files.map(|file| (file.path, file.bytes.into())).collect()
        });
        files.get(path).cloned()
    }
}
