//! The catalogs of the served mirror, kept in memory and compared with the stored ones on every
//! request.

use std::collections::HashMap;
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;
use lru::LruCache;
use parking_lot::Mutex;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::version::Version;
use provender_mirror::{Catalog, CatalogId, CatalogSnapshot, Entry, EntryId, Mirror};

use crate::error::RequestError;
use crate::monitoring::notices::OperatorNotices;
use crate::policy::{CatalogWithPolicy, ReloadablePolicy};
use crate::routing::routes::ProviderList;
use crate::settings::BaseUrl;

/// How many rendered documents are kept for each catalog.
const MAX_DOCUMENTS: NonZeroUsize = NonZeroUsize::new(64).unwrap();

/// The parsed catalogs of the served mirror, with the release rules applied.
///
/// The server has one cache, from which handlers get their catalogs. Each lookup checks the stored
/// revision, so changes by other processes show without a restart. Only existing catalogs are
/// cached, so that requests for unknown names take no memory.
#[derive(Debug)]
pub(super) struct CatalogCache {
    mirror: Mirror,
    policy: ReloadablePolicy,
    notices: OperatorNotices,
    slots: Mutex<HashMap<CatalogId, Arc<tokio::sync::Mutex<CatalogSlot>>>>,
}

#[derive(Debug)]
struct CatalogSlot {
    snapshot: CatalogSnapshot,
    cached: Arc<CachedCatalog>,
    /// When the server last began to check whether the stored catalog has changed.
    checked: Instant,
}

/// One revision of a catalog, with the statuses that the policy gives it.
#[derive(Debug)]
pub(super) struct CachedCatalog {
    pub(super) catalog: Arc<Catalog>,
    /// The entry that clients used most recently, according to the stored catalog.
    pub(super) last_used: Option<EntryId>,
    with_policy: CatalogWithPolicy,
    documents: Mutex<LruCache<DocumentKey, Bytes>>,
}

/// Identifies a rendered document within its catalog.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(super) enum DocumentKey {
    Catalog,
    ModuleList,
    ProviderList(ProviderList),
    Archives(BaseUrl, Version),
    Metadata(BaseUrl, Version, Platform),
}

impl CatalogCache {
    pub(super) fn new(mirror: Mirror, policy: ReloadablePolicy, notices: OperatorNotices) -> Self {
        Self { mirror, policy, notices, slots: Mutex::default() }
    }

    /// Returns the current catalog, or 404 if the mirror has none. Concurrent requests share one
    /// check of the storage. If that check fails, returns the last good catalog.
    pub(super) async fn get(&self, id: &CatalogId) -> Result<Arc<CachedCatalog>, RequestError> {
        let requested_at = Instant::now();
        let known = self.slots.lock().get(id).cloned();
        let slot = match known {
            Some(slot) => slot,
            None => self.load(id).await?.ok_or_else(RequestError::not_found)?,
        };

        let mut slot = slot.lock().await;
        if slot.checked < requested_at {
            self.refresh(&mut slot).await;
        }

        if slot.snapshot.revision.is_none() {
            self.slots.lock().remove(id);
            return Err(RequestError::not_found());
        }

        if !self.policy.is_current(&slot.cached.with_policy) {
            slot.cached = self.accept(&slot.snapshot);
        }

        Ok(Arc::clone(&slot.cached))
    }

    /// Like [`Self::get`], but returns an empty catalog if the mirror has none.
    pub(super) async fn get_or_empty(
        &self,
        id: &CatalogId,
    ) -> Result<Arc<CachedCatalog>, RequestError> {
        match self.get(id).await {
            Err(error) if error.is_unknown_path() => {
                Ok(CachedCatalog::new(&Arc::new(Catalog::new(id.clone())), &self.policy))
            }
            result => result,
        }
    }

    async fn load(
        &self,
        id: &CatalogId,
    ) -> Result<Option<Arc<tokio::sync::Mutex<CatalogSlot>>>, Diagnostic> {
        let checked = Instant::now();
        let snapshot = self.mirror.read(id).await.inspect_err(|_| self.notices.suspect(id, []))?;
        if snapshot.revision.is_none() {
            return Ok(None);
        }

        self.policy.refresh_recorded(&self.mirror).await;
        let slot = CatalogSlot { cached: self.accept(&snapshot), snapshot, checked };
        let mut slots = self.slots.lock();
        let slot = slots.entry(id.clone()).or_insert_with(|| Arc::new(slot.into()));

        Ok(Some(Arc::clone(slot)))
    }

    /// Applies the policy to a new revision, and updates the operator's notices.
    fn accept(&self, snapshot: &CatalogSnapshot) -> Arc<CachedCatalog> {
        let cached = CachedCatalog::new(&snapshot.catalog, &self.policy);
        self.notices.observe(&cached.catalog);
        cached
    }

    async fn refresh(&self, slot: &mut CatalogSlot) {
        let began = Instant::now();
        match self.mirror.refresh(&mut slot.snapshot).await {
            Ok(true) => {
                self.policy.refresh_recorded(&self.mirror).await;
                slot.cached = self.accept(&slot.snapshot);
            }
            Ok(false) => {}
            Err(error) => {
                tracing::warn!("serving the last good catalog: {}", with_causes(&error));
                self.notices.suspect(&slot.snapshot.catalog.id, []);
            }
        }
        slot.checked = began;
    }
}

impl CachedCatalog {
    fn new(stored: &Arc<Catalog>, policy: &ReloadablePolicy) -> Arc<Self> {
        let with_policy = policy.apply(stored);
        let last_used = stored.entries().max_by_key(|entry| entry.used()).map(Entry::id);

        Arc::new(Self {
            catalog: Arc::clone(&with_policy.catalog),
            last_used,
            with_policy,
            documents: Mutex::new(LruCache::sparse(MAX_DOCUMENTS)),
        })
    }

    /// Returns the cached document for `key`, or renders it. Without a key, nothing is cached.
    pub(super) fn document(
        &self,
        key: Option<DocumentKey>,
        render: impl FnOnce(&Catalog) -> Result<Bytes, RequestError>,
    ) -> Result<Bytes, RequestError> {
        let Some(key) = key else { return render(&self.catalog) };
        if let Some(bytes) = self.documents.lock().get(&key) {
            return Ok(bytes.clone());
        }

        let bytes = render(&self.catalog)?;
        self.documents.lock().put(key, bytes.clone());

        Ok(bytes)
    }
}
