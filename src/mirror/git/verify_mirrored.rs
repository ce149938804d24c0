//! Finds damage in a mirrored repository, and rewrites files that can be derived from its contents.

use std::path::PathBuf;

use crate::git::{GitClient, GitError, GitRepository, Refs};
use crate::mirror::git::served::ServedRepository;

/// A problem in a mirrored repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RepositoryFinding {
    /// An object is missing or has the wrong hash. Contains the output of git.
    Damaged(String),
    /// A file is missing, but can be written again.
    Missing(PathBuf),
    /// A file differs from what would be written.
    Changed(PathBuf),
    /// A file or directory does not belong there.
    Stray(PathBuf),
}

impl GitClient {
    /// Checks the mirrored repository `served`: its files against its branches, tags and objects, and
    /// that all objects exist. With `every_object`, also verifies each object. Makes no requests.
    pub async fn verify_mirrored(
        &self,
        served: &ServedRepository,
        every_object: bool,
    ) -> Result<Vec<RepositoryFinding>, GitError> {
        let opened = async {
            let (repository, refs) = self.open_served(served).await?;
            repository.check(every_object).await?;
            served.compare(&repository, &refs).await
        };
        let found = match opened.await {
            Ok(found) => found,
            Err(GitError::Failed { stderr: words, .. }) => {
                return Ok(vec![RepositoryFinding::Damaged(words)]);
            }
            Err(error) => return Err(error),
        };
        let missing = found.missing.into_iter().map(RepositoryFinding::Missing);
        let changed = found.changed.into_iter().map(RepositoryFinding::Changed);
        let strays = found.strays.into_iter().map(RepositoryFinding::Stray);
        Ok(missing.chain(changed).chain(strays).collect())
    }

    /// Rewrites all files of the mirrored repository `served` that can be derived from its packs,
    /// branches and tags.
    pub async fn regenerate(&self, served: &ServedRepository) -> Result<(), GitError> {
        loop {
            let old = served.files().await?;
            let (repository, refs) = self.open_served(served).await?;
            if served.write(&repository, &refs, Some(&refs), &old).await? {
                return Ok(());
            }
        }
    }

    async fn open_served(
        &self,
        served: &ServedRepository,
    ) -> Result<(GitRepository, Refs), GitError> {
        let refs = served.refs().await?.unwrap_or_default();
        let repository = served.open(self, &refs).await?;
        Ok((repository, refs))
    }
}
