//! Removing temporary files and directories of killed processes.

use std::fs::{self, DirEntry, File, Metadata, OpenOptions, TryLockError};
use std::io;
use std::path::Path;
use std::time::Duration;

use crate::fs::atomic::temp::{PART_SUFFIX, TEMP_PREFIX, TEMP_SUFFIX};
use crate::fs::error::DiskError;
use crate::fs::lock::FileLock;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::system;
use crate::fs::tree::directory::{TempDir, remove_dir_all};
use crate::fs::tree::walk::file_names;

/// Partial downloads are kept for this long.
const PARTIAL_MAX_AGE: Duration = Duration::from_hours(7 * 24);

/// If a temporary file cannot be locked, it counts as abandoned after this time.
const UNLOCKED_MAX_AGE: Duration = Duration::from_hours(24);

impl TempDir {
    /// Like [`Self::create_private_in`], and removes the temporary files that killed runs left in
    /// `dir`.
    ///
    /// Fails if `dir` or the new directory cannot be created. A failed cleanup is only logged.
    pub fn create_scratch_in(dir: &Path) -> Result<Self, DiskError> {
        let dir = ConfinedPath::new(dir);
        try_remove_stale_temps(&dir);
        Self::create_private_in(&dir)
    }
}

/// Removes the temporary files and directories in `dir` that no process uses, and returns their
/// number.
///
/// A temporary file is in use while its owner holds the lock on it. If it cannot be locked, it
/// counts as in use for a day. Partial downloads are kept for a week, so that another run can
/// continue them. Leftovers that cannot be removed are only logged.
///
/// Fails if a parent below the root is a symlink, or `dir` is missing or cannot be listed.
pub fn remove_stale_temps(dir: &ConfinedPath) -> Result<usize, DiskError> {
    dir.check_no_symlink_parents()?;

    let mut removed = 0;
    for entry in fs::read_dir(dir.unchecked())
        .map_err(DiskError::wrap("read the directory", dir.unchecked()))?
    {
        let entry = entry.map_err(DiskError::wrap("read the directory", dir.unchecked()))?;
        // The lock is held until the leftover is removed, so that its name is not reused before.
        let Some(_lock) = min_stale_age(&entry).and_then(|age| claim_if_stale(&entry, age)) else {
            continue;
        };

        match remove_dir_all(&dir.join(entry.file_name())) {
            Ok(()) => removed += 1,
            Err(error) => tracing::info!("{error}: {}", error.source),
        }
    }

    Ok(removed)
}

/// Like [`remove_stale_temps`], for a caller that can do without it. A failure is only logged, and a
/// missing `dir` is none.
pub fn try_remove_stale_temps(dir: &ConfinedPath) {
    if dir.unchecked().is_dir()
        && let Err(error) = remove_stale_temps(dir)
    {
        tracing::info!("{error}: {}", error.source);
    }
}

/// Like [`remove_stale_temps`], but also searches the directories below `dir`, up to `levels`
/// levels.
///
/// Fails if a parent below the root is a symlink, or a directory cannot be listed. A missing `dir`
/// is not an error.
pub fn remove_stale_temps_below(dir: &ConfinedPath, levels: usize) -> Result<(), DiskError> {
    if levels == 0 || !dir.unchecked().symlink_metadata().is_ok_and(|metadata| metadata.is_dir()) {
        return Ok(());
    }

    remove_stale_temps(dir)?;
    for name in file_names(dir.unchecked())? {
        if !name.starts_with(TEMP_PREFIX) {
            remove_stale_temps_below(&dir.join(name), levels - 1)?;
        }
    }
    Ok(())
}

/// The age from which a temporary file or partial download may be removed; `None` if `entry` is
/// neither.
fn min_stale_age(entry: &DirEntry) -> Option<Duration> {
    let name = entry.file_name();
    let name = name.to_str()?.strip_prefix(TEMP_PREFIX)?;
    if name.ends_with(PART_SUFFIX) {
        return Some(PARTIAL_MAX_AGE);
    }
    name.ends_with(TEMP_SUFFIX).then_some(Duration::ZERO)
}

/// Claims a leftover, with a lock if possible; `None` if it is or might be in use, for example
/// because it just vanished.
fn claim_if_stale(entry: &DirEntry, age: Duration) -> Option<FileLock> {
    let metadata = entry.metadata().ok()?;
    // Opening a pipe or device could block. This program creates neither those nor links.
    let is_file_or_dir = metadata.is_file() || metadata.is_dir();
    if !is_file_or_dir || !is_older_than(&metadata, age) {
        return None;
    }

    match lock(&entry.path()) {
        Ok(file) => Some(FileLock::from_locked_file(Some(file))),
        Err(TryLockError::WouldBlock) => None,
        Err(TryLockError::Error(_)) => is_older_than(&metadata, age.max(UNLOCKED_MAX_AGE))
            .then(|| FileLock::from_locked_file(None)),
    }
}

