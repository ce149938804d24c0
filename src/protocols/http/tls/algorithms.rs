//! The TLS algorithms: everything in `ring`, plus the keys that Go accepts and `ring` does not.
//!
//! These are P-521, SHA-512 with the other curves, and RSA keys below 2048 bits.

use p521::ecdsa::signature::hazmat::PrehashVerifier;
use p521::elliptic_curve::sec1::ToEncodedPoint;
use rsa::pkcs1::der::Decode;
use rsa::pkcs8::AssociatedOid;
use rsa::traits::PublicKeyParts;
use rsa::{BigUint, Pkcs1v15Sign, Pss, RsaPublicKey};
use rustls::crypto::{
    ActiveKeyExchange, CryptoProvider, SharedSecret, SupportedKxGroup, WebPkiSupportedAlgorithms,
};
use rustls::{NamedGroup, PeerMisbehaved, SignatureScheme};
use rustls_pki_types::{
    AlgorithmIdentifier, InvalidSignature, SignatureVerificationAlgorithm, alg_id,
};
use sha2_0_10::digest::DynDigest;
use sha2_0_10::{Digest, Sha256, Sha384, Sha512};
use webpki::ring;

/// The length of a number on P-521, in bytes.
const P521_LEN: usize = 66;

/// The lengths in bits of the RSA keys that only Go accepts.
const SHORT_RSA: std::ops::Range<usize> = 1024..2048;

/// The algorithms of `ring`, plus those that the tools also accept, such as P-521.
pub fn crypto_provider() -> CryptoProvider {
    let mut provider = rustls::crypto::ring::default_provider();
    provider.signature_verification_algorithms = ALGORITHMS;
    provider.kx_groups.push(&P521Group);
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
        &PSS_SHA256,
        &PSS_SHA384,
        &PSS_SHA512,
        &PKCS1_SHA256,
        &PKCS1_SHA384,
        &PKCS1_SHA512,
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
        (SignatureScheme::RSA_PSS_SHA256, &[&PSS_SHA256]),
        (SignatureScheme::RSA_PSS_SHA384, &[&PSS_SHA384]),
        (SignatureScheme::RSA_PSS_SHA512, &[&PSS_SHA512]),
        (SignatureScheme::RSA_PKCS1_SHA256, &[&PKCS1_SHA256]),
        (SignatureScheme::RSA_PKCS1_SHA384, &[&PKCS1_SHA384]),
        (SignatureScheme::RSA_PKCS1_SHA512, &[&PKCS1_SHA512]),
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

static PSS_SHA256: Rsa =
    Rsa { ring: ring::RSA_PSS_2048_8192_SHA256_LEGACY_KEY, verify_short: pss::<Sha256> };
static PSS_SHA384: Rsa =
    Rsa { ring: ring::RSA_PSS_2048_8192_SHA384_LEGACY_KEY, verify_short: pss::<Sha384> };
static PSS_SHA512: Rsa =
    Rsa { ring: ring::RSA_PSS_2048_8192_SHA512_LEGACY_KEY, verify_short: pss::<Sha512> };
static PKCS1_SHA256: Rsa =
    Rsa { ring: ring::RSA_PKCS1_2048_8192_SHA256, verify_short: pkcs1::<Sha256> };
static PKCS1_SHA384: Rsa =
    Rsa { ring: ring::RSA_PKCS1_2048_8192_SHA384, verify_short: pkcs1::<Sha384> };
static PKCS1_SHA512: Rsa =
    Rsa { ring: ring::RSA_PKCS1_2048_8192_SHA512, verify_short: pkcs1::<Sha512> };

/// Verifies a signature, given the key, the message and the signature.
type Verify<Key, Error> = fn(&Key, &[u8], &[u8]) -> Result<(), Error>;

/// ECDSA with a combination of curve and hash that `ring` lacks.
#[derive(Debug)]
struct Ecdsa {
    curve: AlgorithmIdentifier,
    hash: AlgorithmIdentifier,
    verify: Verify<[u8], p521::ecdsa::Error>,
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
    // The library refuses a hash as short as SHA-256. Leading zeros keep its value.
    let hash = D::digest(message);
    let mut padded = [0; P521_LEN];
    padded[P521_LEN - hash.len()..].copy_from_slice(&hash);

    let signature = p521::ecdsa::Signature::from_der(signature)?;
    p521::ecdsa::VerifyingKey::from_sec1_bytes(key)?.verify_prehash(&padded, &signature)
}

/// An RSA algorithm of `ring`, extended to short keys.
#[derive(Debug)]
struct Rsa {
    ring: &'static dyn SignatureVerificationAlgorithm,
    /// Used instead of `ring` for keys with a length in [`SHORT_RSA`].
    verify_short: Verify<RsaPublicKey, rsa::Error>,
}

impl SignatureVerificationAlgorithm for Rsa {
    fn verify_signature(
        &self,
        key: &[u8],
        message: &[u8],
        signature: &[u8],
    ) -> Result<(), InvalidSignature> {
        match short_rsa_key(key) {
            Some(key) => {
                (self.verify_short)(&key, message, signature).map_err(|_| InvalidSignature)
            }
            None => self.ring.verify_signature(key, message, signature),
        }
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.ring.public_key_alg_id()
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.ring.signature_alg_id()
    }
}

fn short_rsa_key(der: &[u8]) -> Option<RsaPublicKey> {
    let key = rsa::pkcs1::RsaPublicKey::from_der(der).ok()?;
    let modulus = BigUint::from_bytes_be(key.modulus.as_bytes());
    let exponent = BigUint::from_bytes_be(key.public_exponent.as_bytes());

    RsaPublicKey::new(modulus, exponent).ok().filter(|key| SHORT_RSA.contains(&key.n().bits()))
}

fn pss<D: Digest + DynDigest + Send + Sync + 'static>(
    key: &RsaPublicKey,
    message: &[u8],
    signature: &[u8],
) -> rsa::Result<()> {
    key.verify(Pss::new::<D>(), &D::digest(message), signature)
}

