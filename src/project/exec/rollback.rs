//! Undoes the shim's changes to the lock file if the tool fails.
//!
//! The tools write the lock file last. An unknown option, an unreachable backend or a wrong
//! `required_version` leaves it as it was, but by then the shim has written it.

use std::fs::Permissions;
use std::io;
#[cfg(unix)]
use std::os::unix::fs::symlink;
#[cfg(windows)]
use std::os::windows::fs::symlink_file as symlink;
use std::path::{Path, PathBuf};

use provender_foundation::fs::{self, DiskError, RootedPath};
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

    fn restore(self, path: &Path) -> Result<(), DiskError> {
        let result = match self {
            Self::Missing => std::fs::remove_file(path),
            Self::File(bytes, permissions) => {
                fs::write_atomically(&RootedPath::from_file(path), &bytes)?;
                std::fs::set_permissions(path, permissions)
            }
            Self::Symlink(target) => {
                std::fs::remove_file(path).and_then(|()| symlink(target, path))
            }
        };

        result.map_err(DiskError::wrap("restore", path))
    }
}

/// A change that the shim has made to a lock file.
pub struct Rollback {
    pub(super) lock_path: PathBuf,
    pub(super) before: LockFileState,
    pub(super) after: LockFileState,
    /// The directories of the providers that were installed with it.
    pub(super) installed: Vec<RootedPath>,
}

impl Rollback {
    /// Undoes the change, unless the tool or anyone else has written the lock file since.
    pub(super) fn apply(self) -> Result<(), DiskError> {
        if LockFileState::read(&self.lock_path)? != self.after {
            return Ok(());
        }

        self.before.restore(&self.lock_path)?;

        // Without their hashes, the tool would unpack over files that the cache shares.
        self.installed.iter().try_for_each(fs::remove_dir_all)
    }
}
