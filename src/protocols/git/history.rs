//! [`History`]: resolves the revisions of a checkout, and reads the files of its commits.
//!
//! As for a [`WorkTree`], git runs in a private repository (promise 1). That one also gets the
//! checkout's refs. It has no remote, so git never fetches a missing object.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, ConfinedPath, DiskError};
use provender_foundation::hash::CommitId;

use crate::git::client::GitClient;
use crate::git::command::{CommandKind, GitInput};
use crate::git::error::GitError;
use crate::git::local_repository::{copy_if_present, is_dir, share_dir, write_unsynced};
use crate::git::work_tree::{BlobId, WorkTree};

/// The files and directories with refs that all worktrees share (gitrepository-layout(5)).
const SHARED_REFS: [&str; 5] = ["refs", "logs", "reftable", "packed-refs", "shallow"];

/// Those that each worktree has for itself.
const WORKTREE_REFS: [&str; 6] =
    ["HEAD", "FETCH_HEAD", "ORIG_HEAD", "MERGE_HEAD", "logs", "reftable"];

const PARTIAL_CLONE_HINT: &str =
    "in a partial clone, run `git diff` with the same revisions first, which downloads it";

/// The commits of a checkout, open for reading.
#[derive(Debug)]
pub struct History {
    work_tree: WorkTree,
    /// The private git directory that has the checkout's `HEAD`.
    git_dir: ConfinedPath,
}

/// A file in a commit.
#[derive(Debug)]
pub struct CommittedFile {
    /// Relative to the top of the repository, and separated by `/`.
    pub path: String,
    /// The content of the file, or the target of a symlink.
    pub blob: BlobId,
    pub is_symlink: bool,
}

impl GitClient {
    /// Opens the history of the checkout at the absolute path `root`.
    ///
    /// Fails if its refs cannot be read, or the temporary directory cannot be written.
    pub async fn open_history(&self, root: &Path) -> Result<History, GitError> {
        let work_tree = WorkTree::new(self.create_empty_workspace().await?, root)?;
        let view = work_tree.workspace.git_dir();
        share_refs(&work_tree.common_dir, &view, &SHARED_REFS)?;

        if is_dir(&work_tree.common_dir.join("reftable")) {
            use_reftable(&view)?;
        }

        // The checkout may be a linked worktree. Treating every checkout as one needs no cases.
        let git_dir = view.join("worktrees/checkout");
        fs::create_dir_all(&git_dir)?;
        write_unsynced(&git_dir.join("commondir"), b"../..\n")?;
        share_refs(&work_tree.git_dir, &git_dir, &WORKTREE_REFS)?;

        Ok(History { work_tree, git_dir })
    }
}

impl History {
    pub fn work_tree(&self) -> &WorkTree {
        &self.work_tree
    }

    /// The commit that a revision such as `main` or `HEAD~2` names; `None` if there is none.
    ///
    /// Fails if git cannot run or cannot read the repository.
    pub async fn resolve(&self, revision: &str) -> Result<Option<CommitId>, GitError> {
        if revision.contains(char::is_control) {
            return Ok(None);
        }

        // Only `@{upstream}` and its like need settings, and only those that name refs.
        let mut settings = Vec::new();
        if revision.contains("@{") {
            settings = self.work_tree.settings_where(is_tracking_key).await?;
        }

        // On standard input, a revision cannot pass for an option.
        let mut arguments: Vec<&str> = settings.iter().flat_map(|line| ["-c", line]).collect();
        arguments.extend(["cat-file", "--batch-check=%(objectname)"]);
        let input = GitInput::Text(format!("{revision}^{{commit}}\n"));

        let output = self.git(&arguments, input).await?;
        Ok(String::from_utf8_lossy(&output).trim().parse().ok())
    }

