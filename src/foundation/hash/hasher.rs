//! The SHA-256 hasher for packages and files.

use sha2::Sha256;
use sha2::digest::consts::U32;
use sha2::digest::{FixedOutput, HashMarker, Output, OutputSizeUser, Update};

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
            Sha256Impl::Sha2(hasher) => hasher.update(bytes),
            Sha256Impl::Ring(context) => context.update(bytes),
        }
    }
}

impl FixedOutput for Sha256Hasher {
    fn finalize_into(self, digest: &mut Output<Self>) {
        match self.0 {
            Sha256Impl::Sha2(hasher) => hasher.finalize_into(digest),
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
