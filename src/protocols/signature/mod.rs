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
mod expired_key_policy;
mod known_signers;
mod known_signers_file;
mod lenient_key;
mod openpgp;
mod packet;
mod parse_keys;
mod shasums;
mod verdict;
mod verified_checksums;
mod work_limit;

pub use certificate::InvalidKeyReason;
pub use error::SignatureError;
pub use expired_key_policy::ExpiredKeyPolicy;
pub use known_signers::KnownSigners;
pub use known_signers_file::{KnownSignersFile, SignerFiles};
pub use openpgp::{KeyExpiry, Signer, has_several_keys, revoked_keys, verify_detached};
pub use parse_keys::{KeyParseError, key_user_id};
pub use shasums::{FilenamePolicy, Shasums, ShasumsError};
pub use verdict::{SigningKey, Verdict};
pub use verified_checksums::{GpgEnforcement, RevokedKeys, SigningPolicy, VerifiedChecksums};
