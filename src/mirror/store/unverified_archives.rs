//! Archives in a mirror that no registry vouches for: `terraform providers mirror`, a person or another
//! mirror gave them.

use crate::address::PackageId;
use crate::fs;
use crate::hash::{PackageHash, Sha256Digest};
use crate::mirror::format::ProviderCatalogEntry;
use crate::mirror::store::error::MirrorError;
use crate::mirror::store::mirror_store::{
    KeptPackage, MAX_DOCUMENT_BYTES, MirrorStore, h1_if_valid,
};
use crate::mirror::store::verifier::{ProviderVerifier, claims_signature};
use crate::registry::{ArchiveEntry, VersionDocument};
use crate::signature::Verdict;

impl MirrorStore {
    /// The archives of a provider for which no registry vouches, because another program or a mirror
    /// gave them. Blocks.
    pub fn unverified_archives(
        &self,
        verifier: &ProviderVerifier,
    ) -> Result<Vec<PackageId>, MirrorError> {
        let is_unverified = |id: &PackageId| {
            // A publisher may have begun to sign.
            let is_unsigned =
                |it: &ProviderCatalogEntry| verifier.is_signed() && !claims_signature(it);
            let record = verifier.package_entry(id);
            record.is_none_or(|it| it.release.is_none() || is_unsigned(it))
        };
        Ok(self.files(verifier.addr())?.archives().filter(is_unverified).collect())
    }

    /// Records an archive that nothing proves, so that it stays listed; `None` if its provider has
    /// to be signed, or if the archive is not what its record says. Blocks.
    pub fn record_unverified(
        &self,
        id: &PackageId,
        verifier: &ProviderVerifier,
    ) -> Result<Option<KeptPackage>, MirrorError> {
        let Some(size) = self.size_of(id) else {
            return Ok(None);
        };
        if let Some(record) = verifier.package_entry(id) {
            let is_kept = record.release.is_none() && record.size == size && !verifier.is_signed();
            return Ok(is_kept.then(|| KeptPackage::new(record)));
        }
        // Another process may have proved it since the run began.
        if !self.is_unverified(id)? {
            return self.reload_present(id, verifier);
        }
        if verifier.is_signed() {
            // Without any record, the documents of the other program stay what they are.
            let verdict = Verdict::Unauthenticated;
            let kept = KeptPackage { verdict, size, has_release: false };
            return Ok(verifier.catalog().is_empty().then_some(kept));
        }
        let Some(entry) = self.entry(id)? else {
            return Ok(None);
        };
        let archive = self.fetch_archive(id)?;
        let sha256 = fs::sha256_file(&archive)?;
        let Some(h1) = h1_if_valid(&archive) else {
            return Ok(None);
        };
        // Otherwise somebody may have put it there for `mirror` to list it.
        if ![PackageHash::zh(sha256), h1.clone()].iter().any(|hash| entry.hashes.contains(hash)) {
            return Ok(None);
        }
        let record = ProviderCatalogEntry {
            filename: id.archive_name(),
            sha256,
            size,
            h1,
            verdict: Verdict::Unauthenticated,
            protocols: Vec::new(),
            download_url: None,
            mirrored_at: None,
            signed_at: None,
            release: None,
        };
        self.write_catalog_entry(id, &record)?;
        Ok(Some(KeptPackage::new(&record)))
    }

    /// What clients see of an archive.
    pub(crate) fn entry(&self, id: &PackageId) -> Result<Option<ArchiveEntry>, MirrorError> {
        let path = self.layout.version_document(&id.addr, &id.version);
        let document = self.tree.read(path.unchecked(), MAX_DOCUMENT_BYTES)?;
        let document = document.and_then(|it| VersionDocument::parse(&it).ok());
        Ok(document.and_then(|mut it| it.archives.remove(&id.platform)))
    }

    /// Whether nothing proves an archive, so that its source has to. Blocks.
    pub fn is_unverified(&self, id: &PackageId) -> Result<bool, MirrorError> {
        let records = self.read_version_entries(&id.addr, &id.version)?;
        let mut records = records.iter().filter(|it| it.platform == id.platform);
        Ok(records.all(|it| it.record.release.is_none()))
    }

    /// Deletes the record of an archive that is not the package of its source. Blocks.
    pub fn remove_catalog_entry(
        &self,
        id: &PackageId,
        digest: Sha256Digest,
    ) -> Result<(), MirrorError> {
        Ok(self.tree.remove(self.layout.catalog_entry(id, digest).unchecked())?)
    }
}
