//! What the documents in a mirror prove about a provider's versions. `mirror`, `verify`, `install`
//! and `lock` all use this rule.
//!
//! Each record has the SHA256SUMS document of its version and the signature, and someone who can
//! write to the mirror can change all of them. Attacks and answers:
//! - a verdict changed to one that needs no signature, deleted keys or documents, or deleted records
//!   of a version or the whole provider: if one version is signed, or the user's list contains the
//!   provider's signers, every version must be signed. So must every version from a registry that
//!   signs. Only packages that this machine verified earlier need no records;
//! - a package without a record that this machine has in its cache, because somebody once answered in
//!   the registry's place: the key that signed it must be accepted like that of a record;
//! - a record that only claims a signature, so that others seem to need one: only signatures count;
//! - another key added, and everything signed with it: the key must be known from elsewhere
//!   ([`TrustPolicy`]), or otherwise from the other versions, and the verdict must name it;
//! - a revoked key, with a copy from before its revocation: a revocation found in any version
//!   counts for all;
//! - the signed documents of another version: the names in them must be those of this version's
//!   packages;
//! - a release rebuilt under the same version, so that two verified documents differ: a package has
//!   to agree with every document of its version that lists it;
//! - a record added beside the right one, with another digest: the same.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;

use crate::address::{PackageId, Platform, ProviderAddr, Tool};
use crate::cache::PackageCache;
use crate::hash::{PackageHash, Sha256Digest};
use crate::mirror::format::{ChecksumsDocument, ProviderCatalogEntry};
use crate::mirror::store::catalog_entries::{ProviderCatalog, StoredCatalogEntry};
use crate::mirror::store::known_digests::KnownDigests;
use crate::mirror::store::layout::MirrorLayout;
use crate::mirror::store::signature_cache::SignatureCache;
use crate::mirror::store::verification_issue::{VerificationIssue, VerificationIssueKind};
use crate::signature::{
    ExpiredKeyPolicy, FilenamePolicy, GpgEnforcement, KnownSigners, Shasums, SignatureError,
    Signer, SigningKey, Verdict, fingerprints,
};
use crate::version::Version;

/// In hex digits.
const MAX_FINGERPRINT_LEN: usize = 64;
/// How many of the known keys a flaw names.
const MAX_KEYS_SHOWN: usize = 10;

/// The rules for judging a proof, which do not come from the mirror itself.
#[derive(Debug, Clone, Default)]
pub struct TrustPolicy {
    /// The accepted names for archives in SHA256SUMS.
    pub names: FilenamePolicy,
    /// The signers that this machine remembers.
    pub remembered: KnownSigners,
    /// The signers in the user's list (`--keys`). Their providers must be signed.
    pub named: KnownSigners,
    /// Whether the providers in `remembered` must be signed as well.
    pub is_strict: bool,
    /// The packages that this machine verified earlier.
    pub cache: Option<PackageCache>,
    /// How to treat signatures by expired keys.
    pub expired_keys: ExpiredKeyPolicy,
    /// Whether OpenTofu's registry may omit signatures.
    pub enforcement: GpgEnforcement,
    pub signatures: SignatureCache,
}

impl TrustPolicy {
    /// The keys that may sign a provider; empty if the provider is unknown.
    pub fn allowed_signers(&self, addr: &ProviderAddr) -> BTreeSet<String> {
        let mut signers = self.remembered.fingerprints(addr);
        signers.extend(self.named.fingerprints(addr));
        signers
    }

    /// The same rules, but only the user's list says who signs the providers in it.
    #[must_use]
    pub fn prefer_explicit_keys(mut self) -> Self {
        self.remembered.remove_providers_in(&self.named);
        self
    }

    /// The same rules, but every provider whose signers this machine remembers must be signed.
    #[must_use]
    pub fn strict(self) -> Self {
        Self { is_strict: true, ..self }
    }

    /// The rules for one provider, which accept `keys` as well.
    #[must_use]
    pub fn with_accepted_keys(
        &self,
        addr: &ProviderAddr,
        keys: impl Iterator<Item = String>,
    ) -> Self {
        let (mut remembered, named) =
            (self.remembered.for_provider(addr), self.named.for_provider(addr));
        remembered.add(addr, keys, "");
        // The lists for all providers can be long.
        let (cache, signatures) = (self.cache.clone(), self.signatures.clone());
        Self { remembered, named, cache, signatures, ..*self }
    }
}

