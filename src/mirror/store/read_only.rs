//! [`ReadOnlyMirror`]: the operations that work on every mirror, even behind a web server.

use std::sync::Arc;

use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, Suggestion, hint, with_causes,
};
use provender_foundation::fs::sha256_file;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::json::JsonError;
use provender_foundation::task::{run_blocking, run_cpu_bound};

use crate::backend::{HttpBackend, LocalCopy, MirrorRead, MirrorWrite, PullClient, Revision};
use crate::catalog::UPGRADE_HINT;
use crate::store::rules::RulesCache;
use crate::{Catalog, CatalogId, PackageFile};

/// A catalog as it was read. One that does not exist is empty, and has no revision.
#[derive(Debug, Clone)]
pub struct CatalogSnapshot {
    /// The catalog, which is outdated if another writer has stored a newer revision.
    pub catalog: Arc<Catalog>,
    pub revision: Option<Revision>,
}

/// A mirror that is open for reading. Clones share the backend.
#[derive(Debug, Clone)]
pub struct ReadOnlyMirror {
    backend: Arc<dyn MirrorRead>,
    /// The same backend, if it is a web server.
    pub(super) server: Option<Arc<HttpBackend>>,
    /// The same backend, unless it is a web server, which cannot be listed.
    pub(crate) storage: Option<Arc<dyn MirrorWrite>>,
    pub(crate) rules: Arc<RulesCache>,
}

impl ReadOnlyMirror {
    pub(crate) fn new(storage: Arc<dyn MirrorWrite>) -> Self {
        let backend = Arc::clone(&storage);
        Self { backend, server: None, storage: Some(storage), rules: Arc::default() }
    }

    pub(crate) fn from_server(server: HttpBackend) -> Self {
        let backend = Arc::new(server);
        let server = Some(Arc::clone(&backend));
        Self { backend, server, storage: None, rules: Arc::default() }
    }

    pub(crate) fn backend(&self) -> &dyn MirrorRead {
        &*self.backend
    }

