//! The files of a mirror in a local directory. Writers and the server follow no symlink in it, which
//! could let them or a client reach files outside the mirror (promises 2, 9).

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use futures_util::future::join_all;

use provender_foundation::diagnostic::{Diagnostic, UserDisplay, notice};
use provender_foundation::fs::{
    self, ConfinedPath, DirWalk, DiskError, Durability, FileFingerprint, FileLock, ResolvedPath,
    TempDir, TempFile, WalkLimits, unless_missing,
};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::run_blocking;

use crate::backend::files::{FileStore, ListedFile, Listing};
use crate::backend::local::stream_opened;
use crate::backend::{ByteStream, DirListing, LocalCopy, LockAttempt, Revision, Storage};
use crate::catalog::MAX_CATALOG_LEN;
use crate::index::IndexFile;
use crate::layout::CATALOGS_DIR;
use crate::{CatalogId, MirrorPath, Overwrite, PackageFile};

/// Locked while a catalog is compared and replaced.
const LOCK_FILE: &str = ".lock";

/// Writers hold a shared lock on this file while the mirror's files differ from their catalog.
const WRITERS_LOCK_FILE: &str = ".lock-writers";

/// Where an earlier release has recorded rules, [`WRITERS_LOCK_FILE`] is a directory, and this file in
/// it is the lock.
const INNER_WRITERS_LOCK_FILE: &str = ".lock-needs-newer-provender";

/// The deepest temporary files of a catalog are in `VERSION/download/OS`.
const MAX_TEMP_DEPTH: usize = 4;

/// The number of files in a [`ListingPage`].
const LIST_PAGE_LEN: usize = 256;

/// How many files one thread writes. A file system combines the syncs of several threads.
const FILES_PER_THREAD: usize = 8;

#[derive(Debug)]
pub(crate) struct DirectoryStore {
    root: ConfinedPath,
    /// Only set for reading.
    follows_links: bool,
    /// Lets the tasks of this process queue for the lock file, instead of polling it.
    swap_guard: tokio::sync::Mutex<()>,
    /// The directories from which this process has already removed stale temporary files.
    cleaned: parking_lot::Mutex<BTreeSet<PathBuf>>,
}

/// A part of a listing. It has no allocation for each file, because the allocator would keep that
/// memory for every thread that has made a listing.
#[derive(Default)]
struct ListingPage {
    /// The concatenated paths, each followed by a NUL.
    paths: String,
    sizes: Vec<u64>,
}

impl DirectoryStore {
    pub(crate) fn new(dir: PathBuf) -> Self {
        Self {
            root: ConfinedPath::new(dir).inheriting_access(),
            follows_links: false,
            swap_guard: tokio::sync::Mutex::default(),
            cleaned: parking_lot::Mutex::default(),
        }
    }

    /// The mirror in `dir` as a source of packages. Like the tools, it follows symlinks, with which
    /// build systems present files. A package still has to match the digest in its catalog.
    pub(crate) fn following_links(dir: PathBuf) -> Self {
        Self { follows_links: true, ..Self::new(dir) }
    }

    fn writers_lock(&self) -> ConfinedPath {
        let path = self.root.join(CATALOGS_DIR).join(WRITERS_LOCK_FILE);
        if path.unchecked().is_dir() { path.join(INNER_WRITERS_LOCK_FILE) } else { path }
    }

    /// Runs `work` for the file at `path` on the blocking pool.
    async fn with_file<T: Send + 'static>(
        &self,
        path: &MirrorPath,
        work: impl FnOnce(&ConfinedPath) -> Result<T, DiskError> + Send + 'static,
    ) -> Result<T, Diagnostic> {
        let path = self.root.join(path);
        if !self.follows_links {
            return Ok(run_blocking(move || work(&path)).await?);
        }

        let follow = move || {
            let path = path.unchecked();
            let resolved = ResolvedPath::resolve(path).map_err(DiskError::wrap("follow", path))?;
            let path = if resolved.links.is_empty() { path } else { &resolved.target };
            work(&ConfinedPath::from_file(path))
        };
        Ok(run_blocking(follow).await?)
    }
}

#[async_trait]
impl Storage for DirectoryStore {
    async fn check(&self) -> Result<(), Diagnostic> {
        unless_missing(fs::file_names(self.root.root()))?;
        Ok(())
    }

    async fn list_dir(&self, dir: Option<&MirrorPath>) -> Result<DirListing, Diagnostic> {
        let Some(dir) = dir else {
            // Skip the symlink check, because the mirror's root directory itself may be a
            // symlink.
            let root = self.root.root().to_owned();
            return Ok(run_blocking(move || list_dir(&root)).await?);
        };

        self.with_file(dir, |dir| {
            let exists = dir.checked_exists()?;
            if exists { list_dir(dir.unchecked()) } else { Ok(DirListing::default()) }
        })
        .await
    }

