//! [`Pull`]: keeps one download from an upstream within the mirror's size limit.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use async_trait::async_trait;
use axum::http::StatusCode;
use parking_lot::Mutex;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_mirror::{CatalogId, EntryId, Mirror, MirrorPath, PackageFile, Quota};

use crate::capacity::InsufficientSpace;
use crate::capacity::eviction::{EntryKey, SpaceRequest, UseGuard, free_space};
use crate::error::RequestError;
use crate::state::ServerState;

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
