//! An untyped JSON document, for rewriting files as Terraform does and for evaluating JSON values.
//! Keys are sorted, and numbers are kept as they are written.
//!
//! Nesting that would exhaust the stack is refused, and so are more values than a [`PartCount`]
//! allows.

use std::collections::BTreeMap;
use std::fmt;

use serde::de::{Error as _, MapAccess, SeqAccess, Visitor};
use serde::{Deserializer as _, Serialize, Serializer, ser};
use serde_json::value::RawValue;

use crate::json::escape_like_go;
use crate::text::PartCount;

/// The maximum nesting, which real documents never reach.
const MAX_DEPTH: usize = 64;

/// An untyped JSON value that keeps numbers exactly as they were written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum JsonTree {
    /// A number, `true`, `false` or `null`, as written.
    Literal(String),
    String(String),
    List(Vec<JsonTree>),
    /// An object with its keys in byte order. If a name is repeated, the last member is kept.
    Object(BTreeMap<String, JsonTree>),
}

/// Why a text cannot be parsed into a tree.
#[derive(Debug, thiserror::Error)]
pub enum JsonTreeError {
    /// The text is not JSON, continues after the first value, or has too many parts.
    #[error(transparent)]
    Syntax(#[from] serde_json::Error),
    #[error("the document is too deeply nested")]
    TooDeep,
}

/// What happens if an object has a name twice.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum DuplicateKeys {
    LastWins,
    Reject,
}

impl JsonTree {
    /// Parses the only value in `text`.
    pub fn parse(text: &[u8]) -> Result<Self, JsonTreeError> {
        let parts = PartCount::default();
        Self::from_raw(serde_json::from_slice(text)?, MAX_DEPTH, DuplicateKeys::LastWins, &parts)
    }

    /// Like [`Self::parse`], but refuses repeated names. Adds to the `parts` of a larger document.
    pub fn parse_unambiguous(text: &[u8], parts: &PartCount) -> Result<Self, JsonTreeError> {
        Self::from_raw(serde_json::from_slice(text)?, MAX_DEPTH, DuplicateKeys::Reject, parts)
    }

    fn from_raw(
        raw: &RawValue,
        depth: usize,
        duplicates: DuplicateKeys,
        parts: &PartCount,
    ) -> Result<Self, JsonTreeError> {
        let remaining_depth = depth.checked_sub(1).ok_or(JsonTreeError::TooDeep)?;
        let child = |raw: &RawValue| Self::from_raw(raw, remaining_depth, duplicates, parts);
        let text = raw.get();

        match text.as_bytes().first() {
            Some(b'"') => Ok(Self::String(serde_json::from_str(text)?)),
            Some(b'[') => {
                let elements = json_items(text.as_bytes(), parts)?.into_iter().map(child);
                Ok(Self::List(elements.collect::<Result<_, _>>()?))
            }
            Some(b'{') => {
                let members = json_members(text.as_bytes(), parts)?;
                let count = members.len();
                let members =
                    members.into_iter().map(|(key, raw)| child(raw).map(|value| (key, value)));
                let members: BTreeMap<_, _> = members.collect::<Result<_, _>>()?;

                if duplicates == DuplicateKeys::Reject && members.len() < count {
                    return Err(serde_json::Error::custom("an object has a duplicate key").into());
                }
                Ok(Self::Object(members))
            }
            Some(_) | None => Ok(Self::Literal(text.to_owned())),
        }
    }

    /// The members, if this is an object.
    pub fn as_object(&self) -> Option<&BTreeMap<String, Self>> {
        if let Self::Object(members) = self { Some(members) } else { None }
    }

    /// Prints the value, indented by two spaces and without a final line break.
    pub fn render(&self) -> String {
        escape_like_go(&serde_json::to_string_pretty(self).expect("literals are valid JSON"))
    }
}

impl Serialize for JsonTree {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Literal(text) => {
                let raw: &RawValue = serde_json::from_str(text).map_err(ser::Error::custom)?;
                raw.serialize(serializer)
            }
            Self::String(text) => text.serialize(serializer),
            Self::List(elements) => elements.serialize(serializer),
            Self::Object(members) => members.serialize(serializer),
        }
    }
}

/// The members of the object in `text`, in order and with repeated keys. Values stay unparsed.
///
/// Fails if `text` does not start with a valid JSON object, or `parts` exceeds its limit.
pub fn json_members<'t>(
    text: &'t [u8],
    parts: &PartCount,
) -> Result<Vec<(String, &'t RawValue)>, serde_json::Error> {
    serde_json::Deserializer::from_slice(text).deserialize_map(MembersVisitor(parts))
}

/// Like [`json_members`], for the items of a list.
pub fn json_items<'t>(
    text: &'t [u8],
    parts: &PartCount,
) -> Result<Vec<&'t RawValue>, serde_json::Error> {
    serde_json::Deserializer::from_slice(text).deserialize_seq(ItemsVisitor(parts))
}

struct MembersVisitor<'p>(&'p PartCount);

impl<'de> Visitor<'de> for MembersVisitor<'_> {
    type Value = Vec<(String, &'de RawValue)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        collect_counted(self.0, || map.next_entry())
    }
}

struct ItemsVisitor<'p>(&'p PartCount);

impl<'de> Visitor<'de> for ItemsVisitor<'_> {
    type Value = Vec<&'de RawValue>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
        collect_counted(self.0, || list.next_element())
    }
}

fn collect_counted<T, E: serde::de::Error>(
    parts: &PartCount,
    mut next: impl FnMut() -> Result<Option<T>, E>,
) -> Result<Vec<T>, E> {
    let mut values = Vec::new();
    while let Some(value) = next()? {
        parts.add(1).map_err(E::custom)?;
        values.push(value);
    }
    Ok(values)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deep_nesting_is_refused() {
        let deep = format!("{}{}", "[".repeat(100_000), "]".repeat(100_000));
        assert!(matches!(JsonTree::parse(deep.as_bytes()), Err(JsonTreeError::TooDeep)));
    }

    #[test]
    fn numbers_and_empty_collections_round_trip() {
        let text = "{\n  \"a\": [],\n  \"b\": {},\n  \"n\": 1.10e+05\n}";
        assert_eq!(JsonTree::parse(text.as_bytes()).unwrap().render(), text);
    }

    #[test]
    fn nested_values_are_indented_and_escaped_as_in_go() {
        let tree = JsonTree::parse(br#"{"<": [1e999 , "a&b", null]}"#).unwrap();
        let expected = "{\n  \"\\u003c\": [\n    1e999,\n    \"a\\u0026b\",\n    null\n  ]\n}";
        assert_eq!(tree.render(), expected);
    }
}
