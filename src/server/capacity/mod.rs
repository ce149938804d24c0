//! The size of the mirror, and the limit of `--max-size`.
//!
//! The size is the sum of the packages in all catalogs, so servers that share a mirror agree on it.
//!
//! - [`Pull`] wraps every pull, and reserves space once a package is verified.
//! - `decision` selects the entries to evict. `eviction` collects its input, such as the entries in
//!   use, and applies its result.
//! - `maintenance` finishes interrupted work, and applies the limit between pulls.

mod decision;
mod eviction;
mod maintenance;

use std::collections::{BTreeSet, HashMap};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use axum::http::StatusCode;
use futures_util::{FutureExt as _, StreamExt as _, stream};
use parking_lot::Mutex;
use tokio::sync::Notify;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_mirror::{Catalog, CatalogId, EntryId, Mirror, MirrorPath, PackageFile, Quota};

use crate::capacity::eviction::{EntryKey, SpaceRequest, UseCounts, UseGuard, free_space};
use crate::error::RequestError;
use crate::lru_map::LruMap;
use crate::state::ServerState;

pub(super) use decision::InsufficientSpace;
pub(super) use maintenance::maintain;

/// How long a measured size is shown, unless this server changes the mirror.
const REUSE_PERIOD: Duration = Duration::from_secs(10);
/// How long the page and the metrics wait for a measurement.
const MEASURE_TIMEOUT: Duration = Duration::from_secs(3);
const MAX_CONCURRENT_READS: usize = 16;
/// How many sizes of packages that did not fit are remembered. Clients choose the packages, so the
/// number needs a limit.
const MAX_REFUSED: usize = 1000;

/// The state that coordinates pulls, downloads and evictions.
#[derive(Default)]
pub(super) struct StorageCapacity {
    /// The value of `--max-size`, in bytes.
    limit: Option<u64>,
    in_use: UseCounts,
    /// The sizes of the packages that running pulls may store.
    reserved: Mutex<HashMap<MirrorPath, u64>>,
    /// Held from measuring to reserving, so that two pulls do not reserve the same space.
    deciding: tokio::sync::Mutex<()>,
    /// Held while evicted files are deleted, so that no pull reuses a file that is about to vanish.
    deleting: tokio::sync::Mutex<()>,
    insufficient_space: Mutex<Option<InsufficientSpace>>,
    /// The sizes of the packages that did not fit, so that a retry fails without a download.
    refused: LruMap<EntryKey, u64, MAX_REFUSED>,
    /// The catalogs that the maintenance task must check, e.g. after an upload or a failed pull or
    /// eviction.
    unfinished: Mutex<BTreeSet<CatalogId>>,
    needs_maintenance: Notify,
    /// The size in bytes, and when it was measured.
    measured: tokio::sync::Mutex<Option<(u64, Instant)>>,
    last_usage: Mutex<Option<StorageUsage>>,
    has_changed: AtomicBool,
    evictions: AtomicU64,
    evicted_bytes: AtomicU64,
}

/// The storage statistics for the home page and the metrics. Sizes are in bytes.
#[derive(Debug, Clone)]
pub(super) struct StorageUsage {
    pub(super) stored_bytes: u64,
    pub(super) limit: Option<u64>,
    /// The number of packages that this server has evicted since its start.
    pub(super) evictions: u64,
    pub(super) evicted_bytes: u64,
    /// The lack of space that currently makes pulls fail, if any.
    pub(super) insufficient_space: Option<InsufficientSpace>,
}

impl StorageCapacity {
    /// Creates the state for a mirror of at most `limit` bytes; `None` means no limit.
    pub(super) fn new(limit: Option<u64>) -> Self {
        Self { limit, ..Self::default() }
    }

    /// Keeps this server from evicting an entry while the guard exists.
    pub(super) fn protect(&self, catalog: &CatalogId, entry: &EntryId) -> UseGuard {
        match self.limit {
            Some(_) => self.in_use.insert((catalog.clone(), entry.clone())),
            None => UseGuard::default(),
        }
    }

    /// Wakes the maintenance task to finish the index files of an upload, and to apply the limit.
    pub(super) fn record_upload(&self, catalog: CatalogId) {
        self.has_changed.store(true, Ordering::Relaxed);
        self.unfinished.lock().insert(catalog);
        self.needs_maintenance.notify_one();
    }

    /// Starts the maintenance at once if a catalog has unfinished work.
    pub(super) fn retry_unfinished(&self, catalog: &CatalogId) {
        if self.unfinished.lock().contains(catalog) {
            self.needs_maintenance.notify_one();
        }
    }
}

impl ServerState {
    /// Returns the current usage. If the storage is slow, returns the previous usage, and finishes
    /// measuring in the background.
    pub(super) async fn recent_usage(self: &Arc<Self>) -> Option<StorageUsage> {
        let state = Arc::clone(self);
        let measurement = tokio::spawn(async move {
            let usage = state.usage().await;
            *state.capacity.last_usage.lock() = Some(usage);
        });

        let _elapsed = tokio::time::timeout(MEASURE_TIMEOUT, measurement).await;
        self.capacity.last_usage.lock().clone()
    }

