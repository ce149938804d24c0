//! The keys that a registry lists for a package, and the result of verifying the package.

use serde::{Deserialize, Serialize};

/// An OpenPGP public key as listed by a registry. Only the armor is used (facts/providers 2.10.7).
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SigningKey {
    /// The ASCII-armored key block, as received.
    pub ascii_armor: String,
}

/// The result of verifying a package.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Verdict {
    /// The SHA256SUMS document is signed.
    Signed {
        /// The id of the primary key, in 16 upper-case hex digits.
        key_id: String,
        /// Whether the key had expired, or was not yet valid, at the time of the check.
        #[serde(default)]
        expired: bool,
    },
    /// Only a checksum from the source matched.
    Checksum,
    /// The package source gave neither a signature nor a checksum to verify the package with.
    Unauthenticated,
}