    async fn lock_for_writing(&self) -> Result<Option<FileLock>, Diagnostic> {
        let path = self.writers_lock();
        let lock = move || {
            path.parent_dir().as_ref().map_or(Ok(()), fs::create_dir_all)?;
            FileLock::shared(&path, || announce_wait(&path))
        };

        Ok(Some(run_blocking(lock).await?))
    }

    async fn exclude_writers(&self) -> Option<FileLock> {
        let path = self.writers_lock();
        let lock = move || FileLock::exclusive_read_only(&path, || announce_wait(&path));
        // Continue without the lock on failure: NFS refuses an exclusive lock on a file that is
        // only open for reading.
        run_blocking(lock).await.inspect_err(|error| tracing::info!("{error}")).ok()
    }

    async fn try_lock(&self, path: &MirrorPath) -> Result<LockAttempt, Diagnostic> {
        self.with_file(path, |path| {
            path.parent_dir().as_ref().map_or(Ok(()), fs::create_dir_all)?;
            Ok(FileLock::try_exclusive(path)?.map_or(LockAttempt::Busy, LockAttempt::Acquired))
        })
        .await
    }

    /// Skips the sync. If a power cut loses the marker, its package merely counts as an operator's.
    async fn write_marker(&self, path: &MirrorPath, bytes: Vec<u8>) -> Result<(), Diagnostic> {
        self.with_file(path, move |path| fs::write_atomically(path, &bytes, Durability::Unsynced))
            .await
    }

    async fn delete_files(&self, paths: &[MirrorPath]) -> Result<(), Diagnostic> {
        let paths: Vec<_> = paths.iter().map(|path| self.root.join(path)).collect();
        Ok(run_blocking(move || paths.iter().try_for_each(remove)).await?)
    }

    async fn open(&self, file: &PackageFile, range: Range<u64>) -> Result<ByteStream, Diagnostic> {
        // Stay on this thread: a trip to the blocking pool takes longer than sending a small package.
        let copy = local_file(&self.root.join(&file.path))?;
        stream_opened(std::fs::File::open(&*copy), copy, range)
    }

    async fn is_full(&self) -> bool {
        let dir = self.root.root().to_owned();
        run_blocking(move || fs::is_disk_full(&dir)).await
    }

    fn staging_path(&self, path: &MirrorPath) -> ConfinedPath {
        self.root.join(path)
    }

    async fn allows_concurrent_writers(&self) -> Result<bool, Diagnostic> {
        Ok(true)
    }
}

#[async_trait]
impl FileStore for DirectoryStore {
    fn root_name(&self) -> String {
        self.root.user_display().to_string()
    }

    fn root(&self) -> Option<&ConfinedPath> {
        Some(&self.root)
    }

