//! Executable bits, which exist only on Unix, and directories that only their owner can access.

use std::fs::{DirBuilder, File, OpenOptions};
use std::io;
use std::path::Path;

use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::system;

/// Whether the file at `path` has an executable bit. Follows links. Always true on systems without
/// executable bits.
///
/// Fails if the file is missing or inaccessible.
pub fn is_executable(path: &Path) -> Result<bool, DiskError> {
    let metadata = path.metadata().map_err(DiskError::wrap("access", path))?;
    Ok(!cfg!(unix) || system::identity(&metadata).mode & 0o111 != 0)
}

/// Makes the file at `path` executable for everyone who can read it.
///
/// Fails if the path has a symlink below its root, or the mode cannot be changed.
pub fn make_executable(path: &ConfinedPath) -> Result<(), DiskError> {
    let path = path.checked()?;
    system::make_executable(path).map_err(DiskError::wrap("set the executable bit of", path))
}

/// Creates a new file. An untrusted archive determines only the executable bit; the user's umask
/// determines everything else.
///
/// Fails if `path` already exists, or its directory is missing or not writable.
pub fn create_new_file(path: &Path, is_executable: bool) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.write(true).create_new(true);
    if is_executable {
        system::set_executable(&mut options);
    }
    options.open(path)
}

/// Creates `path` and its missing parents. Only their owner can access the new directories (mode
/// 0700). Existing directories keep their mode.
///
/// Fails if a directory cannot be created, e.g. because a file has its name.
pub fn create_private_dir_all(path: &Path) -> Result<(), DiskError> {
    let mut builder = DirBuilder::new();
    builder.recursive(true);
    system::set_owner_only(&mut builder);
    builder.create(path).map_err(DiskError::wrap("create the directory", path))
}

/// Whether every user can add, replace and remove the entries of a directory.
pub fn is_world_writable(dir: &Path) -> bool {
    const OTHERS_WRITE: u32 = 0o002;
    dir.metadata().is_ok_and(|metadata| system::identity(&metadata).mode & OTHERS_WRITE != 0)
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn executable_bits_follow_read_bits() {
        let root = tempfile::tempdir().unwrap();
        let file = ConfinedPath::new(root.path()).join("plugin");
        fs::write(file.unchecked(), "").unwrap();

        for (before, after) in [(0o644, 0o755), (0o600, 0o700), (0o640, 0o750)] {
            fs::set_permissions(file.unchecked(), Permissions::from_mode(before)).unwrap();
            assert!(!is_executable(file.unchecked()).unwrap());
            make_executable(&file).unwrap();
            assert_eq!(file.unchecked().metadata().unwrap().permissions().mode() & 0o777, after);
            assert!(is_executable(file.unchecked()).unwrap());
        }

        is_executable(&root.path().join("none")).unwrap_err();
    }

    #[test]
    fn group_writable_is_not_world_writable() {
        let root = tempfile::tempdir().unwrap();
        for (mode, expected) in [(0o755, false), (0o2775, false), (0o757, true), (0o1777, true)] {
            std::fs::set_permissions(root.path(), PermissionsExt::from_mode(mode)).unwrap();
            assert_eq!(is_world_writable(root.path()), expected, "{mode:o}");
        }
    }

    #[test]
    fn only_new_directories_become_private() {
        let root = tempfile::tempdir().unwrap();
        let mode = |path: &Path| path.metadata().unwrap().permissions().mode() & 0o777;
        let shared = root.path().join("shared");
        std::fs::create_dir(&shared).unwrap();
        let before = mode(&shared);

        create_private_dir_all(&shared.join("a/b")).unwrap();
        create_private_dir_all(&shared.join("a/b")).unwrap();

        assert_eq!(mode(&shared), before);
        assert_eq!((mode(&shared.join("a")), mode(&shared.join("a/b"))), (0o700, 0o700));
    }
}
