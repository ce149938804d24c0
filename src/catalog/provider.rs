//! The entry of a provider version, and its stored form.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use provender_foundation::address::{PackageId, Platform, ProviderAddr, parse_packed_name};
use provender_foundation::hash::{HashScheme, PackageHash, Sha256Digest};
use provender_foundation::version::Version;
use provender_protocols::registry::ReportedPackage;
use provender_protocols::signature::{Shasums, Verdict};

use crate::unknown::StrictVerdict;
use crate::{AdoptedArchivePath, Checksums, ChecksumsLayout, ExternalArchive};

/// The packages of a provider version, and the publisher's documents about them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "ReleaseDocument", into = "ReleaseDocument")]
pub struct ProviderRelease {
    pub version: Version,
    /// The release date, to which the minimum age applies. `None` if the source had no date, or the
    /// version came from `provender publish`.
    pub released: Option<Timestamp>,
    /// The plugin protocols that the registry lists.
    pub protocols: Vec<String>,
    pub checksums: ChecksumsLayout,
    /// The mirrored platforms, which may be fewer than the publisher offers.
    pub packages: BTreeMap<Platform, ProviderPackage>,
    /// The platforms for which an adopted index file lists an archive that the mirror does not
    /// manage.
    pub external: BTreeMap<Platform, ExternalArchive>,
}

/// The archive for one platform.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderPackage {
    /// The registry's name for the archive, under which SHA256SUMS lists it. Never used as a path.
    pub filename: String,
    /// Where an adopted archive is, unless it has its standard name.
    pub foreign_name: Option<AdoptedArchivePath>,
    /// The digest of the zip file, as in SHA256SUMS and in the `zh:` hash.
    pub sha256: Sha256Digest,
    /// The size of the zip file, in bytes.
    pub size: u64,
    /// The hash of the files in the archive (facts/providers 4.5).
    pub h1: PackageHash,
    /// Whether `h1` is what the registry reported, and was not computed.
    pub h1_reported: bool,
    /// Whether a transfer has made the archive from an unpacked provider.
    pub from_directory: bool,
    /// The result of the verification when the package was added. Readers must not trust it.
    pub verdict: Verdict,
}

impl ProviderRelease {
    /// A version without packages.
    pub fn new(version: Version) -> Self {
        Self {
            version,
            released: None,
            protocols: Vec::new(),
            checksums: ChecksumsLayout::None,
            packages: BTreeMap::new(),
            external: BTreeMap::new(),
        }
    }

    pub fn package_id(&self, addr: &ProviderAddr, platform: &Platform) -> PackageId {
        PackageId { addr: addr.clone(), version: self.version.clone(), platform: platform.clone() }
    }

    pub fn stored_platforms(&self) -> impl Iterator<Item = Platform> {
        self.packages.keys().chain(self.external.keys()).cloned()
    }

    /// The SHA256SUMS documents of the version: none, one, or one for each package.
    pub fn all_checksums(&self) -> impl Iterator<Item = &Checksums> {
        self.checksums.documents().map(|(_, checksums)| checksums)
    }

    /// Whether the version came with the publisher's SHA256SUMS, signed or not.
    pub fn has_checksums(&self) -> bool {
        self.all_checksums().next().is_some()
    }

