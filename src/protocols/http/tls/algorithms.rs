//! The TLS algorithms: everything in `ring`, plus the ECDSA signatures that it cannot verify.
//!
//! These are P-521, which proxies that inspect TLS use, and SHA-512 with the other curves.

use p521::ecdsa::signature::hazmat::PrehashVerifier;
use rustls::SignatureScheme;
use rustls::crypto::ring::kx_group;
use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms};
use rustls_pki_types::{
    AlgorithmIdentifier, InvalidSignature, SignatureVerificationAlgorithm, alg_id,
};
use sha2::{Digest, Sha256, Sha384, Sha512};
use webpki::ring;

/// The algorithms of `ring`, plus the verification of more ECDSA signatures.
pub fn crypto_provider() -> CryptoProvider {
    #[expect(
        deprecated,
        reason = "`ring` lacks only a post-quantum key exchange, whose large hello some firewalls drop"
    )]
    let mut provider = rustls::crypto::ring::default_provider();

    // A client sends a key share only for its first group. The tools send one for X25519, which
    // almost every server takes without asking for a second hello.
    provider.kx_groups = vec![kx_group::X25519, kx_group::SECP256R1, kx_group::SECP384R1];
    provider.signature_verification_algorithms = ALGORITHMS;
    provider
}

static ALGORITHMS: WebPkiSupportedAlgorithms = WebPkiSupportedAlgorithms {
    all: &[
        ring::ECDSA_P256_SHA256,
        ring::ECDSA_P256_SHA384,
        &P256_SHA512,
        ring::ECDSA_P384_SHA256,
        ring::ECDSA_P384_SHA384,
        &P384_SHA512,
        &P521_SHA256,
        &P521_SHA384,
        &P521_SHA512,
        ring::ED25519,
        ring::RSA_PSS_2048_8192_SHA256_LEGACY_KEY,
        ring::RSA_PSS_2048_8192_SHA384_LEGACY_KEY,
        ring::RSA_PSS_2048_8192_SHA512_LEGACY_KEY,
        ring::RSA_PKCS1_2048_8192_SHA256,
        ring::RSA_PKCS1_2048_8192_SHA384,
        ring::RSA_PKCS1_2048_8192_SHA512,
        ring::RSA_PKCS1_2048_8192_SHA256_ABSENT_PARAMS,
        ring::RSA_PKCS1_2048_8192_SHA384_ABSENT_PARAMS,
        ring::RSA_PKCS1_2048_8192_SHA512_ABSENT_PARAMS,
    ],
    // TLS 1.3 uses only the first algorithm of a scheme. In TLS 1.2, a scheme allows any curve.
    mapping: &[
        (
            SignatureScheme::ECDSA_NISTP384_SHA384,
            &[ring::ECDSA_P384_SHA384, ring::ECDSA_P256_SHA384, &P521_SHA384],
        ),
        (
            SignatureScheme::ECDSA_NISTP256_SHA256,
            &[ring::ECDSA_P256_SHA256, ring::ECDSA_P384_SHA256, &P521_SHA256],
        ),
        (SignatureScheme::ECDSA_NISTP521_SHA512, &[&P521_SHA512, &P384_SHA512, &P256_SHA512]),
        (SignatureScheme::ED25519, &[ring::ED25519]),
        (SignatureScheme::RSA_PSS_SHA256, &[ring::RSA_PSS_2048_8192_SHA256_LEGACY_KEY]),
        (SignatureScheme::RSA_PSS_SHA384, &[ring::RSA_PSS_2048_8192_SHA384_LEGACY_KEY]),
        (SignatureScheme::RSA_PSS_SHA512, &[ring::RSA_PSS_2048_8192_SHA512_LEGACY_KEY]),
        (SignatureScheme::RSA_PKCS1_SHA256, &[ring::RSA_PKCS1_2048_8192_SHA256]),
        (SignatureScheme::RSA_PKCS1_SHA384, &[ring::RSA_PKCS1_2048_8192_SHA384]),
        (SignatureScheme::RSA_PKCS1_SHA512, &[ring::RSA_PKCS1_2048_8192_SHA512]),
    ],
};

