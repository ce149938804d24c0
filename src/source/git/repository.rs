//! A private repository with the layout of a clone of its origin.

use std::collections::BTreeSet;

use super::checkout::{Checkout, CheckoutPart};
use super::command::{GitProgram, Input, Reach, Workspace};
use super::names::DEFAULT_BRANCH;
use super::refs::{Head, Refs, head_of};
use super::remote::Remote;
use super::source::GitSource;
use crate::disk::{self, RootedPath, on_blocking_pool};
use crate::document::CommitId;
use crate::failure::ExitCode;
use crate::package::ModuleLimits;
use crate::source::ModuleFetchError;

/// The maximum size of the file `HEAD`.
const HEAD_CAP: u64 = 64 << 10;

/// A repository that only this process uses.
#[derive(Debug)]
pub struct Repository {
    pub(super) workspace: Workspace,
    /// The default branch or commit.
    pub(super) head: Option<Head>,
    /// The packs that are copies of those in a mirror.
    pub(super) mirrored: BTreeSet<String>,
}

impl GitProgram {
    /// Writes the files of `source` with all submodules to the empty directory `dest`, and returns
    /// their commit.
    pub async fn get(
        &self,
        source: GitSource,
        dest: &RootedPath,
        limits: ModuleLimits,
    ) -> Result<CommitId, ModuleFetchError> {
        let mut checkout = Checkout::new(source, dest, limits);
        let mut whole = None;
        while let Some(part) = checkout.next_part() {
            let (repository, commit) = self.clone_part(&part).await?;
            checkout.fill(part, repository, &commit).await?;
            whole.get_or_insert(commit);
        }
        whole.ok_or_else(ModuleFetchError::bad_url)
    }

    /// Clones the repository of a part and finds its commit.
    pub(super) async fn clone_part(
        &self,
        part: &CheckoutPart,
    ) -> Result<(Repository, CommitId), ModuleFetchError> {
        let mut attempts = self.attempts(&part.source).await?;
        loop {
            let cloned = async {
                let mut repository = self.clone_of(attempts.remote()).await?;
                let commit = repository.commit(part).await?;
                self.allow_lfs(&mut repository.workspace, &commit).await?;
                Ok((repository, commit))
            };
            match cloned.await {
                Ok(cloned) => return Ok(cloned),
                Err(error) => attempts.retry(error).await?,
            }
        }
    }

    async fn clone_of(&self, remote: &Remote) -> Result<Repository, ModuleFetchError> {
        let (workspace, source) = (self.workspace(Some(remote)).await?, &remote.source);
        let mut arguments = vec!["clone", "--progress", "--no-checkout"];
        arguments.extend(["--template=", "--origin=origin", "--no-local"]);
        let depth = source.depth.filter(|_| source.commit().is_none());
        let depth = depth.map(|depth| format!("--depth={depth}"));
        let branch = source.reference.as_ref().filter(|_| depth.is_some());
        // As one argument with its option, a ref cannot be mistaken for an option.
        let branch = branch.map(|it| format!("--branch={it}"));
        arguments.extend(depth.as_deref());
        arguments.extend(branch.as_deref());
        let dir = workspace.clone_dir();
        let dir = dir.unchecked().to_string_lossy();
        arguments.extend(["--", workspace.address(), &dir]);
        match workspace.git(Reach::Remote, &arguments, Input::Nothing).await {
            Err(error) if branch.is_some() && error.is_about_git_ref() => {
                return Err(not_a_branch_or_tag(source));
            }
            cloned => cloned?,
        };
        let head = disk::read_capped(workspace.repository().join("HEAD").unchecked(), HEAD_CAP)?;
        let head = head_of(exact(&head)?);
        let repository = Repository { workspace, head, mirrored: BTreeSet::new() };
        repository.check_indexes().await?;
        Ok(repository)
    }

    /// The current commit of the source; `None` if only a clone can resolve it, as for short
    /// commits.
    pub async fn current_commit(
        &self,
        source: &GitSource,
    ) -> Result<Option<CommitId>, ModuleFetchError> {
        let reference = source.reference.as_deref().unwrap_or("HEAD");
        // The commit of a tag is listed only if requested by name.
        let peeled = format!("{reference}^{{}}");
        let names = [reference, &peeled];
        let workspace = self.workspace(Some(&self.remote(source).await?)).await?;
        Ok(remote_refs(&workspace, &["--quiet"], &names).await?.commit_of(source))
    }
}

fn not_a_branch_or_tag(source: &GitSource) -> ModuleFetchError {
    let reference = source.reference.as_deref().unwrap_or_default();
    let error = format!("the repository has no branch or tag `{reference}`");
    let hint = "with `depth`, `ref` must be a branch or tag; remove `depth` to use a commit id";
    ExitCode::NotFound.error(error).hint(hint).into()
}

/// Text in which git compares names by their bytes. Replacing invalid ones would confuse these names.
pub(super) fn exact(text: &[u8]) -> Result<&str, ModuleFetchError> {
    let what = "the name of its default branch or of a submodule is not UTF-8";
    str::from_utf8(text).map_err(|_| ModuleFetchError::bad_git_source(what))
}

fn false_index() -> ModuleFetchError {
    let error = "the server sent a pack that does not match its index";
    ExitCode::Verification.error(error).hint("ask the owner of the server to run `git fsck`").into()
}

pub(super) fn no_such_ref(source: &GitSource) -> ModuleFetchError {
    let reference = source.reference.as_deref().unwrap_or("HEAD");
    ModuleFetchError::no_such_ref(reference)
}

