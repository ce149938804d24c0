//! The stored form of a [`ProviderRelease`], in which each package holds its separate SHA256SUMS.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use provender_foundation::address::Platform;
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_foundation::version::Version;
use provender_protocols::signature::Verdict;

use crate::catalog::unknown::StrictVerdict;
use crate::catalog::{
    AdoptedArchivePath, Checksums, ChecksumsLayout, ExternalArchive, ProviderPackage,
    ProviderRelease,
};

#[derive(Serialize, Deserialize)]
pub(super) struct ReleaseDocument {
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
        let ProviderPackage {
            filename,
            foreign_name,
            sha256,
            size,
            h1,
            h1_reported,
            from_directory,
            verdict,
        } = package;
        let checksums = checksums.map(Box::new);

        Self {
            filename,
            foreign_name,
            sha256,
            size,
            h1,
            h1_reported,
            from_directory,
            verdict,
            checksums,
        }
    }

    fn split(self) -> (ProviderPackage, Option<Checksums>) {
        let Self {
            filename,
            foreign_name,
            sha256,
            size,
            h1,
            h1_reported,
            from_directory,
            verdict,
            checksums,
        } = self;
        let package = ProviderPackage {
            filename,
            foreign_name,
            sha256,
            size,
            h1,
            h1_reported,
            from_directory,
            verdict,
        };

        (package, checksums.map(|checksums| *checksums))
    }
}
