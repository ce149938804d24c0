//! A lock between processes, on a dedicated file.
//!
//! Every process that can open the file can lock it and make the others wait. Only its owner can
//! therefore open it, unless several users work in the same directory. If another user has
//! created a file that should be private, it is not waited for.

use std::fs::{File, OpenOptions, TryLockError};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{io, thread};

use crate::disk::wait::{LOOK_AGAIN, PATIENCE};
use crate::disk::{DiskError, RootedPath, system};

/// A held lock. It is released when it is dropped or the process ends in any way.
///
/// The file is never removed, because two processes could then lock two files with the same name.
#[derive(Debug)]
pub struct FileLock {
    /// `None` if the file system does not support locks. Writes are atomic in any case.
    _file: Option<File>,
}

impl FileLock {
    /// Locks the file at `path` and creates it if it is missing. Waits for other processes, and
    /// calls `on_wait` once after a second. Blocks until the lock is free or the user stops the
    /// program ([`stop_waiting`]).
    ///
    /// If the file system does not support locks, this logs a warning and the lock counts as held.
    pub fn exclusive(path: &RootedPath, on_wait: impl FnOnce()) -> Result<Self, DiskError> {
        let file = open(path, Lockers::Owner)?;
        let mut on_wait = Some(on_wait);
        for look in 0_usize.. {
            if let Some(done) = attempt(&file, path, Lockers::Owner)? {
                return Ok(Self { _file: done.then_some(file) });
            }
            if IS_STOPPED.load(Ordering::Relaxed) {
                break;
            }
            if look == PATIENCE
                && let Some(on_wait) = on_wait.take()
            {
                on_wait();
            }
            thread::sleep(LOOK_AGAIN);
        }
        Err(DiskError::on("lock", path)(io::ErrorKind::Interrupted.into()))
    }

    /// Like [`FileLock::exclusive`], but returns `None` instead of waiting.
    pub fn try_exclusive(path: &RootedPath) -> Result<Option<Self>, DiskError> {
        Self::try_for(path, Lockers::Owner)
    }

    /// Like [`FileLock::try_exclusive`], for a directory in which several users may work.
    pub fn try_exclusive_among_users(path: &RootedPath) -> Result<Option<Self>, DiskError> {
        Self::try_for(path, Lockers::Users)
    }

    /// A lock that is already held on `file`; `None` if the file system does not support locks.
    pub(super) fn held(file: Option<File>) -> Self {
        Self { _file: file }
    }

    fn try_for(path: &RootedPath, lockers: Lockers) -> Result<Option<Self>, DiskError> {
        let file = open(path, lockers)?;
        Ok(attempt(&file, path, lockers)?.map(|done| Self { _file: done.then_some(file) }))
    }
}

/// Ends all current and future waits for locks, because the program is about to exit.
pub fn stop_waiting() {
    IS_STOPPED.store(true, Ordering::Relaxed);
}

static IS_STOPPED: AtomicBool = AtomicBool::new(false);

/// Who can use a new lock file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Lockers {
    /// Only the user who creates it.
    Owner,
    /// Everyone whom the umask allows.
    Users,
}

/// Opens a lock file and creates it if it is missing. Does not follow links.
pub(super) fn open(path: &RootedPath, lockers: Lockers) -> Result<File, DiskError> {
    path.refuse_links()?;
    let mut options = OpenOptions::new();
    options.read(true).write(true).create(true).truncate(false);
    system::follow_no_link(&mut options);
    if lockers == Lockers::Owner {
        system::owners_alone(&mut options);
    }
    let file = options.open(path).map_err(DiskError::on("open the lock file", path))?;
    // Another program may have created the file, or changed its mode.
    if lockers == Lockers::Owner
        && let Err(error) = system::close_file(&file)
    {
        log::debug!("cannot set the mode of `{}`: {error}", path.display());
    }
    Ok(file)
}

/// `Some(true)` if locked, `Some(false)` if the file system does not support locks, `None` if
/// another process holds the lock.
fn attempt(file: &File, path: &Path, lockers: Lockers) -> Result<Option<bool>, DiskError> {
    let done = judged(file.try_lock(), path)?;
    let is_foreign = || file.metadata().is_ok_and(|it| system::is_anothers(&it));
    if done.is_none() && lockers == Lockers::Owner && is_foreign() {
        let error = io::Error::other("it is in use, and belongs to another user");
        return Err(DiskError::on("lock", path)(error));
    }
    Ok(done)
}

/// Interprets the result of an attempt to lock, like [`attempt`].
pub(super) fn judged(
    answer: Result<(), TryLockError>,
    path: &Path,
) -> Result<Option<bool>, DiskError> {
    match answer {
        Ok(()) => Ok(Some(true)),
        Err(TryLockError::WouldBlock) => Ok(None),
        Err(TryLockError::Error(error)) if system::has_no_locks(&error) => {
            // Each message is shown once, so this one names the file system, not the file.
            let root = system::file_system_of(path).display();
            log::warn!(
                "the file system at `{root}` does not support locks; continuing without them"
            );
            Ok(Some(false))
        }
        Err(TryLockError::Error(error)) => Err(DiskError::on("lock", path)(error)),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn second_lock_is_refused_until_the_first_is_dropped() {
        let root = tempfile::tempdir().unwrap();
        let path = RootedPath::new(root.path()).join("lock");
        let held = FileLock::exclusive(&path, || panic!("nobody else holds it")).unwrap();
        assert!(FileLock::try_exclusive(&path).unwrap().is_none());
        drop(held);
        assert!(FileLock::try_exclusive(&path).unwrap().is_some());
    }

    #[test]
    fn waiting_is_announced_and_ends_with_the_other_lock() {
        let root = tempfile::tempdir().unwrap();
        let path = RootedPath::new(root.path()).join("lock");
        let held = FileLock::exclusive(&path, || ()).unwrap();
        let (waits, announced) = mpsc::channel();
        std::thread::scope(|scope| {
            let waiter =
                scope.spawn(|| FileLock::exclusive(&path, move || waits.send(()).unwrap()));
            announced.recv().unwrap();
            drop(held);
            waiter.join().unwrap().unwrap();
        });
    }

    #[cfg(unix)]
    #[test]
    fn private_lock_file_of_another_user_is_not_waited_for() {
        let root = tempfile::tempdir().unwrap();
        let path = RootedPath::new(root.path()).join("lock");
        let _held = FileLock::try_exclusive(&path).unwrap();
        // Only the administrator can give files away.
        let is_given = std::os::unix::fs::chown(&path, Some(65533), None).is_ok();
        assert_eq!(FileLock::try_exclusive(&path).is_err(), is_given);
        assert!(FileLock::try_exclusive_among_users(&path).unwrap().is_none());
    }

    #[cfg(unix)]
    #[test]
    fn a_lock_file_that_others_can_read_becomes_private() {
        use std::os::unix::fs::PermissionsExt;

        let root = tempfile::tempdir().unwrap();
        let path = RootedPath::new(root.path()).join("lock");
        File::create(&path).unwrap().set_permissions(PermissionsExt::from_mode(0o644)).unwrap();
        FileLock::try_exclusive(&path).unwrap();
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }
}
