//! Selects the locked commit of a branch that has moved since.
//!
//! Only branches are expected to move. For a tag or a commit id, the ref decides, so that a moved
//! tag fails the comparison with the module lock instead of going unnoticed (promise 4).

use provender_foundation::hash::CommitId;

use crate::git::error::GitError;
use crate::git::refs::{BRANCH_PREFIX, DEFAULT_BRANCH_ALIASES, Head, TAG_PREFIX};
use crate::git::repository::{CommitLookup, GitRepository};
use crate::git::source::{CommitScope, GitSource, LockedCommit};

/// Where a clone has the branches of its origin.
const CLONED_BRANCH_PREFIX: &str = "refs/remotes/origin/";

/// The prefixes with which a `ref` can name a branch (`gitrevisions(7)`).
const BRANCH_SPELLINGS: [&str; 6] =
    ["", "origin/", "remotes/origin/", CLONED_BRANCH_PREFIX, "heads/", BRANCH_PREFIX];

/// Like `--unshallow`, but also valid if the clone already has the whole history.
const WHOLE_HISTORY: &str = "--depth=2147483647";

impl GitRepository {
    /// Looks for the commit to check out for `source`. Makes no requests.
    ///
    /// Fails if git cannot read the repository. A missing ref or commit is not an error.
    pub async fn look_up(&self, source: &GitSource) -> Result<CommitLookup, GitError> {
        let Some(tip) = self.find_commit(source).await? else {
            return Ok(CommitLookup::NoSuchRef);
        };
        let Some(locked) = source.locked.clone() else {
            return Ok(CommitLookup::Found(tip));
        };

        if locked.id == tip || !self.is_branch(source, &tip).await? {
            Ok(CommitLookup::Found(tip))
        } else if self.has_locked(&locked, &tip).await? {
            Ok(CommitLookup::Found(locked.id))
        } else {
            Ok(CommitLookup::MissingLocked { tip, locked })
        }
    }

    /// Fetches a locked commit that the clone of `source` lacks. Returns whether it is there now.
    pub(super) async fn fetch_locked(
        &self,
        source: &GitSource,
        locked: &LockedCommit,
        tip: &CommitId,
    ) -> Result<bool, GitError> {
        let is_shallow = source.depth.is_some();

        if locked.scope == CommitScope::Repository {
            let options: &[&str] = if is_shallow { &["--depth=1"] } else { &[] };
            match self.fetch(options, &[locked.id.to_string()]).await {
                Ok(()) => return self.has_locked(locked, tip).await,
                // A complete clone has no more history to fetch as a fallback, so return the error
                // for the caller to retry.
                Err(error) if error.is_transient() && !is_shallow => return Err(error),
                // A server may refuse any commit that is not the tip of a ref.
                Err(error @ GitError::Failed { .. }) => {
                    tracing::info!("cannot fetch the locked commit by its id: {error}");
                    self.check_indexes().await?;
                }
                Err(error) => return Err(error),
            }
        }

        if !is_shallow {
            return Ok(false);
        }

        self.fetch(&[WHOLE_HISTORY], &[tip.to_string()]).await?;
        self.has_locked(locked, tip).await
    }

    /// Whether the ref of `source`, which leads to `tip`, is a branch or the default branch.
    async fn is_branch(&self, source: &GitSource, tip: &CommitId) -> Result<bool, GitError> {
        let Some(name) = source.reference.as_deref() else {
            return Ok(true);
        };
        if source.commit().is_some() {
            return Ok(false);
        }
        if source.depth.is_some() {
            // `git clone --branch` detaches `HEAD` for a tag.
            return Ok(matches!(self.head, Some(Head::Branch(_))));
        }
        if self.is_head_alias(name) {
            return Ok(true);
        }

        // A tag hides any other branch of the same name.
        if self.first_commit(&[format!("{TAG_PREFIX}{name}")], None).await?.is_some() {
            return Ok(false);
        }
        if DEFAULT_BRANCH_ALIASES.contains(&name) {
            return Ok(true);
        }

        let branches = BRANCH_SPELLINGS.iter().filter_map(|prefix| name.strip_prefix(prefix));
        let refs: Vec<_> =
            branches.map(|branch| format!("{CLONED_BRANCH_PREFIX}{branch}")).collect();
        Ok(self.first_commit(&refs, None).await?.as_ref() == Some(tip))
    }

    /// Whether the repository has the locked commit. With [`CommitScope::Branch`], the commit must
    /// also be an ancestor of `tip`.
    async fn has_locked(&self, locked: &LockedCommit, tip: &CommitId) -> Result<bool, GitError> {
        let found = self.first_commit(&[locked.id.to_string()], Some(&locked.id)).await?;
        if found.as_ref() != Some(&locked.id) {
            return Ok(false);
        }

        match locked.scope {
            CommitScope::Repository => Ok(true),
            CommitScope::Branch => self.is_ancestor(&locked.id, tip).await,
        }
    }

    async fn is_ancestor(&self, commit: &CommitId, tip: &CommitId) -> Result<bool, GitError> {
        let arguments = ["merge-base", "--is-ancestor", &commit.to_string(), &tip.to_string()];
        match self.workspace.local(&arguments).await {
            Ok(_) => Ok(true),
            Err(GitError::Failed { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }
}
