//! [`CatalogDirectory`]: the names of all catalogs. A search needs nothing else, so a page reads
//! only the catalogs that it shows.

use std::collections::HashMap;

use futures_util::{StreamExt as _, stream};
use parking_lot::Mutex;

use provender_mirror::CatalogId;

use crate::error::RequestError;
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
}

impl CatalogDirectory {
    /// The catalogs that match `query`, the best first.
    pub(super) async fn search(
        &self,
        state: &ServerState,
        query: &str,
    ) -> Result<Vec<NamedCatalog>, RequestError> {
        let ids = stream::iter(state.mirror.backend().catalog_ids().await?);
        let names = ids.map(|id| self.name(state, id)).buffered(MAX_CONCURRENT_READS);
        let all: Vec<NamedCatalog> = names.collect().await;

        let query = query.to_lowercase();
        let mut found: Vec<_> =
            all.into_iter().filter_map(|named| Some((rank(&named.name, &query)?, named))).collect();
        found.sort_by_cached_key(|(rank, named)| {
            (*rank, CatalogKind::new(&named.id), named.name.to_lowercase())
        });

        Ok(found.into_iter().map(|(_, named)| named).collect())
    }

    async fn name(&self, state: &ServerState, id: CatalogId) -> NamedCatalog {
        let name = match &id {
            CatalogId::Provider(addr) => addr.to_string(),
            CatalogId::Module(addr) => addr.to_string(),
            CatalogId::Repository(_) | CatalogId::Archive(_) => self.source(state, &id).await,
        };
        NamedCatalog { id, name }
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

/// Ranks `name` for a lower-case `query`, lower being better: counts the words that match only part
/// of a path segment. Returns `None` if a word does not occur in `name`.
fn rank(name: &str, query: &str) -> Option<usize> {
    let name = name.to_lowercase();
    let rank = |word| usize::from(!name.split('/').any(|part| part == word));
    query.split_whitespace().map(|word| name.contains(word).then(|| rank(word))).sum()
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn search_needs_every_word_and_prefers_whole_parts() {
        for (query, expected) in [
            ("", Some(0)),
            ("net", Some(0)),
            ("net acme", Some(0)),
            ("acme/net", Some(1)),
            ("ne", Some(1)),
            ("net dns", None),
        ] {
            assert_eq!(rank("example.com/Acme/net", query), expected, "{query}");
        }
    }
}
