//! Decides whether and how to resume an interrupted download (RFC 9110, 13.1.5 and 14).

use std::ops::Range;

use reqwest::header::{HeaderMap, HeaderValue, IF_RANGE, RANGE};

use crate::http::response::header_str;

/// Identifies a file byte for byte: a strong entity tag or a date.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Validator(HeaderValue);

impl Validator {
    /// The validator of a complete response, if it has one that is strong enough.
    pub(crate) fn from_headers(headers: &HeaderMap) -> Option<Self> {
        if header_str(headers, "accept-ranges")
            .is_some_and(|units| units.eq_ignore_ascii_case("none"))
        {
            return None;
        }

        match headers.get("etag") {
            Some(tag) if tag.as_bytes().starts_with(b"\"") => Some(Self(tag.clone())),
            // With a weak tag, the server does not guarantee the same bytes.
            Some(_) => None,
            None => Self::from_last_modified(headers),
        }
    }

    /// Uses `Last-Modified` as the validator if it is at least a second older than the response. A
    /// newer file could change again without getting a new date.
    fn from_last_modified(headers: &HeaderMap) -> Option<Self> {
        let modified = httpdate::parse_http_date(header_str(headers, "last-modified")?).ok()?;
        let now = httpdate::parse_http_date(header_str(headers, "date")?).ok()?;
        let age = now.duration_since(modified).ok()?;
        if age.as_secs() < 1 {
            return None;
        }

        headers.get("last-modified").cloned().map(Self)
    }

    /// Adds the headers to request everything from `offset` on, if the file is still the same.
    pub(crate) fn request_from_offset(&self, headers: &mut HeaderMap, offset: u64) {
        request_from_offset(headers, offset);
        headers.insert(IF_RANGE, self.0.clone());
    }

    /// Adds the headers to request the bytes in `range`, if the file is still the same.
    pub(crate) fn request_range(&self, headers: &mut HeaderMap, range: &Range<u64>) {
        insert_range_header(headers, &format!("{}-{}", range.start, range.end - 1));
        headers.insert(IF_RANGE, self.0.clone());
    }

    /// Whether a partial response belongs to the same file, according to its headers.
    pub(crate) fn matches(&self, headers: &HeaderMap) -> bool {
        let is_entity_tag = self.0.as_bytes().starts_with(b"\"");
        let name = if is_entity_tag { "etag" } else { "last-modified" };
        headers.get(name).is_none_or(|value| *value == self.0)
    }
}

/// Adds the header to request everything from `offset` on, even if the file has changed.
pub(crate) fn request_from_offset(headers: &mut HeaderMap, offset: u64) {
    insert_range_header(headers, &format!("{offset}-"));
}

fn insert_range_header(headers: &mut HeaderMap, range: &str) {
    // Without the header, the server sends the whole file, which also works.
    if let Ok(range) = HeaderValue::from_str(&format!("bytes={range}")) {
        headers.insert(RANGE, range);
    }
}

/// The range of a partial response: `bytes FIRST-LAST/TOTAL`, where the total may be `*`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ContentRange {
    pub(crate) first: u64,
    pub(crate) last: u64,
    pub(crate) total: Option<u64>,
}

impl ContentRange {
    pub(crate) fn from_headers(headers: &HeaderMap) -> Option<Self> {
        let (unit, range) = header_str(headers, "content-range")?.trim().split_once(' ')?;
        let (bounds, total) = range.trim().split_once('/')?;
        let (first, last) = bounds.split_once('-')?;
        let range = Self {
            first: parse_number(first)?,
            last: parse_number(last)?,
            total: if total == "*" { None } else { Some(parse_number(total)?) },
        };

        let is_valid = range.first <= range.last && range.last < range.total.unwrap_or(u64::MAX);
        (unit.eq_ignore_ascii_case("bytes") && is_valid).then_some(range)
    }

    /// Whether the range starts at `offset` and ends at the end of a file of `total` bytes, if that
    /// is known.
    pub(crate) fn is_remainder(&self, offset: u64, total: Option<u64>) -> bool {
        let total = total.or(self.total);
        self.first == offset
            && self.total.is_none_or(|total_size| Some(total_size) == total)
            && total.is_none_or(|total| self.last + 1 == total)
    }
}

fn parse_number(text: &str) -> Option<u64> {
    let is_digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if is_digits { text.parse().ok() } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: (&str, &str) = ("date", "Sun, 06 Nov 1994 08:49:37 GMT");

    fn header_map(pairs: &[(&'static str, &'static str)]) -> HeaderMap {
        pairs
            .iter()
            .map(|(name, value)| (name.parse().unwrap(), HeaderValue::from_static(value)))
            .collect()
    }

    #[test]
    fn only_strong_validators_count() {
        let earlier = ("last-modified", "Sun, 06 Nov 1994 08:49:30 GMT");
        let same = ("last-modified", "Sun, 06 Nov 1994 08:49:37 GMT");

        for (pairs, expected) in [
            (vec![("etag", "\"a\"")], Some("\"a\"")),
            (vec![("etag", "W/\"a\"")], None),
            (vec![("etag", "W/\"a\""), earlier, NOW], None),
            (vec![earlier, NOW], Some(earlier.1)),
            (vec![same, NOW], None),
            (vec![earlier], None),
            (vec![("etag", "\"a\""), ("accept-ranges", "none")], None),
            (vec![], None),
        ] {
            let expected = expected.map(|text| Validator(HeaderValue::from_static(text)));
            assert_eq!(Validator::from_headers(&header_map(&pairs)), expected, "{pairs:?}");
        }
    }

    #[test]
    fn content_ranges_are_read_strictly() {
        let range = |value| ContentRange::from_headers(&header_map(&[("content-range", value)]));
        let valid = ContentRange { first: 5, last: 9, total: Some(10) };
        assert_eq!(range("bytes 5-9/10"), Some(valid));
        assert_eq!(range("bytes 5-9/*"), Some(ContentRange { total: None, ..valid }));

        for value in [
            "bytes 9-5/10",
            "bytes 5-10/10",
            "items 5-9/10",
            "bytes 5-9",
            "bytes */10",
            "bytes +5-9/10",
            "bytes 5-9/99999999999999999999999",
        ] {
            assert_eq!(range(value), None, "{value}");
        }
    }

    #[test]
    fn only_the_exact_remainder_is_accepted() {
        let range = |first, last, total| ContentRange { first, last, total };
        for (range, continues) in [
            (range(5, 9, Some(10)), true),
            (range(5, 9, None), true),
            (range(4, 9, Some(10)), false),
            (range(6, 9, Some(10)), false),
            (range(5, 8, Some(10)), false),
            (range(5, 10, Some(11)), false),
        ] {
            assert_eq!(range.is_remainder(5, Some(10)), continues, "{range:?}");
        }

        assert!(range(5, 9, Some(10)).is_remainder(5, None));
        assert!(!range(5, 8, Some(10)).is_remainder(5, None));
    }

    #[test]
    fn partial_response_with_another_etag_does_not_match() {
        let validator = Validator::from_headers(&header_map(&[("etag", "\"a\"")])).unwrap();
        assert!(validator.matches(&header_map(&[("etag", "\"a\"")])));
        assert!(validator.matches(&header_map(&[NOW])));
        assert!(!validator.matches(&header_map(&[("etag", "\"b\"")])));
    }
}
