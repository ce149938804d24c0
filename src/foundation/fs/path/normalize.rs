//! Lexical operations on paths, which do not access the disk.

use std::path::{Component, Path, PathBuf};

pub use crate::diagnostic::normalize_path;

/// The path that leads from the directory `from` to `to`. Both must be absolute and normalised.
pub fn relative_path(from: &Path, to: &Path) -> PathBuf {
    let common = from.components().zip(to.components()).take_while(|(a, b)| a == b).count();
    let up = from.components().skip(common).map(|_| Component::ParentDir);
    normalize_path(&up.chain(to.components().skip(common)).collect::<PathBuf>())
}

/// The directory that contains `path`.
pub(crate) fn parent_or_current_dir(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if parent.as_os_str().is_empty() => Path::new("."),
        Some(parent) => parent,
        None => path,
    }
}
