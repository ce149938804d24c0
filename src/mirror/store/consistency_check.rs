//! Checks that a package on offer agrees with what the mirror already knows about its version. If it
//! does not, the release was replaced, or the package is not the publisher's.
//!
//! Attacks and answers:
//! - a release rebuilt under the same version, signed by the same or another key: the digests in
//!   the records and in their verified SHA256SUMS are compared before anything is written, whichever
//!   key is accepted;
//! - a platform omitted from the new document, so that nothing contradicts: one document has to list
//!   everything that is mirrored;
//! - records replaced by hand, so that the publisher's package seems to be wrong: an
//!   unproved record is ignored, and a proved one counts only against offers with equal or weaker proof;
//! - a record of a coming version, signed by a stranger, in the mirror of a machine that does not know
//!   the publisher: the key that the registry offers counts.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::address::PackageId;
use crate::diagnostic::ExitCode;
use crate::hash::{PackageHash, Sha256Digest};
use crate::mirror::format::{ChecksumsDocument, ProviderCatalogEntry};
use crate::mirror::store::catalog_entries::StoredCatalogEntry;
use crate::mirror::store::error::MirrorError;
use crate::mirror::store::verifier::{
    ProviderVerifier, TrustPolicy, VerifiedDocument, has_signing_keys,
};
use crate::package::VerifiedPackage;
use crate::signature::Shasums;

/// What a source says about a package.
#[derive(Debug, Clone)]
pub struct ReleaseMetadata {
    /// The source's name for the archive.
    pub filename: String,
    /// The plugin protocol versions in the source's spelling.
    pub protocols: Vec<String>,
    /// The URL of the archive, masked; `None` if it came from a directory.
    pub download_url: Option<String>,
    /// When that document was signed, in seconds since 1970.
    pub signed_at: Option<u64>,
    /// The signed document of the registry; `None` if the package came from another mirror, which
    /// has none. Its trusted key is the one that signed it.
    pub release: Option<Arc<ChecksumsDocument>>,
}

impl ReleaseMetadata {
    /// The record of the package, once it is verified. `mirrored_at` is in seconds since 1970.
    pub fn catalog_entry(
        &self,
        package: &VerifiedPackage,
        h1: PackageHash,
        mirrored_at: u64,
    ) -> ProviderCatalogEntry {
        ProviderCatalogEntry {
            filename: self.filename.clone(),
            sha256: package.digest(),
            size: package.size(),
            h1,
            verdict: package.verdict().clone(),
            protocols: self.protocols.clone(),
            download_url: self.download_url.clone(),
            mirrored_at: Some(mirrored_at),
            signed_at: self.signed_at,
            release: self.release.clone(),
        }
    }

    /// Whether the package's record has the same document and signer, but differs in what nothing signs. Blocks.
    pub fn corrects(&self, id: &PackageId, verifier: &ProviderVerifier) -> bool {
        let record = verifier.verified_entry(id);
        let known = record.and_then(|it| Some((&it.protocols, it.release.as_ref()?)));
        let (Some((protocols, known)), Some(offered)) = (known, &self.release) else {
            return false;
        };
        known.shasums == offered.shasums
            && verifier.package_signer(id).as_ref() == offered.trusted_keys.first()
            && (protocols, &known.signature, &known.signing_keys)
                != (&self.protocols, &offered.signature, &offered.signing_keys)
    }
}

/// How well a package is proved.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum VerificationLevel {
    /// A mirror names its digest.
    Claimed,
    /// A registry lists it, and needs no signature.
    Listed,
    Signed,
}

impl VerificationLevel {
    fn from_checksums(release: Option<&ChecksumsDocument>) -> Self {
        match release {
            None => Self::Claimed,
            Some(release) if has_signing_keys(release) => Self::Signed,
            Some(_) => Self::Listed,
        }
    }
}

/// What the mirror knows about the version of a package on offer.
#[derive(Debug, Default)]
pub(crate) struct ConsistencyCheck {
    /// The records that the package has to agree with.
    records: Vec<StoredCatalogEntry>,
    document: Option<VerifiedDocument>,
    /// The others, which it may replace.
    pub(crate) void: Vec<StoredCatalogEntry>,
}

