//! Reads JSON documents member by member. Error messages contain the location, and members that
//! this version does not know are kept when a document is rewritten.
//!
//! The documents may come from untrusted mirrors. Known attacks, and the answer to each:
//! - *Nesting that exhausts the stack*: refused by the parser.
//! - *Oversized documents*: the caller limits the size.
//! - *A null or another type in place of an object*, which crashes the tools: an error with its
//!   location.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::document::go_json::is_same_name;
use crate::failure::{Advice, ExitCode, Failure};

/// The members of an object, ordered bytewise by key.
pub(super) type Members = BTreeMap<String, Value>;

/// An object and its location in the document.
#[derive(Debug)]
pub(super) struct Object {
    place: String,
    members: Members,
}

impl Object {
    /// Parses the first JSON value in `document`. Text after it is ignored (facts/providers 8.5).
    pub(super) fn parse(document: &[u8]) -> Result<Self, JsonDocumentError> {
        let mut values = serde_json::Deserializer::from_slice(document).into_iter::<Value>();
        match values.next() {
            Some(Ok(value)) => Self::of(String::new(), value),
            Some(Err(source)) => Err(JsonDocumentError::Syntax { source }),
            None => Err(JsonDocumentError::Empty),
        }
    }

    /// Reads `value` as the object at `place`.
    pub(super) fn of(place: String, value: Value) -> Result<Self, JsonDocumentError> {
        match value {
            Value::Object(members) => Ok(Self { place, members: members.into_iter().collect() }),
            Value::Null
            | Value::Bool(_)
            | Value::Number(_)
            | Value::String(_)
            | Value::Array(_) => Err(wrong_kind(place, "an object", &value)),
        }
    }

    /// The location of a member, for messages.
    pub(super) fn place_of(&self, key: &str) -> String {
        if self.place.is_empty() {
            return key.to_owned();
        }
        format!("{}.{key}", self.place)
    }

    /// Removes and returns a member. Null is treated as missing.
    pub(super) fn take(&mut self, key: &str) -> Option<Value> {
        self.members.remove(key).filter(|value| !value.is_null())
    }

    /// Refuses a second member that the tools would read as this one. They ignore the case of names
    /// and use the last match.
    fn refuse_doubled(&self, key: &str) -> Result<(), JsonDocumentError> {
        let is_other = |name: &&String| *name != key && is_same_name(name, key);
        match self.members.keys().find(is_other) {
            Some(name) => Err(self.invalid(name, DoubledMember(key.to_owned()))),
            None => Ok(()),
        }
    }

    /// Removes and returns a string.
    pub(super) fn take_text(&mut self, key: &str) -> Result<Option<String>, JsonDocumentError> {
        self.refuse_doubled(key)?;
        self.take(key).map(|value| text(self.place_of(key), value)).transpose()
    }

    /// Removes and returns a required string.
    pub(super) fn take_required_text(&mut self, key: &str) -> Result<String, JsonDocumentError> {
        self.take_text(key)?.ok_or_else(|| self.missing(key))
    }

    /// Removes and returns a required integer.
    pub(super) fn take_required_number(&mut self, key: &str) -> Result<u64, JsonDocumentError> {
        let value = self.take(key).ok_or_else(|| self.missing(key))?;
        value
            .as_u64()
            .ok_or_else(|| wrong_kind(self.place_of(key), "a non-negative integer", &value))
    }

    /// Removes and returns an object.
    pub(super) fn take_object(&mut self, key: &str) -> Result<Option<Self>, JsonDocumentError> {
        self.refuse_doubled(key)?;
        self.take(key).map(|value| Self::of(self.place_of(key), value)).transpose()
    }

    /// Removes and returns the elements of a list, each with its location. A missing list is empty.
    pub(super) fn take_list(
        &mut self,
        key: &str,
    ) -> Result<Vec<(String, Value)>, JsonDocumentError> {
        self.refuse_doubled(key)?;
        let place = self.place_of(key);
        let elements = match self.take(key) {
            None => return Ok(Vec::new()),
            Some(Value::Array(elements)) => elements,
            Some(other) => return Err(wrong_kind(place, "a list", &other)),
        };
        let numbered = elements.into_iter().enumerate();
        Ok(numbered.map(|(index, value)| (format!("{place}[{index}]"), value)).collect())
    }

    /// Removes and returns a list of strings. A missing list is empty.
    pub(super) fn take_texts(&mut self, key: &str) -> Result<Vec<String>, JsonDocumentError> {
        let elements = self.take_list(key)?;
        elements.into_iter().map(|(place, value)| text(place, value)).collect()
    }

    /// The error for a missing member.
    pub(super) fn missing(&self, key: &str) -> JsonDocumentError {
        JsonDocumentError::Missing { place: self.place_of(key) }
    }

