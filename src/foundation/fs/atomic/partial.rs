//! Partial downloads that a later run continues.
//!
//! Such a file is named after the expected digest of the complete file, so the process that
//! continues it knows what to verify. It is locked while a process writes to it. Other processes
//! then use a temporary file of their own.

use std::fs::{File, OpenOptions, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use tempfile::{NamedTempFile, TempPath};

use crate::fs::atomic::temp::{PART_SUFFIX, TEMP_PREFIX, TempFile};
use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::path::resolved::parent_or_current_dir;
use crate::fs::system;
use crate::fs::system::ReadableBy;
use crate::hash::Sha256Digest;

/// The name of a partial download whose complete file has this digest.
pub fn partial_name(digest: Sha256Digest) -> String {
    format!("{TEMP_PREFIX}{digest}{PART_SUFFIX}")
}

/// The expected digest of a partial download with this name.
pub fn parse_partial_name(name: &str) -> Option<Sha256Digest> {
    let digest = name.strip_prefix(TEMP_PREFIX)?.strip_suffix(PART_SUFFIX)?;
    digest.parse().ok()
}

impl TempFile {
    /// Opens the partial download with this digest next to `target`, or an empty file. If it is
    /// dropped before it is moved into place, it is kept for the next run, unless the complete file
    /// is small or [`discard`](TempFile::discard) was called.
    ///
    /// Fails if a parent below the root is a symlink, or the file cannot be opened or created.
    pub fn resume_beside(target: &ConfinedPath, digest: Sha256Digest) -> Result<Self, DiskError> {
        match Self::try_resume_beside(target, digest)? {
            Some(file) => Ok(file),
            None => Self::create_beside(target),
        }
    }

    /// Like [`Self::resume_beside`], but returns `None` if another process is writing to the same
    /// file.
    ///
    /// Fails if [`Self::resume_beside`] would.
    pub fn try_resume_beside(
        target: &ConfinedPath,
        digest: Sha256Digest,
    ) -> Result<Option<Self>, DiskError> {
        target.create_parents()?;

        let path = parent_or_current_dir(target.unchecked()).join(partial_name(digest));
        match open_and_lock(&path).map_err(DiskError::wrap("open", &path))? {
            LockOutcome::Locked(file) => Self::from_partial(file, path).map(Some),
            LockOutcome::Busy => Ok(None),
            LockOutcome::Unusable => Self::create_beside(target).map(Some),
        }
    }

    fn from_partial(file: File, path: PathBuf) -> Result<Self, DiskError> {
        let temp_path = TempPath::try_from_path(system::extended_length(&path))
            .map_err(DiskError::wrap("open", &path))?;
        let mut inner = NamedTempFile::from_parts(file, temp_path);
        inner.disable_cleanup(true);

        let has_content = inner.as_file().metadata().is_ok_and(|metadata| metadata.len() > 0);
        Ok(Self::new(inner, Some(PartialFileGuard::new(path, has_content))))
    }
}

/// The result of trying to claim a file for writing.
enum LockOutcome {
    /// The file is locked by this process.
    Locked(File),
    /// Another process has locked the file.
    Busy,
    /// The path is not a regular file, or this user cannot write to it or lock it.
    Unusable,
}

/// Opens and locks the file at `path`.
fn open_and_lock(path: &Path) -> io::Result<LockOutcome> {
    let mut options = OpenOptions::new();
    options.read(true).write(true).create_new(true);
    system::set_mode(&mut options, ReadableBy::All);
    system::deny_other_writers(&mut options);

    let file = match options.open(path) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => match reopen(path) {
            Ok(Some(file)) => file,
            Ok(None) => return Ok(LockOutcome::Unusable),
            // Another process has just finished the download and renamed the file.
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(LockOutcome::Busy),
            Err(error) if system::is_sharing_violation(&error) => return Ok(LockOutcome::Busy),
            Err(error) => return Err(error),
        },
        result => result?,
    };

    Ok(match system::try_lock_temp(&file) {
        // Before the file was locked, its writer may have moved it into place.
        Ok(()) if !system::is_same_file(&file, path) => LockOutcome::Busy,
        Ok(()) => LockOutcome::Locked(file),
        Err(TryLockError::WouldBlock) => LockOutcome::Busy,
        Err(TryLockError::Error(_)) => LockOutcome::Unusable,
    })
}

/// Opens an existing file, if it is a regular one and this user can write to it.
fn reopen(path: &Path) -> io::Result<Option<File>> {
    // Opening a pipe could block.
    if !path.symlink_metadata()?.is_file() {
        return Ok(None);
    }

    let mut options = OpenOptions::new();
    system::deny_other_writers(options.read(true).write(true));
    match options.open(path) {
        Ok(file) => Ok(Some(file)),
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(None),
        Err(error) => Err(error),
    }
}

/// A partial download is only kept if the complete file has at least this size. Smaller files are
/// quick to download again.
const MIN_RESUMABLE_SIZE: u64 = 1 << 20;

/// Decides what happens to a partial download that is dropped before it is moved into place.
#[derive(Debug)]
pub(crate) struct PartialFileGuard {
    path: PathBuf,
    should_keep: bool,
    /// The size of the complete file, as far as it is known.
    total_size: AtomicU64,
}