fn lock(path: &Path) -> Result<File, TryLockError> {
    let mut options = OpenOptions::new();
    system::set_no_follow(options.read(true));
    system::deny_other_writers(&mut options);
    let file = match options.open(path) {
        Err(error) if system::is_sharing_violation(&error) => Err(TryLockError::WouldBlock),
        opened => opened.map_err(TryLockError::Error),
    }?;

    system::try_lock_temp(&file)?;
    Ok(file)
}

fn is_older_than(metadata: &Metadata, age: Duration) -> bool {
    let elapsed = || metadata.modified()?.elapsed().map_err(io::Error::other);
    age.is_zero() || elapsed().is_ok_and(|elapsed| elapsed >= age)
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use super::*;
    use crate::fs::atomic::temp::TempFile;

    fn backdate(path: &Path, age: Duration) {
        let past = SystemTime::now() - age;
        File::open(path).unwrap().set_modified(past).unwrap();
    }

    #[test]
    fn partial_downloads_are_kept_for_a_week() {
        let root = tempfile::tempdir().unwrap();
        let paths = ["waiting", "forgotten"].map(|name| {
            let path = root.path().join(format!("{TEMP_PREFIX}{name}{PART_SUFFIX}"));
            fs::write(&path, "").unwrap();
            path
        });
        backdate(&paths[0], PARTIAL_MAX_AGE / 2);
        backdate(&paths[1], 2 * PARTIAL_MAX_AGE);

        assert_eq!(remove_stale_temps(&ConfinedPath::new(root.path())).unwrap(), 1);
        assert!(paths[0].exists() && !paths[1].exists());
    }

    #[test]
    fn removes_temporaries_that_no_process_uses() {
        let root = tempfile::tempdir().unwrap();
        let path = |name: &str| root.path().join(name);
        let others = [".provender-lock", "provender.tmp", "file"].map(path);
        for path in others.iter().chain([&path(".provender-left.tmp")]) {
            fs::write(path, "").unwrap();
        }
        fs::create_dir_all(path(".provender-dir.tmp/inner")).unwrap();
        fs::create_dir(path("below")).unwrap();
        fs::write(path("below/.provender-left.tmp"), "").unwrap();
        let dir = ConfinedPath::new(root.path());

        // Windows cannot lock a directory, so a new one counts as in use.
        assert_eq!(remove_stale_temps(&dir).unwrap(), if cfg!(windows) { 1 } else { 2 });
        assert!(others.iter().all(|path| path.exists()));

        remove_stale_temps_below(&dir, 1).unwrap();
        assert!(path("below/.provender-left.tmp").exists());
        remove_stale_temps_below(&dir, 2).unwrap();
        assert!(!path("below/.provender-left.tmp").exists());
    }

    #[test]
    fn leaves_temporaries_that_are_in_use() {
        let root = tempfile::tempdir().unwrap();
        let file = TempFile::create_beside(&ConfinedPath::new(root.path()).join("file")).unwrap();
        let dir = TempDir::create_beside(&ConfinedPath::new(root.path()).join("dir")).unwrap();

        assert_eq!(remove_stale_temps(&ConfinedPath::new(root.path())).unwrap(), 0);
        assert!(file.path().exists() && dir.path().unchecked().exists());
    }

    #[cfg(unix)]
    #[test]
    fn leaves_a_link_with_the_name_of_a_temporary() {
        let root = tempfile::tempdir().unwrap();
        let link = ConfinedPath::new(root.path()).join(".provender-link.tmp");
        std::os::unix::fs::symlink(
            ConfinedPath::new(root.path()).join("none").unchecked(),
            link.unchecked(),
        )
        .unwrap();

        assert_eq!(remove_stale_temps(&ConfinedPath::new(root.path())).unwrap(), 0);
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn leaves_a_pipe_with_the_name_of_a_temporary_without_opening_it() {
        use rustix::fs::{CWD, FileType, Mode, Timespec, Timestamps, mknodat, utimensat};

        let root = tempfile::tempdir().unwrap();
        let pipe = ConfinedPath::new(root.path()).join(".provender-pipe.tmp");
        mknodat(CWD, pipe.unchecked(), FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).unwrap();
        let past = Timespec { tv_sec: 0, tv_nsec: 0 };
        let times = Timestamps { last_access: past, last_modification: past };
        utimensat(CWD, pipe.unchecked(), &times, rustix::fs::AtFlags::empty()).unwrap();

        assert_eq!(remove_stale_temps(&ConfinedPath::new(root.path())).unwrap(), 0);
    }
}
