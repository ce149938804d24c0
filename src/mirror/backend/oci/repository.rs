//! The requests to one repository of a mirror, which allow for a registry that shows a push late.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;

use provender_foundation::address::OciRepository;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::hash::Sha256Digest;
use provender_protocols::oci::{
    ArtifactType, Descriptor, EMPTY_CONFIG, OciClient, OciError, OciManifest, PulledManifest,
};

use crate::backend::MAX_CONCURRENT_REQUESTS;
use crate::backend::oci::tags::{PACKAGE_PREFIX, is_catalog_tag};
use crate::catalog::MAX_CATALOG_LEN;

/// The most parts that GitLab allows in a repository's name, for a project in a top-level group.
const GITLAB_MAX_DEPTH: usize = 4;

const FLAT_TEMPLATE_HINT: &str = "if the registry limits how deeply names are nested, as GitLab does, end the mirror's URL with `/${hostname}.${namespace}.${type}`, and put it in single quotes";

/// How long a registry may still show a tag after it has accepted its deletion.
const DELETION_TIMEOUT: Duration = Duration::from_secs(15);
/// How long a writer waits until the next one can see its work.
const PUSH_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

pub(super) struct Repository<'a> {
    pub(super) client: &'a OciClient,
    pub(super) name: OciRepository,
    /// The repositories that are known to have [`EMPTY_CONFIG`].
    pub(super) with_config: &'a tokio::sync::Mutex<BTreeSet<OciRepository>>,
    pub(super) pushes: &'a OwnPushes,
}

