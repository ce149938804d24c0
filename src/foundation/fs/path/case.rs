//! Detects file systems that ignore upper and lower case.

use std::path::Path;

use crate::fs::tree::list::file_names;

/// Whether the file system of `dir` treats names that differ only in case as the same. Writes
/// nothing: it looks up the directory, or its nearest parent whose name has letters, with the case
/// swapped.
pub fn is_case_insensitive(dir: &Path) -> bool {
    let Ok(real) = crate::fs::canonicalize(dir) else {
        return false;
    };

    let mut names = real.ancestors().filter_map(|dir| {
        let name = dir.file_name()?.to_str()?;
        let parent = dir.parent()?;
        let swapped: String = name.chars().map(swap_case).collect();
        (swapped != name).then_some((parent, swapped))
    });

    names.next().is_some_and(|(parent, swapped)| {
        // If a directory with exactly that name exists, it is a different one.
        parent.join(&swapped).exists()
            && !file_names(parent).is_ok_and(|names| names.contains(&swapped))
    })
}

fn swap_case(c: char) -> char {
    if c.is_ascii_uppercase() { c.to_ascii_lowercase() } else { c.to_ascii_uppercase() }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn directories_that_differ_in_case_are_distinct() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["Here", "hERE"] {
            std::fs::create_dir(dir.path().join(name)).unwrap();
            assert!(!is_case_insensitive(&dir.path().join(name)));
        }
    }
}
