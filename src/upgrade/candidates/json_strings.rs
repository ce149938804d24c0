//! Finds the strings of a value in a JSON file, and the bytes that spell a part of one.

use std::ops::Range;

use serde::de::IgnoredAny;

use provender_foundation::diagnostic::{Location, Position, SourceText};
use provender_foundation::text;

/// The bytes between the quotes of each string in the value at `location`.
pub(super) fn json_literals(file: &str, location: &Location) -> Option<Vec<Range<usize>>> {
    // Locations do not count a byte order mark.
    let source = SourceText::new(text::decode(file.as_bytes()));
    let position = Position { line: location.line, column: location.column? };
    let mut start = file.len() - source.as_str().len() + source.offset(position)?;
    let end = start + value_length(file.get(start..)?)?;

    let mut literals = Vec::new();
    while let Some(offset) = file[start..end].find('"') {
        let quote = start + offset;
        start = quote + value_length(&file[quote..])?;
        literals.push(quote + 1..start - 1);
    }
    Some(literals)
}

/// The length of the JSON value at the start of `text`.
fn value_length(text: &str) -> Option<usize> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    values.next()?.ok()?;
    Some(values.byte_offset())
}

/// The text that the bytes `literal` of a JSON string stand for.
pub(super) fn unescape(literal: &str) -> Option<String> {
    serde_json::from_str(&format!("\"{literal}\"")).ok()
}

/// Calls `find` with the text that `literal` stands for, and returns the bytes of `literal` that
/// spell the range that it has found. Go writes `~>` as `~\u003e`.
pub(super) fn find_unescaped(
    literal: &str,
    find: impl Fn(&str) -> Option<Range<usize>>,
) -> Option<Range<usize>> {
    let text = unescape(literal)?;
    let range = find(&text)?;

    let spelled_length = |prefix: &str| {
        prefix.chars().fold(0, |offset, c| match literal.as_bytes()[offset..] {
            [b'\\', b'u', ..] => offset + r"\u0000".len() * c.len_utf16(),
            [b'\\', ..] => offset + 2,
            _ => offset + c.len_utf8(),
        })
    };
    Some(spelled_length(&text[..range.start])..spelled_length(&text[..range.end]))
}
