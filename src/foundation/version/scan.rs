//! The grammar of version numbers, shared by versions and constraint terms (facts/providers 11.1).
//!
//! One to three numbers separated by dots, then optionally `-PRE`, then optionally `+META`. Like
//! the tools, this accepts a trailing dot and an empty PRE or META at the very end. Numbers beyond
//! 64 bits crash the tools and are refused here. PRE and META end up in file names, so they cannot
//! contain path separators. Unlike the tools, this requires both to be valid in semantic
//! versioning.

use std::cmp::Ordering;

use semver::{BuildMetadata, Prerelease};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct VersionParts {
    /// One to three numbers.
    pub(super) numbers: Vec<u64>,
    /// The prerelease, or empty.
    pub(super) pre: Prerelease,
    /// The build metadata, or empty.
    pub(super) meta: BuildMetadata,
}

impl VersionParts {
    /// The number at `index`, if it was written.
    pub(super) fn number(&self, index: usize) -> Option<u64> {
        self.numbers.get(index).copied()
    }
}

/// Why a text is not a version number. Completes a sentence that starts with "`TEXT`" or "it".
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum ScanError {
    #[error("is empty")]
    Empty,
    #[error("begins with a `v`")]
    VPrefix,
    #[error("has a part that is not a number")]
    NotANumber,
    #[error("has a number that does not fit into 64 bits")]
    TooLarge,
    #[error("has more than three numbers")]
    TooManyNumbers,
    /// Also an empty prerelease before a `+`.
    #[error(
        "has a prerelease or build part with characters other than letters, digits, `.` and `-`"
    )]
    InvalidSuffix,
    /// As in `-a..b` or `-01`.
    #[error("has an empty identifier after `-` or `+`, or a prerelease number with a leading zero")]
    InvalidIdentifier,
}

/// Reads a version number. `text` must not contain anything else.
pub(super) fn scan(text: &str) -> Result<VersionParts, ScanError> {
    if text.is_empty() {
        return Err(ScanError::Empty);
    }

    let digits_end = text.find(|c: char| !(c.is_ascii_digit() || c == '.')).unwrap_or(text.len());
    let (numbers, suffix) = text.split_at(digits_end);
    let prefixed = text.strip_prefix(['v', 'V']);
    if prefixed.is_some_and(|number| number.starts_with(|c: char| c.is_ascii_digit())) {
        return Err(ScanError::VPrefix);
    }

    let numbers = scan_numbers(numbers, suffix.is_empty())?;
    let (pre, meta) = scan_suffix(suffix)?;
    Ok(VersionParts { numbers, pre, meta })
}

/// Reads the numbers. If `is_at_end` is set, nothing follows them and a trailing dot is accepted.
fn scan_numbers(text: &str, is_at_end: bool) -> Result<Vec<u64>, ScanError> {
    let text = if is_at_end { text.strip_suffix('.').unwrap_or(text) } else { text };
    let numbers: Vec<u64> = text.split('.').map(scan_number).collect::<Result<_, _>>()?;
    if numbers.len() > 3 {
        return Err(ScanError::TooManyNumbers);
    }
    Ok(numbers)
}

fn scan_number(digits: &str) -> Result<u64, ScanError> {
    if digits.is_empty() {
        return Err(ScanError::NotANumber);
    }
    digits.parse().map_err(|_| ScanError::TooLarge)
}

/// Reads `[-PRE][+META]`.
fn scan_suffix(text: &str) -> Result<(Prerelease, BuildMetadata), ScanError> {
    if !text.is_empty() && !text.starts_with(['-', '+']) {
        return Err(ScanError::NotANumber);
    }

    let (before, meta) = text.split_once('+').unwrap_or((text, ""));
    let has_meta = text.contains('+');
    let pre = before.strip_prefix('-').unwrap_or("");
    if before == "-" && has_meta {
        return Err(ScanError::InvalidSuffix);
    }
    if !pre.chars().chain(meta.chars()).all(is_suffix_char) {
        return Err(ScanError::InvalidSuffix);
    }

    let invalid = |_| ScanError::InvalidIdentifier;
    Ok((pre.parse().map_err(invalid)?, meta.parse().map_err(invalid)?))
}

fn is_suffix_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '.' || c == '-'
}

/// Compares two prereleases. An empty text is a release, which is highest.
///
/// The tools' order follows semantic versioning, with one defect (facts/providers 11.2): when the
/// parts are compared pairwise, the side that runs out of parts first is lower even if the current
/// parts differ, so `z` comes before `a.a`. The defect is reproduced, because the tools select
/// versions by this order.
pub(super) fn compare_prereleases(one: &str, other: &str) -> Ordering {
    if one.is_empty() || other.is_empty() {
        return one.is_empty().cmp(&other.is_empty());
    }
    sort_keys(one).cmp(sort_keys(other))
}

/// The steps of the comparison. Whether more parts follow is compared before the part itself.
/// Numbers are lower than words, and are compared by length, then as text.
fn sort_keys(text: &str) -> impl Iterator<Item = impl Ord + '_> {
    let mut parts = text.split('.').peekable();
    std::iter::from_fn(move || {
        let part = parts.next()?;
        let is_number = !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
        Some((parts.peek().is_some(), !is_number, is_number.then_some(part.len()), part))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_mistake_has_its_own_error() {
        use ScanError::{
            Empty, InvalidIdentifier, InvalidSuffix, NotANumber, TooLarge, TooManyNumbers, VPrefix,
        };

        let cases = [
            ("", Empty),
            ("v1.0", VPrefix),
            ("v", NotANumber),
            ("é1", NotANumber),
            ("1.x", NotANumber),
            ("1.-1", NotANumber),
            ("1.0.-beta", NotANumber),
            ("1..0", NotANumber),
            (".", NotANumber),
            ("1.0.0.0", TooManyNumbers),
            ("18446744073709551616", TooLarge),
            ("1.0.0-+a", InvalidSuffix),
            ("1.0.0-b_1", InvalidSuffix),
            ("1.0.0+a+b", InvalidSuffix),
            ("1.0.0-01", InvalidIdentifier),
            ("1.0.0-a..b", InvalidIdentifier),
            ("1.0.0+.", InvalidIdentifier),
        ];

        for (text, problem) in cases {
            assert_eq!(scan(text), Err(problem), "{text:?}");
        }
    }

    #[test]
    fn refuses_suffixes_that_would_leave_their_directory() {
        for text in ["1.0.0/..", "1.0.0-../x", "1.0.0-a\\b", "1.0.0+a/b", "1.0.0-\u{2025}"] {
            assert!(scan(text).is_err(), "{text:?}");
        }
    }

    #[test]
    fn prerelease_order_matches_the_tools() {
        let ascending = [
            "1", "2", "01", "10", "Beta1", "a", "alpha", "beta1", "beta10", "beta2", "z", "1.0",
            "a.a", "a.1.1", "",
        ];

        for pair in ascending.windows(2) {
            let lower = pair[0];
            let higher = pair[1];
            assert_eq!(compare_prereleases(lower, higher), Ordering::Less, "{lower} {higher}");
            assert_eq!(compare_prereleases(higher, lower), Ordering::Greater, "{higher} {lower}");
        }
    }
}
