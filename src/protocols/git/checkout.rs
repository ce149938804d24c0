//! Writes the files of a repository and its submodules into a directory.
//!
//! The repository may be untrusted. Threats and mitigations:
//! - *Repeated trees that turn a few kilobytes into millions of files*: files are counted before
//!   the first one is written.
//! - *Attributes that make git write many times what is stored* (`ident`, `working-tree-encoding`):
//!   they apply as for the tools, so files are also counted while git writes them.
//! - *A submodule in place of a link or a directory of the repository*: only a commit entry counts
//!   as a submodule, and symlinks in the path of its directory are not followed.
//! - *A submodule that refers to the local disk, or to another host by `../`*: refused, see
//!   `source`.
//! - *Endless submodules*: their depth and number are limited.

use std::path::Path;
use std::pin::pin;
use std::time::Duration;

use provender_foundation::address::{OutsidePackageError, RefKind};
use provender_foundation::archive::{ModuleLimits, is_within_limits};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, ConfinedPath, DiskError, SafePath};
use provender_foundation::hash::CommitId;
use provender_foundation::task::run_blocking;

use crate::git::client::{GitClient, LfsPointers};
use crate::git::error::GitError;
use crate::git::lfs::find_pointer;
use crate::git::refs::Head;
use crate::git::repository::{GitRepository, require_utf8};
use crate::git::source::GitSource;
use crate::git::source_errors;
use crate::git::workspace::GitWorkspace;

/// The maximum nesting depth of submodules.
const MAX_SUBMODULE_DEPTH: usize = 10;
/// The maximum number of submodules in a package.
const MAX_SUBMODULES: usize = 1000;
/// The length limit for a path in a repository, which is `PATH_MAX` on Linux.
const MAX_PATH_LEN: usize = 4096;
/// The directory below `.git` in which git-lfs stores its downloads.
const LFS_DIR: &str = "lfs";
/// How often the files that git has written so far are compared with the size limits.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A directory that receives the files of a repository and then those of its submodules.
#[derive(Debug)]
pub struct GitCheckout {
    dest: ConfinedPath,
    usage: SizeCounter,
    pending: Vec<CheckoutJob>,
    submodule_count: usize,
    lfs_pointers: LfsPointers,
    /// The commit of the main repository, once its files are written.
    commit: Option<CommitId>,
    is_branch_like_release: bool,
    has_lfs_pointers: bool,
}

/// The result of a [`GitCheckout`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FinishedCheckout {
    /// The commit of the main repository.
    pub commit: CommitId,
    /// Whether the ref has the name of a release, but is a branch.
    pub is_branch_like_release: bool,
    /// Whether any repository has git-lfs pointers in place of its large files.
    pub has_lfs_pointers: bool,
}

/// The total size of a repository and its submodules.
#[derive(Debug)]
struct SizeCounter {
    limits: ModuleLimits,
    entries: usize,
    bytes: u64,
}

impl GitClient {
    /// Writes the files of `source` with all submodules to the empty directory `dest`.
    ///
    /// Fails if a repository cannot be cloned or lacks the ref or commit, or
    /// [`GitCheckout::check_out`] fails.
    pub async fn fetch_module(
        &self,
        source: GitSource,
        dest: &ConfinedPath,
        limits: ModuleLimits,
    ) -> Result<FinishedCheckout, GitError> {
        let is_for_mirror = self.mirroring_client().is_some() && !source.is_local();
        let mut checkout = if is_for_mirror {
            self.mirror_checkout(source, dest, limits)
        } else {
            GitCheckout::new(source, dest, limits)
        };

        while let Some(job) = checkout.next_job() {
            let (repository, commit) = match self.clone_for_job(&job).await {
                Err(error) if job.is_submodule() => return Err(job.name_submodule(error).into()),
                cloned => cloned?,
            };
            checkout.check_out(&job, &repository, &commit).await?;
            repository.remove().await;
        }

        checkout.finish()
    }

    /// Starts a checkout for a mirror or from one. A mirror cannot have the files behind git-lfs
    /// pointers, so its writers and its readers refuse the same modules.
    pub fn mirror_checkout(
        &self,
        source: GitSource,
        dest: &ConfinedPath,
        limits: ModuleLimits,
    ) -> GitCheckout {
        let lfs_pointers = self.mirrored_lfs_pointers;
        GitCheckout { lfs_pointers, ..GitCheckout::new(source, dest, limits) }
    }
}

