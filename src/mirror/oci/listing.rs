//! What is known of the repositories of a mirror, so that a run asks for each manifest only once.
//!
//! Other processes write to the registry, too. The tags are listed anew once this process has changed some of
//! them, because views have to include the packages of others.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures_util::{StreamExt, TryStreamExt, stream};

use crate::address::{OciRepository, ProviderAddr, tag_to_version};
use crate::hash::Sha256Digest;
use crate::mirror::oci::contents::{Contents, RepositoryState};
use crate::mirror::oci::repository::MirrorRepository;
use crate::mirror::oci::tree::{Freshness, MAX_CONCURRENT_REQUESTS, OciTree};
use crate::oci::{OciError, PulledManifest};
use crate::version::Version;

/// For the manifests of all repositories, as far as they are remembered.
const ROOM: u64 = 64 << 20;

/// For those of one repository, with tens of thousands of packages.
const ROOM_OF_ONE: u64 = 128 << 20;

#[derive(Debug, Default)]
pub(super) struct State {
    pub(super) known: RepositoryState,
    /// What that needed when the tags were listed.
    memory: u64,
    pub(super) contents: Option<Arc<Contents>>,
    /// Whether the repository exists, once it has been asked for its tags.
    pub(super) exists: Option<bool>,
    /// The tags that this process has changed since the last list, with the time of the change.
    changed: BTreeMap<String, u64>,
    /// The tags that this process has stored. Some registries list them only after minutes.
    own: BTreeSet<String>,
    /// The tags that others may have changed.
    pub(super) doubted: BTreeSet<String>,
    /// While there are any, nothing of this is forgotten.
    pins: usize,
    /// Counts changes.
    now: u64,
    pub(super) is_outdated: bool,
}

/// What is known of a repository stays known as long as this exists.
pub(super) struct Pin<'t> {
    tree: &'t OciTree,
    dir: PathBuf,
}

impl Drop for Pin<'_> {
    fn drop(&mut self) {
        let mut sections = self.tree.sections();
        sections.entry(self.dir.clone()).or_default().pins -= 1;
        forget_others(&mut sections, &self.dir);
    }
}

/// Forgets what is known of other repositories if all together need too much memory.
fn forget_others(sections: &mut BTreeMap<PathBuf, State>, dir: &Path) {
    if sections.values().map(|state| state.memory).sum::<u64>() > ROOM {
        sections.retain(|it, state| state.pins > 0 || it == dir || *it == Path::new(""));
    }
}

