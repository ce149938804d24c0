//! Filling a directory that the user chose, which is empty or missing. Atomic where the system
//! allows it.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use crate::fs::atomic::move_into_place::{move_entries, sync_dir};
use crate::fs::atomic::retry::rename;
use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::path::normalize::parent_or_current_dir;
use crate::fs::tree::directory::TempDir;

/// Whether `dir` is empty or missing.
///
/// Fails if `dir` cannot be listed, e.g. for lack of permission.
pub fn is_empty_or_missing(dir: &Path) -> Result<bool, DiskError> {
    match fs::read_dir(dir) {
        Ok(mut entries) => Ok(entries.next().is_none()),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(dir.symlink_metadata().is_err()),
        Err(error) if error.kind() == ErrorKind::NotADirectory => Ok(false),
        Err(error) => Err(DiskError::wrap("read the directory", dir)(error)),
    }
}

/// Creates a temporary directory for [`fill_dir`]. It is inside `dir` if that exists, since `dir`
/// may be a mount point or the working directory; otherwise it is next to `dir`.
///
/// Fails if the directory or one of its parents cannot be created.
pub fn create_staging_dir(dir: &Path) -> Result<TempDir, DiskError> {
    if dir.is_dir() {
        return TempDir::create_beside(&ConfinedPath::new(dir).join("staged"));
    }
    TempDir::create_beside(&ConfinedPath::from_file(dir))
}

/// Moves everything in `from`, a directory in `staged`, to `dir`. If `dir` is missing, it appears
/// with all its contents at once; otherwise the entries are moved one by one.
///
/// Fails if a move or the sync fails, e.g. because `dir` already has one of the names. Entries that
/// were moved before stay in `dir`.
pub fn fill_dir(staged: &TempDir, from: &ConfinedPath, dir: &Path) -> Result<(), DiskError> {
    if !staged.path().unchecked().starts_with(dir) {
        // Unlike `move_into_place`, this never replaces files that another process has created in
        // the meantime.
        rename(from.checked()?, dir).map_err(DiskError::wrap("move to", dir))?;
        return sync_dir(parent_or_current_dir(dir));
    }

    move_entries(from, &ConfinedPath::new(dir))?;
    sync_dir(dir)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn absent_and_empty_directories_are_filled_and_nothing_else_is_left() {
        for name in ["absent/dir", "empty"] {
            let root = tempfile::tempdir().unwrap();
            fs::create_dir(root.path().join("empty")).unwrap();
            let dir = root.path().join(name);
            assert!(is_empty_or_missing(&dir).unwrap());

            let staged = create_staging_dir(&dir).unwrap();
            let from = staged.path().join("from");
            fs::create_dir_all(from.join("d").unchecked()).unwrap();
            fs::write(from.join("d/file").unchecked(), "").unwrap();

            fill_dir(&staged, &from, &dir).unwrap();
            drop(staged);

            assert!(dir.join("d/file").is_file());
            assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
            assert!(!is_empty_or_missing(&dir).unwrap());
        }
    }

    #[test]
    fn files_created_concurrently_are_not_replaced() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("dir");
        for exists in [false, true] {
            let staged = create_staging_dir(&dir).unwrap();
            let from = staged.path().join("from");
            fs::create_dir(from.unchecked()).unwrap();
            fs::write(from.join("file").unchecked(), "ours").unwrap();
            fs::create_dir_all(&dir).unwrap();
            fs::write(dir.join("file"), "theirs").unwrap();

            assert!(fill_dir(&staged, &from, &dir).is_err(), "{exists}");
            assert_eq!(fs::read(dir.join("file")).unwrap(), b"theirs");
        }
    }

    #[test]
    fn files_and_broken_links_are_not_empty_directories() {
        let root = tempfile::tempdir().unwrap();
        let file = root.path().join("file");
        fs::write(&file, "").unwrap();
        assert!(!is_empty_or_missing(&file).unwrap());

        #[cfg(unix)]
        {
            let link = root.path().join("link");
            std::os::unix::fs::symlink("nowhere", &link).unwrap();
            assert!(!is_empty_or_missing(&link).unwrap());
        }
    }
}
