//! Directories that only their owner can access, for credentials and the package cache.

use std::fs::DirBuilder;
use std::path::Path;

use crate::fs::error::DiskError;
use crate::fs::system;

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

#[cfg(unix)]
#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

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
