//! Creating and removing directories. Never follows symbolic links.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use crate::fs::atomic::move_into_place::{Durability, move_into_place, retry_while_blocked};
use crate::fs::atomic::temp::temp_builder;
use crate::fs::error::DiskError;
use crate::fs::lock::{FileLock, InUseMarker};
use crate::fs::path::confined::ConfinedPath;
use crate::fs::path::resolved::parent_or_current_dir;
use crate::fs::system;

/// Creates `path` and its missing parents.
///
/// Fails if `path` has a symlink below its root, or a directory cannot be created.
pub fn create_dir_all(path: &ConfinedPath) -> Result<(), DiskError> {
    path.create_all()
}

/// Removes the entry at `path`: a directory with its contents, a file, or a link (not its target).
///
/// Succeeds if the path does not exist.
///
/// Fails if a parent below the root is a symlink, or an entry cannot be removed.
pub fn remove_dir_all(path: &ConfinedPath) -> Result<(), DiskError> {
    path.check_no_symlink_parents()?;
    remove_all(path.unchecked())
}

/// Removes the file, symlink or directory at `path`, whose parents were already checked for
/// symlinks.
pub(crate) fn remove_all(path: &Path) -> Result<(), DiskError> {
    match retry_while_blocked(|| remove(path)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(DiskError::wrap("remove", path)(error))
        }
        _ => Ok(()),
    }
}

fn remove(path: &Path) -> io::Result<()> {
    let kind = fs::symlink_metadata(path)?.file_type();
    // On Windows, a link to a directory is removed like a directory. The standard library removes
    // both without following links.
    if kind.is_dir() || (cfg!(windows) && kind.is_symlink() && path.is_dir()) {
        fs::remove_dir_all(path)
    } else {
        fs::remove_file(path)
    }
}

/// A directory that is being filled. Dropping it removes it; [`TempDir::persist`] moves it into
/// place.
#[derive(Debug)]
pub struct TempDir {
    path: ConfinedPath,
    inner: tempfile::TempDir,
    /// Prevents other processes from treating the directory as a leftover. Has no file where
    /// directories cannot be locked.
    _lock: FileLock,
}

impl TempDir {
    /// Creates an empty directory next to `target`. Creates missing parents.
    ///
    /// Fails if a parent below the root is a symlink, or a directory cannot be created.
    pub fn create_beside(target: &ConfinedPath) -> Result<Self, DiskError> {
        target.create_parents()?;
        Self::create(&temp_builder(), parent_or_current_dir(target.unchecked()))
    }

    /// Creates an empty directory in `dir` that only its owner can access (mode 0700), for secrets.
    ///
    /// Fails if `dir` has a symlink below its root, or a directory cannot be created.
    pub fn create_private_in(dir: &ConfinedPath) -> Result<Self, DiskError> {
        create_dir_all(dir)?;
        let mut builder = temp_builder();
        system::set_private_dir_mode(&mut builder);
        Self::create(&builder, dir.unchecked())
    }

    fn create(builder: &tempfile::Builder<'_, '_>, dir: &Path) -> Result<Self, DiskError> {
        let mut marker = InUseMarker::default();
        loop {
            let created = builder.tempdir_in(dir);
            let inner = created.map_err(DiskError::wrap("create a temporary directory in", dir))?;
            if let Some(lock) = lock_dir(inner.path(), &mut marker)? {
                return Ok(Self { path: ConfinedPath::new(inner.path()), inner, _lock: lock });
            }
        }
    }

    /// The path until the directory is moved into place.
    pub fn path(&self) -> &ConfinedPath {
        &self.path
    }

    /// Moves the directory to `target`, which it replaces. Nothing is synced.
    ///
    /// Fails if [`move_into_place()`] does. The temporary directory is then removed.
    pub fn persist(self, target: &ConfinedPath) -> Result<(), DiskError> {
        move_into_place(&self.path, target, Durability::Unsynced)?;
        self.keep();
        Ok(())
    }

    /// Leaves the directory where it is.
    pub(crate) fn keep(self) {
        let _ = self.inner.keep();
    }
}

/// Locks a new directory if the system supports it; `None` if another process has just removed it
/// as a leftover.
fn lock_dir(path: &Path, marker: &mut InUseMarker) -> Result<Option<FileLock>, DiskError> {
    if !cfg!(unix) {
        return Ok(Some(FileLock::from_locked_file(None)));
    }

    let dir = match File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened.map_err(DiskError::wrap("open", path))?,
    };
    Ok(marker.mark(&dir, path).then(|| FileLock::from_locked_file(Some(dir))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn persists_to_a_missing_target() {
        let root = tempfile::tempdir().unwrap();
        let target = ConfinedPath::new(root.path()).join("target");
        let temp = TempDir::create_beside(&target).unwrap();
        fs::write(temp.path().join("new").unchecked(), "").unwrap();

        temp.persist(&target).unwrap();

        assert!(target.join("new").unchecked().is_file());
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1);
    }

    #[test]
    fn removing_a_missing_path_succeeds() {
        let root = tempfile::tempdir().unwrap();
        remove_dir_all(&ConfinedPath::new(root.path()).join("none")).unwrap();
    }

    #[cfg(unix)]
    #[test]
    fn private_directory_has_mode_0700() {
        use std::os::unix::fs::PermissionsExt;

        let root = tempfile::tempdir().unwrap();
        let private = TempDir::create_private_in(&ConfinedPath::new(root.path())).unwrap();
        let mode = private.path().unchecked().metadata().unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o700);
    }

    #[cfg(unix)]
    #[test]
    fn removing_a_symlink_keeps_its_target() {
        let root = tempfile::tempdir().unwrap();
        let link = ConfinedPath::new(root.path()).join("link");
        let outside = ConfinedPath::new(root.path()).join("outside");
        create_dir_all(&outside.join("theirs")).unwrap();
        std::os::unix::fs::symlink(outside.unchecked(), link.unchecked()).unwrap();

        remove_dir_all(&link).unwrap();

        assert!(link.unchecked().symlink_metadata().is_err());
        assert!(outside.join("theirs").unchecked().is_dir());
    }
}
