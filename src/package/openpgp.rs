//! Detached OpenPGP signatures of SHA256SUMS documents (facts/providers 3.4 to 3.8).
//!
//! The `pgp` crate does the cryptography. It accepts MD5, future-dated signatures and revoked keys,
//! so this module decides everything beyond the cryptographic check, in the order of facts 3.7.
//!
//! Expiry: an expired *key* is accepted and reported; an expired or future *signature* is refused.
//! `terraform` does the same, except that it accepts an expired signature if the key has expired,
//! too.
//!
//! Attacks and answers:
//! - armored, empty or garbage signatures, other packets: refused;
//! - endless signatures, here or within a key: size and count are capped, and so are the
//!   computations (`effort`);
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
use std::rc::Rc;
use std::time::SystemTime;

use pgp::packet::{Packet, PacketParser, Signature, SignatureType, SignatureVersion};
use pgp::types::Tag;

use crate::document::SigningKey;

use super::certificate::{Component, Standing, Unfit};
use super::effort::{Effort, MOST};
use super::keyring::{Certificate, KeyTextError, read_keyring};
use super::signature_error::SignatureError;
use super::signature_facts::{
    Validity, created, is_accepted_digest, issuer_ids, signature_validity, unknown_critical,
};

const MAX_SIGNATURE: usize = 1 << 20;
const MAX_SIGNATURES: usize = 64;
/// A signature has one issuer. Each one that it names is compared with every key.
const MAX_ISSUERS: usize = 8;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Signer {
    /// The id of the primary key, even if a subkey signed: 16 upper-case hex digits.
    pub key_id: String,
    /// The fingerprint of the primary key in upper-case hex digits. Records identify keys by it,
    /// since ids can be forged.
    pub fingerprint: String,
    /// Set if the key is outside its validity period, which is accepted and reported.
    pub expired: Option<Expired>,
    /// When the document was signed, according to the signature. The signer can write any date.
    pub signed: SystemTime,
    /// When the key expires, if ever. Used later to judge remembered proofs.
    pub expires: Option<SystemTime>,
}

/// How a signing key is outside its validity period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Expired {
    /// When the key expired.
    Ended(SystemTime),
    /// The key's creation date, which is in the future.
    NotYetValid(SystemTime),
}

/// Verifies a binary detached signature of a document with the keys that a registry lists.
///
/// Keys are tried in order. Unsupported keys and keys that made none of the signatures are skipped.
/// A damaged key is an error once it is reached. A signer with an expired key is returned only if no later key does
/// better.
pub fn verify_detached(
    document: &[u8],
    signature: &[u8],
    keys: &[SigningKey],
    now: SystemTime,
) -> Result<Signer, SignatureError> {
    let signatures = Signatures::read(signature)?;
    let mut search = Search::default();
    let mut second_best = None;
    for (index, key) in keys.iter().enumerate() {
        let outcome = read_keyring(&key.ascii_armor, &search.effort)
            .map_err(|source| SignatureError::UnreadableKey {
                position: index + 1,
                count: keys.len(),
                source,
            })
            .and_then(|ring| search.verify(document, &signatures, &ring, now));
        if search.effort.is_exhausted() {
            return Err(SignatureError::TooMuchWork { limit: MOST });
        }
        match outcome {
            Ok(Some(signer)) if signer.expired.is_none() => return Ok(signer),
            Ok(Some(signer)) => second_best = second_best.or(Some(signer)),
            Ok(None) => {}
            Err(
                error @ SignatureError::UnreadableKey { source: KeyTextError::Unsupported, .. },
            ) => {
                search.unsupported.get_or_insert(error);
            }
            Err(error) => return second_best.ok_or(error),
        }
    }
    second_best.ok_or_else(|| search.failure(&signatures))
}

/// The fingerprints of all readable primary keys among `keys`, in upper-case hex digits.
pub fn fingerprints(keys: &[SigningKey]) -> Vec<String> {
    let found: BTreeSet<String> =
        certificates(keys).map(|(certificate, _)| certificate.fingerprint()).collect();
    found.into_iter().collect()
}

