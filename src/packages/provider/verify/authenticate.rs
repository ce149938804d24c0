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

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt};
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

/// The error for an archive that does not match the checksums of its source.
fn mismatch(message: String) -> Diagnostic {
    let hint = "a proxy or artifact store may have changed the package; if the error persists, report it to the operator of the source";
    ErrorKind::Verification.error(message).hint(hint)
}

/// The error for a source whose checksums are incomplete, or contradict each other.
fn contradiction(message: impl Into<String>) -> Diagnostic {
    let hint = "the source contradicts itself; report this to its operator";
    ErrorKind::Verification.error(message).hint(hint)
}

/// Checks a package against all checksums and sizes from its source. Blocks if an `h1:` hash has to
/// be computed.
///
/// Fails if a digest, hash or size differs from `expectation`, the source's documents omit the
/// package or contradict each other, or the archive cannot be hashed.
pub fn authenticate(
    package: UnverifiedPackage,
    expectation: PackageExpectation<'_>,
) -> Result<VerifiedPackage, Diagnostic> {
    authenticate_with_h1(package, expectation, OnceLock::new())
}

/// Like [`authenticate`], for an archive whose `h1:` may already be known.
pub(crate) fn authenticate_with_h1(
    package: UnverifiedPackage,
    expectation: PackageExpectation<'_>,
    h1_zip: OnceLock<PackageHash>,
) -> Result<VerifiedPackage, Diagnostic> {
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
    pub fn verdict(&self) -> Result<Verdict, Diagnostic> {
        let announced = self.announced;
        self.reported_size()?;
        check_reported(self.reported, announced)?;

        let listed = self.listed.clone()?;
        if listed != announced {
            return Err(contradiction(format!(
                "the SHA256SUMS document lists `{listed}`, but the registry reports `{announced}`"
            )));
        }

        Ok(self.shasums.verdict())
    }

    fn reported_size(&self) -> Result<Option<u64>, Diagnostic> {
        let size = match self.reported {
            ReportedEntry::Nothing => return Ok(None),
            ReportedEntry::OtherPlatforms => {
                return Err(contradiction(
                    "`packages` in the registry's response lacks this platform",
                ));
            }
            ReportedEntry::Package { size, .. } => size,
        };

        let positive = u64::try_from(size).ok().filter(|size| *size > 0);
        let invalid = || contradiction(format!("the registry reports a size of {size} bytes"));
        positive.map(Some).ok_or_else(invalid)
    }
}

fn check_registry(
    package: &UnverifiedPackage,
    registry: &RegistryExpectation<'_>,
) -> Result<Verdict, Diagnostic> {
    let verdict = registry.verdict()?;

    let UnverifiedPackage { size, digest, .. } = *package;
    if let Some(expected) = registry.reported_size()?
        && size != expected
    {
        let message = format!("the archive has {size} bytes, but the registry reports {expected}");
        return Err(mismatch(message));
    }

    let expected = registry.announced;
    if digest != expected {
        return Err(mismatch(format!("the archive has SHA-256 `{digest}`, expected `{expected}`")));
    }

    Ok(verdict)
}

/// Checks `packages` (facts/providers 2.12). Like `tofu`, this does not compare a reported `h1:`.
fn check_reported(reported: ReportedEntry<'_>, announced: Sha256Digest) -> Result<(), Diagnostic> {
    let ReportedEntry::Package { hashes, .. } = reported else {
        return Ok(());
    };

    let announced = PackageHash::zh(announced);
    let mut zh_hashes = hashes.iter().filter(|hash| hash.scheme() == HashScheme::Zh).peekable();
    if zh_hashes.peek().is_none() {
        let message = "`packages` in the registry's response has no `zh:` hash for this platform";
        return Err(contradiction(message));
    }

    match zh_hashes.find(|hash| **hash != announced) {
        Some(reported) => Err(contradiction(format!(
            "the registry contradicts itself: `packages` has `{reported}`, `shasum` is `{announced}`"
        ))),
        None => Ok(()),
    }
}

/// Checks a package against a mirror's hashes, of which one must match (facts/providers 8.7). The
/// `h1:` is computed only if no `zh:` matches.
fn check_mirror(
    package: &UnverifiedPackage,
    hashes: &[PackageHash],
    h1_zip: &OnceLock<PackageHash>,
) -> Result<Verdict, Diagnostic> {
    // The tools do not check a package whose mirror lists no hashes (facts/providers 8.7).
    if hashes.is_empty() {
        return Ok(Verdict::Unauthenticated);
    }

    // Hashes that can never match must not pass for a check (facts/providers 4.1).
    let has_scheme = |scheme| hashes.iter().any(|hash| hash.scheme() == scheme);
    if !has_scheme(HashScheme::Zh) && !has_scheme(HashScheme::H1) {
        let listed = format_hashes(hashes);
        let message = format!("the mirror lists only hashes of unknown schemes: {listed}");
        return Err(contradiction(message));
    }

    // The `zh:` hash is already known, whereas `h1:` takes a pass over all files in the archive.
    let mut got = vec![PackageHash::zh(package.digest)];
    if !hashes.contains(&got[0]) && has_scheme(HashScheme::H1) {
        let h1 = get_or_compute_h1(h1_zip, &package.path);
        got.push(h1.context("the archive cannot be hashed")?.clone());
    }

    if got.iter().any(|hash| hashes.contains(hash)) {
        return Ok(Verdict::Checksum);
    }
    let got = format_hashes(&got);
    let listed = format_hashes(hashes);
    Err(mismatch(format!("the archive has {got}, but the mirror lists {listed}")))
}

/// Formats hashes for a message. Escapes them, since a mirror's hashes are untrusted text.
fn format_hashes(hashes: &[PackageHash]) -> String {
    let quoted: Vec<String> =
        hashes.iter().map(|hash| format!("`{}`", hash.as_str().escape_debug())).collect();
    quoted.join(", ")
}

#[cfg(test)]
mod tests;
