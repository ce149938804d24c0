//! Converts values to other types as the tools do.

use std::sync::Arc;

use provender_foundation::hcl::{Number, may_be_number};

use crate::eval::cost_limit::CostLimit;
use crate::eval::error::EvalError;
use crate::eval::types::{AttributeType, Type};
use crate::eval::value::{MAX_VALUE_BYTES, MappingKind, ObjectMap, SequenceKind, Value};

pub(crate) fn type_mismatch(value: &Value, expected: &str) -> EvalError {
    if let Err(reason) = value.require_shape() {
        return reason;
    }
    EvalError::invalid(format!("{} is not {expected}", value.type_name()))
}

impl Value {
    /// Converts the value to type `to`. Null stays null.
    pub(crate) fn convert(&self, to: &Type) -> Result<Self, EvalError> {
        self.convert_with_limit(to, &CostLimit::default())
    }

    /// Like [`Self::convert`], for a declared type, whose optional attributes make a value grow.
    pub(crate) fn convert_with_limit(
        &self,
        to: &Type,
        limit: &CostLimit,
    ) -> Result<Self, EvalError> {
        self.convert_recursively(to, ElementConversion::Unify, limit)?.check_size()
    }

    /// Fails if the value exceeds `MAX_VALUE_BYTES`. Shared parts count in full, because the next
    /// step could copy them.
    fn check_size(self) -> Result<Self, EvalError> {
        if self.size().bytes > MAX_VALUE_BYTES {
            return Err(EvalError::TooLarge);
        }
        Ok(self)
    }

    fn convert_recursively(
        &self,
        to: &Type,
        elements: ElementConversion,
        limit: &CostLimit,
    ) -> Result<Self, EvalError> {
        match (to, self) {
            (Type::Any, _) => Ok(self.clone()),
            (_, Self::Null) => Ok(Self::TypedNull(to.primitive_or_unknown())),
            (_, Self::TypedNull(null_type)) if null_type == to => Ok(self.clone()),
            (_, Self::TypedNull(_)) => Err(EvalError::Unsupported("null with another type")),
            (Type::Unknown, _) => Err(EvalError::Unsupported("the type of an empty value")),
            (Type::String, _) => expect_string(self).map(Self::String),
            (Type::Number, _) => self.to_number().map(Self::Number),
            (Type::Bool, _) => expect_bool(self).map(Self::Bool),
            (Type::List(element_type), Self::Sequence(_, items)) => {
                Ok(Self::list(elements.convert(items.iter(), element_type, limit)?)
                    .with_element_type(element_type))
            }
            (Type::Set(element_type), Self::Sequence(_, items)) => {
                let items = elements.convert(items.iter(), element_type, limit)?;
                Ok(Self::set(items)?.with_element_type(element_type))
            }
            (Type::Map(element_type), Self::Mapping(_, members)) => {
                let values = elements.convert(members.values(), element_type, limit)?;
                let members = members.keys().cloned().zip(values);
                Ok(Self::mapping(MappingKind::Map, members).with_element_type(element_type))
            }
            (Type::Tuple(types), Self::Sequence(SequenceKind::Tuple, items))
                if types.len() == items.len() =>
            {
                let items = items.iter().zip(types).map(|(item, element_type)| {
                    item.convert_recursively(element_type, elements, limit)
                });
                Ok(Self::tuple(items.collect::<Result<Vec<_>, _>>()?))
            }
            (Type::Object(attributes), Self::Mapping(_, members)) => {
                let attributes = attributes.iter().map(|(name, attribute)| {
                    attribute.convert_member(name, members, elements, limit)
                });
                Ok(Self::object(attributes.collect::<Result<Vec<_>, _>>()?))
            }
            _ => Err(type_mismatch(self, to.description())),
        }
    }

    /// The text of a string, number or bool.
    pub(crate) fn to_text(&self) -> Option<Arc<str>> {
        match self {
            Self::String(text) => Some(Arc::clone(text)),
            Self::Number(number) => Some(number.to_string().into()),
            Self::Bool(value) => Some(value.to_string().into()),
            Self::Null
            | Self::TypedNull(_)
            | Self::Sequence(..)
            | Self::Mapping(..)
            | Self::Unknown(_) => None,
        }
    }

    pub(crate) fn to_number(&self) -> Result<Number, EvalError> {
        if let Self::Number(number) = self {
            return Ok(*number);
        }
        let Self::String(text) = self else {
            return Err(type_mismatch(self, "a number"));
        };

        match Number::parse(text) {
            None if may_be_number(text) => Err(EvalError::Unsupported("this number")),
            number => number.ok_or_else(|| type_mismatch(self, "a number")),
        }
    }

