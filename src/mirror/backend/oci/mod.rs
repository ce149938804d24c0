//! A mirror in an OCI registry. OpenTofu reads providers and modules from the same repositories
//! (facts/serving 3).
//!
//! | repository | tag | content |
//! |---|---|---|
//! | `PREFIX/provender` | `catalog_DIGEST` | a catalog |
//! | one for each catalog | `file_NAME` | a package |
//! | | `VERSION`, `latest` | a listed version, as OpenTofu reads it |
//! | | `published` | the digests of those versions' manifests |
//!
//! Registries have no conditional writes, so a mirror takes one writing process at a time.

mod location;
mod plan;
mod repository;
mod tags;

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use tokio::sync::Mutex;

pub(crate) use location::OciMirrorLocation;

use crate::address::OciRepository;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{LocalCopy, RootedPath, TempFile};
use crate::mirror::backend::local::{ScratchDir, stream_file};
use crate::mirror::backend::oci::repository::Repository;
use crate::mirror::backend::oci::tags::{
    CATALOG_PREFIX, catalog_tag, package_manifest, package_tag,
};
use crate::mirror::backend::{
    ByteStream, MAX_CONCURRENT_REQUESTS, MirrorBackend, Revision, old_format_error,
};
use crate::mirror::catalog::{Catalog, CatalogId};
use crate::mirror::layout::{MirrorPath, PackageFile};
use crate::mirror::plan::{IndexCheck, MirrorPlan};
use crate::oci::OciClient;

#[derive(Debug)]
pub(crate) struct OciBackend {
    location: OciMirrorLocation,
    client: OciClient,
    scratch: ScratchDir,
    with_config: Mutex<BTreeSet<OciRepository>>,
    /// Orders the writers of one process.
    swap_guard: Mutex<()>,
}

impl OciBackend {
    /// Makes no request.
    pub(crate) fn new(
        location: OciMirrorLocation,
        client: OciClient,
        temp_dir: &Path,
    ) -> Result<Self, Diagnostic> {
        let scratch = ScratchDir::create_in(temp_dir)?;
        Ok(Self {
            location,
            client,
            scratch,
            with_config: Mutex::default(),
            swap_guard: Mutex::default(),
        })
    }

    fn repository(&self, name: OciRepository) -> Repository<'_> {
        Repository { client: &self.client, name, with_config: &self.with_config }
    }

    fn catalogs(&self) -> Repository<'_> {
        self.repository(self.location.catalogs().clone())
    }

    fn packages(&self, id: &CatalogId) -> Result<Repository<'_>, Diagnostic> {
        Ok(self.repository(self.location.repository(id)?))
    }
}

#[async_trait]
impl MirrorBackend for OciBackend {
    fn location(&self) -> String {
        self.location.to_string()
    }

    fn display_path(&self, path: &MirrorPath) -> String {
        format!("{}/{path}", self.location)
    }

    async fn check(&self) -> Result<(), Diagnostic> {
        if self.catalogs().tags().await?.iter().any(|tag| tag.starts_with("wanted__")) {
            return Err(old_format_error(&self.location()));
        }
        Ok(())
    }

    async fn catalog_ids(&self) -> Result<Vec<CatalogId>, Diagnostic> {
        let catalogs = &self.catalogs();
        let mut tags = catalogs.tags().await?;
        tags.retain(|tag| tag.starts_with(CATALOG_PREFIX));
        let id = |tag: String| async move {
            let layer = catalogs.layer(&tag).await?;
            Ok(layer.and_then(|(layer, _)| CatalogId::from_path(&MirrorPath::new(layer.name()?)?)))
        };
        let ids: BTreeSet<_> = try_map(tags, id).await?.into_iter().flatten().collect();
        Ok(ids.into_iter().collect())
    }

