//! The package cache's record of an archive (`v1/records/SHA256.json`).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use provender_foundation::address::PackageId;
use provender_foundation::fs::FileFingerprint;
use provender_foundation::hash::Sha256Digest;

use crate::provider::verify::{CachedVerification, ContentHashes};

/// The fingerprints, hashes and verification results of a provider archive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CacheRecord {
    pub(crate) digest: Sha256Digest,
    /// The fingerprint of the archive when its digest was verified.
    pub(crate) archive: FileFingerprint,
    /// The hashes found by unpacking or inspecting it, with the provider type.
    pub(crate) contents: ContentHashes,
    /// The fingerprints of the unpacked files; `None` if the archive was never unpacked.
    pub(crate) files: Option<BTreeMap<String, FileFingerprint>>,
    /// The verifications of all packages with these bytes.
    pub(crate) verifications: Vec<(PackageId, CachedVerification)>,
}

impl CacheRecord {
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
