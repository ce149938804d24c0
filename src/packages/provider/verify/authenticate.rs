//! The check that turns a fetched package into a verified one (facts/providers 3.1, 2.12, 8.7).
//!
//! The signature of the SHA256SUMS document is not checked here. The document is the same for all
//! platforms of a version, so it is verified once, into a [`VerifiedChecksums`], before anything is
//! downloaded. `terraform` and `tofu` verify it last, so the only difference is which error appears
//! first. The other checks keep their order.
//!
//! Threats and mitigations:
//! - bytes changed in transit or on disk during the download: the digest computed while downloading
//!   is compared, not the file's name or size;
//! - a package of another version, platform or product passed off as this one, with its own signed
//!   document: the file name from the registry selects the line of the document, so it must name
//!   exactly this package
//!   ([`Shasums::digest_for`](provender_protocols::signature::Shasums::digest_for)); the listed,
//!   the announced and the actual digest must be equal;
//! - a document that does not list the package, so that nothing binds the package to the signature:
//!   refused;
//! - a mirror that lists only hashes of unknown schemes, to look checked: refused.

use std::sync::OnceLock;

use provender_foundation::archive::ArchiveError;
use provender_foundation::diagnostic::{Classification, Classify, ErrorKind};
use provender_foundation::hash::{HashScheme, PackageHash, Sha256Digest};
use provender_protocols::signature::{ShasumsError, Verdict, VerifiedChecksums};

use crate::provider::verify::verified::{UnverifiedPackage, VerifiedPackage, get_or_compute_h1};

/// The checksums that a package must match, by the kind of its source.
#[derive(Debug, Clone, Copy)]
pub enum PackageExpectation<'a> {
    /// The digests in a registry's package metadata and in SHA256SUMS.
    Registry(RegistryExpectation<'a>),
    /// The hashes that a network mirror lists, possibly none.
    Mirror(&'a [PackageHash]),
    /// For filesystem mirrors, which publish no checksums.
    Nothing,
}

/// A registry's checksums for one package. All of them must agree with the archive.
#[derive(Debug, Clone, Copy)]
pub struct RegistryExpectation<'a> {
    /// The SHA256SUMS document with its signature verified.
    pub shasums: &'a VerifiedChecksums,
    /// The digest that the document lists for the package.
    pub listed: &'a Result<Sha256Digest, ShasumsError>,
    /// The `shasum` from the metadata.
    pub announced: Sha256Digest,
    /// The hashes and size that an OpenTofu registry adds (facts/providers 2.12).
    pub reported: ReportedEntry<'a>,
}

/// What `packages`, OpenTofu's addition to the registry metadata (facts/providers 2.12), states
/// about one platform.
#[derive(Debug, Clone, Copy)]
pub enum ReportedEntry<'a> {
    /// `packages` is missing or empty.
    Nothing,
    /// `packages` lacks this platform.
    OtherPlatforms,
    /// `packages` has an entry for this platform.
    Package {
        /// The reported hashes, of any scheme. The publisher's signature does not cover them.
        hashes: &'a [PackageHash],
        /// The reported size in bytes. It is not validated yet, and may be negative.
        size: i64,
    },
}

/// A package does not match the checksums of its source, or these contradict each other.
#[derive(Debug, thiserror::Error)]
pub enum AuthenticationError {
    #[error("`packages` in the registry's response lacks this platform")]
    PlatformNotReported,
    #[error("the registry reports a size of {0} bytes")]
    ReportedSize(i64),
    #[error("the archive has {got} bytes, but the registry reports {expected}")]
    Size { got: u64, expected: u64 },
    #[error("`packages` in the registry's response has no `zh:` hash for this platform")]
    NoReportedHash,
    /// A `zh:` hash in `packages` contradicts `shasum`.
    #[error(
        "the registry contradicts itself: `packages` has `{reported}`, `shasum` is `{announced}`"
    )]
    ReportedHash {
        reported: PackageHash,
        /// The hash made from `shasum`.
        announced: PackageHash,
    },
    #[error(transparent)]
    NotListed(#[from] ShasumsError),
    #[error("the SHA256SUMS document lists `{listed}`, but the registry reports `{announced}`")]
    ChecksumsDisagree { listed: Sha256Digest, announced: Sha256Digest },
    #[error("the archive has SHA-256 `{got}`, expected `{expected}`")]
    Digest { got: Sha256Digest, expected: Sha256Digest },
    #[error("the mirror lists only hashes of unknown schemes: {}", format_hashes(.0))]
    NoKnownScheme(Vec<PackageHash>),
    #[error(
        "the archive has {}, but the mirror lists {}",
        format_hashes(got),
        format_hashes(expected)
    )]
    NoMatchingHash { got: Vec<PackageHash>, expected: Vec<PackageHash> },
    #[error("the archive cannot be hashed")]
    Archive(#[source] ArchiveError),
}

impl Classify for AuthenticationError {
    fn classify(&self) -> Classification {
        match self {
            Self::Archive(error) => error.classify(),
            Self::NotListed(error) => error.classify(),
            Self::Size { .. } | Self::Digest { .. } | Self::NoMatchingHash { .. } => {
                ErrorKind::Verification.hint(
                    "a proxy or artifact store may have changed the package; if the error persists, report it to the operator of the source",
                )
            }
            Self::PlatformNotReported
            | Self::ReportedSize(_)
            | Self::NoReportedHash
            | Self::ReportedHash { .. }
            | Self::ChecksumsDisagree { .. }
            | Self::NoKnownScheme(_) => ErrorKind::Verification
                .hint("the source contradicts itself; report this to its operator"),
        }
    }
}

