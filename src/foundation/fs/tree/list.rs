//! Listing a directory.

use std::fs;
use std::path::{Path, PathBuf};

use crate::fs::error::DiskError;

/// The names of the entries in `dir`, in any order. Names that are not Unicode are skipped.
///
/// Fails if `dir` is missing or cannot be listed.
pub fn file_names(dir: &Path) -> Result<Vec<String>, DiskError> {
    let read_error = || DiskError::wrap("read the directory", dir);
    let mut names = Vec::new();
    for entry in fs::read_dir(dir).map_err(read_error())? {
        let name = entry.map_err(read_error())?.file_name();
        names.extend(name.into_string());
    }
    Ok(names)
}

/// The names and paths of all entries in `dir`, sorted. A name that is not Unicode has replacement
/// characters, so that it is reported as unknown instead of overlooked.
///
/// Fails if `dir` is missing or cannot be listed.
pub fn sorted_entries(dir: &Path) -> Result<Vec<(String, PathBuf)>, DiskError> {
    let read_error = || DiskError::wrap("read the directory", dir);
    let mut entries = Vec::new();
    for entry in fs::read_dir(dir).map_err(read_error())? {
        let entry = entry.map_err(read_error())?;
        entries.push((entry.file_name().to_string_lossy().into_owned(), entry.path()));
    }

    entries.sort_unstable();
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_names_and_reports_a_missing_directory() {
        let root = tempfile::tempdir().unwrap();
        fs::write(root.path().join("a"), "").unwrap();
        assert_eq!(file_names(root.path()).unwrap(), ["a"]);

        let missing = root.path().join("none");
        assert_eq!(file_names(&missing).unwrap_err().path, missing);
    }
}
