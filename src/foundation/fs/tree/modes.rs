//! The permission bits of a module's files. The tools keep those of an archive, whatever the umask is
//! (facts/modules 4.2), and `archive_file` puts them into its hash.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::tree::walk::{WalkLimits, metadata, walk_unsorted};
use crate::fs::{system, to_slash_string};

const OWNER_READ: u32 = 0o400;
const OWNER_EXECUTE: u32 = 0o100;
const ANY_EXECUTE: u32 = 0o111;
const OTHERS_WRITE: u32 = 0o002;
const OWNER_AND_GROUP: u32 = 0o770;
const USUAL: u32 = 0o755;

/// The permission bits of the files that have neither 644 nor 755, by their relative paths with `/`.
///
/// They are kept beside a cached tree and not on it, because volumes and CI caches change modes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileModes(BTreeMap<String, u32>);

impl FileModes {
    /// The modes of the files below `dir`. Blocks the thread.
    ///
    /// Fails if `dir` has a symlink below its root, or cannot be read.
    pub fn read(dir: &ConfinedPath) -> Result<Self, DiskError> {
        let mut modes = BTreeMap::new();
        for_each_file(dir, |_, name, mode| {
            if mode != like(USUAL, mode) {
                modes.insert(name, mode);
            }
        })?;
        Ok(Self(modes))
    }

    /// Gives the files below `dir` these modes. Whether the owner may execute a file does not change,
    /// so that a damaged record cannot make a program of it. Blocks the thread.
    ///
    /// Fails like [`Self::read`].
    pub fn apply(&self, dir: &ConfinedPath) -> Result<(), DiskError> {
        for_each_file(dir, |path, name, mode| {
            let recorded =
                self.0.get(&name).map(|bits| bits & !OWNER_EXECUTE | mode & OWNER_EXECUTE);
            let wanted = recorded.unwrap_or_else(|| like(USUAL, mode));
            if wanted != mode {
                set_permission_bits(path, wanted);
            }
        })
    }
}

/// Gives the files below the new directory `dir` the modes that the umask gives, as git does. Blocks
/// the thread.
///
/// Fails like [`FileModes::read`].
pub fn set_default_modes(dir: &ConfinedPath) -> Result<(), DiskError> {
    let path = dir.checked()?;
    let allowed = system::identity(&path.metadata().map_err(DiskError::wrap("access", path))?).mode;
    for_each_file(dir, |path, _, mode| set_permission_bits(path, like(allowed, mode)))
}

/// Gives a file the permission bits of `mode`, and lets its owner read it. If everybody may then write
/// it, its directory is closed to others first, so that they cannot change a checked module. A failure
/// is only logged, since some mounts have no modes.
pub(crate) fn set_permission_bits(path: &Path, mode: u32) {
    let dir = if mode & OTHERS_WRITE == 0 { None } else { path.parent() };
    let closed = dir.map_or(Ok(()), close_to_others);

    if let Err(error) = closed.and_then(|()| system::change_mode(path, mode | OWNER_READ)) {
        tracing::info!("cannot set the mode of `{}`: {error}", path.display());
    }
}

/// Leaves `dir` as it is if the umask lets everybody write there anyway.
fn close_to_others(dir: &Path) -> io::Result<()> {
    let mode = system::identity(&dir.metadata()?).mode;
    if mode & OTHERS_WRITE == 0 { system::change_mode(dir, mode & OWNER_AND_GROUP) } else { Ok(()) }
}

/// `bits`, without those for execution unless the owner may execute a file with this `mode`.
fn like(bits: u32, mode: u32) -> u32 {
    if mode & OWNER_EXECUTE == 0 { bits & !ANY_EXECUTE } else { bits }
}

/// Calls `visit` with the path, the relative name and the permission bits of each regular file.
fn for_each_file(
    dir: &ConfinedPath,
    mut visit: impl FnMut(&Path, String, u32),
) -> Result<(), DiskError> {
    // Windows has no modes.
    for entry in walk_unsorted(dir.checked()?, WalkLimits::default()).take_while(|_| cfg!(unix)) {
        let entry = entry?;
        if entry.file_type().is_file() {
            let mode = system::identity(&metadata(&entry)?).mode & 0o777;
            visit(entry.path(), to_slash_string(entry.relative_path()), mode);
        }
    }
    Ok(())
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn others_cannot_reach_a_file_that_everybody_may_write() {
        for (dir_mode, file_mode, expected) in [
            (0o755, 0o666, 0o750),
            (0o755, 0o777, 0o750),
            (0o755, 0o664, 0o755),
            (0o777, 0o666, 0o777),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let file = dir.path().join("main.tf");
            fs::write(&file, "").unwrap();
            fs::set_permissions(dir.path(), Permissions::from_mode(dir_mode)).unwrap();

            set_permission_bits(&file, file_mode);

            let mode = |path: &Path| path.metadata().unwrap().permissions().mode() & 0o777;
            assert_eq!([mode(dir.path()), mode(&file)], [expected, file_mode]);
        }
    }
}