    /// The client that asks for additions to the catalog `id`, if this is a pull-through server.
    pub(crate) async fn pull_client<'a>(
        &'a self,
        id: &'a CatalogId,
    ) -> Result<Option<PullClient<'a>>, Diagnostic> {
        let Some(server) = &self.server else { return Ok(None) };
        Ok(server.pulls_through(id).await?.then_some(PullClient { server, catalog: id }))
    }

    /// Reads a catalog. One that does not exist is empty.
    ///
    /// Fails if the storage cannot be read or the catalog has a newer format, and with kind
    /// `Verification` if the catalog is damaged.
    pub async fn read(&self, id: &CatalogId) -> Result<CatalogSnapshot, Diagnostic> {
        let Some((bytes, revision)) = self.backend.read_catalog(id).await? else {
            let catalog = Arc::new(Catalog::new(id.clone()));
            return Ok(CatalogSnapshot { catalog, revision: None });
        };

        match run_blocking(move || Catalog::parse(&bytes)).await {
            Ok(catalog) if catalog.id == *id => {
                Ok(CatalogSnapshot { catalog: Arc::new(catalog), revision: Some(revision) })
            }
            Ok(_) => Err(self.damaged_error(id)),
            Err(JsonError::FormatVersion { found }) => {
                let path = self.backend.display_path(&id.path());
                Err(ErrorKind::Local
                    .error(format!(
                        "the catalog `{path}` has format {found}, which needs a newer version of `provender`"
                    ))
                    .hint(UPGRADE_HINT))
            }
            Err(error) => Err(self.damaged_error(id).caused_by(&error)),
        }
    }

    /// Like [`Self::read`], for a caller that is about other packages, too. Warns about a damaged
    /// catalog and returns `None`, so that it costs only its own package.
    pub async fn read_intact(&self, id: &CatalogId) -> Result<Option<CatalogSnapshot>, Diagnostic> {
        match self.read(id).await {
            Err(error) if error.kind() == ErrorKind::Verification => {
                tracing::warn!("{}", with_causes(&error));
                Ok(None)
            }
            result => result.map(Some),
        }
    }

    /// The catalogs whose names differ from `id` only in case. `provender serve` finds them by
    /// itself, so this is empty for a web server.
    pub(crate) async fn other_spellings(
        &self,
        id: &CatalogId,
    ) -> Result<Vec<CatalogId>, Diagnostic> {
        let Some(storage) = &self.storage else { return Ok(Vec::new()) };

        let paths = storage.catalog_spellings(&id.path()).await?;
        Ok(paths.iter().filter_map(CatalogId::from_path).filter(|other| other != id).collect())
    }

    /// Like [`Self::read`], but finds a module from `provender publish` even if `id` differs in
    /// case.
    pub(crate) async fn find(&self, id: &CatalogId) -> Result<CatalogSnapshot, Diagnostic> {
        // Do not return an error yet. A case-insensitive file system yields the catalog of another
        // spelling, which `read` rejects.
        let exact = self.read(id).await;
        let exists = exact.as_ref().is_ok_and(|snapshot| snapshot.revision.is_some());
        if exists || !matches!(id, CatalogId::Module(_)) || !id.may_have_own_releases() {
            return exact;
        }

        // Ignore a failed listing, because a reader may lack the right to list a bucket.
        for other in self.other_spellings(id).await.unwrap_or_default() {
            let snapshot = self.read(&other).await?;
            if snapshot.catalog.has_own_releases() {
                return Ok(snapshot);
            }
        }

        exact
    }

    fn damaged_error(&self, id: &CatalogId) -> Diagnostic {
        let path = self.backend.display_path(&id.path());
        let error = ErrorKind::Verification.error(format!("the catalog `{path}` is damaged"));
        if !id.may_have_own_releases() {
            return error
                .hint("restore it from a backup, or delete it and mirror its packages again");
        }

        // Do not suggest deleting the catalog. Without its record of published and deleted
        // versions, they could be published again with other content (promise 9).
        error.hint("restore it from a backup, or from a copy of the mirror").hint(
            "if nothing was published under this address, move it out of the mirror and mirror its packages again",
        )
    }

    /// Reads a catalog again if it has changed. Returns whether it had.
    ///
    /// Fails if the storage or the new catalog cannot be read; see [`Self::read`].
    pub async fn refresh(&self, snapshot: &mut CatalogSnapshot) -> Result<bool, Diagnostic> {
        let id = snapshot.catalog.id.clone();
        if self.backend.revision(&id).await? == snapshot.revision {
            return Ok(false);
        }

        *snapshot = self.read(&id).await?;
        Ok(true)
    }

    /// Finds a package at its path, or at the one that it had before its status changed.
    pub(crate) async fn locate(
        &self,
        file: &PackageFile,
    ) -> Result<Option<PackageFile>, Diagnostic> {
        for path in [file.path.clone(), file.other_path()] {
            let file = PackageFile { path, ..file.clone() };
            if self.backend.size(&file).await?.is_some() {
                return Ok(Some(file));
            }
        }
        Ok(None)
    }

    /// The hint for a package that is damaged or missing.
    pub(crate) fn repair_hint(&self) -> Hint {
        let location = self.backend.location();
        hint!("after finding the cause, run ", Suggestion::RepairMirror(location))
    }

    /// Makes a package available on this machine's disk, and verifies its digest.
    ///
    /// Fails if the storage cannot be read, and with kind `Verification` if the package is missing
    /// or differs from its catalog.
    pub async fn fetch_verified(&self, file: &PackageFile) -> Result<LocalCopy, Diagnostic> {
        let path = self.backend.display_path(&file.path);
        let error = |problem: &str| {
            ErrorKind::Verification.error(format!("`{path}` {problem}")).hint(self.repair_hint())
        };

        let found = self.locate(file).await?.ok_or_else(|| error("is missing"))?;
        let copy = self.backend.fetch(&found).await?;

        let (digest, copy) = run_cpu_bound(move || (sha256_file(&copy), copy)).await;
        if digest? == file.sha256 { Ok(copy) } else { Err(error("differs from its catalog")) }
    }

    /// The digest of a stored package.
    pub(crate) async fn digest(&self, file: &PackageFile) -> Result<Sha256Digest, Diagnostic> {
        let copy = self.backend.fetch(file).await?;
        Ok(run_cpu_bound(move || sha256_file(&copy)).await?)
    }
}
