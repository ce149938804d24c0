//! A version's SHA256SUMS document with its signature and keys.

use std::collections::BTreeSet;

use provender_foundation::address::Platform;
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
