//! The requests to one repository of a mirror.

use std::collections::BTreeSet;

use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};

use provender_foundation::address::OciRepository;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::TempFile;
use provender_foundation::hash::Sha256Digest;
use provender_protocols::oci::{
    ArtifactType, Descriptor, EMPTY_CONFIG, OciClient, OciError, OciManifest, PulledManifest,
};

use crate::backend::MAX_CONCURRENT_REQUESTS;
use crate::catalog::MAX_CATALOG_LEN;
use crate::layout::PackageFile;

/// The most parts that GitLab allows in a repository's name, for a project in a top-level group.
const GITLAB_MAX_DEPTH: usize = 4;

const FLAT_TEMPLATE_HINT: &str = "if the registry limits how deeply names are nested, as GitLab does, end the mirror's URL with `/${hostname}.${namespace}.${type}`, and put it in single quotes";

pub(super) struct Repository<'a> {
    pub(super) client: &'a OciClient,
    pub(super) name: OciRepository,
    /// The repositories that are known to have [`EMPTY_CONFIG`].
    pub(super) with_config: &'a tokio::sync::Mutex<BTreeSet<OciRepository>>,
}

impl Repository<'_> {
    pub(super) async fn tags(&self) -> Result<BTreeSet<String>, Diagnostic> {
        let tags = self.client.list_tags(&self.name).await.map_err(|error| self.error(error))?;
        Ok(tags.into_iter().flatten().collect())
    }

    /// The manifest of a tag; `None` if there is none, or if [`Self::delete`] has emptied it.
    pub(super) async fn manifest(&self, tag: &str) -> Result<Option<PulledManifest>, Diagnostic> {
        let pulled = self.client.pull_manifest(&self.name, tag).await;
        let pulled = pulled.map_err(|error| self.error(error))?;
        Ok(pulled.filter(|pulled| {
            pulled.manifest.as_ref().is_none_or(|manifest| !manifest.content.is_empty())
        }))
    }

    /// The first layer of a tag, and the digest of its manifest.
    pub(super) async fn layer(
        &self,
        tag: &str,
    ) -> Result<Option<(Descriptor, Sha256Digest)>, Diagnostic> {
        let pulled = self.manifest(tag).await?;
        Ok(pulled
            .and_then(|pulled| Some((pulled.manifest?.content.into_iter().next()?, pulled.digest))))
    }

    /// The first layer of a tag, unless the registry has lost its blob.
    pub(super) async fn stored_layer(&self, tag: &str) -> Result<Option<Descriptor>, Diagnostic> {
        let Some((layer, _)) = self.layer(tag).await? else { return Ok(None) };
        let exists = self.client.has_intact_blob(&self.name, layer.digest).await;
        Ok(exists.map_err(|error| self.error(error))?.then_some(layer))
    }

    /// The bytes of a document, and the digest of its manifest.
    pub(super) async fn read(
        &self,
        tag: &str,
    ) -> Result<Option<(Vec<u8>, Sha256Digest)>, Diagnostic> {
        let Some((layer, digest)) = self.layer(tag).await? else { return Ok(None) };
        if let Some(bytes) = layer.data() {
            return Ok(Some((bytes.to_owned(), digest)));
        }

        let max_len = layer.size.min(MAX_CATALOG_LEN);
        let bytes = self.client.pull_bytes(&self.name, layer.digest, max_len).await;
        Ok(Some((bytes.map_err(|error| self.error(error))?, digest)))
    }

    /// Stores a document with the file name `name`. Returns the digest of its manifest.
    pub(super) async fn write(
        &self,
        tag: &str,
        name: &str,
        bytes: Vec<u8>,
    ) -> Result<Sha256Digest, Diagnostic> {
        self.push(&self.upload(tag, name, bytes).await?).await
    }

    /// The first half of [`Self::write`]. Returns the manifest that gives the document its tag.
    pub(super) async fn upload(
        &self,
        tag: &str,
        name: &str,
        bytes: Vec<u8>,
    ) -> Result<OciManifest, Diagnostic> {
        let layer = Descriptor::file(name, Sha256Digest::compute(&bytes), bytes.len() as u64);
        let content = vec![layer.with_data(&bytes)];
        self.client.push_bytes(&self.name, bytes).await.map_err(|error| self.error(error))?;

        Ok(OciManifest { artifact_type: ArtifactType::File, content, tag: Some(tag.to_owned()) })
    }

    /// Uploads the blob of a package, unless the repository has it.
    pub(super) async fn upload_package(
        &self,
        file: &PackageFile,
        content: &TempFile,
    ) -> Result<(), Diagnostic> {
        let pushed = self.client.push_file(&self.name, content, (file.sha256, file.size)).await;
        pushed.map_err(|error| self.error(error))
    }

    /// Stores a manifest under the tag that it was made for. Returns its digest.
    pub(super) async fn push(&self, manifest: &OciManifest) -> Result<Sha256Digest, Diagnostic> {
        self.push_config().await.map_err(|error| self.error(error))?;

        let pushed = self.client.push_manifest(&self.name, manifest.tag.as_deref(), manifest).await;
        Ok(pushed.map_err(|error| self.error(error))?.digest)
    }

    async fn push_config(&self) -> Result<(), OciError> {
        let mut with_config = self.with_config.lock().await;
        if !with_config.contains(&self.name) {
            let digest = Sha256Digest::compute(EMPTY_CONFIG);
            if !self.client.has_intact_blob(&self.name, digest).await? {
                self.client.push_bytes(&self.name, EMPTY_CONFIG).await?;
            }
            with_config.insert(self.name.clone());
        }

        Ok(())
    }

    /// Adds the causes that a registry does not name. GitLab refuses the login for a name that is too
    /// deep. After a full disk, a registry may keep empty files, and fail for their objects until its
    /// operator removes them.
    fn error(&self, error: OciError) -> Diagnostic {
        let is_deep = self.name.name().split('/').count() > GITLAB_MAX_DEPTH;
        if is_deep && matches!(error, OciError::Unauthorized(_)) {
            return Diagnostic::from(error).hint(FLAT_TEMPLATE_HINT);
        }
        if !matches!(error, OciError::Rejected { status: 500, .. }) {
            return error.into();
        }

        let name = &self.name;
        Diagnostic::from(error).context(format!("the registry fails for `{name}`")).hint(format!(
            "if its disk has been full, make room, delete the empty files of `{name}` from its storage, and run the command again"
        ))
    }

    /// Deletes a tag, if it exists. If the registry forbids that, the tag gets an empty manifest.
    pub(super) async fn delete(&self, tag: &str) -> Result<(), Diagnostic> {
        let Some(pulled) = self.manifest(tag).await? else { return Ok(()) };

        let digest = format!("sha256:{}", pulled.digest);
        let refusal = match self.client.delete_manifest(&self.name, &digest).await {
            Err(refusal @ OciError::Rejected { .. }) => refusal,
            result => return Ok(result?),
        };

        // Google's Artifact Registry deletes a manifest only after its tags.
        if self.try_delete(tag).await? && self.manifest(tag).await?.is_none() {
            return self.try_delete(&digest).await.map(drop);
        }

        let Some(manifest) = pulled.manifest else { return Err(refusal.into()) };
        let empty = OciManifest { content: Vec::new(), tag: Some(tag.to_owned()), ..manifest };
        self.push(&empty).await.map(drop).map_err(|error| {
            tracing::info!("{error}");
            Diagnostic::from(refusal).context(format!("cannot remove `{}:{tag}`", self.name))
        })
    }

    /// Whether the registry has accepted the deletion of a tag or digest.
    async fn try_delete(&self, reference: &str) -> Result<bool, Diagnostic> {
        match self.client.delete_manifest(&self.name, reference).await {
            Ok(()) => Ok(true),
            Err(OciError::Rejected { .. }) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }
}

/// Runs `request` for all items, several at once. The results have the order of the items.
pub(super) fn try_map<'a, I, T, F>(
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
