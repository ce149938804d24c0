//! The files of a mirror in a local directory. Symlinks in it are never followed (promises 2, 9).

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use async_trait::async_trait;

use crate::diagnostic::Diagnostic;
use crate::fs::{
    self, DiskError, FileFingerprint, FileLock, LocalCopy, RootedPath, TempDir, TempFile,
    WalkLimits, run_blocking,
};
use crate::hash::Sha256Digest;
use crate::mirror::backend::files::{FileStore, ListedFile, Listing};
use crate::mirror::backend::local::stream_file;
use crate::mirror::backend::{ByteStream, Revision};
use crate::mirror::catalog::{CatalogId, MAX_CATALOG_LEN};
use crate::mirror::index::IndexFile;
use crate::mirror::layout::{CATALOGS_DIR, MirrorPath};

/// Locked while a catalog is compared and replaced.
const LOCK_FILE: &str = ".lock";

/// The deepest temporary files of a catalog are in `VERSION/download/OS`.
const MAX_TEMP_DEPTH: usize = 4;

#[derive(Debug)]
pub(super) struct DirectoryStore {
    root: RootedPath,
    /// Lets the tasks of this process queue for the lock file, instead of polling it.
    swap_guard: tokio::sync::Mutex<()>,
    /// The catalogs whose leftovers this process has removed.
    cleaned: parking_lot::Mutex<BTreeSet<CatalogId>>,
}

impl DirectoryStore {
    pub(super) fn new(dir: PathBuf) -> Self {
        Self {
            root: RootedPath::new(dir),
            swap_guard: tokio::sync::Mutex::default(),
            cleaned: parking_lot::Mutex::default(),
        }
    }

    /// Runs `work` for the file at `path` on the blocking pool.
    async fn with_file<T: Send + 'static>(
        &self,
        path: &MirrorPath,
        work: impl FnOnce(&RootedPath) -> Result<T, DiskError> + Send + 'static,
    ) -> Result<T, Diagnostic> {
        let path = self.root.join(path);
        Ok(run_blocking(move || work(&path)).await?)
    }
}

#[async_trait]
impl FileStore for DirectoryStore {
    fn location(&self) -> String {
        self.root.display().to_string()
    }

    fn root(&self) -> Option<&RootedPath> {
        Some(&self.root)
    }

    async fn top_dirs(&self) -> Result<Vec<String>, Diagnostic> {
        let root = self.root.root();
        let mut names = unless_missing(fs::file_names(root))?.unwrap_or_default();
        names.retain(|name| root.join(name).is_dir());
        Ok(names)
    }

    async fn list(&self, dir: &MirrorPath) -> Result<Listing, Diagnostic> {
        self.with_file(dir, list).await
    }

    async fn digests(
        &self,
        paths: Vec<MirrorPath>,
    ) -> Result<BTreeMap<MirrorPath, Sha256Digest>, Diagnostic> {
        let root = self.root.clone();
        let digest = move |path: MirrorPath| {
            let digest = unless_missing(fs::sha256_file(root.join(&path).unchecked()));
            digest.map(|digest| Some((path, digest?))).transpose()
        };
        Ok(run_blocking(|| paths.into_iter().filter_map(digest).collect::<Result<_, _>>()).await?)
    }

    async fn read(&self, path: &MirrorPath) -> Result<Option<(Vec<u8>, Revision)>, Diagnostic> {
        self.with_file(path, |path| {
            let Some(revision) = revision(path)? else { return Ok(None) };
            Ok(Some((fs::read_capped(path.unchecked(), MAX_CATALOG_LEN)?, revision)))
        })
        .await
    }

    async fn revision(&self, path: &MirrorPath) -> Result<Option<Revision>, Diagnostic> {
        self.with_file(path, revision).await
    }