    pub(crate) fn to_bool(&self) -> Option<bool> {
        match self {
            Self::Bool(value) => Some(*value),
            Self::String(text) => match &**text {
                "true" | "1" => Some(true),
                "false" | "0" => Some(false),
                _ => None,
            },
            Self::Null
            | Self::TypedNull(_)
            | Self::Number(_)
            | Self::Sequence(..)
            | Self::Mapping(..)
            | Self::Unknown(_) => None,
        }
    }

    /// The result of `==`, which also compares types. The types of empty lists are unknown.
    pub(crate) fn equals(&self, other: &Self) -> Result<bool, EvalError> {
        // An unknown part leaves the result open, unless the known parts already differ.
        if let Some(reason) = self.unknown_reason().or(other.unknown_reason()) {
            return if self.certainly_differs(other) { Ok(false) } else { Err(reason.clone()) };
        }

        // Nulls are equal whatever their types are, so they must not reach the comparison of types.
        if self.is_null() || other.is_null() {
            return Ok(self.is_null() && other.is_null());
        }

        let own_type = Type::for_value(self);
        let other_type = Type::for_value(other);
        if own_type.any_part(Type::is_unknown) || other_type.any_part(Type::is_unknown) {
            return Err(EvalError::Unsupported("a comparison of empty values"));
        }

        Ok(self == other && own_type == other_type)
    }
}

/// How to convert the elements of a list, set or map.
#[derive(Clone, Copy)]
enum ElementConversion {
    /// Convert the elements to their common type, as far as the target type leaves it open.
    Unify,
    /// The elements already have a common type. Unifying them again would repeat the work at every
    /// level of nesting.
    Keep,
}

impl ElementConversion {
    fn convert<'v>(
        self,
        values: impl Iterator<Item = &'v Value>,
        element_type: &Type,
        limit: &CostLimit,
    ) -> Result<Vec<Value>, EvalError> {
        let values = values.map(|value| value.convert_recursively(element_type, self, limit));
        let values = values.collect::<Result<Vec<_>, _>>()?;

        let bytes =
            values.iter().fold(0, |sum: usize, value| sum.saturating_add(value.size().bytes));
        if bytes > MAX_VALUE_BYTES {
            return Err(EvalError::TooLarge);
        }

        // The search for `any` visits the whole type, however few values there are.
        limit.charge(element_type.node_count())?;
        if matches!(self, Self::Keep) || !element_type.any_part(Type::is_any) {
            return Ok(values);
        }

        let types: Vec<Type> = values.iter().map(Type::for_value).collect();
        let common = Type::unify(&types)?;
        Self::Keep.convert(values.iter(), &common, limit)
    }
}

impl AttributeType {
    /// The value of this attribute in an object made from `members`.
    fn convert_member(
        &self,
        name: &Arc<str>,
        members: &ObjectMap,
        elements: ElementConversion,
        limit: &CostLimit,
    ) -> Result<(Arc<str>, Value), EvalError> {
        let value = match (members.get(name), &self.default) {
            (Some(value), _) if !value.is_null() => value,
            // Null keeps its own type if the type of the attribute contains `any`.
            (Some(null), None | Some(Value::Null | Value::TypedNull(_))) => {
                if self.ty.any_part(Type::is_any) { null } else { &Value::Null }
            }
            (_, Some(default)) => {
                limit.charge(name.len() + default.size().bytes)?;
                return Ok((Arc::clone(name), default.clone()));
            }
            (None, None) => {
                let message = format!("the attribute `{}` is missing", name.escape_debug());
                return Err(EvalError::Invalid(message));
            }
        };

        Ok((Arc::clone(name), value.convert_recursively(&self.ty, elements, limit)?))
    }
}

impl Type {
    fn description(&self) -> &'static str {
        match self {
            Self::Any | Self::Unknown => "a value",
            Self::Bool => "a bool",
            Self::Number => "a number",
            Self::String => "a string",
            Self::List(_) => "a list",
            Self::Set(_) => "a set",
            Self::Map(_) => "a map",
            Self::Tuple(_) => "a tuple",
            Self::Object(_) => "an object",
        }
    }
}

pub(crate) fn expect_string(value: &Value) -> Result<Arc<str>, EvalError> {
    value.to_text().ok_or_else(|| type_mismatch(value, "a string"))
}

pub(super) fn expect_bool(value: &Value) -> Result<bool, EvalError> {
    value.to_bool().ok_or_else(|| type_mismatch(value, "a bool"))
}
