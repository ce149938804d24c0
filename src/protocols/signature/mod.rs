//! Verifies the OpenPGP signatures of SHA256SUMS documents (facts/providers 3). Without this check,
//! a download server could replace a provider (promise 3).
//!
//! - `verified_checksums`: [`VerifiedChecksums::verify`], the entry point, and its policies.
//! - `openpgp`: [`verify_detached`] finds the key that made a signature. `parse_keys` reads keys,
//!   and `certificate` decides whether they may sign.
//! - `shasums`: [`Shasums`], the parsed document.
//! - `known_signers`: `KnownSigners`, the keys that `--keys` allows for each provider, and the
//!   revoked keys.
//!
//! A download may be signed by any key that its registry lists. Only mirrors also require a known
//! key; `TrustPolicy` in `mirror` decides that.
//!
//! Specification:
//! <https://www.rfc-editor.org/rfc/rfc9580>

mod certificate;
mod error;
mod known_signers;
mod lenient_key;
mod openpgp;
mod packet;
mod parse_keys;
mod shasums;
mod verified_checksums;
mod work_limit;

use serde::{Deserialize, Serialize};

use provender_foundation::address::Tool;

pub use certificate::InvalidKeyReason;
pub use error::SignatureError;
pub use known_signers::{KnownSigners, KnownSignersFile, SignerFiles};
pub use openpgp::{KeyExpiry, Signer, has_several_keys, revoked_keys, verify_detached};
pub use parse_keys::{KeyParseError, key_user_id};
pub use shasums::{FilenamePolicy, Shasums, ShasumsError};
pub use verified_checksums::{GpgEnforcement, RevokedKeys, SigningPolicy, VerifiedChecksums};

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

/// How to treat packages signed by a key that has expired.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ExpiredKeyPolicy {
    /// Accept the package without a warning, as `terraform` does.
    #[default]
    Accept,
    /// Accept the package with a warning, as `tofu` does.
    Warn,
    /// Refuse the package, as `tofu` does with `OPENTOFU_ENFORCE_GPG_EXPIRATION`.
    Reject,
}

impl ExpiredKeyPolicy {
    /// The policy of `tool` (facts/providers 3.8). `is_enforced` is the value of
    /// `OPENTOFU_ENFORCE_GPG_EXPIRATION`.
    pub fn for_tool(tool: Tool, is_enforced: bool) -> Self {
        match tool {
            Tool::Terraform => Self::Accept,
            Tool::Tofu if is_enforced => Self::Reject,
            Tool::Tofu => Self::Warn,
        }
    }
}
