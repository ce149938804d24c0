//! The background work of a server that writes to its mirror. It finishes interrupted pulls,
//! uploads and evictions, which would otherwise leave stale files behind (promise 10). It also
//! applies the size limit when other writers have added packages.

use std::mem;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::watch;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_mirror::CatalogId;

use crate::capacity::eviction::{SpaceRequest, free_space, review};
use crate::state::ServerState;

const MIN_PAUSE: Duration = Duration::from_secs(1);
const MAX_PAUSE: Duration = Duration::from_mins(5);
/// How often all catalogs are checked for work that a killed server left unfinished.
const FULL_CHECK_INTERVAL: Duration = Duration::from_hours(24);

/// Runs the maintenance loop until `stop` becomes true. A running eviction is finished first.
pub(crate) async fn maintain(state: Arc<ServerState>, mut stop: watch::Receiver<bool>) {
    if state.pull_through.is_none() && !state.access.current().accepts_uploads() {
        return;
    }

    let mut next_full_check = Instant::now();
    let mut next_review = Instant::now() + MAX_PAUSE;
    loop {
        if Instant::now() >= next_full_check && log_failure(queue_all(&state).await) {
            next_full_check = Instant::now() + FULL_CHECK_INTERVAL;
        }
        finish_catalogs(&state, &stop).await;

        log_failure(Box::pin(free_space(&state, SpaceRequest::Bytes(0))).await.map(drop));
        if Instant::now() >= next_review {
            log_failure(review(&state).await);
            next_review = Instant::now() + MAX_PAUSE;
        }

        let pause = async {
            tokio::time::sleep(MIN_PAUSE).await;
            tokio::time::timeout(MAX_PAUSE, state.capacity.needs_maintenance.notified()).await
        };
        tokio::select! {
            _ = stop.changed() => return,
            _ = pause => {}
        }
    }
}

/// Queues all catalogs, and removes what a killed writer has left.
async fn queue_all(state: &ServerState) -> Result<(), Diagnostic> {
    let ids = state.mirror.backend().catalog_ids().await?;
    state.capacity.unfinished.lock().extend(ids);

    Box::pin(state.mirror.remove_leftovers()).await;
    Ok(())
}

/// Updates the index files of the queued catalogs, and deletes their evicted packages. A catalog
/// that fails stays queued, unless it is damaged.
async fn finish_catalogs(state: &ServerState, stop: &watch::Receiver<bool>) {
    let ids = mem::take(&mut *state.capacity.unfinished.lock());
    for id in ids {
        let result = Box::pin(finish_catalog(state, &id)).await;
        if result.as_ref().is_err_and(|error| error.kind() != ErrorKind::Verification) {
            state.capacity.unfinished.lock().insert(id);
        }
        log_failure(result);

        if *stop.borrow() {
            return;
        }
    }
}

async fn finish_catalog(state: &ServerState, id: &CatalogId) -> Result<(), Diagnostic> {
    let ServerState { mirror, capacity, .. } = state;

    let mut snapshot = mirror.read(id).await?;
    for file in mirror.finish_index(&mut snapshot).await? {
        let _deleting = capacity.deleting.lock().await;
        if !capacity.in_use.contains(&(id.clone(), file.entry.clone())) {
            mirror.delete_evicted(&mut snapshot, &file).await?;
        }
    }

    Ok(())
}

/// Logs the error in `result`, if any. Returns `true` on success.
fn log_failure(result: Result<(), Diagnostic>) -> bool {
    result
        .map_err(|error| tracing::warn!("cannot maintain the mirror: {}", with_causes(&error)))
        .is_ok()
}
