//! Verifies ECDSA signatures whose digest is shorter than the curve, such as SHA-256 with P-384.
//!
//! RFC 9580, 5.2.3.2 forbids them, so the `pgp` crate refuses them. But some OpenPGP libraries sign
//! with SHA-256 whatever the curve, and `terraform` and `tofu` accept that (facts/providers 3.6).

use std::io::Write;

use pgp::crypto::hash::HashAlgorithm;
use pgp::crypto::public_key::PublicKeyAlgorithm;
use pgp::errors::Result;
use pgp::ser::Serialize;
use pgp::types::{
    Fingerprint, KeyDetails, KeyId, KeyVersion, PublicParams, SignatureBytes, Timestamp,
    VerifyingKey,
};

/// A primary key or subkey that accepts short digests with ECDSA, and otherwise behaves like `K`.
#[derive(Debug)]
pub(crate) struct LenientKey<K>(pub(crate) K);

impl<K: VerifyingKey> VerifyingKey for LenientKey<K> {
    fn verify(&self, hash: HashAlgorithm, digest: &[u8], signature: &SignatureBytes) -> Result<()> {
        // ECDSA computes only with `digest`. The crate uses `hash` to check that the digest is long
        // enough, so name SHA-512, which always passes. A digest that is shorter than half the key
        // is still refused.
        let is_ecdsa = matches!(self.public_params(), PublicParams::ECDSA(_));
        let hash = if is_ecdsa { HashAlgorithm::Sha512 } else { hash };

        self.0.verify(hash, digest, signature)
    }
}

impl<K: KeyDetails> KeyDetails for LenientKey<K> {
    fn version(&self) -> KeyVersion {
        self.0.version()
    }

    fn legacy_key_id(&self) -> KeyId {
        self.0.legacy_key_id()
    }

    fn fingerprint(&self) -> Fingerprint {
        self.0.fingerprint()
    }

    fn algorithm(&self) -> PublicKeyAlgorithm {
        self.0.algorithm()
    }

    fn created_at(&self) -> Timestamp {
        self.0.created_at()
    }

    fn legacy_v3_expiration_days(&self) -> Option<u16> {
        self.0.legacy_v3_expiration_days()
    }

    fn public_params(&self) -> &PublicParams {
        self.0.public_params()
    }
}

impl<K: Serialize> Serialize for LenientKey<K> {
    fn to_writer<W: Write>(&self, writer: &mut W) -> Result<()> {
        self.0.to_writer(writer)
    }

    fn write_len(&self) -> usize {
        self.0.write_len()
    }
}