/// The fingerprints of the revoked primary keys among `keys`, in upper-case hex digits.
pub fn revoked_keys(keys: &[SigningKey]) -> BTreeSet<String> {
    let now = SystemTime::now();
    certificates(keys)
        .filter(|(certificate, effort)| certificate.is_revoked(now, effort))
        .map(|(certificate, _)| certificate.fingerprint())
        .collect()
}

/// All readable certificates, with the effort counter of the list.
fn certificates(keys: &[SigningKey]) -> impl Iterator<Item = (Certificate, Rc<Effort>)> {
    let effort = Rc::new(Effort::default());
    keys.iter().flat_map(move |key| {
        let effort = Rc::clone(&effort);
        let ring = read_keyring(&key.ascii_armor, &effort).unwrap_or_default();
        ring.into_iter().map(move |certificate| (certificate, Rc::clone(&effort)))
    })
}

/// The signature packets up to the first other packet.
struct Signatures {
    packets: Vec<Signature>,
    /// Whether other data follows. It is harmless after a signature that counts, since `terraform`
    /// and `tofu` stop reading there.
    ends_in_garbage: bool,
}

impl Signatures {
    fn read(bytes: &[u8]) -> Result<Self, SignatureError> {
        if bytes.is_empty() {
            return Err(SignatureError::Empty);
        }
        if bytes.trim_ascii_start().starts_with(b"-----BEGIN") {
            return Err(SignatureError::Armored);
        }
        let too_large = SignatureError::TooLarge { limit: MAX_SIGNATURE, packets: MAX_SIGNATURES };
        if bytes.len() > MAX_SIGNATURE {
            return Err(too_large);
        }
        let mut packets = Vec::new();
        let mut parser = PacketParser::new(bytes);
        while let Some(body) = parser.next_ref() {
            // Parsing a key can take minutes.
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
                    return Ok(Self { packets, ends_in_garbage: true });
                }
            }
        }
        Ok(Self { packets, ends_in_garbage: false })
    }
}

/// What the search found so far, for the error message if no key matches.
#[derive(Default)]
struct Search {
    listed: Vec<String>,
    unfit: Vec<(String, Unfit)>,
    /// A key or digest that is not supported.
    unsupported: Option<SignatureError>,
    effort: Effort,
}

impl Search {
    /// Verifies with one key ring; `None` if it has none of the issuers.
    fn verify(
        &mut self,
        document: &[u8],
        signatures: &Signatures,
        ring: &[Certificate],
        now: SystemTime,
    ) -> Result<Option<Signer>, SignatureError> {
        self.listed.extend(ring.iter().map(Certificate::key_id));
        for signature in &signatures.packets {
            if !matches!(signature.version(), SignatureVersion::V4 | SignatureVersion::V6) {
                continue;
            }
            if issuer_ids(signature).is_empty() {
                return Err(SignatureError::NoIssuer);
            }
            let candidates = self.candidates(signature, ring);
            if !candidates.is_empty() {
                return verify_with(document, signature, &candidates, now, &self.effort).map(Some);
            }
        }
        Ok(None)
    }

