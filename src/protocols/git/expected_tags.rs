//! Fetches many tags of a repository at once, for a caller that needs several of them.
//!
//! Their files are mostly the same, so that is much less work than a clone for each.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;

use provender_foundation::fs;
use provender_foundation::hash::CommitId;
use provender_foundation::task::{SingleFlightCache, run_blocking};

use crate::git::client::GitClient;
use crate::git::error::GitError;
use crate::git::listing::RemoteKey;
use crate::git::local_repository::{ALTERNATES_FILE, write_unsynced};
use crate::git::refs::{Refs, TAG_PREFIX};
use crate::git::remote::GitRemote;
use crate::git::repository::GitRepository;
use crate::git::source::GitSource;
use crate::git::user_config::quote;

/// The size limit for the settings that `git init` writes.
const MAX_CONFIG_LEN: u64 = 64 << 10;

/// The tags that a run may check out, by the URL of their repository. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct ExpectedTags(Arc<Mutex<BTreeMap<String, Vec<Arc<TagBatch>>>>>);

/// Tags that are fetched together.
#[derive(Debug)]
struct TagBatch {
    /// Names of tags, or ids of commits. Those that lead to no tag are left out of the fetch.
    tags: Vec<String>,
    /// The repository, and the commits that it has; `None` if the fetch has failed.
    fetched: SingleFlightCache<RemoteKey, Option<(GitRepository, Vec<CommitId>)>>,
}

impl TagBatch {
    /// The names of those tags that exist.
    fn listed_tags(&self, refs: &Refs) -> Vec<String> {
        let find = |name: &String| match name.parse::<CommitId>() {
            Ok(commit) => refs.tags_at(&commit.to_string()).pop(),
            Err(_) => refs.tag_commit(&format!("{TAG_PREFIX}{name}")).map(|_| name.clone()),
        };
        let tags: BTreeSet<_> = self.tags.iter().filter_map(find).collect();
        tags.into_iter().collect()
    }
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
        if batches.is_empty() {
            return Ok(None);
        }

        let refs = self.remote_refs(remote).await?;
        let Some(commit) = source.commit().or_else(|| refs.resolve(source)) else {
            return Ok(None);
        };
        if source.locked.as_ref().is_some_and(|locked| locked.id != commit) {
            return Ok(None);
        }

        let is_at_commit = |tag: &String| refs.tag_commit(tag).as_ref() == Some(&commit);
        let mut listed = batches.iter().map(|batch| (batch, batch.listed_tags(&refs)));
        let Some((batch, tags)) = listed.find(|(_, tags)| tags.iter().any(is_at_commit)) else {
            return Ok(None);
        };

        // One tag can fail the whole fetch, so the caller then clones each tag by itself.
        let fetch = || async {
            let fetched = self.fetch_commits(remote, &refs, &tags).await;
            fetched.inspect_err(|error| tracing::info!("cannot fetch several tags: {error}")).ok()
        };

        // The tag may have moved since it was listed.
        match &*batch.fetched.get_or_init(RemoteKey::new(remote), fetch).await {
            Some((shared, commits)) if commits.contains(&commit) => {
                Ok(Some((self.borrow_objects(remote, shared).await?, commit)))
            }
            Some(_) | None => Ok(None),
        }
    }

    async fn fetch_commits(
        &self,
        remote: &GitRemote,
        refs: &Refs,
        tags: &[String],
    ) -> Result<(GitRepository, Vec<CommitId>), GitError> {
        let repository = self.fetch_tags(remote, refs, tags, &["--depth=1"]).await?;
        let names: Vec<_> = tags.iter().map(|tag| format!("{TAG_PREFIX}{tag}")).collect();
        let commits = repository.commits(&names, None).await?;
        Ok((repository, commits))
    }

    /// A new repository that reads the objects of `shared`. Each checkout needs its own index and
    /// its own settings for git-lfs.
    async fn borrow_objects(
        &self,
        remote: &GitRemote,
        shared: &GitRepository,
    ) -> Result<GitRepository, GitError> {
        // As in a clone, git-lfs finds its server by this remote.
        let origin = format!("[remote \"origin\"]\n\turl = {}\n", quote(remote.address.expose()));
        let workspace = self.create_workspace(Some(&remote.clone().with_config(&origin))).await?;
        let from = shared.workspace.git_dir();
        let to = workspace.git_dir();

        run_blocking(move || {
            // `git init` has recorded in the settings what the file system supports.
            let read = |name| fs::read_capped(from.join(name).unchecked(), MAX_CONFIG_LEN);
            let objects = from.join("objects").unchecked().as_os_str().as_encoded_bytes().to_vec();

            fs::create_dir_all(&to.join("refs"))?;
            write_unsynced(&to.join("HEAD"), read("HEAD")?)?;
            write_unsynced(&to.join("config"), read("config")?)?;
            write_unsynced(&to.join(ALTERNATES_FILE), objects)
        })
        .await?;
        Ok(GitRepository { workspace, head: None })
    }
}
