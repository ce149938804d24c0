//! What a certificate states about itself: which of its keys may sign, what is revoked, what has
//! expired.
//!
//! Follows facts/providers 3.5 to 3.8. Stricter than `terraform` and `tofu` in one point: a subkey
//! needs the back signature by which it claims its primary key even if its binding has no key
//! flags.
//!
//! Attacks and answers:
//! - a foreign subkey or user id attached to a key: a binding counts only if the primary key made
//!   it, and a signing subkey only if it signed back;
//! - bindings forged by means of a broken digest: MD5 and RIPEMD-160 never bind (but may revoke);
//! - an encryption key used to sign: key flags are obeyed;
//! - a revocation that cannot be checked because another key made it: the key is ignored, as in
//!   `terraform` and `tofu`;
//! - an unknown rule that is marked critical: refused;
//! - endless signatures: each certificate is judged once, and `effort` counts the verifications.

use std::time::{Duration, SystemTime};

use pgp::packet::{Signature, SignatureType, SubpacketData};
use pgp::types::{
    EcdsaPublicParams, EddsaLegacyPublicParams, KeyDetails, KeyVersion, PublicParams, Tag,
};

use super::effort::Effort;
use super::keyring::{Certificate, Subkey};
use super::signature_facts::{Validity, binds, end, is_in_force, key_id_text, validity};

/// Why a listed key cannot have made a signature although its id matches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Unfit {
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
pub(super) enum Component<'a> {
    Primary,
    Subkey(&'a Subkey),
}

/// What a certificate states about its primary key.
#[derive(Debug, Clone)]
pub(super) struct SelfStatement<'a> {
    /// The self-signature of the primary key.
    signature: &'a Signature,
    /// Revocations of the identity that carries `signature`.
    revocations: Vec<&'a Signature>,
}

/// A component that may sign, with the signatures that prove it.
#[derive(Debug)]
pub(super) struct Standing<'a> {
    own: SelfStatement<'a>,
    binding: Option<Binding<'a>>,
}

#[derive(Debug)]
struct Binding<'a> {
    signature: &'a Signature,
    back: &'a Signature,
    subkey: &'a Subkey,
}

impl Certificate {
    /// The id of the primary key: 16 upper-case hex digits.
    pub(super) fn key_id(&self) -> String {
        key_id_text(self.primary.legacy_key_id())
    }

    /// The fingerprint of the primary key in upper-case hex digits.
    pub(super) fn fingerprint(&self) -> String {
        format!("{:X}", self.primary.fingerprint())
    }

    /// Whether the primary key has revoked itself.
    pub(super) fn is_revoked(&self, now: SystemTime, effort: &Effort) -> bool {
        let is_own =
            |revocation: &&Signature| effort.proves(|| revocation.verify_key(&self.primary));
        let mut own = self.revocations.iter().filter(is_own);
        own.any(|revocation| is_in_force(revocation, now))
    }

    /// The components that a signature names as its issuer.
    pub(super) fn issuers_of(&self, signature: &Signature) -> Vec<Component<'_>> {
        let primary = names(signature, &self.primary).then_some(Component::Primary);
        let subkeys = self
            .subkeys
            .iter()
            .filter(|subkey| names(signature, &subkey.key))
            .map(Component::Subkey);
        primary.into_iter().chain(subkeys).collect()
    }

    /// The algorithm that keeps the `pgp` crate from verifying a component's signatures, if any.
    pub(super) fn unsupported_algorithm(&self, component: Component<'_>) -> Option<String> {
        unsupported_algorithm(&self.primary).or_else(|| match component {
            Component::Primary => None,
            Component::Subkey(subkey) => unsupported_algorithm(&subkey.key),
        })
    }

    /// Finds the valid self-signature, without which nothing in the certificate counts.
    pub(super) fn self_statement(&self, effort: &Effort) -> Result<SelfStatement<'_>, Unfit> {
        let mut revocations = self.revocations.iter();
        if revocations.any(|it| !effort.proves(|| it.verify_key(&self.primary))) {
            return Err(Unfit::ForeignRevocation);
        }
        self.self_signature(effort).ok_or(Unfit::NoSelfSignature)
    }

    /// Checks whether a component may sign at all.
    pub(super) fn standing<'a>(
        &'a self,
        component: Component<'a>,
        own: &SelfStatement<'a>,
        effort: &Effort,
    ) -> Result<Standing<'a>, Unfit> {
        let binding = match component {
            Component::Primary => None,
            Component::Subkey(subkey) => Some(self.binding(subkey, effort)?),
        };
        let flagged = binding.as_ref().map_or(own.signature, |binding| binding.signature);
        if forbids_signing(flagged) {
            return Err(Unfit::NotForSigning);
        }
        Ok(Standing { own: own.clone(), binding })
    }

    /// The self-signature of the primary key, with the revocations of the identity that it
    /// certifies.
    fn self_signature(&self, effort: &Effort) -> Option<SelfStatement<'_>> {
        if self.primary.version() == KeyVersion::V6 {
            let direct = self.direct.iter().filter(|signature| {
                signature.typ() == Some(SignatureType::Key)
                    && binds(signature)
                    && effort.proves(|| signature.verify_key(&self.primary))
            });
            return newest(direct)
                .map(|signature| SelfStatement { signature, revocations: Vec::new() });
        }
        self.identities
            .iter()
            .filter_map(|identity| {
                let own = |signature: &&Signature| {
                    effort.proves(|| {
                        signature.verify_certification(&self.primary, Tag::UserId, &identity.id)
                    })
                };
                let (revocations, certifications): (Vec<&Signature>, Vec<&Signature>) = identity
                    .signatures
                    .iter()
                    .filter(|signature| {
                        signature.is_certification() && names(signature, &self.primary)
                    })
                    .filter(own)
                    .partition(|signature| signature.typ() == Some(SignatureType::CertRevocation));
                let signature =
                    newest(certifications.into_iter().filter(|signature| binds(signature)))?;
                Some(SelfStatement { signature, revocations })
            })
            .reduce(|best, next| if preferred(&next, &best) { next } else { best })
    }

    fn binding<'a>(&'a self, subkey: &'a Subkey, effort: &Effort) -> Result<Binding<'a>, Unfit> {
        let mut revocations =
            subkey.signatures.iter().filter(|signature| is_subkey_revocation(signature));
        if revocations
            .any(|it| !effort.proves(|| it.verify_subkey_binding(&self.primary, &subkey.key)))
        {
            return Err(Unfit::ForeignRevocation);
        }
        let bindings = subkey.signatures.iter().filter(|signature| {
            signature.typ() == Some(SignatureType::SubkeyBinding)
                && binds(signature)
                && effort.proves(|| signature.verify_subkey_binding(&self.primary, &subkey.key))
        });
        let signature = newest(bindings).ok_or(Unfit::NotBound)?;
        if forbids_signing(signature) {
            return Err(Unfit::NotForSigning);
        }
        let back = signature
            .embedded_signature()
            .filter(|back| {
                binds(back)
                    && effort.proves(|| back.verify_primary_key_binding(&subkey.key, &self.primary))
            })
            .ok_or(Unfit::NoBackSignature)?;
        Ok(Binding { signature, back, subkey })
    }
}

