//! The life cycle of a cache entry, which is the same for providers and modules, and for trusted
//! and untrusted caches. An entry is named by the digest of a provider's archive or a module's
//! tree.
//!
//! 1. **Insert.** The files are moved into place, and [`PackageCache::insert_record`] completes the
//!    entry.
//! 2. **Use.** A run that reads the package, or keeps its installed copy, calls
//!    [`PackageCache::mark_used`].
//! 3. **Evict.** `gc` deletes entries by [`PackageCache::last_used`], the record first.
//!
//! The only difference in an untrusted cache is that lookups do not rely on its records.

use std::time::SystemTime;

use serde::Serialize;
use serde::de::DeserializeOwned;

use provender_foundation::fs;
use provender_foundation::fs::{ConfinedPath, Durability};
use provender_foundation::hash::Sha256Digest;

use crate::cache::error::CacheError;
use crate::cache::packages::PackageCache;

/// The size limit for a JSON file in the cache. A record of thousands of files has a few hundred
/// kilobytes.
const MAX_RECORD_BYTES: u64 = 64 << 20;

impl PackageCache {
    /// Writes the record of an entry whose files are in place. That counts as a use. Blocks the
    /// thread.
    pub(crate) fn insert_record(
        &self,
        digest: Sha256Digest,
        path: &ConfinedPath,
        record: &impl Serialize,
    ) -> Result<(), CacheError> {
        self.mark_grown();
        self.mark_used(digest);
        write_json(path, record)
    }

    /// Sets the last use of an entry to now. Does nothing in a read-only cache. Blocks the thread.
    pub(crate) fn mark_used(&self, digest: Sha256Digest) {
        fs::touch(&self.layout().lock(digest));
    }

    /// When an entry was last used, if known. Blocks the thread.
    pub(crate) fn last_used(&self, digest: Sha256Digest) -> Option<SystemTime> {
        self.layout().lock(digest).unchecked().symlink_metadata().ok()?.modified().ok()
    }
}

/// Reads a JSON file of the cache. An invalid one counts as absent, since everything in it can be
/// determined again. Blocks the thread.
pub(crate) fn read_json<T: DeserializeOwned>(path: &ConfinedPath) -> Option<T> {
    let bytes = fs::read_capped(path.unchecked(), MAX_RECORD_BYTES).ok()?;
    serde_json::from_slice(&bytes).ok()
}

/// Writes a JSON file of the cache atomically, unless it already has this content. Blocks the
/// thread.
pub(crate) fn write_json(path: &ConfinedPath, value: &impl Serialize) -> Result<(), CacheError> {
    let bytes = serde_json::to_vec_pretty(value).expect("texts and numbers make JSON");

    let current = fs::read_capped(path.unchecked(), MAX_RECORD_BYTES);
    if current.is_ok_and(|current| current == bytes) {
        return Ok(());
    }

    Ok(fs::write_atomically(path, &bytes, Durability::Unsynced)?)
}