    async fn read_catalog(
        &self,
        id: &CatalogId,
    ) -> Result<Option<(Vec<u8>, Revision)>, Diagnostic> {
        let found = self.catalogs().read(&catalog_tag(id)).await?;
        Ok(found.map(|(bytes, digest)| (bytes, Revision(digest.to_string()))))
    }

    async fn revision(&self, id: &CatalogId) -> Result<Option<Revision>, Diagnostic> {
        let found = self.catalogs().layer(&catalog_tag(id)).await?;
        Ok(found.map(|(_, digest)| Revision(digest.to_string())))
    }

    async fn write_catalog(
        &self,
        catalog: &Arc<Catalog>,
        expected: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic> {
        let _guard = self.swap_guard.lock().await;
        if self.revision(&catalog.id).await?.as_ref() != expected {
            return Ok(None);
        }
        let (tag, path) = (catalog_tag(&catalog.id), catalog.id.path());
        let digest = self.catalogs().write(&tag, path.as_str(), catalog.render()).await?;
        Ok(Some(Revision(digest.to_string())))
    }

    async fn plan(
        &self,
        catalog: &Arc<Catalog>,
        check: &IndexCheck,
    ) -> Result<MirrorPlan, Diagnostic> {
        plan::plan(&self.packages(&catalog.id)?, catalog, check).await
    }

    async fn publish(&self, catalog: &Arc<Catalog>, plan: &MirrorPlan) -> Result<(), Diagnostic> {
        plan::publish(&self.packages(&catalog.id)?, catalog, plan).await
    }

    fn staging_path(&self, path: &MirrorPath) -> RootedPath {
        self.scratch.staging_path(path)
    }

    async fn put(&self, file: &PackageFile, content: TempFile) -> Result<bool, Diagnostic> {
        let repository = self.packages(&file.catalog)?;
        self.client.push_file(&repository.name, &content, (file.sha256, file.size)).await?;
        content.discard();
        repository.push(&package_manifest(file)).await?;
        Ok(true)
    }

    async fn size(&self, file: &PackageFile) -> Result<Option<u64>, Diagnostic> {
        let tag = package_tag(&file.catalog, &file.path);
        Ok(self.packages(&file.catalog)?.stored_layer(&tag).await?.map(|layer| layer.size))
    }

    async fn fetch(&self, file: &PackageFile) -> Result<LocalCopy, Diagnostic> {
        let (repository, tag) =
            (self.packages(&file.catalog)?, package_tag(&file.catalog, &file.path));
        let Some((layer, _)) = repository.layer(&tag).await? else {
            return Err(ExitCode::NotFound
                .error(format!("`{}:{tag}` does not exist", repository.name))
                .hint("to restore it, run `provender verify --mirror MIRROR --fix`"));
        };
        let download = self.scratch.new_download()?;
        self.client.pull_file(&repository.name, (layer.digest, layer.size), &download.file).await?;
        Ok(download.finish()?)
    }

    async fn open(&self, file: &PackageFile, range: Range<u64>) -> Result<ByteStream, Diagnostic> {
        stream_file(self.fetch(file).await?, range).await
    }

    async fn delete(&self, id: &CatalogId, paths: &[MirrorPath]) -> Result<(), Diagnostic> {
        let repository = &self.packages(id)?;
        let tags: BTreeSet<_> = paths.iter().map(|path| package_tag(id, path)).collect();
        try_map(tags, |tag| async move { repository.delete(&tag).await }).await.map(drop)
    }
}

/// Runs `request` for all items, several at once. The results have the order of the items.
fn try_map<'a, I, T, F>(
    items: I,
    request: impl FnMut(I::Item) -> F + Send + 'a,
) -> BoxFuture<'a, Result<Vec<T>, Diagnostic>>
where
    I: IntoIterator<IntoIter: Send + 'a>,
    T: Send + 'a,
    F: Future<Output = Result<T, Diagnostic>> + Send + 'a,
{
    stream::iter(items).map(request).buffered(MAX_CONCURRENT_REQUESTS).try_collect().boxed()
}
