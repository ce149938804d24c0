//! Writing whole files atomically.

use std::collections::BTreeSet;
use std::fs::Metadata;
use std::io::Write;

use crate::fs::atomic::move_into_place::{Durability, sync_dir};
use crate::fs::atomic::temp::TempFile;
use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::path::normalize::parent_or_current_dir;
use crate::fs::system;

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
}
