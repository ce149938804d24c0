//! Clones a repository into a private workspace, and resolves refs to commits in it.

use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::fs;
use provender_foundation::hash::CommitId;
use provender_foundation::task::run_blocking;

use crate::git::access::FetchAttempts;
use crate::git::checkout::CheckoutJob;
use crate::git::client::GitClient;
use crate::git::command::{CommandKind, GitInput};
use crate::git::error::{GitError, NO_REF_HINT};
use crate::git::local_repository::pack_names;
use crate::git::refs::{Head, parse_head};
use crate::git::remote::GitRemote;
use crate::git::source::{GitSource, LockedCommit};
use crate::git::workspace::GitWorkspace;

/// The maximum size of the file `HEAD`.
const MAX_HEAD_LEN: u64 = 64 << 10;

/// A private clone without a working tree. It is deleted when dropped.
#[derive(Debug)]
pub struct GitRepository {
    pub workspace: GitWorkspace,
    /// The default branch or commit.
    pub(crate) head: Option<Head>,
}

/// The commit to check out for a source.
#[derive(Debug)]
pub enum CommitLookup {
    /// The locked commit of a branch, or else the commit of the ref.
    Found(CommitId),
    /// The ref is a branch at `tip`, but the locked commit is missing from the repository, or is
    /// not in the branch's history although its scope requires that.
    MissingLocked {
        tip: CommitId,
        locked: LockedCommit,
    },
    NoSuchRef,
}

impl GitClient {
    /// Clones the repository of a job and finds its commit.
    pub(crate) async fn clone_for_job(
        &self,
        job: &CheckoutJob,
    ) -> Result<(GitRepository, CommitId), GitError> {
        let mut attempts = self.start_attempts(&job.source).await?;
        loop {
            let cloned = async {
                let (mut repository, commit) = self.clone_commit(&attempts, job).await?;
                self.enable_lfs(&mut repository.workspace, &commit).await?;
                Ok((repository, commit))
            };
            match cloned.await {
                Ok(cloned) => return Ok(cloned),
                Err(error) => attempts.retry(error).await?,
            }
        }
    }

    async fn clone_commit(
        &self,
        attempts: &FetchAttempts<'_>,
        job: &CheckoutJob,
    ) -> Result<(GitRepository, CommitId), GitError> {
        let remote = attempts.remote();
        if let Some(cloned) = Box::pin(self.clone_expected(remote, &job.source)).await? {
            return Ok(cloned);
        }

        // The last retry makes a complete clone, because a server without shallow clones may
        // respond to each one with a server error.
        if !attempts.is_last_retry()
            && let Some(cloned) = self.clone_one_commit(remote, job).await?
        {
            return Ok(cloned);
        }

        let repository = self.clone_remote(remote, &remote.source).await?;
        let commit = repository.resolve_commit(job).await?;
        Ok((repository, commit))
    }

    /// Clones from `remote`, with the ref and the depth of `source`.
    pub(super) async fn clone_remote(
        &self,
        remote: &GitRemote,
        source: &GitSource,
    ) -> Result<GitRepository, GitError> {
        let workspace = self.create_workspace(Some(remote)).await?;

        let mut arguments = vec!["clone", "--progress", "--no-checkout"];
        arguments.extend(["--template=", "--origin=origin", "--no-local"]);

        let depth = if source.commit().is_none() { source.depth } else { None };
        let depth = depth.map(|depth| format!("--depth={depth}"));
        let branch = if depth.is_some() { source.reference.as_ref() } else { None };
        // As one argument with its option, a ref cannot be mistaken for an option.
        let branch = branch.map(|name| format!("--branch={name}"));
        arguments.extend(depth.iter().flat_map(|depth| [depth, "--no-tags"]));
        arguments.extend(branch.as_deref());

        let dir = workspace.clone_dir();
        let dir = dir.unchecked().to_string_lossy();
        arguments.extend(["--", workspace.address(), &dir]);

        match workspace.git(CommandKind::Remote, &arguments, GitInput::Nothing).await {
            Err(error)
                if remote.source.depth.is_some() && branch.is_some() && error.is_missing_ref() =>
            {
                return Err(not_a_branch_or_tag_error(source));
            }
            cloned => cloned?,
        };

        let head = fs::read_capped(workspace.git_dir().join("HEAD").unchecked(), MAX_HEAD_LEN)?;
        let head = parse_head(require_utf8(&head)?);
        let repository = GitRepository { workspace, head };
        repository.check_indexes().await?;
        Ok(repository)
    }

