//! The life cycle of a cache entry, which is the same for providers and modules, and for trusted
//! and untrusted caches.
//!
//! 1. **Insert.** The files are moved into place, and [`PackageCache::insert_record`] completes the
//!    entry.
//! 2. **Use.** A run that reads the package, or keeps its installed copy, calls
//!    [`PackageCache::mark_used`].
//! 3. **Evict.** `gc` deletes entries by [`PackageCache::last_used`], the record first.
//!
//! Trust decides only whether a record is believed.

use std::time::SystemTime;

use serde::Serialize;
use serde::de::DeserializeOwned;

use provender_foundation::fs;
use provender_foundation::fs::{Durability, RootedPath};
use provender_foundation::hash::{PackageIdentity, Sha256Digest};

use crate::cache::error::CacheError;
use crate::cache::packages::PackageCache;

/// A record for thousands of files has a few hundred kilobytes.
const MAX_RECORD_BYTES: u64 = 64 << 20;

/// Identifies an entry by its content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EntryKey<'k> {
    /// The digest of the archive.
    Provider(Sha256Digest),
    Module(&'k PackageIdentity),
}

impl PackageCache {
    /// Writes the record of an entry whose files are in place. That counts as a use. Blocks.
    pub(crate) fn insert_record(
        &self,
        key: EntryKey<'_>,
        path: &RootedPath,
        record: &impl Serialize,
    ) -> Result<(), CacheError> {
        self.mark_grown();
        self.mark_used(key);
        write_json(path, record)
    }

    /// Sets the last use of an entry to now. Does nothing in a read-only cache. Blocks.
    pub(crate) fn mark_used(&self, key: EntryKey<'_>) {
        fs::touch(&self.use_marker(key));
    }

    /// When an entry was last used, if known. Blocks.
    pub(crate) fn last_used(&self, key: EntryKey<'_>) -> Option<SystemTime> {
        self.use_marker(key).unchecked().symlink_metadata().ok()?.modified().ok()
    }

    /// The empty file whose modification time is the last use.
    fn use_marker(&self, key: EntryKey<'_>) -> RootedPath {
        self.layout().lock(match key {
            EntryKey::Provider(digest) => digest,
            EntryKey::Module(identity) => Sha256Digest::compute(identity.to_string().as_bytes()),
        })
    }
}

/// Reads a JSON file of the cache. An invalid one counts as absent, since everything in it can be
/// determined again. Blocks.
pub(crate) fn read_json<T: DeserializeOwned>(path: &RootedPath) -> Option<T> {
    let bytes = fs::read_capped(path.unchecked(), MAX_RECORD_BYTES).ok()?;
    serde_json::from_slice(&bytes).ok()
}

/// Writes a JSON file of the cache atomically, unless it already has this content. Blocks.
pub(crate) fn write_json(path: &RootedPath, value: &impl Serialize) -> Result<(), CacheError> {
    let bytes = serde_json::to_vec_pretty(value).expect("texts and numbers make JSON");

    let current = fs::read_capped(path.unchecked(), MAX_RECORD_BYTES);
    if current.is_ok_and(|current| current == bytes) {
        return Ok(());
    }

    Ok(fs::write_atomically(path, &bytes, Durability::Unsynced)?)
}
