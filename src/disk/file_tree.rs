//! A tree of files, in which a mirror lives: a directory, or a part of a bucket.
//!
//! # Design
//!
//! Code that reads or changes a mirror knows only [`FileTree`] and paths relative to its root, so it
//! is the same for both. Four rules make that possible:
//!
//! - *A file is replaced as a whole.* It is prepared on this machine's disk ([`FileTree::staging`])
//!   and then put into the tree. Readers see the old or the new one.
//! - *Large files are never in memory.* To hash or unpack one, ask for a copy on the disk
//!   ([`FileTree::fetch`]), which in a directory is the file itself.
//! - *Nothing depends on locks or conditional writes.* Buckets have neither everywhere.
//! - *What only a directory can do is asked for once*, by [`FileTree::directory`]: locks, and unpacked
//!   packages, which `terraform` and `tofu` can use only from a disk.
//!
//! Listings may be remembered. They are made anew as soon as this process has changed what they
//! cover, because views have to include the records of others. To get the latest state before a change,
//! ask for it ([`FileTree::look_again`]).
//!
//! All functions block. Others may be able to write to the tree, so names in it are hostile, and no
//! link in a directory is followed unless a function says so.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;
use std::fs::File;
use std::io;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::disk::temp::is_temp_name;
use crate::disk::{self, DiskError, RootedPath, TempDir, TempFile};
use crate::hash::Sha256Digest;

pub trait FileTree: fmt::Debug + Send + Sync {
    /// What is in a directory, sorted by name; empty if the directory does not exist. The root has to exist.
    fn entries(&self, dir: &Path) -> Result<Vec<Entry>, DiskError>;

    /// Announces that everything below `dir` will be listed, so that a bucket is asked only once.
    fn look_ahead(&self, _dir: &Path) -> Result<(), DiskError> {
        Ok(())
    }

    /// Has everything below `dir` listed anew, for those who need the latest changes of other processes.
    fn look_again(&self, _dir: &Path) {}

    /// All files below `dir`, in any order; empty if the directory does not exist.
    fn files(&self, dir: &Path) -> Result<Vec<PathBuf>, DiskError>;

    /// The size of a regular file; `None` if it does not exist.
    fn size(&self, path: &Path) -> Result<Option<u64>, DiskError>;

    /// The bytes of a file, which may have at most `cap`; `None` if it does not exist.
    fn read(&self, path: &Path, cap: u64) -> Result<Option<Vec<u8>>, DiskError>;

    /// Whether a file has exactly this content. Some trees know that without reading it.
    fn holds(&self, path: &Path, bytes: &[u8]) -> bool {
        let found = self.read(path, bytes.len() as u64);
        found.is_ok_and(|found| found.as_deref() == Some(bytes))
    }

    /// A file or directory for programs that need one on the disk.
    fn fetch(&self, path: &Path) -> Result<LocalCopy, DiskError>;

    /// Writes small files. Readers may see them in any order.
    fn write_all(&self, files: &[(&Path, &[u8])]) -> Result<(), DiskError>;

    fn write(&self, path: &Path, bytes: &[u8]) -> Result<(), DiskError> {
        self.write_all(&[(path, bytes)])
    }

    /// The place on the disk beside which a new file for `path` is prepared.
    fn staging(&self, path: &Path) -> RootedPath;

    /// Moves a finished file, which is beside its [`Self::staging`], to `path`.
    fn put(&self, file: TempFile, path: &Path) -> Result<(), DiskError>;

    /// Moves a file or directory.
    fn rename(&self, from: &Path, to: &Path) -> Result<(), DiskError>;

    /// Deletes a file or directory, if it exists.
    fn remove(&self, path: &Path) -> Result<(), DiskError>;

    /// How many tasks of a process may change the tree at once. Where there are locks, one holds them.
    fn writers(&self) -> usize {
        1
    }

    /// Prepares for the next run, as far as that saves it work.
    fn tidy(&self) -> Result<(), DiskError> {
        Ok(())
    }

    /// The name of a file in messages. Such a name stays as it is.
    fn place(&self, path: &Path) -> PathBuf;

    /// The directory, if the tree is one.
    fn directory(&self) -> Option<&RootedPath>;