    async fn list(&self, dir: &MirrorPath) -> Result<Listing, Diagnostic> {
        let start = |dir: &ConfinedPath| {
            let walk = || fs::walk_unsorted(dir.unchecked(), WalkLimits::default());
            Ok(dir.checked_exists()?.then(walk))
        };
        let mut listing = Listing::new();
        let mut rest = self.with_file(dir, start).await?;

        while let Some(mut walk) = rest {
            let next = |dir: &ConfinedPath| Ok((next_files(dir.root(), &mut walk)?, walk));
            let (ListingPage { paths, sizes }, walk) = self.with_file(dir, next).await?;

            rest = (sizes.len() == LIST_PAGE_LEN).then_some(walk);
            listing.extend(paths.split('\0').zip(sizes).filter_map(|(path, size)| {
                Some((MirrorPath::new(path)?, ListedFile { size, md5: None }))
            }));
        }

        Ok(listing)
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

    /// A server calls this for every request. One `lstat` costs less than a switch to the blocking
    /// pool; the parents are checked for symlinks when the file is read.
    async fn file_revision(&self, path: &MirrorPath) -> Result<Option<Revision>, Diagnostic> {
        let path = self.root.join(path);
        match unless_missing(FileFingerprint::read(path.unchecked())) {
            Ok(fingerprint) => Ok(fingerprint.as_ref().map(to_revision)),
            Err(_) => Ok(run_blocking(move || revision(&path)).await?),
        }
    }

    async fn compare_and_swap(
        &self,
        path: &MirrorPath,
        bytes: Vec<u8>,
        expected: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic> {
        let successor = self.with_file(path, move |path| write_successor(path, &bytes)).await?;
        let lock = self.root.join(CATALOGS_DIR).join(LOCK_FILE);
        let expected = expected.cloned();

        let _guard = self.swap_guard.lock().await;
        self.with_file(path, move |path| {
            let _lock = FileLock::exclusive(&lock, || announce_wait(&lock))?;
            if revision(path)? != expected {
                return Ok(None);
            }

            successor.persist(path, Durability::Synced)?;
            revision(path)
        })
        .await
    }

    async fn write(&self, files: Vec<IndexFile>) -> Result<(), Diagnostic> {
        let mut files = files.into_iter();
        let mut writes = Vec::new();

        while files.len() > 0 {
            let chunk: Vec<_> = files.by_ref().take(FILES_PER_THREAD).collect();
            let root = self.root.clone();
            writes.push(run_blocking(move || {
                let files: Vec<_> =
                    chunk.iter().map(|file| (root.join(&file.path), &file.bytes[..])).collect();
                fs::write_all_atomically(&files)
            }));
        }

        Ok(join_all(writes).await.into_iter().collect::<Result<(), _>>()?)
    }

    async fn rename(&self, from: &MirrorPath, to: &MirrorPath) -> Result<(), Diagnostic> {
        let to = self.root.join(to);
        self.with_file(from, move |from| {
            unless_missing(fs::move_into_place(from, &to, Durability::Synced))?;
            remove_empty_parents(from);
            Ok(())
        })
        .await
    }

    async fn remove_leftovers(&self, id: &CatalogId) {
        let dirs = id.dirs().into_iter().map(|dir| (self.root.join(dir), MAX_TEMP_DEPTH));
        let catalog_dir = self.root.join(id.path()).parent_dir();
        let small_file_dirs = catalog_dir.into_iter().chain([self.root.join(CATALOGS_DIR)]);
        let mut dirs: Vec<_> = dirs.chain(small_file_dirs.map(|dir| (dir, 1))).collect();
        dirs.retain(|(dir, _)| self.cleaned.lock().insert(dir.unchecked().to_owned()));
        if dirs.is_empty() {
            return;
        }

        let remove =
            |(dir, depth): &(ConfinedPath, usize)| fs::remove_stale_temps_below(dir, *depth);
        if let Err(error) = run_blocking(move || dirs.iter().try_for_each(remove)).await {
            tracing::info!("{error}");
        }
    }

    async fn put_file(
        &self,
        path: &MirrorPath,
        content: TempFile,
        overwrite: Overwrite,
    ) -> Result<bool, Diagnostic> {
        self.with_file(path, move |path| {
            path.parent_dir().as_ref().map_or(Ok(()), fs::create_dir_all)?;
            path.pass_access_to(content.path());

            match overwrite {
                Overwrite::Refuse => content.persist_new(path),
                Overwrite::Replace => content.persist(path, Durability::Synced).map(|()| true),
            }
        })
        .await
    }

    async fn file_size(&self, path: &MirrorPath) -> Result<Option<u64>, Diagnostic> {
        self.with_file(path, |path| {
            path.check_no_symlink_parents()?;
            let file = metadata(path.unchecked())?.filter(std::fs::Metadata::is_file);
            Ok(file.map(|metadata| metadata.len()))
        })
        .await
    }

    async fn fetch_file(&self, path: &MirrorPath) -> Result<LocalCopy, Diagnostic> {
        self.with_file(path, local_file).await
    }
}

/// Fails unless `path` is a regular file, with no link on the way.
fn local_file(path: &ConfinedPath) -> Result<LocalCopy, DiskError> {
    FileFingerprint::read(path.checked()?)?;
    Ok(LocalCopy::from_original(path.unchecked()))
}

fn announce_wait(lock: &ConfinedPath) {
    notice!("waiting for another process to unlock `{}`", lock.user_display());
}

fn metadata(path: &Path) -> Result<Option<std::fs::Metadata>, DiskError> {
    unless_missing(path.symlink_metadata().map_err(DiskError::wrap("access", path)))
}

/// Whether a run has ever begun to write a mirror in `dir`.
pub(crate) fn has_writers_lock(dir: &Path) -> bool {
    dir.join(CATALOGS_DIR).join(WRITERS_LOCK_FILE).exists()
}

fn list_dir(dir: &Path) -> Result<DirListing, DiskError> {
    let read_error = || DiskError::wrap("read the directory", dir);
    let mut listing = DirListing::default();

    for entry in unless_missing(std::fs::read_dir(dir).map_err(read_error()))?.into_iter().flatten()
    {
        let entry = entry.map_err(read_error())?;
        let Ok(name) = entry.file_name().into_string() else { continue };

        if entry.file_type().is_ok_and(|kind| kind.is_symlink()) && !entry.path().is_file() {
            listing.linked_dirs.push(name.clone());
        }

        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            listing.dirs.push(name);
        } else if !DirListing::is_document(&name) {
            listing.others.push(name);
        } else if let Some(metadata) = metadata(&entry.path())? {
            listing.documents.insert(name, metadata.len());
        }
    }

    Ok(listing)
}

/// The next files, with paths relative to `root`. A symlink or another special file is listed as
/// empty, so that it is never mistaken for a package.
fn next_files(root: &Path, walk: &mut DirWalk) -> Result<ListingPage, DiskError> {
    let mut page = ListingPage::default();
    while page.sizes.len() < LIST_PAGE_LEN
        && let Some(entry) = walk.next()
    {
        let Some(entry) = unless_missing(entry)? else { continue };

        if fs::is_temp_name(&entry.file_name().to_string_lossy()) {
            walk.exclude(&entry);
        } else if !entry.file_type().is_dir()
            && let Ok(relative) = entry.path().strip_prefix(root)
            && let Some(metadata) = metadata(entry.path())?
        {
            page.paths.extend([&fs::to_slash_string(relative), "\0"]);
            page.sizes.push(if metadata.is_file() { metadata.len() } else { 0 });
        }
    }

    Ok(page)
}

fn revision(path: &ConfinedPath) -> Result<Option<Revision>, DiskError> {
    if !path.checked_exists()? {
        return Ok(None);
    }

    Ok(Some(to_revision(&FileFingerprint::read(path.unchecked())?)))
}

/// Derives a revision from a file's metadata. Leaves out the ctime, which a backup with hard links
/// would alter.
fn to_revision(FileFingerprint { size, mtime_ns, inode, .. }: &FileFingerprint) -> Revision {
    Revision(format!("{inode}-{size}-{mtime_ns}"))
}

/// Prepares the file that replaces the one at `path`. Inodes are reused and clocks are coarse, so
/// it gets a later modification time: then no two states of a catalog have the same revision.
fn write_successor(path: &ConfinedPath, bytes: &[u8]) -> Result<TempFile, DiskError> {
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

        fs::sync_file(successor.file())
    };
    write().map_err(DiskError::wrap("write", path.unchecked()))?;

