//! The files of module packages in the package cache. Equal trees are stored once.
//!
//! ```text
//! v1/modules/DIGEST/              a tree as downloaded, named by its own digest
//! v1/modules/DIGEST.json          its size, and the package that first had these files
//! v1/module-sources/KEY.IDENTITY  the tree that the source has supplied for a commit or archive
//! v1/module-sources/KEY.latest    the same for the last known package of the source
//! v1/module-sources/KEY.MIRROR    the same, according to a mirror
//! v1/locks/DIGEST.lock            locked while a tree or its record changes
//! v1/locks/module-readers.lock    shared by the processes that read trees in place
//! ```
//!
//! A commit or an archive's digest cannot name a tree: a redirect may select a part of the package,
//! and a server must not replace what another one has supplied. So a source has pointers, and reaches
//! only trees that were downloaded from it: it cannot claim the files of another source by naming
//! their commit. A mirror may have another commit for a tag than the origin, so each has its own
//! last known package. A pointer whose tree is gone counts as absent.
//!
//! Threats and mitigations:
//! - *files that were changed, by accident or on purpose*: all bytes are hashed when they leave the
//!   cache, and a tree that differs is dropped instead of used;
//! - *a process that is killed at any time, or reads while another one writes*: tree, record and
//!   pointer are each moved into place atomically, in this order.

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use provender_foundation::diagnostic::notice;
use provender_foundation::fs::{self, ConfinedPath, Durability, FileLock, FileModes, TempDir};
use provender_foundation::hash::{PackageIdentity, Sha256Digest};

use crate::cache::entry::CacheCorruption;
use crate::cache::error::CacheError;
use crate::cache::layout::{list_digests, read_json, write_json};
use crate::cache::packages::PackageCache;

const RECORD_SUFFIX: &str = ".json";

/// The part of the package cache for modules.
#[derive(Debug, Clone)]
pub struct ModuleCache {
    pub(super) cache: PackageCache,
}

/// The metadata of a cached tree, and the package that first had its files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CachedModule {
    pub(crate) digest: Sha256Digest,
    pub identity: PackageIdentity,
    /// The module source without secrets, as shown in messages.
    pub source: String,
    /// The total size of all files.
    pub bytes: u64,
    /// When the package was last used, if known.
    pub(crate) last_used: Option<SystemTime>,
}

/// The JSON record of a cached module tree. Only the `cache` commands use its fields.
#[derive(Serialize, Deserialize)]
struct TreeRecord {
    source: String,
    identity: PackageIdentity,
    bytes: u64,
}

impl PackageCache {
    /// The part of the cache that holds module packages.
    pub(crate) fn modules(&self) -> ModuleCache {
        ModuleCache { cache: self.clone() }
    }
}

impl ModuleCache {
    /// Whether the cache's mapping from sources to files is trusted. If not, the caller must verify
    /// the files against the module lock.
    pub(crate) fn is_trusted(&self) -> bool {
        !self.cache.is_untrusted()
    }

    /// Marks the `locked` package of a source as used or, if that is not cached, its latest one.
    /// Blocks the thread.
    pub(crate) fn mark_used(&self, key: ModuleCacheKey, locked: Option<&PackageIdentity>) {
        let locked = locked.and_then(|locked| self.find(key, locked));

        if let Some(pointer) = locked.or_else(|| self.latest(key, None)) {
            self.cache.mark_used(pointer.tree);
        }
    }

    /// Keeps `cache gc` from deleting any module while the lock exists. A lock for each package
    /// would need too many open files. Blocks the thread.
    pub(crate) fn lock_for_reading(&self) -> Result<FileLock, CacheError> {
        Ok(FileLock::shared(&self.cache.layout.module_readers_lock(), warn_about_waiting)?)
    }

    /// The directory of a package, which then counts as used. The caller holds
    /// [`Self::lock_for_reading`], verifies the files, and does not change them. Blocks the thread.
    pub(crate) fn use_in_place(&self, pointer: &ModulePointer) -> PathBuf {
        self.cache.mark_used(pointer.tree);
        self.tree_path(pointer.tree).unchecked().to_owned()
    }

    /// Copies a package into the empty directory `dest` and returns whether it was complete and
    /// unchanged. If not, `dest` may contain anything, and a damaged tree is dropped. Blocks the
    /// thread.
    pub(crate) fn copy_to(
        &self,
        pointer: &ModulePointer,
        dest: &ConfinedPath,
    ) -> Result<bool, CacheError> {
        let digest = pointer.tree;
        let tree = self.tree_path(digest);

        let copied = tree.checked().and_then(|tree| fs::copy_tree_hashed(tree, dest));
        if copied.as_ref().is_ok_and(|copied| copied.digest == digest) {
            self.cache.mark_used(digest);
            return Ok(true);
        }

        // Another process may be replacing or deleting the tree. This checks again under the lock.
        self.remove_if_corrupted(digest)?;
        if !self.has_record(digest) {
            tracing::info!("`{}` is damaged or gone, and will be downloaded again", tree.display());
            return Ok(false);
        }

        // The cached tree is intact, so either writing to `dest` failed, or another process has
        // just replaced the tree.
        Ok(copied.map(|_| false)?)
    }

