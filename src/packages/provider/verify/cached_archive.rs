//! Turns a cached archive into a verified package without a download.
//!
//! The cache's metadata is not trusted by itself. Threats and mitigations:
//! - the bytes no longer match the digest (a damaged disk, a program that wrote to the file): the
//!   file's fingerprint must match the recorded one, otherwise the whole file is hashed;
//! - the signing key has been revoked or has expired since: the verdict is evaluated again with the
//!   key's current state;
//! - the verdict of one package is used for another with the same bytes: a cached verdict counts
//!   only for the package it names, and never alone. Either the source's checksums are checked
//!   again, as after a download, or the lock file must have a hash of these bytes;
//! - an archive that is valid for one provider type is used for another: cached content hashes
//!   count only for that type.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::OnceLock;
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use provender_foundation::address::PackageId;
use provender_foundation::fs;
use provender_foundation::fs::{DiskError, FileFingerprint, TempFile};
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_protocols::signature::Verdict;

use crate::provider::verify::authenticate::{
    AuthenticationError, PackageExpectation, authenticate_with_h1,
};
use crate::provider::verify::published_hashes::{PublishedHashes, TrustSource};
use crate::provider::verify::verified::{ContentHashes, UnverifiedPackage, VerifiedPackage};

/// The cache's metadata for an archive, not yet checked against the file.
#[derive(Debug, Clone)]
pub(crate) struct CachedArchive {
    pub(crate) path: PathBuf,
    pub(crate) digest: Sha256Digest,
    /// The file's fingerprint, recorded together with the digest, if any.
    pub(crate) fingerprint: Option<FileFingerprint>,
    /// The hashes of the archive and its unpacked directory, for the provider type it was unpacked
    /// for.
    pub(crate) content_hashes: Option<ContentHashes>,
}

/// The cached result of verifying a package.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CachedVerification {
    /// The verdict at the time of the verification. The key may have expired or been revoked since.
    pub(crate) verdict: Verdict,
    pub(crate) published: PublishedHashes,
}

impl CachedVerification {
    /// The verdict as of `now`; `None` if the signing key is among the `revoked` fingerprints.
    pub(crate) fn verdict_at(
        &self,
        now: SystemTime,
        revoked: &BTreeSet<String>,
    ) -> Option<Verdict> {
        let Verdict::Signed { key_id, expired } = &self.verdict else {
            return Some(self.verdict.clone());
        };
        let (TrustSource::Key(signer) | TrustSource::MirrorKey(signer)) =
            &self.published.trust_source
        else {
            return Some(self.verdict.clone());
        };

        if revoked.contains(&signer.fingerprint) {
            return None;
        }

        Some(Verdict::Signed {
            key_id: key_id.clone(),
            expired: *expired || signer.expires.is_some_and(|end| end < unix_seconds(now)),
        })
    }

    /// Whether to store this result instead of `old`. A weaker trust source never replaces a
    /// stronger one.
    pub(crate) fn replaces(&self, old: &Self) -> bool {
        self.published.trust_source.strength() >= old.published.trust_source.strength()
    }
}

/// Seconds since the Unix epoch; 0 for earlier times.
pub(crate) fn unix_seconds(time: SystemTime) -> u64 {
    let since = time.duration_since(SystemTime::UNIX_EPOCH);
    since.map_or(0, |since| since.as_secs())
}

/// How closely to check an archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CheckLevel {
    /// A matching file fingerprint suffices; without one the bytes are read.
    Metadata,
    /// The bytes are always read.
    Content,
}

/// An archive that matches its digest, or that a trusted record describes. It is not yet tied to a
/// package.
#[derive(Debug, Clone)]
pub(crate) struct IntactArchive {
    path: PathBuf,
    digest: Sha256Digest,
    size: u64,
    fingerprint: Option<FileFingerprint>,
    content_hashes: Option<ContentHashes>,
}

impl IntactArchive {
    /// Checks the file against the cache's metadata; `None` if the file is missing or has another
    /// digest. Blocks, and may read the whole file.
    pub(crate) fn check(
        cached: CachedArchive,
        level: CheckLevel,
    ) -> Result<Option<Self>, DiskError> {
        if cached.path.symlink_metadata().is_err() {
            return Ok(None);
        }

        let fingerprint = FileFingerprint::read(&cached.path)?;
        let is_unchanged = level == CheckLevel::Metadata && cached.fingerprint == Some(fingerprint);
        if !is_unchanged && fs::sha256_file(&cached.path)? != cached.digest {
            return Ok(None);
        }

        Ok(Some(Self {
            path: cached.path,
            digest: cached.digest,
            size: fingerprint.size,
            fingerprint: Some(fingerprint),
            content_hashes: cached.content_hashes,
        }))
    }

