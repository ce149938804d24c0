//! Archives in a mirror that no registry vouches for: `terraform providers mirror`, a person or another
//! mirror gave them.

use crate::disk;
use crate::document::{ArchiveEntry, PackageId, Record, Verdict, VersionDocument};
use crate::hash::{PackageHash, Sha256Digest};
use crate::store::mirror_store::DOCUMENT_CAP;
use crate::store::mirror_store::h1_if_valid;
use crate::store::version_proof::claims_signature;
use crate::store::{KeptPackage, MirrorError, MirrorStore, ProviderProofs};

impl MirrorStore {
    /// The archives of a provider for which no registry vouches, because another program or a mirror
    /// gave them. Blocks.
    pub fn unproved(&self, proofs: &ProviderProofs) -> Result<Vec<PackageId>, MirrorError> {
        let is_unproved = |id: &PackageId| {
            // A publisher may have begun to sign.
            let is_unsigned = |it: &Record| proofs.is_signed() && !claims_signature(it);
            let record = proofs.record_of(id);
            record.is_none_or(|it| it.release.is_none() || is_unsigned(it))
        };
        Ok(self.files(proofs.addr())?.archives().filter(is_unproved).collect())
    }

    /// Records an archive that nothing proves, so that it stays listed; `None` if its provider has
    /// to be signed, or if the archive is not what its record says. Blocks.
    pub fn record_unproved(
        &self,
        id: &PackageId,
        proofs: &ProviderProofs,
    ) -> Result<Option<KeptPackage>, MirrorError> {
        let Some(size) = self.size_of(id) else {
            return Ok(None);
        };
        if let Some(record) = proofs.record_of(id) {
            let is_kept = record.release.is_none() && record.size == size && !proofs.is_signed();
            return Ok(is_kept.then(|| KeptPackage::of(record)));
        }
        // Another process may have proved it since the run began.
        if !self.is_unproved(id)? {
            return self.present_now(id, proofs);
        }
        if proofs.is_signed() {
            // Without any record, the documents of the other program stay what they are.
            let verdict = Verdict::Unauthenticated;
            let kept = KeptPackage { verdict, size, has_release: false };
            return Ok(proofs.records().is_empty().then_some(kept));
        }
        let Some(entry) = self.entry(id)? else {
            return Ok(None);
        };
        let archive = self.fetch_archive(id)?;
        let sha256 = disk::sha256(&archive)?;
        let Some(h1) = h1_if_valid(&archive) else {
            return Ok(None);
        };
        // Otherwise somebody may have put it there for `mirror` to list it.
        if ![PackageHash::zh(sha256), h1.clone()].iter().any(|hash| entry.hashes.contains(hash)) {
            return Ok(None);
        }
        let record = Record {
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
        self.write_record(id, &record)?;
        Ok(Some(KeptPackage::of(&record)))
    }

    /// What clients see of an archive.
    pub(super) fn entry(&self, id: &PackageId) -> Result<Option<ArchiveEntry>, MirrorError> {
        let path = self.layout.version_document(&id.addr, &id.version);
        let document = self.tree.read(path.unchecked(), DOCUMENT_CAP)?;
        let document = document.and_then(|it| VersionDocument::parse(&it).ok());
        Ok(document.and_then(|mut it| it.archives.remove(&id.platform)))
    }

    /// Whether nothing proves an archive, so that its source has to. Blocks.
    pub fn is_unproved(&self, id: &PackageId) -> Result<bool, MirrorError> {
        let records = self.records_of(&id.addr, &id.version)?;
        let mut records = records.iter().filter(|it| it.platform == id.platform);
        Ok(records.all(|it| it.record.release.is_none()))
    }

    /// Deletes the record of an archive that is not the package of its source. Blocks.
    pub fn forget(&self, id: &PackageId, digest: Sha256Digest) -> Result<(), MirrorError> {
        Ok(self.tree.remove(self.layout.record(id, digest).unchecked())?)
    }
}
