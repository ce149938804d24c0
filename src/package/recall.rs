//! Archives from earlier downloads that are still on disk, and how they become verified packages
//! again without a download.
//!
//! What a cache remembers is a claim. Attacks, accidents and answers:
//! - the bytes no longer match the digest (a damaged disk, a program that wrote to the file): the
//!   file's stamp must match the recorded one, otherwise the whole file is read and hashed;
//! - the key that signed the package has been revoked or has expired since: the proof is judged by
//!   what is known about the key today;
//! - the verdict of one package passed off as that of another with the same bytes: a remembered
//!   verdict counts only for the package it names, and never alone. Either the source's statement
//!   about that package is checked again, as after a download, or the lock file must have a hash of
//!   these bytes for it;
//! - an archive that is valid for one provider type used for another: the known layout counts only
//!   for that type.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::OnceLock;
use std::time::SystemTime;

use crate::disk::{self, DiskError, FileStamp, TempFile};
use crate::document::{PackageId, Published, Verdict, Voucher};
use crate::hash::{PackageHash, Sha256Digest};

use super::authenticate::{Expectation, Mismatch, authenticate_known};
use super::unpack::PackageContents;
use super::verified::{FetchedPackage, VerifiedPackage};

/// What a cache claims about an archive.
#[derive(Debug, Clone)]
pub struct ArchiveClaim {
    pub path: PathBuf,
    pub digest: Sha256Digest,
    /// The stamp recorded together with the digest, if any.
    pub stamp: Option<FileStamp>,
    /// The hashes of the archive and its unpacked directory, for the provider type it was unpacked
    /// for.
    pub unpacked: Option<KnownContents>,
}

/// What unpacking an archive revealed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KnownContents {
    pub ty: String,
    pub h1_zip: PackageHash,
    pub h1_directory: PackageHash,
}

impl KnownContents {
    /// The hashes of contents that are valid for a provider of type `ty`.
    pub fn new(ty: &str, contents: &PackageContents) -> Self {
        Self {
            ty: ty.to_owned(),
            h1_zip: contents.h1_zip.clone(),
            h1_directory: contents.h1_directory.clone(),
        }
    }
}

/// What was proved about a package, and who vouched for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RememberedProof {
    /// The verdict at that time.
    pub verdict: Verdict,
    pub published: Published,
}

impl RememberedProof {
    /// The verdict as of `now`; `None` if the signing key is among the `revoked` fingerprints.
    pub fn verdict_at(&self, now: SystemTime, revoked: &BTreeSet<String>) -> Option<Verdict> {
        let (Verdict::Signed { key_id, expired }, Voucher::Key(signer)) =
            (&self.verdict, &self.published.voucher)
        else {
            return Some(self.verdict.clone());
        };
        (!revoked.contains(&signer.fingerprint)).then(|| Verdict::Signed {
            key_id: key_id.clone(),
            expired: *expired || signer.expires.is_some_and(|end| end < seconds_since_1970(now)),
        })
    }

    /// Whether to store this proof instead of an `old` one. A mirror's statement never replaces a
    /// signature.
    pub fn replaces(&self, old: &Self) -> bool {
        !self.published.voucher.is_weaker_than(&old.published.voucher)
    }
}

/// A time in the format of our documents.
pub fn seconds_since_1970(time: SystemTime) -> u64 {
    let since = time.duration_since(SystemTime::UNIX_EPOCH);
    since.map_or(0, |since| since.as_secs())
}

/// How closely to check an archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scrutiny {
    /// A matching stamp suffices; without one the bytes are read.
    Stamp,
    /// The bytes are always read.
    Bytes,
}

/// An archive on disk that matches its recorded digest. It does not prove which package the archive
/// is.
#[derive(Debug, Clone)]
pub struct IntactArchive {
    path: PathBuf,
    digest: Sha256Digest,
    stamp: FileStamp,
    unpacked: Option<KnownContents>,
}

impl IntactArchive {
    /// Checks a claim; `None` if the file is missing or has another digest. Blocks, and may read
    /// the whole file.
    pub fn check(claim: ArchiveClaim, scrutiny: Scrutiny) -> Result<Option<Self>, DiskError> {
        if claim.path.symlink_metadata().is_err() {
            return Ok(None);
        }
        let stamp = FileStamp::of(&claim.path)?;
        let is_known = scrutiny == Scrutiny::Stamp && claim.stamp == Some(stamp);
        if !is_known && disk::sha256(&claim.path)? != claim.digest {
            return Ok(None);
        }
        Ok(Some(Self { path: claim.path, digest: claim.digest, stamp, unpacked: claim.unpacked }))
    }

    /// The stamp of the file when it was checked.
    pub fn stamp(&self) -> FileStamp {
        self.stamp
    }

    /// Copies the archive to a new file, for places that must not share the cache's file. Returns
    /// `None` if `scrutiny` finds that the bytes changed since the check. Blocks.
    pub fn copied_into(
        self,
        file: &TempFile,
        scrutiny: Scrutiny,
    ) -> Result<Option<Self>, DiskError> {
        disk::copy_into(&self.path, file)?;
        if scrutiny == Scrutiny::Bytes && disk::sha256(file.path())? != self.digest {
            return Ok(None);
        }
        Ok(Some(Self { path: file.path().to_owned(), stamp: FileStamp::of(file.path())?, ..self }))
    }

    /// Checks the archive against everything that the source of package `id` states about it, as
    /// after a download.
    pub fn authenticate(
        self,
        id: &PackageId,
        expectation: Expectation<'_>,
    ) -> Result<VerifiedPackage, Mismatch> {
        let (package, known) = self.into_package(id);
        let package = authenticate_known(package, expectation, h1_cell(known.as_ref()))?;
        Ok(package.with_known_contents(known))
    }

