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

use crate::disk::system;
use crate::disk::temp::{TEMP_PREFIX, TempFile, parent_of};
use crate::disk::{DiskError, RootedPath};
use crate::hash::Sha256Digest;

/// The suffix of partial downloads.
pub(super) const PART_SUFFIX: &str = ".part";

/// Smaller files are deleted, because downloading them again is just as fast.
const WORTH_KEEPING: u64 = 1 << 20;

/// The name of a partial download whose complete file has this digest.
pub fn partial_name(digest: Sha256Digest) -> String {
    format!("{TEMP_PREFIX}{digest}{PART_SUFFIX}")
}

/// The expected digest of a partial download with this name.
pub fn digest_of_partial(name: &str) -> Option<Sha256Digest> {
    let digest = name.strip_prefix(TEMP_PREFIX)?.strip_suffix(PART_SUFFIX)?;
    digest.parse().ok()
}

/// Decides what happens to a partial download that is dropped before it is moved into place.
#[derive(Debug)]
pub(super) struct Leftover {
    path: PathBuf,
    is_wanted: bool,
    /// The size of the complete file, as far as it is known.
    whole: AtomicU64,
}

impl Leftover {
    pub(super) fn unwanted(&mut self) {
        self.is_wanted = false;
    }

    pub(super) fn expect(&self, whole: u64) {
        self.whole.store(whole, Ordering::Relaxed);
    }

    /// Call this after the file was renamed. Then there is nothing to remove.
    pub(super) fn disarm(mut self) {
        self.path = PathBuf::new();
    }
}

impl Drop for Leftover {
    fn drop(&mut self) {
        if self.path.as_os_str().is_empty() {
            return;
        }
        let size = self.path.symlink_metadata().map_or(0, |found| found.len());
        let whole = self.whole.load(Ordering::Relaxed).max(size);
        if self.is_wanted && size > 0 && whole >= WORTH_KEEPING {
            tracing::info!("keeping `{}` for the next run", self.path.display());
        } else if let Err(error) = std::fs::remove_file(&self.path) {
            tracing::info!("cannot remove `{}`: {error}", self.path.display());
        }
    }
}

impl TempFile {
    /// Opens the partial download with this digest next to `target`, or an empty file. If it is
    /// dropped before it is moved into place, it is kept for the next run, unless the complete file
    /// is small or [`discard`](TempFile::discard) was called.
    pub fn continue_beside(target: &RootedPath, digest: Sha256Digest) -> Result<Self, DiskError> {
        match Self::claim_beside(target, digest)? {
            Some(file) => Ok(file),
            None => Self::create_beside(target),
        }
    }

    /// Like [`Self::continue_beside`], but returns `None` if another process is writing to the same
    /// file.
    pub fn claim_beside(
        target: &RootedPath,
        digest: Sha256Digest,
    ) -> Result<Option<Self>, DiskError> {
        target.make_parents()?;
        let path = parent_of(target.unchecked()).join(partial_name(digest));
        match claim(&path).map_err(DiskError::on("open", &path))? {
            Claim::Ours(file) => Self::continuing(file, path).map(Some),
            Claim::Busy => Ok(None),
            Claim::Unusable => Self::create_beside(target).map(Some),
        }
    }

    fn continuing(file: File, path: PathBuf) -> Result<Self, DiskError> {
        let temp_path = TempPath::try_from_path(&path).map_err(DiskError::on("open", &path))?;
        let mut inner = NamedTempFile::from_parts(file, temp_path);
        inner.disable_cleanup(true);
        let is_kept = inner.as_file().metadata().is_ok_and(|found| found.len() > 0);
        let whole = AtomicU64::new(if is_kept { WORTH_KEEPING } else { 0 });
        let leftover = Leftover { path, is_wanted: true, whole };
        Ok(Self::new(inner, Some(leftover)))
    }
}

/// The result of trying to claim a file for writing.
enum Claim {
    /// The file is locked by this process.
    Ours(File),
    /// Another process has locked it.
    Busy,
    /// It is not a regular file, or this user cannot write to it or lock it.
    Unusable,
}

