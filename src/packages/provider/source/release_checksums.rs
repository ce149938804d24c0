//! A version's SHA256SUMS document with its signature and keys.

use provender_protocols::signature::{Shasums, SigningKey, VerifiedChecksums};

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
}