/// The records of a provider's packages, with the rules for judging them.
#[derive(Debug)]
pub struct ProviderVerifier {
    addr: ProviderAddr,
    rules: Arc<TrustPolicy>,
    records: ProviderCatalog,
    /// The parsed documents by the address of their release, since a stranger can use one for thousands
    /// of versions.
    parsed: Mutex<HashMap<usize, Arc<Shasums>>>,
    verified: BTreeMap<Version, OnceLock<Arc<VersionVerification>>>,
    /// The signers that this machine knows.
    known: BTreeSet<String>,
    /// The keys that have signed versions, and the first version of each.
    signers: OnceLock<BTreeMap<String, Version>>,
    seen_keys: OnceLock<BTreeSet<String>>,
    /// The keys that were trusted for any version.
    trusted: BTreeSet<String>,
    revoked: BTreeSet<String>,
    /// Whether every version must be signed.
    is_signed: bool,
}

/// What is proved about a version.
#[derive(Debug, Default)]
pub struct VersionVerification {
    /// Of the documents that are verified, the one that lists most packages.
    pub document: Option<VerifiedDocument>,
    /// The flaws of records by platform and digest.
    pub issues: BTreeMap<(Platform, Sha256Digest), VerificationIssue>,
}

/// A SHA256SUMS document that is verified.
#[derive(Debug, Clone)]
pub struct VerifiedDocument {
    pub release: Arc<ChecksumsDocument>,
    pub sums: Arc<Shasums>,
    /// `None` if the registry may omit signatures.
    pub signer: Option<Signer>,
}

impl VersionVerification {
    /// The flaw of a record.
    pub fn issue_for(&self, filed: &StoredCatalogEntry) -> Option<&VerificationIssue> {
        self.issues.get(&(filed.platform.clone(), filed.record.sha256))
    }
}

impl ProviderVerifier {
    /// Blocks, because it looks for a signature.
    pub fn new(addr: &ProviderAddr, rules: &Arc<TrustPolicy>, records: ProviderCatalog) -> Self {
        let releases = || distinct_releases(records.values().flatten());
        // Each list is checked separately, because the effort per list is limited.
        let lists: HashSet<&Arc<Vec<SigningKey>>> = releases().map(|it| &it.signing_keys).collect();
        let lists = lists.iter().map(|keys| rules.signatures.revoked(keys));
        let mut revoked: BTreeSet<String> = lists.flat_map(|it| BTreeSet::clone(&it)).collect();
        let lists = [&rules.remembered, &rules.named];
        revoked.extend(lists.iter().flat_map(|it| it.revoked()).cloned());
        let is_in = |list: &KnownSigners| !list.fingerprints(addr).is_empty();
        let is_known = is_in(&rules.named) || (rules.is_strict && is_in(&rules.remembered));
        let is_enforced = rules.enforcement.applies_to(addr.hostname());
        let has_signed = |it: &Arc<ChecksumsDocument>| {
            has_signing_keys(it) && rules.signatures.check(it).is_ok()
        };
        Self {
            trusted: releases().flat_map(|it| &it.trusted_keys).cloned().collect(),
            parsed: Mutex::default(),
            verified: records.keys().map(|it| (it.clone(), OnceLock::new())).collect(),
            known: rules.allowed_signers(addr),
            signers: OnceLock::new(),
            seen_keys: OnceLock::new(),
            is_signed: is_known || is_enforced || releases().any(has_signed),
            addr: addr.clone(),
            rules: Arc::clone(rules),
            records,
            revoked,
        }
    }

    /// Whether every version must be signed.
    pub fn is_signed(&self) -> bool {
        self.is_signed
    }

    /// The first signed version, if only the mirror itself says that the provider is signed. Blocks.
    pub fn unconfirmed_signature(&self) -> Option<&Version> {
        let is_enforced = self.rules.enforcement.applies_to(self.addr.hostname());
        let is_confirmed = is_enforced || !self.known.is_empty();
        self.first_signed().values().min().filter(|_| !is_confirmed)
    }

