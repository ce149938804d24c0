//! A SHA256SUMS document with its verified signature, shared by all packages of a version.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::SystemTime;

use parking_lot::Mutex;

use provender_foundation::address::{Hostname, Tool};

use crate::signature::error::SignatureError;
use crate::signature::openpgp::{Signer, verify_detached};
use crate::signature::{SigningKey, Verdict};

/// Whether a registry may omit the signing keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SigningPolicy {
    /// A document without a signature by a listed key is refused.
    Required,
    /// If a registry lists no keys at all, its document counts as a plain list of checksums.
    OptionalWithoutKeys,
}

/// Whether OpenTofu's `OPENTOFU_ENFORCE_GPG_VALIDATION` is set to `true`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum GpgEnforcement {
    /// Every registry must sign its packages.
    Strict,
    /// OpenTofu's exception for its own registry applies.
    #[default]
    Lenient,
}

impl GpgEnforcement {
    /// Whether this setting makes signatures mandatory for `host`. That concerns only OpenTofu's
    /// registry, since all other hosts need signatures anyway.
    pub fn applies_to(self, host: &Hostname) -> bool {
        self == Self::Strict && host.for_comparison() == Tool::Tofu.default_host()
    }
}

impl SigningPolicy {
    /// The policy of a tool for a provider's host. OpenTofu makes an exception for its own registry
    /// (facts/providers 3.9).
    pub fn for_host(tool: Tool, host: &Hostname, enforcement: GpgEnforcement) -> Self {
        let is_own_registry = tool == Tool::Tofu && host.for_comparison() == tool.default_host();
        let is_exempt = is_own_registry && enforcement == GpgEnforcement::Lenient;
        if is_exempt { Self::OptionalWithoutKeys } else { Self::Required }
    }
}

/// The fingerprints of revoked keys. A revocation seen once counts for the whole run, whatever a
/// registry lists later. Clones share the set.
#[derive(Debug, Clone, Default)]
pub struct RevokedKeys(Arc<Mutex<BTreeSet<String>>>);

impl RevokedKeys {
    /// Marks the keys with these upper-case fingerprints as revoked, for all clones.
    pub fn extend(&self, fingerprints: impl IntoIterator<Item = String>) {
        self.0.lock().extend(fingerprints);
    }

    /// A copy of the set, which does not show later revocations.
    pub fn fingerprints(&self) -> BTreeSet<String> {
        self.0.lock().clone()
    }

    /// Checks the signer of `checksums` against the revocations seen so far.
    ///
    /// Fails with [`SignatureError::Revoked`] if its key is among them.
    pub fn check(&self, checksums: VerifiedChecksums) -> Result<VerifiedChecksums, SignatureError> {
        match checksums.signer() {
            Some(signer) if self.0.lock().contains(&signer.fingerprint) => {
                Err(SignatureError::Revoked { key_id: signer.key_id.clone() })
            }
            Some(_) | None => Ok(checksums),
        }
    }
}

/// A SHA256SUMS document whose signature was checked.
///
/// Only [`VerifiedChecksums::verify`] creates one. The signer, if there is one, has therefore
/// signed every digest in `VerifiedChecksums::document`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerifiedChecksums {
    document: Vec<u8>,
    signer: Option<Signer>,
}

impl VerifiedChecksums {
    /// Verifies the signature of a document with the keys that the registry lists.
    ///
    /// Fails like [`verify_detached`], unless there are no keys and `policy` allows that.
    pub fn verify(
        document: Vec<u8>,
        signature: &[u8],
        keys: &[SigningKey],
        policy: SigningPolicy,
        now: SystemTime,
    ) -> Result<Self, SignatureError> {
        let signer = match policy {
            SigningPolicy::OptionalWithoutKeys if keys.is_empty() => None,
            SigningPolicy::OptionalWithoutKeys | SigningPolicy::Required => {
                Some(verify_detached(&document, signature, keys, now)?)
            }
        };
        Ok(Self { document, signer })
    }

    /// The document as received.
    pub fn document(&self) -> &[u8] {
        &self.document
    }

    /// The signer; `None` if the registry lists no keys and the policy allows that.
    pub fn signer(&self) -> Option<&Signer> {
        self.signer.as_ref()
    }

    /// The verdict for a package that this document lists.
    pub fn verdict(&self) -> Verdict {
        match &self.signer {
            Some(signer) => {
                Verdict::Signed { key_id: signer.key_id.clone(), expired: signer.expired.is_some() }
            }
            None => Verdict::Checksum,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_opentofu_allows_its_own_registry_to_omit_keys() {
        let opentofu: Hostname = "registry.opentofu.org".parse().unwrap();
        let other: Hostname = "registry.example.com".parse().unwrap();

        for (tool, host, enforcement, expected) in [
            (Tool::Tofu, &opentofu, GpgEnforcement::Lenient, SigningPolicy::OptionalWithoutKeys),
            (Tool::Tofu, &opentofu, GpgEnforcement::Strict, SigningPolicy::Required),
            (Tool::Tofu, &other, GpgEnforcement::Lenient, SigningPolicy::Required),
            (Tool::Terraform, &opentofu, GpgEnforcement::Lenient, SigningPolicy::Required),
        ] {
            assert_eq!(
                SigningPolicy::for_host(tool, host, enforcement),
                expected,
                "{tool:?} {host} {enforcement:?}"
            );
        }
    }

    #[test]
    fn signature_is_optional_only_if_no_key_is_listed() {
        let verify = |keys: &[SigningKey], policy| {
            VerifiedChecksums::verify(b"x".to_vec(), b"", keys, policy, SystemTime::UNIX_EPOCH)
        };

        let unsigned = verify(&[], SigningPolicy::OptionalWithoutKeys).unwrap();
        assert_eq!((unsigned.signer(), unsigned.verdict()), (None, Verdict::Checksum));
        assert_eq!(verify(&[], SigningPolicy::Required), Err(SignatureError::Empty));

        let key = SigningKey { ascii_armor: "garbage".to_owned() };
        assert_eq!(verify(&[key], SigningPolicy::OptionalWithoutKeys), Err(SignatureError::Empty));
    }
}
