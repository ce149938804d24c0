//! [`FileTree`]: the storage of a mirror, which is a directory, a bucket prefix or an OCI registry.
//!
//! # Design
//!
//! Code that reads or changes a mirror knows only [`FileTree`] and paths relative to its root, so
//! it is the same for all of them. Four rules make that possible:
//!
//! - *A file is replaced as a whole.* It is prepared on this machine's disk
//!   ([`FileTree::staging_path`]) and then put into the tree. Readers see the old or the new one.
//! - *Large files are never in memory.* To hash or unpack one, ask for a copy on the disk
//!   ([`FileTree::fetch`]), which in a directory is the file itself.
//! - *Nothing depends on locks or conditional writes.* Not all buckets support them.
//! - *Features of local directories have one entry point*, [`FileTree::local_dir`]: locks, and
//!   unpacked packages, which `terraform` and `tofu` can use only from a disk.
//!
//! Listings may be cached. A change by this process invalidates those that cover it, because index
//! files must include the entries of other writers. Call [`FileTree::invalidate`] to get the latest
//! state before a change.
//!
//! All functions block. Others may be able to write to the tree, so names in it are hostile, and no
//! link in a directory is followed unless a function says so.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fs::File;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, io};

use crate::fs;
use crate::fs::directory::TempDir;
use crate::fs::error::DiskError;
use crate::fs::rooted_path::RootedPath;
use crate::fs::temp::TempFile;
use crate::fs::temp_name::is_temp_name;
use crate::hash::Sha256Digest;

/// Files addressed by paths relative to a root. All methods block. [`RootedPath`] is the
/// implementation for a local directory.
pub trait FileTree: fmt::Debug + Send + Sync {
    /// The entries of a directory, sorted by name; empty if the directory does not exist. The root
    /// has to exist.
    fn entries(&self, dir: &Path) -> Result<Vec<TreeEntry>, DiskError>;

    /// Announces that everything below `dir` will be listed, so that a bucket needs only one
    /// listing.
    fn prefetch(&self, _dir: &Path) -> Result<(), DiskError> {
        Ok(())
    }

    /// Drops the cached listings below `dir`, so that the changes of other processes become
    /// visible.
    fn invalidate(&self, _dir: &Path) {}

    /// All files below `dir`, in any order; empty if the directory does not exist.
    fn files(&self, dir: &Path) -> Result<Vec<PathBuf>, DiskError>;

    /// The size of a regular file; `None` if it does not exist.
    fn size(&self, path: &Path) -> Result<Option<u64>, DiskError>;

    /// The bytes of a file, which may have at most `max_size` bytes; `None` if it does not exist.
    fn read(&self, path: &Path, max_size: u64) -> Result<Option<Vec<u8>>, DiskError>;

    /// Whether a file has exactly this content. Some trees know that without reading it.
    fn has_content(&self, path: &Path, bytes: &[u8]) -> bool {
        let content = self.read(path, bytes.len() as u64);
        content.is_ok_and(|content| content.as_deref() == Some(bytes))
    }

    /// Makes a file or directory available on the local disk.
    fn fetch(&self, path: &Path) -> Result<LocalCopy, DiskError>;

    /// Writes small files. Readers may see them in any order.
    fn write_all(&self, files: &[(&Path, &[u8])]) -> Result<(), DiskError>;

    /// Writes one small file.
    fn write(&self, path: &Path, bytes: &[u8]) -> Result<(), DiskError> {
        self.write_all(&[(path, bytes)])
    }

    /// The local path next to which a new file for `path` is prepared.
    fn staging_path(&self, path: &Path) -> RootedPath;

    /// Moves a finished file, which is beside its [`Self::staging_path`], to `path`.
    fn put(&self, file: TempFile, path: &Path) -> Result<(), DiskError>;

    /// Moves a file or directory.
    fn rename(&self, from: &Path, to: &Path) -> Result<(), DiskError>;

    /// Deletes a file or directory, if it exists.
    fn remove(&self, path: &Path) -> Result<(), DiskError>;

    /// How many tasks of a process may change the tree at once. Where there are locks, one holds
    /// them.
    fn max_writers(&self) -> usize {
        1
    }

    /// Optimises the stored form, so that the next run has less to do.
    fn compact(&self) -> Result<(), DiskError> {
        Ok(())
    }

    /// The name of a file in messages. A path that already has this form is returned unchanged.
    fn display_path(&self, path: &Path) -> PathBuf;

    /// The directory, if the tree is one.
    fn local_dir(&self) -> Option<&RootedPath>;

    /// How `terraform` and `tofu` read the tree.
    fn protocol(&self) -> MirrorProtocol {
        MirrorProtocol::Http
    }
}

/// The protocol by which clients read a mirror.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MirrorProtocol {
    /// The network mirror and registry protocols, served by a web server.
    Http,
    /// The OCI distribution protocol, which OpenTofu supports. It needs no index files.
    Oci,
}

/// An entry of a directory in a [`FileTree`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TreeEntry {
    /// Has replacement characters if it is not Unicode.
    pub name: String,
    /// Relative to the root of the tree.
    pub path: PathBuf,
    pub kind: TreeEntryKind,
}

