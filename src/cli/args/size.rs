//! Sizes and counts on the command line.

use std::num::NonZeroUsize;

/// Parses `17B`, `500M` or `5 GiB`. Units are powers of 1024, with or without `iB` or `B`. Only `0`
/// needs no unit.
pub(crate) fn parse_size(text: &str) -> Result<u64, String> {
    if text == "0" {
        return Ok(0);
    }

    let invalid = || "expected a whole number with a unit, e.g. `500MiB` or `5GiB`".to_owned();
    let digits = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let factor: u64 = match text[digits.len()..].to_ascii_uppercase().as_str() {
        "B" => 1,
        "K" | "KB" | "KI" | "KIB" => 1 << 10,
        "M" | "MB" | "MI" | "MIB" => 1 << 20,
        "G" | "GB" | "GI" | "GIB" => 1 << 30,
        "T" | "TB" | "TI" | "TIB" => 1 << 40,
        _ => return Err(invalid()),
    };

    let number: u64 = digits.trim().parse().map_err(|_| invalid())?;
    number.checked_mul(factor).ok_or_else(invalid)
}

/// Parses a count that must be at least 1, for clap.
pub(crate) fn parse_positive(text: &str) -> Result<NonZeroUsize, String> {
    text.parse().map_err(|_| "expected a whole number of at least 1".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_need_a_unit() {
        for (text, size) in [
            ("0", 0),
            ("17B", 17),
            ("1k", 1 << 10),
            ("500MB", 500 << 20),
            ("5 GiB", 5 << 30),
            ("2T", 2 << 40),
        ] {
            assert_eq!(parse_size(text), Ok(size), "{text}");
        }

        for text in ["", "1024", "5i", "GiB", "-1", "1.5G", "5X", "99999999999T", "1 000"] {
            assert!(parse_size(text).is_err(), "{text}");
        }
    }
}
