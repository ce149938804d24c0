//! Writes that happen completely or not at all (promise 10).
//!
//! A file is written under a temporary name (`temp`), and gets its own from `move_into_place`. The
//! functions here do that for whole files, directories and symlinks. `partial` keeps unfinished
//! downloads, and `stale` removes what killed runs have left.

pub(super) mod move_into_place;
pub(super) mod partial;
pub(super) mod stale;
pub(super) mod temp;

use std::collections::BTreeSet;
use std::fs::{self, Metadata};
use std::io::{ErrorKind, Write};
use std::path::Path;

use crate::fs::atomic::move_into_place::{
    Durability, move_entries, move_into_place, rename, sync_dir,
};
use crate::fs::atomic::temp::TempFile;
use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::path::resolved::parent_or_current_dir;
use crate::fs::system;
use crate::fs::tree::directory::TempDir;

/// Replaces the file at `path` with one that contains `bytes`. An existing file keeps its mode, and
/// its owner and group as far as this user may assign them. A new file has mode 0644.
///
/// Writes a temporary file next to the target, then renames it. Readers therefore see either the
/// old or the new bytes. A symbolic link at `path` is replaced, not followed.
///
/// Fails if a parent below the root is a symlink, or the new file cannot be written or renamed; the
/// old file is then unchanged. Syncing the directory can also fail, after the rename.
pub fn write_atomically(
    path: &ConfinedPath,
    bytes: &[u8],
    durability: Durability,
) -> Result<(), DiskError> {
    write_beside(path, bytes)?.persist(path, durability)
}

/// Writes and syncs several files, each atomically. That is much faster than one after the other,
/// since the first sync writes all of them to the disk.
///
/// Fails if [`write_atomically`] would for one of the files. None is replaced until all are
/// written, but a failed rename does not undo the earlier ones.
pub fn write_all_atomically(files: &[(ConfinedPath, &[u8])]) -> Result<(), DiskError> {
    let written = files.iter().map(|(path, bytes)| Ok((write_beside(path, bytes)?, path)));
    let written: Vec<_> = written.collect::<Result<_, DiskError>>()?;

    written.iter().try_for_each(|(file, path)| file.sync(path))?;
    written.into_iter().try_for_each(|(file, path)| file.persist(path, Durability::Unsynced))?;

    let dirs: BTreeSet<_> =
        files.iter().map(|(path, _)| parent_or_current_dir(path.unchecked())).collect();
    dirs.into_iter().try_for_each(sync_dir)
}

fn write_beside(path: &ConfinedPath, bytes: &[u8]) -> Result<TempFile, DiskError> {
    let mut temp = TempFile::create_beside(path)?;
    if let Some(old) = existing_file(path) {
        system::copy_mode(&old, temp.file());
        system::copy_owner(&old, temp.file());
    }

    temp.write_all(bytes).map_err(DiskError::wrap("write", path.unchecked()))?;
    Ok(temp)
}

/// The metadata of the regular file at `path`. Does not follow a symlink.
fn existing_file(path: &ConfinedPath) -> Option<Metadata> {
    path.unchecked().symlink_metadata().ok().filter(Metadata::is_file)
}

/// Like [`write_atomically`], but only the owner can read the file (mode 0600). Used for
/// credentials.
///
/// Fails if [`write_atomically`] would, or the directory is missing.
pub fn write_atomically_private(
    path: &ConfinedPath,
    bytes: &[u8],
    durability: Durability,
) -> Result<(), DiskError> {
    let mut temp = TempFile::create_private_beside(path)?;
    if let Some(old) = existing_file(path) {
        system::copy_owner(&old, temp.file());
    }

    temp.write_all(bytes).map_err(DiskError::wrap("write", path.unchecked()))?;
    temp.persist(path, durability)
}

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

