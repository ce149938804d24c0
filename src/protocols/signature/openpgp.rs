//! Detached OpenPGP signatures of SHA256SUMS documents (facts/providers 3.4 to 3.8).
//!
//! The `pgp` crate does the cryptography. It accepts MD5, future-dated signatures and revoked keys,
//! so this module decides everything beyond the cryptographic check, in the order of
//! facts/providers 3.7.
//!
//! Expiry: an expired *key* is accepted and reported; an expired or future *signature* is refused.
//! `terraform` does the same, except that it accepts an expired signature if the key has expired,
//! too, and allows no clock skew.
//!
//! Attacks and defences:
//! - armored, empty or garbage signatures, other packets: refused;
//! - endless signatures, here or within a key: size and count are capped, and so are the
//!   computations (`WorkLimit`);
//! - a signature that names a listed key but was made by another: fails the cryptographic check;
//! - several signatures, so that a good one hides a bad one: the first one whose issuer is listed
//!   decides;
//! - a signature made for another purpose (a certification) passed off as one of a file: only
//!   binary and text signatures are accepted;
//! - a broken digest, a revoked key, an expired or future signature, an unknown critical notation:
//!   refused;
//! - raw bytes of a hostile packet in an error message: errors contain key ids and numbers, never
//!   the parser's text.

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use pgp::packet::{Packet, PacketParser, Signature, SignatureType, SignatureVersion};
use pgp::types::Tag;

use crate::signature::SigningKey;
use crate::signature::certificate::{InvalidKeyReason, ValidSigningKey};
use crate::signature::error::SignatureError;
use crate::signature::packet::{
    Validity, created_at, find_unknown_critical, is_accepted_digest, issuer_ids, signature_validity,
};
use crate::signature::parse_keys::{Certificate, KeyParseError, parse_certificates};
use crate::signature::work_limit::{MAX_STEPS, WorkLimit};

const MAX_SIGNATURE_SIZE: usize = 1 << 20;
const MAX_SIGNATURES: usize = 64;
/// The limit on the issuers that one signature names, since each is compared with every key. A real
/// signature has one.
const MAX_ISSUERS: usize = 8;
/// How far the signer's clock may be ahead of ours. Some registries sign anew for each request.
const MAX_CLOCK_SKEW: Duration = Duration::from_hours(1);

/// The key that made a valid signature.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Signer {
    /// The id of the primary key, even if a subkey signed: 16 upper-case hex digits.
    pub key_id: String,
    /// The fingerprint of the primary key in upper-case hex digits. Catalogs and key lists identify
    /// keys by it, since ids can be forged.
    pub fingerprint: String,
    /// Set if the key is outside its validity period, which is accepted and reported.
    pub expired: Option<KeyExpiry>,
    /// When the document was signed, according to the signature. The signer can write any date.
    pub signed_at: SystemTime,
    /// When the key expires, if ever. Used later to check a cached verification.
    pub expires_at: Option<SystemTime>,
}

/// How a signing key is outside its validity period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyExpiry {
    /// When the key expired.
    Expired(SystemTime),
    /// The key's creation date, which is in the future.
    NotYetValid(SystemTime),
}

/// Verifies a binary detached signature of a document with the keys that a registry lists.
///
/// Keys are tried in order. Unsupported keys and keys that made none of the signatures are skipped.
/// A damaged key is an error once it is reached. A signer with an expired key is returned only if
/// no later key verifies the signature without being expired.
///
/// Fails if the signature is malformed or not valid at `now`, no usable key verifies it, a damaged
/// key is reached, or the work limit is exceeded.
pub fn verify_detached(
    document: &[u8],
    signature: &[u8],
    keys: &[SigningKey],
    now: SystemTime,
) -> Result<Signer, SignatureError> {
    let signatures = Signatures::parse(signature)?;
    let mut search = SignerSearch::default();
    let mut expired_signer = None;

    for (index, key) in keys.iter().enumerate() {
        let outcome = parse_certificates(&key.ascii_armor, &search.work_limit)
            .map_err(|source| SignatureError::UnreadableKey {
                position: index + 1,
                count: keys.len(),
                source,
            })
            .and_then(|certificates| search.verify(document, &signatures, &certificates, now));
        if search.work_limit.is_exhausted() {
            return Err(SignatureError::WorkLimitExceeded { limit: MAX_STEPS });
        }

        match outcome {
            Ok(Some(signer)) if signer.expired.is_none() => return Ok(signer),
            Ok(Some(signer)) => expired_signer = expired_signer.or(Some(signer)),
            Ok(None) => {}
            Err(
                error @ SignatureError::UnreadableKey { source: KeyParseError::Unsupported, .. },
            ) => {
                search.unsupported.get_or_insert(error);
            }
            Err(error) => return expired_signer.ok_or(error),
        }
    }

    expired_signer.ok_or_else(|| search.into_error(&signatures))
}

