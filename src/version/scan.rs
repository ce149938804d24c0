//! The grammar of version numbers, shared by versions and constraint terms (facts/providers 11.1).
//!
//! One to three numbers separated by dots, then optionally `-PRE`, then optionally `+META`. Like
//! the tools, this accepts a trailing dot and an empty PRE or META at the very end. Numbers beyond
//! 64 bits crash the tools and are refused here. PRE and META end up in file names, so they cannot
//! contain path separators. Unlike the tools, this requires both to be valid in semantic versioning.

use semver::{BuildMetadata, Prerelease};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Scanned {
    /// One to three numbers.
    pub(super) numbers: Vec<u64>,
    /// The prerelease, or empty.
    pub(super) pre: Prerelease,
    /// The build metadata, or empty.
    pub(super) meta: BuildMetadata,
}

impl Scanned {
    /// The number at `index`, if it was written.
    pub(super) fn number(&self, index: usize) -> Option<u64> {
        self.numbers.get(index).copied()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ScanProblem {
    Empty,
    Prefix,
    NotANumber,
    TooLarge,
    TooManyNumbers,
    /// Invalid characters in the prerelease or build metadata, or an empty prerelease before a `+`.
    Suffix,
    /// An empty identifier, as in `-a..b`, or a leading zero in a prerelease, as in `-01`.
    Identifier,
}

impl ScanProblem {
    /// The predicate for messages, which follows "`TEXT`" or "it".
    pub(super) fn phrase(self) -> &'static str {
        match self {
            Self::Empty => "is empty",
            Self::Prefix => "begins with a `v`",
            Self::NotANumber => "has a part that is not a number",
            Self::TooLarge => "has a number that does not fit into 64 bits",
            Self::TooManyNumbers => "has more than three numbers",
            Self::Suffix => {
                "has a prerelease or build part with characters other than letters, digits, `.` and `-`"
            }
            Self::Identifier => {
                "has an empty identifier after `-` or `+`, or a prerelease number with a leading zero"
            }
        }
    }
}

/// Reads a version number. `text` must not contain anything else.
pub(super) fn scan(text: &str) -> Result<Scanned, ScanProblem> {
    if text.is_empty() {
        return Err(ScanProblem::Empty);
    }
    let digits_end = text.find(|c: char| !(c.is_ascii_digit() || c == '.')).unwrap_or(text.len());
    let (numbers, suffix) = text.split_at(digits_end);
    let prefixed = text.strip_prefix(['v', 'V']);
    if prefixed.is_some_and(|number| number.starts_with(|c: char| c.is_ascii_digit())) {
        return Err(ScanProblem::Prefix);
    }
    let numbers = scan_numbers(numbers, suffix.is_empty())?;
    let (pre, meta) = scan_suffix(suffix)?;
    Ok(Scanned { numbers, pre, meta })
}

/// Reads the numbers. If `is_whole` is set, nothing follows them and a trailing dot is accepted.
fn scan_numbers(text: &str, is_whole: bool) -> Result<Vec<u64>, ScanProblem> {
    let text = if is_whole { text.strip_suffix('.').unwrap_or(text) } else { text };
    let numbers: Vec<u64> = text.split('.').map(scan_number).collect::<Result<_, _>>()?;
    if numbers.len() > 3 {
        return Err(ScanProblem::TooManyNumbers);
    }
    Ok(numbers)
}

fn scan_number(digits: &str) -> Result<u64, ScanProblem> {
    if digits.is_empty() {
        return Err(ScanProblem::NotANumber);
    }
    digits.parse().map_err(|_| ScanProblem::TooLarge)
}

/// Reads `[-PRE][+META]`.
fn scan_suffix(text: &str) -> Result<(Prerelease, BuildMetadata), ScanProblem> {
    if !text.is_empty() && !text.starts_with(['-', '+']) {
        return Err(ScanProblem::NotANumber);
    }
    let (before, meta) = text.split_once('+').unwrap_or((text, ""));
    let has_meta = text.contains('+');
    let pre = before.strip_prefix('-').unwrap_or("");
    if before == "-" && has_meta {
        return Err(ScanProblem::Suffix);
    }
    if !pre.chars().chain(meta.chars()).all(is_suffix_char) {
        return Err(ScanProblem::Suffix);
    }
    let invalid = |_| ScanProblem::Identifier;
    Ok((pre.parse().map_err(invalid)?, meta.parse().map_err(invalid)?))
}

fn is_suffix_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '.' || c == '-'
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_mistake_is_told_apart() {
        use ScanProblem::{
            Empty, Identifier, NotANumber, Prefix, Suffix, TooLarge, TooManyNumbers,
        };
        let cases = [
            ("", Empty),
            ("v1.0", Prefix),
            ("v", NotANumber),
            ("é1", NotANumber),
            ("1.x", NotANumber),
            ("1.-1", NotANumber),
            ("1.0.-beta", NotANumber),
            ("1..0", NotANumber),
            (".", NotANumber),
            ("1.0.0.0", TooManyNumbers),
            ("18446744073709551616", TooLarge),
            ("1.0.0-+a", Suffix),
            ("1.0.0-b_1", Suffix),
            ("1.0.0+a+b", Suffix),
            ("1.0.0-01", Identifier),
            ("1.0.0-a..b", Identifier),
            ("1.0.0+.", Identifier),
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
}