    /// The current commit of the source; `None` if only a clone can resolve it, as for short
    /// commits.
    ///
    /// Fails if git cannot run, the source is not allowed, or the repository is unreachable,
    /// missing or denies access.
    pub async fn current_commit(&self, source: &GitSource) -> Result<Option<CommitId>, GitError> {
        let mut attempts = self.start_attempts(source).await?;
        loop {
            match self.remote_refs(attempts.remote()).await {
                Ok(refs) => return Ok(refs.resolve(source)),
                Err(error) if error.is_redirect() => attempts.retry(error).await?,
                Err(error) if error.lacks_login() && attempts.remote().defers_askpass => {
                    attempts.retry(error).await?;
                }
                // The clone that follows retries after other failures.
                Err(error) => return Err(error),
            }
        }
    }
}

fn not_a_branch_or_tag_error(source: &GitSource) -> GitError {
    let reference = source.reference.as_deref().unwrap_or_default();
    let error = format!("the repository has no branch or tag `{reference}`");
    let hint = "with `depth`, `ref` must be a branch or tag; remove `depth` to use a commit id";
    ErrorKind::NotFound.error(error).hint(hint).into()
}

/// Fails unless `text` is UTF-8. Git compares names by their bytes, so a lossy conversion could
/// make different names equal.
pub(crate) fn require_utf8(text: &[u8]) -> Result<&str, GitError> {
    let reason = "the name of its default branch or of a submodule is not UTF-8";
    str::from_utf8(text).map_err(|_| GitError::bad_source(reason))
}

fn bad_index_error() -> GitError {
    let error = "the server sent a pack that does not match its index";
    let hint = "ask the owner of the server to run `git fsck`";
    ErrorKind::Verification.error(error).hint(hint).into()
}

impl GitRepository {
    /// Finds the commit of a job by the rules of `git checkout`, except that a full commit never
    /// means a branch or tag with that name. As in git, a submodule's commit is fetched if no
    /// branch or tag leads to it.
    ///
    /// A locked branch resolves to its locked commit. If that commit is not available, the branch
    /// resolves to its tip, which the module lock then rejects.
    pub(crate) async fn resolve_commit(&self, job: &CheckoutJob) -> Result<CommitId, GitError> {
        let source = &job.source;

        match (self.look_up(source).await?, source.commit()) {
            (CommitLookup::Found(commit), _) => Ok(commit),
            (CommitLookup::MissingLocked { tip, locked }, _) => {
                let is_fetched = self.fetch_locked(source, &locked, &tip).await?;
                Ok(if is_fetched { locked.id } else { tip })
            }
            (CommitLookup::NoSuchRef, Some(commit)) if job.is_submodule() => {
                self.fetch(&[], &[commit.to_string()]).await?;
                self.find_commit(source).await?.ok_or_else(|| no_such_ref_error(source))
            }
            (CommitLookup::NoSuchRef, _) => Err(no_such_ref_error(source)),
        }
    }

    /// The commit that the ref of `source` leads to, if it exists.
    pub(super) async fn find_commit(
        &self,
        source: &GitSource,
    ) -> Result<Option<CommitId>, GitError> {
        self.first_commit(&self.candidate_refs(source), source.commit().as_ref()).await
    }

    /// The commit of the first name in `names` that resolves to a commit. If `id` is given, the
    /// object must have that id: in a repository with ids of another length, the same text can be
    /// the name of a branch or tag.
    pub(super) async fn first_commit(
        &self,
        names: &[String],
        id: Option<&CommitId>,
    ) -> Result<Option<CommitId>, GitError> {
        Ok(self.commits(names, id).await?.into_iter().next())
    }

    /// Like [`Self::first_commit`], for all `names` that resolve to a commit.
    pub(super) async fn commits(
        &self,
        names: &[String],
        id: Option<&CommitId>,
    ) -> Result<Vec<CommitId>, GitError> {
        let lines = names.iter().map(|name| format!("{name}\n{name}^{{commit}}\n"));
        let output = self.run(&["cat-file", "--batch-check"], lines.collect()).await?;
        let output: Vec<&str> = output.lines().collect();
        let commits = output.chunks(2).filter_map(|lines| {
            let &[object, commit] = lines else { return None };
            let is_requested_object = id.is_none_or(|id| object.starts_with(&format!("{id} ")));
            if !is_requested_object {
                return None;
            }

            let (commit, _) = commit.split_once(" commit ")?;
            commit.parse().ok()
        });
        Ok(commits.collect())
    }

