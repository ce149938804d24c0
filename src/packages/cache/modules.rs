//! Module packages in the package cache: file trees by source and identity.
//!
//! ```text
//! v1/modules/KEY/IDENTITY/        the tree as downloaded; KEY is the digest of the source's text
//! v1/modules/KEY/IDENTITY.json    the expected content of the tree
//! v1/modules/KEY/latest           the last known identity of the source
//! v1/locks/KEY.lock               locked while any of these files change
//! v1/locks/module-readers.lock    shared by the processes that read trees in place
//! ```
//!
//! Like the whole cache, it belongs to the user. Threats and mitigations:
//! - *files that were changed, by accident or on purpose*: all bytes are hashed when they leave the
//!   cache, and a tree that differs is dropped instead of used;
//! - *a tree of another commit or archive under the same source*: the caller specifies the
//!   identity, which is part of the path and of the record;
//! - *a process that is killed at any time, or reads while another one writes*: tree and record are
//!   each moved into place atomically, the record last. If they do not match, they count as absent;
//! - *passwords and keys in the text of a source*: only the digest of the text is stored, and a
//!   copy without secrets. Trees in which git stores a password are not cached.

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use provender_foundation::fs;
use provender_foundation::fs::{Durability, FileLock, RootedPath, TempDir};
use provender_foundation::hash::{PackageIdentity, Sha256Digest};

use crate::cache::entry::CacheCorruption;
use crate::cache::error::CacheError;
use crate::cache::layout::{CacheLayout, parse_digest};
use crate::cache::lifecycle::{EntryKey, read_json, write_json};
use crate::cache::module_record::{ModuleCacheRecord, format_identity, parse_identity};
use crate::cache::packages::PackageCache;

const LATEST_FILE_NAME: &str = "latest";
const RECORD_SUFFIX: &str = ".json";

/// The SHA-256 of a module source's text. All cached packages of that source are stored under it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ModuleCacheKey(Sha256Digest);

impl ModuleCacheKey {
    /// The key for a source's exact text, including secrets.
    pub(crate) fn from_source(source: &str) -> Self {
        Self(Sha256Digest(Sha256::digest(source).into()))
    }

    /// The digest of the source's text.
    pub(crate) fn digest(self) -> Sha256Digest {
        self.0
    }
}

/// The part of the package cache for modules.
#[derive(Debug, Clone)]
pub(crate) struct ModuleCache {
    cache: PackageCache,
}

/// The metadata of a cached module package, from its record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CachedModule {
    pub(crate) key: ModuleCacheKey,
    pub identity: PackageIdentity,
    /// As shown in messages.
    pub source: String,
    /// The total size of all files.
    pub bytes: u64,
    /// When the package was last used, if known.
    pub(crate) last_used: Option<SystemTime>,
}

impl PackageCache {
    /// The part of the cache that holds module packages.
    pub(crate) fn modules(&self) -> ModuleCache {
        ModuleCache { cache: self.clone() }
    }
}

impl ModuleCache {
    /// Whether the cache has any package of this source. Blocks.
    pub(crate) fn has_source(&self, key: ModuleCacheKey) -> bool {
        self.latest(key).is_some()
    }

    /// The last known identity of the source, if that package is cached. Blocks.
    pub(crate) fn latest(&self, key: ModuleCacheKey) -> Option<PackageIdentity> {
        let latest = read_json(&self.dir(key).join(LATEST_FILE_NAME))?;
        self.contains(key, &latest).then_some(latest)
    }

    /// Whether the package has a record. Does not check its files. Blocks.
    pub(crate) fn contains(&self, key: ModuleCacheKey, identity: &PackageIdentity) -> bool {
        // In a shared cache, anyone can forge a record.
        !self.cache.is_shared() && self.read_record(key, identity).is_some()
    }

    /// Marks the `locked` package of a source as used or, if that is not cached, its latest one.
    /// Blocks.
    pub(crate) fn mark_used(&self, key: ModuleCacheKey, locked: Option<&PackageIdentity>) {
        let locked = locked.filter(|locked| self.read_record(key, locked).is_some());
        let identity = locked.cloned().or_else(|| read_json(&self.dir(key).join(LATEST_FILE_NAME)));

        if let Some(identity) = identity {
            self.cache.mark_used(EntryKey::Module(&identity));
        }
    }

    /// Whether a download would add the `expected` package, or else the first one of its source.
    /// Blocks.
    pub(crate) fn would_add(
        &self,
        key: ModuleCacheKey,
        expected: Option<&PackageIdentity>,
    ) -> bool {
        let is_cached =
            expected.map_or_else(|| self.has_source(key), |identity| self.contains(key, identity));
        !is_cached && !self.cache.is_shared()
    }

    /// Tells other processes that this one downloads the source; `None` if one of them does.
    pub(crate) fn try_lock_download(
        &self,
        key: ModuleCacheKey,
    ) -> Result<Option<FileLock>, CacheError> {
        // The lock of the key itself is taken again to add the package.
        let name = Sha256Digest::compute(&key.0.0);
        Ok(FileLock::try_exclusive(&self.layout().lock(name))?)
    }

