//! Frees space: measures the mirror, selects entries, confirms that their upstreams still offer
//! them, and evicts them.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::{Stream, StreamExt as _};
use jiff::Timestamp;
use parking_lot::Mutex;

use provender_foundation::diagnostic::{Diagnostic, warning};
use provender_mirror::{Catalog, CatalogId, Entry, EntryId, PackageFile};
use provender_packages::report::format_bytes;

use crate::capacity::decision::{
    EvictionCandidate, EvictionProtection, InsufficientSpace, select_eviction,
};
use crate::capacity::{read_catalogs, total_size};
use crate::pull_through::confirm_offered;
use crate::state::ServerState;

/// How long an upstream may take to confirm that it still offers an entry before the eviction. All
/// pulls wait during that time.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(30);

/// The space that a caller needs.
#[derive(Debug, Clone, Copy)]
pub(super) enum SpaceRequest<'a> {
    /// A package that is about to be stored. The caller removes its reservation.
    Package(&'a PackageFile),
    /// A number of bytes to keep free, without a reservation.
    Bytes(u64),
}

/// The entries that have packages. `candidates[i]` describes `entries[i]`, and any remaining
/// candidates are the reservations of running pulls.
#[derive(Default)]
struct StoredEntries<'c> {
    entries: Vec<(&'c Catalog, &'c Entry)>,
    candidates: Vec<EvictionCandidate>,
}

/// Evicts entries until `request` fits. If it cannot fit, returns the shortage, and stores it for
/// the home page.
pub(super) async fn free_space(
    state: &Arc<ServerState>,
    request: SpaceRequest<'_>,
) -> Result<Option<InsufficientSpace>, Diagnostic> {
    let capacity = &state.capacity;
    let Some(limit) = capacity.limit else { return Ok(None) };
    let _deciding = capacity.deciding.lock().await;

    // Read the reservations first. A reservation ends only after its catalog is written, so every
    // package is counted in at least one of the two.
    let mut reserved = capacity.reserved.lock().clone();
    let catalogs = read_catalogs(state).await?;
    let mut stored = StoredEntries::new(state, &catalogs);

    for file in stored.files() {
        // A package that a catalog already lists is counted, so it needs no further space.
        if matches!(request, SpaceRequest::Package(package) if *package == file) {
            return Ok(None);
        }
        reserved.remove(&file.path);
    }

    // The remaining reservations take up space, but cannot be evicted.
    for size in reserved.into_values() {
        let protection = Some(EvictionProtection::InUse);
        stored.candidates.push(EvictionCandidate { size, used: None, protection });
    }

    let needed = match request {
        SpaceRequest::Package(file) => file.size,
        SpaceRequest::Bytes(bytes) => bytes,
    };
    stored.set_activity_delay(state);
    let insufficient_space = stored.evict(state, limit, needed).await?;

    if let Some(insufficient_space) = &insufficient_space {
        if capacity.insufficient_space.lock().replace(insufficient_space.clone()).is_none() {
            warning!("{insufficient_space}").hint(InsufficientSpace::REMEDY).warn();
        }
    } else if let SpaceRequest::Package(file) = request {
        capacity.reserved.lock().insert(file.path.clone(), file.size);
        *capacity.insufficient_space.lock() = None;
    }

    Ok(insufficient_space)
}

/// Clears the recorded [`InsufficientSpace`] if the refused package would fit now. Also deletes
/// this server's temporary clones of the repositories that any server has evicted.
pub(super) async fn review(state: &ServerState) -> Result<(), Diagnostic> {
    let Some(limit) = state.capacity.limit else { return Ok(()) };
    let catalogs = read_catalogs(state).await?;

    let candidates = StoredEntries::new(state, &catalogs).candidates;
    let fits = |insufficient_space: &mut InsufficientSpace| {
        select_eviction(&candidates, limit, insufficient_space.needed).is_ok()
    };
    state.capacity.insufficient_space.lock().take_if(fits);

    for catalog in &catalogs {
        if catalog.is_empty() {
            discard_copy(state, &catalog.id).await;
        }
    }

    Ok(())
}

impl<'c> StoredEntries<'c> {
    fn new(state: &ServerState, catalogs: &'c [Arc<Catalog>]) -> Self {
        let mut stored = Self::default();
        for catalog in catalogs {
            for entry in catalog.entries() {
                let size = total_size(entry.files(&catalog.id));
                if size == 0 {
                    continue;
                }

                let used = state.activity.last_use(&catalog.id, entry);
                let protection = find_protection(state, catalog, entry);
                stored.entries.push((catalog.as_ref(), entry));
                stored.candidates.push(EvictionCandidate { size, used, protection });
            }
        }

        stored
    }