    /// Whether the records show that the registry offers the provider without signatures. Blocks.
    pub fn is_published_unsigned(&self) -> bool {
        let has_document = |version| self.verify_version(version).document.is_some();
        !self.is_signed && self.records.keys().any(has_document)
    }

    /// The fingerprints of all keys that were ever listed or revoked, even if they signed nothing.
    pub fn seen_keys(&self) -> &BTreeSet<String> {
        self.seen_keys.get_or_init(|| {
            let listed: HashSet<&SigningKey> =
                self.releases().flat_map(|it| it.signing_keys.iter()).collect();
            let listed: Vec<SigningKey> = listed.into_iter().cloned().collect();
            let mut seen = self.revoked.clone();
            seen.extend(fingerprints(&listed));
            seen
        })
    }

    pub fn addr(&self) -> &ProviderAddr {
        &self.addr
    }

    pub fn catalog(&self) -> &ProviderCatalog {
        &self.records
    }

    /// The records of a version.
    pub fn version_entries(&self, version: &Version) -> &[StoredCatalogEntry] {
        self.records.get(version).map(Vec::as_slice).unwrap_or_default()
    }

    /// The record of a package. Of several, one that is proved: somebody may have added the others.
    pub fn package_entry(&self, id: &PackageId) -> Option<&ProviderCatalogEntry> {
        let mut records = self.version_entries(&id.version).iter();
        let first = records.find(|it| it.platform == id.platform)?;
        Some(self.verified_entry(id).unwrap_or(&first.record))
    }

    /// The record of a package, if it is proved. Blocks for a few milliseconds.
    pub fn verified_entry(&self, id: &PackageId) -> Option<&ProviderCatalogEntry> {
        let proof = self.verify_version(&id.version);
        let mut records = self.version_entries(&id.version).iter();
        let is_verified =
            |it: &&StoredCatalogEntry| it.platform == id.platform && proof.issue_for(it).is_none();
        records.find(is_verified).map(|it| &it.record)
    }

    /// The signed document that proves a package; `None` if it is missing or unsigned.
    /// Blocks for a few milliseconds.
    pub fn signed_release(&self, id: &PackageId) -> Option<Arc<ChecksumsDocument>> {
        let own = self.verified_entry(id).and_then(|it| it.release.clone());
        let shared =
            || Some(Arc::clone(&self.verify_version(&id.version).document.as_ref()?.release));
        own.or_else(shared).filter(|it| has_signing_keys(it))
    }

    /// The key that has signed a package. Blocks for a few milliseconds.
    pub fn package_signer(&self, id: &PackageId) -> Option<String> {
        let signer = self.rules.signatures.check(&*self.signed_release(id)?);
        signer.ok().map(|it| it.fingerprint)
    }

    /// The packages that other keys than these have signed. Blocks for a few milliseconds for each
    /// version.
    pub fn signed_by_others(&self, keys: &BTreeSet<String>) -> Vec<PackageId> {
        let records = self.records.iter();
        let ids = records.flat_map(|(version, of_version)| {
            of_version.iter().map(|it| it.id(&self.addr, version))
        });
        ids.filter(|id| self.package_signer(id).is_some_and(|it| !keys.contains(&it))).collect()
    }

    /// Whether a key was ever revoked.
    pub fn is_revoked(&self, fingerprint: &str) -> bool {
        self.revoked.contains(fingerprint)
    }

    /// The keys that may sign the provider: those known from elsewhere, or otherwise all that have
    /// signed a version.
    pub fn signers(&self) -> BTreeSet<String> {
        if self.known.is_empty() {
            self.first_signed().keys().cloned().collect()
        } else {
            self.known.clone()
        }
    }

    /// Whether this machine or the user's list has keys for the provider.
    pub fn has_known_signers(&self) -> bool {
        !self.known.is_empty()
    }

    /// Whether this machine has verified a signature for the archive or files with this hash, by a key
    /// that may sign the provider. The cache has packages by all keys that registries have listed.
    /// Blocks.
    pub fn was_verified_locally(&self, id: &PackageId, hash: &PackageHash) -> bool {
        let signers = self.signers();
        let is_accepted = |key: &str| signers.is_empty() || signers.contains(key);
        let cache = self.rules.cache.as_ref();
        cache.is_some_and(|cache| cache.is_signed_by(id, hash, is_accepted))
    }