impl OciTree {
    /// Keeps what is known of a section.
    pub(super) fn pin(&self, section: &MirrorRepository) -> Pin<'_> {
        let dir = section.dir();
        let mut sections = self.sections();
        sections.entry(dir.clone()).or_default().pins += 1;
        forget_others(&mut sections, &dir);
        Pin { tree: self, dir }
    }

    /// Lists the tags of a repository, unless they are known, and gets the manifests that are new. The
    /// section has to be [pinned](Self::pin).
    pub(super) async fn list(
        &self,
        section: &MirrorRepository,
        repository: &OciRepository,
        need: Freshness,
    ) -> Result<(), OciError> {
        let dir = section.dir();
        let (asked, doubted) = {
            let mut sections = self.sections();
            let state = sections.entry(dir.clone()).or_default();
            if state.exists.is_some() && (need == Freshness::Any || !state.is_outdated) {
                return Ok(());
            }
            (state.now, std::mem::take(&mut state.doubted))
        };
        let tags = self.registry.list_tags(repository).await?;
        let exists = tags.is_some();
        let mut tags: BTreeSet<String> = tags.unwrap_or_default().into_iter().collect();
        let new: BTreeSet<String> = {
            let mut sections = self.sections();
            let state = sections.entry(dir.clone()).or_default();
            let unlisted: Vec<String> = state.own.difference(&tags).cloned().collect();
            let known = &state.known.tags;
            let is_new = |tag: &&String| !known.contains_key(*tag) || doubted.contains(*tag);
            let new = tags.iter().filter(is_new).cloned();
            new.chain(unlisted).collect()
        };
        tags.retain(|tag| !new.contains(tag));
        let pull = async |tag: &String| self.registry.pull_manifest(repository, tag).await;
        let pulled = Self::pull_all(repository, new, pull).await?;
        tags.extend(pulled.iter().map(|(tag, _)| tag.clone()));
        let untagged = {
            let mut sections = self.sections();
            let state = sections.entry(dir.clone()).or_default();
            state.changed.retain(|_, at| *at > asked);
            let changed = &state.changed;
            state.known.tags.retain(|tag, _| tags.contains(tag) || changed.contains_key(tag));
            let is_ours = |tag: &String| changed.contains_key(tag);
            state.known.tags.extend(pulled.into_iter().filter(|(tag, _)| !is_ours(tag)));
            state.exists = Some(exists || !changed.is_empty());
            state.is_outdated = !changed.is_empty();
            state.contents = None;
            if let MirrorRepository::Provider(addr) = section {
                unknown_images(addr, &state.known)
            } else {
                BTreeSet::new()
            }
        };
        let pull = async |digest: &Sha256Digest| {
            self.registry.pull_manifest_by_digest(repository, *digest).await
        };
        let pulled = Self::pull_all(repository, untagged, pull).await?;
        let mut sections = self.sections();
        let state = sections.entry(dir).or_default();
        state.known.untagged.extend(pulled);
        state.memory = state.known.memory();
        state.contents = None;
        Ok(())
    }

    /// Pulls several manifests at once. Fails if they need too much memory.
    async fn pull_all<N>(
        repository: &OciRepository,
        names: BTreeSet<N>,
        pull: impl AsyncFn(&N) -> Result<Option<PulledManifest>, OciError>,
    ) -> Result<Vec<(N, Arc<PulledManifest>)>, OciError> {
        let (mut pulled, mut taken) = (Vec::new(), 0);
        let pull = async |name: N| Ok::<_, OciError>((pull(&name).await?, name));
        let mut pulls =
            Box::pin(stream::iter(names).map(pull).buffer_unordered(MAX_CONCURRENT_REQUESTS));
        while let Some((found, name)) = pulls.try_next().await? {
            taken += found.as_ref().map_or(0, PulledManifest::memory_size);
            if taken > ROOM_OF_ONE {
                return Err(OciError::too_large(repository));
            }
            pulled.extend(found.map(|found| (name, Arc::new(found))));
        }
        Ok(pulled)
    }

    /// Notes what this process has stored under a tag.
    pub(super) fn record_tag(
        &self,
        section: &MirrorRepository,
        tag: &str,
        stored: Option<PulledManifest>,
    ) {
        let mut sections = self.sections();
        let state = sections.entry(section.dir()).or_default();
        state.now += 1;
        state.changed.insert(tag.to_owned(), state.now);
        state.exists = state.exists.map(|exists| exists || stored.is_some());
        if let Some(stored) = stored {
            state.known.tags.insert(tag.to_owned(), Arc::new(stored));
            state.own.insert(tag.to_owned());
        } else {
            state.known.tags.remove(tag);
            state.own.remove(tag);
        }
        // Another process may write the same index.
        if tag_to_version::<Version>(tag).is_some() {
            state.doubted.insert(tag.to_owned());
        }
        state.is_outdated = true;
        state.contents = None;
    }
}

/// The manifests to which the indexes of a provider lead, as far as they are unknown.
fn unknown_images(addr: &ProviderAddr, known: &RepositoryState) -> BTreeSet<Sha256Digest> {
    let mut unknown = BTreeSet::new();
    for (tag, index) in &known.tags {
        let (Some(version), Some(index)) = (tag_to_version(tag), &index.manifest) else {
            continue;
        };
        let listed = RepositoryState::listed(addr, &version, index);
        let digests = listed.filter(|(id, it)| known.image(id, it.digest).is_none());
        unknown.extend(digests.map(|(_, it)| it.digest));
    }
    unknown
}
