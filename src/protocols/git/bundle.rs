//! Private repositories that are filled from bundles and from their origin, and write new bundles.
//!
//! A bundle may come from anyone. Only its pack is read, and git computes the id of each object.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Seek as _, SeekFrom};
use std::path::Path;

use provender_foundation::fs::{ConfinedPath, DiskError};
use provender_foundation::hash::CommitId;
use provender_foundation::task::run_blocking;

use crate::git::client::GitClient;
use crate::git::command::{CommandKind, GitInput};
use crate::git::error::GitError;
use crate::git::refs::{BRANCH_PREFIX, Head, Refs, is_branch_or_tag, parse_head};
use crate::git::repository::GitRepository;
use crate::git::source::GitSource;
use crate::git::workspace::write_private;

const SHA256_ID_LEN: usize = 64;

impl GitClient {
    /// Creates an empty repository for objects whose ids are as long as `sample`.
    ///
    /// Fails if the temporary directory cannot be created, or git is missing or cannot initialize
    /// it.
    pub async fn create_repository(
        &self,
        sample: Option<&CommitId>,
    ) -> Result<GitRepository, GitError> {
        let is_sha256 = sample.is_some_and(|id| id.to_string().len() == SHA256_ID_LEN);
        let format = if is_sha256 { "--object-format=sha256" } else { "--object-format=sha1" };

        let repository =
            GitRepository { workspace: self.create_workspace(None).await?, head: None };
        repository.run(&["init", "--quiet", "--template=", format], String::new()).await?;
        repository.run(&["config", "transfer.hideRefs", "refs/remotes"], String::new()).await?;

        Ok(repository)
    }

    /// Fetches `objects` and their history from `source`, unless `repository` already has them.
    ///
    /// Fails like [`Self::list_refs`], and if the server does not send one of the objects.
    pub async fn fetch_objects(
        &self,
        repository: &mut GitRepository,
        source: &GitSource,
        objects: &BTreeSet<CommitId>,
    ) -> Result<(), GitError> {
        let found = repository.run(&["cat-file", "--batch-check"], lines("", objects)).await?;
        let missing = found.lines().filter_map(|line| line.strip_suffix(" missing"));
        let missing: Vec<String> = missing.map(str::to_owned).collect();
        if missing.is_empty() {
            return Ok(());
        }

        let mut attempts = self.start_attempts(source).await?;
        loop {
            self.prepare(&mut repository.workspace, attempts.remote()).await?;
            match repository.fetch(&[], &missing).await {
                Ok(()) => return Ok(()),
                Err(error) => attempts.retry(error).await?,
            }
        }
    }
}

impl GitRepository {
    /// Adds the objects of a bundle. The repository must have the bundle's prerequisites.
    ///
    /// Fails if the bundle cannot be read, or git cannot index its pack.
    pub async fn add_bundle(&self, path: &Path) -> Result<(), GitError> {
        let path = path.to_owned();
        let pack =
            run_blocking(move || open_pack(&path).map_err(DiskError::wrap("read", &path))).await?;

        let arguments = ["index-pack", "--stdin", "--fix-thin"];
        self.workspace.git(CommandKind::Local, &arguments, GitInput::File(pack)).await.map(drop)
    }

    /// Replaces all refs. `head` is `refs/heads/NAME` or a commit. Each branch also gets a
    /// remote-tracking ref, as in a clone. These are hidden from clients of this repository.
    ///
    /// Fails if the repository's files cannot be written.
    pub fn set_refs(
        &mut self,
        refs: &BTreeMap<String, CommitId>,
        head: Option<&str>,
    ) -> Result<(), GitError> {
        let mut text = String::new();
        for (name, object) in refs.iter().filter(|(name, _)| is_branch_or_tag(name)) {
            let in_clone = name
                .strip_prefix(BRANCH_PREFIX)
                .map(|branch| format!("refs/remotes/origin/{branch}"));
            for name in [name].into_iter().chain(&in_clone) {
                let _ = writeln!(text, "{object} {name}");
            }
        }

        self.head = head.and_then(|target| {
            parse_head(target).or_else(|| parse_head(&format!("ref: {target}")))
        });
        let head = match &self.head {
            Some(Head::Branch(name)) => format!("ref: {BRANCH_PREFIX}{name}\n"),
            Some(Head::Commit(commit)) => format!("{commit}\n"),
            None => format!("ref: {BRANCH_PREFIX}no-default-branch\n"),
        };

        let dir = self.workspace.git_dir();
        write_private(&dir.join("packed-refs"), &text)?;
        Ok(write_private(&dir.join("HEAD"), &head)?)
    }