    /// Keeps `cache gc` from deleting any module while the lock exists. A lock for each package
    /// would need too many open files. Blocks.
    pub(crate) fn lock_for_reading(&self) -> Result<FileLock, CacheError> {
        Ok(FileLock::shared(&self.layout().module_readers_lock(), warn_about_waiting)?)
    }

    /// The directory of a package, which then counts as used. The caller holds
    /// [`Self::lock_for_reading`], verifies the files, and does not change them. Blocks.
    pub(crate) fn use_in_place(
        &self,
        key: ModuleCacheKey,
        identity: &PackageIdentity,
    ) -> Option<PathBuf> {
        if !self.contains(key, identity) {
            return None;
        }

        self.cache.mark_used(EntryKey::Module(identity));
        Some(self.tree_path(key, identity)?.unchecked().to_owned())
    }

    /// Copies a package into the empty directory `dest` and returns whether it was complete and
    /// unchanged. If not, `dest` may contain anything, and a damaged tree is dropped. Blocks.
    pub(crate) fn copy_to(
        &self,
        key: ModuleCacheKey,
        identity: &PackageIdentity,
        dest: &RootedPath,
    ) -> Result<bool, CacheError> {
        if self.cache.is_shared() {
            return Ok(false);
        }
        let Some(record) = self.read_record(key, identity) else {
            return Ok(false);
        };
        let Some(tree) = self.tree_path(key, identity) else {
            return Ok(false);
        };

        let copied = fs::copy_tree_hashed(tree.unchecked(), dest);
        if copied.as_ref().is_ok_and(|copied| *copied == record.content) {
            self.cache.mark_used(EntryKey::Module(identity));
            return Ok(true);
        }

        // Another process may be replacing or deleting the tree. Check again under the lock.
        let lock = self.lock(key)?;
        if self.read_record(key, identity).is_none() {
            // Another process deleted it.
            return Ok(false);
        }
        if self.find_corruption(key, identity)?.is_none() {
            drop(lock);
            // The problem is at the destination, or the tree was replaced just now.
            return copied.map(|_| false).map_err(CacheError::from);
        }

        tracing::info!(
            "a package of `{}` in the package cache is damaged and will be downloaded again",
            record.source
        );
        self.remove_while_locked(key, identity)?;
        Ok(false)
    }

    /// Adds the package with the files in `tree`. `source` is its text without secrets. Blocks.
    ///
    /// After a failure, the old package is unchanged.
    pub(crate) fn insert(
        &self,
        key: ModuleCacheKey,
        source: &str,
        identity: &PackageIdentity,
        tree: &Path,
    ) -> Result<(), CacheError> {
        let Some(target) = self.tree_path(key, identity) else {
            return Ok(());
        };

        // The package may already be cached, for example if the same archive was downloaded again.
        if self.is_intact(key, identity)? {
            self.cache.mark_used(EntryKey::Module(identity));
            return self.set_latest(key, identity);
        }

        let staged = TempDir::create_beside(&target)?;
        let content = staged.path().join("tree");
        fs::create_dir_all(&content)?;
        let record = ModuleCacheRecord {
            source: source.to_owned(),
            identity: identity.clone(),
            content: fs::copy_tree_hashed(tree, &content)?,
        };

        let _lock = self.lock(key)?;
        if self.is_intact(key, identity)? {
            // Another process was faster, and a third may be reading its tree.
            return self.set_latest(key, identity);
        }

        // The old record does not match the new tree, so a process that reads now uses neither.
        fs::move_into_place(&content, &target, Durability::Unsynced)?;
        let path = self.record_path(key, identity);
        self.cache.insert_record(EntryKey::Module(identity), &path, &record)?;
        self.set_latest(key, identity)
    }

    /// Records this package as the current one of the source. Blocks.
    pub(crate) fn set_latest(
        &self,
        key: ModuleCacheKey,
        identity: &PackageIdentity,
    ) -> Result<(), CacheError> {
        write_json(&self.dir(key).join(LATEST_FILE_NAME), identity)
    }

    /// Lists all packages, sorted by key and identity. Blocks.
    pub(crate) fn list(&self) -> Result<Vec<CachedModule>, CacheError> {
        let mut modules = Vec::new();
        for key in self.keys()? {
            for name in fs::file_names(self.dir(key).unchecked())? {
                let identity = name.strip_suffix(RECORD_SUFFIX).and_then(parse_identity);
                modules.extend(identity.and_then(|identity| self.stat(key, &identity)));
            }
        }

        modules.sort_by(|a, b| (a.key, &a.identity).cmp(&(b.key, &b.identity)));
        Ok(modules)
    }

