//! Lexical operations on paths, which do not access the disk.

use std::path::{Path, PathBuf};

pub use crate::diagnostic::normalize_path;

/// The path that leads from the directory `from` to `to`. Both must be absolute and normalised.
pub fn relative_path(from: &Path, to: &Path) -> PathBuf {
    normalize_path(&pathdiff::diff_paths(to, from).unwrap_or_else(|| to.to_owned()))
}

/// The directory that contains `path`.
pub(crate) fn parent_or_current_dir(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if parent.as_os_str().is_empty() => Path::new("."),
        Some(parent) => parent,
        None => path,
    }
}