    /// Measures the mirror. Falls back to the last known size if the mirror cannot be read.
    pub(super) async fn usage(&self) -> StorageUsage {
        let capacity = &self.capacity;
        let mut measured = capacity.measured.lock().await;

        let has_changed = capacity.has_changed.swap(false, Ordering::Relaxed);
        if has_changed || measured.is_none_or(|(_, time)| time.elapsed() >= REUSE_PERIOD) {
            match read_catalogs(self).await {
                Ok(catalogs) => {
                    let files = catalogs.iter().flat_map(|catalog| catalog.files());
                    *measured = Some((total_size(files), Instant::now()));
                }
                Err(error) => {
                    tracing::warn!("cannot measure the mirror: {}", with_causes(&error));
                    // Treat the old size as fresh, or each waiting request would try the failing
                    // storage in turn.
                    *measured = Some((measured.map_or(0, |(bytes, _)| bytes), Instant::now()));
                }
            }
        }

        StorageUsage {
            stored_bytes: measured.map_or(0, |(bytes, _)| bytes),
            limit: capacity.limit,
            evictions: capacity.evictions.load(Ordering::Relaxed),
            evicted_bytes: capacity.evicted_bytes.load(Ordering::Relaxed),
            insufficient_space: capacity.insufficient_space.lock().clone(),
        }
    }
}

/// Reads all current catalogs. A damaged catalog is logged and left out, so that it blocks no pull.
async fn read_catalogs(state: &ServerState) -> Result<Vec<Arc<Catalog>>, Diagnostic> {
    let ids = state.mirror.backend().catalog_ids().await?;

    let read = |id: CatalogId| async move { state.catalog_or_empty(&id).await };
    let results = stream::iter(ids).map(read).buffered(MAX_CONCURRENT_READS);
    let results = results.collect::<Vec<_>>().boxed().await;

    Ok(results.into_iter().flatten().collect())
}

fn total_size(files: impl IntoIterator<Item = PackageFile>) -> u64 {
    files.into_iter().map(|file| file.size).fold(0, u64::saturating_add)
}

/// A running download of one catalog entry from its upstream. The entry's space in the mirror stays
/// reserved until this value is dropped.
pub(crate) struct Pull {
    state: Arc<ServerState>,
    key: EntryKey,
    reserved: Mutex<Vec<MirrorPath>>,
    insufficient_space: Mutex<Option<InsufficientSpace>>,
    _in_use: UseGuard,
}

impl Pull {
    /// Starts a pull.
    ///
    /// Fails with 507 if the entry did not fit earlier, and still does not.
    pub(crate) async fn begin(
        state: &Arc<ServerState>,
        catalog: CatalogId,
        entry: EntryId,
    ) -> Result<Arc<Self>, RequestError> {
        let capacity = &state.capacity;
        let in_use = capacity.protect(&catalog, &entry);
        let key = (catalog, entry);

        // Wait for any running eviction, which may have selected this entry before it was
        // protected.
        drop(capacity.deleting.lock().await);

        let known_size = capacity.refused.lock().get(&key).copied();
        if let Some(size) = known_size
            && state.catalog_or_empty(&key.0).await?.get(&key.1).is_none()
            && let Some(insufficient_space) =
                Box::pin(free_space(state, SpaceRequest::Bytes(size))).await?
        {
            return Err(no_space(&insufficient_space));
        }

        Ok(Arc::new(Self {
            state: Arc::clone(state),
            key,
            reserved: Mutex::default(),
            insufficient_space: Mutex::default(),
            _in_use: in_use,
        }))
    }

    /// The mirror to write to. It obeys the size limit, and marks new entries as pulled.
    pub(crate) fn mirror(self: &Arc<Self>) -> Mirror {
        self.state.mirror.for_pull(Arc::<Self>::clone(self))
    }

    /// Ends the pull, whose error is `failure`.
    ///
    /// Fails with 507 if its package did not fit.
    pub(crate) async fn finish(&self, failure: Option<&Diagnostic>) -> Result<(), RequestError> {
        let ServerState { capacity, mirror, .. } = &*self.state;
        let (catalog, entry) = &self.key;
        capacity.has_changed.store(true, Ordering::Relaxed);

        let insufficient_space = self.insufficient_space.lock().take();
        if let Some(insufficient_space) = insufficient_space {
            capacity.refused.lock().put(self.key.clone(), insufficient_space.needed);
            return Err(no_space(&insufficient_space));
        }

        let has_stored = !self.reserved.lock().is_empty();
        if failure.is_some() {
            if has_stored {
                capacity.unfinished.lock().insert(catalog.clone());
            }
            return Ok(());
        }

        if capacity.limit.is_some() {
            capacity.refused.lock().pop(&self.key);

            // Another server may have used the same space, or evicted this entry.
            if has_stored {
                capacity.needs_maintenance.notify_one();
            }

            let mut snapshot = mirror.read(catalog).await?;
            Box::pin(mirror.forget_missing(&mut snapshot, entry)).await?;
        }

        Ok(())
    }
}

#[async_trait]
impl Quota for Pull {
    async fn reserve(&self, file: &PackageFile) -> Result<(), Diagnostic> {
        let Some(insufficient_space) = free_space(&self.state, SpaceRequest::Package(file)).await?
        else {
            self.reserved.lock().push(file.path.clone());
            return Ok(());
        };

        let error =
            ErrorKind::Local.error(insufficient_space.to_string()).hint(InsufficientSpace::REMEDY);
        *self.insufficient_space.lock() = Some(insufficient_space);
        Err(error)
    }
}

impl Drop for Pull {
    fn drop(&mut self) {
        let own = self.reserved.get_mut();
        self.state.capacity.reserved.lock().retain(|path, _| !own.contains(path));
    }
}

impl fmt::Debug for Pull {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pull").field("key", &self.key).finish_non_exhaustive()
    }
}

fn no_space(insufficient_space: &InsufficientSpace) -> RequestError {
    RequestError::new(StatusCode::INSUFFICIENT_STORAGE, insufficient_space.to_string())
}
