//! Locks between processes: [`FileLock`] among runs of this program, on a dedicated file or a
//! directory, and [`FcntlLock`] with the tools.

use std::collections::BTreeSet;
use std::fs::{File, OpenOptions, TryLockError};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::{io, thread};

use parking_lot::Mutex;

use crate::diagnostic::UserDisplay;
use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::path::resolved::parent_or_current_dir;
use crate::fs::system;
use crate::task::{POLL_INTERVAL, POLLS_BEFORE_NOTICE};

/// How often [`FileLock::exclusive_dir`] tries, which takes two seconds.
const MAX_DIR_POLLS: usize = 200;

/// A held lock. It is released when it is dropped or the process ends in any way.
///
/// The file is never removed, because two processes could then lock two files with the same name.
#[derive(Debug)]
pub struct FileLock {
    /// `None` if the file system does not support locks. Writes are atomic in any case.
    file: Option<File>,
}

impl FileLock {
    /// Locks the file at `path` and creates it if it is missing. Waits for other processes, and
    /// calls `on_wait` once after a second. Blocks until the lock is free or the user stops the
    /// program (`cancel_lock_waits`).
    ///
    /// If the file system does not support locks, this logs a warning and the lock counts as held.
    ///
    /// Fails if `path` has a symlink below its root, the file cannot be opened or locked, or the
    /// wait is cancelled (`ErrorKind::Interrupted`).
    pub fn exclusive(path: &ConfinedPath, on_wait: impl FnOnce()) -> Result<Self, DiskError> {
        Self::acquire(open_lock_file(path)?, File::try_lock, path, on_wait)
    }

    /// Like [`FileLock::exclusive`], but other processes can hold a shared lock at the same time.
    ///
    /// Fails if [`FileLock::exclusive`] would.
    pub fn shared(path: &ConfinedPath, on_wait: impl FnOnce()) -> Result<Self, DiskError> {
        Self::acquire(open_lock_file(path)?, File::try_lock_shared, path, on_wait)
    }

    /// Like [`FileLock::exclusive`], but writes nothing. If the file is missing, no other process
    /// can hold the lock, so this succeeds without one.
    ///
    /// Fails if `path` has a symlink below its root, an existing file cannot be opened or locked,
    /// or the wait is cancelled.
    pub fn exclusive_read_only(
        path: &ConfinedPath,
        on_wait: impl FnOnce(),
    ) -> Result<Self, DiskError> {
        match File::open(path.checked()?) {
            Ok(file) => Self::acquire(file, File::try_lock, path, on_wait),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self { file: None }),
            Err(error) => Err(DiskError::wrap("open the lock file", path.unchecked())(error)),
        }
    }

    /// Locks the directory `dir` itself, for a short step of reading and then writing files in it.
    /// That leaves no file in a checkout. Blocks the thread.
    ///
    /// Continues without the lock where directories cannot be locked, as on Windows. It also does so
    /// after a while, because the caller's own parent may hold the lock, as in `flock . COMMAND`.
    pub fn exclusive_dir(dir: &Path) -> Self {
        let Ok(file) = File::open(dir) else { return Self { file: None } };

        for _ in 0..MAX_DIR_POLLS {
            match file.try_lock() {
                Ok(()) => return Self { file: Some(file) },
                Err(TryLockError::WouldBlock) => thread::sleep(POLL_INTERVAL),
                Err(TryLockError::Error(_)) => break,
            }
        }

        tracing::info!("continuing without a lock on `{}`", dir.display());
        Self { file: None }
    }

    fn acquire(
        file: File,
        try_lock: fn(&File) -> Result<(), TryLockError>,
        path: &ConfinedPath,
        on_wait: impl FnOnce(),
    ) -> Result<Self, DiskError> {
        let mut on_wait = Some(on_wait);
        for attempt in 0_usize.. {
            if let Some(is_locked) = interpret_try_lock(try_lock(&file), path.unchecked())? {
                return Ok(Self { file: is_locked.then_some(file) });
            }
            if IS_CANCELLED.load(Ordering::Relaxed) {
                break;
            }

            if attempt == POLLS_BEFORE_NOTICE
                && let Some(on_wait) = on_wait.take()
            {
                on_wait();
            }
            thread::sleep(POLL_INTERVAL);
        }

        Err(DiskError::wrap("lock", path.unchecked())(io::ErrorKind::Interrupted.into()))
    }

    /// Like [`FileLock::exclusive`], but returns `None` instead of waiting.
    ///
    /// Fails if `path` has a symlink below its root, or the file cannot be opened or locked.
    pub fn try_exclusive(path: &ConfinedPath) -> Result<Option<Self>, DiskError> {
        let file = open_lock_file(path)?;
        Ok(interpret_try_lock(file.try_lock(), path.unchecked())?
            .map(|is_locked| Self { file: is_locked.then_some(file) }))
    }

    /// A lock that is already held on `file`; `None` if the file system does not support locks.
    pub(crate) fn from_locked_file(file: Option<File>) -> Self {
        Self { file }
    }
}

impl Drop for FileLock {
    /// Closing the file is not enough. A child process that another thread is starting has a copy
    /// of each descriptor until it calls `exec`, and that copy would keep the lock (flock(2)).
    fn drop(&mut self) {
        if let Some(file) = &self.file {
            // If this fails, the lock still ends with the last descriptor.
            let _ = file.unlock();
        }
    }
}

