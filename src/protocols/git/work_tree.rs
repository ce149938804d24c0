//! [`WorkTree`]: reads the index, the commit and the origin of a checkout.
//!
//! The settings of the checkout's repository can name commands, which git would run (promise 1).
//! Git therefore works in an empty private repository, and reads only the checkout's index, objects
//! and ignore rules.

use std::path::{Path, PathBuf};

use ring::digest;
use tokio::process::Command;

use provender_foundation::fs::{self, DiskError};
use provender_foundation::hash::CommitId;
use provender_foundation::secret::Secret;

use crate::git::client::GitClient;
use crate::git::command::{CommandKind, GitInput};
use crate::git::error::GitError;
use crate::git::local_repository::{
    copy_if_present, is_dir, is_file, read_path_file, write_unsynced, write_view_config,
};
use crate::git::refs::{BRANCH_PREFIX, Head, Refs, parse_head};
use crate::git::user_config::{ConfigEntry, parse_config_list};
use crate::git::workspace::GitWorkspace;

const MAX_FILE_BYTES: u64 = 256 << 20;

/// The settings of the checkout that decide whether a file has changed. None of them is a command.
const COMPARISON_KEYS: [&str; 4] = ["core.filemode", "core.autocrlf", "core.eol", "core.symlinks"];

/// The settings of the checkout that decide whether a file is ignored. Neither is a command.
const IGNORE_KEYS: [&str; 2] = ["core.excludesfile", "core.ignorecase"];

/// A checkout that is open for reading.
#[derive(Debug)]
pub struct WorkTree {
    pub(super) workspace: GitWorkspace,
    pub(super) root: PathBuf,
    pub(super) git_dir: PathBuf,
    /// The git directory with the objects, refs and settings. It differs from `git_dir` in a linked
    /// worktree.
    pub(super) common_dir: PathBuf,
}

/// The id of a file's content. Files with the same id are equal.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct BlobId(pub(super) String);

impl BlobId {
    /// Whether this is the id of `content`, as `git hash-object` computes it without any filter.
    pub fn matches(&self, content: &[u8]) -> bool {
        let is_sha256 = self.0.len() == 2 * digest::SHA256_OUTPUT_LEN;
        let algorithm = if is_sha256 { &digest::SHA256 } else { &digest::SHA1_FOR_LEGACY_USE_ONLY };

        let mut hasher = digest::Context::new(algorithm);
        hasher.update(format!("blob {}\0", content.len()).as_bytes());
        hasher.update(content);
        let hash = hasher.finish();

        let byte =
            |index: usize| u8::from_str_radix(self.0.get(2 * index..2 * index + 2)?, 16).ok();
        hash.as_ref().iter().enumerate().all(|(index, own)| byte(index) == Some(*own))
    }
}

/// A file or a submodule that git tracks.
#[derive(Debug, PartialEq, Eq)]
pub struct TrackedFile {
    /// Relative to the listed directory.
    pub path: PathBuf,
    /// The content that the index has for the file.
    pub blob: BlobId,
    pub is_symlink: bool,
    /// Whether a sparse checkout leaves the file out of the work tree.
    pub is_skipped: bool,
    /// 0, unless the file has a merge conflict. It is then listed for the common ancestor (1), for
    /// our side (2) and for their side (3).
    pub stage: usize,
}

impl GitClient {
    /// Opens the checkout at the absolute path `root`.
    ///
    /// Fails if git's settings cannot be read, or the temporary directory cannot be written.
    pub async fn open_work_tree(&self, root: &Path) -> Result<WorkTree, GitError> {
        WorkTree::new(self.create_workspace(None).await?, root)
    }
}

impl WorkTree {
    pub(super) fn new(workspace: GitWorkspace, root: &Path) -> Result<Self, GitError> {
        let git_dir = root.join(".git");
        let git_dir = read_path_file(&git_dir, "gitdir: ").unwrap_or(git_dir);
        let common_dir = read_path_file(&git_dir.join("commondir"), "").unwrap_or(git_dir.clone());

        let view = workspace.git_dir();
        for dir in ["objects", "refs", "info"] {
            fs::create_dir_all(&view.join(dir))?;
        }
        write_unsynced(&view.join("HEAD"), b"ref: refs/heads/main\n")?;
        copy_if_present(&common_dir.join("info/exclude"), &view.join("info/exclude"))?;
        write_view_config(&common_dir, &view)?;

        Ok(Self { workspace, root: root.to_owned(), git_dir, common_dir })
    }

    /// The tracked files and submodules below the absolute path `dir`.
    ///
    /// Fails if git cannot run or cannot read the checkout's index.
    pub async fn tracked_files(&self, dir: &Path) -> Result<Vec<TrackedFile>, GitError> {
        self.list_index(dir, &[]).await
    }

