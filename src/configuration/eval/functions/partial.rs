//! Calls of built-in functions with arguments that are not completely known.
//!
//! Most functions then have no result. Those that only move their arguments around keep what is
//! known, so that a secret in a map does not hide the version beside it.

use crate::eval::error::EvalError;
use crate::eval::unknown::Unknown;
use crate::eval::value::{EvalResult, MappingKind, ObjectMap, Value};

/// The characters that stand for unknown parts while a function on strings runs: a private use area
/// of Unicode.
const MARKERS: std::ops::RangeInclusive<char> = '\u{F0000}'..='\u{FFFFD}';

/// Calls the function `name`, whose implementation for known values is `call`. `reason` is the first
/// reason why `arguments` are unknown.
pub(super) fn call(
    name: &str,
    arguments: &[Value],
    reason: &EvalError,
    call: impl Fn(&[Value]) -> EvalResult,
) -> EvalResult {
    let result = match (name, arguments) {
        (
            "concat" | "element" | "keys" | "length" | "reverse" | "slice" | "values" | "zipmap",
            _,
        ) => {
            return call(arguments);
        }
        ("flatten", [list]) if is_flat_shape_known(list) => return call(arguments),
        ("lookup", [map, key, default @ ..]) if default.len() <= 1 => {
            return lookup(map, key, default.first(), reason);
        }
        ("merge", _) => return merge(arguments),
        ("coalesce", [first @ Value::String(text), ..]) if !text.is_empty() => Some(first.clone()),
        ("nonsensitive", [value]) => Some(value.clone()),
        ("tostring", [text]) if matches!(text.as_unknown(), Some(Unknown::Text(_))) => {
            Some(text.clone())
        }
        ("format" | "indent" | "join", _) => with_markers(arguments, Choices::Keep, call),
        // Nothing is known about the JSON of an unknown value, not even that it is quoted.
        ("jsonencode", [value]) if !matches!(value.as_unknown(), Some(Unknown::Any(_))) => {
            with_markers(arguments, Choices::Forget, call)
        }
        _ => None,
    };
    result.ok_or_else(|| reason.clone())
}

/// Whether no unknown element of `list` may be a list itself.
fn is_flat_shape_known(list: &Value) -> bool {
    match list.as_unknown() {
        Some(Unknown::Any(_) | Unknown::OneOf { .. }) => false,
        Some(Unknown::Text(_) | Unknown::Object { .. }) => true,
        None => list.as_sequence().is_none_or(|(_, items)| items.iter().all(is_flat_shape_known)),
    }
}

fn lookup(map: &Value, key: &Value, default: Option<&Value>, reason: &EvalError) -> EvalResult {
    let Some((kind, members)) = map.as_mapping() else {
        let member = key.to_text().and_then(|key| map.known_members()?.get(&key));
        return member.cloned().ok_or_else(|| reason.clone());
    };

    // The default of a map is converted to the type of its members.
    let default = match default {
        Some(default) if kind != MappingKind::Object => Some(&default.with_unknown_type(reason)),
        default => default,
    };

    if let Some(reason) = key.unknown_reason()
        && !members.is_empty()
    {
        let values = members.values().chain(default).cloned().collect();
        return Ok(Unknown::OneOf { reason: reason.clone(), values }.into());
    }

    let value = key.to_text().and_then(|key| members.get(&key)).or(default);
    value.cloned().ok_or_else(|| EvalError::invalid("the key does not exist"))
}

/// Implements `merge`. An unknown argument may replace every member before it.
pub(crate) fn merge(arguments: &[Value]) -> EvalResult {
    let mut members = ObjectMap::new();
    let mut open = None;

    for argument in arguments.iter().filter(|argument| !argument.is_null()) {
        if let Some((_, added)) = argument.as_mapping() {
            members.extend(added.clone());
            continue;
        }

        let reason = argument.unknown_reason();
        open = Some(reason.ok_or_else(|| EvalError::invalid("only maps can be merged"))?);
        members = argument.known_members().cloned().unwrap_or_default();
    }

    Ok(match open {
        Some(reason) => {
            Unknown::Object { reason: reason.clone(), members, has_all_values: false }.into()
        }
        None => Value::object(members),
    })
}

/// What becomes of an unknown choice between known values in the result of a function.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Choices {
    Keep,
    /// The function would change the values, so nothing is known about them afterwards.
    Forget,
}

/// Calls a function that copies parts of its arguments into a string. Each unknown part is replaced
/// with one character for the call, and is put back into the result.
fn with_markers(
    arguments: &[Value],
    choices: Choices,
    call: impl Fn(&[Value]) -> EvalResult,
) -> Option<Value> {
    let mut markers = Markers { choices, hidden: Vec::new() };
    let marked: Vec<_> =
        arguments.iter().map(|value| markers.mark(value)).collect::<Option<_>>()?;
    let text = call(&marked).ok()?.to_text()?;

    let mut parts = Vec::new();
    let mut start = 0;
    for (at, marker) in text.char_indices().filter(|(_, c)| MARKERS.contains(c)) {
        let index = u32::from(marker) - u32::from(*MARKERS.start());
        parts.push(text[start..at].into());
        parts.push(markers.hidden.get(usize::try_from(index).ok()?)?.clone());
        start = at + marker.len_utf8();
    }
    parts.push(text[start..].into());

    Some(Value::from_text_parts(parts))
}

struct Markers {
    choices: Choices,
    /// The unknown value behind each marker.
    hidden: Vec<Value>,
}

impl Markers {
    /// A known value with a marker for each unknown part. `None` if it has such a character itself.
    fn mark(&mut self, value: &Value) -> Option<Value> {
        let is_plain = |text: &str| !text.contains(|c| MARKERS.contains(&c));

        match value {
            Value::Null | Value::TypedNull(_) | Value::Bool(_) | Value::Number(_) => {
                Some(value.clone())
            }
            Value::String(text) => is_plain(text).then(|| value.clone()),
            Value::Sequence(kind, items) => {
                let items: Option<Vec<_>> = items.iter().map(|item| self.mark(item)).collect();
                Some(Value::sequence(*kind, items?))
            }
            Value::Mapping(kind, members) => {
                let members = members.iter().map(|(key, member)| {
                    is_plain(key).then_some((key.clone(), self.mark(member)?))
                });
                Some(Value::mapping(*kind, members.collect::<Option<Vec<_>>>()?))
            }
            Value::Unknown(unknown) => match &**unknown {
                Unknown::Text(parts) => {
                    let parts: Option<_> = parts.iter().map(|part| self.mark(part)).collect();
                    Some(Value::from_text_parts(parts?))
                }
                Unknown::OneOf { .. } if self.choices == Choices::Keep => self.hide(value.clone()),
                Unknown::Any(reason)
                | Unknown::OneOf { reason, .. }
                | Unknown::Object { reason, .. } => self.hide(Unknown::Any(reason.clone()).into()),
            },
        }
    }

    fn hide(&mut self, value: Value) -> Option<Value> {
        let marker = MARKERS.clone().nth(self.hidden.len())?;
        self.hidden.push(value);
        Some(marker.to_string().into())
    }
}
