//! SHA-256 digests.

use std::fmt::{self, Write};
use std::str::FromStr;

use sha2::Digest;

use crate::diagnostic::{Classification, Classify, ErrorKind};
use crate::hash::hasher::Sha256Hasher;
use crate::serde_string::{deserialize_from_string, serialize_as_string};

/// A SHA-256 digest. `Display` prints lower-case hex digits; `FromStr` accepts 64 digits in either
/// case.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Sha256Digest(pub [u8; 32]);

impl Sha256Digest {
    /// Hashes `bytes`.
    pub fn compute(bytes: &[u8]) -> Self {
        Self(Sha256Hasher::digest(bytes).into())
    }
}

impl FromStr for Sha256Digest {
    type Err = DigestError;

    fn from_str(text: &str) -> Result<Self, DigestError> {
        decode(text.as_bytes()).map(Self).ok_or_else(|| DigestError(text.to_owned()))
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

        for byte in self.0 {
            f.write_char(char::from(DIGITS[usize::from(byte >> 4)]))?;
            f.write_char(char::from(DIGITS[usize::from(byte & 15)]))?;
        }
        Ok(())
    }
}

serialize_as_string!(Sha256Digest);
deserialize_from_string!(Sha256Digest);

/// A text that is not 64 hex digits.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not a SHA-256 digest; expected 64 hexadecimal digits")]
pub struct DigestError(pub(crate) String);

impl Classify for DigestError {
    fn classify(&self) -> Classification {
        ErrorKind::Local.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
}