/// Marks a new temporary file or directory as being in use, in several attempts if necessary.
#[derive(Default)]
pub(crate) struct InUseMarker {
    lost_races: usize,
}

impl InUseMarker {
    /// After this many lost races, the file is used without a lock. Otherwise, any user who can
    /// read the directory could block this process forever by locking each new file first.
    pub(crate) const MAX_ATTEMPTS: usize = 10;

    /// Locks the file; `false` if another process is deleting it as stale. On file systems
    /// without locks, its age decides whether it is stale.
    pub(crate) fn mark(&mut self, file: &File, path: &Path) -> bool {
        match system::try_lock_temp(file) {
            Ok(()) => path.symlink_metadata().is_ok(),
            Err(TryLockError::WouldBlock) => {
                self.lost_races += 1;
                self.lost_races >= Self::MAX_ATTEMPTS
            }
            // Network file systems refuse locks with many different errors.
            Err(TryLockError::Error(_)) => true,
        }
    }
}

/// Ends all current and future waits for locks, because the program is about to exit.
pub fn cancel_lock_waits() {
    IS_CANCELLED.store(true, Ordering::Relaxed);
}

static IS_CANCELLED: AtomicBool = AtomicBool::new(false);

/// Opens a lock file and creates it if it is missing. Does not follow links.
fn open_lock_file(path: &ConfinedPath) -> Result<File, DiskError> {
    path.check_no_symlink_parents()?;

    let mut options = OpenOptions::new();
    options.read(true).write(true).create(true).truncate(false);
    system::set_no_follow(&mut options);

    let opened = options.open(path.unchecked());
    let file = opened.map_err(DiskError::wrap("open the lock file", path.unchecked()))?;
    path.pass_access_to(path.unchecked());
    Ok(file)
}

/// Interprets an attempt to lock: `Some(true)` if locked, `Some(false)` if the file system does not
/// support locks, `None` if another process holds the lock.
fn interpret_try_lock(
    result: Result<(), TryLockError>,
    path: &Path,
) -> Result<Option<bool>, DiskError> {
    match result {
        Ok(()) => Ok(Some(true)),
        Err(TryLockError::WouldBlock) => Ok(None),
        Err(TryLockError::Error(error)) if system::is_locking_unsupported(&error) => {
            // The printer drops repeated warnings, so this one names the file system, not the file.
            let root = system::mount_point(path).user_display();
            tracing::warn!(
                "the file system at `{root}` does not support locks; continuing without them"
            );
            Ok(Some(false))
        }
        Err(TryLockError::Error(error)) => Err(DiskError::wrap("lock", path)(error)),
    }
}

/// The files that this process has locked or is about to lock.
static CLAIMED_PATHS: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

/// A lock between processes, of the kind that Go and C programs take with `fcntl`. On Unix, it is
/// independent of `FileLock`: neither kind sees the other.
///
/// Such a lock belongs to the process. It does not exclude other threads, and is lost as soon as
/// the process closes the file anywhere. This module therefore keeps a list of locked files and
/// never opens one of them twice.
///
/// It is released when it is dropped or the process ends in any way. The file is never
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
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn second_file_lock_is_refused_until_the_first_is_dropped() {
        let root = tempfile::tempdir().unwrap();
        let path = ConfinedPath::new(root.path()).join("lock");

        let lock = FileLock::exclusive(&path, || panic!("nobody else holds it")).unwrap();
        assert!(FileLock::try_exclusive(&path).unwrap().is_none());

        drop(lock);
        assert!(FileLock::try_exclusive(&path).unwrap().is_some());
    }

    #[test]
    fn lock_ends_although_a_copy_of_its_descriptor_is_open() {
        let root = tempfile::tempdir().unwrap();
        let path = ConfinedPath::new(root.path()).join("lock");

        for acquire in [FileLock::exclusive, FileLock::shared] {
            let lock = acquire(&path, || panic!("nobody else holds it")).unwrap();
            // A child process has such a copy while it starts.
            let _copy = lock.file.as_ref().unwrap().try_clone().unwrap();

            drop(lock);
            assert!(FileLock::try_exclusive(&path).unwrap().is_some());
        }
    }

    #[test]
    fn shared_lock_lasts_until_its_last_holder_drops_it() {
        let root = tempfile::tempdir().unwrap();
        let path = ConfinedPath::new(root.path()).join("lock");
        let [first, second] = [(); 2].map(|()| FileLock::shared(&path, || ()).unwrap());

        drop(first);
        assert!(FileLock::try_exclusive(&path).unwrap().is_none());

        drop(second);
        assert!(FileLock::try_exclusive(&path).unwrap().is_some());
    }

    #[test]
    fn waiting_is_announced_and_ends_with_the_other_lock() {
        let root = tempfile::tempdir().unwrap();
        let path = ConfinedPath::new(root.path()).join("lock");
        let lock = FileLock::exclusive(&path, || ()).unwrap();
        let (sender, receiver) = mpsc::channel();

        std::thread::scope(|scope| {
            let waiter =
                scope.spawn(|| FileLock::exclusive(&path, move || sender.send(()).unwrap()));
            receiver.recv().unwrap();
            drop(lock);
            waiter.join().unwrap().unwrap();
        });
    }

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