    /// An archive as a trusted record describes it, for callers that do not need its bytes. The
    /// file need not exist.
    pub(crate) fn from_record(
        path: PathBuf,
        digest: Sha256Digest,
        size: u64,
        content_hashes: ContentHashes,
    ) -> Self {
        Self { path, digest, size, fingerprint: None, content_hashes: Some(content_hashes) }
    }

    /// The size of the archive in bytes.
    pub(crate) fn size(&self) -> u64 {
        self.size
    }

    /// The fingerprint of the cached file, if it was checked.
    pub(crate) fn fingerprint(&self) -> Option<FileFingerprint> {
        self.fingerprint
    }

    /// Copies the archive to a new file, for destinations that must not share the cache's file.
    /// Returns `None` if `level` finds that the bytes changed since the check. Blocks the thread.
    pub(crate) fn copy_into(
        self,
        file: &TempFile,
        level: CheckLevel,
    ) -> Result<Option<Self>, DiskError> {
        fs::copy_into(&self.path, file)?;
        if level == CheckLevel::Content && fs::sha256_file(file.path())? != self.digest {
            return Ok(None);
        }

        Ok(Some(Self {
            path: file.path().to_owned(),
            size: FileFingerprint::read(file.path())?.size,
            ..self
        }))
    }

    /// Checks the archive against the source's checksums for package `id`, as after a download.
    pub(crate) fn authenticate(
        self,
        id: &PackageId,
        expectation: PackageExpectation<'_>,
    ) -> Result<VerifiedPackage, AuthenticationError> {
        let (package, hashes) = self.into_package(id);
        let package = authenticate_with_h1(package, expectation, h1_cell(hashes.as_ref()))?;
        Ok(package.with_content_hashes(hashes))
    }

    /// Adds the cached content hashes to `package` if it has the same bytes as this archive.
    pub(crate) fn attach_content_hashes(self, package: VerifiedPackage) -> VerifiedPackage {
        let is_same = package.digest() == self.digest;
        let (_, hashes) = self.into_package(package.id());
        package.with_content_hashes(if is_same { hashes } else { None })
    }

    /// Accepts the archive as package `id` if the lock file has one of the archive's hashes for it;
    /// otherwise returns `None`. `verdict` is today's verdict for this package with these bytes.
    pub(crate) fn verify_locked(
        self,
        id: &PackageId,
        verdict: Verdict,
        locked: &[PackageHash],
    ) -> Option<VerifiedPackage> {
        let (package, hashes) = self.into_package(id);
        let zh = PackageHash::zh(package.digest);
        let h1_hashes = hashes.iter().flat_map(|hashes| [&hashes.h1_zip, &hashes.h1_directory]);
        let is_locked = std::iter::once(&zh).chain(h1_hashes).any(|hash| locked.contains(hash));

        if !is_locked {
            return None;
        }

        let cell = h1_cell(hashes.as_ref());
        Some(VerifiedPackage::new(package, verdict, cell).with_content_hashes(hashes))
    }

    /// The archive as package `id`, with the cached content hashes if the provider type is the
    /// same.
    fn into_package(self, id: &PackageId) -> (UnverifiedPackage, Option<ContentHashes>) {
        let package = UnverifiedPackage {
            id: id.clone(),
            path: self.path,
            digest: self.digest,
            size: self.size,
        };
        let hashes = self.content_hashes.filter(|hashes| hashes.ty == id.addr.ty());
        (package, hashes)
    }
}

