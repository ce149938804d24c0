//! Package metadata: where a source has a package, and the checksums to verify it against.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;
use url::Url;

use provender_foundation::address::{PackageId, Platform, Tool};
use provender_foundation::diagnostic::{Diagnostic, UserDisplay};
use provender_foundation::fs::TempFile;
use provender_foundation::hash::{HashScheme, PackageHash, Sha256Digest};
use provender_foundation::secret::RedactedUrl;
use provender_protocols::http::UrlRenewal;
use provender_protocols::registry::ReportedPackage;
use provender_protocols::signature::{Shasums, ShasumsError, SigningKey, VerifiedChecksums};

use crate::provider::verify::{
    ChecksumFiles, PackageExpectation, PublishedHashes, RegistryExpectation, ReportedEntry,
    SignerIdentity, TrustSource, unix_seconds,
};

/// Where the bytes of a package are.
#[derive(Debug, Clone)]
pub enum PackageLocation {
    /// An archive to download.
    Url(DownloadUrl),
    /// An archive on this machine's disk.
    Archive(PathBuf),
    /// An archive in a mirror or an OCI registry, which is read through [`StoredArchive`].
    Stored(Arc<dyn StoredArchive>),
    /// A directory with the unpacked files.
    Directory(PathBuf),
}

/// The URL of an archive. It may expire before the download starts or ends.
#[derive(Debug, Clone)]
pub struct DownloadUrl {
    pub(crate) url: Url,
    /// Gets a new URL once `url` has expired. The archive still has to match the checksums that
    /// came with `url`.
    pub(crate) renewal: Arc<dyn UrlRenewal>,
}

/// An archive in a mirror or an OCI registry. `Display` gives its location, without secrets.
#[async_trait]
pub trait StoredArchive: fmt::Debug + fmt::Display + Send + Sync {
    /// Writes the archive to the empty `file`. Returns the digest and the size of what was written.
    ///
    /// Fails if the archive cannot be fetched intact, or `file` cannot be written.
    async fn copy_to(&self, file: &TempFile) -> Result<(Sha256Digest, u64), Diagnostic>;
}

impl fmt::Display for PackageLocation {
    /// Formats the location for messages and records, with secrets masked.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Url(download) => RedactedUrl::new(&download.url).fmt(f),
            Self::Stored(archive) => fmt::Display::fmt(archive, f),
            Self::Archive(path) | Self::Directory(path) => path.user_display().fmt(f),
        }
    }
}

/// Whether the packages of a source may enter the package cache, which depends on who controls it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SourceTrust {
    /// The source is a registry or a mirror that the user has chosen.
    Trusted,
    /// The source is a directory in the checkout, such as `terraform.d/plugins`. Its packages are
    /// never cached, because the cache also serves other repositories.
    Checkout,
}

/// Who has supplied a package and its published hashes in this run. That decides what the package
/// may add to a lock entry (promise 3).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Supplier {
    /// The provider's registry, or the server that a `host` block puts in its place.
    Registry,
    /// Any kind of mirror, even if it has signed checksums: the key comes from the mirror, too.
    Mirror,
    /// A filesystem mirror in the checkout, which a pull request can change.
    Checkout,
    /// A cache. The source was not asked, and the published hashes may be those of another source.
    Cache,
}

/// The location and the expected checksums of a package.
#[derive(Debug, Clone)]
pub struct PackageMeta {
    pub id: PackageId,
    /// Where the bytes are downloaded or read from.
    pub location: PackageLocation,
    /// The plugin protocol versions in the source's spelling; empty if not reported.
    pub protocols: Vec<String>,
    /// The archive's size in bytes, if the source reports it.
    pub size: Option<u64>,
    pub checksums: ExpectedChecksums,
    /// Whether the package comes from the checkout, and so must not be cached.
    pub trust: SourceTrust,
}

/// The checksums that a package must match, by the kind of its source.
#[derive(Debug, Clone)]
pub enum ExpectedChecksums {
    /// The response of an origin registry and its SHA256SUMS document.
    Registry {
        /// The registry's name for the archive.
        filename: String,
        /// The digest that the document lists for the package.
        listed: Box<Result<Sha256Digest, ShasumsError>>,
        /// The digest in the registry's response.
        announced: Sha256Digest,
        /// The document and its signature.
        shasums: Arc<ReleaseChecksums>,
        /// OpenTofu's hashes and sizes for all platforms; empty if not reported.
        packages: BTreeMap<Platform, ReportedPackage>,
        /// Whether a package that contradicts `packages` is refused.
        must_match_packages: bool,
    },
    /// The hashes of a network mirror, possibly none.
    Mirror {
        /// The hashes that the mirror lists. If there are any, the package must match one.
        hashes: Vec<PackageHash>,
        /// The digest that the mirror lists for exactly this package, if any.
        digest: Option<Sha256Digest>,
        /// Whether the hashes that do not match this package may be locked, too.
        trust: HashTrust,
        /// The platforms in a network mirror's `VERSION.json`, each with its unverified hashes.
        /// Empty for other mirrors.
        platforms: BTreeMap<Platform, Vec<PackageHash>>,
    },
    /// The verified digest from a mirror's catalog, as a `zh:` hash.
    Recorded([PackageHash; 1]),
    /// The source publishes no checksums.
    Nothing,
}

