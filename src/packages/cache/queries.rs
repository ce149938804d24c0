//! Read-only queries of the cache: the hashes that it has recorded for a provider
//! package, and the hash of an installed directory.

use std::collections::BTreeMap;
use std::path::Path;

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::hash::PackageHash;
use provender_foundation::version::Version;

use crate::cache::error::CacheError;
use crate::cache::packages::PackageCache;
use crate::provider::verify::ContentHashes;

impl PackageCache {
    /// The known contents of all cached archives of package `id`. Blocks the thread.
    fn known_contents(&self, id: &PackageId) -> Result<Vec<ContentHashes>, CacheError> {
        let digests = self.archive_digests(id)?.into_iter();
        Ok(digests
            .filter_map(|digest| self.trusted_record(digest)?.contents_for(id).cloned())
            .collect())
    }

    /// The platforms that these locked `hashes` of a provider cover, as far as the cache knows its
    /// packages, each with its locked `h1:` hashes. Blocks the thread.
    ///
    /// Fails if the cache cannot be read.
    pub fn locked_platforms(
        &self,
        addr: &ProviderAddr,
        version: &Version,
        hashes: &[PackageHash],
    ) -> Result<BTreeMap<Platform, Vec<PackageHash>>, CacheError> {
        let mut locked = BTreeMap::new();
        for platform in self.platforms(addr, version)? {
            let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
            let known = self.known_contents(&id)?.into_iter().map(|known| known.h1_directory);
            let known: Vec<_> = known.filter(|hash| hashes.contains(hash)).collect();
            if !known.is_empty() {
                locked.insert(id.platform, known);
            }
        }

        Ok(locked)
    }

    /// The `h1:` hashes of the cached archives that have one of these `zh:` hashes. Blocks the
    /// thread.
    pub fn content_hashes(&self, archives: &[PackageHash]) -> Vec<PackageHash> {
        archives
            .iter()
            .filter_map(|hash| hash.as_str().strip_prefix("zh:")?.parse().ok())
            .filter_map(|digest| self.trusted_record(digest)?.contents)
            .flat_map(|contents| [contents.h1_zip, contents.h1_directory])
            .collect()
    }

    /// The `h1:` of an installed directory. Its files are read only if they changed since the last
    /// time. Returns `None` if the directory contains anything but files. Blocks the thread.
    pub fn hash_installed_dir(&self, dir: &Path) -> Option<PackageHash> {
        self.dir_hashes()?.hash_dir(dir)
    }
}