    fn files(&self) -> Vec<PackageFile> {
        self.entries.iter().flat_map(|(catalog, entry)| entry.files(&catalog.id)).collect()
    }

    /// Lets stored times of last use lag by at most a tenth of the longest idle time. Other servers
    /// then see that an entry was used long before they would evict it.
    fn set_activity_delay(&self, state: &ServerState) {
        let evictable = self.candidates.iter().filter(|candidate| candidate.protection.is_none());
        let now = Timestamp::now();
        let oldest = evictable.filter_map(|candidate| candidate.used).min().unwrap_or(now);

        state.activity.set_max_delay(now.duration_since(oldest) / 10);
    }

    /// Evicts one entry at a time. The selection is repeated after each, since an entry may turn
    /// out to be protected.
    async fn evict(
        &mut self,
        state: &Arc<ServerState>,
        limit: u64,
        needed: u64,
    ) -> Result<Option<InsufficientSpace>, Diagnostic> {
        loop {
            let position = match select_eviction(&self.candidates, limit, needed) {
                Ok(Some(position)) => position,
                Ok(None) => return Ok(None),
                Err(insufficient_space) => return Ok(Some(insufficient_space)),
            };

            let (catalog, entry) = self.entries[position];
            let used = self.candidates[position].used;
            if let Some(protection) = evict_entry(state, catalog, entry, used).await? {
                self.candidates[position].protection = Some(protection);
            } else {
                self.entries.remove(position);
                self.candidates.remove(position);
            }
        }
    }
}

/// The reason not to evict an entry, as far as the server knows without asking the upstream.
fn find_protection(
    state: &ServerState,
    catalog: &Catalog,
    entry: &Entry,
) -> Option<EvictionProtection> {
    if let Some(protection) = EvictionProtection::from_entry(entry) {
        return Some(protection);
    }
    if state.pull_through.as_ref().is_none_or(|pull| pull.is_upstream_down(catalog)) {
        return Some(EvictionProtection::UpstreamDown);
    }

    let is_in_use = state.capacity.in_use.contains(&(catalog.id.clone(), entry.id()));
    is_in_use.then_some(EvictionProtection::InUse)
}

/// Evicts an entry whose last known use was at `used`. If the entry has to stay, returns the
/// reason.
async fn evict_entry(
    state: &Arc<ServerState>,
    catalog: &Catalog,
    entry: &Entry,
    used: Option<Timestamp>,
) -> Result<Option<EvictionProtection>, Diagnostic> {
    let capacity = &state.capacity;
    let id = entry.id();

    // The upstream of a long-unused entry may have withdrawn it without the server noticing.
    let confirmation = Box::pin(confirm_offered(state, catalog, &id));
    let is_offered = tokio::time::timeout(CONFIRMATION_TIMEOUT, confirmation).await == Ok(true);

    let protection = |latest: &Entry| {
        let is_used_again = state.activity.last_use(&catalog.id, latest) > used;
        find_protection(state, catalog, latest)
            .or((!is_offered).then_some(EvictionProtection::NotOffered))
            .or(is_used_again.then_some(EvictionProtection::InUse))
    };
    let may_evict = |latest: &Entry| protection(latest).is_none();

    let _deleting = capacity.deleting.lock().await;
    let mut snapshot = state.mirror.read(&catalog.id).await?;
    let files = state.mirror.evict(&mut snapshot, &id, &may_evict).await.inspect_err(|_| {
        capacity.unfinished.lock().insert(catalog.id.clone());
    })?;

    if !files.is_empty() {
        capacity.evictions.fetch_add(files.len() as u64, Ordering::Relaxed);
        let size = total_size(files);
        capacity.evicted_bytes.fetch_add(size, Ordering::Relaxed);
        capacity.has_changed.store(true, Ordering::Relaxed);
        tracing::info!("evicted {} ({})", catalog.entry_name(entry), format_bytes(size));

        discard_copy(state, &catalog.id).await;
    }

    // An entry that stays must count as protected, or the caller would select it forever.
    let remaining = snapshot.catalog.get(&id);
    Ok(remaining.map(|latest| protection(latest).unwrap_or(EvictionProtection::InUse)))
}

/// Deletes the server's temporary clone of a repository, unless that is in use.
async fn discard_copy(state: &ServerState, id: &CatalogId) {
    let key = (id.clone(), EntryId::Source);
    if matches!(id, CatalogId::Repository(_)) && !state.capacity.in_use.contains(&key) {
        *state.repositories.copies.lock(id).await = None;
    }
}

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