    /// The tracked files below the absolute path `dir` that match one of `pathspecs`, if any.
    pub(super) async fn list_index(
        &self,
        dir: &Path,
        pathspecs: &[&str],
    ) -> Result<Vec<TrackedFile>, GitError> {
        let arguments = [&["ls-files", "-z", "-t", "--stage", "--"], pathspecs].concat();
        let output = self.git(dir, &arguments, GitInput::Nothing).await?;

        Ok(output.split(|byte| *byte == 0).filter_map(parse_tracked_file).collect())
    }

    /// The files below the absolute path `dir` that git neither tracks nor ignores, relative to it.
    /// Also leaves out what matches one of the `excluded` patterns, as in a `.gitignore`.
    ///
    /// Fails if git cannot run or cannot read the checkout's index.
    pub async fn untracked_files(
        &self,
        dir: &Path,
        excluded: &[&str],
    ) -> Result<Vec<PathBuf>, GitError> {
        let settings = self.settings(&IGNORE_KEYS).await?;
        let mut arguments: Vec<&str> = settings.iter().flat_map(|line| ["-c", line]).collect();
        arguments.extend(["ls-files", "-z", "--others", "--exclude-standard"]);
        arguments.extend(excluded.iter().flat_map(|pattern| ["--exclude", pattern]));
        let output = self.git(dir, &arguments, GitInput::Nothing).await?;

        let paths = output.split(|byte| *byte == 0).filter(|path| !path.is_empty());
        Ok(paths.map(parse_path).collect())
    }

    /// The checked-out commit; `None` before the first one.
    ///
    /// Fails if `HEAD` is unreadable, or git cannot read the repository.
    pub async fn commit(&self) -> Result<Option<CommitId>, GitError> {
        self.copy_head()?;

        let arguments = ["rev-parse", "--revs-only", "HEAD"];
        let output = self.git(&self.root, &arguments, GitInput::Nothing).await?;
        Ok(String::from_utf8_lossy(&output).trim().parse().ok())
    }

    /// The tracked files below the absolute path `dir` that differ from the checked-out commit. The
    /// paths are absolute.
    ///
    /// Fails if `HEAD` is unreadable, or git cannot read the repository.
    pub async fn changed_files(&self, dir: &Path) -> Result<Vec<PathBuf>, GitError> {
        self.copy_head()?;

        let mut settings = self.workspace.disabled_filters.clone();
        settings.extend(self.settings(&COMPARISON_KEYS).await?);

        let mut arguments: Vec<&str> = settings.iter().flat_map(|line| ["-c", line]).collect();
        arguments.extend(["status", "--porcelain", "-z", "--no-renames", "--untracked-files=no"]);
        // Git would otherwise run in each submodule, with the settings of that repository.
        arguments.extend(["--ignore-submodules=dirty", "--", "."]);
        let output = self.git(dir, &arguments, GitInput::Nothing).await?;

        // A record is `XY PATH` (git-status(1)).
        let records = String::from_utf8_lossy(&output);
        let names = records.split_terminator('\0').filter_map(|record| record.get(3..));
        Ok(names.map(|name| self.root.join(name)).collect())
    }

    /// The URL of the remote `origin`, as it is written. It may contain a password.
    ///
    /// Fails if git cannot read the repository's configuration.
    pub async fn origin(&self) -> Result<Option<Secret>, GitError> {
        let mut entries = self.config().await?.into_iter();
        Ok(entries.find(|(key, _)| key == "remote.origin.url").map(|(_, url)| url))
    }

    /// Runs git in `dir`. It writes nothing to the checkout.
    pub(super) async fn git(
        &self,
        dir: &Path,
        arguments: &[&str],
        input: GitInput,
    ) -> Result<Vec<u8>, GitError> {
        let mut command = self.command(dir, arguments);
        self.workspace.capture_output(&mut command, CommandKind::Local, input).await
    }

    pub(super) fn command(&self, dir: &Path, arguments: &[&str]) -> Command {
        let mut command = self.workspace.command(arguments);
        command.current_dir(dir).env("GIT_WORK_TREE", &self.root);
        command.env("GIT_INDEX_FILE", self.git_dir.join("index")).env("GIT_OPTIONAL_LOCKS", "0");

        let objects = self.common_dir.join("objects");
        if is_dir(&objects) {
            command.env("GIT_OBJECT_DIRECTORY", objects);
        }

        command
    }

    /// The checkout's values for `keys`, as `KEY=VALUE`.
    async fn settings(&self, keys: &[&str]) -> Result<Vec<String>, GitError> {
        self.settings_where(|key| keys.contains(&key)).await
    }

