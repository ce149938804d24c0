//! Replaces hard links with independent files.

use crate::fs::atomic::retry::rename;
use crate::fs::copy::copy_file;
use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::system;
use crate::fs::tree::directory::TempDir;
use crate::fs::tree::walk::{WalkLimits, metadata, walk};

/// Replaces each file below `dir` that has several names with a clone or a copy, atomically. A
/// program that runs from such a file is not disturbed.
///
/// Follows no symlink, and skips `.git`, where git links files that never change.
///
/// Fails if the tree cannot be listed, the parent of `dir` is not writable, or a file cannot be
/// copied or replaced.
pub fn break_hard_links(dir: &ConfinedPath) -> Result<(), DiskError> {
    if !dir.exists_without_links() {
        return Ok(());
    }

    let mut linked = Vec::new();
    let mut entries = walk(dir.unchecked(), WalkLimits::default());
    while let Some(entry) = entries.next().transpose()? {
        if entry.file_name() == ".git" {
            entries.exclude(&entry);
        } else if entry.file_type().is_file() && system::has_hard_links(&metadata(&entry)?) {
            linked.push(entry.into_path());
        }
    }

    if linked.is_empty() {
        return Ok(());
    }

    let staged = TempDir::create_beside(dir)?;
    let copy = staged.path().unchecked().join("file");
    for file in &linked {
        if !system::reflink(file, &copy).map_err(DiskError::wrap("copy", file))? {
            copy_file(file, &copy)?;
        }
        rename(&copy, file).map_err(DiskError::wrap("replace", file))?;
    }

    Ok(())
}