/// Which of the hashes that a network mirror lists for a version may be written to the lock file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HashTrust {
    /// Only the hashes that match the downloaded package may be locked.
    Matching,
    /// All listed hashes may be locked, for providers of OpenTofu's own registry
    /// (`trust_all_hashes`).
    All,
}

impl PackageMeta {
    /// A package of which a trusted source reports nothing but its location.
    pub fn without_checksums(id: PackageId, location: PackageLocation) -> Self {
        Self {
            id,
            location,
            protocols: Vec::new(),
            size: None,
            checksums: ExpectedChecksums::Nothing,
            trust: SourceTrust::Trusted,
        }
    }

    /// The digest that the source announces, if any.
    pub fn announced_digest(&self) -> Option<Sha256Digest> {
        match &self.checksums {
            ExpectedChecksums::Registry { announced, .. } => Some(*announced),
            ExpectedChecksums::Mirror { digest, .. } => *digest,
            ExpectedChecksums::Recorded(hash) => single_zh_digest(hash),
            ExpectedChecksums::Nothing => None,
        }
    }

    /// The SHA256SUMS document, if the source has one.
    pub fn shasums(&self) -> Option<&ReleaseChecksums> {
        let ExpectedChecksums::Registry { shasums, .. } = &self.checksums else { return None };
        Some(shasums)
    }

    /// When the registry's document that lists the package was signed. `None` if the document is
    /// unsigned or does not list the package, and for a release from `provender publish`, which has
    /// no minimum age.
    pub fn signed_at(&self) -> Option<Timestamp> {
        let (PackageLocation::Url(_), ExpectedChecksums::Registry { listed, shasums, .. }) =
            (&self.location, &self.checksums)
        else {
            return None;
        };
        if shasums.is_own_release || listed.is_err() {
            return None;
        }

        let signer = shasums.verified.signer()?;
        // The conversion cannot overflow, because OpenPGP's dates end in 2106.
        Timestamp::try_from(signer.signed_at).ok()
    }

    /// The hashes that the source publishes with the package. The hashes in a SHA256SUMS document
    /// count if it is signed. If some package lines in it are unreadable, only the hash of this
    /// package counts.
    pub fn published_hashes(&self) -> PublishedHashes {
        match &self.checksums {
            ExpectedChecksums::Registry { announced, shasums, packages, .. } => {
                self.registry_hashes(PackageHash::zh(*announced), shasums, packages)
            }
            ExpectedChecksums::Mirror { hashes, trust, .. } => {
                let is_trusted = *trust == HashTrust::All && self.is_from_opentofu_registry();
                PublishedHashes {
                    listed: hashes.clone(),
                    trusted: if is_trusted { hashes.clone() } else { Vec::new() },
                    ..PublishedHashes::default()
                }
            }
            // `terraform` and `tofu` lock no other hashes for packages from a directory.
            ExpectedChecksums::Recorded(_) | ExpectedChecksums::Nothing => {
                PublishedHashes::default()
            }
        }
    }

    /// The `h1:` that the registry reports for this package. No signature covers it.
    /// `tofu providers mirror` 1.12 takes it from any registry without checking it.
    pub fn reported_h1(&self) -> Option<&PackageHash> {
        let ExpectedChecksums::Registry { packages, .. } = &self.checksums else {
            return None;
        };

        let mut hashes = packages.get(&self.id.platform)?.hashes.iter();
        hashes.find(|hash| hash.scheme() == HashScheme::H1)
    }

    /// The reported `h1:` if `tofu` locks it without checking it. It does so only for its own
    /// registry (facts/providers 3.11). The package of a mirror is always hashed.
    pub fn lockable_h1(&self) -> Option<&PackageHash> {
        if self.is_from_registry() && self.is_from_opentofu_registry() {
            self.reported_h1()
        } else {
            None
        }
    }

    /// Whether this is the response of a registry, and not the copy in a mirror's catalog.
    pub fn is_from_registry(&self) -> bool {
        self.shasums().is_some() && matches!(self.location, PackageLocation::Url(_))
    }

