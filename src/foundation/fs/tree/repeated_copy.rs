//! Keeps a small tree in memory while it is copied many times.
//!
//! Listing its directories and reading its files costs as much again as writing a copy.

use std::fs::{self, Metadata};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::tree::copy::{CopyOptions, copy_tree, is_hidden};
use crate::fs::tree::walk::{WalkLimits, metadata, walk};
use crate::fs::{file, system};

/// The maximum size of one tree in memory, and of all that a process keeps.
const MAX_TREE_BYTES: u64 = 4 << 20;
const MAX_TOTAL_BYTES: u64 = 24 << 20;

/// What an entry needs besides its content.
const ENTRY_BYTES: u64 = 256;

static TOTAL_BYTES: AtomicU64 = AtomicU64::new(0);

/// Makes the copies of one tree. Clones share what the first copy has read, so a file that changes
/// later is not read again.
#[derive(Debug, Clone, Default)]
pub struct RepeatedCopy(Arc<OnceLock<Option<KeptTree>>>);

/// The relative path, the metadata and the content of each directory and file, parents first.
#[derive(Debug, Default)]
struct KeptTree {
    entries: Vec<(PathBuf, Metadata, Vec<u8>)>,
    bytes: u64,
}

impl RepeatedCopy {
    /// Like [`copy_tree()`], for the `options` of a module. Blocks the thread.
    pub fn copy(
        &self,
        from: &Path,
        to: &ConfinedPath,
        options: CopyOptions,
    ) -> Result<(), DiskError> {
        let dir = to.checked()?;
        match self.0.get_or_init(|| KeptTree::read(from, dir)) {
            Some(tree) => tree.write(dir, options),
            None => copy_tree(from, to, options).map(drop),
        }
    }
}

impl KeptTree {
    /// `None` if the tree is too large, has a symlink or cannot be read, or if copies in the empty
    /// directory `to` can share its blocks.
    fn read(from: &Path, to: &Path) -> Option<Self> {
        let mut tree = Self::default();
        let mut may_share_blocks = true;

        for entry in walk(from, WalkLimits::default()) {
            let entry = entry.ok()?;
            let metadata =
                metadata(&entry).ok().filter(|found| found.is_file() || found.is_dir())?;

            let mut content = Vec::new();
            tree.reserve(ENTRY_BYTES + if metadata.is_file() { metadata.len() } else { 0 })?;
            if metadata.is_file() {
                if std::mem::take(&mut may_share_blocks) && can_share_blocks(entry.path(), to) {
                    return None;
                }
                content = file::read(entry.path(), metadata.len()).ok()?;
            }
            tree.entries.push((entry.relative_path().to_owned(), metadata, content));
        }
        Some(tree)
    }

    /// `None` if that many more bytes exceed a limit.
    fn reserve(&mut self, bytes: u64) -> Option<()> {
        self.bytes += bytes;
        let total = TOTAL_BYTES.fetch_add(bytes, Ordering::Relaxed) + bytes;
        (self.bytes <= MAX_TREE_BYTES && total <= MAX_TOTAL_BYTES).then_some(())
    }

    fn write(&self, to: &Path, options: CopyOptions) -> Result<(), DiskError> {
        for (name, metadata, content) in &self.entries {
            if options.skip_hidden && name.iter().any(is_hidden) {
                continue;
            }

            let path = to.join(name);
            let write = || {
                if metadata.is_dir() {
                    return system::create_dir_like(metadata, &path);
                }
                let mut file = system::create_like(metadata, &path)?;
                if options.ignores_umask {
                    system::copy_mode(metadata, &file);
                }
                file.write_all(content)
            };
            write().map_err(DiskError::wrap("copy to", &path))?;
        }
        Ok(())
    }
}

impl Drop for KeptTree {
    fn drop(&mut self) {
        TOTAL_BYTES.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

fn can_share_blocks(file: &Path, dir: &Path) -> bool {
    let clone = dir.join("clone");
    system::reflink(file, &clone).is_ok_and(|is_cloned| is_cloned) && fs::remove_file(clone).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fs::hash_tree;

    #[test]
    fn copies_are_those_of_copy_tree_below_and_above_the_limit() {
        for size in [0, 10, usize::try_from(MAX_TREE_BYTES).unwrap()] {
            let from = tempfile::tempdir().unwrap();
            for name in ["a/.hidden/file", "a/b/file", ".file"] {
                let path = from.path().join(name);
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                fs::write(path, vec![1; size]).unwrap();
            }

            let repeated = RepeatedCopy::default();
            for options in [CopyOptions::VISIBLE, CopyOptions::WHOLE] {
                let [actual, expected] = [(); 2].map(|()| tempfile::tempdir().unwrap());
                repeated.copy(from.path(), &ConfinedPath::new(actual.path()), options).unwrap();
                copy_tree(from.path(), &ConfinedPath::new(expected.path()), options).unwrap();

                assert_eq!(hash_tree(actual.path()).unwrap(), hash_tree(expected.path()).unwrap());
                fs::write(actual.path().join("a/b/file"), "edited").unwrap();
            }
        }
    }
}
