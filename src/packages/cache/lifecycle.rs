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

use provender_foundation::address::{ModuleSource, PackageId, Tool};
use provender_foundation::fs::{self, ConfinedPath};
use provender_foundation::hash::{PackageIdentity, Sha256Digest};
use provender_foundation::version::ModuleVersion;

use crate::cache::error::CacheError;
use crate::cache::layout::write_json;
use crate::cache::modules::ModuleCacheKey;
use crate::cache::packages::PackageCache;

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
        fs::touch(&self.layout.lock(digest));
    }

    /// When an entry was last used, if known. Blocks the thread.
    pub(crate) fn last_used(&self, digest: Sha256Digest) -> Option<SystemTime> {
        self.layout.lock(digest).unchecked().symlink_metadata().ok()?.modified().ok()
    }

    /// Marks the entries of package `id` as used. Blocks at the first call for a package.
    pub fn keep_provider(&self, id: &PackageId) {
        if !self.kept.lock().providers.insert(self.real_id(id)) {
            return;
        }

        for digest in self.archive_digests(id).unwrap_or_default() {
            self.mark_used(digest);
        }
    }

    /// Marks the package of an installed module as used. Blocks at the first call for a package.
    pub fn keep_module(
        &self,
        tool: Tool,
        source: &ModuleSource,
        version: Option<&ModuleVersion>,
        locked: Option<&PackageIdentity>,
    ) {
        if !self.kept.lock().modules.insert((source.clone(), version.cloned(), locked.cloned())) {
            return;
        }

        let keys = match (source, version) {
            (ModuleSource::Registry(module), Some(version)) => {
                let releases = self.modules().find_releases(&module.addr, tool, version);
                releases.into_iter().map(|release| release.key).collect()
            }
            (ModuleSource::Remote(module), _) => {
                vec![ModuleCacheKey::from_source(module.package())]
            }
            (ModuleSource::Registry(_), None) | (ModuleSource::Local(_), _) => Vec::new(),
        };
        for key in keys {
            self.modules().mark_used(key, locked);
        }
    }
}
