//! The publisher's SHA256SUMS documents of a provider version.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use provender_foundation::address::Platform;
use provender_foundation::hash::Sha256Digest;
use provender_protocols::registry::ReportedPackage;

/// Limits the signatures that a reader verifies for one package (promise 8). Go supports about 50
/// platforms.
const MAX_PLATFORMS: usize = 256;

/// Which documents list the packages of a version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ChecksumsLayout {
    /// The source had no document.
    None,
    /// One document lists all platforms.
    Joint(Checksums),
    /// The publisher signs one document for each platform. The registry protocol allows that, because
    /// each platform has its own `shasums_url`. Only signed documents that list one file count.
    Separate {
        /// The document of each package, which arrives, is replaced and leaves with it.
        documents: BTreeMap<Platform, Checksums>,
        /// All platforms of the registry. The mirror may lack some. Nobody has signed this list.
        platforms: BTreeSet<Platform>,
    },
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

impl ChecksumsLayout {
    /// The layout of a release that has only the package for `platform`. `separate_platforms` is empty
    /// if `checksums` is a joint document.
    pub fn for_package(
        platform: &Platform,
        checksums: Option<Checksums>,
        separate_platforms: &BTreeSet<Platform>,
    ) -> Self {
        let Some(checksums) = checksums else { return Self::None };
        if separate_platforms.is_empty() {
            return Self::Joint(checksums);
        }

        let platforms = separate_platforms.iter().chain([platform]).cloned().collect();
        Self::Separate { documents: [(platform.clone(), checksums)].into(), platforms }
    }

    /// The document that has to list the package for `platform`. Without a platform, the joint one.
    pub(crate) fn get(&self, platform: Option<&Platform>) -> Option<&Checksums> {
        match self {
            Self::None => None,
            Self::Joint(joint) => Some(joint),
            Self::Separate { documents, .. } => documents.get(platform?),
        }
    }

    /// Like `get`, to change the document's record.
    pub fn get_mut(&mut self, platform: &Platform) -> Option<&mut Checksums> {
        match self {
            Self::None => None,
            Self::Joint(joint) => Some(joint),
            Self::Separate { documents, .. } => documents.get_mut(platform),
        }
    }

    /// All documents, each with its platform if it is a separate one.
    pub fn documents(&self) -> impl Iterator<Item = (Option<&Platform>, &Checksums)> {
        let separate = match self {
            Self::Separate { documents, .. } => Some(documents),
            Self::None | Self::Joint(_) => None,
        };
        let separate =
            separate.into_iter().flatten().map(|(platform, sums)| (Some(platform), sums));

        self.get(None).map(|joint| (None, joint)).into_iter().chain(separate)
    }

    pub(crate) fn documents_mut(&mut self) -> Vec<&mut Checksums> {
        match self {
            Self::None => Vec::new(),
            Self::Joint(joint) => vec![joint],
            Self::Separate { documents, .. } => documents.values_mut().collect(),
        }
    }

    /// The platforms for which the registry has a separate document; none for other layouts.
    pub fn separate_platforms(&self) -> impl Iterator<Item = &Platform> {
        let platforms = match self {
            Self::Separate { platforms, .. } => Some(platforms),
            Self::None | Self::Joint(_) => None,
        };
        platforms.into_iter().flatten()
    }

    /// Fails unless separate documents are exactly those of the `packages`. A package without one
    /// would pass for a signed one.
    pub(crate) fn check_covers<'p>(
        &self,
        packages: impl Iterator<Item = &'p Platform>,
    ) -> Result<(), &'static str> {
        let Self::Separate { documents, platforms } = self else { return Ok(()) };

        if platforms.len() > MAX_PLATFORMS {
            return Err("the release has too many platforms");
        }
        if !packages.eq(documents.keys()) || !documents.keys().all(|own| platforms.contains(own)) {
            return Err("the release has a separate SHA256SUMS for only some of its platforms");
        }

        Ok(())
    }
}

pub mod base64_bytes {
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;
    use serde::{Deserialize, Deserializer, Serializer};

    pub fn serialize<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&STANDARD.encode(bytes))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<u8>, D::Error> {
        STANDARD.decode(String::deserialize(from)?).map_err(serde::de::Error::custom)
    }
}
