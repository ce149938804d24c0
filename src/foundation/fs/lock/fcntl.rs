//! A lock between processes, of the kind that Go and C programs take with `fcntl`. On Unix, it is
//! independent of [`FileLock`](crate::fs::lock::file::FileLock): neither kind sees the other.
//!
//! Such a lock belongs to the process. It does not exclude other threads, and is lost as soon as
//! the process closes the file anywhere. This module therefore keeps a list of locked files and
//! never opens one of them twice.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;

use crate::fs::error::DiskError;
use crate::fs::lock::file::{interpret_try_lock, open_lock_file};
use crate::fs::path::confined::ConfinedPath;
use crate::fs::path::normalize::parent_or_current_dir;
use crate::fs::system;

/// The files that this process has locked or is about to lock.
static CLAIMED_PATHS: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

/// A held lock. It is released when it is dropped or the process ends in any way. The file is never
/// removed.
#[derive(Debug)]
pub struct FcntlLock {
    /// The locked file; `None` if the file system does not support locks. It must be dropped before
    /// `_claim`, or closing it could release another thread's lock.
    _file: Option<File>,
    _claim: PathClaim,
}

impl FcntlLock {
    /// Locks the file at `path` and creates it if it is missing; `None` if another process or
    /// thread holds the lock. If the file system does not support locks, this logs a warning and
    /// the lock counts as held.
    ///
    /// Fails if the file cannot be opened or created, or the system reports another error while
    /// locking it.
    pub fn try_exclusive(path: &ConfinedPath) -> Result<Option<Self>, DiskError> {
        let Some(claim) = PathClaim::try_new(path.unchecked()) else {
            return Ok(None);
        };

        let file = open_lock_file(path)?;
        let locked = interpret_try_lock(system::try_fcntl_lock(&file), path.unchecked())?;
        Ok(locked.map(|is_locked| Self { _file: is_locked.then_some(file), _claim: claim }))
    }
}

/// Permission to open a lock file, which only one owner in this process has at a time.
#[derive(Debug)]
struct PathClaim(PathBuf);

impl PathClaim {
    fn try_new(path: &Path) -> Option<Self> {
        // Use the same name for the file, whatever path leads to it.
        let dir = crate::fs::canonicalize(parent_or_current_dir(path));
        let name = match (dir, path.file_name()) {
            (Ok(dir), Some(name)) => dir.join(name),
            _ => path.to_owned(),
        };

        let is_first = CLAIMED_PATHS.lock().insert(name.clone());
        is_first.then(|| Self(name))
    }
}

impl Drop for PathClaim {
    fn drop(&mut self) {
        CLAIMED_PATHS.lock().remove(&self.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn second_lock_is_refused_until_the_first_is_dropped() {
        let root = tempfile::tempdir().unwrap();
        let path = ConfinedPath::new(root.path()).join("lock");

        let lock = FcntlLock::try_exclusive(&path).unwrap().unwrap();
        let alias = ConfinedPath::new(root.path()).join(".").join("lock");
        assert!(FcntlLock::try_exclusive(&alias).unwrap().is_none());

        drop(lock);
        assert!(FcntlLock::try_exclusive(&alias).unwrap().is_some());
        assert!(path.unchecked().is_file());
    }

    #[test]
    fn file_that_cannot_be_opened_is_reported_and_not_claimed() {
        let root = tempfile::tempdir().unwrap();
        let path = ConfinedPath::new(root.path()).join("none/lock");
        for _ in 0..2 {
            assert_eq!(FcntlLock::try_exclusive(&path).unwrap_err().path, *path.unchecked());
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn lock_is_a_posix_advisory_write_lock() {
        use std::os::fd::AsRawFd;

        let root = tempfile::tempdir().unwrap();
        let path = ConfinedPath::new(root.path()).join("lock");
        let lock = FcntlLock::try_exclusive(&path).unwrap().unwrap();
        let FcntlLock { _file: file, .. } = &lock;
        let duplicate = file.as_ref().unwrap().try_clone().unwrap();

        // `/proc/locks` would repeat or skip lines while other tests take and release locks.
        let fdinfo = format!("/proc/self/fdinfo/{}", duplicate.as_raw_fd());
        let kinds = || -> Vec<String> {
            let text = std::fs::read_to_string(&fdinfo).unwrap();
            let locks = text.lines().filter_map(|line| line.strip_prefix("lock:"));
            let words = locks.map(|line| line.split_whitespace().skip(1).take(3));
            words.map(|words| words.collect::<Vec<_>>().join(" ")).collect()
        };
        assert_eq!(kinds(), ["POSIX ADVISORY WRITE"]);

        // A second attempt must not release the first lock.
        assert!(FcntlLock::try_exclusive(&path).unwrap().is_none());
        assert_eq!(kinds(), ["POSIX ADVISORY WRITE"]);

        drop(lock);
        assert_eq!(kinds(), [""; 0]);
    }
}
