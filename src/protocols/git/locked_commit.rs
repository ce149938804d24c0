//! Selects the locked commit of a ref that has moved since.
//!
//! Branches and tags such as `v1` are expected to move. For the tag of a release or a commit id, the
//! ref decides, so that a moved release fails the comparison with the module lock instead of going
//! unnoticed (promise 4). Only its old commit shows whether `v1.2` is a release, so a trusted lock
//! still gets that commit.

use provender_foundation::address::{GitRef, RefKind, TagKind};
use provender_foundation::hash::CommitId;

use crate::git::client::GitClient;
use crate::git::error::GitError;
use crate::git::refs::{Head, TAG_PREFIX};
use crate::git::repository::{CommitLookup, GitRepository};
use crate::git::source::{CommitScope, GitSource, LockedCommit};

/// Like `--unshallow`, but also valid if the clone already has the whole history.
const WHOLE_HISTORY: &str = "--depth=2147483647";

impl GitClient {
    /// The one of two commits in the repository of `source` that descends from the other. `None` if
    /// neither does, or the repository lacks one.
    ///
    /// Fails if the repository cannot be cloned.
    pub async fn descendant<'c>(
        &self,
        source: &GitSource,
        [one, other]: [&'c CommitId; 2],
    ) -> Result<Option<&'c CommitId>, GitError> {
        let source = GitSource { depth: None, ..source.clone() };
        let mut attempts = self.start_attempts(&source).await?;
        let repository = loop {
            match self.clone_remote(attempts.remote(), &attempts.remote().source).await {
                Ok(repository) => break repository,
                Err(error) => attempts.retry(error).await?,
            }
        };

        if repository.is_ancestor(one, other).await? {
            return Ok(Some(other));
        }
        Ok(repository.is_ancestor(other, one).await?.then_some(one))
    }
}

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

        if locked.id == tip || !self.may_move(source).await? {
            Ok(CommitLookup::Found(tip))
        } else if self.has_locked(source, &locked, &tip).await? {
            Ok(CommitLookup::Found(locked.id))
        } else if source.depth.is_none()
            && source.git_ref().tag_kind(&[]) == TagKind::Release
            && !self.is_branch(source).await?
            && self.has_commit(&locked.id).await?
        {
            // This clone has all tags, so it has shown that a release has moved.
            Ok(CommitLookup::Found(tip))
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
                Ok(()) => return self.has_locked(source, locked, tip).await,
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

        let mut refspecs = vec![tip.to_string()];
        if !self.is_branch(source).await? {
            refspecs.push(format!("+{TAG_PREFIX}*:{TAG_PREFIX}*"));
        }
        self.fetch(&[WHOLE_HISTORY], &refspecs).await?;
        self.has_locked(source, locked, tip).await
    }

    async fn may_move(&self, source: &GitSource) -> Result<bool, GitError> {
        let reference = source.git_ref();
        if source.commit().is_some() {
            return Ok(false);
        }

        // A branch or a tag, such as `20260101`, may have a name that passes for a short commit id.
        let may_be_tag = reference.kind() != RefKind::Commit || self.has_tag(reference).await?;
        Ok((may_be_tag && !reference.is_named_like_release()) || self.is_branch(source).await?)
    }

    /// Whether the ref of `source` is a branch in this clone.
    pub(super) async fn is_branch(&self, source: &GitSource) -> Result<bool, GitError> {
        let reference = source.git_ref();
        if reference.is_default_branch() || self.is_head_alias(reference.name()) {
            return Ok(reference.branch_name().is_some());
        }
        if source.depth.is_some() {
            // `git clone --branch` detaches `HEAD` for a tag.
            return Ok(matches!(self.head, Some(Head::Branch(_))));
        }

        // A tag hides any other branch of the same name.
        let Some(name) = reference.branch_name() else { return Ok(false) };
        let branch = self.first_commit(&[format!("refs/remotes/origin/{name}")], None).await?;
        Ok(branch.is_some() && !self.has_tag(reference).await?)
    }

    async fn has_tag(&self, reference: GitRef<'_>) -> Result<bool, GitError> {
        let Some(name) = reference.tag_name() else { return Ok(false) };
        Ok(self.first_commit(&[format!("{TAG_PREFIX}{name}")], None).await?.is_some())
    }

    /// Whether the repository has the locked commit within its [`CommitScope`]. `tip` is the commit
    /// of the ref of `source`.
    async fn has_locked(
        &self,
        source: &GitSource,
        locked: &LockedCommit,
        tip: &CommitId,
    ) -> Result<bool, GitError> {
        if !self.has_commit(&locked.id).await? {
            return Ok(false);
        }
        if locked.scope == CommitScope::Repository {
            return Ok(true);
        }

        if !self.is_branch(source).await? {
            let tags = self.peeled_tags().await?.tags_at(&locked.id.to_string());
            if source.git_ref().tag_kind(&tags) == TagKind::Release {
                return Ok(false);
            }
            // A moving tag may go from one release branch to the next.
            if tags.iter().any(|tag| GitRef::parse(tag).is_named_like_release()) {
                return Ok(true);
            }
        }
        self.is_ancestor(&locked.id, tip).await
    }

    async fn has_commit(&self, id: &CommitId) -> Result<bool, GitError> {
        Ok(self.peel(id).await?.as_ref() == Some(id))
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