/// Opens and locks the file at `path`.
fn claim(path: &Path) -> io::Result<Claim> {
    let mut options = OpenOptions::new();
    options.read(true).write(true).create_new(true);
    system::readable_by_all(&mut options);
    let file = match options.open(path) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => match reopen(path) {
            Ok(Some(file)) => file,
            Ok(None) => return Ok(Claim::Unusable),
            // Its writer has just moved it into place.
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Claim::Busy),
            Err(error) => return Err(error),
        },
        result => result?,
    };
    Ok(match file.try_lock() {
        // Before the file was locked, its writer may have moved it into place.
        Ok(()) if !system::is_at(&file, path) => Claim::Busy,
        Ok(()) => Claim::Ours(file),
        Err(TryLockError::WouldBlock) => Claim::Busy,
        Err(TryLockError::Error(_)) => Claim::Unusable,
    })
}

/// Opens an existing file, if it is a regular one and this user can write to it.
fn reopen(path: &Path) -> io::Result<Option<File>> {
    // Opening a pipe could block.
    if !path.symlink_metadata()?.is_file() {
        return Ok(None);
    }
    match OpenOptions::new().read(true).write(true).open(path) {
        Ok(file) => Ok(Some(file)),
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(None),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::fs;
    use std::io::Write;

    use super::*;

    const DIGEST: Sha256Digest = Sha256Digest([7; 32]);

    fn part(root: &tempfile::TempDir) -> TempFile {
        TempFile::continue_beside(&RootedPath::new(root.path()).join("target"), DIGEST).unwrap()
    }

    fn names(root: &tempfile::TempDir) -> usize {
        fs::read_dir(root.path()).unwrap().count()
    }

    #[test]
    fn large_part_stays_and_is_continued() {
        let root = tempfile::tempdir().unwrap();
        let large = vec![1; 1 << 20];
        part(&root).write_all(&large).unwrap();
        assert_eq!(names(&root), 1);
        let again = part(&root);
        assert_eq!(fs::read(again.path()).unwrap(), large);
        again.persist(&RootedPath::new(root.path()).join("target")).unwrap();
        assert_eq!(
            fs::read(RootedPath::new(root.path()).join("target").unchecked()).unwrap(),
            large
        );
        assert_eq!(names(&root), 1);
    }

    #[test]
    fn small_and_discarded_parts_vanish() {
        let root = tempfile::tempdir().unwrap();
        part(&root).write_all(b"small").unwrap();
        assert_eq!(names(&root), 0);
        let mut file = part(&root);
        file.write_all(&vec![1; 1 << 20]).unwrap();
        file.discard();
        assert_eq!(names(&root), 0);
    }

    #[test]
    fn small_part_of_a_large_file_stays() {
        let root = tempfile::tempdir().unwrap();
        let mut file = part(&root);
        file.expect(WORTH_KEEPING);
        file.write_all(b"small").unwrap();
        drop(file);
        // The next run may fail before it knows the size.
        drop(part(&root));
        assert_eq!(fs::read(part(&root).path()).unwrap(), b"small");
    }

    #[test]
    fn part_in_use_is_not_shared() {
        let root = tempfile::tempdir().unwrap();
        let (first, second) = (part(&root), part(&root));
        assert_ne!(first.path(), second.path());
        drop((first, second));
        assert_eq!(names(&root), 0);
    }

    #[test]
    fn a_part_may_vanish_at_any_moment() {
        let root = tempfile::tempdir().unwrap();
        let target = RootedPath::new(root.path()).join("target");
        let claim =
            || (0..2000).for_each(|_| drop(TempFile::claim_beside(&target, DIGEST).unwrap()));
        std::thread::scope(|scope| (0..4).for_each(|_| drop(scope.spawn(claim))));
        assert_eq!(names(&root), 0);
    }

    #[test]
    fn link_with_the_name_of_a_part_is_not_written_through() {
        let root = tempfile::tempdir().unwrap();
        let path = part(&root).path().to_owned();
        let other = RootedPath::new(root.path()).join("other");
        fs::write(other.unchecked(), "precious").unwrap();
        std::os::unix::fs::symlink(other.unchecked(), &path).unwrap();
        assert_ne!(part(&root).path(), path);
        assert_eq!(fs::read(other.unchecked()).unwrap(), b"precious");
    }
}
