//! Values that cannot be computed, with what is known about them all the same.
//!
//! In a Terragrunt file, a failed expression becomes such a value, and evaluation continues. The
//! failure only surfaces where something needs the missing part. The tools have no such values in
//! module sources, so the expressions of a module never create one.

use std::mem;

use crate::eval::conversion::expect_string;
use crate::eval::cost_limit::{CostLimit, STEP_COST};
use crate::eval::error::EvalError;
use crate::eval::value::{
    EvalResult, MAX_VALUE_BYTES, MappingKind, ObjectMap, SharedValue, Value, ValueSize,
};

/// The maximum number of alternatives that are followed. Each unknown condition doubles them.
const MAX_ALTERNATIVES: usize = 64;

/// The start of the keys that stand for those which cannot be computed.
pub(super) const UNKNOWN_KEY: char = '\0';

/// The approximate memory of a reason, whose texts are truncated.
const REASON_BYTES: usize = 256;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Unknown {
    /// Nothing is known.
    Any(EvalError),
    /// A string of these parts. Each is a string or is unknown.
    Text(Vec<Value>),
    /// One of `values`. `reason` says why the choice is unknown.
    OneOf { reason: EvalError, values: Vec<Value> },
    /// An object with these `members`. `reason` says why it may have others. With `has_all_values`,
    /// it has no others, but the keys that start with [`UNKNOWN_KEY`] are unknown.
    Object { reason: EvalError, members: ObjectMap, has_all_values: bool },
}

impl From<Unknown> for Value {
    fn from(unknown: Unknown) -> Self {
        let sizes: Vec<ValueSize> = unknown.parts().into_iter().map(Self::size).collect();
        Self::Unknown(SharedValue::new(unknown, REASON_BYTES, sizes.into_iter()))
    }
}

impl Unknown {
    fn parts(&self) -> Vec<&Value> {
        match self {
            Self::Any(_) => Vec::new(),
            Self::Text(values) | Self::OneOf { values, .. } => values.iter().collect(),
            Self::Object { members, .. } => members.values().collect(),
        }
    }

    fn own_reason(&self) -> Option<&EvalError> {
        match self {
            Self::Any(reason) | Self::OneOf { reason, .. } | Self::Object { reason, .. } => {
                Some(reason)
            }
            Self::Text(_) => None,
        }
    }
}

impl Value {
    /// Turns a failure in the definition of `name` into an unknown value. An exceeded limit stays a
    /// failure, because nothing more can be computed.
    pub(crate) fn or_unknown(result: EvalResult, name: &str) -> EvalResult {
        let reason = match result {
            Ok(_) | Err(EvalError::TooLarge) => return result,
            Err(reason) => reason.in_reference(&[]).in_definition(name),
        };
        Ok(Unknown::Any(reason.truncate()).into())
    }

    /// The string that consists of `parts`.
    pub(super) fn from_text_parts(parts: Vec<Self>) -> Self {
        match parts.iter().map(Self::to_text).collect::<Option<Vec<_>>>() {
            Some(texts) => texts.concat().into(),
            None => Unknown::Text(parts).into(),
        }
    }

    /// What is known about this value, unless it is known or is a collection.
    pub(crate) fn as_unknown(&self) -> Option<&Unknown> {
        if let Self::Unknown(unknown) = self { Some(unknown) } else { None }
    }

    /// The members of a map or object, or those that an unknown object is known to have.
    pub(crate) fn known_members(&self) -> Option<&ObjectMap> {
        if let Some(Unknown::Object { members, .. }) = self.as_unknown() {
            return Some(members);
        }
        self.as_mapping().map(|(_, members)| members)
    }

    /// The first reason why this value or a part of it is unknown.
    pub(crate) fn unknown_reason(&self) -> Option<&EvalError> {
        if self.size().is_known {
            return None;
        }

        let own = self.as_unknown().and_then(Unknown::own_reason);
        own.or_else(|| self.parts().into_iter().find_map(Self::unknown_reason))
    }

    /// All reasons why this value or a part of it is unknown. They may repeat.
    pub(crate) fn unknown_reasons(&self) -> Vec<&EvalError> {
        if self.size().is_known {
            return Vec::new();
        }

        let own = self.as_unknown().and_then(Unknown::own_reason);
        own.into_iter().chain(self.parts().into_iter().flat_map(Self::unknown_reasons)).collect()
    }