    /// The programs that read the tree besides this one.
    fn clients(&self) -> Clients {
        Clients::Web
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Clients {
    /// They ask a web server, by the protocols of network mirrors and registries.
    Web,
    /// OpenTofu asks an OCI registry, which needs no documents for that.
    Oci,
}

/// Something in a directory of a tree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// If it is not Unicode, with replacement characters.
    pub name: String,
    /// From the root of the tree.
    pub path: PathBuf,
    pub kind: EntryKind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EntryKind {
    File {
        size: u64,
    },
    Directory,
    /// A link, a pipe or a device.
    Other {
        leads_to: Target,
    },
}

/// What programs find that follow links.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target {
    File,
    Directory,
    Nothing,
}

impl Entry {
    /// What is directly in `dir`, from the sizes of all files below it.
    pub fn all_in<'f>(dir: &Path, files: impl IntoIterator<Item = (&'f Path, u64)>) -> Vec<Self> {
        let mut kinds = BTreeMap::new();
        for (path, size) in files {
            let mut names = path.strip_prefix(dir).unwrap_or(path).iter();
            if let Some(name) = names.next() {
                let is_file = names.next().is_none();
                let kind = if is_file { EntryKind::File { size } } else { EntryKind::Directory };
                kinds.insert(name.to_string_lossy().into_owned(), kind);
            }
        }
        let entry = |(name, kind)| Self { path: dir.join(&name), name, kind };
        kinds.into_iter().map(entry).collect()
    }

    /// Whether it is a regular file, not a link.
    pub fn is_file(&self) -> bool {
        matches!(self.kind, EntryKind::File { .. })
    }

    /// Whether it is a directory, not a link.
    pub fn is_directory(&self) -> bool {
        self.kind == EntryKind::Directory
    }

    /// What programs find that follow links.
    pub fn target(&self) -> Target {
        match self.kind {
            EntryKind::File { .. } => Target::File,
            EntryKind::Directory => Target::Directory,
            EntryKind::Other { leads_to } => leads_to,
        }
    }

    /// Whether it is one of our temporary files or partial downloads.
    pub fn is_temp_file(&self) -> bool {
        self.is_file() && is_temp_name(&self.name)
    }
}

/// A file or directory of a tree on this machine's disk. A copy is removed when this value is dropped.
#[derive(Debug)]
pub struct LocalCopy {
    path: PathBuf,
    _home: Option<TempDir>,
}

impl LocalCopy {
    /// The original.
    pub fn original(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into(), _home: None }
    }

    /// A copy in the temporary directory `home`.
    pub fn copy(path: impl Into<PathBuf>, home: TempDir) -> Self {
        Self { path: path.into(), _home: Some(home) }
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

    /// From the root of its tree.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The name of the file in messages.
    pub fn place(&self) -> PathBuf {
        self.tree.place(&self.path)
    }

    /// The path of a file that is on this machine's disk anyway.
    pub fn on_disk(&self) -> Option<PathBuf> {
        Some(self.tree.directory()?.join(&self.path).unchecked().to_owned())
    }

    /// Unlike [`FileTree::fetch`], takes a link in place of the file, as the tools do for providers. Blocks.
    pub fn fetch(&self) -> Result<LocalCopy, DiskError> {
        let Some(dir) = self.tree.directory() else {
            return self.tree.fetch(&self.path);
        };
        let path = dir.join(&self.path);
        path.refuse_links()?;
        Ok(LocalCopy::original(path.unchecked()))
    }

    /// The size, if the file exists. Blocks.
    pub fn size(&self) -> Option<u64> {
        self.tree.size(&self.path).ok().flatten()
    }

    /// Copies the file to an open one. Returns its digest and size. Blocks.
    pub fn copy_to(&self, to: &File) -> Result<(Sha256Digest, u64), DiskError> {
        disk::copy_hashed(&self.fetch()?, to)
    }
}

/// A file that the user specified.
impl From<PathBuf> for TreeFile {
    fn from(path: PathBuf) -> Self {
        let file = RootedPath::of_file(&path);
        let name =
            file.unchecked().strip_prefix(file.root()).map(Path::to_owned).unwrap_or_default();
        Self::new(Arc::new(RootedPath::new(file.root())), name)
    }
}

impl PartialEq for TreeFile {
    fn eq(&self, other: &Self) -> bool {
        self.place() == other.place()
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
        self.place().cmp(&other.place())
    }
}

