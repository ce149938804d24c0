//! The hashes that a source publishes for a package, and what authenticates them.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::{Deserialize, Serialize};

use provender_foundation::hash::{HashScheme, PackageHash};

/// Hashes that were published with a package, grouped by how far they are trusted once the package
/// is verified (facts/providers 3.11).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublishedHashes {
    pub(crate) trust_source: TrustSource,
    /// The `zh:` hashes of all platforms in a signed document. Empty without a signature.
    pub signed: Vec<PackageHash>,
    /// The hashes that the source lists for the package. OpenTofu locks those that match the
    /// package.
    pub listed: Vec<PackageHash>,
    /// Hashes that OpenTofu locks without comparing them: those that its own registry reports for
    /// all platforms, and those of a mirror with `trust_all_hashes`.
    pub trusted: Vec<PackageHash>,
    /// The publisher's checksums, if a registry has named them. The cache keeps them for an outage of
    /// their host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) files: Option<Box<ChecksumFiles>>,
}

/// A SHA256SUMS document and its signature as they were received, in Base64.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ChecksumFiles {
    document: String,
    signature: String,
}

impl ChecksumFiles {
    pub(crate) fn new(document: &[u8], signature: &[u8]) -> Self {
        Self {
            document: BASE64_STANDARD.encode(document),
            signature: BASE64_STANDARD.encode(signature),
        }
    }

    /// The document and the signature; `None` if one of them is damaged.
    pub(crate) fn decode(&self) -> Option<(Vec<u8>, Vec<u8>)> {
        let document = BASE64_STANDARD.decode(&self.document).ok()?;
        let signature = BASE64_STANDARD.decode(&self.signature).ok()?;
        Some((document, signature))
    }
}

/// What authenticates a package, from weakest to strongest.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TrustSource {
    /// Only a mirror has supplied the package. A project that uses the registry does not reuse this
    /// result.
    #[default]
    Mirror,
    /// The unsigned checksums in a mirror's catalog. They are trusted no more than
    /// [`Self::Mirror`].
    MirrorChecksums,
    /// A signing key from a mirror's catalog. Only projects that use a mirror reuse this result.
    MirrorKey(SignerIdentity),
    /// The provider's registry, which lists no signing keys.
    Registry,
    /// The key that signed the registry's SHA256SUMS.
    Key(SignerIdentity),
}

/// Identifies a signing key, so that revocation and expiry can be checked later.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignerIdentity {
    /// The fingerprint of the primary key, in upper-case hex digits.
    pub(crate) fingerprint: String,
    /// When the key expires, in seconds since 1970, if it does.
    pub(crate) expires: Option<u64>,
}

impl TrustSource {
    pub(super) fn strength(&self) -> u8 {
        match self {
            Self::Mirror | Self::MirrorChecksums => 0,
            Self::MirrorKey(_) => 1,
            Self::Registry => 2,
            Self::Key(_) => 3,
        }
    }
}

impl PublishedHashes {
    /// The `zh:` hashes in the publisher's checksums, also if its registry may omit the signature.
    /// Empty if the source has no such document.
    pub fn checksums(&self) -> BTreeSet<&PackageHash> {
        let is_unsigned =
            matches!(self.trust_source, TrustSource::Registry | TrustSource::MirrorChecksums);
        let hashes = if is_unsigned { &self.trusted } else { &self.signed };
        hashes.iter().filter(|hash| hash.scheme() == HashScheme::Zh).collect()
    }

    /// Whether a registry has published these hashes, and not a mirror.
    pub fn is_from_registry(&self) -> bool {
        matches!(self.trust_source, TrustSource::Registry | TrustSource::Key(_))
    }

    /// Only the checksums that a registry's key has signed. In a cache's record, they show a
    /// replaced release without a request.
    #[must_use]
    pub fn signed_by_registry(&self) -> Self {
        let TrustSource::Key(_) = self.trust_source else { return Self::default() };
        Self { listed: Vec::new(), trusted: Vec::new(), ..self.clone() }
    }
}