impl GitCheckout {
    /// Starts with the repository of `source`, to be written to the empty directory `dest`.
    pub fn new(source: GitSource, dest: &ConfinedPath, limits: ModuleLimits) -> Self {
        Self {
            dest: dest.to_owned(),
            usage: SizeCounter::new(limits),
            pending: vec![CheckoutJob { source, submodule_path: None, depth: 0 }],
            submodule_count: 0,
            lfs_pointers: LfsPointers::Warn,
            commit: None,
            is_branch_like_release: false,
            has_lfs_pointers: false,
        }
    }

    /// The next repository to check out. The caller clones it and passes it to `check_out`.
    pub fn next_job(&mut self) -> Option<CheckoutJob> {
        self.pending.pop()
    }

    /// Writes the files of `commit`, and queues its submodules.
    ///
    /// Fails if the package exceeds the limits, git cannot write the files, a submodule has an
    /// unsafe path or URL, or there are git-lfs pointers that this checkout does not accept.
    pub async fn check_out(
        &mut self,
        job: &CheckoutJob,
        repository: &GitRepository,
        commit: &CommitId,
    ) -> Result<(), GitError> {
        let TreeListing { submodules, has_gitmodules, has_attributes, .. } =
            TreeListing::read(repository, commit, &mut self.usage).await?;

        let dir = self.prepare_dir(job.submodule_path.clone()).await?;
        self.write_files_limited(&repository.workspace, dir.unchecked(), &commit.to_string())
            .await?;
        self.commit.get_or_insert_with(|| commit.clone());

        // Most clones of a release are shallow, and then have no branch to ask git about.
        if job.source.git_ref().kind() == RefKind::Release
            && matches!(repository.head, Some(Head::Branch(_)))
        {
            self.is_branch_like_release = repository.is_branch(&job.source).await?;
        }

        if has_attributes
            && let Some(file) = find_pointer(&repository.workspace, dir.unchecked()).await?
        {
            self.lfs_pointers.report(&job.source, &file)?;
            self.has_lfs_pointers = true;
        }

        if has_gitmodules && !submodules.is_empty() {
            let gitmodules = repository.workspace.read_submodules(dir.unchecked()).await?;
            for (path, commit) in submodules {
                if let Some(url) = gitmodules.url(&path)? {
                    let source = job.source.submodule(url, &commit)?;
                    self.queue_submodule(job, &path, source)?;
                }
            }
        }

        Ok(())
    }

    /// Ends the checkout after its last job.
    ///
    /// Fails if no repository was checked out.
    pub fn finish(self) -> Result<FinishedCheckout, GitError> {
        let commit = self.commit.ok_or_else(source_errors::bad_url)?;
        let Self { is_branch_like_release, has_lfs_pointers, .. } = self;
        Ok(FinishedCheckout { commit, is_branch_like_release, has_lfs_pointers })
    }

    /// Lets git write files to `dir`, and stops it if there are too many.
    async fn write_files_limited(
        &self,
        workspace: &GitWorkspace,
        dir: &Path,
        commit: &str,
    ) -> Result<(), GitError> {
        let mut writing = pin!(workspace.write_files(dir, commit));
        loop {
            let written = tokio::time::timeout(POLL_INTERVAL, &mut writing).await;

            let lfs_dir = workspace.git_dir().join(LFS_DIR);
            let dirs = [self.dest.clone(), lfs_dir];
            let limits = self.usage.limits;
            let is_within =
                move || dirs.iter().all(|dir| is_within_limits(dir.unchecked(), limits));
            if !run_blocking(is_within).await {
                return Err(too_large(limits));
            }

            if let Ok(written) = written {
                return written;
            }
        }
    }

    fn queue_submodule(
        &mut self,
        parent: &CheckoutJob,
        path: &str,
        source: GitSource,
    ) -> Result<(), GitError> {
        self.submodule_count += 1;
        if self.submodule_count > MAX_SUBMODULES || parent.depth == MAX_SUBMODULE_DEPTH {
            let error = format!(
                "the repository exceeds {MAX_SUBMODULES} submodules or {MAX_SUBMODULE_DEPTH} levels of nesting"
            );
            return Err(ErrorKind::Verification.error(error).into());
        }

        let submodule_path = match &parent.submodule_path {
            Some(parent_path) => format!("{parent_path}/{path}"),
            None => path.to_owned(),
        };
        let depth = parent.depth + 1;
        self.pending.push(CheckoutJob { source, submodule_path: Some(submodule_path), depth });
        Ok(())
    }