/// The fingerprints of the revoked primary keys among `keys`, in upper-case hex digits.
pub fn revoked_keys(keys: &[SigningKey]) -> BTreeSet<String> {
    let now = SystemTime::now();
    let work_limit = WorkLimit::default();
    keys.iter()
        .flat_map(|key| parse_certificates(&key.ascii_armor, &work_limit).unwrap_or_default())
        .filter(|certificate| certificate.is_revoked(now, &work_limit))
        .map(|certificate| certificate.fingerprint())
        .collect()
}

/// Whether the armor of `key` holds more than one key.
pub fn has_several_keys(key: &SigningKey) -> bool {
    parse_certificates(&key.ascii_armor, &WorkLimit::default()).is_ok_and(|keys| keys.len() > 1)
}

/// The signature packets up to the first other packet.
struct Signatures {
    packets: Vec<Signature>,
    /// Whether other data follows. It is harmless after a signature that counts, since `terraform`
    /// and `tofu` stop reading there.
    has_trailing_data: bool,
}

impl Signatures {
    fn parse(bytes: &[u8]) -> Result<Self, SignatureError> {
        if bytes.is_empty() {
            return Err(SignatureError::Empty);
        }
        if bytes.trim_ascii_start().starts_with(b"-----BEGIN") {
            return Err(SignatureError::Armored);
        }

        let too_large =
            SignatureError::TooLarge { limit: MAX_SIGNATURE_SIZE, packets: MAX_SIGNATURES };
        if bytes.len() > MAX_SIGNATURE_SIZE {
            return Err(too_large);
        }

        let mut packets = Vec::new();
        let mut parser = PacketParser::new(bytes);
        while let Some(body) = parser.next_ref() {
            // Parse only signature packets, because parsing a hostile key packet can take minutes.
            let body = body.ok().filter(|body| body.packet_header().tag() == Tag::Signature);
            match body.and_then(|body| Packet::from_reader(body.packet_header(), body).ok()) {
                Some(Packet::Signature(signature))
                    if packets.len() < MAX_SIGNATURES
                        && signature.issuer_key_id().len()
                            + signature.issuer_fingerprint().len()
                            <= MAX_ISSUERS =>
                {
                    packets.push(signature);
                }
                Some(Packet::Signature(_)) => return Err(too_large),
                Some(_) | None => {
                    return Ok(Self { packets, has_trailing_data: true });
                }
            }
        }

        Ok(Self { packets, has_trailing_data: false })
    }
}

/// The state of the search for the signing key. It records the keys seen and rejected, for the
/// error if none matches.
#[derive(Default)]
struct SignerSearch {
    listed: Vec<String>,
    invalid_keys: Vec<(String, InvalidKeyReason)>,
    /// The error for a key or digest that was skipped as unsupported. It is reported if no other
    /// key matches.
    unsupported: Option<SignatureError>,
    work_limit: WorkLimit,
}

impl SignerSearch {
    /// Verifies with one key ring; `None` if it has none of the issuers.
    fn verify(
        &mut self,
        document: &[u8],
        signatures: &Signatures,
        certificates: &[Certificate],
        now: SystemTime,
    ) -> Result<Option<Signer>, SignatureError> {
        self.listed.extend(certificates.iter().map(Certificate::key_id));

        for signature in &signatures.packets {
            if !matches!(signature.version(), SignatureVersion::V4 | SignatureVersion::V6) {
                continue;
            }
            if issuer_ids(signature).is_empty() {
                return Err(SignatureError::NoIssuer);
            }

            let candidates = self.candidates(signature, certificates);
            if !candidates.is_empty() {
                return self.verify_with(&candidates, document, signature, now).map(Some);
            }
        }

        Ok(None)
    }