    /// A mistake that evaluation has found in this value, whichever alternatives apply.
    pub(super) fn mistake(&self) -> Option<&EvalError> {
        match self.as_unknown() {
            _ if self.size().is_known => None,
            Some(Unknown::Any(reason)) => Some(reason).filter(|reason| reason.is_mistake()),
            Some(Unknown::OneOf { .. }) => None,
            Some(Unknown::Text(_) | Unknown::Object { .. }) | None => {
                self.parts().into_iter().find_map(Self::mistake)
            }
        }
    }

    fn parts(&self) -> Vec<&Self> {
        match self {
            Self::Unknown(unknown) => unknown.parts(),
            Self::Sequence(_, items) => items.iter().collect(),
            Self::Mapping(_, members) => members.values().collect(),
            Self::Null | Self::TypedNull(_) | Self::Bool(_) | Self::Number(_) | Self::String(_) => {
                Vec::new()
            }
        }
    }

    /// Fails if any part of the value is unknown.
    pub(crate) fn require_known(&self) -> Result<&Self, EvalError> {
        self.unknown_reason().map_or(Ok(self), |reason| Err(reason.clone()))
    }

    /// Fails if the value itself is unknown. The elements of a collection may be.
    pub(crate) fn require_shape(&self) -> Result<&Self, EvalError> {
        if self.as_unknown().is_some() { self.require_known() } else { Ok(self) }
    }

    /// The values that this one may turn out to be. That is the value itself if it leaves no choice
    /// open, or too many.
    pub(crate) fn alternatives(&self, limit: &CostLimit) -> Result<Vec<Self>, EvalError> {
        let mut all = match self.as_unknown() {
            Some(Unknown::OneOf { values, .. }) => {
                let each = values.iter().map(|value| value.alternatives(limit));
                each.collect::<Result<Vec<_>, _>>()?.concat()
            }
            Some(Unknown::Text(parts)) => text_alternatives(parts, limit)?.unwrap_or_default(),
            Some(Unknown::Any(_) | Unknown::Object { .. }) | None => return Ok(vec![self.clone()]),
        };

        limit.charge(self.size().bytes)?;
        all.dedup();
        Ok(if (1..=MAX_ALTERNATIVES).contains(&all.len()) { all } else { vec![self.clone()] })
    }

    /// The result of `convert`, if it is the same for all alternatives of the value.
    pub(crate) fn settle<T: PartialEq>(
        &self,
        limit: &CostLimit,
        convert: impl Fn(&Self) -> Result<T, EvalError>,
    ) -> Result<T, EvalError> {
        let Some(reason) = self.as_unknown().and(self.unknown_reason()) else {
            return convert(self);
        };

        let mut results: Vec<_> = self.alternatives(limit)?.iter().map(convert).collect();
        results.dedup();
        match results.pop() {
            Some(Ok(only)) if results.is_empty() => Ok(only),
            Some(_) | None => Err(reason.clone()),
        }
    }

    /// What is known about this value once it is converted to a type that `reason` leaves open.
    pub(super) fn with_unknown_type(&self, reason: &EvalError) -> Self {
        let convert = |value: &Self| value.with_unknown_type(reason);
        let convert_members = |members: &ObjectMap| -> ObjectMap {
            members.iter().map(|(name, value)| (name.clone(), convert(value))).collect()
        };

        match self {
            Self::Null | Self::TypedNull(_) | Self::String(_) => self.clone(),
            Self::Bool(_) | Self::Number(_) => {
                let values = [self.clone()].into_iter().chain(self.to_text().map(Self::String));
                Unknown::OneOf { reason: reason.clone(), values: values.collect() }.into()
            }
            // It may become a set, with another order and length.
            Self::Sequence(..) => Unknown::Any(reason.clone()).into(),
            Self::Mapping(_, members) => {
                Self::mapping(MappingKind::Ambiguous, convert_members(members))
            }
            Self::Unknown(unknown) => match &**unknown {
                Unknown::Any(_) | Unknown::Text(_) => self.clone(),
                Unknown::OneOf { reason, values } => {
                    let values = values.iter().map(convert).collect();
                    Unknown::OneOf { reason: reason.clone(), values }.into()
                }
                Unknown::Object { reason, members, has_all_values } => {
                    let members = convert_members(members);
                    Unknown::Object {
                        reason: reason.clone(),
                        members,
                        has_all_values: *has_all_values,
                    }
                    .into()
                }
            },
        }
    }