/// The type of an entry, without following symlinks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TreeEntryKind {
    File {
        size: u64,
    },
    Directory,
    /// A link, a pipe or a device.
    Other {
        target_kind: TargetKind,
    },
}

/// The type of an entry after following symlinks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TargetKind {
    File,
    Directory,
    Missing,
}

impl TreeEntry {
    /// The entries of `dir`, given the paths and sizes of all files below it.
    pub fn from_files<'f>(
        dir: &Path,
        files: impl IntoIterator<Item = (&'f Path, u64)>,
    ) -> Vec<Self> {
        let mut kinds = BTreeMap::new();
        for (path, size) in files {
            let mut names = path.strip_prefix(dir).unwrap_or(path).iter();
            if let Some(name) = names.next() {
                let is_file = names.next().is_none();
                let kind =
                    if is_file { TreeEntryKind::File { size } } else { TreeEntryKind::Directory };
                kinds.insert(name.to_string_lossy().into_owned(), kind);
            }
        }
        let entry = |(name, kind)| Self { path: dir.join(&name), name, kind };
        kinds.into_iter().map(entry).collect()
    }

    /// Whether it is a regular file, not a link.
    pub fn is_file(&self) -> bool {
        matches!(self.kind, TreeEntryKind::File { .. })
    }

    /// Whether it is a directory, not a link.
    pub fn is_directory(&self) -> bool {
        self.kind == TreeEntryKind::Directory
    }

    /// The type of an entry after following symlinks.
    pub fn target(&self) -> TargetKind {
        match self.kind {
            TreeEntryKind::File { .. } => TargetKind::File,
            TreeEntryKind::Directory => TargetKind::Directory,
            TreeEntryKind::Other { target_kind } => target_kind,
        }
    }

    /// Whether it is one of our temporary files or partial downloads.
    pub fn is_temp_file(&self) -> bool {
        self.is_file() && is_temp_name(&self.name)
    }
}

/// A file or directory of a tree on this machine's disk. A copy is removed when this value is
/// dropped.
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

/// A file in a tree.
#[derive(Debug, Clone)]
pub struct TreeFile {
    tree: Arc<dyn FileTree>,
    path: PathBuf,
}

impl TreeFile {
    pub fn new(tree: Arc<dyn FileTree>, path: impl Into<PathBuf>) -> Self {
        Self { tree, path: path.into() }
    }

    /// Relative to the root of its tree.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The name of the file in messages.
    pub fn display_path(&self) -> PathBuf {
        self.tree.display_path(&self.path)
    }

    /// The path on disk, if the tree is a local directory.
    pub fn local_path(&self) -> Option<PathBuf> {
        Some(self.tree.local_dir()?.join(&self.path).unchecked().to_owned())
    }

    /// Unlike [`FileTree::fetch`], accepts a symlink as the file, as the tools do for providers.
    /// Blocks.
    pub fn fetch(&self) -> Result<LocalCopy, DiskError> {
        let Some(dir) = self.tree.local_dir() else {
            return self.tree.fetch(&self.path);
        };
        let path = dir.join(&self.path);
        path.check_no_symlink_parents()?;
        Ok(LocalCopy::from_original(path.unchecked()))
    }

    /// The size, if the file exists. Blocks.
    pub fn size(&self) -> Option<u64> {
        self.tree.size(&self.path).ok().flatten()
    }

    /// Copies the file to an open one. Returns its digest and size. Blocks.
    pub fn copy_to(&self, to: &File) -> Result<(Sha256Digest, u64), DiskError> {
        fs::copy_hashed(&self.fetch()?, to)
    }
}

/// A file that the user specified.
impl From<PathBuf> for TreeFile {
    fn from(path: PathBuf) -> Self {
        let file = RootedPath::from_file(&path);
        let name =
            file.unchecked().strip_prefix(file.root()).map(Path::to_owned).unwrap_or_default();
        Self::new(Arc::new(RootedPath::new(file.root())), name)
    }
}

impl PartialEq for TreeFile {
    fn eq(&self, other: &Self) -> bool {
        self.display_path() == other.display_path()
    }
}

impl Eq for TreeFile {}

impl PartialOrd for TreeFile {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for TreeFile {
    fn cmp(&self, other: &Self) -> Ordering {
        self.display_path().cmp(&other.display_path())
    }
}

impl FileTree for RootedPath {
    fn entries(&self, dir: &Path) -> Result<Vec<TreeEntry>, DiskError> {
        let dir = self.join(dir);
        if dir != *self && !dir.checked_exists()? {
            return Ok(Vec::new());
        }
        let entry = |(name, path): (String, PathBuf)| {
            let kind = read_entry_kind(&path)?;
            let path = path.strip_prefix(self.unchecked()).unwrap_or(&path).to_owned();
            Some(TreeEntry { name, path, kind })
        };
        Ok(fs::sorted_entries(dir.unchecked())?.into_iter().filter_map(entry).collect())
    }