/// Creates the symbolic link `link` to the directory `target`, and replaces any existing entry.
/// Creates missing parents of `link`.
///
/// Fails if a parent below the root is a symlink, or the link cannot be created or moved into
/// place.
pub fn link_dir(target: &Path, link: &ConfinedPath) -> Result<(), DiskError> {
    // If the process is killed, the link in our temporary directory is found and removed later.
    let staging = TempDir::create_beside(link)?;
    let staged = staging.path().join("link");
    staged
        .symlink_to_dir(target)
        .map_err(|error| DiskError { path: link.unchecked().to_owned(), ..error })?;

    move_into_place(&staged, link, Durability::Unsynced)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaces_old_content() {
        let root = tempfile::tempdir().unwrap();
        let path = ConfinedPath::new(root.path()).join("file");
        write_atomically(&path, b"a longer old text", Durability::Synced).unwrap();

        write_atomically(&path, b"new", Durability::Synced).unwrap();
        assert_eq!(std::fs::read(path.unchecked()).unwrap(), b"new");
    }

    #[cfg(unix)]
    #[test]
    fn edited_file_keeps_its_owner_and_mode_as_root() {
        use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};

        let root = tempfile::tempdir().unwrap();
        let path = ConfinedPath::new(root.path()).join("file");
        let attributes = || {
            let metadata = path.unchecked().metadata().unwrap();
            (metadata.uid(), metadata.gid(), metadata.mode() & 0o777)
        };

        path.write("old").unwrap();
        std::fs::set_permissions(path.unchecked(), PermissionsExt::from_mode(0o660)).unwrap();
        // Only root can give a file away.
        _ = chown(path.unchecked(), Some(1234), Some(5678));
        let (user, group, _) = attributes();

        write_atomically(&path, b"new", Durability::Synced).unwrap();
        assert_eq!(attributes(), (user, group, 0o660));

        write_atomically_private(&path, b"secret", Durability::Synced).unwrap();
        assert_eq!(attributes(), (user, group, 0o600));
    }

    #[cfg(unix)]
    #[test]
    fn modes_are_0644_and_0600() {
        use std::os::unix::fs::PermissionsExt;

        let root = tempfile::tempdir().unwrap();
        let mode = |path: &std::path::Path| path.metadata().unwrap().permissions().mode() & 0o777;
        let public = ConfinedPath::new(root.path()).join("public");
        let private = ConfinedPath::new(root.path()).join("private");
        // The umask of the machine applies, so compare with a file that the standard library
        // creates.
        std::fs::write(ConfinedPath::new(root.path()).join("usual").unchecked(), "").unwrap();

        write_atomically(&public, b"", Durability::Synced).unwrap();
        write_atomically_private(&private, b"", Durability::Synced).unwrap();

        assert_eq!(
            mode(public.unchecked()),
            mode(ConfinedPath::new(root.path()).join("usual").unchecked()) & 0o644
        );
        assert_eq!(mode(private.unchecked()), 0o600);
    }

    #[cfg(unix)]
    #[test]
    fn replaces_a_link_instead_of_following_it() {
        let root = tempfile::tempdir().unwrap();
        let link = ConfinedPath::new(root.path()).join("link");
        let other = ConfinedPath::new(root.path()).join("other");
        std::fs::write(other.unchecked(), "theirs").unwrap();
        std::os::unix::fs::symlink(other.unchecked(), link.unchecked()).unwrap();

        write_atomically(&link, b"ours", Durability::Synced).unwrap();

        assert_eq!(std::fs::read(other.unchecked()).unwrap(), b"theirs");
        assert_eq!(std::fs::read(link.unchecked()).unwrap(), b"ours");
    }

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

#[cfg(all(test, unix))]
mod link_tests {
    use std::fs;

    use super::*;

    #[test]
    fn link_dir_replaces_a_directory_or_link_without_leftovers() {
        let root = tempfile::tempdir().unwrap();
        let [old, new, link] =
            ["old", "new", "in/link"].map(|name| ConfinedPath::new(root.path()).join(name));
        for dir in [&old, &new, &link] {
            fs::create_dir_all(dir.unchecked()).unwrap();
            fs::write(dir.join("file").unchecked(), "theirs").unwrap();
        }

        for target in [&old, &new] {
            link_dir(target.unchecked(), &link).unwrap();
            assert_eq!(fs::read_link(link.unchecked()).unwrap(), target.unchecked());
            assert_eq!(
                fs::read_dir(ConfinedPath::new(root.path()).join("in").unchecked())
                    .unwrap()
                    .count(),
                1
            );
        }

        assert!(old.join("file").unchecked().is_file() && new.join("file").unchecked().is_file());
    }

    #[test]
    fn failed_link_keeps_the_existing_directory() {
        let root = tempfile::tempdir().unwrap();
        let link = ConfinedPath::new(root.path()).join("link");
        fs::create_dir(link.unchecked()).unwrap();

        // No system accepts a NUL byte in a path.
        link_dir(Path::new("a\0b"), &link).unwrap_err();

        assert!(link.unchecked().is_dir());
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1);
    }
}