    /// The names that git may have for the ref of `source`, in the order in which `git checkout`
    /// tries them.
    fn candidate_refs(&self, source: &GitSource) -> Vec<String> {
        if let Some(commit) = source.commit() {
            return vec![commit.to_string()];
        }

        match &source.reference {
            // A clone with a limited depth has only this ref.
            Some(_) if source.depth.is_some() => vec!["HEAD".to_owned()],
            Some(name) if self.is_head_alias(name) => vec![self.head_ref()],
            Some(name) if source.git_ref().is_default_branch() => {
                vec![name.clone(), self.head_ref()]
            }
            Some(name) => vec![name.clone(), format!("refs/remotes/origin/{name}")],
            None => vec![self.head_ref()],
        }
    }

    /// Whether `name` refers to the branch or commit that a new clone checks out.
    pub(super) fn is_head_alias(&self, name: &str) -> bool {
        let is_default =
            |branch| matches!(name.strip_suffix(branch), Some("" | "heads/" | "refs/heads/"));
        ["HEAD", "@"].contains(&name)
            || matches!(&self.head, Some(Head::Branch(branch)) if is_default(&**branch))
    }

    fn head_ref(&self) -> String {
        match &self.head {
            Some(Head::Branch(name)) => format!("refs/remotes/origin/{name}"),
            Some(Head::Commit(commit)) => commit.to_string(),
            None => "HEAD".to_owned(),
        }
    }

    /// Fetches `refspecs`. They are passed on standard input, since there may be too many for
    /// arguments.
    pub(crate) async fn fetch(
        &self,
        options: &[&str],
        refspecs: &[String],
    ) -> Result<(), GitError> {
        let mut arguments = vec!["fetch", "--progress", "--no-tags", "--stdin"];
        arguments.extend(options);
        arguments.extend(["--", self.workspace.address()]);

        let input = GitInput::Text(refspecs.join("\n"));
        self.workspace.git(CommandKind::Remote, &arguments, input).await?;
        self.check_indexes().await
    }

    /// Compares downloaded indexes with their packs. Some versions of git keep the index of a plain
    /// web server, which can list any content under any id. Indexes that git has built itself are
    /// read-only, and are skipped.
    pub(super) async fn check_indexes(&self) -> Result<(), GitError> {
        let dir = self.workspace.git_dir().join("objects/pack");
        for name in pack_names(dir.unchecked())? {
            let pack = dir.unchecked().join(name);
            let index = pack.with_extension("idx").metadata();
            if !index.is_ok_and(|index| index.permissions().readonly()) {
                let arguments = ["index-pack", "--verify", &pack.to_string_lossy()];
                match self.workspace.local(&arguments).await {
                    Err(GitError::Failed { .. }) => return Err(bad_index_error()),
                    checked => checked?,
                };
            }
        }

        Ok(())
    }

    /// Runs a git command that talks to no server.
    pub(super) async fn run(&self, arguments: &[&str], input: String) -> Result<String, GitError> {
        let output = self.workspace.git(CommandKind::Local, arguments, GitInput::Text(input));
        Ok(String::from_utf8_lossy(&output.await?).into_owned())
    }

    /// Removes the repository on the blocking pool, since it may have thousands of files.
    pub(crate) async fn remove(self) {
        run_blocking(move || drop(self)).await;
    }
}

/// The error for a source whose ref does not exist.
pub fn no_such_ref_error(source: &GitSource) -> GitError {
    let reference = source.reference.as_deref().unwrap_or("HEAD");
    let message = format!("the repository has no branch, tag or commit `{reference}`");
    let is_short_id =
        reference.len() < 40 && reference.bytes().all(|byte| byte.is_ascii_hexdigit());
    let hint = if is_short_id {
        "a short commit id can be ambiguous; use the full one"
    } else {
        NO_REF_HINT
    };
    ErrorKind::NotFound.error(message).hint(hint).into()
}
