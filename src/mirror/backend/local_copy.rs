//! [`LocalCopy`]: a file of a mirror on this machine's disk.

use std::ops::Deref;
use std::path::{Path, PathBuf};

use provender_foundation::fs::TempDir;

/// A file on this machine's disk. A copy is removed when this value is dropped.
#[derive(Debug)]
pub struct LocalCopy {
    path: PathBuf,
    _temp_dir: Option<TempDir>,
}

impl LocalCopy {
    /// A file that is already local. It is not removed.
    pub fn from_original(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into(), _temp_dir: None }
    }

    /// A copy in the temporary directory `temp_dir`.
    pub fn from_copy(path: impl Into<PathBuf>, temp_dir: TempDir) -> Self {
        Self { path: path.into(), _temp_dir: Some(temp_dir) }
    }
}

impl Deref for LocalCopy {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.path
    }
}