    /// The SHA256SUMS that has to list the package for `platform`. Without a platform, the one for
    /// all platforms.
    pub fn checksums_for<'p>(
        &self,
        platform: impl Into<Option<&'p Platform>>,
    ) -> Option<&Checksums> {
        self.checksums.get(platform.into())
    }

    /// Whether each platform has its own SHA256SUMS.
    pub fn is_separate(&self) -> bool {
        matches!(self.checksums, ChecksumsLayout::Separate { .. })
    }

    /// Whether the mirror lacks a platform that has its own SHA256SUMS, and so lacks its digest.
    pub fn lacks_documents(&self) -> bool {
        self.checksums.separate_platforms().any(|platform| !self.packages.contains_key(platform))
    }

    /// Drops the package for `platform`, and with it a separate SHA256SUMS.
    pub(crate) fn remove_package(&mut self, platform: &Platform) {
        self.packages.remove(platform);
        if let ChecksumsLayout::Separate { documents, .. } = &mut self.checksums {
            documents.remove(platform);
        }
    }

    /// The keys in [`Catalog::keys`](super::Catalog::keys) that have signed the version's
    /// documents; empty if it is unsigned.
    pub fn signing_keys(&self) -> BTreeSet<Sha256Digest> {
        self.all_checksums().filter_map(|checksums| checksums.key).collect()
    }

    /// The date of the latest signature.
    pub fn signed_at(&self) -> Option<Timestamp> {
        self.all_checksums().filter_map(|checksums| checksums.signed_at).max()
    }

    /// The platforms in the publisher's checksums, and the stored ones. `None` without checksums,
    /// or if their file names do not show the platforms.
    pub fn published_platforms(&self, addr: &ProviderAddr) -> Option<BTreeSet<Platform>> {
        let mut platforms: BTreeSet<_> = self.checksums.separate_platforms().cloned().collect();
        if let ChecksumsLayout::Joint(checksums) = &self.checksums {
            for name in Shasums::parse(&checksums.document).digests().into_keys() {
                let parsed = parse_packed_name(&String::from_utf8_lossy(name), addr.ty());
                platforms.extend(parsed.map(|(_, platform)| platform));
            }
        }
        if platforms.is_empty() {
            return None;
        }

        platforms.extend(self.stored_platforms());
        Some(platforms)
    }

    /// The hashes and sizes that the registry has reported, for the download response for
    /// `platform`. `None` if they contradict a stored package, because clients would then refuse it,
    /// or lock the `h1:` of another one.
    pub fn reported_with(
        &self,
        platform: &Platform,
    ) -> Option<&BTreeMap<Platform, ReportedPackage>> {
        let reported = &self.checksums_for(platform)?.reported;
        let package = self.packages.get(platform)?;
        let ReportedPackage { hashes, size } = reported.get(platform)?;

        let zh = PackageHash::zh(package.sha256);
        let is_described = u64::try_from(*size) == Ok(package.size)
            && hashes.contains(&zh)
            && hashes.iter().all(|hash| hash.scheme() != HashScheme::Zh || *hash == zh);

        let has_other_h1 = self.packages.iter().any(|(platform, stored)| {
            let mut hashes = reported.get(platform).into_iter().flat_map(|report| &report.hashes);
            hashes.any(|hash| hash.scheme() == HashScheme::H1 && *hash != stored.h1)
        });
        (is_described && !has_other_h1).then_some(reported)
    }

    /// The packages that a SHA256SUMS document lists, which the registry protocol can serve.
    pub fn checksummed(&self) -> impl Iterator<Item = (&Platform, &ProviderPackage)> {
        self.listed_among(&self.packages)
    }

    /// Those of `packages` that the documents of this release list.
    pub(crate) fn listed_among<'p>(
        &self,
        packages: &'p BTreeMap<Platform, ProviderPackage>,
    ) -> impl Iterator<Item = (&'p Platform, &'p ProviderPackage)> {
        packages.iter().filter(|(platform, package)| self.lists(platform, package))
    }

    /// The package for `platform`, if it is among [`Self::checksummed`].
    pub fn checksummed_package(&self, platform: &Platform) -> Option<&ProviderPackage> {
        self.packages.get(platform).filter(|package| self.lists(platform, package))
    }

    fn lists(&self, platform: &Platform, package: &ProviderPackage) -> bool {
        if self.is_separate() {
            // Such a document lists only its own platform, even if another has the same archive.
            return self.packages.get(platform).is_some_and(|own| own.sha256 == package.sha256);
        }

        let digest = package.sha256.to_string();
        self.checksums_for(None).is_some_and(|sums| {
            let mut words = sums.document.windows(digest.len());
            words.any(|word| word.eq_ignore_ascii_case(digest.as_bytes()))
        })
    }
}

