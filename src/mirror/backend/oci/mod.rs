//! A mirror in an OCI registry. OpenTofu reads providers and modules from the same repositories
//! (facts/serving 3).
//!
//! | repository | tag | content |
//! |---|---|---|
//! | `PREFIX/provender` | `catalog_DIGEST` | a catalog |
//! | | `recent` | the tags of the newest catalogs, which the registry may not list yet |
//! | one for each catalog | `file_NAME` | a package |
//! | | `VERSION`, `latest` | a listed version, as OpenTofu reads it |
//! | | `published` | the digests of those versions' manifests |
//! | | `quarantine_DIGEST` | a doubtful package that `mirror verify --fix` has set aside |

mod plan;
mod repository;
mod tags;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use tokio::sync::Mutex;

use provender_foundation::address::OciRepository;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{ConfinedPath, TempFile};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::{SingleFlightCache, run_blocking};
use provender_protocols::oci::{OciClient, OciError, OciManifest, OciMirrorLocation};

use crate::backend::emulated_swap::EmulatedSwap;
use crate::backend::local::{RemoteStagingDir, stream_opened};
use crate::backend::oci::repository::{OwnPushes, Repository, try_map};
use crate::backend::oci::tags::{catalog_tag, is_catalog_tag, package_manifest, package_tag};
use crate::backend::{
    ByteStream, LocalCopy, MirrorRead, MirrorWrite, Revision, Storage, StoredFile,
};
use crate::{Catalog, CatalogId, IndexScope, MirrorPath, MirrorPlan, PackageFile};

/// The tag of the list of the newest catalogs' tags.
const RECENT_TAG: &str = "recent";
/// More catalogs than a writer creates while a registry caches its list of tags.
const MAX_RECENT: usize = 400;

#[derive(Debug)]
pub(crate) struct OciBackend {
    location: OciMirrorLocation,
    client: OciClient,
    scratch: RemoteStagingDir,
    repositories: SingleFlightCache<CatalogId, OciRepository>,
    with_config: Mutex<BTreeSet<OciRepository>>,
    pushes: OwnPushes,
    /// Serializes the changes of [`RECENT_TAG`].
    recent_guard: Mutex<()>,
    /// The path of each catalog by its tag. A tag is the digest of a name, so its path never
    /// changes.
    paths_by_tag: Mutex<BTreeMap<String, MirrorPath>>,
    /// Registries have no conditional writes.
    emulated: EmulatedSwap,
}

impl OciBackend {
    /// Creates the backend and its temporary directory, without making a request.
    pub(crate) fn new(
        location: OciMirrorLocation,
        client: OciClient,
        temp_dir: &Path,
    ) -> Result<Self, Diagnostic> {
        Ok(Self {
            location,
            client,
            scratch: RemoteStagingDir::create_in(temp_dir)?,
            repositories: SingleFlightCache::default(),
            with_config: Mutex::default(),
            pushes: OwnPushes::default(),
            recent_guard: Mutex::default(),
            paths_by_tag: Mutex::default(),
            emulated: EmulatedSwap::default(),
        })
    }

    fn repository(&self, name: OciRepository) -> Repository<'_> {
        Repository {
            client: &self.client,
            name,
            with_config: &self.with_config,
            pushes: &self.pushes,
        }
    }

    fn catalogs(&self) -> Repository<'_> {
        self.repository(self.location.catalogs().clone())
    }

    /// Records the tag of a new catalog. Otherwise, a rule or a copy that follows at once could miss it.
    async fn add_recent(&self, tag: &str) -> Result<(), Diagnostic> {
        let _guard = self.recent_guard.lock().await;
        let catalogs = self.catalogs();

        let mut recent: Vec<String> = catalogs.read_json(RECENT_TAG).await?;
        recent.insert(0, tag.to_owned());
        recent.truncate(MAX_RECENT);

        let bytes = serde_json::to_vec(&recent).expect("texts make JSON");
        catalogs.push(&catalogs.upload(RECENT_TAG, "recent.json", bytes).await?).await.map(drop)
    }

    async fn catalog_path(&self, tag: String) -> Result<Option<MirrorPath>, Diagnostic> {
        if let Some(path) = self.paths_by_tag.lock().await.get(&tag) {
            return Ok(Some(path.clone()));
        }

        let layer = self.catalogs().layer(&tag).await?;
        let path = layer.and_then(|(layer, _)| MirrorPath::new(layer.name()?));
        if let Some(path) = &path {
            self.paths_by_tag.lock().await.insert(tag, path.clone());
        }

        Ok(path)
    }

    async fn packages(&self, id: &CatalogId) -> Result<Repository<'_>, Diagnostic> {
        let find = || Box::pin(self.find_repository(id));
        let name = self.repositories.get_or_try_init(id.clone(), find).await?;
        Ok(self.repository(name.as_ref().clone()))
    }

    /// The repository for the packages of `id`. One that exists only under its nested name stays there.
    async fn find_repository(&self, id: &CatalogId) -> Result<OciRepository, Diagnostic> {
        let name = tags::package_repository(&self.location, id)?;
        let nested = tags::nested_repository(&self.location, id)?;

        let is_nested =
            nested != name && !self.has_tags(&name).await? && self.has_tags(&nested).await?;
        Ok(if is_nested { nested } else { name })
    }

    /// Whether a repository has tags. Registries refuse names that they do not have or allow.
    async fn has_tags(&self, name: &OciRepository) -> Result<bool, Diagnostic> {
        match self.client.with_writing(false).list_tags(name).await {
            Ok(tags) => Ok(tags.is_some_and(|tags| !tags.is_empty())),
            Err(OciError::Unauthorized(_) | OciError::Rejected { status: 400 | 403, .. }) => {
                Ok(false)
            }
            Err(error) => Err(error.into()),
        }
    }
}