impl Repository<'_> {
    /// The list of tags, which may be minutes old, as in Quay.
    pub(super) async fn tags(&self) -> Result<BTreeSet<String>, Diagnostic> {
        let tags = self.client.list_tags(&self.name).await.map_err(|error| self.error(error))?;
        Ok(tags.into_iter().flatten().collect())
    }

    /// Those of `tags` that exist, and that [`Self::delete`] has not emptied.
    pub(super) async fn with_content(
        &self,
        tags: BTreeSet<String>,
    ) -> Result<Vec<String>, Diagnostic> {
        let find = |tag: String| async move { Ok(self.manifest(&tag).await?.map(|_| tag)) };
        Ok(try_map(tags, find).await?.into_iter().flatten().collect())
    }

    /// The manifest of a tag; `None` if there is none, or if [`Self::delete`] has emptied it.
    pub(super) async fn manifest(&self, tag: &str) -> Result<Option<PulledManifest>, Diagnostic> {
        let mut pulled = self.shown_manifest(tag).await?;

        // A request by digest is always current, so it tells a late tag from a deleted one.
        let shown = pulled.as_ref().map(|pulled| pulled.digest);
        if let Some(own) = self.pushes.pending(&self.tag_id(tag), shown) {
            let own = self.client.pull_manifest_by_digest(&self.name, own).await;
            pulled = own.map_err(|error| self.error(error))?.or(pulled);
        }

        Ok(pulled.filter(has_content))
    }

    /// The manifest that other clients get for a tag.
    async fn shown_manifest(&self, tag: &str) -> Result<Option<PulledManifest>, Diagnostic> {
        self.client.pull_manifest(&self.name, tag).await.map_err(|error| self.error(error))
    }

    /// Waits until other clients get `expected` for a tag; `None` is a missing or emptied tag.
    /// Returns `false` after `timeout`.
    async fn wait_for(
        &self,
        tag: &str,
        expected: Option<Sha256Digest>,
        timeout: Duration,
    ) -> Result<bool, Diagnostic> {
        let deadline = Instant::now() + timeout;
        loop {
            let shown = self.shown_manifest(tag).await?.filter(has_content);
            let is_expected = shown.map(|shown| shown.digest) == expected;
            if is_expected || Instant::now() >= deadline {
                return Ok(is_expected);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    fn tag_id(&self, tag: &str) -> TagId {
        (self.name.clone(), tag.to_owned())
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

    /// A document about our tags. If it is missing or invalid, it counts as empty, and is written again.
    pub(super) async fn read_json<T: DeserializeOwned + Default>(
        &self,
        tag: &str,
    ) -> Result<T, Diagnostic> {
        let (bytes, _) = self.read(tag).await?.unzip();
        Ok(serde_json::from_slice(&bytes.unwrap_or_default()).unwrap_or_default())
    }

    /// Stores a document with the file name `name`. Gives the registry some time to show it, because
    /// the next run does not know our pushes.
    pub(super) async fn write(
        &self,
        tag: &str,
        name: &str,
        bytes: Vec<u8>,
    ) -> Result<(), Diagnostic> {
        let digest = self.push(&self.upload(tag, name, bytes).await?).await?;
        if self.wait_for(tag, Some(digest), PUSH_TIMEOUT).await? {
            self.pushes.forget(&self.tag_id(tag));
        }
        Ok(())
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

    /// Stores a manifest under the tag that it was made for. Returns its digest.
    pub(super) async fn push(&self, manifest: &OciManifest) -> Result<Sha256Digest, Diagnostic> {
        self.push_config().await.map_err(|error| self.error(error))?;

        let pushed = self.client.push_manifest(&self.name, manifest.tag.as_deref(), manifest).await;
        let digest = pushed.map_err(|error| self.error(error))?.digest;
        if let Some(tag) = &manifest.tag {
            self.pushes.record(self.tag_id(tag), digest);
        }
        Ok(digest)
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
    pub(super) fn error(&self, error: OciError) -> Diagnostic {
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

    pub(super) fn missing_tag(&self, tag: &str) -> Diagnostic {
        ErrorKind::NotFound.error(format!("`{}:{tag}` does not exist", self.name))
    }

    /// Deletes a tag, if it exists. If the registry does not do that, the tag gets an empty manifest.
    ///
    /// Fails if other clients may still get the tag's content. Also fails if a version's tag stays
    /// although the registry has accepted its deletion, since `tofu` still selects it.
    pub(super) async fn delete(&self, tag: &str) -> Result<(), Diagnostic> {
        let Some(pulled) = self.manifest(tag).await? else { return Ok(()) };
        self.pushes.forget(&self.tag_id(tag));

        let digest = format!("sha256:{}", pulled.digest);
        let refusal = match self.client.delete_manifest(&self.name, &digest).await {
            Ok(()) if self.manifest(tag).await?.is_none() => return Ok(()),
            Ok(()) => None,
            Err(refusal @ OciError::Rejected { .. }) => Some(Diagnostic::from(refusal)),
            Err(error) => return Err(error.into()),
        };

        // Google's Artifact Registry deletes a manifest only after its tags. Nexus accepts the
        // deletion of a digest, and keeps its tags.
        let is_accepted = self.try_delete(tag).await? || refusal.is_none();
        if is_accepted && self.wait_for(tag, None, DELETION_TIMEOUT).await? {
            return self.try_delete(&digest).await.map(drop);
        }

        let emptied = self.empty(tag, pulled).await.inspect_err(|error| tracing::info!("{error}"));
        if emptied.unwrap_or(false) && (!is_accepted || tag.starts_with(PACKAGE_PREFIX)) {
            return Ok(());
        }

        let error = match refusal {
            Some(refusal) if !is_accepted => refusal,
            _ => ErrorKind::Remote
                .error("the registry has accepted the deletion, but keeps the tag")
                .hint("delete the tag with the registry's own tools, and run the command again"),
        };
        Err(error.context(format!("cannot remove `{}:{tag}`", self.name)))
    }

    /// Replaces the manifest of a tag by one without content. Returns whether the registry shows that.
    async fn empty(&self, tag: &str, old: PulledManifest) -> Result<bool, Diagnostic> {
        let Some(manifest) = old.manifest else { return Ok(false) };

        let empty = OciManifest { content: Vec::new(), tag: Some(tag.to_owned()), ..manifest };
        self.push(&empty).await?;
        self.wait_for(tag, None, DELETION_TIMEOUT).await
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

fn has_content(pulled: &PulledManifest) -> bool {
    pulled.manifest.as_ref().is_none_or(|manifest| !manifest.content.is_empty())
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

/// After this time, a tag that differs from our push was changed by somebody else.
const MAX_LAG: Duration = Duration::from_mins(5);

/// A repository, and one of its tags.
type TagId = (OciRepository, String);

/// For each tag, the pushes that the registry has not shown yet, oldest first.
#[derive(Debug, Default)]
pub(super) struct OwnPushes(Mutex<BTreeMap<TagId, Vec<(Sha256Digest, Instant)>>>);

impl OwnPushes {
    fn record(&self, tag: TagId, digest: Sha256Digest) {
        self.0.lock().entry(tag).or_default().push((digest, Instant::now()));
    }

    fn forget(&self, tag: &TagId) {
        self.0.lock().remove(tag);
    }

    /// The digest of our last push to `tag`, if the registry is behind by showing `shown`.
    fn pending(&self, tag: &TagId, shown: Option<Sha256Digest>) -> Option<Sha256Digest> {
        let mut tags = self.0.lock();
        let pushes = tags.get(tag)?;
        let (last, time) = *pushes.last()?;
        if shown == Some(last) || time.elapsed() > MAX_LAG {
            tags.remove(tag);
            return None;
        }

        // Another writer's catalog must never be overlooked. If it is only an old one, the
        // compare-and-swap repeats until ours shows. All other tags follow from the catalogs.
        let is_foreign = shown.is_some_and(|shown| pushes.iter().all(|(own, _)| *own != shown));
        (!is_foreign || !is_catalog_tag(&tag.1)).then_some(last)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_push_counts_until_the_registry_shows_it_or_another_catalog() {
        let digest = |number| Sha256Digest([number; 32]);

        for (tag, shown, expected) in [
            ("1.0.0", None, Some(2)),
            ("1.0.0", Some(1), Some(2)),
            ("1.0.0", Some(2), None),
            ("1.0.0", Some(9), Some(2)),
            ("catalog_a", None, Some(2)),
            ("catalog_a", Some(1), Some(2)),
            ("catalog_a", Some(9), None),
        ] {
            let id = ("example.com/acme/net".parse().unwrap(), tag.to_owned());
            let pushes = OwnPushes::default();
            pushes.record(id.clone(), digest(1));
            pushes.record(id.clone(), digest(2));

            assert_eq!(pushes.pending(&id, shown.map(digest)), expected.map(digest), "{tag}");

            pushes.pending(&id, Some(digest(2)));
            assert_eq!(pushes.pending(&id, None), None, "a later deletion is real");
        }
    }
}
