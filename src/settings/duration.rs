//! Parses durations such as `7d`, for options, variables and the project file.

use std::time::Duration;

/// Parses `500ms`, `30s`, `10m`, `2h`, `90d` or `2w`. Only `0` needs no unit.
///
/// Fails if the unit is missing or unknown, or the number is not a `u32`. The error describes the
/// expected form.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    if text == "0" {
        return Ok(Duration::ZERO);
    }

    let invalid =
        || "expected a whole number with a unit, e.g. `30s`, `10m`, `2h` or `7d`".to_owned();
    let digits = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let unit = match &text[digits.len()..] {
        "ms" => Duration::from_millis(1),
        "s" => Duration::from_secs(1),
        "m" => Duration::from_mins(1),
        "h" => Duration::from_hours(1),
        "d" => Duration::from_hours(24),
        "w" => Duration::from_hours(7 * 24),
        _ => return Err(invalid()),
    };

    let number: u32 = digits.parse().map_err(|_| invalid())?;
    Ok(unit * number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_need_a_unit() {
        for (text, hours) in [
            ("0", 0),
            ("3600000ms", 1),
            ("3600s", 1),
            ("120m", 2),
            ("3h", 3),
            ("2d", 48),
            ("1w", 168),
        ] {
            assert_eq!(parse_duration(text), Ok(Duration::from_secs(hours * 3600)), "{text}");
        }

        for text in ["", "30", "h", "-1d", "1.5h", "2 h", "2y", "99999999999d"] {
            assert!(parse_duration(text).is_err(), "{text}");
        }
    }
}