impl ConsistencyCheck {
    /// Judges the records of the version, and fails if the offer contradicts them. The key that a
    /// registry offers is trusted by now, or will be refused later. That of another mirror only counts
    /// beside known ones, because it would otherwise be the only one.
    pub(crate) fn new(
        id: &PackageId,
        offer: &ReleaseMetadata,
        digest: Option<Sha256Digest>,
        records: Vec<StoredCatalogEntry>,
        rules: &TrustPolicy,
    ) -> Result<Self, MirrorError> {
        let page = |release: &Arc<ChecksumsDocument>| release.shasums.contains(&b'<');
        if offer.release.as_ref().is_some_and(page) {
            let error = ExitCode::Verification.error(format!(
"the SHA256SUMS document of {id} contains `<`, so a web server could serve it as a page"
));
            return Err(error.hint("report it to the provider's publisher").into());
        }
        let is_from_registry = offer.download_url.is_some();
        let counts = is_from_registry || !rules.allowed_signers(&id.addr).is_empty();
        let keys = offer.release.iter().filter(|_| counts);
        let keys = keys.flat_map(|it| it.trusted_keys.iter().cloned());
        let rules = Arc::new(rules.with_accepted_keys(&id.addr, keys));
        let records = BTreeMap::from([(id.version.clone(), records)]);
        let verifier = ProviderVerifier::new(&id.addr, &rules, records);
        let proof = verifier.verify_version(&id.version);
        let offered = VerificationLevel::from_checksums(offer.release.as_deref());
        let is_binding = |it: &StoredCatalogEntry| {
            let is_genuine =
                proof.issue_for(it).is_none_or(|issue| issue.kind.is_signed_by_publisher());
            is_genuine && VerificationLevel::from_checksums(it.record.release.as_deref()) >= offered
        };
        let records = verifier.version_entries(&id.version).iter().cloned();
        let (records, void) = records.partition(is_binding);
        let document = proof.document.clone();
        let document =
            document.filter(|it| VerificationLevel::from_checksums(Some(&it.release)) >= offered);
        let binding = Self { records, document, void };
        binding.compare(id, offer, digest).map(|()| binding)
    }

    fn compare(
        &self,
        id: &PackageId,
        offer: &ReleaseMetadata,
        digest: Option<Sha256Digest>,
    ) -> Result<(), MirrorError> {
        let name = offer.filename.as_str();
        let of_platform = self.records.iter().filter(|it| it.platform == id.platform);
        let known = of_platform.map(|it| it.record.sha256);
        let kept = self.document.as_ref().map(|it| &it.sums);
        let listed = kept.and_then(|it| it.file_digest(name).ok());
        known.chain(listed).try_for_each(|expected| agree(name, digest, expected))?;
        let Some(release) = &offer.release else {
            return Ok(());
        };
        let offered = Shasums::parse(&release.shasums);
        let offered = offered.digests();
        for (name, expected) in kept.iter().flat_map(|it| it.digests()) {
            agree(&String::from_utf8_lossy(name), offered.get(name).copied(), expected)?;
        }
        let signer = self.document.as_ref().and_then(|it| it.signer.as_ref());
        let is_enough =
            listed.is_some() && signer.map(|it| &it.fingerprint) == release.trusted_keys.first();
        for StoredCatalogEntry { platform, record, .. } in &self.records {
            match offered.get(record.filename.as_bytes()) {
                Some(got) => agree(&record.filename, Some(*got), record.sha256)?,
                None if *platform == id.platform || is_enough => {}
                None => return Err(replaced_error(&record.filename, None, record.sha256)),
            }
        }
        Ok(())
    }
}

/// Fails if the digest is known but differs.
fn agree(
    filename: &str,
    got: Option<Sha256Digest>,
    expected: Sha256Digest,
) -> Result<(), MirrorError> {
    match got {
        Some(other) if other != expected => Err(replaced_error(filename, got, expected)),
        Some(_) | None => Ok(()),
    }
}

/// The error for a version on offer that differs from the mirrored one. `got` is `None` if the source
/// no longer lists the file.
fn replaced_error(
    filename: &str,
    got: Option<Sha256Digest>,
    expected: Sha256Digest,
) -> MirrorError {
    let expected = format!("the mirror's records have `{expected}` for `{filename}`");
    let message = match got {
        Some(got) => format!("the source announces SHA-256 `{got}`, but {expected}"),
        None => format!("the source no longer lists the file, but {expected}"),
    };
    let hint = "the release was replaced: ask the publisher why, then delete its files in `records` and mirror it again, or restore the old package from a backup";
    ExitCode::Verification.error(message).hint(hint).into()
}