    /// The directory into which a repository is checked out. Fails if a submodule's path is unsafe,
    /// or its directory already has files.
    async fn prepare_dir(&self, submodule_path: Option<String>) -> Result<ConfinedPath, GitError> {
        let Some(submodule_path) = submodule_path else {
            return Ok(self.dest.clone());
        };

        let outside_error = || {
            let error = OutsidePackageError(submodule_path.clone());
            GitError::SubmoduleOutside(Diagnostic::from_error(ErrorKind::Verification, &error))
        };
        let path: SafePath = submodule_path.parse().map_err(|_| outside_error())?;
        let dir = self.dest.join(path.to_path(Path::new("")));

        let prepared = run_blocking(move || {
            let is_free = !dir.checked_exists()? || fs::is_empty_or_missing(dir.unchecked())?;
            fs::create_dir_all(&dir)?;
            Ok::<_, DiskError>((dir, is_free))
        });

        match prepared.await? {
            (dir, true) => Ok(dir),
            (_, false) => Err(outside_error()),
        }
    }
}

/// The entries of a commit, as listed by `git ls-tree -l -z`.
#[derive(Default)]
struct TreeListing {
    /// An incomplete entry from the previous chunk.
    partial_entry: Vec<u8>,
    submodules: Vec<(String, CommitId)>,
    /// Whether there is a file `.gitmodules`.
    has_gitmodules: bool,
    /// Whether any directory has a `.gitattributes`.
    has_attributes: bool,
}

impl TreeListing {
    /// Lists the tree of `commit` and counts its entries in `usage`. Fails as soon as they exceed
    /// the limits.
    async fn read(
        repository: &GitRepository,
        commit: &CommitId,
        usage: &mut SizeCounter,
    ) -> Result<Self, GitError> {
        let mut tree = Self::default();
        let list = ["ls-tree", "-r", "-t", "-l", "-z", "--full-tree", &commit.to_string()];
        repository.workspace.stream(&list, &mut |chunk: &[u8]| tree.feed(chunk, usage)).await?;
        Ok(tree)
    }

    fn feed(&mut self, chunk: &[u8], usage: &mut SizeCounter) -> Result<(), GitError> {
        let mut segments = chunk.split(|byte| *byte == 0).peekable();
        while let Some(segment) = segments.next() {
            self.partial_entry.extend_from_slice(segment);
            if self.partial_entry.len() > 2 * MAX_PATH_LEN {
                return Err(GitError::bad_source("it has a file whose path is too long"));
            }
            if segments.peek().is_some() {
                let entry = std::mem::take(&mut self.partial_entry);
                self.parse_entry(&entry, usage)?;
            }
        }

        Ok(())
    }

    /// Parses `MODE TYPE OBJECT SIZE<tab>PATH`.
    fn parse_entry(&mut self, bytes: &[u8], usage: &mut SizeCounter) -> Result<(), GitError> {
        let entry = &*String::from_utf8_lossy(bytes);
        let (head, path) = entry.split_once('\t').unwrap_or((entry, ""));
        if path.split('/').count() > ModuleLimits::MAX_DEPTH {
            return Err(GitError::bad_source("it has a file with too many parent directories"));
        }

        self.has_gitmodules |= path == ".gitmodules" && head.starts_with("100");
        self.has_attributes |= path.rsplit('/').next() == Some(".gitattributes");

        let mut fields = head.split_whitespace().skip(1);
        let kind = fields.next();
        let object = fields.next();
        let size = fields.next();

        usage.add(size.and_then(|size| size.parse().ok()))?;
        if let (Some("commit"), Some(Ok(commit))) = (kind, object.map(str::parse)) {
            require_utf8(bytes)?;
            self.submodules.push((path.to_owned(), commit));
        }

        Ok(())
    }
}

impl SizeCounter {
    fn new(limits: ModuleLimits) -> Self {
        Self { limits, entries: 0, bytes: 0 }
    }