    async fn compare_and_swap(
        &self,
        path: &MirrorPath,
        bytes: Vec<u8>,
        expected: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic> {
        let successor = self.with_file(path, move |path| write_successor(path, &bytes)).await?;
        let (lock, expected) = (self.root.join(CATALOGS_DIR).join(LOCK_FILE), expected.cloned());
        let _guard = self.swap_guard.lock().await;
        self.with_file(path, move |path| {
            let on_wait =
                || tracing::warn!("waiting for another process to unlock `{}`", lock.display());
            let _lock = FileLock::exclusive(&lock, on_wait)?;
            if revision(path)? != expected {
                return Ok(None);
            }
            successor.persist(path)?;
            revision(path)
        })
        .await
    }

    async fn write(&self, files: Vec<IndexFile>) -> Result<(), Diagnostic> {
        let root = self.root.clone();
        let write = move || {
            let files: Vec<_> =
                files.iter().map(|it| (root.join(&it.path), &it.bytes[..])).collect();
            fs::write_all_atomically(&files)
        };
        Ok(run_blocking(write).await?)
    }

    async fn rename(&self, from: &MirrorPath, to: &MirrorPath) -> Result<(), Diagnostic> {
        let to = self.root.join(to);
        self.with_file(from, move |from| {
            unless_missing(fs::move_creating_parents(from, &to))?;
            remove_empty_parents(from);
            Ok(())
        })
        .await
    }

    async fn remove(&self, paths: &[MirrorPath]) -> Result<(), Diagnostic> {
        let paths: Vec<_> = paths.iter().map(|path| self.root.join(path)).collect();
        Ok(run_blocking(move || paths.iter().try_for_each(remove)).await?)
    }

    async fn remove_leftovers(&self, id: &CatalogId) {
        if !self.cleaned.lock().insert(id.clone()) {
            return;
        }
        let dirs = id.dirs().into_iter().map(|dir| (self.root.join(dir), MAX_TEMP_DEPTH));
        let catalog_dir = self.root.join(id.path()).parent_dir();
        let dirs: Vec<_> = dirs.chain(catalog_dir.map(|dir| (dir, 1))).collect();
        let remove = |(dir, depth): &(RootedPath, usize)| fs::remove_stale_temps_below(dir, *depth);
        if let Err(error) = run_blocking(move || dirs.iter().try_for_each(remove)).await {
            tracing::info!("{error}");
        }
    }

    fn staging_path(&self, path: &MirrorPath) -> RootedPath {
        self.root.join(path)
    }

    async fn put(&self, path: &MirrorPath, content: TempFile) -> Result<(), Diagnostic> {
        self.with_file(path, |path| {
            path.parent_dir().as_ref().map_or(Ok(()), fs::create_dir_all)?;
            content.persist(path)
        })
        .await
    }

    async fn size(&self, path: &MirrorPath) -> Result<Option<u64>, Diagnostic> {
        self.with_file(path, |path| {
            path.check_no_symlink_parents()?;
            Ok(metadata(path.unchecked())?.filter(std::fs::Metadata::is_file).map(|it| it.len()))
        })
        .await
    }

    async fn fetch(&self, path: &MirrorPath) -> Result<LocalCopy, Diagnostic> {
        self.with_file(path, |path| {
            FileFingerprint::read(path.checked()?)?;
            Ok(LocalCopy::from_original(path.unchecked()))
        })
        .await
    }

    async fn open(&self, path: &MirrorPath, range: Range<u64>) -> Result<ByteStream, Diagnostic> {
        stream_file(self.fetch(path).await?, range).await
    }
}

/// Other writers may move or delete files at any moment.
fn unless_missing<T>(result: Result<T, DiskError>) -> Result<Option<T>, DiskError> {
    match result {
        Err(error) if error.source.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

fn metadata(path: &Path) -> Result<Option<std::fs::Metadata>, DiskError> {
    unless_missing(path.symlink_metadata().map_err(DiskError::wrap("access", path)))
}

/// A symlink or another special file is listed as empty, so that it never passes for a package.
fn list(dir: &RootedPath) -> Result<Listing, DiskError> {
    let mut listing = Listing::new();
    if !dir.checked_exists()? {
        return Ok(listing);
    }
    let mut walk = fs::walk(dir.unchecked(), WalkLimits::default());
    while let Some(entry) = walk.next() {
        let Some(entry) = unless_missing(entry)? else { continue };
        if fs::is_temp_name(&entry.file_name().to_string_lossy()) {
            walk.exclude(&entry);
        } else if !entry.file_type().is_dir()
            && let Ok(relative) = entry.path().strip_prefix(dir.root())
            && let Some(path) = MirrorPath::new(&fs::to_slash_string(relative))
            && let Some(metadata) = metadata(entry.path())?
        {
            let size = if metadata.is_file() { metadata.len() } else { 0 };
            listing.insert(path, ListedFile { size, md5: None });
        }
    }
    Ok(listing)
}

/// Leaves out the change time, which a backup with hard links would alter.
fn revision(path: &RootedPath) -> Result<Option<Revision>, DiskError> {
    if !path.checked_exists()? {
        return Ok(None);
    }
    let FileFingerprint { size, mtime_ns, inode, .. } = FileFingerprint::read(path.unchecked())?;
    Ok(Some(Revision(format!("{inode}-{size}-{mtime_ns}"))))
}

/// Prepares the file that replaces the one at `path`. Inodes are reused and clocks are coarse, so it
/// gets a later modification time: then no two states of a catalog have the same revision.
fn write_successor(path: &RootedPath, bytes: &[u8]) -> Result<TempFile, DiskError> {
    /// The resolution of the coarsest file systems.
    const MAX_TICK: Duration = Duration::from_secs(2);
    let mut successor = TempFile::create_beside(path)?;
    let previous = metadata(path.unchecked())?;
    let mut write = || {
        successor.write_all(bytes)?;
        let previous =
            previous.as_ref().map_or(Ok(SystemTime::UNIX_EPOCH), std::fs::Metadata::modified)?;
        for step in [Duration::from_millis(1), MAX_TICK] {
            if successor.file().metadata()?.modified()? <= previous {
                successor.file().set_modified(previous + step)?;
            }
        }
        successor.file().sync_all()
    };
    write().map_err(DiskError::wrap("write", path.unchecked()))?;
    Ok(successor)
}

/// A directory is renamed first, so that the tools never find a part of an unpacked package.
fn remove(path: &RootedPath) -> Result<(), DiskError> {
    if metadata(path.unchecked())?.is_some_and(|it| it.is_dir()) {
        let trash = TempDir::create_beside(path)?;
        unless_missing(fs::move_dir(path, &trash.path().join("removed")))?;
    } else {
        fs::remove_dir_all(path)?;
    }
    remove_empty_parents(path);
    Ok(())
}

/// The tools would take an empty directory for an unpacked package.
fn remove_empty_parents(path: &RootedPath) {
    let parents = std::iter::successors(path.parent_dir(), RootedPath::parent_dir);
    for dir in parents.take_while(|dir| dir.unchecked() != dir.root()) {
        if dir.remove_empty_dir().is_err() {
            break;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn quick_changes_of_equal_size_never_repeat_a_revision() {
        let dir = tempfile::tempdir().unwrap();
        let store = DirectoryStore::new(dir.path().to_owned());
        let path = MirrorPath::new("catalogs/a.json").unwrap();
        let mut revisions = vec![None];
        for byte in 0..20 {
            let current = revisions.last().unwrap().as_ref();
            let written = store.compare_and_swap(&path, vec![byte], current).await.unwrap();
            assert!(!revisions.contains(&written), "{written:?}");
            revisions.push(written);
        }
        let latest = revisions.pop().unwrap().unwrap();
        for stale in &revisions {
            assert_eq!(store.compare_and_swap(&path, vec![0], stale.as_ref()).await.unwrap(), None);
        }
        assert_eq!(store.read(&path).await.unwrap(), Some((vec![19], latest)));
    }

    #[cfg(unix)]
    #[tokio::test]
    async fn symlinks_are_not_followed() {
        let (dir, outside) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let secret = outside.path().join("secret");
        std::fs::write(&secret, "text").unwrap();
        std::os::unix::fs::symlink(outside.path(), dir.path().join("dir")).unwrap();
        std::os::unix::fs::symlink(&secret, dir.path().join("file")).unwrap();
        let store = DirectoryStore::new(dir.path().to_owned());
        for path in ["dir/secret", "file"].map(|it| MirrorPath::new(it).unwrap()) {
            assert!(store.fetch(&path).await.is_err() && store.read(&path).await.is_err());
            _ = store.write(vec![IndexFile { path: path.clone(), bytes: Vec::new() }]).await;
            _ = store.remove(&[path]).await;
            assert_eq!(std::fs::read_to_string(&secret).unwrap(), "text");
        }
    }
}