    /// Verifies that the repository is complete.
    ///
    /// Fails if an object that is reachable from its refs is missing, or git cannot run.
    pub async fn check_connectivity(&self) -> Result<(), GitError> {
        let arguments = ["fsck", "--no-progress", "--no-dangling", "--connectivity-only"];
        self.run(&arguments, String::new()).await.map(drop)
    }

    /// Whether all of `objects` are reachable from the `known` objects.
    ///
    /// Fails if the repository lacks one of the objects, or git cannot run.
    pub async fn leads_to<'o>(
        &self,
        known: impl IntoIterator<Item = &'o CommitId>,
        objects: impl IntoIterator<Item = &'o CommitId>,
    ) -> Result<bool, GitError> {
        let input = lines("", objects) + &lines("^", known);
        Ok(self.run(&["rev-list", "--objects", "--count", "--stdin"], input).await?.trim() == "0")
    }

    /// The commit that `object` is or points to; `None` if there is none.
    ///
    /// Fails if git cannot run.
    pub async fn peel(&self, object: &CommitId) -> Result<Option<CommitId>, GitError> {
        self.first_commit(&[object.to_string()], Some(object)).await
    }

    /// A commit whose id starts with the hexadecimal `prefix`, in the history of the `known` objects.
    /// Those that the repository lacks are skipped.
    ///
    /// Fails if git cannot run.
    pub async fn find_in_history<'o>(
        &self,
        known: impl IntoIterator<Item = &'o CommitId>,
        prefix: &str,
    ) -> Result<Option<CommitId>, GitError> {
        let known = lines("^", known);
        let option = format!("--disambiguate={prefix}");

        for id in self.run(&["rev-parse", &option], String::new()).await?.lines() {
            let Ok(object) = id.parse::<CommitId>() else { continue };
            let Some(commit) = self.peel(&object).await? else { continue };

            let arguments = ["rev-list", "--ignore-missing", "--count", "--stdin"];
            if self.run(&arguments, format!("{commit}\n{known}")).await?.trim() == "0" {
                return Ok(Some(commit));
            }
        }

        Ok(None)
    }

    /// Writes a bundle with the objects that are reachable from the branches and tags, but not from
    /// `known`. The next call overwrites the file.
    ///
    /// Fails if the bundle would be empty, a `known` object is missing, or git cannot write the
    /// file.
    pub async fn write_bundle<'o>(
        &self,
        known: impl IntoIterator<Item = &'o CommitId>,
    ) -> Result<ConfinedPath, GitError> {
        let path = self.workspace.clone_dir().join("new.bundle");
        let name = path.unchecked().to_string_lossy();

        let input = lines("^", known);
        let create = async |[branches, tags]: [&str; 2]| {
            // With one thread, writers that start from the same state usually make the same file.
            let arguments = [
                "-c",
                "pack.threads=1",
                "bundle",
                "create",
                "--quiet",
                &name,
                branches,
                tags,
                "--stdin",
            ];
            self.run(&arguments, input.clone()).await
        };

        // Git omits a ref with an ambiguous name from the header, and fails if none is left. The
        // first options give it short names, which a branch and a tag may share. The second give it
        // full names, which a branch `refs/heads/main` makes ambiguous. The pack is the same.
        if let Err(error) = create(["--branches", "--tags"]).await {
            tracing::debug!("trying again with the full names of refs: {error}");
            create(["--glob=refs/heads/*", "--glob=refs/tags/*"]).await?;
        }

        Ok(path.clone())
    }

    /// The tags, each with the commit that it points to.
    ///
    /// Fails if git cannot read the refs.
    pub async fn peeled_tags(&self) -> Result<Refs, GitError> {
        let format = "--format=%(objectname) %(refname)%0a%(*objectname) %(refname)^{}";
        Ok(Refs::parse(&self.run(&["for-each-ref", format, "refs/tags"], String::new()).await?))
    }
}

fn lines<'o>(prefix: &str, objects: impl IntoIterator<Item = &'o CommitId>) -> String {
    objects.into_iter().fold(String::new(), |text, object| text + &format!("{prefix}{object}\n"))
}

/// Opens a bundle at the start of its pack, which follows the first empty line.
fn open_pack(path: &Path) -> io::Result<File> {
    let mut reader = BufReader::new(File::open(path)?);
    while reader.skip_until(b'\n')? > 1 {}

    let start = reader.stream_position()?;
    let mut file = reader.into_inner();
    file.seek(SeekFrom::Start(start))?;
    Ok(file)
}