#[async_trait]
impl MirrorRead for OciBackend {
    fn location(&self) -> String {
        self.location.to_string()
    }

    fn display_path(&self, path: &MirrorPath) -> String {
        format!("{}/{path}", self.location)
    }

    async fn read_catalog(&self, id: &CatalogId) -> Result<Option<StoredFile>, Diagnostic> {
        let found = self.catalogs().read(&catalog_tag(id)).await?;
        Ok(found.map(|(bytes, digest)| (bytes, Revision(digest.to_string()))))
    }

    async fn revision(&self, id: &CatalogId) -> Result<Option<Revision>, Diagnostic> {
        let found = self.catalogs().layer(&catalog_tag(id)).await?;
        Ok(found.map(|(_, digest)| Revision(digest.to_string())))
    }

    async fn size(&self, file: &PackageFile) -> Result<Option<u64>, Diagnostic> {
        let tag = package_tag(&file.catalog, &file.path);
        Ok(self.packages(&file.catalog).await?.stored_layer(&tag).await?.map(|layer| layer.size))
    }

    async fn fetch(&self, file: &PackageFile) -> Result<LocalCopy, Diagnostic> {
        let repository = self.packages(&file.catalog).await?;
        let tag = package_tag(&file.catalog, &file.path);
        let Some((layer, _)) = repository.layer(&tag).await? else {
            let hint = "to restore it, run `provender mirror verify --mirror MIRROR --fix`";
            return Err(repository.missing_tag(&tag).hint(hint));
        };

        let download = self.scratch.new_download()?;
        self.client.pull_file(&repository.name, (layer.digest, layer.size), &download.file).await?;
        Ok(download.finish()?)
    }
}

#[async_trait]
impl Storage for OciBackend {
    async fn check(&self) -> Result<(), Diagnostic> {
        self.catalogs().tags().await?;
        Ok(())
    }

    async fn open(&self, file: &PackageFile, range: Range<u64>) -> Result<ByteStream, Diagnostic> {
        let copy = self.fetch(file).await?;
        let (opened, copy) = run_blocking(move || (File::open(&*copy), copy)).await;
        stream_opened(opened, copy, range)
    }

    fn staging_path(&self, path: &MirrorPath) -> ConfinedPath {
        self.scratch.staging_path(path)
    }
}

#[async_trait]
impl MirrorWrite for OciBackend {
    async fn catalog_paths(&self) -> Result<BTreeSet<MirrorPath>, Diagnostic> {
        let mut tags = self.catalogs().tags().await?;
        tags.extend(self.catalogs().read_json::<Vec<String>>(RECENT_TAG).await?);
        tags.retain(|tag| is_catalog_tag(tag));

        let path = |tag: String| self.catalog_path(tag);
        Ok(try_map(tags, path).await?.into_iter().flatten().collect())
    }

    async fn write_document(
        &self,
        id: &CatalogId,
        bytes: Vec<u8>,
        expected: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic> {
        // Upload first, so that only one request follows the comparison.
        let tag = catalog_tag(id);
        let path = id.path();
        let manifest = self.catalogs().upload(&tag, path.as_str(), bytes).await?;
        if expected.is_none() {
            Box::pin(self.add_recent(&tag)).await?;
        }

        let push = async { Ok(Revision(self.catalogs().push(&manifest).await?.to_string())) };
        Box::pin(self.emulated.swap(expected, || self.revision(id), push)).await
    }

    fn owns_strays(&self) -> bool {
        true
    }

    async fn plan(
        &self,
        catalog: &Arc<Catalog>,
        check: &IndexScope,
    ) -> Result<MirrorPlan, Diagnostic> {
        plan::plan(&self.packages(&catalog.id).await?, catalog, check).await
    }

    async fn write_index(
        &self,
        catalog: &Arc<Catalog>,
        plan: &MirrorPlan,
    ) -> Result<(), Diagnostic> {
        plan::write_index(&self.packages(&catalog.id).await?, catalog, plan).await
    }

    async fn put(&self, file: &PackageFile, content: TempFile) -> Result<bool, Diagnostic> {
        let repository = self.packages(&file.catalog).await?;
        let pushed = self.client.push_file(&repository.name, &content, (file.sha256, file.size));
        pushed.await.map_err(|error| repository.error(error))?;
        content.discard();

        repository.push(&package_manifest(file)).await?;
        Ok(true)
    }

    async fn quarantine(&self, id: &CatalogId, path: &MirrorPath) -> Result<String, Diagnostic> {
        let repository = self.packages(id).await?;
        let tag = package_tag(id, path);
        let manifest = repository.manifest(&tag).await?.and_then(|pulled| pulled.manifest);
        let manifest = manifest.ok_or_else(|| repository.missing_tag(&tag))?;

        let new_tag = format!("quarantine_{}", Sha256Digest::compute(&manifest.render()));
        repository.push(&OciManifest { tag: Some(new_tag.clone()), ..manifest }).await?;
        repository.delete(&tag).await?;
        Ok(format!("{}:{new_tag}", repository.name))
    }

    async fn delete(&self, id: &CatalogId, paths: &[MirrorPath]) -> Result<(), Diagnostic> {
        let repository = &self.packages(id).await?;
        let tags: BTreeSet<_> = paths.iter().map(|path| package_tag(id, path)).collect();
        try_map(tags, |tag| async move { repository.delete(&tag).await }).await.map(drop)
    }
}