    /// Adds the known contents to `package` if it has the same bytes as this archive.
    pub fn known_as(self, package: VerifiedPackage) -> VerifiedPackage {
        let is_same = package.digest() == self.digest;
        let (_, known) = self.into_package(package.id());
        package.with_known_contents(known.filter(|_| is_same))
    }

    /// Accepts the archive as package `id` if the lock file has one of the archive's hashes for it;
    /// otherwise returns `None`. `verdict` is today's verdict for this package with these bytes.
    pub fn recall(
        self,
        id: &PackageId,
        verdict: Verdict,
        locked: &[PackageHash],
    ) -> Option<VerifiedPackage> {
        let (package, known) = self.into_package(id);
        let zh = PackageHash::zh(package.digest);
        let of_contents = known.iter().flat_map(|known| [&known.h1_zip, &known.h1_directory]);
        let fits = std::iter::once(&zh).chain(of_contents).any(|hash| locked.contains(hash));
        let cell = h1_cell(known.as_ref());
        fits.then(|| VerifiedPackage::new(package, verdict, cell).with_known_contents(known))
    }

    /// The archive as package `id`, with the known contents if the provider type is the same.
    fn into_package(self, id: &PackageId) -> (FetchedPackage, Option<KnownContents>) {
        let package = FetchedPackage {
            id: id.clone(),
            path: self.path,
            digest: self.digest,
            size: self.stamp.size,
        };
        let known = self.unpacked.filter(|known| known.ty == id.addr.ty());
        (package, known)
    }
}

fn h1_cell(known: Option<&KnownContents>) -> OnceLock<PackageHash> {
    known.map_or_else(OnceLock::new, |known| OnceLock::from(known.h1_zip.clone()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::address::ProviderAddr;
    use crate::document::SignerFacts;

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

    fn claim(root: &tempfile::TempDir, stamped: bool) -> ArchiveClaim {
        let path = root.path().join("archive");
        std::fs::write(&path, "bytes").unwrap();
        ArchiveClaim {
            digest: disk::sha256(&path).unwrap(),
            stamp: stamped.then(|| FileStamp::of(&path).unwrap()),
            unpacked: Some(KnownContents {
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
        let claim = claim(&root, true);
        let check = |scrutiny| IntactArchive::check(claim.clone(), scrutiny).unwrap();
        assert!(check(Scrutiny::Stamp).is_some() && check(Scrutiny::Bytes).is_some());
        std::fs::write(&claim.path, "other bytes").unwrap();
        assert!(check(Scrutiny::Stamp).is_none() && check(Scrutiny::Bytes).is_none());
        std::fs::write(&claim.path, "bytes").unwrap();
        assert!(check(Scrutiny::Stamp).is_some(), "the digest is right");
        std::fs::remove_file(&claim.path).unwrap();
        assert!(check(Scrutiny::Stamp).is_none());
    }

    #[test]
    fn proof_by_a_key_that_was_revoked_or_has_expired_is_judged_anew() {
        let at = |seconds| SystemTime::UNIX_EPOCH + std::time::Duration::from_secs(seconds);
        let signed = |expired| Verdict::Signed { key_id: "89ABCDEF".to_owned(), expired };
        let proof = |fingerprint: &str| RememberedProof {
            verdict: signed(false),
            published: Published {
                voucher: Voucher::Key(SignerFacts {
                    fingerprint: fingerprint.to_owned(),
                    expires: Some(10),
                }),
                ..Published::default()
            },
        };
        let none = BTreeSet::new();
        let proved = proof("0123456789ABCDEF");
        assert_eq!(proved.verdict_at(at(9), &none), Some(signed(false)));
        assert_eq!(proved.verdict_at(at(11), &none), Some(signed(true)));
        let revoked = BTreeSet::from(["0123456789ABCDEF".to_owned()]);
        assert_eq!(proved.verdict_at(at(9), &revoked), None);
        assert!(proof("01").verdict_at(at(9), &revoked).is_some());
    }

    #[test]
    fn claim_of_a_mirror_does_not_replace_a_signature() {
        let proof = |voucher| RememberedProof {
            verdict: Verdict::Checksum,
            published: Published { voucher, ..Published::default() },
        };
        let key = Voucher::Key(SignerFacts { fingerprint: String::new(), expires: None });
        let by_strength = [Voucher::Mirror, Voucher::Registry, key].map(proof);
        for (index, old) in by_strength.iter().enumerate() {
            let replacing = by_strength.iter().filter(|new| new.replaces(old)).count();
            assert_eq!(replacing, 3 - index);
        }
    }

    #[test]
    fn remembered_verdict_needs_a_locked_hash() {
        let root = tempfile::tempdir().unwrap();
        let claim = claim(&root, true);
        let zh = PackageHash::zh(claim.digest);
        let recalled = |locked: &[PackageHash], addr: &str| {
            let archive = IntactArchive::check(claim.clone(), Scrutiny::Stamp).unwrap();
            let archive = archive.unwrap();
            archive.recall(&id(addr), Verdict::Checksum, locked).is_some()
        };
        assert!(!recalled(&[], "example.com/acme/net"));
        assert!(!recalled(&[hash("h1:other")], "example.com/acme/net"));
        for fitting in [zh.clone(), hash("h1:zip"), hash("h1:directory")] {
            assert!(recalled(&[hash("h1:x"), fitting], "example.com/acme/net"));
        }
        // The contents known for another type do not count.
        assert!(!recalled(&[hash("h1:directory")], "example.com/acme/dns"));
        assert!(recalled(&[zh], "example.com/acme/dns"));
    }
}
