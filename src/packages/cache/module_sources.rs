//! Maps module sources to their trees in the cache.
//!
//! ```text
//! v1/module-sources/KEY.IDENTITY    the tree that the source has supplied for a commit or archive
//! v1/module-sources/KEY.latest      the same for the last known package of the source
//! v1/module-sources/KEY.MIRROR      the same, according to a mirror
//! ```
//!
//! A source reaches only trees that were downloaded from it, so it cannot claim the files of
//! another source by naming their commit. A mirror may have another commit for a tag than the
//! origin, so each has its own last known package. A pointer whose tree is gone counts as absent.

use serde::{Deserialize, Serialize};

use provender_foundation::fs;
use provender_foundation::fs::{ConfinedPath, FileLock, FileModes};
use provender_foundation::hash::{PackageIdentity, Sha256Digest};

use crate::cache::error::CacheError;
use crate::cache::lifecycle::{read_json, write_json};
use crate::cache::modules::ModuleCache;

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
    pub(super) key: ModuleCacheKey,
    pub(crate) identity: PackageIdentity,
    pub(super) tree: Sha256Digest,
    /// The modes in an archive. Older releases have not recorded them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) modes: Option<FileModes>,
}

impl ModuleCache {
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
        Ok(FileLock::try_exclusive(&self.layout().lock(key.0))?)
    }

    pub(super) fn write_pointer(&self, pointer: &ModulePointer) -> Result<(), CacheError> {
        write_json(&self.pointer_path(pointer.key, &pointer.identity), pointer)
    }

    /// Removes the pointers whose trees are gone, and leftovers of killed processes.
    pub(super) fn remove_stale_pointers(&self) -> Result<(), CacheError> {
        let dir = self.layout().module_sources();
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
        self.layout().module_sources().join(format!("{}.{name}", key.0))
    }

    fn latest_path(&self, key: ModuleCacheKey, mirror: Option<Sha256Digest>) -> ConfinedPath {
        let name = mirror.map_or("latest".to_owned(), |mirror| mirror.to_string());
        self.layout().module_sources().join(format!("{}.{name}", key.0))
    }
}
