//! Sizes on the command line.

/// Parses `1024`, `500M` or `5 GiB`. Units are powers of 1024, with or without `iB` or `B`.
pub(crate) fn parse_size(text: &str) -> Result<u64, String> {
    let invalid = || "expected a size, e.g. `500MiB` or `5GiB`".to_owned();
    let digits = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let unit = text[digits.len()..].to_ascii_uppercase();
    let unit = unit.trim_end_matches('B').trim_end_matches('I');
    let factor: u64 = match unit {
        "" => 1,
        "K" => 1 << 10,
        "M" => 1 << 20,
        "G" => 1 << 30,
        "T" => 1 << 40,
        _ => return Err(invalid()),
    };
    let number: u64 = digits.trim().parse().map_err(|_| invalid())?;
    number.checked_mul(factor).ok_or_else(invalid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_parse_with_and_without_units() {
        for (text, size) in [
            ("0", 0),
            ("1024", 1024),
            ("17B", 17),
            ("1k", 1 << 10),
            ("500MB", 500 << 20),
            ("5 GiB", 5 << 30),
            ("2T", 2 << 40),
        ] {
            assert_eq!(parse_size(text), Ok(size), "{text}");
        }
        for text in ["", "GiB", "-1", "1.5G", "5X", "99999999999T", "1 000"] {
            assert!(parse_size(text).is_err(), "{text}");
        }
    }
}
