//! Makes a shallow clone of the requested commit, if that gives the same files as a complete clone.
//!
//! A module's history is often ten times as large as its files. Whenever a name could mean
//! something else in a complete clone, this module gives up, and `repository` makes a complete
//! clone.

use provender_foundation::address::commit_prefix;
use provender_foundation::hash::CommitId;

use crate::git::checkout::CheckoutJob;
use crate::git::client::GitClient;
use crate::git::error::GitError;
use crate::git::refs::{Head, TAG_PREFIX, is_branch_or_tag};
use crate::git::remote::{GitCredentials, GitRemote};
use crate::git::repository::{CommitLookup, GitRepository};
use crate::git::source::GitSource;

/// A `ref` whose first segment is one of these names has a special meaning in a clone, so it may
/// not be a plain branch or tag (`gitrevisions(7)`).
const RESERVED_NAMES: [&str; 7] = ["HEAD", "@", "origin", "refs", "heads", "tags", "remotes"];

/// The kind of revision that a source's `ref` names, judged from its text alone.
#[derive(Debug, PartialEq, Eq)]
enum RequestedRef<'s> {
    DefaultBranch,
    Tag(&'s str),
    TagOrBranch(&'s str),
    Commit(CommitId),
}

impl<'s> RequestedRef<'s> {
    /// Classifies the `ref` of `source`. `None` if only a complete clone can resolve it, such as
    /// `origin/main` or `v1~2`.
    fn from_source(source: &'s GitSource) -> Option<Self> {
        if let Some(commit) = source.commit() {
            return Some(Self::Commit(commit));
        }
        let Some(reference) = source.reference.as_deref() else {
            return Some(Self::DefaultBranch);
        };

        let tag = reference.strip_prefix(TAG_PREFIX);
        let name = tag.unwrap_or(reference);
        let is_reserved = name.split('/').next().is_some_and(|part| RESERVED_NAMES.contains(&part));

        (!is_reserved && is_branch_or_tag(&format!("{TAG_PREFIX}{name}")))
            .then(|| tag.map_or(Self::TagOrBranch(name), Self::Tag))
    }
}

impl GitClient {
    /// Makes a shallow clone with only the commit of `job`. `None` if finding the commit takes the
    /// whole history, or if the server does not support shallow clones.
    pub(super) async fn clone_one_commit(
        &self,
        remote: &GitRemote,
        job: &CheckoutJob,
    ) -> Result<Option<(GitRepository, CommitId)>, GitError> {
        // Skip this shortcut if the source has its own `depth`, which resolves refs differently, or
        // if each extra request could prompt for a password.
        let has_depth = job.source.depth.is_some() && job.source.commit().is_none();
        if has_depth || remote.credentials == GitCredentials::Interactive {
            return Ok(None);
        }
        let Some(requested) = RequestedRef::from_source(&job.source) else { return Ok(None) };

        match self.clone_requested(remote, job, requested).await {
            Err(error) if error.may_be_about_shallow_clone() => {
                tracing::info!("fetching the whole history, since {error}");
                Ok(None)
            }
            cloned => cloned,
        }
    }

    async fn clone_requested(
        &self,
        remote: &GitRemote,
        job: &CheckoutJob,
        requested: RequestedRef<'_>,
    ) -> Result<Option<(GitRepository, CommitId)>, GitError> {
        let reference = match &requested {
            RequestedRef::DefaultBranch => None,
            RequestedRef::Tag(name) | RequestedRef::TagOrBranch(name) => Some((*name).to_owned()),
            // Clone the commit through a branch or tag. Fetching by id would also accept a commit
            // of a fork, which a complete clone would not have.
            RequestedRef::Commit(commit) => {
                let refs = self.remote_refs(remote).await?;
                let Some(name) = refs.name_of(commit) else { return Ok(None) };
                Some(name.to_owned())
            }
        };

        let source = GitSource { reference, depth: Some(1), ..job.source.clone() };
        let repository = self.clone_remote(remote, &source).await?;

        // `git clone --branch` prefers a branch to a tag, and detaches `HEAD` for a tag.
        let is_branch = matches!(repository.head, Some(Head::Branch(_)));
        let is_meant = match &requested {
            RequestedRef::Tag(_) => !is_branch,
            RequestedRef::TagOrBranch(name) if is_branch => {
                !self.may_be_hidden(remote, name).await?
            }
            RequestedRef::DefaultBranch
            | RequestedRef::TagOrBranch(_)
            | RequestedRef::Commit(_) => true,
        };
        if !is_meant {
            return Ok(None);
        }

        // A release that has left its locked commit needs no history: the module lock rejects it anyway.
        let expected = job.source.commit();
        let commit = match repository.look_up(&source).await? {
            CommitLookup::Found(commit) => commit,
            CommitLookup::MissingLocked { tip, locked }
                if repository.fetch_locked(&source, &locked, &tip).await? =>
            {
                locked.id
            }
            CommitLookup::MissingLocked { .. } | CommitLookup::NoSuchRef => return Ok(None),
        };
        Ok(expected.is_none_or(|expected| expected == commit).then_some((repository, commit)))
    }

    /// Whether `git checkout` may resolve the name `branch` to a tag or a commit instead of the
    /// branch.
    async fn may_be_hidden(&self, remote: &GitRemote, branch: &str) -> Result<bool, GitError> {
        if commit_prefix(branch).is_some() {
            return Ok(true);
        }

        let tag = format!("{TAG_PREFIX}{branch}");
        let refs = self.remote_refs(remote).await?;
        Ok(refs.tag_commit(&tag).is_some())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_plain_names_are_fetched_alone() {
        for (reference, expected) in [
            ("v1.0.0", Some(RequestedRef::TagOrBranch("v1.0.0"))),
            ("feature/origin", Some(RequestedRef::TagOrBranch("feature/origin"))),
            ("refs/tags/v1", Some(RequestedRef::Tag("v1"))),
            ("tags/v1", None),
            ("refs/heads/main", None),
            ("origin/main", None),
            ("HEAD", None),
            ("v1~2", None),
        ] {
            let source =
                GitSource::parse(&format!("https://example.com/a.git?ref={reference}")).unwrap();
            assert_eq!(RequestedRef::from_source(&source), expected, "{reference}");
        }

        let names = ["cafe", "v1-2-gcafe", "main", "add"];
        assert_eq!(names.map(|name| commit_prefix(name).is_some()), [true, true, false, false]);
    }
}
