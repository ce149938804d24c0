//! The entries of a directory with their types, for searches that follow no symlink.

use std::path::{Path, PathBuf};

use provender_foundation::fs::{ConfinedPath, DiskError, sorted_entries};

/// An entry of a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct TreeEntry {
    /// Has replacement characters if it is not Unicode.
    pub(super) name: String,
    /// Relative to the root.
    pub(super) path: PathBuf,
    pub(crate) kind: TreeEntryKind,
}

/// The type of an entry, without following symlinks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TreeEntryKind {
    File,
    Directory,
    /// A link, a pipe or a device.
    Other {
        target_kind: TargetKind,
    },
}

/// The type of an entry after following symlinks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TargetKind {
    File,
    Directory,
    Missing,
}

impl TreeEntry {
    /// Whether it is a regular file, not a link.
    pub(super) fn is_file(&self) -> bool {
        self.kind == TreeEntryKind::File
    }

    /// Whether it is a directory, not a link.
    pub(super) fn is_directory(&self) -> bool {
        self.kind == TreeEntryKind::Directory
    }

    /// The type of an entry after following symlinks.
    pub(super) fn target(&self) -> TargetKind {
        match self.kind {
            TreeEntryKind::File => TargetKind::File,
            TreeEntryKind::Directory => TargetKind::Directory,
            TreeEntryKind::Other { target_kind } => target_kind,
        }
    }
}

/// The entries of `dir` below `root`, sorted by name; empty if `dir` does not exist. The root has
/// to exist. Blocks.
///
/// Fails if the path has a symlink below its root, or the directory cannot be listed.
pub(super) fn dir_entries(root: &ConfinedPath, dir: &Path) -> Result<Vec<TreeEntry>, DiskError> {
    let dir = root.join(dir);
    if dir != *root && !dir.checked_exists()? {
        return Ok(Vec::new());
    }

    let entry = |(name, path): (String, PathBuf)| {
        let kind = read_entry_kind(&path)?;
        let path = path.strip_prefix(root.unchecked()).unwrap_or(&path).to_owned();
        Some(TreeEntry { name, path, kind })
    };
    Ok(sorted_entries(dir.unchecked())?.into_iter().filter_map(entry).collect())
}

/// The type of the entry at `path`; `None` if the entry has just been removed.
fn read_entry_kind(path: &Path) -> Option<TreeEntryKind> {
    let metadata = path.symlink_metadata().ok()?;
    if metadata.is_file() {
        return Some(TreeEntryKind::File);
    }
    if metadata.is_dir() {
        return Some(TreeEntryKind::Directory);
    }

    let target_kind = match path.metadata() {
        Ok(target) if target.is_file() => TargetKind::File,
        Ok(target) if target.is_dir() => TargetKind::Directory,
        Ok(_) | Err(_) => TargetKind::Missing,
    };
    Some(TreeEntryKind::Other { target_kind })
}
