//! Escapes in quoted strings. Both syntaxes have those of Go, and JSON also has surrogate pairs.

use crate::hcl1::tree::Dialect;

/// Why a string cannot be decoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum EscapeError {
    /// An escape that does not exist, or that has too few digits.
    Unknown,
    /// The escapes are well-formed, but do not give UTF-8 text.
    NotText,
}

/// Replaces the escapes in `raw`, the text between the quotes. In native syntax, `${…}` is copied
/// unchanged.
pub(super) fn unescape(raw: &str, dialect: Dialect) -> Result<String, EscapeError> {
    let mut bytes = Vec::with_capacity(raw.len());
    let mut rest = raw;
    while let Some(first) = rest.chars().next() {
        if first == '\\' {
            rest = push_escape(&rest[1..], dialect, &mut bytes)?;
            continue;
        }

        let is_interpolation = dialect == Dialect::Native && rest.starts_with("${");
        let end = if is_interpolation { interpolation_end(rest) } else { first.len_utf8() };
        bytes.extend_from_slice(&rest.as_bytes()[..end]);
        rest = &rest[end..];
    }

    String::from_utf8(bytes).map_err(|_| EscapeError::NotText)
}

/// The end of the `${…}` at the start of `text`, or the end of the text if it is not closed.
fn interpolation_end(text: &str) -> usize {
    let mut depth = 0_usize;
    for (offset, character) in text.char_indices() {
        match character {
            '{' => depth += 1,
            '}' if depth == 1 => return offset + 1,
            '}' => depth -= 1,
            _ => {}
        }
    }
    text.len()
}

/// Decodes the escape whose backslash precedes `text`, and returns the text after it.
fn push_escape<'t>(
    text: &'t str,
    dialect: Dialect,
    bytes: &mut Vec<u8>,
) -> Result<&'t str, EscapeError> {
    let kind = text.chars().next().ok_or(EscapeError::Unknown)?;
    let after = &text[kind.len_utf8()..];

    let (code, rest) = match kind {
        '"' | '\\' => (u32::from(kind), after),
        'a' => (0x07, after),
        'b' => (0x08, after),
        't' => (0x09, after),
        'n' => (0x0a, after),
        'v' => (0x0b, after),
        'f' => (0x0c, after),
        'r' => (0x0d, after),
        '0'..='7' => parse_digits(text, 8, 3)?,
        'x' => parse_digits(after, 16, 2)?,
        'u' if dialect == Dialect::Json => parse_utf16_escape(after)?,
        'u' => parse_digits(after, 16, 4)?,
        'U' => parse_digits(after, 16, 8)?,
        // The tools refuse `\/` although it is valid JSON (facts/login 4.3).
        _ => return Err(EscapeError::Unknown),
    };

    if matches!(kind, 'u' | 'U') {
        let character = char::from_u32(code).ok_or(EscapeError::NotText)?;
        bytes.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
    } else {
        bytes.push(u8::try_from(code).map_err(|_| EscapeError::NotText)?);
    }
    Ok(rest)
}

/// A number of exactly `count` digits, and the text after it.
fn parse_digits(text: &str, radix: u32, count: usize) -> Result<(u32, &str), EscapeError> {
    let digits = text.get(..count).filter(|digits| digits.chars().all(|c| c.is_digit(radix)));
    let code = digits.and_then(|digits| u32::from_str_radix(digits, radix).ok());

    Ok((code.ok_or(EscapeError::Unknown)?, &text[count..]))
}

/// JSON's `\uXXXX`, which appears twice for characters beyond the basic multilingual plane.
fn parse_utf16_escape(text: &str) -> Result<(u32, &str), EscapeError> {
    let (first, rest) = parse_digits(text, 16, 4)?;
    let second = rest.strip_prefix("\\u").and_then(|text| parse_digits(text, 16, 4).ok());

    Ok(match (first, second) {
        (0xD800..0xDC00, Some((second @ 0xDC00..0xE000, rest))) => {
            (0x1_0000 + ((first - 0xD800) << 10) + (second - 0xDC00), rest)
        }
        (_, _) => (first, rest),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn go_escapes_are_decoded() {
        for (raw, expected) in [
            (r#"a\"b\\c\u0041"#, Some("a\"b\\cA")),
            (r"\U0001F600\t", Some("\u{1F600}\t")),
            (r"${a\nb}\n", Some("${a\\nb}\n")),
            (r"$HOME", Some("$HOME")),
            (r"\q", None),
            (r"\x41\101\303\251", Some("AAé")),
            (r"\x4", None),
            (r"\xff", None),
            (r"\400", None),
            (r"\uD800", None),
            ("\\", None),
        ] {
            assert_eq!(unescape(raw, Dialect::Native).ok().as_deref(), expected, "{raw}");
        }
    }

    #[test]
    fn json_escapes_are_decoded() {
        for (raw, expected) in [
            (r"\u003c\ud83d\ude00", Some("<\u{1F600}")),
            (r"\u0041\u0042", Some("AB")),
            (r"\ud83d", None),
            (r"\ud83dx", None),
            (r"\/", None),
            (r"\x41", Some("A")),
            (r"a${b\n", Some("a${b\n")),
        ] {
            assert_eq!(unescape(raw, Dialect::Json).ok().as_deref(), expected, "{raw}");
        }
    }
}
