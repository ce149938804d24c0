//! Lists the branches and tags of remote repositories, each once in a run.

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::Timestamp;

use provender_foundation::hash::Sha256Digest;
use provender_foundation::secret::Secret;
use provender_foundation::task::SingleFlightCache;

use crate::git::client::GitClient;
use crate::git::command::{CommandKind, GitInput};
use crate::git::error::GitError;
use crate::git::refs::{Refs, TAG_PREFIX};
use crate::git::remote::{GitCredentials, GitRemote};
use crate::git::repository::GitRepository;
use crate::git::source::GitSource;
use crate::http::DownloadPurpose;

/// The refs that a run has listed; `None` for a repository whose listing has failed. Clones share
/// them.
#[derive(Debug, Clone, Default)]
pub struct ListedRefs(Arc<SingleFlightCache<RemoteKey, Option<Arc<Refs>>>>);

/// The cache key of a listing: the repository together with the credentials used. Without the
/// credentials in the key, a third party's source could get private refs that were listed with the
/// user's login (promise 6).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct RemoteKey {
    address: Sha256Digest,
    config: Sha256Digest,
    ssh_key: Option<Sha256Digest>,
    credentials: GitCredentials,
}

impl RemoteKey {
    pub(super) fn new(remote: &GitRemote) -> Self {
        let digest = |secret: &Secret| Sha256Digest::compute(secret.expose().as_bytes());

        Self {
            address: digest(&remote.address),
            config: digest(&remote.config),
            ssh_key: remote.source.ssh_key.as_ref().map(digest),
            credentials: remote.credentials,
        }
    }
}

impl GitClient {
    /// The branches, tags and default branch of the repository of `source`.
    ///
    /// Fails if git cannot run, the source is not allowed, or the repository is unreachable,
    /// missing or denies access.
    pub async fn list_refs(&self, source: &GitSource) -> Result<Arc<Refs>, GitError> {
        self.list_refs_unless(source, |_| true).await
    }

    /// Like [`Self::list_refs`], but asks the server again unless the earlier listing `is_usable`.
    pub async fn list_refs_unless(
        &self,
        source: &GitSource,
        is_usable: impl Fn(&Refs) -> bool + Copy,
    ) -> Result<Arc<Refs>, GitError> {
        let mut attempts = self.start_attempts(source).await?;
        loop {
            match self.find_or_list(attempts.remote(), is_usable).await {
                Ok(refs) => return Ok(refs),
                Err(error) => attempts.retry(error).await?,
            }
        }
    }

    /// One attempt of [`Self::list_refs`].
    pub(super) async fn remote_refs(&self, remote: &GitRemote) -> Result<Arc<Refs>, GitError> {
        self.find_or_list(remote, |_| true).await
    }

    async fn find_or_list(
        &self,
        remote: &GitRemote,
        is_usable: impl Fn(&Refs) -> bool,
    ) -> Result<Arc<Refs>, GitError> {
        let list = || Box::pin(self.run_ls_remote(remote));

        // `serve` bypasses this cache: it runs for weeks, and has its own rules for refreshing
        // refs.
        let purpose = self.http.as_ref().map(|http| http.access_rules().purpose());
        if purpose == Some(DownloadPurpose::MirrorOnRequest) {
            return list().await;
        }

        let key = RemoteKey::new(remote);
        let mut own_result = None;
        let first = async {
            let result = list().await;
            own_result.insert(result).as_ref().ok().cloned()
        };
        let listed = self.listed_refs.0.get_or_init(key, || first).await;

        if let Some(result) = own_result {
            // Also cache the refs under the non-interactive key, which later callers try first.
            if key.credentials == GitCredentials::Interactive {
                let key = RemoteKey { credentials: GitCredentials::User, ..key };
                self.listed_refs.0.replace(key, listed.as_ref().clone());
            }
            return result;
        }
        if let Some(refs) = &*listed
            && is_usable(refs)
        {
            return Ok(Arc::clone(refs));
        }

        // The cached listing has failed or is unusable. Each caller lists again without waiting for
        // the others, or their timeouts would add up.
        let refs = list().await?;
        self.listed_refs.0.replace(key, Some(Arc::clone(&refs)));
        Ok(refs)
    }

    async fn run_ls_remote(&self, remote: &GitRemote) -> Result<Arc<Refs>, GitError> {
        let workspace = self.create_workspace(Some(remote)).await?;
        let mut arguments = vec!["ls-remote", "--symref", "--", workspace.address()];
        arguments.extend(["HEAD", "refs/heads/*", "refs/tags/*"]);

        let output = workspace.git(CommandKind::Remote, &arguments, GitInput::Nothing).await?;
        Ok(Arc::new(Refs::parse(&String::from_utf8_lossy(&output))))
    }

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

/// The date of each tag, by its name without `refs/tags/`: its tagger's, or else its commit's. The
/// author of a tag chooses both.
pub type TagDates = BTreeMap<String, Timestamp>;

/// Fetches neither history nor files. A server without filters ignores the second option.
const ONLY_COMMITS: [&str; 2] = ["--depth=1", "--filter=tree:0"];

impl GitRepository {
    /// The dates of all tags.
    ///
    /// Fails if git cannot read the refs.
    pub async fn tag_dates(&self) -> Result<TagDates, GitError> {
        // A very old annotated tag has no tagger. Its commit then supplies the first date.
        let format = "--format=%(refname:lstrip=2) %(creatordate:unix) %(*committerdate:unix)";
        let arguments = ["for-each-ref", format, "refs/tags"];
        let output = self.workspace.local(&arguments).await?;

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
