//! Converts values and blocks of the HCL 1 tree to the types that settings need (facts/login 6.4).

use provender_foundation::diagnostic::Position;

use crate::hcl1::{Body, Item, Key, Value, ValueKind};

/// A value of the wrong type, or a block of the wrong shape.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct TypeError {
    pub(super) position: Position,
    pub(super) message: String,
    /// Whether the tools ignore the whole file for it. Otherwise they read the file, or crash.
    pub(super) is_refused_by_tools: bool,
}

pub(super) fn type_error<T>(
    position: Position,
    message: impl Into<String>,
) -> Result<T, TypeError> {
    Err(TypeError { position, message: message.into(), is_refused_by_tools: true })
}

/// Like [`type_error`], for a shape that the tools do not check (facts/login 6.4).
pub(super) fn shape_error<T>(
    position: Position,
    message: impl Into<String>,
) -> Result<T, TypeError> {
    Err(TypeError { position, message: message.into(), is_refused_by_tools: false })
}

/// A block with a single label, in any of its notations.
pub(super) struct LabelledBlock<'b> {
    pub(super) label: &'b str,
    pub(super) position: Position,
    pub(super) body: &'b Body,
}

/// The blocks in an item: `name "label" { … }`, `name = { label = { … } }`, or JSON with lists of
/// objects at either level.
pub(super) fn labelled_blocks<'b>(
    name: &str,
    item: &'b Item,
) -> Result<Vec<LabelledBlock<'b>>, TypeError> {
    let mut blocks = Vec::new();
    match item.keys.as_slice() {
        [_] => {
            for body in objects(&item.value, &format!("`{name}`"))? {
                for inner in &body.items {
                    collect_blocks(name, &inner.keys, inner, &mut blocks)?;
                }
            }
        }
        [_, labels @ ..] => collect_blocks(name, labels, item, &mut blocks)?,
        [] => {}
    }

    Ok(blocks)
}

fn collect_blocks<'b>(
    name: &str,
    labels: &'b [Key],
    item: &'b Item,
    blocks: &mut Vec<LabelledBlock<'b>>,
) -> Result<(), TypeError> {
    let [label] = labels else {
        return shape_error(item.position(), format!("`{name}` must have exactly one label"));
    };

    for body in objects(&item.value, &format!("`{name}` with its label"))? {
        blocks.push(LabelledBlock { label: &label.text, position: item.position(), body });
    }
    Ok(())
}

/// The bodies of an object or of a non-empty list of objects.
pub(super) fn objects<'b>(value: &'b Value, what: &str) -> Result<Vec<&'b Body>, TypeError> {
    let one = std::slice::from_ref(value);
    let values = value.kind.as_list().filter(|values| !values.is_empty());

    let object = |value: &'b Value| match value.kind.as_object() {
        Some(body) => Ok(body),
        None => type_error(
            value.position,
            format!("{what} must be an object, not {}", value.kind.name()),
        ),
    };
    values.unwrap_or(one).iter().map(object).collect()
}

/// A string. Numbers are converted to text (facts/login 6.4).
pub(super) fn as_string(value: &Value) -> Option<&str> {
    match &value.kind {
        ValueKind::String(text) | ValueKind::Number(text) => Some(text),
        ValueKind::Null | ValueKind::Bool(_) | ValueKind::List(_) | ValueKind::Object(_) => None,
    }
}

/// Only the literals `true` and `false` are booleans.
pub(super) fn read_bool(name: &str, item: &Item) -> Result<bool, TypeError> {
    if let ValueKind::Bool(value) = item.value.kind
        && item.keys.len() == 1
    {
        return Ok(value);
    }

    let message = type_mismatch_message(name, "`true` or `false`", &item.value);
    type_error(item.value.position, message)
}

pub(super) fn type_mismatch_message(name: &str, what: &str, value: &Value) -> String {
    format!("`{name}` must be {what}, not {}", value.kind.name())
}

/// The arguments of one block. Their names are case-insensitive.
pub(super) struct BlockArguments<'b> {
    /// The name of the block.
    pub(super) block: &'b str,
    pub(super) body: &'b Body,
}

/// Why a block or an argument has no effect.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}; this `{name}` is ignored")]
pub struct IgnoredSetting {
    pub(crate) name: String,
    pub(crate) reason: String,
}

impl<'b> BlockArguments<'b> {
    /// The last value of an argument, or `None` if it is null.
    pub(super) fn value(&self, name: &str) -> Option<&'b Value> {
        let item =
            self.body.items.iter().rfind(|item| item.keys[0].text.eq_ignore_ascii_case(name))?;
        (item.value.kind != ValueKind::Null).then_some(&item.value)
    }

    /// A string, or `None` if it is empty.
    pub(super) fn non_empty_string(&self, name: &str) -> Result<Option<&'b str>, IgnoredSetting> {
        Ok(self.any_string(name)?.filter(|text| !text.is_empty()))
    }

    pub(super) fn any_string(&self, name: &str) -> Result<Option<&'b str>, IgnoredSetting> {
        self.value(name)
            .map(|value| as_string(value).ok_or_else(|| self.type_error(name, "a string", value)))
            .transpose()
    }

    pub(super) fn boolean(&self, name: &str) -> Result<Option<bool>, IgnoredSetting> {
        let Some(value) = self.value(name) else {
            return Ok(None);
        };
        if let ValueKind::Bool(flag) = value.kind {
            return Ok(Some(flag));
        }
        Err(self.type_error(name, "`true` or `false`", value))
    }

    pub(super) fn strings(&self, name: &str) -> Result<Vec<&'b str>, IgnoredSetting> {
        let Some(value) = self.value(name) else {
            return Ok(Vec::new());
        };

        let type_error = || self.type_error(name, "a list of strings", value);
        let values = value.kind.as_list().ok_or_else(type_error)?;
        let texts = values.iter().map(|value| as_string(value).ok_or_else(type_error));
        texts.collect()
    }

    fn type_error(&self, name: &str, expected_type: &str, value: &Value) -> IgnoredSetting {
        IgnoredSetting {
            name: self.block.to_owned(),
            reason: type_mismatch_message(name, expected_type, value),
        }
    }
}
