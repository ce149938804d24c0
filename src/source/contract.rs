//! The interface of a source, and what a source states about a package.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use futures_util::future::{BoxFuture, FutureExt};
use jiff::Timestamp;
use url::Url;

use crate::address::{Platform, ProviderAddr, Tool};
use crate::disk::TreeFile;
use crate::document::{
    AvailableVersions, PackageId, Published, RefusedRelease, ReportedPackage, ShasumsError,
    SignerFacts, Verdict, Voucher,
};
use crate::hash::{HashScheme, PackageHash, Sha256Digest};
use crate::package::{Expectation, RegistryExpectation, Reported, seconds_since_1970};
use crate::secret::RedactedUrl;
use crate::source::{ReleasePolicy, ShasumsProof, SourceError};
use crate::version::Version;

/// Lists available packages.
pub trait Source: Send + Sync + fmt::Debug {
    fn available_versions<'a>(
        &'a self,
        addr: &'a ProviderAddr,
    ) -> BoxFuture<'a, Result<Arc<AvailableVersions>, SourceError>>;

    /// Where package `id` is and how to verify it.
    fn package_meta<'a>(
        &'a self,
        id: &'a PackageId,
    ) -> BoxFuture<'a, Result<PackageMeta, SourceError>>;

    /// The same, if the source is a mirror whose files can be read. Others would need a request.
    fn meta_at_hand<'a>(&'a self, _id: &'a PackageId) -> BoxFuture<'a, Option<PackageMeta>> {
        async { None }.boxed()
    }

    /// When a version was released; `None` if that is not known here.
    fn release_date<'a>(
        &'a self,
        _addr: &'a ProviderAddr,
        _version: &'a Version,
    ) -> BoxFuture<'a, Result<Option<Timestamp>, SourceError>> {
        async { Ok(None) }.boxed()
    }

    /// Why this source does not offer a version; `None` if the version is not denied there.
    fn denial<'a>(
        &'a self,
        _addr: &'a ProviderAddr,
        _version: &'a Version,
    ) -> BoxFuture<'a, Result<Option<Box<RefusedRelease>>, SourceError>> {
        async { Ok(None) }.boxed()
    }

    /// Whether this source could have given package `id` this verdict, backed by this `voucher`. If
    /// so, the result of an earlier run may be reused without asking the source again.
    fn could_prove(&self, id: &PackageId, verdict: &Verdict, voucher: &Voucher) -> bool;

    /// Which of the releases may be chosen.
    fn policy(&self) -> &ReleasePolicy {
        static NONE: ReleasePolicy = ReleasePolicy::none();
        &NONE
    }
}

/// Where the bytes of a package are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PackageLocation {
    /// An archive to download.
    Url(Url),
    /// An archive in a mirror whose files can be read.
    Archive(TreeFile),
    /// A directory with the unpacked files.
    Directory(PathBuf),
}

impl fmt::Display for PackageLocation {
    /// Formats the location for messages and records, with secrets masked.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Url(url) => RedactedUrl::of(url).fmt(f),
            Self::Archive(file) => file.place().display().fmt(f),
            Self::Directory(path) => path.display().fmt(f),
        }
    }
}

/// Who put packages into a source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Owner {
    /// Someone the user chose to trust.
    Chosen,
    /// The authors of the repository in which the command runs (`terraform.d/plugins`). Their
    /// packages are never cached, because the cache also serves other repositories.
    Repository,
}

/// What is known about a package before it is downloaded.
#[derive(Debug, Clone)]
pub struct PackageMeta {
    pub id: PackageId,
    pub location: PackageLocation,
    /// The plugin protocol versions in the source's spelling; empty if not reported.
    pub protocols: Vec<String>,
    /// The archive's size in bytes, if the source reports it.
    pub size: Option<u64>,
    pub proof: Proof,
    /// Who put the package there.
    pub owner: Owner,
}

/// What the bytes of a package are checked against.
#[derive(Debug, Clone)]
pub enum Proof {
    /// The answer of an origin registry and its SHA256SUMS document.
    Registry {
        /// The registry's name for the archive.
        filename: String,
        /// The digest that the document lists for the package.
        listed: Box<Result<Sha256Digest, ShasumsError>>,
        /// The digest in the registry's answer.
        announced: Sha256Digest,
        /// The document and its signature.
        shasums: Arc<ShasumsProof>,
        /// OpenTofu's hashes and sizes for all platforms; empty if not reported.
        packages: BTreeMap<Platform, ReportedPackage>,
    },
    /// The hashes of a network mirror, possibly none.
    Mirror {
        /// One of them must match.
        hashes: Vec<PackageHash>,
        /// The digest that the mirror lists for exactly this package, if any.
        digest: Option<Sha256Digest>,
        /// What a match implies for the other hashes.
        trust: HashTrust,
    },
    /// The digest that a filesystem mirror's records prove, as a `zh:` hash.
    Kept([PackageHash; 1]),
    /// The source states nothing about the bytes.
    Nothing,
}

/// What one matching hash implies for a mirror's other hashes of the same version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HashTrust {
    /// Nothing.
    Matching,
    /// They may be locked, too, for providers of OpenTofu's own registry (`trust_all_hashes`).
    All,
}