static P256_SHA512: Ecdsa =
    Ecdsa { curve: alg_id::ECDSA_P256, hash: alg_id::ECDSA_SHA512, verify: p256_sha512 };
static P384_SHA512: Ecdsa =
    Ecdsa { curve: alg_id::ECDSA_P384, hash: alg_id::ECDSA_SHA512, verify: p384_sha512 };
static P521_SHA256: Ecdsa =
    Ecdsa { curve: alg_id::ECDSA_P521, hash: alg_id::ECDSA_SHA256, verify: p521_with::<Sha256> };
static P521_SHA384: Ecdsa =
    Ecdsa { curve: alg_id::ECDSA_P521, hash: alg_id::ECDSA_SHA384, verify: p521_with::<Sha384> };
static P521_SHA512: Ecdsa =
    Ecdsa { curve: alg_id::ECDSA_P521, hash: alg_id::ECDSA_SHA512, verify: p521_with::<Sha512> };

/// Verifies a signature, given the key, the message and the signature.
type VerifyFn = fn(&[u8], &[u8], &[u8]) -> Result<(), p521::ecdsa::Error>;

/// ECDSA with a combination of curve and hash that `ring` lacks.
#[derive(Debug)]
struct Ecdsa {
    curve: AlgorithmIdentifier,
    hash: AlgorithmIdentifier,
    verify: VerifyFn,
}

impl SignatureVerificationAlgorithm for Ecdsa {
    fn verify_signature(
        &self,
        key: &[u8],
        message: &[u8],
        signature: &[u8],
    ) -> Result<(), InvalidSignature> {
        (self.verify)(key, message, signature).map_err(|_| InvalidSignature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.curve
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.hash
    }
}

fn p256_sha512(key: &[u8], message: &[u8], signature: &[u8]) -> Result<(), p256::ecdsa::Error> {
    let signature = p256::ecdsa::Signature::from_der(signature)?;
    let key = p256::ecdsa::VerifyingKey::from_sec1_bytes(key)?;
    key.verify_prehash(&Sha512::digest(message), &signature)
}

fn p384_sha512(key: &[u8], message: &[u8], signature: &[u8]) -> Result<(), p384::ecdsa::Error> {
    let signature = p384::ecdsa::Signature::from_der(signature)?;
    let key = p384::ecdsa::VerifyingKey::from_sec1_bytes(key)?;
    key.verify_prehash(&Sha512::digest(message), &signature)
}

fn p521_with<D: Digest>(
    key: &[u8],
    message: &[u8],
    signature: &[u8],
) -> Result<(), p521::ecdsa::Error> {
    let signature = p521::ecdsa::Signature::from_der(signature)?;
    let key = p521::ecdsa::VerifyingKey::from_sec1_bytes(key)?;
    key.verify_prehash(&D::digest(message), &signature)
}

#[cfg(test)]
mod tests {
    use p521::elliptic_curve::sec1::ToSec1Point;

    use super::ALGORITHMS;

    #[test]
    fn malformed_keys_and_signatures_are_refused() {
        let points = [
            p256::AffinePoint::GENERATOR.to_sec1_point(false).as_bytes().to_vec(),
            p384::AffinePoint::GENERATOR.to_sec1_point(false).as_bytes().to_vec(),
            p521::AffinePoint::GENERATOR.to_sec1_point(false).as_bytes().to_vec(),
        ];
        let other_keys = [vec![], vec![0], vec![4; 133]];

        // The last two are the ECDSA signatures (0, 0) and (1, 1).
        let signatures: [&[u8]; 5] = [
            &[],
            &[0; 128],
            &[0xff; 200],
            &[0x30, 6, 2, 1, 0, 2, 1, 0],
            &[0x30, 6, 2, 1, 1, 2, 1, 1],
        ];

        for algorithm in ALGORITHMS.all {
            for key in points.iter().chain(&other_keys) {
                for signature in signatures {
                    let result = algorithm.verify_signature(key, b"message", signature);
                    assert!(result.is_err(), "{algorithm:?} {key:?} {signature:?}");
                }
            }
        }
    }
}