impl Standing<'_> {
    /// The certificate's own signatures on which a verdict depends.
    pub(super) fn signatures(&self) -> impl Iterator<Item = &Signature> {
        let binding = self.binding.iter().flat_map(|binding| [binding.signature, binding.back]);
        std::iter::once(self.own.signature).chain(binding)
    }

    /// Whether the primary key, the identity or the signing subkey is revoked.
    pub(super) fn is_revoked(&self, certificate: &Certificate, now: SystemTime) -> bool {
        let subkey = self.binding.iter().flat_map(|binding| &binding.subkey.signatures);
        certificate
            .revocations
            .iter()
            .chain(self.own.revocations.iter().copied())
            .chain(subkey.filter(|signature| is_subkey_revocation(signature)))
            .any(|revocation| is_in_force(revocation, now))
    }

    /// The validity of the signing key: that of the primary key and, if a subkey signs, also of the
    /// subkey.
    pub(super) fn key_validity(&self, certificate: &Certificate, now: SystemTime) -> Validity {
        let primary = key_validity(&certificate.primary, self.own.signature, now);
        match &self.binding {
            Some(binding) if primary == Validity::Current => {
                key_validity(&binding.subkey.key, binding.signature, now)
            }
            Some(_) | None => primary,
        }
    }

    /// When the signing key expires. If a subkey signs, the earlier expiry of primary key and
    /// subkey.
    pub(super) fn expires(&self, certificate: &Certificate) -> Option<SystemTime> {
        let primary = key_end(&certificate.primary, self.own.signature);
        let binding = self.binding.as_ref();
        let subkey = binding.and_then(|it| key_end(&it.subkey.key, it.signature));
        primary.into_iter().chain(subkey).min()
    }
}

fn names(signature: &Signature, key: &impl KeyDetails) -> bool {
    let (id, fingerprint) = (key.legacy_key_id(), key.fingerprint());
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
    // The `k256` crate refuses signatures with a high `s`, which are half of those that GnuPG makes.
    if let PublicParams::ECDSA(EcdsaPublicParams::Secp256k1 { .. }) = params {
        return Some("the curve `secp256k1`".to_owned());
    }
    let is_unknown = matches!(params, PublicParams::Unknown { .. });
    is_unknown.then(|| format!("the algorithm with number {}", u8::from(key.algorithm())))
}

fn is_subkey_revocation(signature: &Signature) -> bool {
    signature.typ() == Some(SignatureType::SubkeyRevocation)
}

/// The newest signature. If several are equally new, the first of them.
fn newest<'a>(signatures: impl Iterator<Item = &'a Signature>) -> Option<&'a Signature> {
    signatures.reduce(|best, next| if next.created() > best.created() { next } else { best })
}

/// Which identity speaks for the key: the one with fewer revocations, then the one marked primary,
/// then the newer one (facts 3.7).
fn preferred(next: &SelfStatement<'_>, best: &SelfStatement<'_>) -> bool {
    let rank = |statement: &SelfStatement<'_>| {
        (
            std::cmp::Reverse(statement.revocations.len()),
            statement.signature.is_primary(),
            statement.signature.created(),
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

fn key_end(key: &impl KeyDetails, says: &Signature) -> Option<SystemTime> {
    let lifetime = says.key_expiration_time().map(Duration::from);
    end(key.created_at().into(), lifetime)
}

fn key_validity(key: &impl KeyDetails, says: &Signature, now: SystemTime) -> Validity {
    validity(key.created_at().into(), says.key_expiration_time().map(Duration::from), now)
}
