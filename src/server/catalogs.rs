//! The catalogs of the served mirror, kept in memory and compared with the stored ones on every
//! request.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;
use parking_lot::Mutex;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::version::Version;
use provender_mirror::backend::Revision;
use provender_mirror::{Catalog, CatalogId, CatalogSnapshot, Entry, EntryId, Mirror};

use crate::error::RequestError;
use crate::lru_map::LruMap;
use crate::monitoring::notices::OperatorNotices;
use crate::policy::{CatalogWithPolicy, ReloadablePolicy};
use crate::routing::routes::ProviderList;
use crate::settings::BaseUrl;

/// How many rendered documents are kept for each catalog.
const MAX_DOCUMENTS: usize = 64;

/// The parsed catalogs of the served mirror, with the release rules applied.
///
/// The server has one cache, from which handlers get their catalogs. Each lookup checks the stored
/// revision, so changes by other processes show without a restart. Only existing catalogs are
/// cached, so that requests for unknown names take no memory.
pub(super) struct CatalogCache {
    mirror: Mirror,
    policy: ReloadablePolicy,
    notices: OperatorNotices,
    slots: Mutex<HashMap<CatalogId, Arc<CatalogSlot>>>,
}

struct CatalogSlot {
    /// The result of the last check.
    cached: Mutex<Arc<CachedCatalog>>,
    /// Held during a check.
    stored: tokio::sync::Mutex<StoredCatalog>,
}

struct StoredCatalog {
    snapshot: CatalogSnapshot,
    /// When the server last began to check whether the stored catalog has changed.
    checked: Instant,
}

/// One revision of a catalog, with the statuses that the policy gives it.
pub(super) struct CachedCatalog {
    pub(super) catalog: Arc<Catalog>,
    /// The entry that clients used most recently, according to the stored catalog.
    pub(super) last_used: Option<EntryId>,
    revision: Option<Revision>,
    /// When a check began that has found this revision in a directory.
    confirmed: Mutex<Option<Instant>>,
    with_policy: CatalogWithPolicy,
    documents: LruMap<DocumentKey, Bytes, MAX_DOCUMENTS>,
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
        self.get_since(id, Instant::now()).await
    }

    /// Like [`Self::get`], but any check that has begun after `requested_at` is recent enough.
    async fn get_since(
        &self,
        id: &CatalogId,
        requested_at: Instant,
    ) -> Result<Arc<CachedCatalog>, RequestError> {
        let known = self.slots.lock().get(id).cloned();
        let slot = match known {
            Some(slot) => slot,
            None => Box::pin(self.load(id)).await?.ok_or_else(RequestError::not_found)?,
        };

        // In a directory, a check of its own costs a request less than waiting for another's.
        if self.mirror.backend().local_dir().is_some() {
            let cached = Arc::clone(&slot.cached.lock());
            if self.is_stored(id, &cached, requested_at).await
                && self.policy.is_current(&cached.with_policy)
            {
                return Ok(cached);
            }
        }

        let mut stored = slot.stored.lock().await;
        if stored.checked < requested_at {
            Box::pin(self.refresh(&mut stored)).await;
        }

        if stored.snapshot.revision.is_none() {
            self.slots.lock().remove(id);
            return Err(RequestError::not_found());
        }

        let mut cached = Arc::clone(&slot.cached.lock());
        if cached.revision != stored.snapshot.revision
            || !self.policy.is_current(&cached.with_policy)
        {
            cached = self.accept(&stored.snapshot);
            *slot.cached.lock() = Arc::clone(&cached);
        }

        Ok(cached)
    }

    /// Whether the storage has had the revision of `cached` at some time after `requested_at`.
    async fn is_stored(
        &self,
        id: &CatalogId,
        cached: &CachedCatalog,
        requested_at: Instant,
    ) -> bool {
        if cached.confirmed.lock().is_some_and(|confirmed| confirmed > requested_at) {
            return true;
        }

        let began = Instant::now();
        let stored = self.mirror.backend().revision(id).await;
        let is_stored = matches!(stored, Ok(revision @ Some(_)) if revision == cached.revision);
        if is_stored {
            *cached.confirmed.lock() = Some(began);
        }
        is_stored
    }

    /// Like [`Self::get_since`], but returns an empty catalog if the mirror has none.
    pub(super) async fn get_or_empty(
        &self,
        id: &CatalogId,
        requested_at: Instant,
    ) -> Result<Arc<CachedCatalog>, RequestError> {
        match self.get_since(id, requested_at).await {
            Err(error) if error.is_unknown_path() => {
                Ok(CachedCatalog::new(&Arc::new(Catalog::new(id.clone())), None, &self.policy))
            }
            result => result,
        }
    }

    async fn load(&self, id: &CatalogId) -> Result<Option<Arc<CatalogSlot>>, Diagnostic> {
        let checked = Instant::now();
        let snapshot = self.mirror.read(id).await.inspect_err(|_| self.notices.suspect(id, []))?;
        if snapshot.revision.is_none() {
            return Ok(None);
        }

        self.policy.refresh_recorded(&self.mirror).await;
        let cached = self.accept(&snapshot).into();
        let slot = CatalogSlot { cached, stored: StoredCatalog { snapshot, checked }.into() };
        let mut slots = self.slots.lock();
        let slot = slots.entry(id.clone()).or_insert_with(|| Arc::new(slot));

        Ok(Some(Arc::clone(slot)))
    }

    /// Applies the policy to a new revision, and updates the operator's notices.
    fn accept(&self, snapshot: &CatalogSnapshot) -> Arc<CachedCatalog> {
        let cached = CachedCatalog::new(&snapshot.catalog, snapshot.revision.clone(), &self.policy);
        self.notices.observe(&cached.catalog);
        cached
    }

    async fn refresh(&self, stored: &mut StoredCatalog) {
        let began = Instant::now();
        match self.mirror.refresh(&mut stored.snapshot).await {
            Ok(true) => self.policy.refresh_recorded(&self.mirror).await,
            Ok(false) => {}
            Err(error) => {
                tracing::warn!("serving the last good catalog: {}", with_causes(&error));
                self.notices.suspect(&stored.snapshot.catalog.id, []);
            }
        }
        stored.checked = began;
    }
}

impl CachedCatalog {
    fn new(
        stored: &Arc<Catalog>,
        revision: Option<Revision>,
        policy: &ReloadablePolicy,
    ) -> Arc<Self> {
        let with_policy = policy.apply(stored);
        let last_used = stored.entries().max_by_key(|entry| entry.used()).map(Entry::id);

        Arc::new(Self {
            catalog: Arc::clone(&with_policy.catalog),
            last_used,
            revision,
            confirmed: Mutex::default(),
            with_policy,
            documents: LruMap::default(),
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
