//! A version's SHA256SUMS document with its signature and keys.

use crate::signature::{Shasums, SigningKey, VerifiedChecksums};

/// A SHA256SUMS document that was checked once for all platforms of a version.
#[derive(Debug, Clone)]
pub(crate) struct ReleaseChecksums {
    /// The document with its verified signature.
    pub(crate) verified: VerifiedChecksums,
    /// The parsed lines of the document.
    pub(crate) parsed: Shasums,
    /// The signature as received.
    pub(crate) signature: Vec<u8>,
    /// The keys that the registry lists.
    pub(crate) signing_keys: Vec<SigningKey>,
    /// Whether the registry says that the release came from `provender publish`.
    pub(crate) is_own_release: bool,
}