    /// Deletes a package if its files do not match the record, and returns the difference. Blocks.
    pub(crate) fn remove_if_corrupted(
        &self,
        key: ModuleCacheKey,
        identity: &PackageIdentity,
    ) -> Result<Option<CacheCorruption>, CacheError> {
        let _lock = self.lock(key)?;
        let corruption = self.find_corruption(key, identity)?;
        if corruption.is_some() {
            self.remove_while_locked(key, identity)?;
        }
        Ok(corruption)
    }

    fn is_intact(
        &self,
        key: ModuleCacheKey,
        identity: &PackageIdentity,
    ) -> Result<bool, CacheError> {
        Ok(self.read_record(key, identity).is_some()
            && self.find_corruption(key, identity)?.is_none())
    }

    fn find_corruption(
        &self,
        key: ModuleCacheKey,
        identity: &PackageIdentity,
    ) -> Result<Option<CacheCorruption>, CacheError> {
        let Some(record) = self.read_record(key, identity) else {
            return Ok(None);
        };
        let Some(path) = self.tree_path(key, identity) else {
            return Ok(None);
        };

        let actual =
            if path.unchecked().is_dir() { Some(fs::hash_tree(path.unchecked())?) } else { None };
        if actual == Some(record.content) {
            return Ok(None);
        }

        Ok(Some(CacheCorruption {
            path: path.unchecked().to_owned(),
            actual: actual.map(|content| content.digest.to_string()),
            expected: record.content.digest.to_string(),
        }))
    }

    /// Deletes a package, or returns `false` if a process is reading modules in place. Waits for the
    /// lock of its source. Blocks.
    pub(crate) fn remove(
        &self,
        key: ModuleCacheKey,
        identity: &PackageIdentity,
    ) -> Result<bool, CacheError> {
        let _lock = self.lock(key)?;
        let Some(_readers) = FileLock::try_exclusive(&self.layout().module_readers_lock())? else {
            return Ok(false);
        };

        self.remove_while_locked(key, identity)?;
        Ok(true)
    }

    /// Removes leftovers of killed processes and trees without a record, and returns their number.
    /// Blocks.
    pub(crate) fn remove_stale_files(&self) -> Result<usize, CacheError> {
        let mut removed = 0;
        for key in self.keys()? {
            let dir = self.dir(key);
            removed += fs::remove_stale_temps(&dir)?;

            let _lock = self.lock(key)?;
            for name in fs::file_names(dir.unchecked())? {
                let orphan = parse_identity(&name)
                    .filter(|identity| self.read_record(key, identity).is_none());
                if let Some(identity) = orphan {
                    self.remove_while_locked(key, &identity)?;
                    removed += 1;
                }
            }
        }

        Ok(removed)
    }

    fn layout(&self) -> &CacheLayout {
        self.cache.layout()
    }

    fn dir(&self, key: ModuleCacheKey) -> RootedPath {
        self.layout().modules().join(key.0.to_string())
    }

    fn tree_path(&self, key: ModuleCacheKey, identity: &PackageIdentity) -> Option<RootedPath> {
        format_identity(identity).map(|name| self.dir(key).join(name))
    }

    fn record_path(&self, key: ModuleCacheKey, identity: &PackageIdentity) -> RootedPath {
        let name = format_identity(identity).unwrap_or_default();
        self.dir(key).join(format!("{name}{RECORD_SUFFIX}"))
    }

    fn read_record(
        &self,
        key: ModuleCacheKey,
        identity: &PackageIdentity,
    ) -> Option<ModuleCacheRecord> {
        read_json::<ModuleCacheRecord>(&self.record_path(key, identity))
            .filter(|record| record.identity == *identity)
    }

    fn keys(&self) -> Result<Vec<ModuleCacheKey>, CacheError> {
        let dir = self.layout().modules();
        if !dir.unchecked().is_dir() {
            return Ok(Vec::new());
        }

        let names = fs::file_names(dir.unchecked())?;
        let digests = names.iter().filter_map(|name| parse_digest(name, ""));
        Ok(digests.map(ModuleCacheKey).collect())
    }

    fn stat(&self, key: ModuleCacheKey, identity: &PackageIdentity) -> Option<CachedModule> {
        let record = self.read_record(key, identity)?;
        Some(CachedModule {
            key,
            identity: identity.clone(),
            source: record.source,
            bytes: record.content.bytes,
            last_used: self.cache.last_used(EntryKey::Module(identity)),
        })
    }

    /// Deletes the record first, so that it never describes missing files.
    fn remove_while_locked(
        &self,
        key: ModuleCacheKey,
        identity: &PackageIdentity,
    ) -> Result<(), CacheError> {
        fs::remove_dir_all(&self.record_path(key, identity))?;
        if let Some(tree) = self.tree_path(key, identity) {
            fs::remove_dir_all(&tree)?;
        }
        Ok(())
    }

    fn lock(&self, key: ModuleCacheKey) -> Result<FileLock, CacheError> {
        Ok(FileLock::exclusive(&self.layout().lock(key.0), warn_about_waiting)?)
    }
}

fn warn_about_waiting() {
    tracing::warn!("waiting for another process that uses the package cache");
}