    /// The keys of a ring that may have made a signature. Records the reasons for those that cannot
    /// have.
    fn candidates<'a>(
        &mut self,
        signature: &Signature,
        ring: &'a [Certificate],
    ) -> Vec<Candidate<'a>> {
        let mut candidates = Vec::new();
        for certificate in ring {
            let components = certificate.issuers_of(signature);
            if components.is_empty() {
                continue;
            }
            if let Some(refusal) = refused_digest(signature, certificate) {
                self.unsupported.get_or_insert(refusal);
                continue;
            }
            let own = certificate.self_statement(&self.effort);
            for component in components {
                if let Some(algorithm) = certificate.unsupported_algorithm(component) {
                    let key_id = certificate.key_id();
                    self.unsupported =
                        Some(SignatureError::UnsupportedAlgorithm { key_id, algorithm });
                    continue;
                }
                let standing = own.as_ref().map_err(|unfit| *unfit);
                match standing.and_then(|own| certificate.standing(component, own, &self.effort)) {
                    Ok(standing) => candidates.push(Candidate { certificate, component, standing }),
                    Err(unfit) => self.unfit.push((certificate.key_id(), unfit)),
                }
            }
        }
        candidates
    }

    fn failure(self, signatures: &Signatures) -> SignatureError {
        if let Some(refusal) = self.unsupported {
            return refusal;
        }
        if signatures.ends_in_garbage {
            return SignatureError::Malformed;
        }
        let mut issuers: Vec<String> = signatures.packets.iter().flat_map(issuer_ids).collect();
        issuers.sort();
        issuers.dedup();
        SignatureError::UnknownIssuer { issuers, listed: self.listed, unfit: self.unfit }
    }
}

struct Candidate<'a> {
    certificate: &'a Certificate,
    component: Component<'a>,
    standing: Standing<'a>,
}

impl Candidate<'_> {
    fn made(&self, signature: &Signature, document: &[u8], effort: &Effort) -> bool {
        effort.add_hashing(document);
        effort.proves(|| match self.component {
            Component::Primary => signature.verify(&self.certificate.primary, document),
            Component::Subkey(subkey) => signature.verify(&subkey.key, document),
        })
    }

    /// The checks after the cryptographic one, in the order of facts 3.7.
    fn judge(&self, signature: &Signature, now: SystemTime) -> Result<Signer, SignatureError> {
        let key_id = self.certificate.key_id();
        if let Some(rule) =
            std::iter::once(signature).chain(self.standing.signatures()).find_map(unknown_critical)
        {
            return Err(SignatureError::UnknownCriticalRule { key_id, rule });
        }
        if self.standing.is_revoked(self.certificate, now) {
            return Err(SignatureError::Revoked { key_id });
        }
        match signature_validity(signature, now) {
            Validity::Current => {}
            Validity::Ended(at) => return Err(SignatureError::Expired { key_id, at }),
            Validity::NotYet(at) => return Err(SignatureError::FromFuture { key_id, at }),
        }
        let expired = match self.standing.key_validity(self.certificate, now) {
            Validity::Current => None,
            Validity::Ended(at) => Some(Expired::Ended(at)),
            Validity::NotYet(at) => Some(Expired::NotYetValid(at)),
        };
        let mut bindings = self.standing.signatures();
        if expired.is_none()
            && bindings.any(|binding| signature_validity(binding, now) != Validity::Current)
        {
            return Err(SignatureError::BindingNotValid { key_id });
        }
        Ok(Signer {
            key_id,
            signed: created(signature),
            fingerprint: self.certificate.fingerprint(),
            expired,
            expires: self.standing.expires(self.certificate),
        })
    }
}

fn verify_with(
    document: &[u8],
    signature: &Signature,
    candidates: &[Candidate<'_>],
    now: SystemTime,
    effort: &Effort,
) -> Result<Signer, SignatureError> {
    let named =
        candidates.first().map(|candidate| candidate.certificate.key_id()).unwrap_or_default();
    if !matches!(signature.typ(), Some(SignatureType::Binary | SignatureType::Text)) {
        return Err(SignatureError::OtherPurpose { key_id: named });
    }
    if signature.created().is_none() {
        return Err(SignatureError::Malformed);
    }
    match candidates.iter().find(|candidate| candidate.made(signature, document, effort)) {
        Some(candidate) => candidate.judge(signature, now),
        None => Err(SignatureError::Mismatch { key_id: named }),
    }
}

fn refused_digest(signature: &Signature, certificate: &Certificate) -> Option<SignatureError> {
    let digest = signature.hash_alg().filter(|digest| !is_accepted_digest(*digest))?;
    Some(SignatureError::RefusedDigest { key_id: certificate.key_id(), digest: digest.to_string() })
}
