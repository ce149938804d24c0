//! Validates an OpenPGP certificate: which of its keys may sign, and which are revoked or expired.
//!
//! Follows facts/providers 3.5 to 3.8. Stricter than `terraform` and `tofu` in one point: a subkey
//! needs the back signature by which it claims its primary key even if its binding has no key
//! flags.
//!
//! Attacks and defences:
//! - a foreign subkey or user id attached to a key: a binding counts only if the primary key made
//!   it, and a signing subkey only if it signed back;
//! - bindings forged by means of a broken digest: MD5 and RIPEMD-160 never bind (but may revoke);
//! - an encryption key used to sign: key flags are obeyed;
//! - a revocation that cannot be checked because another key made it: the key is ignored, as in
//!   `terraform` and `tofu`;
//! - an unknown rule that is marked critical: refused;
//! - endless signatures: each certificate is validated once, and `WorkLimit` counts the
//!   verifications.

use std::time::SystemTime;

use pgp::packet::{Signature, SignatureType, SubpacketData};
use pgp::types::{
    EcdsaPublicParams, EddsaLegacyPublicParams, KeyDetails, KeyVersion, PublicParams, Tag,
};

use crate::signature::packet::{
    Validity, expiry_time, format_key_id, is_acceptable_binding, is_in_force, validity,
};
use crate::signature::parse_keys::{Certificate, Subkey};
use crate::signature::work_limit::WorkLimit;

/// Why a listed key cannot have made a signature although its id matches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidKeyReason {
    /// Has no user id (version 4) or direct signature (version 6) made by the key itself.
    #[error("has no valid self-signature")]
    NoSelfSignature,
    #[error("is not a signing key")]
    NotForSigning,
    #[error("is not bound to its primary key")]
    NotBound,
    #[error("has no back signature for its primary key")]
    NoBackSignature,
    #[error("has a revocation that it has not signed itself")]
    ForeignRevocation,
}

/// The key of a certificate that a signature names as its issuer.
#[derive(Debug, Clone, Copy)]
pub(crate) enum ComponentKey<'a> {
    Primary,
    Subkey(&'a Subkey),
}

/// The valid self-signature of a primary key, which carries its flags and expiry.
#[derive(Debug, Clone)]
pub(crate) struct SelfSignature<'a> {
    /// The self-signature of the primary key.
    signature: &'a Signature,
    /// Revocations of the identity that carries `signature`.
    revocations: Vec<&'a Signature>,
}

/// A primary key or subkey that may sign, with the signatures that authorize it.
#[derive(Debug)]
pub(crate) struct ValidSigningKey<'a> {
    pub(crate) certificate: &'a Certificate,
    self_signature: SelfSignature<'a>,
    binding: Option<SubkeyBinding<'a>>,
}

#[derive(Debug)]
struct SubkeyBinding<'a> {
    signature: &'a Signature,
    back_signature: &'a Signature,
    subkey: &'a Subkey,
}

impl Certificate {
    /// The id of the primary key: 16 upper-case hex digits.
    pub(crate) fn key_id(&self) -> String {
        format_key_id(self.primary.legacy_key_id())
    }

    /// The fingerprint of the primary key in upper-case hex digits.
    pub(crate) fn fingerprint(&self) -> String {
        format!("{:X}", self.primary.fingerprint())
    }

    /// Whether the primary key has revoked itself.
    pub(crate) fn is_revoked(&self, now: SystemTime, limit: &WorkLimit) -> bool {
        let is_self_signed =
            |revocation: &&Signature| limit.verify(|| revocation.verify_key(&self.primary));
        let mut self_revocations = self.revocations.iter().filter(is_self_signed);
        self_revocations.any(|revocation| is_in_force(revocation, now))
    }