impl FileTree for RootedPath {
    fn entries(&self, dir: &Path) -> Result<Vec<Entry>, DiskError> {
        let dir = self.join(dir);
        if dir != *self && !dir.is_there()? {
            return Ok(Vec::new());
        }
        let entry = |(name, path): (String, PathBuf)| {
            let kind = kind_of(&path)?;
            let path = path.strip_prefix(self.unchecked()).unwrap_or(&path).to_owned();
            Some(Entry { name, path, kind })
        };
        Ok(disk::sorted_entries(dir.unchecked())?.into_iter().filter_map(entry).collect())
    }

    fn files(&self, dir: &Path) -> Result<Vec<PathBuf>, DiskError> {
        let top = self.join(dir);
        let mut files = Vec::new();
        if !top.is_there()? {
            return Ok(files);
        }
        // The walk follows no links, so no further path has to be checked.
        for entry in disk::walk(top.unchecked(), disk::WalkLimits::default()) {
            let entry = match entry {
                Err(error) if error.source.kind() == io::ErrorKind::NotFound => continue,
                entry => entry?,
            };
            if entry.file_type().is_file() && !disk::is_temp_file(entry.path()) {
                files.extend(entry.path().strip_prefix(self.unchecked()).map(Path::to_owned));
            }
        }
        Ok(files)
    }

    fn size(&self, path: &Path) -> Result<Option<u64>, DiskError> {
        let path = self.join(path);
        path.refuse_links()?;
        match path.unchecked().symlink_metadata() {
            Ok(found) => Ok(found.is_file().then_some(found.len())),
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
                Err(DiskError::on("access", path.unchecked())(error))
            }
            // Nothing can be below a file.
            Err(_) => Ok(None),
        }
    }

    fn read(&self, path: &Path, cap: u64) -> Result<Option<Vec<u8>>, DiskError> {
        let path = self.join(path);
        if !path.is_there()? {
            return Ok(None);
        }
        Ok(Some(disk::read_capped(path.unchecked(), cap)?))
    }

    fn fetch(&self, path: &Path) -> Result<LocalCopy, DiskError> {
        let path = self.join(path);
        path.refuse_all_links()?;
        Ok(LocalCopy::original(path.unchecked()))
    }

    fn write_all(&self, files: &[(&Path, &[u8])]) -> Result<(), DiskError> {
        let files = files.iter().map(|(path, bytes)| (self.join(path), *bytes));
        disk::write_all_atomically(&files.collect::<Vec<_>>())
    }

    fn staging(&self, path: &Path) -> RootedPath {
        self.join(path)
    }

    fn put(&self, file: TempFile, path: &Path) -> Result<(), DiskError> {
        file.persist(&self.join(path))
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<(), DiskError> {
        disk::relocate(&self.join(from), &self.join(to))
    }

    fn remove(&self, path: &Path) -> Result<(), DiskError> {
        disk::remove_dir_all(&self.join(path))
    }

    fn place(&self, path: &Path) -> PathBuf {
        place_in(self.unchecked(), path)
    }

    fn directory(&self) -> Option<&RootedPath> {
        Some(self)
    }
}

/// The name of a file below `root` in messages. Such a name stays as it is.
pub fn place_in(root: &Path, path: &Path) -> PathBuf {
    let below = path.strip_prefix(root).unwrap_or(path);
    // Joining nothing would add a slash.
    if below.as_os_str().is_empty() { root.to_owned() } else { root.join(below) }
}

/// `None` if it has just been removed.
fn kind_of(path: &Path) -> Option<EntryKind> {
    let found = path.symlink_metadata().ok()?;
    if found.is_file() {
        return Some(EntryKind::File { size: found.len() });
    }
    if found.is_dir() {
        return Some(EntryKind::Directory);
    }
    let leads_to = match path.metadata() {
        Ok(target) if target.is_file() => Target::File,
        Ok(target) if target.is_dir() => Target::Directory,
        Ok(_) | Err(_) => Target::Nothing,
    };
    Some(EntryKind::Other { leads_to })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn place_in_messages_stays_as_it_is() {
        let tree: &dyn FileTree = &RootedPath::new("/m");
        for (path, place) in [("", "/m"), ("a/b", "/m/a/b"), ("/m", "/m"), ("/m/a", "/m/a")] {
            assert_eq!(tree.place(Path::new(path)).to_str(), Some(place));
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
