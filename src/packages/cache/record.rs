//! The package cache's record of an archive (`v1/records/SHA256.json`), and the queries for the hashes
//! that it has recorded.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::fs::{FileFingerprint, PortableFingerprint};
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_foundation::version::Version;

use crate::cache::error::CacheError;
use crate::cache::packages::PackageCache;
use crate::provider::verify::{CachedVerification, ContentHashes, VerifiedPackage};

/// The fingerprints, hashes and verification results of a provider archive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CacheRecord {
    pub(crate) digest: Sha256Digest,
    /// The size of the archive in bytes.
    pub(crate) size: u64,
    /// The fingerprint of the archive when its digest was verified; `None` once it is deleted.
    pub(crate) archive: Option<FileFingerprint>,
    /// The hashes found by unpacking or inspecting the archive, with the provider type.
    pub(crate) contents: Option<ContentHashes>,
    /// The fingerprints of the unpacked files, if the entry has them.
    pub(crate) files: Option<BTreeMap<String, PortableFingerprint>>,
    /// Whether a run has needed the package's files, so that `cache gc` must keep more than the
    /// hashes.
    pub(crate) was_installed: bool,
    /// The verifications of all packages with these bytes.
    pub(crate) verifications: Vec<(PackageId, CachedVerification)>,
}

impl CacheRecord {
    /// A record that only identifies the archive of `package`.
    pub(crate) fn new(package: &VerifiedPackage) -> Self {
        Self {
            digest: package.digest(),
            size: package.size(),
            archive: None,
            contents: None,
            files: None,
            was_installed: false,
            verifications: Vec::new(),
        }
    }

    /// The hashes of the contents, if they were validated for the provider type of `id`.
    pub(crate) fn contents_for(&self, id: &PackageId) -> Option<&ContentHashes> {
        self.contents.as_ref().filter(|contents| contents.ty == id.addr.ty())
    }

    /// The packages with these bytes.
    pub(crate) fn packages(&self) -> impl Iterator<Item = &PackageId> {
        self.verifications.iter().map(|(id, _)| id)
    }

    pub(crate) fn verification(&self, id: &PackageId) -> Option<&CachedVerification> {
        let found = self.verifications.iter().find(|(other, _)| other == id);
        found.map(|(_, verification)| verification)
    }

    /// Adds the verification of package `id`, unless it has a stronger one.
    pub(crate) fn add_verification(&mut self, id: &PackageId, new: CachedVerification) {
        match self.verifications.iter_mut().find(|(other, _)| other == id) {
            Some((_, old)) if new.replaces(old) => *old = new,
            Some(_) => {}
            None => self.verifications.push((id.clone(), new)),
        }
    }
}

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