    /// The newest common ancestor of two commits.
    ///
    /// Fails if they have none, which is usual in a shallow clone.
    pub async fn merge_base(&self, [a, b]: [&CommitId; 2]) -> Result<CommitId, GitError> {
        // Unlike `git merge-base`, this succeeds without an ancestor. It prints one as `^COMMIT`.
        let output = self.git(&["rev-parse", &format!("{a}...{b}")], GitInput::Nothing).await?;
        let output = String::from_utf8_lossy(&output);

        output.lines().find_map(|line| line.strip_prefix('^')?.parse().ok()).ok_or_else(|| {
            let error = format!("commits {} and {} have no common ancestor", a.short(), b.short());
            let hint = "in a shallow clone, run `git fetch --unshallow` first";
            ErrorKind::Local.error(error).hint(hint).into()
        })
    }

    /// The newest commit of the current branch that has added `text` to the file at `path`, or has
    /// removed it. A merge counts for all that it has brought in.
    ///
    /// Fails if git cannot read the commits.
    pub async fn last_commit_with(
        &self,
        text: &str,
        path: &str,
    ) -> Result<Option<CommitId>, GitError> {
        let search = format!("-S{text}");
        let path = format!(":(literal){path}");
        let mut arguments = vec!["log", "-1", "--first-parent", "-m", "--no-patch", "--format=%H"];
        arguments.extend(["--no-textconv", &search, "--", &path]);

        let output = self.git(&arguments, GitInput::Nothing).await?;
        Ok(String::from_utf8_lossy(&output).trim().parse().ok())
    }

    /// All files of `commit`, without those of submodules.
    ///
    /// Fails if git cannot read the commit.
    pub async fn files(&self, commit: &CommitId) -> Result<Vec<CommittedFile>, GitError> {
        let arguments = ["ls-tree", "-r", "-z", "--full-tree", &commit.to_string()];
        let output = self.stream(&arguments, GitInput::Nothing).await?;

        let records = String::from_utf8_lossy(&output);
        Ok(records.split_terminator('\0').filter_map(parse_committed_file).collect())
    }

    /// Reads `blobs`. The result has an error for each that is longer than `max_len` bytes, or that a
    /// partial clone has not downloaded.
    ///
    /// Fails if git cannot read the repository.
    pub async fn read_blobs(
        &self,
        blobs: &BTreeSet<&BlobId>,
        max_len: u64,
    ) -> Result<BTreeMap<BlobId, Result<Arc<[u8]>, Diagnostic>>, GitError> {
        let missing =
            ErrorKind::Local.error("the repository lacks its content").hint(PARTIAL_CLONE_HINT);
        let mut results: BTreeMap<_, _> =
            blobs.iter().map(|blob| ((*blob).clone(), Err(missing.clone()))).collect();

        // A small pack can hold a huge file, so ask for the sizes first (promise 8).
        let headers = self.cat_file("--batch-check", blobs.iter().copied()).await?;
        let mut readable = Vec::new();
        for (blob, len) in String::from_utf8_lossy(&headers).lines().filter_map(parse_blob_header) {
            if len as u64 <= max_len {
                readable.push(blob);
            } else {
                let message = format!("it is larger than {} MiB", max_len >> 20);
                results.insert(blob, Err(ErrorKind::Local.error(message)));
            }
        }

        let contents = parse_blobs(&self.cat_file("--batch", readable.iter()).await?);
        results.extend(contents.into_iter().map(|(blob, content)| (blob, Ok(content))));
        Ok(results)
    }

    async fn cat_file(
        &self,
        mode: &str,
        blobs: impl Iterator<Item = &BlobId>,
    ) -> Result<Vec<u8>, GitError> {
        let input: String = blobs.map(|blob| blob.0.clone() + "\n").collect();
        if input.is_empty() {
            return Ok(Vec::new());
        }
        self.stream(&["cat-file", mode, "--buffer"], GitInput::Text(input)).await
    }