    fn add(&mut self, bytes: Option<u64>) -> Result<(), GitError> {
        self.entries += 1;
        self.bytes = self.bytes.saturating_add(bytes.unwrap_or_default());

        let limits = self.limits;
        if self.entries > limits.entries || self.bytes > limits.bytes {
            return Err(too_large(limits));
        }
        Ok(())
    }
}

fn too_large(limits: ModuleLimits) -> GitError {
    let ModuleLimits { entries, bytes } = limits;
    let message =
        format!("the repository exceeds {entries} files and directories or {bytes} bytes");
    ErrorKind::Verification.error(message).into()
}

/// A repository that still has to be checked out.
#[derive(Debug, Clone)]
pub struct CheckoutJob {
    /// The repository and the requested ref.
    pub source: GitSource,
    /// The directory of a submodule; `None` for the main repository.
    pub(super) submodule_path: Option<String>,
    /// The nesting depth of the submodule; 0 for the main repository.
    pub(super) depth: usize,
}

impl CheckoutJob {
    /// Whether the repository is a submodule, as opposed to the one that the source names.
    pub fn is_submodule(&self) -> bool {
        self.submodule_path.is_some()
    }

    /// Adds the submodule, if this is one, to the error of its fetch.
    pub fn name_submodule(&self, error: impl Into<Diagnostic>) -> Diagnostic {
        let error = error.into();
        let Some(path) = &self.submodule_path else { return error };

        let error = error.context(format!("cannot fetch the submodule `{}`", path.escape_debug()));
        if !matches!(
            error.kind(),
            ErrorKind::Remote | ErrorKind::Authentication | ErrorKind::NotFound | ErrorKind::Denied
        ) {
            return error;
        }

        // A setting of one machine must not change the content that others lock (promise 4).
        error.hint("if the module does not need it, set `update = none` for it in the module's `.gitmodules`; that setting in your own git configuration is not followed, because a module has the same files on every machine")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::git::command::{CommandKind, GitInput};

    const COMMIT: &str = "1111111111111111111111111111111111111111";

    fn submodules(chunks: &[&str], limits: ModuleLimits) -> Option<Vec<(String, CommitId)>> {
        let mut usage = SizeCounter::new(limits);
        let mut tree = TreeListing::default();
        chunks.iter().try_for_each(|chunk| tree.feed(chunk.as_bytes(), &mut usage)).ok()?;
        Some(tree.submodules)
    }

    #[test]
    fn only_submodule_paths_must_be_utf8() {
        for (kind, is_accepted) in [("100644 blob", true), ("160000 commit", false)] {
            let entry = [format!("{kind} {COMMIT} 1\t").as_bytes(), b"s\xff\0"].concat();
            let mut usage = SizeCounter::new(ModuleLimits::default());
            assert_eq!(
                TreeListing::default().feed(&entry, &mut usage).is_ok(),
                is_accepted,
                "{kind}"
            );
        }
    }

    #[test]
    fn entries_are_counted_across_chunk_boundaries() {
        let text = format!(
            "100644 blob {COMMIT}      12\ta\0160000 commit {COMMIT}       -\tx/y z\0040000 tree {COMMIT}       -\td\0"
        );
        let limits = |entries, bytes| ModuleLimits { bytes, entries };
        let expected = vec![("x/y z".to_owned(), COMMIT.parse().unwrap())];

        for cut in 0..text.len() {
            let (head, tail) = text.split_at(cut);
            let actual = submodules(&[head, tail], limits(3, 12));
            assert_eq!(actual, Some(expected.clone()), "{cut}");
        }

        assert_eq!(submodules(&[&text], limits(2, 12)), None);
        assert_eq!(submodules(&[&text], limits(3, 11)), None);

        let deep = format!("100644 blob {COMMIT} 1\t{}x\0", "d/".repeat(100));
        assert_eq!(submodules(&[&deep], limits(3, 12)), None);

        let long = format!("100644 blob {COMMIT} 1\t{}", "x".repeat(9000));
        assert_eq!(submodules(&[&long], limits(3, 12)), None);
    }

    /// A repository with one text file, to which the attributes apply, and its commit.
    async fn repository(attributes: &str, text: &str) -> (GitRepository, CommitId) {
        let workspace = GitClient::default().create_workspace(None).await.unwrap();

        let git = async |arguments: &[&str], input| {
            let output = workspace.git(CommandKind::Local, arguments, input).await.unwrap();
            String::from_utf8(output).unwrap()
        };
        git(&["init", "--quiet", "--template="], GitInput::Nothing).await;

        let file = |name: &str, text: &str| {
            format!("M 100644 inline {name}\ndata {}\n{text}\n", text.len())
        };
        let commit = "commit refs/heads/main\ncommitter t <t@example.test> 0 +0000\ndata 0\n";
        let files = file(".gitattributes", attributes) + &file("main.tf", text);
        let import = GitInput::Text(format!("{commit}{files}"));
        git(&["fast-import", "--quiet"], import).await;

        let commit = git(&["rev-parse", "refs/heads/main"], GitInput::Nothing).await;
        let commit = commit.trim().parse().unwrap();
        (GitRepository { workspace, head: None }, commit)
    }

    #[tokio::test]
    async fn files_expanded_by_attributes_count_toward_the_limits() {
        let text = "$Id$\n".repeat(100);
        for (attributes, is_refused) in [
            ("", false),
            ("* ident", true),
            ("* working-tree-encoding=UTF-32", true),
            ("* text eol=crlf", true),
        ] {
            let (repository, commit) = repository(attributes, &text).await;
            let root = tempfile::tempdir().unwrap();
            let limits =
                ModuleLimits { bytes: (text.len() + 50) as u64, ..ModuleLimits::default() };
            let source = GitSource::parse("https://h.example/a.git").unwrap();
            let mut checkout = GitCheckout::new(source, &ConfinedPath::new(root.path()), limits);
            let job = checkout.next_job().unwrap();

            let result = checkout.check_out(&job, &repository, &commit).await;

            let is_too_large = result
                .as_ref()
                .is_err_and(|error| error.to_string().starts_with("the repository exceeds"));
            assert_eq!(is_too_large, is_refused, "{attributes}: {result:?}");
        }
    }

    const TOO_MANY_SUBMODULES: &str =
        "the repository exceeds 1000 submodules or 10 levels of nesting";

    fn checkout_into(dest: &Path) -> GitCheckout {
        let source = GitSource::parse("https://h.example/a.git").unwrap();
        GitCheckout::new(source, &ConfinedPath::new(dest), ModuleLimits::default())
    }

    #[test]
    fn number_of_submodules_is_limited() {
        let root = tempfile::tempdir().unwrap();
        let mut checkout = checkout_into(root.path());
        let job = checkout.next_job().unwrap();
        let mut queue = |path: &str| checkout.queue_submodule(&job, path, job.source.clone());

        for number in 0..MAX_SUBMODULES {
            queue(&number.to_string()).unwrap();
        }

        assert_eq!(queue("last").unwrap_err().to_string(), TOO_MANY_SUBMODULES);
    }

    #[test]
    fn nesting_of_submodules_is_limited() {
        let root = tempfile::tempdir().unwrap();
        let mut checkout = checkout_into(root.path());
        let mut nest = || {
            let parent = checkout.next_job().unwrap();
            checkout.queue_submodule(&parent, "inner", parent.source.clone())
        };

        for _ in 0..MAX_SUBMODULE_DEPTH {
            nest().unwrap();
        }

        assert_eq!(nest().unwrap_err().to_string(), TOO_MANY_SUBMODULES);
    }

    #[tokio::test]
    async fn submodule_needs_an_empty_directory_inside_the_package() {
        let root = tempfile::tempdir().unwrap();
        let package = root.path().join("package");
        let outside = root.path().join("outside");
        std::fs::create_dir_all(package.join("empty")).unwrap();
        std::fs::create_dir_all(package.join("used")).unwrap();
        std::fs::write(package.join("used/main.tf"), "").unwrap();
        let checkout = checkout_into(&package);

        for path in ["empty", "new"] {
            checkout.prepare_dir(Some(path.to_owned())).await.unwrap();
        }

        for path in ["../outside", "empty/../../outside", outside.to_str().unwrap(), ".", "used"] {
            let result = checkout.prepare_dir(Some(path.to_owned())).await;
            assert!(matches!(result, Err(GitError::SubmoduleOutside(_))), "{path}: {result:?}");
        }
        assert!(!outside.exists());
    }
}