    fn files(&self, dir: &Path) -> Result<Vec<PathBuf>, DiskError> {
        let start_dir = self.join(dir);
        let mut files = Vec::new();
        if !start_dir.checked_exists()? {
            return Ok(files);
        }
        // The walk follows no links, so no further path has to be checked.
        for entry in fs::walk(start_dir.unchecked(), fs::WalkLimits::default()) {
            let entry = match entry {
                Err(error) if error.source.kind() == io::ErrorKind::NotFound => continue,
                entry => entry?,
            };
            if entry.file_type().is_file() && !fs::is_temp_file(entry.path()) {
                files.extend(entry.path().strip_prefix(self.unchecked()).map(Path::to_owned));
            }
        }
        Ok(files)
    }

    fn size(&self, path: &Path) -> Result<Option<u64>, DiskError> {
        let path = self.join(path);
        path.check_no_symlink_parents()?;
        match path.unchecked().symlink_metadata() {
            Ok(metadata) => Ok(metadata.is_file().then_some(metadata.len())),
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
                Err(DiskError::wrap("access", path.unchecked())(error))
            }
            // Nothing can be below a file.
            Err(_) => Ok(None),
        }
    }

    fn read(&self, path: &Path, max_size: u64) -> Result<Option<Vec<u8>>, DiskError> {
        let path = self.join(path);
        if !path.checked_exists()? {
            return Ok(None);
        }
        Ok(Some(fs::read_capped(path.unchecked(), max_size)?))
    }

    fn fetch(&self, path: &Path) -> Result<LocalCopy, DiskError> {
        let path = self.join(path);
        path.check_no_symlinks()?;
        Ok(LocalCopy::from_original(path.unchecked()))
    }

    fn write_all(&self, files: &[(&Path, &[u8])]) -> Result<(), DiskError> {
        let files = files.iter().map(|(path, bytes)| (self.join(path), *bytes));
        fs::write_all_atomically(&files.collect::<Vec<_>>())
    }

    fn staging_path(&self, path: &Path) -> RootedPath {
        self.join(path)
    }

    fn put(&self, file: TempFile, path: &Path) -> Result<(), DiskError> {
        file.persist(&self.join(path))
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<(), DiskError> {
        fs::move_creating_parents(&self.join(from), &self.join(to))
    }

    fn remove(&self, path: &Path) -> Result<(), DiskError> {
        fs::remove_dir_all(&self.join(path))
    }

    fn display_path(&self, path: &Path) -> PathBuf {
        join_for_display(self.unchecked(), path)
    }

    fn local_dir(&self) -> Option<&RootedPath> {
        Some(self)
    }
}

/// The name of a file below `root` in messages. A path that already has this form is returned
/// unchanged.
pub(crate) fn join_for_display(root: &Path, path: &Path) -> PathBuf {
    let relative = path.strip_prefix(root).unwrap_or(path);
    // Joining nothing would add a slash.
    if relative.as_os_str().is_empty() { root.to_owned() } else { root.join(relative) }
}

/// `None` if it has just been removed.
fn read_entry_kind(path: &Path) -> Option<TreeEntryKind> {
    let metadata = path.symlink_metadata().ok()?;
    if metadata.is_file() {
        return Some(TreeEntryKind::File { size: metadata.len() });
    }
    if metadata.is_dir() {
        return Some(TreeEntryKind::Directory);
    }
    let target_kind = match path.metadata() {
        Ok(target) if target.is_file() => TargetKind::File,
        Ok(target) if target.is_dir() => TargetKind::Directory,
        Ok(_) | Err(_) => TargetKind::Missing,
    };
    Some(TreeEntryKind::Other { target_kind })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn display_path_is_idempotent() {
        let tree: &dyn FileTree = &RootedPath::new("/m");
        for (path, expected) in [("", "/m"), ("a/b", "/m/a/b"), ("/m", "/m"), ("/m/a", "/m/a")] {
            assert_eq!(tree.display_path(Path::new(path)).to_str(), Some(expected));
        }
    }

    #[test]
    fn directory_lists_files_on_every_level_and_follows_no_link() {
        let dir = tempfile::tempdir().unwrap();
        let tree: &dyn FileTree = &RootedPath::new(dir.path());
        for path in ["a/x", "a/b/y", "z"] {
            tree.write(Path::new(path), b"text").unwrap();
        }
        #[cfg(unix)]
        std::os::unix::fs::symlink(dir.path(), dir.path().join("a/link")).unwrap();
        let mut files = tree.files(Path::new("a")).unwrap();
        files.sort();
        assert_eq!(files, [Path::new("a/b/y"), Path::new("a/x")]);
        assert_eq!(tree.files(Path::new("none")).unwrap(), [""; 0].map(PathBuf::from));
        assert_eq!(tree.read(Path::new("z"), 9).unwrap().unwrap(), b"text");
        tree.remove(Path::new("z")).unwrap();
        tree.remove(Path::new("z")).unwrap();
        assert_eq!(tree.read(Path::new("z"), 9).unwrap(), None);
    }
}