    Ok(successor)
}

/// Deletes a file or directory, and its empty parents. A directory is renamed first, so that the
/// tools never find a part of an unpacked package.
fn remove(path: &ConfinedPath) -> Result<(), DiskError> {
    if metadata(path.unchecked())?.is_some_and(|metadata| metadata.is_dir()) {
        let trash = TempDir::create_beside(path)?;
        let target = trash.path().join("removed");
        unless_missing(fs::move_into_place(path, &target, Durability::Unsynced))?;
    } else {
        fs::remove_dir_all(path)?;
    }

    remove_empty_parents(path);
    Ok(())
}

/// Removes the empty directories above `path`, which the tools would mistake for unpacked packages.
fn remove_empty_parents(path: &ConfinedPath) {
    let parents = std::iter::successors(path.parent_dir(), ConfinedPath::parent_dir);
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

    #[tokio::test]
    async fn put_replaces_a_file_only_on_request() {
        let dir = tempfile::tempdir().unwrap();
        let store = DirectoryStore::new(dir.path().to_owned());
        let path = MirrorPath::new("a.zip").unwrap();

        for (text, overwrite, stored) in [
            ("first", Overwrite::Refuse, "first"),
            ("second", Overwrite::Refuse, "first"),
            ("third", Overwrite::Replace, "third"),
        ] {
            let mut content = TempFile::create_beside(&store.staging_path(&path)).unwrap();
            content.write_all(text.as_bytes()).unwrap();

            assert_eq!(store.put_file(&path, content, overwrite).await.unwrap(), text == stored);
            assert_eq!(std::fs::read_to_string(dir.path().join(&path)).unwrap(), stored);
            assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 1);
        }
    }

    #[cfg(unix)]
    #[tokio::test]
    async fn symlinks_are_not_followed() {
        let dir = tempfile::tempdir().unwrap();
        let outside = tempfile::tempdir().unwrap();
        let secret = outside.path().join("secret");
        std::fs::write(&secret, "text").unwrap();
        std::os::unix::fs::symlink(outside.path(), dir.path().join("dir")).unwrap();
        std::os::unix::fs::symlink(&secret, dir.path().join("file")).unwrap();
        let store = DirectoryStore::new(dir.path().to_owned());

        for path in ["dir/secret", "file"].map(|path| MirrorPath::new(path).unwrap()) {
            assert!(store.fetch_file(&path).await.is_err() && store.read(&path).await.is_err());

            _ = store.write(vec![IndexFile { path: path.clone(), bytes: Vec::new() }]).await;
            _ = store.delete_files(&[path]).await;
            assert_eq!(std::fs::read_to_string(&secret).unwrap(), "text");
        }
    }
}
