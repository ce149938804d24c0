//! The permission bits of a module's files. The tools keep those of an archive, whatever the umask is
//! (facts/modules 4.2), and `archive_file` puts them into its hash.

use std::collections::BTreeMap;
use std::fs::Metadata;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::tree::walk::{WalkLimits, metadata, walk_unsorted};
use crate::fs::{system, to_slash_string};

const OWNER_READ: u32 = 0o400;
const OWNER_EXECUTE: u32 = 0o100;
const ANY_EXECUTE: u32 = 0o111;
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

/// The permission bits of a file; `None` on Windows, which has none.
pub(crate) fn permission_bits(metadata: &Metadata) -> Option<u32> {
    cfg!(unix).then(|| system::identity(metadata).mode & 0o777)
}

/// Gives a file the permission bits of `mode`, and lets its owner read it. A failure is only logged,
/// since some mounts have no modes.
pub(crate) fn set_permission_bits(path: &Path, mode: u32) {
    if let Err(error) = system::change_mode(path, mode | OWNER_READ) {
        tracing::info!("cannot set the mode of `{}`: {error}", path.display());
    }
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
