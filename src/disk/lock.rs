//! A lock between processes, on a dedicated file.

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
        let file = open(path)?;
        let mut on_wait = Some(on_wait);
        for look in 0_usize.. {
            if let Some(done) = judged(file.try_lock(), path.unchecked())? {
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
        Err(DiskError::on("lock", path.unchecked())(io::ErrorKind::Interrupted.into()))
    }

    /// Like [`FileLock::exclusive`], but returns `None` instead of waiting.
    pub fn try_exclusive(path: &RootedPath) -> Result<Option<Self>, DiskError> {
        let file = open(path)?;
        Ok(judged(file.try_lock(), path.unchecked())?
            .map(|done| Self { _file: done.then_some(file) }))
    }

    /// A lock that is already held on `file`; `None` if the file system does not support locks.
    pub(super) fn held(file: Option<File>) -> Self {
        Self { _file: file }
    }
}

/// Ends all current and future waits for locks, because the program is about to exit.
pub fn stop_waiting() {
    IS_STOPPED.store(true, Ordering::Relaxed);
}

static IS_STOPPED: AtomicBool = AtomicBool::new(false);

/// Opens a lock file and creates it if it is missing. Does not follow links.
pub(super) fn open(path: &RootedPath) -> Result<File, DiskError> {
    path.refuse_links()?;
    let mut options = OpenOptions::new();
    options.read(true).write(true).create(true).truncate(false);
    system::follow_no_link(&mut options);
    options.open(path.unchecked()).map_err(DiskError::on("open the lock file", path.unchecked()))
}

/// Interprets an attempt to lock: `Some(true)` if locked, `Some(false)` if the file system does not
/// support locks, `None` if another process holds the lock.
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
            tracing::warn!(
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
}