fn pkcs1<D: Digest + AssociatedOid>(
    key: &RsaPublicKey,
    message: &[u8],
    signature: &[u8],
) -> rsa::Result<()> {
    key.verify(Pkcs1v15Sign::new::<D>(), &D::digest(message), signature)
}

/// Key exchange on P-521. With TLS 1.2, a server may only use a certificate on a curve that the
/// client offers here.
#[derive(Debug)]
struct P521Group;

struct P521Exchange {
    secret: p521::SecretKey,
    public: p521::EncodedPoint,
}

impl SupportedKxGroup for P521Group {
    fn start(&self) -> Result<Box<dyn ActiveKeyExchange>, rustls::Error> {
        let mut bytes = [0; P521_LEN];
        rustls::crypto::ring::default_provider().secure_random.fill(&mut bytes)?;
        // Leaves 521 bits. The chance that they are not a valid key is below 2^-260.
        bytes[0] &= 1;

        let secret = p521::SecretKey::from_slice(&bytes);
        let secret = secret.map_err(|_| rustls::Error::FailedToGetRandomBytes)?;
        let public = secret.public_key().to_encoded_point(false);
        Ok(Box::new(P521Exchange { secret, public }))
    }

    fn name(&self) -> NamedGroup {
        NamedGroup::secp521r1
    }
}

impl ActiveKeyExchange for P521Exchange {
    fn complete(self: Box<Self>, peer: &[u8]) -> Result<SharedSecret, rustls::Error> {
        let peer = p521::PublicKey::from_sec1_bytes(peer);
        let peer = peer.map_err(|_| PeerMisbehaved::InvalidKeyShare)?;
        let shared = p521::ecdh::diffie_hellman(self.secret.to_nonzero_scalar(), peer.as_affine());
        Ok(SharedSecret::from(&shared.raw_secret_bytes()[..]))
    }

    fn pub_key(&self) -> &[u8] {
        self.public.as_bytes()
    }

    fn group(&self) -> NamedGroup {
        NamedGroup::secp521r1
    }
}

#[cfg(test)]
mod tests {
    use super::{ALGORITHMS, P521Group, PeerMisbehaved, SupportedKxGroup, ToEncodedPoint};

    #[test]
    fn malformed_keys_and_signatures_are_refused() {
        let points = [
            p256::AffinePoint::GENERATOR.to_encoded_point(false).as_bytes().to_vec(),
            p384::AffinePoint::GENERATOR.to_encoded_point(false).as_bytes().to_vec(),
            p521::AffinePoint::GENERATOR.to_encoded_point(false).as_bytes().to_vec(),
        ];
        // A modulus of 1024 bits and the exponent 3, in DER.
        let rsa_key = [vec![0x30, 0x81, 135, 2, 0x81, 129, 0], vec![0xff; 128], vec![2, 1, 3]];
        let other_keys = [rsa_key.concat(), vec![], vec![0], vec![4; 133]];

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

    #[test]
    fn invalid_key_shares_are_refused() {
        let valid = p521::AffinePoint::GENERATOR.to_encoded_point(false).as_bytes().to_vec();
        let truncated = valid[..100].to_vec();
        let infinity = vec![0];
        let mut off_curve = valid;
        off_curve[100] ^= 1;

        for share in [vec![], truncated, infinity, off_curve] {
            let error = P521Group.start().unwrap().complete(&share).err();
            assert_eq!(error, Some(PeerMisbehaved::InvalidKeyShare.into()));
        }
    }
}
