//! The package cache's record of an archive (`v1/records/SHA256.json`).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use provender_foundation::address::PackageId;
use provender_foundation::fs::{FileFingerprint, PortableFingerprint};
use provender_foundation::hash::Sha256Digest;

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