    /// The keys of this certificate, primary or subkeys, that `signature` names as its issuer.
    pub(crate) fn find_issuers(&self, signature: &Signature) -> Vec<ComponentKey<'_>> {
        let primary = is_issued_by(signature, &self.primary).then_some(ComponentKey::Primary);
        let subkeys = self
            .subkeys
            .iter()
            .filter(|subkey| is_issued_by(signature, &subkey.key))
            .map(ComponentKey::Subkey);
        primary.into_iter().chain(subkeys).collect()
    }

    /// The algorithm that keeps the `pgp` crate from verifying a component's signatures, if any.
    pub(crate) fn unsupported_algorithm(&self, component: ComponentKey<'_>) -> Option<String> {
        unsupported_algorithm(&self.primary).or_else(|| match component {
            ComponentKey::Primary => None,
            ComponentKey::Subkey(subkey) => unsupported_algorithm(&subkey.key),
        })
    }

    /// Finds the valid self-signature, without which nothing in the certificate counts.
    pub(crate) fn validate_primary_key(
        &self,
        limit: &WorkLimit,
    ) -> Result<SelfSignature<'_>, InvalidKeyReason> {
        let mut revocations = self.revocations.iter();
        if revocations.any(|revocation| !limit.verify(|| revocation.verify_key(&self.primary))) {
            return Err(InvalidKeyReason::ForeignRevocation);
        }

        self.find_self_signature(limit).ok_or(InvalidKeyReason::NoSelfSignature)
    }

    /// Checks that the key `component` may sign: its flags must allow that, and a subkey must be
    /// bound to the primary key.
    pub(crate) fn validate_signing_key<'a>(
        &'a self,
        component: ComponentKey<'a>,
        self_signature: &SelfSignature<'a>,
        limit: &WorkLimit,
    ) -> Result<ValidSigningKey<'a>, InvalidKeyReason> {
        let binding = match component {
            ComponentKey::Primary if forbids_signing(self_signature.signature) => {
                return Err(InvalidKeyReason::NotForSigning);
            }
            ComponentKey::Primary => None,
            ComponentKey::Subkey(subkey) => Some(self.validate_binding(subkey, limit)?),
        };

        Ok(ValidSigningKey { certificate: self, self_signature: self_signature.clone(), binding })
    }

    /// The self-signature of the primary key, with the revocations of the identity that it
    /// certifies.
    fn find_self_signature(&self, limit: &WorkLimit) -> Option<SelfSignature<'_>> {
        if self.primary.version() == KeyVersion::V6 {
            let direct = self.direct_signatures.iter().filter(|signature| {
                signature.typ() == Some(SignatureType::Key)
                    && is_acceptable_binding(signature)
                    && limit.verify(|| signature.verify_key(&self.primary))
            });
            return newest(direct)
                .map(|signature| SelfSignature { signature, revocations: Vec::new() });
        }

        self.identities
            .iter()
            .filter_map(|identity| {
                let is_self_signed = |signature: &&Signature| {
                    limit.verify(|| {
                        signature.verify_certification(&self.primary, Tag::UserId, &identity.id)
                    })
                };
                let (revocations, certifications): (Vec<&Signature>, Vec<&Signature>) = identity
                    .signatures
                    .iter()
                    .filter(|signature| {
                        signature.is_certification() && is_issued_by(signature, &self.primary)
                    })
                    .filter(is_self_signed)
                    .partition(|signature| signature.typ() == Some(SignatureType::CertRevocation));

                let signature = newest(
                    certifications.into_iter().filter(|signature| is_acceptable_binding(signature)),
                )?;
                Some(SelfSignature { signature, revocations })
            })
            .reduce(|best, next| if is_preferred(&next, &best) { next } else { best })
    }

    fn validate_binding<'a>(
        &'a self,
        subkey: &'a Subkey,
        limit: &WorkLimit,
    ) -> Result<SubkeyBinding<'a>, InvalidKeyReason> {
        let mut revocations =
            subkey.signatures.iter().filter(|signature| is_subkey_revocation(signature));
        if revocations.any(|revocation| {
            !limit.verify(|| revocation.verify_subkey_binding(&self.primary, &subkey.key))
        }) {
            return Err(InvalidKeyReason::ForeignRevocation);
        }

        let bindings = subkey.signatures.iter().filter(|signature| {
            signature.typ() == Some(SignatureType::SubkeyBinding)
                && is_acceptable_binding(signature)
                && limit.verify(|| signature.verify_subkey_binding(&self.primary, &subkey.key))
        });
        let signature = newest(bindings).ok_or(InvalidKeyReason::NotBound)?;
        if forbids_signing(signature) {
            return Err(InvalidKeyReason::NotForSigning);
        }

        let back_signature = signature
            .embedded_signature()
            .filter(|back_signature| {
                is_acceptable_binding(back_signature)
                    && limit.verify(|| {
                        back_signature.verify_primary_key_binding(&subkey.key, &self.primary)
                    })
            })
            .ok_or(InvalidKeyReason::NoBackSignature)?;

        Ok(SubkeyBinding { signature, back_signature, subkey })
    }
}

