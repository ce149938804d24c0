//! Escapes in quoted strings: Go's in the native syntax, JSON's in the other.

use crate::hcl1::lexer::Dialect;

/// Replaces the escapes in `raw`, the text between the quotes. In native syntax, `${…}` is copied
/// unchanged.
pub(super) fn unescape(raw: &str, dialect: Dialect) -> Result<String, String> {
    let mut text = String::with_capacity(raw.len());
    let mut rest = raw;
    while let Some(first) = rest.chars().next() {
        if dialect == Dialect::Native && rest.starts_with("${") {
            let end = interpolation_end(rest);
            text.push_str(&rest[..end]);
            rest = &rest[end..];
        } else if first == '\\' {
            let (character, after) = parse_escape(&rest[1..], dialect)?;
            text.push(character);
            rest = after;
        } else {
            text.push(first);
            rest = &rest[first.len_utf8()..];
        }
    }

    Ok(text)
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

fn parse_escape(after: &str, dialect: Dialect) -> Result<(char, &str), String> {
    let unknown = || Err("the string has an unknown escape".to_owned());
    let Some(kind) = after.chars().next() else {
        return unknown();
    };

    let rest = &after[kind.len_utf8()..];
    let plain = |character| Ok((character, rest));
    match (kind, dialect) {
        ('"' | '\\', _) => plain(kind),
        ('b', _) => plain('\u{8}'),
        ('f', _) => plain('\u{c}'),
        ('n', _) => plain('\n'),
        ('r', _) => plain('\r'),
        ('t', _) => plain('\t'),
        ('u', Dialect::Json) => parse_utf16_escape(rest),
        ('a', Dialect::Native) => plain('\u{7}'),
        ('v', Dialect::Native) => plain('\u{b}'),
        ('u', Dialect::Native) => parse_hex_escape(rest, 4),
        ('U', Dialect::Native) => parse_hex_escape(rest, 8),
        // The tools refuse `\/` although it is valid JSON (facts/login 4.3).
        _ => unknown(),
    }
}

/// A code point of exactly `digits` hexadecimal digits.
fn parse_hex_escape(text: &str, digits: usize) -> Result<(char, &str), String> {
    let code = text
        .get(..digits)
        .filter(|code| code.chars().all(|digit| digit.is_ascii_hexdigit()))
        .and_then(|code| u32::from_str_radix(code, 16).ok())
        .and_then(char::from_u32);

    match code {
        Some(character) => Ok((character, &text[digits..])),
        None => Err("the string has an escape with an invalid code".to_owned()),
    }
}

/// JSON's `\uXXXX`, which appears twice for characters beyond the basic multilingual plane.
fn parse_utf16_escape(text: &str) -> Result<(char, &str), String> {
    let invalid = || "the string has an escape with an invalid code".to_owned();
    let unit = |text: &str| {
        text.get(..4)
            .filter(|code| code.bytes().all(|digit| digit.is_ascii_hexdigit()))
            .and_then(|code| u16::from_str_radix(code, 16).ok())
    };

    let first = unit(text).ok_or_else(invalid)?;
    let rest = &text[4..];
    let second = rest.strip_prefix("\\u").and_then(unit);

    let mut decoded = char::decode_utf16([first].into_iter().chain(second));
    let character = decoded.next().and_then(Result::ok).ok_or_else(invalid)?;

    // If both units form one character, both are consumed. Otherwise the second one is a separate
    // escape.
    let consumed = if character.len_utf16() == 2 { 6 } else { 0 };
    Ok((character, &rest[consumed..]))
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
            (r"\x41", None),
            (r"\uD800", None),
            (r"\101", None),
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
            (r"\x41", None),
            (r"a${b\n", Some("a${b\n")),
        ] {
            assert_eq!(unescape(raw, Dialect::Json).ok().as_deref(), expected, "{raw}");
        }
    }
}