impl PackageMeta {
    /// The digest that the source announces, if any.
    pub fn announced(&self) -> Option<Sha256Digest> {
        match &self.proof {
            Proof::Registry { announced, .. } => Some(*announced),
            Proof::Mirror { digest, .. } => *digest,
            Proof::Kept(hash) => only_digest(hash),
            Proof::Nothing => None,
        }
    }

    /// The SHA256SUMS document, if the source has one.
    pub fn shasums(&self) -> Option<&ShasumsProof> {
        match &self.proof {
            Proof::Registry { shasums, .. } => Some(shasums),
            Proof::Mirror { .. } | Proof::Kept(_) | Proof::Nothing => None,
        }
    }

    /// When the registry's document that lists the package was signed. One that does not list it says
    /// nothing of it, so its date does not count.
    pub fn signed_at(&self) -> Option<Timestamp> {
        let (PackageLocation::Url(_), Proof::Registry { listed, shasums, .. }) =
            (&self.location, &self.proof)
        else {
            return None;
        };
        let signer = shasums.sealed.signer().filter(|_| listed.is_ok())?;
        // OpenPGP's dates end in 2106.
        Timestamp::try_from(signer.signed).ok()
    }

    /// The hashes that the source publishes with the package. The hashes in a SHA256SUMS document
    /// count if it is signed. If some package lines in it are unreadable, it vouches only for this
    /// package.
    pub fn published(&self) -> Published {
        match &self.proof {
            Proof::Registry { announced, shasums, packages, .. } => {
                self.published_by_registry(PackageHash::zh(*announced), shasums, packages)
            }
            Proof::Mirror { hashes, trust, .. } => {
                let is_trusted = *trust == HashTrust::All && self.is_of_tofu();
                let all = hashes.iter().filter(|_| is_trusted);
                Published {
                    listed: hashes.clone(),
                    vouched: all.cloned().collect(),
                    ..Published::default()
                }
            }
            // `terraform` and `tofu` lock no other hashes for packages from a directory.
            Proof::Kept(_) | Proof::Nothing => Published::default(),
        }
    }

    /// The `h1:` that OpenTofu's registry reports for this package. `tofu` locks it without
    /// checking it (facts/providers 3.11).
    pub fn vouched_h1(&self) -> Option<&PackageHash> {
        let Proof::Registry { packages, .. } = &self.proof else {
            return None;
        };
        let reported = packages.get(&self.id.platform).filter(|_| self.is_of_tofu())?;
        let mut hashes = reported.hashes.iter();
        hashes.find(|hash| hash.scheme() == HashScheme::H1)
    }

    fn is_of_tofu(&self) -> bool {
        self.id.addr.hostname().for_comparison() == Tool::Tofu.default_host()
    }

    fn published_by_registry(
        &self,
        own: PackageHash,
        shasums: &ShasumsProof,
        packages: &BTreeMap<Platform, ReportedPackage>,
    ) -> Published {
        let is_of_tofu = self.is_of_tofu();
        let reported = packages.values().flat_map(|package| &package.hashes);
        let reported = reported.filter(|_| is_of_tofu).cloned();
        let document = shasums.shasums.package_hashes();
        let Some(key) = shasums.sealed.signer() else {
            // Only OpenTofu's own registry may omit the signature. Its answer is then trusted as it
            // is.
            return Published {
                voucher: Voucher::Registry,
                signed: Vec::new(),
                listed: vec![own],
                vouched: reported.chain(document.unwrap_or_default()).collect(),
            };
        };
        Published {
            voucher: Voucher::Key(SignerFacts {
                fingerprint: key.fingerprint.clone(),
                expires: key.expires.map(seconds_since_1970),
            }),
            signed: document.unwrap_or_else(|| vec![own.clone()]),
            listed: vec![own],
            vouched: reported.collect(),
        }
    }

    /// What [`crate::package::authenticate`] checks the bytes against.
    pub fn expectation(&self) -> Expectation<'_> {
        let (listed, announced, shasums, packages) = match &self.proof {
            Proof::Registry { listed, announced, shasums, packages, .. } => {
                (listed, announced, shasums, packages)
            }
            Proof::Mirror { hashes, .. } => return Expectation::Mirror(hashes),
            Proof::Kept(hash) => return Expectation::Mirror(hash),
            Proof::Nothing => return Expectation::Nothing,
        };
        Expectation::Registry(RegistryExpectation {
            shasums: &shasums.sealed,
            listed,
            announced: *announced,
            reported: match packages.get(&self.id.platform) {
                Some(package) => Reported::Package { hashes: &package.hashes, size: package.size },
                None if packages.is_empty() => Reported::Nothing,
                None => Reported::OtherPlatforms,
            },
        })
    }
}

/// The digest of the only `zh:` hash in `hashes`.
pub(super) fn only_digest(hashes: &[PackageHash]) -> Option<Sha256Digest> {
    let mut digests = hashes.iter().filter_map(|hash| {
        let digest = hash.as_str().strip_prefix("zh:")?;
        digest.parse().ok()
    });
    let first = digests.next()?;
    digests.all(|other| other == first).then_some(first)
}
