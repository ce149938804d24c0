//! A lock file as it is on disk, so that it can be restored.

use std::fs::Permissions;
use std::io;
#[cfg(unix)]
use std::os::unix::fs::symlink;
#[cfg(windows)]
use std::os::windows::fs::symlink_file as symlink;
use std::path::{Path, PathBuf};

use provender_foundation::fs::{self, ConfinedPath, DiskError, Durability};
use provender_foundation::hcl::MAX_HCL_BYTES;

/// What is at the path of a lock file.
#[derive(PartialEq, Eq)]
pub(super) enum LockFileState {
    Missing,
    File(Vec<u8>, Permissions),
    /// A symlink with this target. Writing the lock file replaces it.
    Symlink(PathBuf),
}

impl LockFileState {
    pub(super) fn read(path: &Path) -> Result<Self, DiskError> {
        match path.symlink_metadata() {
            Ok(metadata) if metadata.is_symlink() => {
                path.read_link().map(Self::Symlink).map_err(DiskError::wrap("read", path))
            }
            Ok(metadata) => {
                Ok(Self::File(fs::read_capped(path, MAX_HCL_BYTES)?, metadata.permissions()))
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::Missing),
            Err(error) => Err(DiskError::wrap("read", path)(error)),
        }
    }

    pub(super) fn restore(&self, path: &Path) -> Result<(), DiskError> {
        let result = match self {
            Self::Missing => std::fs::remove_file(path),
            Self::File(bytes, permissions) => {
                fs::write_atomically(&ConfinedPath::from_file(path), bytes, Durability::Synced)?;
                std::fs::set_permissions(path, permissions.clone())
            }
            Self::Symlink(target) => remove_if_exists(path).and_then(|()| symlink(target, path)),
        };

        result.map_err(DiskError::wrap("restore", path))
    }
}

fn remove_if_exists(path: &Path) -> io::Result<()> {
    match std::fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}
