//! [`CatalogDirectory`]: the names of all catalogs. A list needs nothing else, so a page reads only
//! the catalogs that it shows.

use std::collections::HashMap;
use std::sync::Arc;

use futures_util::{StreamExt as _, stream};
use parking_lot::Mutex;

use provender_mirror::CatalogId;

use crate::error::RequestError;
use crate::page::module::SubmoduleIndex;
use crate::page::search::{SearchMatch, SearchQuery};
use crate::state::ServerState;

/// How many catalogs a page reads at once.
pub(super) const MAX_CONCURRENT_READS: usize = 16;

/// Caches the sources of repositories and archives. A catalog id is the digest of its source, so
/// cached values never become stale.
#[derive(Debug, Default)]
pub(crate) struct CatalogDirectory {
    sources: Mutex<HashMap<CatalogId, String>>,
}

/// A catalog, its address or source, and how it matches a search.
pub(super) struct NamedCatalog {
    pub(super) id: CatalogId,
    pub(super) name: String,
    pub(super) hit: SearchMatch,
}

impl CatalogDirectory {
    /// Searches the names and the submodules, and returns the best match first. An empty `query` finds all
    /// catalogs. Also returns whether the submodules of all modules were known in time.
    pub(super) async fn search(
        &self,
        state: &Arc<ServerState>,
        query: &str,
    ) -> Result<(Vec<NamedCatalog>, bool), RequestError> {
        let ids = state.mirror.backend().catalog_ids().await?;
        let is_complete = query.is_empty() || SubmoduleIndex::update(state, ids.clone()).await;

        let names = stream::iter(ids).map(|id| async move { (self.name(state, &id).await, id) });
        let all: Vec<_> = names.buffered(MAX_CONCURRENT_READS).collect().await;

        let query = SearchQuery::parse(query);
        let mut found = Vec::new();
        for (name, id) in all {
            if let Some(hit) = query.find(&id, &name, &state.submodules.get(&id).submodules) {
                found.push(NamedCatalog { id, name, hit });
            }
        }
        found.sort_by_cached_key(|named| {
            (named.hit.rank, CatalogKind::new(&named.id), named.name.to_lowercase())
        });

        Ok((found, is_complete))
    }

    /// The address or the module source of a catalog, or its id if that needs a catalog that cannot be read.
    async fn name(&self, state: &ServerState, id: &CatalogId) -> String {
        if id.registry().is_some() {
            return id.name();
        }
        if let Some(source) = self.sources.lock().get(id) {
            return source.clone();
        }

        match state.catalogs.get(id).await {
            Ok(cached) if !cached.catalog.is_empty() => {
                self.sources.lock().insert(id.clone(), cached.catalog.name());
                cached.catalog.name()
            }
            Ok(_) | Err(_) => id.to_string(),
        }
    }
}

/// The kind of package that a catalog describes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum CatalogKind {
    Provider,
    Module,
    Repository,
    Archive,
}

impl CatalogKind {
    pub(super) const ALL: [Self; 4] =
        [Self::Provider, Self::Module, Self::Repository, Self::Archive];

    pub(super) fn new(id: &CatalogId) -> Self {
        match id {
            CatalogId::Provider(_) => Self::Provider,
            CatalogId::Module(_) => Self::Module,
            CatalogId::Repository(_) => Self::Repository,
            CatalogId::Archive(_) => Self::Archive,
        }
    }

    /// The label of the kind, which is also its query value and its CSS class.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Provider => "provider",
            Self::Module => "module",
            Self::Repository => "repository",
            Self::Archive => "archive",
        }
    }

    pub(super) fn heading(self) -> &'static str {
        match self {
            Self::Provider => "Providers",
            Self::Module => "Modules",
            Self::Repository => "Repositories",
            Self::Archive => "Archives",
        }
    }
}