    fn first_signed(&self) -> &BTreeMap<String, Version> {
        self.signers.get_or_init(|| {
            let mut first = BTreeMap::new();
            for (version, records) in &self.records {
                let releases = distinct_releases(records).filter(|it| has_signing_keys(it));
                for signer in releases.filter_map(|it| self.rules.signatures.check(it).ok()) {
                    first.entry(signer.fingerprint).or_insert_with(|| version.clone());
                }
            }
            first
        })
    }

    fn releases(&self) -> impl Iterator<Item = &Arc<ChecksumsDocument>> {
        distinct_releases(self.records.values().flatten())
    }

    /// The expected digest of a package's archive; `None` if the mirror has no information about
    /// the provider. Blocks.
    pub fn expected_digest(
        &self,
        id: &PackageId,
    ) -> Result<Option<Sha256Digest>, Box<VerificationIssue>> {
        if self.records.is_empty() && !self.is_signed {
            return Ok(None);
        }
        let proof = self.verify_version(&id.version);
        if let Some(record) = self.package_entry(id) {
            let issue = proof.issues.get(&(id.platform.clone(), record.sha256));
            return issue.map_or(Ok(Some(record.sha256)), |issue| Err(Box::new(issue.clone())));
        }
        match proof.document.as_ref().and_then(|it| it.sums.find_package_digest(id)) {
            None if self.is_signed => Err(Box::new(VerificationIssue {
                platform: id.platform.clone(),
                path: MirrorLayout::new("").catalog_dir(&self.addr).unchecked().to_owned(),
                kind: VerificationIssueKind::Unsigned,
            })),
            digest => Ok(digest),
        }
    }

    /// Verifies the records of a version. Blocks for a few milliseconds, the first time.
    pub fn verify_version(&self, version: &Version) -> Arc<VersionVerification> {
        let proof = || Arc::new(self.verify_uncached(version));
        self.verified.get(version).map_or_else(proof, |it| Arc::clone(it.get_or_init(proof)))
    }

    fn verify_uncached(&self, version: &Version) -> VersionVerification {
        let records = self.version_entries(version);
        let releases: Vec<_> = distinct_releases(records).collect();
        let verified: HashMap<_, _> = releases
            .iter()
            .map(|it| (Arc::as_ptr(it), self.verify_document(version, it)))
            .collect();
        let accepted = releases.iter().filter_map(|it| verified[&Arc::as_ptr(it)].as_ref().ok());
        let accepted: Vec<&VerifiedDocument> = accepted.collect();
        let statements = KnownDigests::new(&accepted, records, self.rules.names);
        let issue = |filed: &StoredCatalogEntry| {
            let own = filed.record.release.as_ref().map(|own| &verified[&Arc::as_ptr(own)]);
            let kind = match own {
                Some(Err(kind)) => Some(kind.clone()),
                Some(Ok(document)) => other_signer(&filed.record, document),
                None => None,
            };
            let id = filed.id(&self.addr, version);
            let kind =
                kind.or_else(|| statements.find_conflict(&id, &filed.record, self.is_signed))?;
            let path = filed.path(&self.addr, version);
            let issue = VerificationIssue { platform: id.platform.clone(), path, kind };
            Some(((id.platform, filed.record.sha256), issue))
        };
        let recorded: HashSet<&[u8]> =
            records.iter().map(|it| it.record.filename.as_bytes()).collect();
        let listed = |document: &&VerifiedDocument| {
            let digests = document.sums.digests();
            (digests.keys().filter(|name| recorded.contains(*name)).count(), digests.len())
        };
        VersionVerification {
            document: accepted.iter().copied().max_by_key(listed).cloned(),
            issues: records.iter().filter_map(issue).collect(),
        }
    }

    /// Only OpenTofu's registry may omit signatures, if it lists no keys (facts/providers 3.9).
    fn needs_signature(&self, release: &ChecksumsDocument) -> bool {
        let is_of_tofu = self.addr.hostname().for_comparison() == Tool::Tofu.default_host();
        has_signing_keys(release) || !is_of_tofu
    }