    /// Whether `==` is false, whatever the unknown parts of both values are.
    pub(super) fn certainly_differs(&self, other: &Self) -> bool {
        let differs = |left: &Self, right: &Self| match (left, right) {
            (Self::Mapping(_, left), Self::Mapping(_, right)) => !left.keys().eq(right.keys()),
            (Self::Sequence(_, left), Self::Sequence(_, right)) => left.len() != right.len(),
            (Self::Mapping(..) | Self::Sequence(..), _) => right.is_null(),
            (Self::Unknown(unknown), _) => match &**unknown {
                // The known parts say no more, since `format` and `jsonencode` only estimate the
                // padding and the quotes around an unknown one.
                Unknown::Text(parts) => {
                    let empty = Self::from("");
                    let has_text = |part: &Self| part.as_unknown().is_none() && *part != empty;
                    right.is_null() || (*right == empty && parts.iter().any(has_text))
                }
                Unknown::Object { .. } => right.is_null(),
                Unknown::Any(_) | Unknown::OneOf { .. } => false,
            },
            _ => false,
        };
        differs(self, other) || differs(other, self)
    }
}

/// The strings that `parts` may form; `None` if there are too many.
fn text_alternatives(parts: &[Value], limit: &CostLimit) -> Result<Option<Vec<Value>>, EvalError> {
    let choices = parts.iter().map(|part| part.alternatives(limit));
    let Some(rows) = combinations(&choices.collect::<Result<Vec<_>, _>>()?) else {
        return Ok(None);
    };

    let mut texts = Vec::new();
    for row in rows {
        limit.charge(row.iter().map(|part| part.size().bytes).sum())?;
        texts.push(Value::from_text_parts(row));
    }
    Ok(Some(texts))
}

/// Each way to take one value from every list; `None` if there are too many.
fn combinations(choices: &[Vec<Value>]) -> Option<Vec<Vec<Value>>> {
    let count = choices.iter().try_fold(1, |count: usize, values| count.checked_mul(values.len()));
    let count = count.filter(|count| *count <= MAX_ALTERNATIVES)?;

    let row = |mut index: usize| {
        let pick = |values: &Vec<Value>| {
            let value = values[index % values.len()].clone();
            index /= values.len();
            value
        };
        choices.iter().map(pick).collect()
    };
    Some((0..count).map(row).collect())
}

/// Applies `operation` to each alternative of its `operands`.
pub(super) fn for_each_alternative(
    operands: &[Value],
    limit: &CostLimit,
    operation: impl Fn(&[Value]) -> EvalResult,
) -> EvalResult {
    if operands.iter().all(|operand| operand.as_unknown().is_none()) {
        return operation(operands);
    }

    let choices = operands.iter().map(|operand| operand.alternatives(limit));
    let choices = choices.collect::<Result<Vec<_>, _>>()?;
    let is_choice = |(operand, values): &(&Value, &Vec<Value>)| {
        values.len() > 1 || matches!(operand.as_unknown(), Some(Unknown::OneOf { .. }))
    };
    let open = operands.iter().zip(&choices).find(is_choice);
    let reason = open.and_then(|(operand, _)| operand.unknown_reason());
    let (Some(reason), Some(rows)) = (reason, combinations(&choices)) else {
        return operation(operands);
    };

    let mut values = Vec::new();
    for row in rows {
        limit.charge(STEP_COST)?;
        match operation(&row) {
            Ok(value) => values.push(value),
            // Whether the operation fails depends on the choice, so `try` must not catch it.
            Err(error) if error.is_mistake() => return Err(reason.clone()),
            Err(error) => return Err(error),
        }
    }
    Ok(Unknown::OneOf { reason: reason.clone(), values }.into())
}

#[derive(Default)]
pub(super) struct TextBuilder {
    /// The parts up to the last unknown one.
    parts: Vec<Value>,
    /// The text after them.
    tail: String,
}

impl TextBuilder {
    pub(super) fn push_str(&mut self, text: &str, limit: &CostLimit) -> Result<(), EvalError> {
        limit.charge(text.len() + 1)?;
        if self.tail.len() + text.len() > MAX_VALUE_BYTES {
            return Err(EvalError::TooLarge);
        }

        self.tail.push_str(text);
        Ok(())
    }

    /// Appends an unknown value, or one that converts to a string.
    pub(super) fn push(&mut self, value: Value, limit: &CostLimit) -> Result<(), EvalError> {
        if value.as_unknown().is_none() {
            return self.push_str(&expect_string(&value)?, limit);
        }

        self.parts.extend([mem::take(&mut self.tail).into(), value]);
        Ok(())
    }

    pub(super) fn finish(mut self) -> Value {
        if self.parts.is_empty() {
            return self.tail.into();
        }

        self.parts.push(self.tail.into());
        Unknown::Text(self.parts).into()
    }
}