    /// Like [`Self::settings`], for the keys that `is_selected` accepts.
    pub(super) async fn settings_where(
        &self,
        is_selected: impl Fn(&str) -> bool,
    ) -> Result<Vec<String>, GitError> {
        let entries = self.config().await?.into_iter().filter(|(key, _)| is_selected(key));
        Ok(entries.map(|(key, value)| format!("{key}={}", value.expose())).collect())
    }

    /// The checkout's own settings, read as data.
    async fn config(&self) -> Result<Vec<ConfigEntry>, GitError> {
        let file = self.common_dir.join("config");
        if !is_file(&file) {
            return Ok(Vec::new());
        }

        let file = format!("--file={}", file.display());
        let arguments = ["config", &file, "--no-includes", "--null", "--list"];
        Ok(parse_config_list(&self.git(&self.root, &arguments, GitInput::Nothing).await?))
    }

    /// Makes `HEAD` of the private repository name the checked-out commit.
    fn copy_head(&self) -> Result<(), DiskError> {
        let mut head = self.git_dir.join("HEAD");
        let text = fs::read_capped(&head, MAX_FILE_BYTES)?;

        if let Some(Head::Branch(name)) = parse_head(&String::from_utf8_lossy(&text)) {
            let loose = self.common_dir.join(format!("{BRANCH_PREFIX}{name}"));
            if is_file(&loose) {
                head = loose;
            }
        }

        let view = self.workspace.git_dir();
        copy_if_present(&head, &view.join("HEAD"))?;
        copy_if_present(&self.common_dir.join("packed-refs"), &view.join("packed-refs"))
    }
}

/// Parses `TAG MODE OBJECT STAGE<tab>PATH` (git-ls-files(1)).
fn parse_tracked_file(record: &[u8]) -> Option<TrackedFile> {
    let mut parts = record.splitn(2, |byte| *byte == b'\t');
    let mut fields = str::from_utf8(parts.next()?).ok()?.split(' ');
    let path = parts.next()?;
    let is_skipped = fields.next()? == "S";
    let is_symlink = fields.next()? == "120000";
    let blob = BlobId(fields.next()?.to_owned());
    let stage = fields.next()?.parse().ok()?;

    // Git lists `./` if the directory itself is a submodule that is not checked out.
    (path != b"./").then(|| TrackedFile {
        path: parse_path(path),
        blob,
        is_symlink,
        is_skipped,
        stage,
    })
}

/// Git prints the bytes of a path on Unix, and UTF-8 elsewhere.
fn parse_path(bytes: &[u8]) -> PathBuf {
    #[cfg(unix)]
    let path = <std::ffi::OsStr as std::os::unix::ffi::OsStrExt>::from_bytes(bytes);
    #[cfg(not(unix))]
    let path = String::from_utf8_lossy(bytes).into_owned();
    path.into()
}

/// The maximum size of a file with one reference.
const MAX_REF_BYTES: u64 = 4096;
/// The maximum size of the file into which `git gc` moves all references.
const MAX_PACKED_REFS_BYTES: u64 = 16 << 20;

/// The commit in a clone; `None` if `work_tree` has no `.git`, or its branch is in a reftable.
/// Blocks the thread.
///
/// Git is not run there, because the repository's settings could make it run commands (promise 1).
pub fn checked_out_commit(work_tree: &Path) -> Option<CommitId> {
    let read = |name: &str, limit| {
        let bytes = fs::read_capped(&work_tree.join(".git").join(name), limit).ok()?;
        String::from_utf8(bytes).ok()
    };

    let branch = match parse_head(&read("HEAD", MAX_REF_BYTES)?)? {
        Head::Commit(commit) => return Some(commit),
        Head::Branch(name) => format!("{BRANCH_PREFIX}{name}"),
    };
    if let Some(text) = read(&branch, MAX_REF_BYTES) {
        return text.trim().parse().ok();
    }

    let packed = Refs::parse(&read("packed-refs", MAX_PACKED_REFS_BYTES)?);
    packed.objects().find(|(name, _)| *name == branch).map(|(_, commit)| commit.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn branch_is_read_from_its_file_or_else_from_the_packed_references() {
        let dir = tempfile::tempdir().unwrap();
        let git = dir.path().join(".git");
        let [packed, loose] = ["a", "b"].map(|digit| digit.repeat(40));
        std::fs::create_dir_all(git.join("refs/heads")).unwrap();
        std::fs::write(git.join("HEAD"), "ref: refs/heads/main\n").unwrap();

        let references = format!("# pack-refs with: sorted\n{packed} refs/heads/main\n");
        std::fs::write(git.join("packed-refs"), references).unwrap();
        assert_eq!(checked_out_commit(dir.path()).unwrap().to_string(), packed);

        std::fs::write(git.join("refs/heads/main"), format!("{loose}\n")).unwrap();
        assert_eq!(checked_out_commit(dir.path()).unwrap().to_string(), loose);
    }
}
