//! The errors of signature verification, with their hints.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::time::SystemTime;

use provender_foundation::diagnostic::{Classification, Classify, ErrorKind};

use crate::signature::certificate::InvalidKeyReason;
use crate::signature::parse_keys::KeyParseError;

/// Why the signature of a SHA256SUMS document is refused. Key ids have 16 upper-case hex digits.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SignatureError {
    #[error("the signature is empty")]
    Empty,
    #[error("the signature is armored text instead of a binary detached signature")]
    Armored,
    #[error("the signature is not a binary detached OpenPGP signature")]
    Malformed,
    #[error("the signature exceeds {limit} bytes or {packets} packets, or names too many keys")]
    TooLarge { limit: usize, packets: usize },
    /// The keys have more signatures than any real publisher's.
    #[error("the signing keys listed by the registry need more than {limit} verification steps")]
    WorkLimitExceeded { limit: usize },
    #[error("the signature does not name the key that made it")]
    NoIssuer,
    #[error("cannot read signing key {position} of {count} listed by the registry")]
    UnreadableKey {
        /// The position of the key in the registry's list, counted from 1.
        position: usize,
        count: usize,
        source: KeyParseError,
    },
    /// None of the listed keys made any of the signatures.
    #[error("{}", unknown_issuer_message(issuers, listed, invalid_keys))]
    UnknownIssuer {
        /// The keys that the signatures name.
        issuers: Vec<String>,
        /// The primary keys that the registry lists.
        listed: Vec<String>,
        /// The listed keys that a signature names but that may not sign, each with the reason.
        invalid_keys: Vec<(String, InvalidKeyReason)>,
    },
    #[error("key `{key_id}` uses {algorithm}, which is not supported")]
    UnsupportedAlgorithm { key_id: String, algorithm: String },
    #[error("the signature by key `{key_id}` uses the unsupported digest {digest}")]
    UnsupportedDigest {
        /// The key that the signature names as issuer.
        key_id: String,
        digest: String,
    },
    #[error("the signature by key `{key_id}` was not made for a document")]
    WrongSignatureType {
        /// The key that the signature names as issuer.
        key_id: String,
    },
    /// The document or signature was altered, or the signature is forged.
    #[error("the signature by key `{key_id}` does not match the document")]
    Mismatch { key_id: String },
    #[error("the signature by key `{key_id}` depends on the unknown critical rule `{rule}`")]
    UnknownCriticalRule {
        key_id: String,
        /// The name of the notation, or the number of the subpacket.
        rule: String,
    },
    /// The key, its identity or the signing subkey was revoked.
    #[error("key `{key_id}` is revoked")]
    Revoked { key_id: String },
    /// The signature itself expired, not the key.
    #[error("the signature by key `{key_id}` expired on {}", httpdate::fmt_http_date(*at))]
    Expired { key_id: String, at: SystemTime },
    #[error("the signature by key `{key_id}` has a date in the future: {}", httpdate::fmt_http_date(*at))]
    NotYetValid { key_id: String, at: SystemTime },
    /// The signatures within the key that allow it to sign are expired or future-dated.
    #[error("key `{key_id}` has expired or future-dated binding signatures")]
    BindingNotValid { key_id: String },
}

impl Classify for SignatureError {
    fn classify(&self) -> Classification {
        ErrorKind::Verification.hint(match self {
            Self::UnknownIssuer { invalid_keys, .. } if !invalid_keys.is_empty() => {
                "ask the publisher to repair the key in the registry, then try again"
            }
            Self::UnknownIssuer { .. } => {
                "if the publisher has a new key, ask them to add it to the registry, then try again"
            }
            Self::UnsupportedAlgorithm { .. }
            | Self::UnreadableKey { source: KeyParseError::Unsupported, .. } => {
                "ask the publisher to sign with an RSA, Ed25519 or NIST key; until then, run `terraform providers mirror DIR` and install with `--mirror DIR`"
            }
            Self::NotYetValid { .. } => "check the system clock",
            Self::Revoked { .. } | Self::Expired { .. } | Self::UnsupportedDigest { .. } => {
                "ask the publisher to sign the release again, or choose another version"
            }
            Self::Empty
            | Self::Armored
            | Self::Malformed
            | Self::TooLarge { .. }
            | Self::WorkLimitExceeded { .. }
            | Self::NoIssuer
            | Self::UnreadableKey { .. }
            | Self::WrongSignatureType { .. }
            | Self::Mismatch { .. }
            | Self::UnknownCriticalRule { .. }
            | Self::BindingNotValid { .. } => {
                "do not use this release until its publisher has explained or fixed the problem"
            }
        })
    }
}

/// How many keys a message names.
const MAX_KEYS_SHOWN: usize = 5;

fn unknown_issuer_message(
    issuers: &[String],
    listed: &[String],
    invalid_keys: &[(String, InvalidKeyReason)],
) -> String {
    let mut text = format!("the signature is by {}", format_key_ids(issuers));
    let rest = match listed {
        [] => "the registry lists no key for it".to_owned(),
        [one] => format!("the registry lists only `{one}`"),
        several => format!("the registry lists {}", format_key_ids(several)),
    };

    let reasons: BTreeMap<_, _> = invalid_keys.iter().cloned().collect();
    if !issuers.iter().all(|id| listed.contains(id) && reasons.contains_key(id)) {
        _ = write!(text, ", and {rest}");
    }

    for (id, reason) in reasons.iter().take(MAX_KEYS_SHOWN) {
        _ = write!(text, "; `{id}` {reason}");
    }
    text
}

fn format_key_ids(ids: &[String]) -> String {
    let quoted: Vec<String> = ids.iter().take(MAX_KEYS_SHOWN).map(|id| format!("`{id}`")).collect();
    let more = ids.len() - quoted.len();
    let more = if more > 0 { format!(" and {more} more") } else { String::new() };

    let noun = if let [_] = ids { "key" } else { "keys" };
    format!("{noun} {}{more}", quoted.join(", "))
}
