//! Finds out when tags were made. A listing of refs has no dates, so the tags have to be fetched.

use std::collections::BTreeMap;

use jiff::Timestamp;

use crate::git::client::GitClient;
use crate::git::command::{CommandKind, GitInput};
use crate::git::error::GitError;
use crate::git::refs::{Refs, TAG_PREFIX};
use crate::git::remote::GitRemote;
use crate::git::repository::GitRepository;
use crate::git::source::GitSource;

/// The date of each tag, by its name without `refs/tags/`: its tagger's, or else its commit's. The
/// author of a tag chooses both.
pub type TagDates = BTreeMap<String, Timestamp>;

/// Fetches neither history nor files. A server without filters ignores the second option.
const ONLY_COMMITS: [&str; 2] = ["--depth=1", "--filter=tree:0"];

impl GitClient {
    /// The dates of `tags`, with one fetch for all. `refs` is the listing of `source`. The result
    /// may have further tags, and lacks those that point to no commit.
    ///
    /// Fails like [`Self::list_refs`], and if the server does not send one of the tags.
    pub async fn tag_dates(
        &self,
        source: &GitSource,
        refs: &Refs,
        tags: &[String],
    ) -> Result<TagDates, GitError> {
        let mut attempts = self.start_attempts(source).await?;
        loop {
            match self.fetch_tags(attempts.remote(), refs, tags, &ONLY_COMMITS).await {
                Ok(repository) => return repository.tag_dates().await,
                Err(error) => attempts.retry(error).await?,
            }
        }
    }

    /// Fetches `tags` into a new repository, with `shallow_options` if the server supports them.
    pub(super) async fn fetch_tags(
        &self,
        remote: &GitRemote,
        refs: &Refs,
        tags: &[String],
        shallow_options: &[&str],
    ) -> Result<GitRepository, GitError> {
        let sample = refs.objects().next().map(|(_, object)| object);
        let refspecs: Vec<_> =
            tags.iter().map(|tag| format!("+{TAG_PREFIX}{tag}:{TAG_PREFIX}{tag}")).collect();

        let fetch = async |options| {
            let mut repository = self.create_repository(sample).await?;
            self.prepare(&mut repository.workspace, remote).await?;
            repository.fetch(options, &refspecs).await?;
            Ok::<_, GitError>(repository)
        };

        match fetch(shallow_options).await {
            Err(error) if error.may_be_about_shallow_clone() => {
                tracing::info!("fetching the whole history, since {error}");
                fetch(&[]).await
            }
            fetched => fetched,
        }
    }
}

impl GitRepository {
    /// The dates of all tags.
    ///
    /// Fails if git cannot read the refs.
    pub async fn tag_dates(&self) -> Result<TagDates, GitError> {
        // A very old annotated tag has no tagger. Its commit then supplies the first date.
        let format = "--format=%(refname:lstrip=2) %(creatordate:unix) %(*committerdate:unix)";
        let arguments = ["for-each-ref", format, "refs/tags"];
        let output = self.workspace.git(CommandKind::Local, &arguments, GitInput::Nothing).await?;

        let output = String::from_utf8_lossy(&output);
        let dates = output.lines().filter_map(|line| {
            let mut words = line.split_ascii_whitespace();
            let name = words.next()?;

            // A date beyond the calendar must not pass for an old one.
            let date =
                words.next()?.parse().ok().and_then(|unix| Timestamp::from_second(unix).ok());
            Some((name.to_owned(), date.unwrap_or(Timestamp::MAX)))
        });
        Ok(dates.collect())
    }
}
