//! A module version, in the looser grammar that the tools accept from module registries
//! (facts/modules 3.4).
//!
//! Unlike provider versions, module versions may begin with `v`, may have any count of numbers, and
//! may have a prerelease without a hyphen (`1.0.0beta1`). Requests to registries use the normal
//! form, which cannot contain path separators.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

use crate::diagnostic::ParseError;
use crate::macros::{deserialize_from_string, serialize_as_string};
use crate::version::label;

/// The minimum count of numbers in the normal form.
const MIN_SEGMENTS: usize = 3;
/// The maximum count of numbers. The tools have no limit.
const MAX_SEGMENTS: usize = 64;

/// A module version. `Display` prints the normal form, which is used in requests to registries.
///
/// Equality compares the text, while precedence ignores build metadata. The derived order is only
/// for keys of maps; see `Self::cmp_precedence`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ModuleVersion {
    /// The numbers, padded with zeros to at least three.
    numbers: Vec<u64>,
    /// How many numbers the original text had, e.g. 2 for `1.5`.
    segment_count: usize,
    pre: String,
    meta: String,
}

impl ModuleVersion {
    /// The release `MAJOR.MINOR.PATCH`, without a prerelease or build metadata.
    pub fn from_numbers(numbers: [u64; MIN_SEGMENTS]) -> Self {
        let numbers = numbers.to_vec();
        Self { numbers, segment_count: MIN_SEGMENTS, pre: String::new(), meta: String::new() }
    }

    /// Whether both have the same major version, and below 1.0, the same minor version.
    pub fn is_compatible_with(&self, other: &Self) -> bool {
        let fixed = if self.numbers[0] == 0 { 2 } else { 1 };
        self.numbers[..fixed] == other.numbers[..fixed]
    }

    /// Whether the version has a prerelease part, such as `rc1` in `1.2.0-rc1`.
    pub fn is_prerelease(&self) -> bool {
        !self.pre.is_empty()
    }

    /// The numbers, starting with the major version. There are at least three.
    pub fn numbers(&self) -> &[u64] {
        &self.numbers
    }

    /// How many numbers the original text had, e.g. 2 for `1.5`.
    pub fn segment_count(&self) -> usize {
        self.segment_count
    }

    /// The version as parsed from its normal form, as in the names and lists of a mirror.
    #[must_use]
    pub fn normalized(&self) -> Self {
        Self { segment_count: self.numbers.len(), ..self.clone() }
    }

    /// Compares by precedence, which ignores build metadata. As in the tools, versions with
    /// different counts of numbers that differ only in trailing zeros are equal, whatever their
    /// prereleases.
    pub fn cmp_precedence(&self, other: &Self) -> Ordering {
        if self.numbers == other.numbers {
            return compare_prereleases(&self.pre, &other.pre);
        }

        let max_len = self.numbers.len().max(other.numbers.len());
        let number = |version: &Self, index| version.numbers.get(index).copied().unwrap_or(0);
        (0..max_len)
            .map(|index| number(self, index).cmp(&number(other, index)))
            .find(|order| *order != Ordering::Equal)
            .unwrap_or(Ordering::Equal)
    }

    /// A total order, which tells a newer version from an older one. It follows precedence, except
    /// that `rc10` comes after `rc9`. The tools' own comparison cannot sort, because three
    /// prereleases or versions with different counts of numbers can form a cycle.
    pub fn total_cmp(&self, other: &Self) -> Ordering {
        let numbers = trim_trailing_zeros(&self.numbers).cmp(trim_trailing_zeros(&other.numbers));
        numbers.then_with(|| label::compare(&self.pre, &other.pre))
    }
}

fn trim_trailing_zeros(numbers: &[u64]) -> &[u64] {
    let last = numbers.iter().rposition(|number| *number != 0);
    &numbers[..last.map_or(0, |last| last + 1)]
}

impl FromStr for ModuleVersion {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        parse_version(text)
            .ok_or_else(|| ParseError::new(format!("`{text}` is not a module version")))
    }
}

fn parse_version(text: &str) -> Option<ModuleVersion> {
    let text = text.strip_prefix('v').unwrap_or(text);
    let (rest, meta) = match text.split_once('+') {
        Some((rest, meta)) if is_valid_identifiers(meta) => (rest, meta),
        Some(_) => return None,
        None => (text, ""),
    };

    let end = rest.find(|c: char| !(c.is_ascii_digit() || c == '.')).unwrap_or(rest.len());
    let (numbers, pre) = rest.split_at(end);
    let mut numbers: Vec<u64> = numbers
        .split('.')
        .map(|digits| digits.parse::<i64>().ok()?.try_into().ok())
        .collect::<Option<_>>()?;
    let segment_count = numbers.len();
    if segment_count > MAX_SEGMENTS || !is_valid_prerelease(pre) {
        return None;
    }

    numbers.resize(segment_count.max(MIN_SEGMENTS), 0);
    Some(ModuleVersion {
        numbers,
        segment_count,
        pre: pre.strip_prefix('-').unwrap_or(pre).to_owned(),
        meta: meta.to_owned(),
    })
}

