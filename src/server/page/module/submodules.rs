//! [`SubmoduleIndex`]: the submodules of each module's latest version, for the search.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::{StreamExt as _, stream};
use parking_lot::Mutex;

use provender_foundation::diagnostic::with_causes;
use provender_foundation::hash::Sha256Digest;
use provender_mirror::{CatalogId, PackageFile};

use crate::page::module::contents::read_submodules;
use crate::page::module::{MAX_PACKAGE_BYTES, read_package};
use crate::page::widgets::{latest, newest_first};
use crate::state::ServerState;

/// How long a search waits for the index. After a start, a large mirror needs longer.
const MAX_WAIT: Duration = Duration::from_secs(3);

/// How long the search may miss the submodules of a new version. Checking is a request to the
/// storage for each module.
const MAX_AGE: Duration = Duration::from_mins(1);

const MAX_CONCURRENT_READS: usize = 4;

/// Only a package lists its submodules. So the first search reads the packages, and later ones read
/// those that have changed.
#[derive(Debug, Default)]
pub(crate) struct SubmoduleIndex {
    modules: Mutex<HashMap<CatalogId, IndexedModule>>,
    /// Held during an update, so that any number of searches cause one.
    updating: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Debug, Clone)]
struct IndexedModule {
    /// The package that was read; `None` if there is none, or it was unreadable.
    package: Option<Sha256Digest>,
    submodules: Arc<BTreeSet<String>>,
    checked: Instant,
}

impl SubmoduleIndex {
    /// The known submodules of a module, as paths such as `modules/endpoints`.
    pub(crate) fn get(&self, id: &CatalogId) -> Arc<BTreeSet<String>> {
        self.modules.lock().get(id).map(|module| Arc::clone(&module.submodules)).unwrap_or_default()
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
    let known = state.submodules.modules.lock().get(&id).cloned();
    if known.as_ref().is_some_and(|module| module.checked.elapsed() < MAX_AGE) {
        return;
    }

    let mut module =
        IndexedModule { package: None, submodules: Arc::default(), checked: Instant::now() };
    if let Some((file, subdir)) = latest_package(state, &id).await {
        let read = move |archive: &Path| read_submodules(archive, &subdir).map(Arc::new);
        let submodules = match known.filter(|known| known.package == Some(file.sha256)) {
            Some(known) => Ok(known.submodules),
            None => read_package(state, &file, read).await,
        };

        match submodules {
            Ok(submodules) => {
                module = IndexedModule { package: Some(file.sha256), submodules, ..module }
            }
            Err(error) => tracing::debug!("cannot list the submodules: {}", with_causes(&error)),
        }
    }

    state.submodules.modules.lock().insert(id, module);
}

/// The package that the module's page shows by default, and the module's directory in it.
async fn latest_package(state: &ServerState, id: &CatalogId) -> Option<(PackageFile, String)> {
    let cached = state.catalogs.get(id).await.ok()?;
    let entry =
        latest(&newest_first(&cached.catalog)).filter(|entry| entry.status().is_listed())?;
    let (package, file) = cached.catalog.module_package(&entry.id())?;

    (file.size <= MAX_PACKAGE_BYTES).then(|| (file, package.subdir.clone().unwrap_or_default()))
}
