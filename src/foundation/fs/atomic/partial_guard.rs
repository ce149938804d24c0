//! Keeps an unfinished download for the next run, or removes it.

use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};

/// A partial download is only kept if the complete file has at least this size. Smaller files are
/// quick to download again.
pub(crate) const MIN_RESUMABLE_SIZE: u64 = 1 << 20;

/// Decides what happens to a partial download that is dropped before it is moved into place.
#[derive(Debug)]
pub(crate) struct PartialFileGuard {
    path: PathBuf,
    should_keep: bool,
    /// The size of the complete file, as far as it is known.
    total_size: AtomicU64,
}

impl PartialFileGuard {
    /// A file that `has_content` was kept by an earlier run, so it counts as large enough to keep.
    pub(crate) fn new(path: PathBuf, has_content: bool) -> Self {
        let total_size = AtomicU64::new(if has_content { MIN_RESUMABLE_SIZE } else { 0 });
        Self { path, should_keep: true, total_size }
    }

    pub(crate) fn discard(&mut self) {
        self.should_keep = false;
    }

    pub(crate) fn set_total_size(&self, total_size: u64) {
        self.total_size.store(total_size, Ordering::Relaxed);
    }

    /// Call this after the file was renamed. Then there is nothing to remove.
    pub(crate) fn disarm(mut self) {
        self.path = PathBuf::new();
    }
}

impl Drop for PartialFileGuard {
    fn drop(&mut self) {
        if self.path.as_os_str().is_empty() {
            return;
        }

        let size = self.path.symlink_metadata().map_or(0, |metadata| metadata.len());
        let total_size = self.total_size.load(Ordering::Relaxed).max(size);
        if self.should_keep && size > 0 && total_size >= MIN_RESUMABLE_SIZE {
            tracing::info!("keeping `{}` for the next run", self.path.display());
        } else if let Err(error) = std::fs::remove_file(&self.path) {
            tracing::info!("cannot remove `{}`: {error}", self.path.display());
        }
    }
}
