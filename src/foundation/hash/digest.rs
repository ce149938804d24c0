//! SHA-256 digests, and the hasher that computes them for packages and files.

use std::fmt;
use std::str::FromStr;

use sha2::Sha256;
use sha2::digest::consts::U32;
use sha2::digest::{FixedOutput, HashMarker, Output, OutputSizeUser, Update};

use crate::diagnostic::ParseError;
use crate::macros::{deserialize_from_string, serialize_as_string};

/// A SHA-256 digest. `Display` prints lower-case hex digits; `FromStr` accepts 64 digits in either
/// case.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Sha256Digest(pub [u8; 32]);

impl Sha256Digest {
    /// Hashes `bytes`.
    pub fn compute(bytes: &[u8]) -> Self {
        Self(<Sha256Hasher as sha2::Digest>::digest(bytes).into())
    }
}

impl FromStr for Sha256Digest {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        decode(text.as_bytes()).map(Self).ok_or_else(|| {
            ParseError::local(format!(
                "`{text}` is not a SHA-256 digest; expected 64 hexadecimal digits"
            ))
        })
    }
}

fn decode(text: &[u8]) -> Option<[u8; 32]> {
    let (pairs, []) = text.as_chunks::<2>() else {
        return None;
    };
    let pairs: &[[u8; 2]; 32] = pairs.try_into().ok()?;

    let mut bytes = [0; 32];
    for (byte, [high, low]) in bytes.iter_mut().zip(pairs) {
        *byte = nibble(*high)? << 4 | nibble(*low)?;
    }
    Some(bytes)
}

fn nibble(digit: u8) -> Option<u8> {
    char::from(digit).to_digit(16)?.try_into().ok()
}

impl fmt::Display for Sha256Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const DIGITS: &[u8; 16] = b"0123456789abcdef";

        let pairs = self.0.map(|byte| [byte >> 4, byte & 15].map(|half| DIGITS[usize::from(half)]));
        f.write_str(str::from_utf8(pairs.as_flattened()).expect("the digits are ASCII"))
    }
}

serialize_as_string!(Sha256Digest);
deserialize_from_string!(Sha256Digest);

/// Computes SHA-256 with the fastest code for this processor. Use it through [`sha2::Digest`].
///
/// `sha2` uses the processor's SHA instructions. Without them, the assembly code of `ring` is
/// faster than the portable code of `sha2`.
#[derive(Clone)]
pub struct Sha256Hasher(Sha256Impl);

#[derive(Clone)]
enum Sha256Impl {
    Sha2(Sha256),
    Ring(ring::digest::Context),
}

impl Sha256Hasher {
    fn with_sha2() -> Self {
        Self(Sha256Impl::Sha2(Sha256::default()))
    }

    fn with_ring() -> Self {
        Self(Sha256Impl::Ring(ring::digest::Context::new(&ring::digest::SHA256)))
    }
}

impl Default for Sha256Hasher {
    fn default() -> Self {
        if is_ring_faster() { Self::with_ring() } else { Self::with_sha2() }
    }
}

impl HashMarker for Sha256Hasher {}

impl OutputSizeUser for Sha256Hasher {
    type OutputSize = U32;
}

impl Update for Sha256Hasher {
    fn update(&mut self, bytes: &[u8]) {
        match &mut self.0 {
            Sha256Impl::Sha2(hasher) => Update::update(hasher, bytes),
            Sha256Impl::Ring(context) => context.update(bytes),
        }
    }
}

impl FixedOutput for Sha256Hasher {
    fn finalize_into(self, digest: &mut Output<Self>) {
        match self.0 {
            Sha256Impl::Sha2(hasher) => FixedOutput::finalize_into(hasher, digest),
            Sha256Impl::Ring(context) => digest.copy_from_slice(context.finish().as_ref()),
        }
    }
}

#[cfg(target_arch = "x86_64")]
fn is_ring_faster() -> bool {
    !std::arch::is_x86_feature_detected!("sha")
}

#[cfg(target_arch = "aarch64")]
fn is_ring_faster() -> bool {
    !std::arch::is_aarch64_feature_detected!("sha2")
}

/// Of the other architectures, `ring` has assembly code only for 32-bit ARM.
#[cfg(not(any(target_arch = "x86_64", target_arch = "aarch64")))]
fn is_ring_faster() -> bool {
    cfg!(target_arch = "arm")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hash::Sha256Digest;

    const TEXT: &str = "71b8d997a1e5253c03a5ded749434bac74dce505c5e58da43d56efc29d2dd9eb";

    #[test]
    fn digests_parse_and_print_the_same() {
        let digest: Sha256Digest = TEXT.parse().unwrap();
        assert_eq!(digest.to_string(), TEXT);
        assert_eq!(TEXT.to_uppercase().parse(), Ok(digest));
    }

    #[test]
    fn refuses_other_lengths_and_characters() {
        let long = format!("{TEXT}00");
        let non_hex = TEXT.replace('7', "g");
        let non_ascii = format!("{}é", &TEXT[2..]);

        for text in ["", &TEXT[1..], &TEXT[2..], &long, &non_hex, &non_ascii] {
            assert!(text.parse::<Sha256Digest>().is_err(), "{text}");
        }
    }

    fn digest(hasher: &Sha256Hasher) -> Sha256Digest {
        Sha256Digest(hasher.clone().finalize_fixed().into())
    }

    #[test]
    fn both_backends_match_the_example_of_fips_180() {
        for mut hasher in [Sha256Hasher::with_sha2(), Sha256Hasher::with_ring()] {
            hasher.update(b"abc");

            assert_eq!(
                digest(&hasher).to_string(),
                "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
            );
        }
    }

    #[test]
    fn both_backends_give_the_same_digest_after_every_chunk() {
        let bytes: Vec<u8> = (0..=250).cycle().take(2000).collect();

        // A block has 64 bytes.
        for chunk_len in [1, 63, 64, 65, 1000] {
            let mut with_sha2 = Sha256Hasher::with_sha2();
            let mut with_ring = Sha256Hasher::with_ring();
            assert_eq!(digest(&with_sha2), digest(&with_ring));

            for chunk in bytes.chunks(chunk_len) {
                with_sha2.update(chunk);
                with_ring.update(chunk);
                assert_eq!(digest(&with_sha2), digest(&with_ring), "chunks of {chunk_len} bytes");
            }
        }
    }
}