impl PartialFileGuard {
    /// A file that `has_content` was kept by an earlier run, so it counts as large enough to keep.
    pub(crate) fn new(path: PathBuf, has_content: bool) -> Self {
        let total_size = AtomicU64::new(if has_content { MIN_RESUMABLE_SIZE } else { 0 });
        Self { path, should_keep: true, total_size }
    }

    pub(crate) fn discard(&mut self) {
        self.should_keep = false;
    }

    pub(crate) fn set_total_size(&self, total_size: u64) {
        self.total_size.store(total_size, Ordering::Relaxed);
    }

    /// Call this after the file was renamed. Then there is nothing to remove.
    pub(crate) fn disarm(mut self) {
        self.path = PathBuf::new();
    }
}

impl Drop for PartialFileGuard {
    fn drop(&mut self) {
        if self.path.as_os_str().is_empty() {
            return;
        }

        let size = self.path.symlink_metadata().map_or(0, |metadata| metadata.len());
        let total_size = self.total_size.load(Ordering::Relaxed).max(size);
        if self.should_keep && size > 0 && total_size >= MIN_RESUMABLE_SIZE {
            tracing::info!("keeping `{}` for the next run", self.path.display());
        } else if let Err(error) = std::fs::remove_file(&self.path) {
            tracing::info!("cannot remove `{}`: {error}", self.path.display());
        }
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::fs;
    use std::io::Write;

    use super::*;

    const DIGEST: Sha256Digest = Sha256Digest([7; 32]);

    fn open_partial(root: &tempfile::TempDir) -> TempFile {
        TempFile::resume_beside(&ConfinedPath::new(root.path()).join("target"), DIGEST).unwrap()
    }

    /// Opens the partial download that a test has dropped. Its lock lasts while a child process
    /// that another test is starting has a copy of the descriptor, so this waits like a download.
    fn reopen_partial(root: &tempfile::TempDir) -> TempFile {
        let target = ConfinedPath::new(root.path()).join("target");
        loop {
            if let Some(file) = TempFile::try_resume_beside(&target, DIGEST).unwrap() {
                return file;
            }
            std::thread::yield_now();
        }
    }

    fn count_entries(root: &tempfile::TempDir) -> usize {
        fs::read_dir(root.path()).unwrap().count()
    }

    #[test]
    fn large_partial_file_is_kept_and_resumed() {
        let root = tempfile::tempdir().unwrap();
        let large = vec![1; 1 << 20];

        open_partial(&root).write_all(&large).unwrap();
        assert_eq!(count_entries(&root), 1);

        let resumed = reopen_partial(&root);
        assert_eq!(fs::read(resumed.path()).unwrap(), large);

        resumed
            .persist(&ConfinedPath::new(root.path()).join("target"), crate::fs::Durability::Synced)
            .unwrap();
        assert_eq!(
            fs::read(ConfinedPath::new(root.path()).join("target").unchecked()).unwrap(),
            large
        );
        assert_eq!(count_entries(&root), 1);
    }

    #[test]
    fn small_and_discarded_partial_files_are_removed() {
        let root = tempfile::tempdir().unwrap();
        open_partial(&root).write_all(b"small").unwrap();
        assert_eq!(count_entries(&root), 0);

        let mut file = open_partial(&root);
        file.write_all(&vec![1; 1 << 20]).unwrap();
        file.discard();
        assert_eq!(count_entries(&root), 0);
    }

    #[test]
    fn small_part_of_a_large_file_is_kept() {
        let root = tempfile::tempdir().unwrap();
        let mut file = open_partial(&root);
        file.set_total_size(MIN_RESUMABLE_SIZE);
        file.write_all(b"small").unwrap();
        drop(file);

        // The next run may fail before it knows the size.
        drop(reopen_partial(&root));
        assert_eq!(fs::read(reopen_partial(&root).path()).unwrap(), b"small");
    }

    #[test]
    fn partial_file_in_use_is_not_shared() {
        let root = tempfile::tempdir().unwrap();
        let first = open_partial(&root);
        let second = open_partial(&root);
        assert_ne!(first.path(), second.path());

        drop((first, second));
        assert_eq!(count_entries(&root), 0);
    }

    #[test]
    fn partial_file_may_be_removed_concurrently() {
        let root = tempfile::tempdir().unwrap();
        let target = ConfinedPath::new(root.path()).join("target");

        let claim =
            || (0..2000).for_each(|_| drop(TempFile::try_resume_beside(&target, DIGEST).unwrap()));
        std::thread::scope(|scope| (0..4).for_each(|_| drop(scope.spawn(claim))));

        assert_eq!(count_entries(&root), 0);
    }

    #[test]
    fn symlink_named_like_a_partial_file_is_not_followed() {
        let root = tempfile::tempdir().unwrap();
        let path = open_partial(&root).path().to_owned();
        let other = ConfinedPath::new(root.path()).join("other");
        fs::write(other.unchecked(), "precious").unwrap();
        std::os::unix::fs::symlink(other.unchecked(), &path).unwrap();

        assert_ne!(open_partial(&root).path(), path);
        assert_eq!(fs::read(other.unchecked()).unwrap(), b"precious");
    }
}
