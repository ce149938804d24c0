//! Parses ages such as `7d`, for command-line options and the project file.

use std::time::Duration;

/// Parses `90`, `90d`, `2h` or `30m`. A number alone means days.
pub(crate) fn parse_age(text: &str) -> Result<Duration, String> {
    let digits = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let unit = match &text[digits.len()..] {
        "" | "d" => 24 * 60 * 60,
        "h" => 60 * 60,
        "m" => 60,
        _ => 0,
    };
    let number = digits.parse::<u32>().ok().filter(|_| unit > 0);
    let age = number.map(|number| Duration::from_secs(u64::from(number) * unit));
    age.ok_or_else(|| "expected an age, e.g. `30d`, `2h` or `30m`".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ages_are_days_unless_they_have_a_unit() {
        for (text, hours) in [("0", 0), ("2", 48), ("2d", 48), ("3h", 3), ("120m", 2)] {
            assert_eq!(parse_age(text), Ok(Duration::from_secs(hours * 3600)), "{text}");
        }
        for text in ["", "h", "-1", "1.5h", "2 h", "2w", "99999999999"] {
            assert!(parse_age(text).is_err(), "{text}");
        }
    }
}