    /// The error for a member with an invalid text.
    pub(super) fn invalid(
        &self,
        key: &str,
        source: impl std::error::Error + Send + Sync + 'static,
    ) -> JsonDocumentError {
        JsonDocumentError::Invalid { place: self.place_of(key), source: Box::new(source) }
    }

    /// The members that have not been removed. A map that was emptied would keep its memory.
    pub(super) fn rest(self) -> Members {
        if self.members.is_empty() { Members::new() } else { self.members }
    }
}

/// A member that the tools would read as another one.
#[derive(Debug, thiserror::Error)]
#[error("the tools would read it as `{0}`")]
struct DoubledMember(String);

fn text(place: String, value: Value) -> Result<String, JsonDocumentError> {
    match value {
        Value::String(text) => Ok(text),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::Array(_) | Value::Object(_) => {
            Err(wrong_kind(place, "a string", &value))
        }
    }
}

fn wrong_kind(place: String, wanted: &'static str, value: &Value) -> JsonDocumentError {
    let found = match value {
        Value::Null => "null",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "a string",
        Value::Array(_) => "a list",
        Value::Object(_) => "an object",
    };
    if place.is_empty() {
        return JsonDocumentError::NotAnObject { found };
    }
    JsonDocumentError::WrongKind { place, wanted, found }
}

/// Prints members in the format of mirrors: indented by two spaces, with keys in byte order and
/// without a final line break (facts/providers 7.7).
pub(super) fn render(members: Members) -> String {
    format!("{:#}", as_value(members))
}

/// Refuses a document if this program would write it differently. Other programs might read
/// something else in it, e.g. because of duplicate members, members that differ in case, or text
/// after the end.
pub(super) fn refuse_other_text(document: &[u8], own: &str) -> Result<(), JsonDocumentError> {
    if document == own.as_bytes() { Ok(()) } else { Err(JsonDocumentError::OtherText) }
}

pub(super) fn as_value(members: Members) -> Value {
    Value::Object(members.into_iter().collect())
}

/// Why a JSON document cannot be used. Locations are member names joined with dots.
#[derive(Debug, thiserror::Error)]
pub enum JsonDocumentError {
    #[error("the document is empty")]
    Empty,
    #[error("the document is not JSON")]
    Syntax {
        /// Contains the line and column.
        source: serde_json::Error,
    },
    /// The document is JSON, but of another shape.
    #[error("the document has other members than expected")]
    Unexpected {
        /// Names the member, and contains the line and column.
        source: serde_json::Error,
    },
    #[error("the document contains too many values")]
    TooManyValues,
    #[error("the document must be an object, not {found}")]
    NotAnObject {
        /// The actual type, with its article.
        found: &'static str,
    },
    #[error("expected {wanted} in `{place}`, found {found}")]
    WrongKind {
        place: String,
        /// The expected type, with its article.
        wanted: &'static str,
        /// The actual type, with its article.
        found: &'static str,
    },
    /// The member is missing or null.
    #[error("`{place}` is missing")]
    Missing { place: String },
    #[error("`{place}` is invalid")]
    Invalid { place: String, source: Box<dyn std::error::Error + Send + Sync> },
    #[error(
        "the text differs from what `provender` writes, so other programs may read it differently"
    )]
    OtherText,
    #[error("the document has format version `{found}`, but this program only supports version 1")]
    FormatVersion { found: String },
}

impl Failure for JsonDocumentError {
    fn advice(&self) -> Advice {
        match self {
            Self::FormatVersion { .. } => ExitCode::Local
                .hint("use the version of `provender` that wrote the document, or a newer one"),
            Self::Empty
            | Self::Syntax { .. }
            | Self::Unexpected { .. }
            | Self::TooManyValues
            | Self::NotAnObject { .. }
            | Self::WrongKind { .. }
            | Self::Missing { .. }
            | Self::Invalid { .. }
            | Self::OtherText => ExitCode::Local.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(document: &str) -> String {
        Object::parse(document.as_bytes()).unwrap_err().to_string()
    }

    #[test]
    fn only_objects_are_documents() {
        assert_eq!(refused(""), "the document is empty");
        assert_eq!(refused("null"), "the document must be an object, not null");
        assert_eq!(refused("{"), "the document is not JSON");
        assert!(Object::parse(b"{} trailing").is_ok());
    }

    #[test]
    fn deep_nesting_is_refused() {
        let document = format!("{}{}", "{\"a\":".repeat(10_000), "1");
        assert_eq!(refused(&document), "the document is not JSON");
    }

    #[test]
    fn nested_members_are_printed_in_byte_order() {
        let members = Object::parse(br#"{"b":{"z":1,"a":[]},"B":{}}"#).unwrap().rest();
        let text = "{\n  \"B\": {},\n  \"b\": {\n    \"a\": [],\n    \"z\": 1\n  }\n}";
        assert_eq!(render(members), text);
    }
}