/// Any prerelease may follow a hyphen. Without a hyphen it must not begin with a digit. An empty
/// text is valid.
fn is_valid_prerelease(text: &str) -> bool {
    match text.strip_prefix('-') {
        Some(pre) => is_valid_identifiers(pre) || pre.is_empty(),
        None => text.is_empty() || is_valid_identifiers(text),
    }
}

fn is_valid_identifiers(text: &str) -> bool {
    let is_valid_identifier = |part: &str| {
        !part.is_empty()
            && part.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'~'))
    };
    text.split('.').all(is_valid_identifier)
}

/// The order of prereleases. An empty text is a release, which is highest.
fn compare_prereleases(one: &str, other: &str) -> Ordering {
    // A release follows its prereleases.
    if one.is_empty() || other.is_empty() {
        return one.is_empty().cmp(&other.is_empty());
    }

    let left_parts: Vec<&str> = one.split('.').collect();
    let right_parts: Vec<&str> = other.split('.').collect();
    let part = |parts: &[&str], index: usize| parts.get(index).copied().unwrap_or("").to_owned();
    (0..left_parts.len().max(right_parts.len()))
        .map(|index| compare_parts(&part(&left_parts, index), &part(&right_parts, index)))
        .find(|order| *order != Ordering::Equal)
        .unwrap_or(Ordering::Equal)
}

/// Numbers are lower than words. A missing part is lower than a number and higher than a word.
fn compare_parts(one: &str, other: &str) -> Ordering {
    if one == other {
        return Ordering::Equal;
    }

    match (one.parse::<i64>().ok(), other.parse::<i64>().ok()) {
        (_, Some(_)) if one.is_empty() => Ordering::Less,
        (_, None) if one.is_empty() => Ordering::Greater,
        (Some(_), _) if other.is_empty() => Ordering::Greater,
        (None, _) if other.is_empty() => Ordering::Less,
        (Some(_), None) => Ordering::Less,
        (None, Some(_)) => Ordering::Greater,
        (Some(first), Some(second)) => first.cmp(&second).then_with(|| one.cmp(other)),
        (None, None) => one.cmp(other),
    }
}

impl fmt::Display for ModuleVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let numbers: Vec<String> = self.numbers.iter().map(u64::to_string).collect();
        f.write_str(&numbers.join("."))?;
        crate::version::provider_version::write_suffix(f, &self.pre, &self.meta)
    }
}

serialize_as_string!(ModuleVersion);
deserialize_from_string!(ModuleVersion);

#[cfg(test)]
mod tests {
    use super::*;

    fn version(text: &str) -> ModuleVersion {
        text.parse().unwrap()
    }

    #[test]
    fn display_prints_the_normal_form() {
        for (text, normal) in [
            ("v1.0.0", "1.0.0"),
            ("1.1", "1.1.0"),
            ("01.0.0", "1.0.0"),
            ("1.0.0.1", "1.0.0.1"),
            ("1.0.0beta1", "1.0.0-beta1"),
            ("1.0.0-rc.1+b1", "1.0.0-rc.1+b1"),
        ] {
            assert_eq!(version(text).to_string(), normal);
            assert_eq!(version(normal).to_string(), normal);
        }
    }

    #[test]
    fn invalid_and_path_like_versions_are_refused() {
        for text in [
            "",
            "v",
            " 1.0.0",
            "1.0.0/..",
            "1..0",
            "1.0.",
            "1.0.0-a/b",
            "1.0.0+",
            "latest",
            "99999999999999999999",
            "9223372036854775808.0.0",
        ] {
            assert!(text.parse::<ModuleVersion>().is_err(), "{text:?}");
        }
    }

    #[test]
    fn precedence_matches_the_tools() {
        let ascending = [
            "0.9",
            "1.0.0-1",
            "1.0.0-alpha",
            "1.0.0-alpha.1",
            "1.0.0-beta.2",
            "1.0.0-beta.11",
            "1.0.0",
            "1.0.0.1",
            "1.9",
            "1.10",
        ];

        for pair in ascending.windows(2) {
            assert_eq!(
                version(pair[0]).cmp_precedence(&version(pair[1])),
                Ordering::Less,
                "{pair:?}"
            );
        }
        assert_eq!(version("1.0.0+a").cmp_precedence(&version("1")), Ordering::Equal);

        let mut sorted = ascending.map(version);
        sorted.reverse();
        sorted.sort_by(ModuleVersion::total_cmp);
        assert_eq!(sorted, ascending.map(version));
    }

    #[test]
    fn versions_with_cyclic_precedence_can_be_sorted() {
        let mut versions = Vec::new();
        for minor in 0..50 {
            let texts = ["-a", "-a.1", "-a.b", "", ".0", ".0-b"];
            versions.extend(texts.map(|text| version(&format!("1.{}.0{text}", minor % 7))));
        }

        versions.sort_by(ModuleVersion::total_cmp);
        assert!(versions.is_sorted_by(|a, b| a.total_cmp(b) != Ordering::Greater));
    }
}