impl ValidSigningKey<'_> {
    /// Whether this key has made `signature` for `document`.
    pub(crate) fn verify(&self, signature: &Signature, document: &[u8], limit: &WorkLimit) -> bool {
        limit.charge_hashing(document);
        limit.verify(|| match &self.binding {
            None => signature.verify(&self.certificate.primary, document),
            Some(binding) => signature.verify(&binding.subkey.key, document),
        })
    }

    /// The signatures that authorize this key: the self-signature and, for a subkey, its binding
    /// and back signature.
    pub(crate) fn signatures(&self) -> impl Iterator<Item = &Signature> {
        let binding =
            self.binding.iter().flat_map(|binding| [binding.signature, binding.back_signature]);
        std::iter::once(self.self_signature.signature).chain(binding)
    }

    /// Whether the primary key, the identity or the signing subkey is revoked.
    pub(crate) fn is_revoked(&self, now: SystemTime) -> bool {
        let subkey = self.binding.iter().flat_map(|binding| &binding.subkey.signatures);
        self.certificate
            .revocations
            .iter()
            .chain(self.self_signature.revocations.iter().copied())
            .chain(subkey.filter(|signature| is_subkey_revocation(signature)))
            .any(|revocation| is_in_force(revocation, now))
    }

    /// The validity of the signing key. If a subkey signs, both the primary key and the subkey must
    /// be valid.
    pub(crate) fn key_validity(&self, now: SystemTime) -> Validity {
        let primary = key_validity(&self.certificate.primary, self.self_signature.signature, now);
        match &self.binding {
            Some(binding) if primary == Validity::Current => {
                key_validity(&binding.subkey.key, binding.signature, now)
            }
            Some(_) | None => primary,
        }
    }

    /// When the signing key expires. If a subkey signs, the earlier expiry of primary key and
    /// subkey.
    pub(crate) fn expires_at(&self) -> Option<SystemTime> {
        let primary = key_expiry(&self.certificate.primary, self.self_signature.signature);
        let binding = self.binding.as_ref();
        let subkey = binding.and_then(|binding| key_expiry(&binding.subkey.key, binding.signature));
        primary.into_iter().chain(subkey).min()
    }
}

fn is_issued_by(signature: &Signature, key: &impl KeyDetails) -> bool {
    let id = key.legacy_key_id();
    let fingerprint = key.fingerprint();
    signature.issuer_key_id().contains(&&id)
        || signature.issuer_fingerprint().contains(&&fingerprint)
}

fn unsupported_algorithm(key: &impl KeyDetails) -> Option<String> {
    let params = key.public_params();
    if let PublicParams::ECDSA(EcdsaPublicParams::Unsupported { curve, .. })
    | PublicParams::EdDSALegacy(EddsaLegacyPublicParams::Unsupported { curve, .. }) = params
    {
        return Some(format!("the curve `{}`", curve.name()));
    }

    // The `k256` crate refuses signatures with a high `s`, which are half of those that GnuPG
    // makes.
    if let PublicParams::ECDSA(EcdsaPublicParams::Secp256k1 { .. }) = params {
        return Some("the curve `secp256k1`".to_owned());
    }

    if matches!(params, PublicParams::Unknown { .. }) {
        return Some(format!("the algorithm with number {}", u8::from(key.algorithm())));
    }

    None
}

fn is_subkey_revocation(signature: &Signature) -> bool {
    signature.typ() == Some(SignatureType::SubkeyRevocation)
}

/// The newest signature. If several are equally new, the first of them.
fn newest<'a>(signatures: impl Iterator<Item = &'a Signature>) -> Option<&'a Signature> {
    signatures.reduce(|best, next| if next.created() > best.created() { next } else { best })
}

/// Whether the self-signature `next` takes precedence over `best`. The user id with fewer
/// revocations wins, then the one marked primary, then the newer one (facts/providers 3.7).
fn is_preferred(next: &SelfSignature<'_>, best: &SelfSignature<'_>) -> bool {
    let rank = |candidate: &SelfSignature<'_>| {
        (
            std::cmp::Reverse(candidate.revocations.len()),
            candidate.signature.is_primary(),
            candidate.signature.created(),
        )
    };
    rank(next) > rank(best)
}

/// Whether there are key flags and they exclude signing. A key without flags may do everything.
fn forbids_signing(signature: &Signature) -> bool {
    signature.config().is_some_and(|config| {
        let has_flags =
            config.hashed_subpackets().any(|part| matches!(part.data, SubpacketData::KeyFlags(_)));
        has_flags && !signature.key_flags().sign()
    })
}

fn key_expiry(key: &impl KeyDetails, signature: &Signature) -> Option<SystemTime> {
    expiry_time(key.created_at().into(), signature.key_expiration_time())
}

fn key_validity(key: &impl KeyDetails, signature: &Signature, now: SystemTime) -> Validity {
    validity(key.created_at().into(), signature.key_expiration_time(), now)
}
