//! Reads the issuer, validity period, digest and critical subpackets of one signature packet.

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use pgp::crypto::hash::HashAlgorithm;
use pgp::packet::{RevocationCode, Signature, SignatureVersion, SubpacketData};
use pgp::types::{ExpirationDuration, Fingerprint, KeyId};

/// How a point in time relates to a validity period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Validity {
    Current,
    Expired(SystemTime),
    NotYetValid(SystemTime),
}

/// Whether the parser has dropped the contents of a version 4 or 6 signature. The `pgp` crate does
/// that, instead of failing, if the packet has trailing bytes.
pub(crate) fn is_malformed(signature: &Signature) -> bool {
    matches!(signature.version(), SignatureVersion::V4 | SignatureVersion::V6)
        && signature.config().is_none()
}

/// When a signature was made. Signatures without a date were refused earlier.
pub(crate) fn created_at(signature: &Signature) -> SystemTime {
    signature.created().map_or(SystemTime::UNIX_EPOCH, SystemTime::from)
}

/// The validity of a signature. Signatures without a date were refused earlier.
pub(crate) fn signature_validity(signature: &Signature, now: SystemTime) -> Validity {
    validity(created_at(signature), signature.signature_expiration_time(), now)
}

/// The name of the first unknown critical rule in a signature.
///
/// No notation is known here, nor in `terraform` and `tofu`.
pub(crate) fn find_unknown_critical(signature: &Signature) -> Option<String> {
    let mut critical =
        signature.config()?.hashed_subpackets().filter(|subpacket| subpacket.is_critical);
    critical.find_map(|subpacket| {
        if let SubpacketData::Notation(notation) = &subpacket.data {
            return Some(sanitize(&notation.name));
        }

        // The parser knows all other kinds.
        let unknown =
            matches!(subpacket.data, SubpacketData::Experimental(..) | SubpacketData::Other(..));
        unknown.then(|| format!("subpacket {}", subpacket.typ().as_u8(false)))
    })
}

/// Whether signatures with this digest are accepted (facts/providers 3.6).
pub(crate) fn is_accepted_digest(digest: HashAlgorithm) -> bool {
    matches!(
        digest,
        HashAlgorithm::Sha1
            | HashAlgorithm::Sha224
            | HashAlgorithm::Sha256
            | HashAlgorithm::Sha384
            | HashAlgorithm::Sha512
            | HashAlgorithm::Sha3_256
            | HashAlgorithm::Sha3_512
    )
}

/// The ids of the keys that a signature names as its issuer: 16 upper-case hex digits each.
pub(crate) fn issuer_ids(signature: &Signature) -> BTreeSet<String> {
    let by_id = signature.issuer_key_id().into_iter().map(|id| format_key_id(*id));
    let by_fingerprint = signature.issuer_fingerprint().into_iter().filter_map(fingerprint_key_id);

    by_id.chain(by_fingerprint).collect()
}

/// The key id within a fingerprint: the end of a version 4 fingerprint, the start of a version 6
/// one.
fn fingerprint_key_id(fingerprint: &Fingerprint) -> Option<String> {
    let text = format!("{fingerprint:X}");
    let id = match fingerprint {
        Fingerprint::V4(_) => text.get(text.len().checked_sub(16)?..),
        Fingerprint::V6(_) => text.get(..16),
        // Keys of other versions are never read.
        Fingerprint::V2(_) | Fingerprint::V3(_) | Fingerprint::V5(_) | Fingerprint::Unknown(_) => {
            None
        }
    };
    id.map(str::to_owned)
}

pub(crate) fn format_key_id(id: KeyId) -> String {
    format!("{id}").to_ascii_uppercase()
}

/// Makes untrusted text safe for a message.
fn sanitize(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    text.chars()
        .take(100)
        .map(|c| if c.is_control() { char::REPLACEMENT_CHARACTER } else { c })
        .collect()
}

/// Whether a signature may bind something to a key: it has a date and an accepted digest.
pub(crate) fn is_acceptable_binding(signature: &Signature) -> bool {
    signature.created().is_some() && signature.hash_alg().is_some_and(is_accepted_digest)
}

/// Whether a revocation applies: always if the key was compromised, otherwise while the revocation
/// is valid.
pub(crate) fn is_in_force(revocation: &Signature, now: SystemTime) -> bool {
    revocation.revocation_reason_code() == Some(&RevocationCode::KeyCompromised)
        || signature_validity(revocation, now) == Validity::Current
}

/// The end of a validity period; `None` if it is unlimited.
pub(crate) fn expiry_time(
    start: SystemTime,
    lifetime: Option<ExpirationDuration>,
) -> Option<SystemTime> {
    let seconds = lifetime?.as_secs()?;
    Some(start + Duration::from_secs(seconds.into()))
}

pub(crate) fn validity(
    start: SystemTime,
    lifetime: Option<ExpirationDuration>,
    now: SystemTime,
) -> Validity {
    if start > now {
        return Validity::NotYetValid(start);
    }

    match expiry_time(start, lifetime) {
        Some(end) if now > end => Validity::Expired(end),
        Some(_) | None => Validity::Current,
    }
}
