//! Blocks and arguments from either syntax, as far as this program needs them.

use super::problem::Location;
use crate::config::values::ExpressionText;

/// The maximum depth at which lists and objects in an argument are read.
pub const MAX_VALUE_DEPTH: usize = 32;

/// The part of a file or block that the schema selects.
#[derive(Debug, Clone, Default)]
pub(super) struct Content {
    pub(super) attributes: Vec<Attribute>,
    pub(super) blocks: Vec<Block>,
}

impl Content {
    pub(super) fn attribute(&self, name: &str) -> Option<&Attribute> {
        self.attributes.iter().find(|attribute| attribute.name == name)
    }

    pub(super) fn blocks(&self, kind: &str) -> impl Iterator<Item = &Block> {
        self.blocks.iter().filter(move |block| block.kind == kind)
    }
}

/// A block with as many labels as the schema requires.
#[derive(Debug, Clone)]
pub(super) struct Block {
    pub(super) kind: &'static str,
    pub(super) labels: Vec<String>,
    pub(super) content: Content,
    pub(super) at: Location,
}

#[derive(Debug, Clone)]
pub(super) struct Attribute {
    pub(super) name: String,
    pub(super) value: Value,
    /// The whole expression, which sources may depend on.
    pub(super) text: ExpressionText,
    pub(super) at: Location,
}

impl Attribute {
    /// An argument with its `value`, as far as that is constant, and its `text`.
    ///
    /// Of a file outside the repository, only constants can be evaluated, so
    /// that none of its values enters a computed source (promise 5).
    pub(super) fn new(name: String, value: Value, text: ExpressionText, at: Location) -> Self {
        let is_constant = value == Value::Null || value.as_text().is_some();
        let text = if at.is_outside && !is_constant { text.outside(&at.file) } else { text };
        Self { name, value, text, at }
    }

    pub(super) fn named(&self) -> (String, ExpressionText) {
        (self.name.clone(), self.text.clone())
    }
}

/// A value as far as it is known without evaluating anything but constants.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Value {
    Null,
    Bool(bool),
    /// A number as the tools print it.
    Number(String),
    Text(String),
    List(Vec<Value>),
    /// Keys and values in the order in which they were written. If a key is not a constant, the
    /// whole object is dynamic.
    Object(Vec<(String, Value)>),
    /// A reference such as `aws.west`: its names, without indexes.
    Reference(Vec<String>),
    /// Anything that needs evaluation.
    Dynamic,
}

impl Value {
    /// A constant as a string, converted as the tools do.
    pub(super) fn as_text(&self) -> Option<String> {
        match self {
            Self::Text(text) | Self::Number(text) => Some(text.clone()),
            Self::Bool(value) => Some(value.to_string()),
            Self::Null | Self::List(_) | Self::Object(_) | Self::Reference(_) | Self::Dynamic => {
                None
            }
        }
    }

    /// The names in a reference to a provider, which may be a string. Here, keywords such as `true`
    /// are names too.
    pub(super) fn names(&self) -> Option<Vec<String>> {
        match self {
            Self::Reference(names) => Some(names.clone()),
            Self::Text(text) => Some(text.split('.').map(str::to_owned).collect()),
            Self::Null => Some(vec!["null".to_owned()]),
            Self::Bool(value) => Some(vec![value.to_string()]),
            Self::Number(_) | Self::List(_) | Self::Object(_) | Self::Dynamic => None,
        }
    }

    pub(super) fn as_bool(&self) -> Option<bool> {
        if let Self::Bool(value) = self {
            return Some(*value);
        }
        None
    }
}