    /// Adds the package with the files in `dir`. They replace any other files of that `identity`.
    /// `source` is its text without secrets. Blocks the thread.
    pub(crate) fn insert(
        &self,
        key: ModuleCacheKey,
        source: &str,
        identity: &PackageIdentity,
        dir: &Path,
        modes: Option<FileModes>,
    ) -> Result<ModulePointer, CacheError> {
        // An archive that is not locked is downloaded in every run, and need not be copied again.
        if let Some(known) = self.find(key, identity)
            && known.modes == modes
            && fs::hash_tree(dir)?.digest == known.tree
            && self.is_intact(known.tree)
        {
            self.cache.mark_used(known.tree);
            return Ok(known);
        }

        let tree = self.insert_tree(source, identity, dir)?;
        let pointer = ModulePointer { key, identity: identity.clone(), tree, modes };
        write_json(&self.pointer_path(key, identity), &pointer)?;
        Ok(pointer)
    }

    fn insert_tree(
        &self,
        source: &str,
        identity: &PackageIdentity,
        dir: &Path,
    ) -> Result<Sha256Digest, CacheError> {
        let staged = TempDir::create_beside(&self.cache.layout.modules().join("new"))?;
        let content = staged.path().join("tree");
        fs::create_dir_all(&content)?;
        let fs::TreeDigest { digest, bytes } = fs::copy_tree_hashed(dir, &content)?;

        // An intact tree stays, since another process may be reading it.
        let _lock = self.lock(digest)?;
        if self.is_intact(digest) {
            self.cache.mark_used(digest);
            return Ok(digest);
        }

        self.remove_while_locked(digest)?;
        fs::move_into_place(&content, &self.tree_path(digest), Durability::Unsynced)?;

        let record = TreeRecord { source: source.to_owned(), identity: identity.clone(), bytes };
        self.cache.insert_record(digest, &self.record_path(digest), &record)?;
        Ok(digest)
    }

    /// Lists all trees, sorted by source and identity. Blocks the thread.
    pub(crate) fn list(&self) -> Result<Vec<CachedModule>, CacheError> {
        let digests = list_digests(&self.cache.layout.modules(), RECORD_SUFFIX)?.into_iter();
        let mut modules: Vec<_> = digests.filter_map(|digest| self.stat(digest)).collect();

        modules.sort_by(|a, b| (&a.source, &a.identity).cmp(&(&b.source, &b.identity)));
        Ok(modules)
    }

    /// Deletes a tree if its files do not match its name, and returns the difference. Blocks the
    /// thread.
    pub(crate) fn remove_if_corrupted(
        &self,
        digest: Sha256Digest,
    ) -> Result<Option<CacheCorruption>, CacheError> {
        let _lock = self.lock(digest)?;
        let actual = self.hash_files(digest)?;
        if actual == Some(digest) || !self.has_record(digest) {
            return Ok(None);
        }

        self.remove_while_locked(digest)?;
        Ok(Some(CacheCorruption {
            path: self.tree_path(digest).unchecked().to_owned(),
            actual: actual.map(|actual| actual.to_string()),
            expected: digest.to_string(),
        }))
    }

    /// Deletes a tree, or returns `false` if a process is reading modules in place. Waits for the
    /// tree's lock. Blocks the thread.
    pub(crate) fn remove(&self, digest: Sha256Digest) -> Result<bool, CacheError> {
        let _lock = self.lock(digest)?;
        let readers_lock = self.cache.layout.module_readers_lock();
        let Some(_readers) = FileLock::try_exclusive(&readers_lock)? else { return Ok(false) };

        self.remove_while_locked(digest)?;
        Ok(true)
    }

    /// Removes leftovers of killed processes, trees without a record, and pointers without a tree.
    /// Blocks the thread.
    pub(crate) fn remove_stale_files(&self) -> Result<(), CacheError> {
        let dir = self.cache.layout.modules();
        if dir.checked()?.is_dir() {
            fs::remove_stale_temps(&dir)?;
        }

        for digest in list_digests(&dir, "")? {
            let _lock = self.lock(digest)?;
            if !self.has_record(digest) {
                self.remove_while_locked(digest)?;
            }
        }

        self.remove_stale_pointers()
    }

    fn has_record(&self, digest: Sha256Digest) -> bool {
        read_json::<TreeRecord>(&self.record_path(digest)).is_some()
    }

    fn is_intact(&self, digest: Sha256Digest) -> bool {
        self.has_record(digest)
            && self.hash_files(digest).is_ok_and(|actual| actual == Some(digest))
    }

    /// The digest that a tree has now; `None` if it is not a directory.
    fn hash_files(&self, digest: Sha256Digest) -> Result<Option<Sha256Digest>, CacheError> {
        let tree = self.tree_path(digest);
        if !tree.checked().is_ok_and(Path::is_dir) {
            return Ok(None);
        }

        Ok(Some(fs::hash_tree(tree.unchecked())?.digest))
    }

