//! The entries of a directory with their types, for searches that follow no symlink.

use std::fs::FileType;
use std::path::{Path, PathBuf};

use provender_foundation::fs::{ConfinedPath, DiskError, sorted_entries};

/// An entry of a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct TreeEntry {
    /// The file name, with replacement characters if it is not Unicode.
    pub(super) name: String,
    /// The path relative to the root of the search.
    pub(super) path: PathBuf,
    /// The type of the entry itself, so a link is neither a file nor a directory.
    pub(super) file_type: FileType,
}

/// The entries of `dir` below `root`, sorted by name; empty if `dir` does not exist. The root has
/// to exist. Blocks the thread.
///
/// Fails if the path has a symlink below its root, or the directory cannot be listed.
pub(super) fn dir_entries(root: &ConfinedPath, dir: &Path) -> Result<Vec<TreeEntry>, DiskError> {
    let path = root.join(dir);
    if path != *root && !path.checked_exists()? {
        return Ok(Vec::new());
    }

    let entries = sorted_entries(path.unchecked())?.into_iter().map(|(name, file_type)| {
        TreeEntry { name: name.to_string_lossy().into_owned(), path: dir.join(name), file_type }
    });
    Ok(entries.collect())
}
