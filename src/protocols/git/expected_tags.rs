//! Fetches many tags of a repository at once, for a caller that tries one after another.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use provender_foundation::fs::{self, Durability};
use provender_foundation::hash::CommitId;
use provender_foundation::task::SingleFlightCache;

use crate::git::client::GitClient;
use crate::git::error::GitError;
use crate::git::listing::RemoteKey;
use crate::git::local_repository::ALTERNATES_FILE;
use crate::git::remote::GitRemote;
use crate::git::repository::GitRepository;
use crate::git::source::GitSource;
use crate::git::user_config::quote;

/// The tags that a run may check out, by the URL of their repository. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct ExpectedTags(Arc<Mutex<BTreeMap<String, Vec<Arc<TagBatch>>>>>);

/// Tags that are fetched together.
#[derive(Debug)]
struct TagBatch {
    tags: Vec<String>,
    /// The repository with their commits; `None` if the fetch has failed.
    fetched: SingleFlightCache<RemoteKey, Option<GitRepository>>,
}

impl ExpectedTags {
    /// Announces `tags` in the repository of `source`. The first checkout of one of them fetches all
    /// that were not announced before.
    pub fn add(&self, source: &GitSource, mut tags: Vec<String>) {
        let mut by_url = self.0.lock();
        let batches = by_url.entry(source.url.clone()).or_default();

        tags.retain(|tag| batches.iter().all(|batch| !batch.tags.contains(tag)));
        if !tags.is_empty() {
            batches.push(Arc::new(TagBatch { tags, fetched: SingleFlightCache::default() }));
        }
    }
}

impl GitClient {
    /// A repository with the commit of `source`, if that is the commit of an expected tag.
    pub(super) async fn clone_expected(
        &self,
        remote: &GitRemote,
        source: &GitSource,
    ) -> Result<Option<(GitRepository, CommitId)>, GitError> {
        let batches = self.expected_tags.0.lock().get(&source.url).cloned().unwrap_or_default();
        if batches.is_empty() || source.locked.is_some() {
            return Ok(None);
        }

        let refs = self.remote_refs(remote).await?;
        let Some(commit) = source.commit().or_else(|| refs.resolve(source)) else {
            return Ok(None);
        };
        let is_at_commit = |tag: &String| refs.tag_commit(tag).as_ref() == Some(&commit);
        let Some(batch) = batches.iter().find(|batch| batch.tags.iter().any(is_at_commit)) else {
            return Ok(None);
        };

        // One tag can fail the whole fetch, so the caller then clones each tag by itself.
        let fetch = || async {
            let fetched = self.fetch_tags(remote, &refs, &batch.tags, &["--depth=1"]).await;
            fetched.inspect_err(|error| tracing::info!("cannot fetch several tags: {error}")).ok()
        };
        let fetched = batch.fetched.get_or_init(RemoteKey::new(remote), fetch).await;
        let Some(shared) = &*fetched else { return Ok(None) };

        // The tag may have moved since it was listed.
        if shared.first_commit(&[commit.to_string()], Some(&commit)).await?.is_none() {
            return Ok(None);
        }

        Ok(Some((self.borrow_objects(remote, shared, &commit).await?, commit)))
    }

    /// A new repository that reads the objects of `shared`. Each checkout needs its own index and
    /// its own settings for git-lfs.
    async fn borrow_objects(
        &self,
        remote: &GitRemote,
        shared: &GitRepository,
        commit: &CommitId,
    ) -> Result<GitRepository, GitError> {
        let mut repository = self.create_repository(Some(commit)).await?;
        let workspace = &mut repository.workspace;

        // As in a clone, git-lfs finds its server by this remote.
        let origin = format!("[remote \"origin\"]\n\turl = {}\n", quote(remote.address.expose()));
        self.prepare(workspace, &remote.clone().with_config(&origin)).await?;

        let objects = shared.workspace.git_dir().join("objects");
        fs::write_atomically(
            &workspace.git_dir().join(ALTERNATES_FILE),
            objects.unchecked().as_os_str().as_encoded_bytes(),
            Durability::Unsynced,
        )?;

        Ok(repository)
    }
}
