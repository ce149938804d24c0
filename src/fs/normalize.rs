//! Lexical operations on paths, which do not access the disk.

use std::path::{Component, Path, PathBuf};

/// The shortest equivalent path, without looking at the disk.
pub(crate) fn normalize_path(path: &Path) -> PathBuf {
    let mut normalized = PathBuf::new();
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir
                if matches!(normalized.components().next_back(), Some(Component::Normal(_))) =>
            {
                normalized.pop();
            }
            Component::ParentDir if normalized.has_root() => {}
            Component::ParentDir
            | Component::Normal(_)
            | Component::RootDir
            | Component::Prefix(_) => normalized.push(component),
        }
    }
    if normalized.as_os_str().is_empty() {
        normalized.push(".");
    }
    normalized
}

/// The path that leads from the directory `from` to `to`. Both must be absolute and normalised.
pub(crate) fn relative_path(from: &Path, to: &Path) -> PathBuf {
    let common = from.components().zip(to.components()).take_while(|(a, b)| a == b).count();
    let up = from.components().skip(common).map(|_| Component::ParentDir);
    normalize_path(&up.chain(to.components().skip(common)).collect::<PathBuf>())
}

/// The directory that contains `path`.
pub(super) fn parent_or_current_dir(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if parent.as_os_str().is_empty() => Path::new("."),
        Some(parent) => parent,
        None => path,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_normalized_lexically() {
        for (input, expected) in
            [("/opt/x/../y/./z/", "/opt/y/z"), ("/../x", "/x"), ("../x/..", ".."), ("x/..", ".")]
        {
            assert_eq!(normalize_path(Path::new(input)), Path::new(expected), "{input}");
        }
    }
}