    async fn git(&self, arguments: &[&str], input: GitInput) -> Result<Vec<u8>, GitError> {
        let mut command = self.work_tree.command(&self.work_tree.root, arguments);
        command.env("GIT_DIR", self.git_dir.unchecked());
        let output =
            self.work_tree.workspace.capture_output(&mut command, CommandKind::Local, input);
        output.await.map_err(blame_missing_objects)
    }

    /// Like [`Self::git`], for output that grows with the repository.
    async fn stream(&self, arguments: &[&str], input: GitInput) -> Result<Vec<u8>, GitError> {
        const MAX_OUTPUT_LEN: usize = 1 << 30;

        let mut output = Vec::new();
        let mut collect = |chunk: &[u8]| {
            if output.len() + chunk.len() > MAX_OUTPUT_LEN {
                return Err(ErrorKind::Local.error("the files to read exceed 1 GiB").into());
            }
            output.extend_from_slice(chunk);
            Ok(())
        };

        let mut command = self.work_tree.command(&self.work_tree.root, arguments);
        let run =
            self.work_tree.workspace.run(&mut command, CommandKind::Local, input, &mut collect);
        run.await.map_err(blame_missing_objects)?;
        Ok(output)
    }
}

/// Replaces the hints of a failed command, which are about a download. Nothing is downloaded here.
fn blame_missing_objects(error: GitError) -> GitError {
    if matches!(error, GitError::Failed { .. }) {
        return ErrorKind::Local.error(error.to_string()).hint(PARTIAL_CLONE_HINT).into();
    }
    error
}

/// Makes those of `names` that exist in the git directory `from` appear in `to`.
fn share_refs(from: &Path, to: &ConfinedPath, names: &[&str]) -> Result<(), DiskError> {
    for name in names {
        if from.join(name).is_dir() {
            share_dir(&from.join(name), &to.join(name))?;
        } else {
            copy_if_present(&from.join(name), &to.join(name))?;
        }
    }
    Ok(())
}

/// Tells git that the refs of `view` are in the reftable format. Later settings replace earlier ones.
fn use_reftable(view: &ConfinedPath) -> Result<(), DiskError> {
    let file = view.join("config");
    let mut config = fs::read_capped(file.unchecked(), 4096)?;
    config
        .extend(b"[core]\n\trepositoryformatversion = 1\n[extensions]\n\trefstorage = reftable\n");
    write_unsynced(&file, &config)
}

fn is_tracking_key(key: &str) -> bool {
    let (section, name) = (key.split('.').next(), key.rsplit('.').next());
    matches!(section.zip(name), Some(("branch", "remote" | "merge") | ("remote", "fetch")))
}

/// Parses `MODE TYPE OBJECT<tab>PATH` (git-ls-tree(1)). `None` for a submodule.
fn parse_committed_file(record: &str) -> Option<CommittedFile> {
    let (fields, path) = record.split_once('\t')?;
    let (mode, blob) = fields.split_once(" blob ")?;

    Some(CommittedFile {
        path: path.to_owned(),
        blob: BlobId(blob.to_owned()),
        is_symlink: mode == "120000",
    })
}

/// Parses `OBJECT blob SIZE`. `None` for `OBJECT missing` (git-cat-file(1)).
fn parse_blob_header(line: &str) -> Option<(BlobId, usize)> {
    let (blob, size) = line.split_once(" blob ")?;
    Some((BlobId(blob.to_owned()), size.parse().ok()?))
}

/// Parses records of a header line, the content and a line feed.
fn parse_blobs(mut output: &[u8]) -> Vec<(BlobId, Arc<[u8]>)> {
    let mut blobs = Vec::new();
    while let Some(end) = output.iter().position(|byte| *byte == b'\n') {
        let header = String::from_utf8_lossy(&output[..end]);
        output = &output[end + 1..];

        if let Some((blob, size)) = parse_blob_header(&header)
            && let Some((content, rest)) = output.split_at_checked(size)
        {
            blobs.push((blob, content.into()));
            output = rest.get(1..).unwrap_or_default();
        }
    }
    blobs
}
