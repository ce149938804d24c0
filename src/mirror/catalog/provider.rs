//! The entry of a provider version.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use provender_foundation::address::{PackageId, Platform, ProviderAddr, parse_packed_name};
use provender_foundation::hash::{HashScheme, PackageHash, Sha256Digest};
use provender_foundation::version::Version;
use provender_protocols::registry::ReportedPackage;
use provender_protocols::signature::{Shasums, Verdict};

use crate::catalog::unknown::StrictVerdict;
use crate::catalog::{AdoptedArchivePath, ExternalArchive};

/// The packages of a provider version, and the publisher's documents about them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderRelease {
    pub version: Version,
    /// The release date, to which the minimum age applies. `None` if the source had no date, or the
    /// version came from `provender publish`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub released: Option<Timestamp>,
    /// The plugin protocols that the registry lists.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub protocols: Vec<String>,
    /// The publisher's SHA256SUMS for all platforms; `None` if the source had none, or if each package
    /// has its own. [`Self::checksums_for`] covers both.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) checksums: Option<Checksums>,
    /// All platforms of the registry, if the publisher signs one SHA256SUMS for each; otherwise
    /// empty. The mirror may lack some. Nobody has signed this list.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) separate_platforms: BTreeSet<Platform>,
    /// The mirrored platforms, which may be fewer than the publisher offers.
    #[serde(default)]
    pub packages: BTreeMap<Platform, ProviderPackage>,
    /// The platforms for which an adopted index file lists an archive that the mirror does not
    /// manage.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub external: BTreeMap<Platform, ExternalArchive>,
}

/// The archive for one platform.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderPackage {
    /// The registry's name for the archive, under which SHA256SUMS lists it. Never used as a path.
    pub filename: String,
    /// Where an adopted archive is, unless it has its standard name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub foreign_name: Option<AdoptedArchivePath>,
    /// The digest of the zip file, as in SHA256SUMS and in the `zh:` hash.
    pub sha256: Sha256Digest,
    /// The size of the zip file, in bytes.
    pub size: u64,
    /// The hash of the files in the archive (facts/providers 4.5).
    pub h1: PackageHash,
    /// Whether `h1` is what the registry reported, and was not computed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub h1_reported: bool,
    /// Whether a transfer has made the archive from an unpacked provider.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub from_directory: bool,
    /// The result of the verification when the package was added. Readers must not trust it.
    #[serde(with = "StrictVerdict")]
    pub verdict: Verdict,
    /// The package's own SHA256SUMS, if the publisher signs one for each platform.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checksums: Option<Box<Checksums>>,
}

/// A SHA256SUMS document and its detached signature, as received.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checksums {
    #[serde(with = "base64_bytes")]
    pub document: Vec<u8>,
    #[serde(with = "base64_bytes")]
    pub signature: Vec<u8>,
    /// The signer in [`Catalog::keys`](super::Catalog::keys); `None` if the registry lists no keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<Sha256Digest>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signed_at: Option<Timestamp>,
    /// The hashes and sizes that the registry has reported with the document (facts/providers
    /// 2.12), also for platforms that the mirror lacks. Nobody has signed them, so they verify no
    /// package.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub reported: BTreeMap<Platform, ReportedPackage>,
}

impl ProviderRelease {
    /// A version without packages.
    pub fn new(version: Version) -> Self {
        Self {
            version,
            released: None,
            protocols: Vec::new(),
            checksums: None,
            separate_platforms: BTreeSet::new(),
            packages: BTreeMap::new(),
            external: BTreeMap::new(),
        }
    }

    pub(crate) fn package_id(&self, addr: &ProviderAddr, platform: &Platform) -> PackageId {
        PackageId { addr: addr.clone(), version: self.version.clone(), platform: platform.clone() }
    }

    pub(crate) fn stored_platforms(&self) -> impl Iterator<Item = Platform> {
        self.packages.keys().chain(self.external.keys()).cloned()
    }

    /// Fails if two platforms differ only in case. In a filesystem mirror, the tools lower-case the
    /// names of archives, and would take one for the other (facts/providers 6.4).
    pub(super) fn validate_platforms(&self) -> Result<(), &'static str> {
        let lower_case = |platform: &Platform| platform.to_string().to_ascii_lowercase();
        let distinct: BTreeSet<_> = self.packages.keys().map(lower_case).collect();

        if distinct.len() < self.packages.len() {
            return Err("two of its platforms differ only in case");
        }
        Ok(())
    }

    /// The SHA256SUMS documents of the version: none, one, or one for each package.
    pub(crate) fn all_checksums(&self) -> impl Iterator<Item = &Checksums> {
        let separate = self.packages.values().filter_map(|package| package.checksums.as_deref());
        self.checksums.iter().chain(separate)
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
        let package = platform.into().and_then(|platform| self.packages.get(platform));
        package.and_then(|package| package.checksums.as_deref()).or(self.checksums.as_ref())
    }

    /// Like [`Self::checksums_for`], to change the document's record.
    pub(crate) fn checksums_for_mut(&mut self, platform: &Platform) -> Option<&mut Checksums> {
        let package = self.packages.get_mut(platform);
        package.and_then(|package| package.checksums.as_deref_mut()).or(self.checksums.as_mut())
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
    pub(crate) fn published_platforms(&self, addr: &ProviderAddr) -> Option<BTreeSet<Platform>> {
        let mut platforms = self.separate_platforms.clone();
        if let Some(checksums) = &self.checksums {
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
    pub(super) fn listed_among<'p>(
        &self,
        packages: &'p BTreeMap<Platform, ProviderPackage>,
    ) -> impl Iterator<Item = (&'p Platform, &'p ProviderPackage)> {
        let document =
            self.checksums.as_ref().map(|checksums| checksums.document.to_ascii_lowercase());
        let document = String::from_utf8_lossy(&document.unwrap_or_default()).into_owned();

        packages.iter().filter(move |(platform, package)| match self.packages.get(platform) {
            // A separate document lists only its own platform, even if another has the same archive.
            Some(own) if own.checksums.is_some() => own.sha256 == package.sha256,
            Some(_) | None => document.contains(&package.sha256.to_string()),
        })
    }
}

impl ProviderPackage {
    /// The hashes that an index lists for the archive.
    pub(crate) fn hashes(&self) -> [PackageHash; 2] {
        [self.h1.clone(), PackageHash::zh(self.sha256)]
    }
}

pub(crate) mod base64_bytes {
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&STANDARD.encode(bytes))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<u8>, D::Error> {
        STANDARD.decode(String::deserialize(from)?).map_err(serde::de::Error::custom)
    }
}
