//! The hashes of providers and modules, as written in lock files and mirror indexes (facts/providers
//! 4.1 to 4.3).

use std::str::FromStr;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::diagnostic::ParseError;
use crate::hash::digest::Sha256Digest;
use crate::macros::{deserialize_from_string, display_field, serialize_as_string};

/// A package hash: `SCHEME:VALUE`. The value is not checked, and hashes are compared as text. They
/// are ordered bytewise, as in lock files. `Display` prints exactly the text that was parsed.
/// Clones share the text, since many root modules have the same hashes.
///
/// # Examples
///
/// ```
/// use provender_foundation::hash::{HashScheme, PackageHash, Sha256Digest};
///
/// let digest = Sha256Digest::compute(b"the bytes of a zip file");
/// assert_eq!(PackageHash::zh(digest).to_string(), format!("zh:{digest}"));
///
/// let unknown: PackageHash = "h9:anything".parse()?;
/// assert_eq!(unknown.scheme(), HashScheme::Other);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct PackageHash(Arc<str>);

/// The schemes that this program can compute. Hashes of other schemes are kept, but never match.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum HashScheme {
    /// `h1:`, computed over the files in the package.
    H1,
    /// `zh:`, computed over the bytes of the archive.
    Zh,
    /// Any prefix but `h1:` and `zh:`.
    Other,
}

impl PackageHash {
    /// The `zh:` hash of an archive with this digest.
    pub fn zh(digest: Sha256Digest) -> Self {
        Self(format!("zh:{digest}").into())
    }

    /// The `h1:` hash of a package whose list of files has this digest.
    pub fn h1(digest: Sha256Digest) -> Self {
        Self(format!("h1:{}", STANDARD.encode(digest.0)).into())
    }

    /// Classifies the text before the first `:`, case-sensitively.
    pub fn scheme(&self) -> HashScheme {
        match self.0.split_once(':') {
            Some(("h1", _)) => HashScheme::H1,
            Some(("zh", _)) => HashScheme::Zh,
            _ => HashScheme::Other,
        }
    }

    /// Whether the value is well-formed: the base64 of 32 bytes for `h1:`, 64 lower-case hex digits
    /// for `zh:`. Always true for unknown schemes.
    pub fn is_well_formed(&self) -> bool {
        let value = self.0.split_once(':').map_or("", |(_, value)| value);
        match self.scheme() {
            HashScheme::H1 => STANDARD.decode(value).is_ok_and(|bytes| bytes.len() == 32),
            HashScheme::Zh => {
                let digest = value.parse::<Sha256Digest>();
                digest.is_ok_and(|digest| digest.to_string() == value)
            }
            HashScheme::Other => true,
        }
    }

    /// `SCHEME:VALUE`, as in a lock file.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for PackageHash {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        match text.split_once(':') {
            Some((scheme, _)) if !scheme.is_empty() => Ok(Self(text.into())),
            _ => Err(invalid(text)),
        }
    }
}

display_field!(PackageHash, 0);

serialize_as_string!(PackageHash);
deserialize_from_string!(PackageHash);

/// The error for a text that is not of the form `SCHEME:VALUE`.
fn invalid(text: &str) -> ParseError {
    let message =
        format!("`{text}` is not a package hash; expected a scheme and a value, e.g. `h1:…`");
    let zh = text.parse().ok().map(PackageHash::zh);
    let hint = zh.map(|zh| format!("write the hash of an archive as `{zh}`"));
    ParseError::local(message).with_hint(hint)
}

/// The `h1:` hashes of a package's files. The tools omit hidden files when they copy a package to
/// use it a second time (facts/modules 3.3), so an installed copy may only match the first hash.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct ModuleHash {
    /// The hash of all files that are not hidden.
    pub visible: PackageHash,
    /// The hash of all files except those of git. Equal to `visible` if no file is hidden.
    pub all: PackageHash,
}

impl ModuleHash {
    /// Whether `copy` has the same files, or only lacks the hidden ones.
    pub fn matches_copy(&self, copy: &Self) -> bool {
        copy == self || (copy.visible == self.visible && copy.all == copy.visible)
    }

    /// The hashes in which two packages differ, for messages.
    pub fn differing_hashes<'h>(&'h self, other: &'h Self) -> (&'h PackageHash, &'h PackageHash) {
        if self.visible == other.visible {
            (&self.all, &other.all)
        } else {
            (&self.visible, &other.visible)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnostic::Classify as _;

    #[test]
    fn schemes_are_read_from_the_text() {
        let cases = [
            ("h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=", HashScheme::H1),
            ("zh:00", HashScheme::Zh),
            ("h1:", HashScheme::H1),
            ("h2:x:y", HashScheme::Other),
            ("H1:x", HashScheme::Other),
        ];

        for (text, scheme) in cases {
            let hash: PackageHash = text.parse().unwrap();
            assert_eq!(hash.scheme(), scheme, "{text}");
            assert_eq!(hash.to_string(), text);
        }
    }

    #[test]
    fn malformed_hashes_are_detected() {
        let hex = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
        for (text, is_well_formed) in [
            ("h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=", true),
            ("h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU", false),
            ("h1:aGVsbG8=", false),
            ("h1:", false),
            (&format!("zh:{hex}"), true),
            (&format!("zh:{}", hex.to_uppercase()), false),
            (&format!("zh:{}", &hex[2..]), false),
            ("h9:whatever", true),
        ] {
            let hash: PackageHash = text.parse().unwrap();
            assert_eq!(hash.is_well_formed(), is_well_formed, "{text}");
        }
    }

    #[test]
    fn refuses_text_without_scheme() {
        for text in ["", ":x", "h1", "deadbeef"] {
            assert!(text.parse::<PackageHash>().is_err(), "{text}");
        }
    }

    #[test]
    fn hashes_of_empty_input_match_known_values() {
        let hex = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
        let digest: Sha256Digest = hex.parse().unwrap();
        let h1 = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=";

        assert_eq!(PackageHash::h1(digest).as_str(), h1);
        assert_eq!(PackageHash::zh(digest).to_string(), format!("zh:{hex}"));
        assert_eq!(invalid(hex).hints().len(), 1);
    }
}
