//! Compares the archives in a mirror with the SHA256SUMS document of their version, whether
//! they have a record or not.
//!
//! Attack and answer: an archive is replaced and its record deleted, so that nothing contradicts it.
//! The documents in the records of other platforms still list the file by name, and are searched for
//! that name.

use std::path::Path;

use crate::address::Platform;
use crate::hash::{PackageHash, Sha256Digest};
use crate::mirror::verify::checks::ProviderChecks;
use crate::report::{Finding, FindingKind};
use crate::signature::Verdict;
use crate::version::Version;

impl ProviderChecks<'_> {
    /// The digest of a package in the document of its version.
    pub(crate) fn listed_digest(&self, key: &(Version, Platform)) -> Option<Sha256Digest> {
        self.state.verified.get(&key.0)?.sums.find_package_digest(&self.state.id(key))
    }

    /// The computed digest.
    fn digest(&self, key: &(Version, Platform)) -> Option<Sha256Digest> {
        self.facts.get(&self.state.id(key))?.digest
    }

    /// The problem if an archive without a record has another digest than the listed one.
    pub(crate) fn digest_mismatch(
        &self,
        key: &(Version, Platform),
        path: &Path,
    ) -> Option<Finding> {
        let listed = self.listed_digest(key)?;
        let digest = self.digest(key).filter(|digest| *digest != listed)?;
        let finding = Finding::new(FindingKind::Mismatch, &self.state.id(key))
            .at(path)
            .actual(&PackageHash::zh(digest))
            .expected(&PackageHash::zh(listed))
            .because("the SHA256SUMS document of the version has another digest for it");
        Some(finding)
    }

    /// The verdict for an archive, from its record or from the document that lists it.
    pub(crate) fn verdict(&self, key: &(Version, Platform)) -> Verdict {
        let record = self.state.catalog_entry(key);
        let listed = self.listed_digest(key);
        let is_vouched = record.is_some() || (listed.is_some() && listed == self.digest(key));
        let document = self.state.verified.get(&key.0).filter(|_| is_vouched);
        match (document.and_then(|it| it.signer.as_ref()), record) {
            (Some(signer), _) => {
                Verdict::Signed { key_id: signer.key_id.clone(), expired: signer.expired.is_some() }
            }
            (None, Some(record)) if !matches!(record.verdict, Verdict::Signed { .. }) => {
                record.verdict.clone()
            }
            (None, None) if is_vouched => Verdict::Checksum,
            (None, _) => Verdict::Unauthenticated,
        }
    }
}