    fn tree_path(&self, digest: Sha256Digest) -> ConfinedPath {
        self.cache.layout.modules().join(digest.to_string())
    }

    fn record_path(&self, digest: Sha256Digest) -> ConfinedPath {
        self.cache.layout.modules().join(format!("{digest}{RECORD_SUFFIX}"))
    }

    fn stat(&self, digest: Sha256Digest) -> Option<CachedModule> {
        let TreeRecord { source, identity, bytes } = read_json(&self.record_path(digest))?;
        let last_used = self.cache.last_used(digest);
        Some(CachedModule { digest, identity, source, bytes, last_used })
    }

    /// Deletes the record first, so that it never describes missing files.
    fn remove_while_locked(&self, digest: Sha256Digest) -> Result<(), CacheError> {
        fs::remove_dir_all(&self.record_path(digest))?;
        Ok(fs::remove_dir_all(&self.tree_path(digest))?)
    }

    fn lock(&self, digest: Sha256Digest) -> Result<FileLock, CacheError> {
        Ok(FileLock::exclusive(&self.cache.layout.lock(digest), warn_about_waiting)?)
    }

    /// The package `identity` of a source, if it is cached. Does not check its files. Blocks the
    /// thread.
    pub(crate) fn find(
        &self,
        key: ModuleCacheKey,
        identity: &PackageIdentity,
    ) -> Option<ModulePointer> {
        self.read_pointer(&self.pointer_path(key, identity))
            .filter(|pointer| pointer.key == key && pointer.identity == *identity)
    }

    /// The last known package of a source at its origin, or in the `mirror` with that digest, if it
    /// is cached. Blocks the thread.
    pub(crate) fn latest(
        &self,
        key: ModuleCacheKey,
        mirror: Option<Sha256Digest>,
    ) -> Option<ModulePointer> {
        self.read_pointer(&self.latest_path(key, mirror)).filter(|pointer| pointer.key == key)
    }

    /// Records a package as the result of [`Self::latest`]. Blocks the thread.
    pub(crate) fn set_latest(
        &self,
        pointer: &ModulePointer,
        mirror: Option<Sha256Digest>,
    ) -> Result<(), CacheError> {
        write_json(&self.latest_path(pointer.key, mirror), pointer)
    }

    /// Takes the lock that tells other processes that this source is being downloaded. Returns
    /// `None` if another process holds it.
    pub(crate) fn try_lock_download(
        &self,
        key: ModuleCacheKey,
    ) -> Result<Option<FileLock>, CacheError> {
        Ok(FileLock::try_exclusive(&self.cache.layout.lock(key.0))?)
    }

    /// Removes the pointers whose trees are gone, and leftovers of killed processes.
    fn remove_stale_pointers(&self) -> Result<(), CacheError> {
        let dir = self.cache.layout.module_sources();
        if !dir.checked()?.is_dir() {
            return Ok(());
        }

        fs::remove_stale_temps(&dir)?;
        for name in fs::file_names(dir.unchecked())? {
            let path = dir.join(&name);
            if !fs::is_temp_name(&name) && self.read_pointer(&path).is_none() {
                fs::remove_dir_all(&path)?;
            }
        }

        Ok(())
    }

    fn read_pointer(&self, path: &ConfinedPath) -> Option<ModulePointer> {
        read_json::<ModulePointer>(path).filter(|pointer| self.has_record(pointer.tree))
    }

    fn pointer_path(&self, key: ModuleCacheKey, identity: &PackageIdentity) -> ConfinedPath {
        let name = match identity {
            PackageIdentity::Commit(commit) => format!("commit-{commit}"),
            PackageIdentity::Archive(digest) => format!("sha256-{digest}"),
            PackageIdentity::Directory => "directory".to_owned(),
        };
        self.cache.layout.module_sources().join(format!("{}.{name}", key.0))
    }

    fn latest_path(&self, key: ModuleCacheKey, mirror: Option<Sha256Digest>) -> ConfinedPath {
        let name = mirror.map_or("latest".to_owned(), |mirror| mirror.to_string());
        self.cache.layout.module_sources().join(format!("{}.{name}", key.0))
    }
}

fn warn_about_waiting() {
    notice!("waiting for another process that uses the package cache");
}

/// The SHA-256 of a module source's text. The text itself may have secrets (promise 5).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ModuleCacheKey(Sha256Digest);

impl ModuleCacheKey {
    /// The key for a source's exact text, including secrets.
    pub(crate) fn from_source(source: &str) -> Self {
        Self(Sha256Digest::compute(source.as_bytes()))
    }

    /// The digest of the source's text.
    pub(crate) fn digest(self) -> Sha256Digest {
        self.0
    }
}

/// Maps a module source and a commit or archive digest to the cached directory tree with its files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ModulePointer {
    key: ModuleCacheKey,
    pub(crate) identity: PackageIdentity,
    tree: Sha256Digest,
    /// The modes in an archive. Older releases have not recorded them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) modes: Option<FileModes>,
}
