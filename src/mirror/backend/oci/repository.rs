//! The requests to one repository of a mirror.

use std::collections::BTreeSet;

use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};

use provender_foundation::address::OciRepository;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::Sha256Digest;
use provender_protocols::oci::{
    ArtifactType, Descriptor, EMPTY_CONFIG, OciClient, OciError, OciManifest, PulledManifest,
};

use crate::backend::MAX_CONCURRENT_REQUESTS;
use crate::catalog::MAX_CATALOG_LEN;

pub(super) struct Repository<'a> {
    pub(super) client: &'a OciClient,
    pub(super) name: OciRepository,
    /// The repositories that are known to have [`EMPTY_CONFIG`].
    pub(super) with_config: &'a tokio::sync::Mutex<BTreeSet<OciRepository>>,
}

impl Repository<'_> {
    pub(super) async fn tags(&self) -> Result<BTreeSet<String>, Diagnostic> {
        Ok(self.client.list_tags(&self.name).await?.into_iter().flatten().collect())
    }

    /// The manifest of a tag; `None` if there is none, or if [`Self::delete`] has emptied it.
    pub(super) async fn manifest(&self, tag: &str) -> Result<Option<PulledManifest>, Diagnostic> {
        let pulled = self.client.pull_manifest(&self.name, tag).await?;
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
        Ok(self.client.has_blob(&self.name, layer.digest).await?.then_some(layer))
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
        let bytes = self.client.pull_bytes(&self.name, layer.digest, max_len).await?;
        Ok(Some((bytes, digest)))
    }

    /// Stores a document with the file name `name`. Returns the digest of its manifest.
    pub(super) async fn write(
        &self,
        tag: &str,
        name: &str,
        bytes: Vec<u8>,
    ) -> Result<Sha256Digest, Diagnostic> {
        let layer = Descriptor::file(name, Sha256Digest::compute(&bytes), bytes.len() as u64);
        let content = vec![layer.with_data(&bytes)];
        self.client.push_bytes(&self.name, bytes).await?;

        self.push(&OciManifest {
            artifact_type: ArtifactType::File,
            content,
            tag: Some(tag.to_owned()),
        })
        .await
    }

    /// Stores a manifest under the tag that it was made for. Returns its digest.
    pub(super) async fn push(&self, manifest: &OciManifest) -> Result<Sha256Digest, Diagnostic> {
        let mut with_config = self.with_config.lock().await;
        if !with_config.contains(&self.name) {
            if !self.client.has_blob(&self.name, Sha256Digest::compute(EMPTY_CONFIG)).await? {
                self.client.push_bytes(&self.name, EMPTY_CONFIG).await?;
            }
            with_config.insert(self.name.clone());
        }
        drop(with_config);

        Ok(self.client.push_manifest(&self.name, manifest.tag.as_deref(), manifest).await?.digest)
    }

    /// Deletes a tag, if it exists. If the registry forbids that, the tag gets an empty manifest.
    pub(super) async fn delete(&self, tag: &str) -> Result<(), Diagnostic> {
        let Some(pulled) = self.manifest(tag).await? else { return Ok(()) };

        match (self.client.delete_manifest(&self.name, pulled.digest).await, pulled.manifest) {
            (Err(OciError::Rejected { .. }), Some(manifest)) => {
                let empty =
                    OciManifest { content: Vec::new(), tag: Some(tag.to_owned()), ..manifest };
                self.push(&empty).await.map(drop)
            }
            (result, _) => Ok(result?),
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
