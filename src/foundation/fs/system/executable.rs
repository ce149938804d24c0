//! Executable bits, which exist only on Unix.

use std::fs::{File, OpenOptions};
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
    system::is_executable(path).map_err(DiskError::wrap("access", path))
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
}