/// Checks a package against all checksums and sizes from its source. Blocks if an `h1:` hash has to
/// be computed.
///
/// Fails if a digest, hash or size differs from `expectation`, the source's documents omit the
/// package or contradict each other, or the archive cannot be hashed.
pub fn authenticate(
    package: UnverifiedPackage,
    expectation: PackageExpectation<'_>,
) -> Result<VerifiedPackage, AuthenticationError> {
    authenticate_with_h1(package, expectation, OnceLock::new())
}

/// Like [`authenticate`], for an archive whose `h1:` may already be known.
pub(crate) fn authenticate_with_h1(
    package: UnverifiedPackage,
    expectation: PackageExpectation<'_>,
    h1_zip: OnceLock<PackageHash>,
) -> Result<VerifiedPackage, AuthenticationError> {
    let outcome = match expectation {
        PackageExpectation::Registry(registry) => check_registry(&package, &registry),
        PackageExpectation::Mirror(hashes) => check_mirror(&package, hashes, &h1_zip),
        PackageExpectation::Nothing => Ok(Verdict::Unauthenticated),
    };
    outcome.map(|verdict| VerifiedPackage::new(package, verdict, h1_zip))
}

impl RegistryExpectation<'_> {
    /// Checks that the registry's metadata is consistent, and returns the verdict for an archive
    /// that matches it. Does not need the archive.
    pub fn verdict(&self) -> Result<Verdict, AuthenticationError> {
        let announced = self.announced;
        self.reported_size()?;
        check_reported(self.reported, announced)?;

        let listed = self.listed.clone()?;
        if listed != announced {
            return Err(AuthenticationError::ChecksumsDisagree { listed, announced });
        }

        Ok(self.shasums.verdict())
    }

    fn reported_size(&self) -> Result<Option<u64>, AuthenticationError> {
        let size = match self.reported {
            ReportedEntry::Nothing => return Ok(None),
            ReportedEntry::OtherPlatforms => return Err(AuthenticationError::PlatformNotReported),
            ReportedEntry::Package { size, .. } => size,
        };

        let positive = u64::try_from(size).ok().filter(|size| *size > 0);
        positive.map(Some).ok_or(AuthenticationError::ReportedSize(size))
    }
}

fn check_registry(
    package: &UnverifiedPackage,
    registry: &RegistryExpectation<'_>,
) -> Result<Verdict, AuthenticationError> {
    let verdict = registry.verdict()?;

    if let Some(expected) = registry.reported_size()?
        && package.size != expected
    {
        return Err(AuthenticationError::Size { got: package.size, expected });
    }
    if package.digest != registry.announced {
        return Err(AuthenticationError::Digest {
            got: package.digest,
            expected: registry.announced,
        });
    }

    Ok(verdict)
}

/// Checks `packages` (facts/providers 2.12). Like `tofu`, this does not compare a reported `h1:`.
fn check_reported(
    reported: ReportedEntry<'_>,
    announced: Sha256Digest,
) -> Result<(), AuthenticationError> {
    let ReportedEntry::Package { hashes, .. } = reported else {
        return Ok(());
    };

    let announced = PackageHash::zh(announced);
    let mut zh_hashes = hashes.iter().filter(|hash| hash.scheme() == HashScheme::Zh).peekable();
    if zh_hashes.peek().is_none() {
        return Err(AuthenticationError::NoReportedHash);
    }

    match zh_hashes.find(|hash| **hash != announced) {
        Some(reported) => {
            Err(AuthenticationError::ReportedHash { reported: reported.clone(), announced })
        }
        None => Ok(()),
    }
}

/// Checks a package against a mirror's hashes, of which one must match (facts/providers 8.7). The
/// `h1:` is computed only if no `zh:` matches.
fn check_mirror(
    package: &UnverifiedPackage,
    hashes: &[PackageHash],
    h1_zip: &OnceLock<PackageHash>,
) -> Result<Verdict, AuthenticationError> {
    // The tools do not check a package whose mirror lists no hashes (facts/providers 8.7).
    if hashes.is_empty() {
        return Ok(Verdict::Unauthenticated);
    }

    // Hashes that can never match must not pass for a check (facts/providers 4.1).
    let has_scheme = |scheme| hashes.iter().any(|hash| hash.scheme() == scheme);
    if !has_scheme(HashScheme::Zh) && !has_scheme(HashScheme::H1) {
        return Err(AuthenticationError::NoKnownScheme(hashes.to_vec()));
    }

    // The `zh:` hash is already known, whereas `h1:` takes a pass over all files in the archive.
    let mut got = vec![PackageHash::zh(package.digest)];
    if !hashes.contains(&got[0]) && has_scheme(HashScheme::H1) {
        got.push(
            get_or_compute_h1(h1_zip, &package.path).map_err(AuthenticationError::Archive)?.clone(),
        );
    }

    if got.iter().any(|hash| hashes.contains(hash)) {
        return Ok(Verdict::Checksum);
    }
    Err(AuthenticationError::NoMatchingHash { got, expected: hashes.to_vec() })
}

/// Formats hashes for a message. Escapes them, since a mirror's hashes are untrusted text.
fn format_hashes(hashes: &[PackageHash]) -> String {
    let quoted: Vec<String> =
        hashes.iter().map(|hash| format!("`{}`", hash.as_str().escape_debug())).collect();
    quoted.join(", ")
}

#[cfg(test)]
mod tests;