    fn verify_document(
        &self,
        version: &Version,
        release: &Arc<ChecksumsDocument>,
    ) -> Result<VerifiedDocument, VerificationIssueKind> {
        let (document, signature) = (&release.shasums, &release.signature);
        // Browsers would display such a document as a page.
        if document.is_empty() || document.trim_ascii_start().starts_with(b"<") {
            return Err(VerificationIssueKind::Absent);
        }
        let signer = if self.needs_signature(release) {
            if signature.is_empty() {
                return Err(VerificationIssueKind::Absent);
            }
            let signer =
                self.rules.signatures.check(release).map_err(VerificationIssueKind::Signature)?;
            if self.is_revoked(&signer.fingerprint) {
                let key_id = signer.key_id;
                return Err(VerificationIssueKind::Signature(SignatureError::Revoked { key_id }));
            }
            let wrong = self.unknown_signer(version, &signer);
            match wrong.or_else(|| self.expired_signer(&signer)) {
                Some(wrong) => return Err(wrong),
                None => Some(signer),
            }
        } else if self.is_signed {
            return Err(VerificationIssueKind::Unsigned);
        } else {
            None
        };
        Ok(VerifiedDocument { release: Arc::clone(release), sums: self.parsed(release), signer })
    }

    fn parsed(&self, release: &Arc<ChecksumsDocument>) -> Arc<Shasums> {
        let mut parsed = self.parsed.lock();
        let new = || Arc::new(Shasums::parse(&release.shasums));
        Arc::clone(parsed.entry(Arc::as_ptr(release).addr()).or_insert_with(new))
    }

    /// Checks the signer. Without keys from elsewhere, the keys count that were trusted for any
    /// version or signed an earlier one.
    fn unknown_signer(&self, version: &Version, signer: &Signer) -> Option<VerificationIssueKind> {
        let mut known = self.known.clone();
        if known.is_empty() {
            known.extend(self.trusted.iter().cloned());
            let earlier = self.first_signed().iter().filter(|(_, first)| *first < version);
            known.extend(earlier.map(|(key, _)| key.clone()));
        }
        let is_known = known.is_empty() || known.contains(&signer.fingerprint);
        // Each of thousands of flaws has a list of its own, for a message.
        let named =
            known.into_iter().filter(|it| it.len() <= MAX_FINGERPRINT_LEN).take(MAX_KEYS_SHOWN);
        (!is_known).then(|| VerificationIssueKind::UnknownSigner {
            got: signer.fingerprint.clone(),
            known: named.collect(),
        })
    }

    fn expired_signer(&self, signer: &Signer) -> Option<VerificationIssueKind> {
        let is_refused =
            signer.expired.is_some() && self.rules.expired_keys == ExpiredKeyPolicy::Reject;
        is_refused.then(|| VerificationIssueKind::ExpiredKey { key_id: signer.key_id.clone() })
    }
}

/// The signed documents in the records, which share them.
fn distinct_releases<'r>(
    records: impl IntoIterator<Item = &'r StoredCatalogEntry>,
) -> impl Iterator<Item = &'r Arc<ChecksumsDocument>> {
    let mut seen = HashSet::new();
    let releases = records.into_iter().filter_map(|it| it.record.release.as_ref());
    releases.filter(move |it| seen.insert(Arc::as_ptr(it)))
}

/// Whether the record claims that its version is signed.
pub(crate) fn claims_signature(record: &ProviderCatalogEntry) -> bool {
    let is_signed = matches!(record.verdict, Verdict::Signed { .. });
    is_signed || record.release.as_deref().is_some_and(has_signing_keys)
}

/// Whether any key is named that may have signed the release.
pub(crate) fn has_signing_keys(release: &ChecksumsDocument) -> bool {
    !release.trusted_keys.is_empty() || !release.signing_keys.is_empty()
}

fn other_signer(
    record: &ProviderCatalogEntry,
    document: &VerifiedDocument,
) -> Option<VerificationIssueKind> {
    let Verdict::Signed { key_id, .. } = &record.verdict else {
        return None;
    };
    match &document.signer {
        Some(signer) if *key_id == signer.key_id => None,
        Some(signer) => Some(VerificationIssueKind::OtherSigner {
            got: signer.key_id.clone(),
            expected: key_id.clone(),
        }),
        None => Some(VerificationIssueKind::Unsigned),
    }
}