impl ProviderPackage {
    /// An archive with its standard name, which nobody has authenticated.
    pub fn new(id: &PackageId, sha256: Sha256Digest, size: u64, h1: PackageHash) -> Self {
        Self {
            filename: id.archive_name(),
            foreign_name: None,
            sha256,
            size,
            h1,
            h1_reported: false,
            from_directory: false,
            verdict: Verdict::Unauthenticated,
        }
    }

    /// The hashes that an index lists for the archive.
    pub fn hashes(&self) -> [PackageHash; 2] {
        [self.h1.clone(), PackageHash::zh(self.sha256)]
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct ReleaseDocument {
    version: Version,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    released: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    protocols: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    checksums: Option<Checksums>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    separate_platforms: BTreeSet<Platform>,
    #[serde(default)]
    packages: BTreeMap<Platform, PackageDocument>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    external: BTreeMap<Platform, ExternalArchive>,
}

#[derive(Serialize, Deserialize)]
struct PackageDocument {
    filename: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    foreign_name: Option<AdoptedArchivePath>,
    sha256: Sha256Digest,
    size: u64,
    h1: PackageHash,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    h1_reported: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    from_directory: bool,
    #[serde(with = "StrictVerdict")]
    verdict: Verdict,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    checksums: Option<Box<Checksums>>,
}

impl TryFrom<ReleaseDocument> for ProviderRelease {
    type Error = &'static str;

    fn try_from(document: ReleaseDocument) -> Result<Self, Self::Error> {
        let ReleaseDocument {
            version,
            released,
            protocols,
            checksums: joint,
            separate_platforms: platforms,
            packages: stored,
            external,
        } = document;

        let mut packages = BTreeMap::new();
        let mut documents = BTreeMap::new();
        for (platform, package) in stored {
            let (package, checksums) = package.split();
            documents.extend(checksums.map(|checksums| (platform.clone(), checksums)));
            packages.insert(platform, package);
        }

        let is_separate = !platforms.is_empty() || !documents.is_empty();
        let checksums = match (joint, is_separate) {
            (None, false) => ChecksumsLayout::None,
            (Some(joint), false) => ChecksumsLayout::Joint(joint),
            (None, true) => ChecksumsLayout::Separate { documents, platforms },
            (Some(_), true) => return Err("a release has both a joint and a separate SHA256SUMS"),
        };

        Ok(Self { version, released, protocols, checksums, packages, external })
    }
}

impl From<ProviderRelease> for ReleaseDocument {
    fn from(release: ProviderRelease) -> Self {
        let ProviderRelease { version, released, protocols, checksums, packages, external } =
            release;

        let (checksums, mut documents, separate_platforms) = match checksums {
            ChecksumsLayout::None => (None, BTreeMap::new(), BTreeSet::new()),
            ChecksumsLayout::Joint(joint) => (Some(joint), BTreeMap::new(), BTreeSet::new()),
            ChecksumsLayout::Separate { documents, platforms } => (None, documents, platforms),
        };
        let with_document = |(platform, package)| {
            let package = PackageDocument::new(package, documents.remove(&platform));
            (platform, package)
        };
        let packages = packages.into_iter().map(with_document).collect();

        Self { version, released, protocols, checksums, separate_platforms, packages, external }
    }
}

impl PackageDocument {
    fn new(package: ProviderPackage, checksums: Option<Checksums>) -> Self {
        Self {
            filename: package.filename,
            foreign_name: package.foreign_name,
            sha256: package.sha256,
            size: package.size,
            h1: package.h1,
            h1_reported: package.h1_reported,
            from_directory: package.from_directory,
            verdict: package.verdict,
            checksums: checksums.map(Box::new),
        }
    }

    fn split(self) -> (ProviderPackage, Option<Checksums>) {
        let package = ProviderPackage {
            filename: self.filename,
            foreign_name: self.foreign_name,
            sha256: self.sha256,
            size: self.size,
            h1: self.h1,
            h1_reported: self.h1_reported,
            from_directory: self.from_directory,
            verdict: self.verdict,
        };
        (package, self.checksums.map(|checksums| *checksums))
    }
}
