//! What the verified documents and the records of one version say about its packages.
//!
//! Attack and answer: thousands of records that each have a document of their own, so that comparing
//! each with each takes hours. All of them are read once and kept by name.

use std::collections::{BTreeMap, BTreeSet};

use crate::address::{PackageId, Platform};
use crate::hash::Sha256Digest;
use crate::mirror::format::ProviderCatalogEntry;
use crate::mirror::store::catalog_entries::StoredCatalogEntry;
use crate::mirror::store::verification_issue::VerificationIssueKind;
use crate::mirror::store::verifier::{VerifiedDocument, claims_signature};
use crate::signature::{FilenamePolicy, ShasumsError};

type Digests = BTreeSet<Sha256Digest>;

#[derive(Debug)]
pub(crate) struct KnownDigests<'r> {
    /// The digests in the documents by file name. Documents only differ if the release was replaced.
    listed: BTreeMap<&'r [u8], Digests>,
    has_documents: bool,
    recorded: BTreeMap<&'r Platform, Digests>,
    names: FilenamePolicy,
}

impl<'r> KnownDigests<'r> {
    pub(crate) fn new(
        documents: &[&'r VerifiedDocument],
        records: &'r [StoredCatalogEntry],
        names: FilenamePolicy,
    ) -> Self {
        let (listed, recorded) = (BTreeMap::new(), BTreeMap::new());
        let has_documents = !documents.is_empty();
        let mut found = Self { listed, has_documents, recorded, names };
        for (name, digest) in documents.iter().flat_map(|it| it.sums.digests()) {
            found.listed.entry(name).or_default().insert(digest);
        }
        for filed in records {
            found.recorded.entry(&filed.platform).or_default().insert(filed.record.sha256);
        }
        found
    }

    /// Compares a record with the documents: one has to list the package, and none may contradict it.
    /// Without documents, the records have to agree, unless the package `must_be_signed`.
    pub(crate) fn find_conflict(
        &self,
        id: &PackageId,
        record: &ProviderCatalogEntry,
        must_be_signed: bool,
    ) -> Option<VerificationIssueKind> {
        let own = record.sha256;
        let other = |digests: &Digests| digests.iter().copied().find(|it| *it != own);
        match self.listed(id, &record.filename) {
            Ok(digests) if digests.contains(&own) => other(digests)
                .map(|listed| VerificationIssueKind::OtherDigest { listed, expected: own }),
            Ok(digests) => other(digests)
                .map(|listed| VerificationIssueKind::Contradicted { listed, got: own }),
            Err(error) if self.has_documents => Some(VerificationIssueKind::Unlisted(error)),
            Err(_) if must_be_signed || claims_signature(record) => {
                Some(VerificationIssueKind::Unsigned)
            }
            Err(_) => {
                let listed = self.recorded.get(&id.platform).and_then(other)?;
                Some(VerificationIssueKind::OtherDigest { listed, expected: own })
            }
        }
    }

    fn listed(&self, id: &PackageId, filename: &str) -> Result<&Digests, ShasumsError> {
        let is_usual =
            |name: &&[u8]| str::from_utf8(name).is_ok_and(|name| id.matches_filename(name));
        self.names.check(id, filename, || self.listed.keys().any(is_usual))?;
        let listed = self.listed.get(filename.as_bytes());
        listed.ok_or_else(|| ShasumsError::NotListed { filename: filename.to_owned() })
    }
}