    /// The kind of source that has sent this metadata.
    pub fn supplier(&self) -> Supplier {
        match self.trust {
            SourceTrust::Checkout => Supplier::Checkout,
            SourceTrust::Trusted if self.is_from_registry() => Supplier::Registry,
            SourceTrust::Trusted => Supplier::Mirror,
        }
    }

    fn is_from_opentofu_registry(&self) -> bool {
        self.id.addr.hostname().for_comparison() == Tool::Tofu.default_host()
    }

    fn registry_hashes(
        &self,
        zh: PackageHash,
        shasums: &ReleaseChecksums,
        packages: &BTreeMap<Platform, ReportedPackage>,
    ) -> PublishedHashes {
        let mut trusted: Vec<PackageHash> = Vec::new();
        if self.is_from_opentofu_registry() {
            trusted.extend(packages.values().flat_map(|package| &package.hashes).cloned());
        }
        let document = shasums.parsed.package_hashes();
        let files = self
            .is_from_registry()
            .then(|| Box::new(ChecksumFiles::new(shasums.verified.document(), &shasums.signature)));

        let Some(key) = shasums.verified.signer() else {
            // Only OpenTofu's own registry may omit the signature. Its response is then trusted as
            // it is.
            trusted.extend(document.unwrap_or_default());
            return PublishedHashes {
                trust_source: if self.is_from_registry() {
                    TrustSource::Registry
                } else {
                    TrustSource::MirrorChecksums
                },
                signed: Vec::new(),
                listed: vec![zh],
                trusted,
                files,
            };
        };

        let signer = SignerIdentity {
            fingerprint: key.fingerprint.clone(),
            expires: key.expires_at.map(unix_seconds),
        };
        PublishedHashes {
            trust_source: if self.is_from_registry() {
                TrustSource::Key(signer)
            } else {
                TrustSource::MirrorKey(signer)
            },
            signed: document.unwrap_or_else(|| vec![zh.clone()]),
            listed: vec![zh],
            trusted,
            files,
        }
    }

    /// The checksums in the form that `verify::authenticate` takes.
    pub fn expectation(&self) -> PackageExpectation<'_> {
        let (listed, announced, shasums, packages) = match &self.checksums {
            ExpectedChecksums::Registry { listed, announced, shasums, packages, .. } => {
                (listed, announced, shasums, packages)
            }
            ExpectedChecksums::Mirror { hashes, .. } => return PackageExpectation::Mirror(hashes),
            ExpectedChecksums::Recorded(hash) => return PackageExpectation::Mirror(hash),
            ExpectedChecksums::Nothing => return PackageExpectation::Nothing,
        };

        let is_binding =
            matches!(self.checksums, ExpectedChecksums::Registry { must_match_packages: true, .. });

        PackageExpectation::Registry(RegistryExpectation {
            shasums: &shasums.verified,
            listed,
            announced: *announced,
            reported: match packages.get(&self.id.platform) {
                _ if !is_binding => ReportedEntry::Nothing,
                Some(package) => {
                    ReportedEntry::Package { hashes: &package.hashes, size: package.size }
                }
                None if packages.is_empty() => ReportedEntry::Nothing,
                None => ReportedEntry::OtherPlatforms,
            },
        })
    }
}

/// The digest of the only `zh:` hash in `hashes`.
pub(crate) fn single_zh_digest(hashes: &[PackageHash]) -> Option<Sha256Digest> {
    let mut digests = hashes.iter().filter_map(|hash| {
        let digest = hash.as_str().strip_prefix("zh:")?;
        digest.parse().ok()
    });

    let first = digests.next()?;
    digests.all(|other| other == first).then_some(first)
}

/// A SHA256SUMS document that was checked once for all platforms of a version.
#[derive(Debug, Clone)]
pub struct ReleaseChecksums {
    /// The document with its verified signature.
    pub verified: VerifiedChecksums,
    /// The parsed lines of the document.
    pub parsed: Shasums,
    /// The signature as received.
    pub signature: Vec<u8>,
    /// The keys that the registry lists.
    pub signing_keys: Vec<SigningKey>,
    /// Whether the registry says that the release came from `provender publish`.
    pub is_own_release: bool,
    /// All platforms of the release, if the source knows that each has its own document. Only a
    /// mirror's catalog says so. Nobody has signed this list.
    pub separate_platforms: BTreeSet<Platform>,
}

impl ReleaseChecksums {
    /// Whether the document is signed and lists one file, as those of a publisher who signs each
    /// platform separately. A release for only one platform has such a document, too.
    pub fn may_be_separate(&self) -> bool {
        self.verified.signer().is_some() && self.parsed.has_single_file()
    }
}
