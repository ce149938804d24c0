//! A provider version (facts/providers 11.1, 11.2).

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

use semver::{BuildMetadata, Prerelease};

use crate::diagnostic::ParseError;
use crate::macros::{deserialize_from_string, serialize_as_string};
use crate::version::scan::{ScanError, compare_prereleases};
use crate::version::{label, scan};

/// A provider version: a semantic version that is parsed and ordered as in the tools.
///
/// Equality includes build metadata, precedence does not. The order is total: by precedence, then
/// by the metadata as text. `Display` prints the canonical text, which always has three numbers.
///
/// # Examples
///
/// ```
/// use provender_foundation::version::Version;
///
/// let release: Version = "1.10".parse()?;
/// assert_eq!(release.to_string(), "1.10.0");
/// assert!(release > "1.9.0".parse::<Version>()?);
/// assert!(release > "1.10.0-rc1".parse::<Version>()?);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Version(semver::Version);

impl Version {
    /// A release, without prerelease and build metadata.
    pub fn new(major: u64, minor: u64, patch: u64) -> Self {
        Self(semver::Version::new(major, minor, patch))
    }

    /// Builds a version from scanned parts.
    pub(super) fn from_parts(numbers: [u64; 3], pre: Prerelease, build: BuildMetadata) -> Self {
        let [major, minor, patch] = numbers;
        Self(semver::Version { major, minor, patch, pre, build })
    }

    /// `1` in `1.2.3`.
    pub fn major(&self) -> u64 {
        self.0.major
    }

    /// `2` in `1.2.3`; 0 if the text omitted it.
    pub fn minor(&self) -> u64 {
        self.0.minor
    }

    /// `3` in `1.2.3`; 0 if the text omitted it.
    pub fn patch(&self) -> u64 {
        self.0.patch
    }

    /// The prerelease without its hyphen, or empty.
    pub fn pre(&self) -> &Prerelease {
        &self.0.pre
    }

    /// The build metadata without its plus sign, or empty.
    pub fn meta(&self) -> &BuildMetadata {
        &self.0.build
    }

    /// Whether the version has a prerelease part, such as `rc1` in `1.2.0-rc1`.
    pub fn is_prerelease(&self) -> bool {
        !self.0.pre.is_empty()
    }

    /// Whether this is exactly 0.0.0, which the tools treat as "no version" and never select (facts
    /// 11.9).
    pub fn is_unspecified(&self) -> bool {
        *self == Self::new(0, 0, 0)
    }

    /// Compares by precedence, which ignores build metadata (facts/providers 11.2).
    pub fn cmp_precedence(&self, other: &Self) -> Ordering {
        self.numbers()
            .cmp(&other.numbers())
            .then_with(|| compare_prereleases(self.pre(), other.pre()))
    }

    /// Whether a move from `other` to this version is an upgrade. Unlike in the tools' order, `rc10`
    /// is newer than `rc9`.
    pub fn is_newer_than(&self, other: &Self) -> bool {
        let order = self.numbers().cmp(&other.numbers());
        let order = order.then_with(|| label::compare(self.pre(), other.pre()));
        order.then_with(|| self.cmp(other)).is_gt()
    }

    pub(super) fn numbers(&self) -> [u64; 3] {
        [self.0.major, self.0.minor, self.0.patch]
    }
}

impl PartialOrd for Version {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Version {
    fn cmp(&self, other: &Self) -> Ordering {
        // Test for equality first, which is much faster than ordering the prerelease and metadata
        // texts.
        if self.0 == other.0 {
            return Ordering::Equal;
        }

        self.cmp_precedence(other).then_with(|| self.meta().as_str().cmp(other.meta()))
    }
}

impl FromStr for Version {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let scanned = scan::scan(text).map_err(|problem| invalid(text, problem))?;
        let numbers = [0, 1, 2].map(|index| scanned.number(index).unwrap_or(0));
        Ok(Self::from_parts(numbers, scanned.pre, scanned.meta))
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

serialize_as_string!(Version);
deserialize_from_string!(Version);

/// Writes `-PRE` and `+META`, each only if it is not empty.
pub(super) fn write_suffix(f: &mut fmt::Formatter<'_>, pre: &str, meta: &str) -> fmt::Result {
    if !pre.is_empty() {
        write!(f, "-{pre}")?;
    }
    if !meta.is_empty() {
        write!(f, "+{meta}")?;
    }
    Ok(())
}

/// The error for a text that is not a provider version.
fn invalid(text: &str, problem: ScanError) -> ParseError {
    let error = ParseError::new(format!("`{text}` is not a version: it {problem}"));
    if problem == ScanError::VPrefix {
        error.hint(format!("remove the `v`: `{}`", &text[1..]))
    } else if problem == ScanError::NotANumber && text.starts_with(['=', '~', '>', '<', '!']) {
        error.hint("use an exact version without an operator")
    } else {
        error
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnostic::Classify as _;

    fn version(text: &str) -> Version {
        text.parse().unwrap()
    }

    #[test]
    fn canonical_text_parses_back() {
        let cases = [
            ("1", "1.0.0"),
            ("01.2", "1.2.0"),
            ("1.0.0.", "1.0.0"),
            ("1.0.0-", "1.0.0"),
            ("1-beta.1+b", "1.0.0-beta.1+b"),
        ];

        for (text, canonical) in cases {
            assert_eq!(version(text).to_string(), canonical);
            assert_eq!(version(canonical), version(text));
        }
    }

    #[test]
    fn build_metadata_affects_order_but_not_precedence() {
        let plain = version("1.0.0");
        let with_metadata = version("1.0.0+a");

        assert_eq!(plain.cmp_precedence(&with_metadata), Ordering::Equal);
        assert!(plain < with_metadata && plain != with_metadata);
    }

    #[test]
    fn only_plain_zero_is_unspecified() {
        assert!(version("0").is_unspecified());
        for text in ["0.0.1", "0.0.0-a", "0.0.0+a"] {
            assert!(!version(text).is_unspecified(), "{text}");
        }
    }

    #[test]
    fn message_and_hint_describe_the_mistake() {
        let error = "v1.2".parse::<Version>().unwrap_err();
        assert_eq!(error.to_string(), "`v1.2` is not a version: it begins with a `v`");
        assert_eq!(error.hints(), ["remove the `v`: `1.2`"]);
    }
}