fn h1_cell(hashes: Option<&ContentHashes>) -> OnceLock<PackageHash> {
    hashes.map_or_else(OnceLock::new, |hashes| OnceLock::from(hashes.h1_zip.clone()))
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::ProviderAddr;

    use super::*;
    use crate::provider::verify::published_hashes::SignerIdentity;

    fn id(addr: &str) -> PackageId {
        PackageId {
            addr: ProviderAddr::parse_canonical(addr).unwrap(),
            version: "1.0.0".parse().unwrap(),
            platform: "linux_amd64".parse().unwrap(),
        }
    }

    fn hash(text: &str) -> PackageHash {
        text.parse().unwrap()
    }

    fn cached_archive(root: &tempfile::TempDir, has_fingerprint: bool) -> CachedArchive {
        let path = root.path().join("archive");
        std::fs::write(&path, "bytes").unwrap();

        CachedArchive {
            digest: fs::sha256_file(&path).unwrap(),
            fingerprint: has_fingerprint.then(|| FileFingerprint::read(&path).unwrap()),
            content_hashes: Some(ContentHashes {
                ty: "net".to_owned(),
                h1_zip: hash("h1:zip"),
                h1_directory: hash("h1:directory"),
            }),
            path,
        }
    }

    #[test]
    fn changed_bytes_are_noticed() {
        let root = tempfile::tempdir().unwrap();
        let cached = cached_archive(&root, true);
        let check = |level| IntactArchive::check(cached.clone(), level).unwrap();

        assert!(check(CheckLevel::Metadata).is_some() && check(CheckLevel::Content).is_some());

        std::fs::write(&cached.path, "other bytes").unwrap();
        assert!(check(CheckLevel::Metadata).is_none() && check(CheckLevel::Content).is_none());

        std::fs::write(&cached.path, "bytes").unwrap();
        assert!(check(CheckLevel::Metadata).is_some(), "the digest is right");

        std::fs::remove_file(&cached.path).unwrap();
        assert!(check(CheckLevel::Metadata).is_none());
    }

    #[test]
    fn cached_verdict_reflects_key_revocation_and_expiry() {
        let at = |seconds| SystemTime::UNIX_EPOCH + std::time::Duration::from_secs(seconds);
        let signed = |expired| Verdict::Signed { key_id: "89ABCDEF".to_owned(), expired };
        let verification = |fingerprint: &str| CachedVerification {
            verdict: signed(false),
            published: PublishedHashes {
                trust_source: TrustSource::Key(SignerIdentity {
                    fingerprint: fingerprint.to_owned(),
                    expires: Some(10),
                }),
                ..PublishedHashes::default()
            },
        };

        let none = BTreeSet::new();
        let cached = verification("0123456789ABCDEF");
        assert_eq!(cached.verdict_at(at(9), &none), Some(signed(false)));
        assert_eq!(cached.verdict_at(at(11), &none), Some(signed(true)));

        let revoked = BTreeSet::from(["0123456789ABCDEF".to_owned()]);
        assert_eq!(cached.verdict_at(at(9), &revoked), None);
        assert!(verification("01").verdict_at(at(9), &revoked).is_some());
    }

    #[test]
    fn mirror_hash_does_not_replace_a_signature() {
        let verification = |trust_source| CachedVerification {
            verdict: Verdict::Checksum,
            published: PublishedHashes { trust_source, ..PublishedHashes::default() },
        };
        let key = TrustSource::Key(SignerIdentity { fingerprint: String::new(), expires: None });
        let by_strength = [TrustSource::Mirror, TrustSource::Registry, key].map(verification);

        for (index, old) in by_strength.iter().enumerate() {
            let replacing = by_strength.iter().filter(|new| new.replaces(old)).count();
            assert_eq!(replacing, 3 - index);
        }
    }

    #[test]
    fn cached_verdict_needs_a_locked_hash() {
        let root = tempfile::tempdir().unwrap();
        let cached = cached_archive(&root, true);
        let zh = PackageHash::zh(cached.digest);
        let is_accepted = |locked: &[PackageHash], addr: &str| {
            let archive = IntactArchive::check(cached.clone(), CheckLevel::Metadata).unwrap();
            let archive = archive.unwrap();
            archive.verify_locked(&id(addr), Verdict::Checksum, locked).is_some()
        };

        assert!(!is_accepted(&[], "example.com/acme/net"));
        assert!(!is_accepted(&[hash("h1:other")], "example.com/acme/net"));
        for matching in [zh.clone(), hash("h1:zip"), hash("h1:directory")] {
            assert!(is_accepted(&[hash("h1:x"), matching], "example.com/acme/net"));
        }

        // The contents known for another type do not count.
        assert!(!is_accepted(&[hash("h1:directory")], "example.com/acme/dns"));
        assert!(is_accepted(&[zh], "example.com/acme/dns"));
    }
}
