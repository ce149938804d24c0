//! Listing a directory, and the recursive walk over it.

use std::ffi::OsString;
use std::fs::{self, FileType, Metadata};
use std::io;
use std::path::{Path, PathBuf};

use walkdir::{DirEntry, WalkDir};

use crate::fs::error::{DiskError, WalkLimitError};

/// How many directories one walk keeps open. Many walks run at once.
const MAX_OPEN: usize = 8;

/// The limits of a [`walk`]. Exceeding one is an error for which `DiskError::is_over_limit`
/// holds.
#[derive(Debug, Clone, Copy)]
pub struct WalkLimits {
    /// The maximum number of components in a path below the root.
    pub(crate) depth: usize,
    /// The maximum number of files, directories and links.
    pub(crate) entries: usize,
}

impl Default for WalkLimits {
    /// Allows every tree that can be accessed by paths, which have at most 4096 bytes.
    fn default() -> Self {
        Self { depth: 2048, entries: usize::MAX }
    }
}

/// Iterates over everything below the directory `root`, sorted by name, with each directory before
/// its contents. `root` may be a symlink; symlinks below it are listed and never followed.
///
/// The walk continues after an error, unless it has exceeded `WalkLimits::entries`.
pub fn walk(root: &Path, limits: WalkLimits) -> DirWalk {
    DirWalk::new(root, limits, WalkDir::sort_by_file_name)
}

/// Like [`walk`], but in the order of the file system, so that no directory is held in memory.
pub fn walk_unsorted(root: &Path, limits: WalkLimits) -> DirWalk {
    DirWalk::new(root, limits, std::convert::identity)
}

/// The iterator that [`walk`] returns.
#[derive(Debug)]
pub struct DirWalk {
    root: PathBuf,
    /// The underlying walk; `None` once the limit on entries was exceeded.
    entries: Option<walkdir::IntoIter>,
    limits: WalkLimits,
    count: usize,
}

impl DirWalk {
    fn new(root: &Path, limits: WalkLimits, sort: fn(WalkDir) -> WalkDir) -> Self {
        // The trailing slash makes a file an error instead of an empty tree.
        let entries = sort(WalkDir::new(root.join("")).min_depth(1).max_open(MAX_OPEN));
        Self { root: root.to_owned(), entries: Some(entries.into_iter()), limits, count: 0 }
    }

    /// Leaves out `entry`, which must be the latest one: it is not entered, and does not count
    /// towards the limit.
    pub fn exclude(&mut self, entry: &DirEntry) {
        self.count = self.count.saturating_sub(1);
        if entry.file_type().is_dir()
            && let Some(entries) = &mut self.entries
        {
            entries.skip_current_dir();
        }
    }

    fn read_error(&self, error: walkdir::Error) -> DiskError {
        let dir = error.path().filter(|path| *path != self.root).unwrap_or(&self.root).to_owned();
        // `walkdir` only has errors other than I/O errors if it follows symlinks, which this walk
        // does not.
        let source = error.into_io_error().unwrap_or_else(|| io::ErrorKind::Other.into());
        DiskError::wrap("read the directory", &dir)(source)
    }
}

impl Iterator for DirWalk {
    type Item = Result<DirEntry, DiskError>;

    fn next(&mut self) -> Option<Self::Item> {
        let limit_error = |dir, message| {
            DiskError::wrap("read the directory", dir)(io::Error::other(WalkLimitError(message)))
        };

        // Check the limit one step late, since the caller may have excluded the previous entry.
        if self.count > self.limits.entries && self.entries.take().is_some() {
            let message = format!("it has more than {} entries", self.limits.entries);
            return Some(Err(limit_error(&self.root, message)));
        }

        let entry = match self.entries.as_mut()?.next()? {
            Ok(entry) => entry,
            Err(error) => return Some(Err(self.read_error(error))),
        };

        self.count += 1;
        if entry.depth() > self.limits.depth {
            self.exclude(&entry);
            let dir = entry.path().parent().unwrap_or(&self.root);
            let message =
                format!("directories are nested more than {} levels deep", self.limits.depth);
            return Some(Err(limit_error(dir, message)));
        }

        Some(Ok(entry))
    }
}

/// The metadata of an entry itself, not of a link's target. Unlike its type, this costs a system
/// call.
pub(crate) fn metadata(entry: &DirEntry) -> Result<Metadata, DiskError> {
    entry.path().symlink_metadata().map_err(DiskError::wrap("access", entry.path()))
}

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

/// The names and types of all entries in `dir`, sorted by name. Follows no symlink, and skips an
/// entry that another process removes meanwhile.
///
/// Fails if `dir` is missing or cannot be listed.
pub fn sorted_entries(dir: &Path) -> Result<Vec<(OsString, FileType)>, DiskError> {
    let read_error = || DiskError::wrap("read the directory", dir);
    let mut entries = Vec::new();
    for entry in fs::read_dir(dir).map_err(read_error())? {
        let entry = entry.map_err(read_error())?;
        entries.extend(entry.file_type().map(|kind| (entry.file_name(), kind)));
    }

    entries.sort_unstable_by(|(one, _), (other, _)| one.cmp(other));
    Ok(entries)
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    fn tree() -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir_all(root.path().join("a/b")).unwrap();
        fs::write(root.path().join("a/b/c"), "").unwrap();
        fs::write(root.path().join("a.tf"), "").unwrap();
        symlink("a", root.path().join("link")).unwrap();
        root
    }

    fn names(root: &Path, limits: WalkLimits) -> Result<Vec<String>, DiskError> {
        walk(root, limits).map(|entry| Ok(entry?.relative_path().display().to_string())).collect()
    }

    #[test]
    fn entries_are_sorted_and_only_the_root_may_be_a_link() {
        let root = tree();
        for (dir, expected) in
            [(".", &["a", "a/b", "a/b/c", "a.tf", "link"][..]), ("link", &["b", "b/c"])]
        {
            assert_eq!(names(&root.path().join(dir), WalkLimits::default()).unwrap(), expected);
        }
    }

    #[test]
    fn a_root_that_is_not_a_directory_is_an_error() {
        let root = tree();
        for path in ["a.tf", "missing"].map(|name| root.path().join(name)) {
            let error = names(&path, WalkLimits::default()).unwrap_err();
            assert_eq!(error.path.as_os_str(), path.as_os_str());
            assert!(!error.is_over_limit());
        }
    }

    #[test]
    fn limits_are_exact() {
        let root = tree();
        names(root.path(), WalkLimits { depth: 3, entries: 5 }).unwrap();
        for (depth, entries) in [(2, 5), (3, 4)] {
            assert!(names(root.path(), WalkLimits { depth, entries }).unwrap_err().is_over_limit());
        }
    }

    #[test]
    fn excluded_entries_are_neither_entered_nor_counted() {
        let root = tree();
        let mut entries = walk(root.path(), WalkLimits { depth: 1, entries: 0 });

        let mut seen = 0;
        while let Some(entry) = entries.next() {
            entries.exclude(&entry.unwrap());
            seen += 1;
        }

        assert_eq!(seen, 3);
    }

    #[test]
    fn a_directory_that_vanishes_does_not_stop_the_walk() {
        let root = tree();
        let mut entries = walk(root.path(), WalkLimits::default());
        entries.next().unwrap().unwrap();

        fs::remove_dir_all(root.path().join("a")).unwrap();

        assert_eq!(entries.flatten().count(), 2);
    }
}

#[cfg(test)]
mod list_tests {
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
