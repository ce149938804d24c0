//! The size limits of a module package, which keep an archive bomb from filling the disk
//! (promise 8).

use crate::fs::SafePath;

/// Limits for unpacking a module archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ModuleLimits {
    /// The total size of all files, and of a decompressed stream.
    pub bytes: u64,
    /// The maximum number of files and directories.
    pub entries: usize,
}

impl ModuleLimits {
    /// The maximum number of components in a path.
    pub const MAX_DEPTH: usize = SafePath::MAX_DEPTH;
}

impl Default for ModuleLimits {
    /// 2 GiB and 100,000 entries. Real modules have a few hundred kilobytes.
    fn default() -> Self {
        Self { bytes: 2 << 30, entries: 100_000 }
    }
}
