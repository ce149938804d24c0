//! The tree for HCL 1 and its JSON syntax.

use provender_foundation::diagnostic::Position;

/// The items of a file or object in the order in which they were written. Nothing is merged.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Body {
    pub items: Vec<Item>,
}

/// An item: `key = value`, or `key "label" { … }` with the labels as additional keys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Item {
    /// The key and the labels. Never empty.
    pub keys: Vec<Key>,
    pub value: Value,
    /// Whether the item was written with `=`. Always true in JSON.
    pub(crate) assigned: bool,
}

impl Item {
    pub(crate) fn position(&self) -> Position {
        self.keys.first().map_or(self.value.position, |key| key.position)
    }
}

/// A key or label without its quotes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Key {
    pub text: String,
    pub(crate) position: Position,
}

/// A value with the position of its first character.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Value {
    pub kind: ValueKind,
    pub(crate) position: Position,
}

/// The type and content of a value in HCL 1 or its JSON form.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ValueKind {
    /// `null`, which only exists in JSON.
    Null,
    Bool(bool),
    /// A number as written.
    Number(String),
    /// A string with its escapes replaced.
    String(String),
    List(Vec<Value>),
    Object(Body),
}

impl ValueKind {
    /// The type for messages, with its article.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool(_) => "a boolean",
            Self::Number(_) => "a number",
            Self::String(_) => "a string",
            Self::List(_) => "a list",
            Self::Object(_) => "an object",
        }
    }

    /// The elements if the value is a list. A single value is not converted.
    pub fn as_list(&self) -> Option<&[Value]> {
        if let Self::List(values) = self { Some(values) } else { None }
    }

    pub(crate) fn as_object(&self) -> Option<&Body> {
        if let Self::Object(body) = self { Some(body) } else { None }
    }
}

/// The syntax of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dialect {
    Native,
    Json,
}