    /// The keys of a key ring that may have made a signature. Records why other keys with a
    /// matching id were rejected.
    fn candidates<'a>(
        &mut self,
        signature: &Signature,
        certificates: &'a [Certificate],
    ) -> Vec<ValidSigningKey<'a>> {
        let mut candidates = Vec::new();
        for certificate in certificates {
            let components = certificate.find_issuers(signature);
            if components.is_empty() {
                continue;
            }
            if let Some(error) = unsupported_digest_error(signature, certificate) {
                self.unsupported.get_or_insert(error);
                continue;
            }

            let self_signature = certificate.validate_primary_key(&self.work_limit);
            for component in components {
                if let Some(algorithm) = certificate.unsupported_algorithm(component) {
                    let key_id = certificate.key_id();
                    self.unsupported =
                        Some(SignatureError::UnsupportedAlgorithm { key_id, algorithm });
                    continue;
                }

                let signing_key = self_signature.as_ref().map_err(|reason| *reason);
                match signing_key.and_then(|self_signature| {
                    certificate.validate_signing_key(component, self_signature, &self.work_limit)
                }) {
                    Ok(signing_key) => candidates.push(signing_key),
                    Err(reason) => self.invalid_keys.push((certificate.key_id(), reason)),
                }
            }
        }

        candidates
    }

    fn verify_with(
        &self,
        candidates: &[ValidSigningKey<'_>],
        document: &[u8],
        signature: &Signature,
        now: SystemTime,
    ) -> Result<Signer, SignatureError> {
        let key_id =
            candidates.first().map(|candidate| candidate.certificate.key_id()).unwrap_or_default();
        if !matches!(signature.typ(), Some(SignatureType::Binary | SignatureType::Text)) {
            return Err(SignatureError::WrongSignatureType { key_id });
        }
        if signature.created().is_none() {
            return Err(SignatureError::Malformed);
        }

        match candidates.iter().find(|key| key.verify(signature, document, &self.work_limit)) {
            Some(key) => key.validate(signature, now),
            None => Err(SignatureError::Mismatch { key_id }),
        }
    }

    fn into_error(self, signatures: &Signatures) -> SignatureError {
        if let Some(error) = self.unsupported {
            return error;
        }
        if signatures.has_trailing_data {
            return SignatureError::Malformed;
        }

        let issuers: BTreeSet<_> = signatures.packets.iter().flat_map(issuer_ids).collect();
        SignatureError::UnknownIssuer {
            issuers: Vec::from_iter(issuers),
            listed: self.listed,
            invalid_keys: self.invalid_keys,
        }
    }
}

impl ValidSigningKey<'_> {
    /// Checks a cryptographically valid signature for unknown critical rules, revocation and
    /// expiry, in the order of facts/providers 3.7.
    fn validate(&self, signature: &Signature, now: SystemTime) -> Result<Signer, SignatureError> {
        let key_id = self.certificate.key_id();

        // The signatures that bind the key count too, since a critical rule there may limit its
        // use.
        if let Some(rule) =
            std::iter::once(signature).chain(self.signatures()).find_map(find_unknown_critical)
        {
            return Err(SignatureError::UnknownCriticalRule { key_id, rule });
        }
        if self.is_revoked(now) {
            return Err(SignatureError::Revoked { key_id });
        }

        match signature_validity(signature, now) {
            Validity::Current => {}
            Validity::Expired(at) => return Err(SignatureError::Expired { key_id, at }),
            Validity::NotYetValid(at) if at <= now + MAX_CLOCK_SKEW => {}
            Validity::NotYetValid(at) => return Err(SignatureError::NotYetValid { key_id, at }),
        }

        // An expired key is only reported here. The caller decides whether to accept it, since the
        // tools differ (facts/providers 3.8).
        let expired = match self.key_validity(now) {
            Validity::Current => None,
            Validity::Expired(at) => Some(KeyExpiry::Expired(at)),
            Validity::NotYetValid(at) => Some(KeyExpiry::NotYetValid(at)),
        };

        // A key outside its validity period is already reported as such. For any other key, the
        // signatures that allow it to sign have to be current.
        let mut bindings = self.signatures();
        if expired.is_none()
            && bindings.any(|binding| signature_validity(binding, now) != Validity::Current)
        {
            return Err(SignatureError::BindingNotValid { key_id });
        }

        Ok(Signer {
            key_id,
            signed_at: created_at(signature),
            fingerprint: self.certificate.fingerprint(),
            expired,
            expires_at: self.expires_at(),
        })
    }
}

fn unsupported_digest_error(
    signature: &Signature,
    certificate: &Certificate,
) -> Option<SignatureError> {
    let digest = signature.hash_alg().filter(|digest| !is_accepted_digest(*digest))?;
    Some(SignatureError::UnsupportedDigest {
        key_id: certificate.key_id(),
        digest: digest.to_string(),
    })
}

#[cfg(test)]
mod tests;
