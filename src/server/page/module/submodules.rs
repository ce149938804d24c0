//! [`SubmoduleIndex`]: the submodules of each module's latest healthy version, for the search.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::{StreamExt as _, stream};
use parking_lot::Mutex;

use provender_foundation::diagnostic::with_causes;
use provender_foundation::hash::Sha256Digest;
use provender_mirror::CatalogId;

use crate::page::module::contents::read_submodules;
use crate::page::module::{MAX_PACKAGE_BYTES, read_package};
use crate::page::widgets::{latest, latest_healthy, newest_first};
use crate::state::ServerState;

/// How long a search waits for the index. After a start, a large mirror needs longer.
const MAX_WAIT: Duration = Duration::from_secs(3);

/// How long the search may miss the submodules of a new version. Checking is a request to the
/// storage for each module.
const MAX_AGE: Duration = Duration::from_mins(1);

const MAX_CONCURRENT_READS: usize = 4;

/// If more packages of a module cannot be read, the storage is probably down.
const MAX_TRIED_VERSIONS: usize = 4;

/// Only a package lists its submodules. So the first search reads the packages, and later ones read
/// those that have changed.
#[derive(Debug, Default)]
pub(crate) struct SubmoduleIndex {
    /// Each module with the time of its last check.
    modules: Mutex<HashMap<CatalogId, (Arc<IndexedModule>, Instant)>>,
    /// Held during an update, so that any number of searches cause one.
    updating: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Debug, Default)]
pub(crate) struct IndexedModule {
    /// The package that was read; `None` if there is none, or it was unreadable.
    pub(super) package: Option<Sha256Digest>,
    /// Its version if a later one is damaged, and otherwise empty.
    pub(crate) earlier_version: String,
    /// As paths such as `modules/endpoints`.
    pub(crate) submodules: BTreeSet<String>,
}

impl SubmoduleIndex {
    /// What is known about the submodules of a module.
    pub(crate) fn get(&self, id: &CatalogId) -> Arc<IndexedModule> {
        self.modules.lock().get(id).map(|(module, _)| Arc::clone(module)).unwrap_or_default()
    }

    /// Updates the index for the `stored` catalogs. Returns `false` if the update takes too long; it
    /// then continues in the background.
    pub(crate) async fn update(state: &Arc<ServerState>, mut stored: Vec<CatalogId>) -> bool {
        stored.retain(|id| matches!(id, CatalogId::Module(_)));

        let state = Arc::clone(state);
        let update = async move {
            let guard = Arc::clone(&state.submodules.updating).lock_owned().await;
            let task = tokio::spawn(async move {
                let update = |id| update_module(&state, id);
                stream::iter(stored).for_each_concurrent(MAX_CONCURRENT_READS, update).await;
                drop(guard);
            });
            task.await
        };

        matches!(tokio::time::timeout(MAX_WAIT, update).await, Ok(Ok(())))
    }
}

async fn update_module(state: &ServerState, id: CatalogId) {
    let checked = state.submodules.modules.lock().get(&id).map(|(_, checked)| *checked);
    if checked.is_none_or(|checked| checked.elapsed() >= MAX_AGE) {
        let module = Arc::new(read_module(state, &id).await.unwrap_or_default());
        state.submodules.modules.lock().insert(id, (module, Instant::now()));
    }
}

/// The submodules of the latest version whose package can be read.
async fn read_module(state: &ServerState, id: &CatalogId) -> Option<IndexedModule> {
    let catalog = &state.catalogs.get(id).await.ok()?.catalog;
    let entries = newest_first(catalog);
    let known = state.submodules.get(id);

    let mut damaged = state.damaged_entries(id).ids();
    for _ in 0..MAX_TRIED_VERSIONS {
        let entry = latest_healthy(&entries, &damaged)?.id();
        let (package, file) = catalog.module_package(&entry)?;
        if file.size > MAX_PACKAGE_BYTES {
            return None;
        }

        let subdir = package.subdir.clone().unwrap_or_default();
        let submodules = if known.package == Some(file.sha256) {
            Ok(known.submodules.clone())
        } else {
            read_package(state, &file, move |archive| read_submodules(archive, &subdir)).await
        };

        match submodules {
            Ok(submodules) => {
                let is_latest = latest(&entries)?.id() == entry;
                let earlier_version = if is_latest { String::new() } else { entry.version()? };
                return Some(IndexedModule {
                    package: Some(file.sha256),
                    earlier_version,
                    submodules,
                });
            }
            Err(error) => tracing::debug!("cannot list the submodules: {}", with_causes(&error)),
        }
        damaged.insert(entry);
    }
    None
}