/// The branches and tags of the origin that match `names`.
pub(super) async fn remote_refs(
    workspace: &Workspace,
    options: &[&str],
    names: &[&str],
) -> Result<Refs, ModuleFetchError> {
    let mut arguments = vec!["ls-remote"];
    arguments.extend(options);
    arguments.extend(["--", workspace.address()]);
    arguments.extend(names);
    let listed = workspace.git(Reach::Remote, &arguments, Input::Nothing).await?;
    Ok(Refs::parse(&String::from_utf8_lossy(&listed)))
}

impl Repository {
    /// Finds the commit of a part by the rules of `git checkout`, except that a full commit never
    /// means a branch or tag with that name. As in git, a submodule's commit is fetched if no
    /// branch or tag leads to it.
    pub(super) async fn commit(&self, part: &CheckoutPart) -> Result<CommitId, ModuleFetchError> {
        let source = &part.source;
        let mut found = self.find(source).await?;
        if let (None, Some(commit), true) = (&found, source.commit(), part.is_submodule()) {
            self.fetch(&[commit.to_string()]).await?;
            found = self.find(source).await?;
        }
        found.ok_or_else(|| no_such_ref(source))
    }

    /// The commit that `source` refers to, if it exists. If `source` has the id of an object, that must be
    /// the object's own: in a repository with ids of another length, a branch or tag can have that name.
    pub(super) async fn find(
        &self,
        source: &GitSource,
    ) -> Result<Option<CommitId>, ModuleFetchError> {
        let names = self.names_of(source);
        let lines = names.iter().map(|name| format!("{name}\n{name}^{{commit}}\n"));
        let input = Input::of(lines.collect());
        let arguments = ["cat-file", "--batch-check"];
        let found = self.workspace.git(Reach::Local, &arguments, input).await?;
        let found = String::from_utf8_lossy(&found);
        let found: Vec<&str> = found.lines().collect();
        let mut commits = found.chunks(2).filter_map(|lines| {
            let &[object, commit] = lines else { return None };
            let is_named = source.commit().is_none_or(|id| object.starts_with(&format!("{id} ")));
            let (commit, _) = commit.split_once(" commit ").filter(|_| is_named)?;
            commit.parse().ok()
        });
        Ok(commits.next())
    }

    /// The names that git may have for the ref of `source`, in the order in which `git checkout`
    /// tries them.
    fn names_of(&self, source: &GitSource) -> Vec<String> {
        let branch = |name: &str| format!("refs/remotes/origin/{name}");
        if let Some(commit) = source.commit() {
            return vec![commit.to_string()];
        }
        match &source.reference {
            // A clone with a limited depth has only this ref.
            Some(_) if source.depth.is_some() => vec!["HEAD".to_owned()],
            // A repository from a mirror has neither `HEAD` nor a local branch.
            Some(name) if self.is_local_name(name) => vec![self.name_of_head()],
            Some(name) if DEFAULT_BRANCH.contains(&&**name) => {
                vec![name.clone(), self.name_of_head()]
            }
            Some(name) => vec![name.clone(), branch(name)],
            None => vec![self.name_of_head()],
        }
    }

    /// Whether `name` means what a new clone has checked out.
    pub(super) fn is_local_name(&self, name: &str) -> bool {
        let is_default =
            |branch| matches!(name.strip_suffix(branch), Some("" | "heads/" | "refs/heads/"));
        ["HEAD", "@"].contains(&name)
            || matches!(&self.head, Some(Head::Branch(it)) if is_default(&**it))
    }

    fn name_of_head(&self) -> String {
        match &self.head {
            Some(Head::Branch(name)) => format!("refs/remotes/origin/{name}"),
            Some(Head::Commit(commit)) => commit.to_string(),
            None => "HEAD".to_owned(),
        }
    }

    /// Fetches `refspecs`. They are passed on standard input, since there may be too many for
    /// arguments.
    pub(super) async fn fetch(&self, refspecs: &[String]) -> Result<(), ModuleFetchError> {
        let address = self.workspace.address();
        let arguments = ["fetch", "--progress", "--no-tags", "--stdin", "--", address];
        let input = Input::of(refspecs.join("\n"));
        self.workspace.git(Reach::Remote, &arguments, input).await?;
        self.check_indexes().await
    }

    /// Compares downloaded indexes with their packs. Some versions of git keep the index of a plain web server,
    /// which can list any content under any id. Those that git has made itself are read-only.
    async fn check_indexes(&self) -> Result<(), ModuleFetchError> {
        for pack in self.pack_files()? {
            if !pack.with_extension("idx").metadata().is_ok_and(|it| it.permissions().readonly()) {
                let arguments = ["index-pack", "--verify", &pack.to_string_lossy()];
                match self.workspace.git(Reach::Local, &arguments, Input::Nothing).await {
                    Err(ModuleFetchError::Git { .. }) => return Err(false_index()),
                    checked => checked?,
                };
            }
        }
        Ok(())
    }

    /// Removes the repository on the blocking pool, since it may have thousands of files.
    pub(super) async fn remove(self) {
        on_blocking_pool(move || drop(self)).await;
    }

    /// Runs git in the repository and returns its output without surrounding space.
    pub(super) async fn output(&self, arguments: &[&str]) -> Result<String, ModuleFetchError> {
        let output = self.workspace.git(Reach::Local, arguments, Input::Nothing).await?;
        Ok(String::from_utf8_lossy(&output).trim().to_owned())
    }
}
