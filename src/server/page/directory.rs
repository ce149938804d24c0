//! [`CatalogDirectory`]: the names of all catalogs. A list needs nothing else, so a page reads only
//! the catalogs that it shows.

use std::collections::HashMap;
use std::sync::Arc;

use futures_util::{StreamExt as _, stream};
use parking_lot::Mutex;

use provender_mirror::CatalogId;

use crate::error::RequestError;
use crate::page::module::SubmoduleIndex;
use crate::page::search::SearchQuery;
use crate::state::ServerState;

/// How many catalogs a page reads at once.
pub(super) const MAX_CONCURRENT_READS: usize = 16;

/// Caches the sources of repositories and archives. A catalog id is the digest of its source, so
/// cached values never become stale.
#[derive(Debug, Default)]
pub(crate) struct CatalogDirectory {
    sources: Mutex<HashMap<CatalogId, String>>,
}

/// A catalog, and its address or source.
#[derive(Debug)]
pub(super) struct NamedCatalog {
    pub(super) id: CatalogId,
    pub(super) name: String,
    /// The submodules that a search has found.
    pub(super) submodules: Vec<String>,
}

/// The catalogs that match a query, the best first.
#[derive(Debug)]
pub(super) struct SearchResults {
    pub(super) found: Vec<NamedCatalog>,
    /// Whether the submodules of all modules were known in time.
    pub(super) is_complete: bool,
}

impl CatalogDirectory {
    /// Searches the names and the submodules. An empty `query` finds all catalogs.
    pub(super) async fn search(
        &self,
        state: &Arc<ServerState>,
        query: &str,
    ) -> Result<SearchResults, RequestError> {
        let ids = state.mirror.backend().catalog_ids().await?;
        let is_complete = query.is_empty() || SubmoduleIndex::update(state, ids.clone()).await;

        let names = stream::iter(ids).map(|id| self.name(state, id));
        let all: Vec<NamedCatalog> = names.buffered(MAX_CONCURRENT_READS).collect().await;

        let query = SearchQuery::parse(query);
        let mut found = Vec::new();
        for named in all {
            if let Some(hit) = query.find(&named.id, &named.name, &state.submodules.get(&named.id))
            {
                found.push((hit.rank, NamedCatalog { submodules: hit.submodules, ..named }));
            }
        }
        found.sort_by_cached_key(|(rank, named)| {
            (*rank, CatalogKind::new(&named.id), named.name.to_lowercase())
        });

        let found = found.into_iter().map(|(_, named)| named).collect();
        Ok(SearchResults { found, is_complete })
    }

    async fn name(&self, state: &ServerState, id: CatalogId) -> NamedCatalog {
        let name = match &id {
            CatalogId::Provider(addr) => addr.to_string(),
            CatalogId::Module(addr) => addr.to_string(),
            CatalogId::Repository(_) | CatalogId::Archive(_) => self.source(state, &id).await,
        };
        NamedCatalog { id, name, submodules: Vec::new() }
    }

    /// The module source of a repository or archive catalog, or its id if the catalog cannot be
    /// read.
    async fn source(&self, state: &ServerState, id: &CatalogId) -> String {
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
