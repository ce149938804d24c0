//! Converts values to other types as the tools do.

use std::sync::Arc;

use super::budget::Budget;
use super::problem::ValueProblem;
use super::types::{Attribute, Type};
use super::value::{LARGEST_VALUE, Mapping, Members, Sequence, Value};
use crate::document::hcl::{Number, may_be_number};

pub(crate) fn mismatch(value: &Value, expected: &str) -> ValueProblem {
    ValueProblem::invalid(format!("{} is not {expected}", value.kind()))
}

impl Value {
    /// Converts the value to type `to`. Null stays null.
    pub(crate) fn convert(&self, to: &Type) -> Result<Self, ValueProblem> {
        self.convert_within(to, &Budget::default())
    }

    /// Like [`Self::convert`], for a declared type, whose optional attributes make a value grow.
    pub(crate) fn convert_within(&self, to: &Type, budget: &Budget) -> Result<Self, ValueProblem> {
        self.converted(to, Elements::OfOneType, budget)?.of_bounded_size()
    }

    /// Fails if the value is too large for any source. Its parts may be shared, but the next step could
    /// copy them.
    fn of_bounded_size(self) -> Result<Self, ValueProblem> {
        if self.size().bytes > LARGEST_VALUE {
            return Err(ValueProblem::TooLarge);
        }
        Ok(self)
    }

    fn converted(
        &self,
        to: &Type,
        elements: Elements,
        budget: &Budget,
    ) -> Result<Self, ValueProblem> {
        let mismatch = || mismatch(self, to.description());
        match (to, self) {
            (Type::Any, _) => Ok(self.clone()),
            (_, Self::Null) => Ok(Self::NullOf(to.kept())),
            (_, Self::NullOf(of)) if of == to => Ok(self.clone()),
            (_, Self::NullOf(_)) => Err(ValueProblem::ToolOnly("null with another type")),
            (Type::Unknown, _) => Err(ValueProblem::ToolOnly("the type of an empty value")),
            (Type::Text, _) => self.as_text().map(Self::Text).ok_or_else(mismatch),
            (Type::Number, _) => self.as_number().map(Self::Number),
            (Type::Bool, _) => self.as_bool().map(Self::Bool).ok_or_else(mismatch),
            (Type::List(of), Self::Items(_, items)) => {
                Ok(Self::list(elements.convert(items.iter(), of, budget)?).holding(of))
            }
            (Type::Set(of), Self::Items(_, items)) => {
                let items = elements.convert(items.iter(), of, budget)?;
                Ok(Self::set(items)?.holding(of))
            }
            (Type::Map(of), Self::Members(_, members)) => {
                let values = elements.convert(members.values(), of, budget)?;
                let members = members.keys().cloned().zip(values);
                Ok(Self::mapping(Mapping::Map, members).holding(of))
            }
            (Type::Tuple(types), Self::Items(Sequence::Tuple, items))
                if types.len() == items.len() =>
            {
                let items =
                    items.iter().zip(types).map(|(item, of)| item.converted(of, elements, budget));
                Ok(Self::tuple(items.collect::<Result<Vec<_>, _>>()?))
            }
            (Type::Object(attributes), Self::Members(_, members)) => {
                let attributes = attributes
                    .iter()
                    .map(|(name, attribute)| attribute.member(name, members, elements, budget));
                Ok(Self::object(attributes.collect::<Result<Vec<_>, _>>()?))
            }
            _ => Err(mismatch()),
        }
    }

    /// The text of a string, number or bool.
    pub(crate) fn as_text(&self) -> Option<Arc<str>> {
        match self {
            Self::Text(text) => Some(Arc::clone(text)),
            Self::Number(number) => Some(number.to_string().into()),
            Self::Bool(value) => Some(value.to_string().into()),
            Self::Null | Self::NullOf(_) | Self::Items(..) | Self::Members(..) => None,
        }
    }

    pub(crate) fn as_number(&self) -> Result<Number, ValueProblem> {
        let number = match self {
            Self::Text(text) => match Number::parse(text) {
                None if may_be_number(text) => return Err(ValueProblem::ToolOnly("this number")),
                number => number,
            },
            Self::Number(number) => Some(*number),
            Self::Null | Self::NullOf(_) | Self::Bool(_) | Self::Items(..) | Self::Members(..) => {
                None
            }
        };
        number.ok_or_else(|| mismatch(self, "a number"))
    }

    pub(crate) fn as_bool(&self) -> Option<bool> {
        match self {
            Self::Bool(value) => Some(*value),
            Self::Text(text) => match &**text {
                "true" | "1" => Some(true),
                "false" | "0" => Some(false),
                _ => None,
            },
            Self::Null
            | Self::NullOf(_)
            | Self::Number(_)
            | Self::Items(..)
            | Self::Members(..) => None,
        }
    }

    /// The result of `==`, which also compares types. The types of empty lists are unknown.
    pub(crate) fn equals(&self, other: &Self) -> Result<bool, ValueProblem> {
        if self.is_null() || other.is_null() {
            return Ok(self.is_null() && other.is_null());
        }
        let (of, of_other) = (Type::of(self), Type::of(other));
        if of.has(Type::is_unknown) || of_other.has(Type::is_unknown) {
            return Err(ValueProblem::ToolOnly("a comparison of empty values"));
        }
        Ok(self == other && of == of_other)
    }
}

/// How to convert the elements of a list, set or map.
#[derive(Clone, Copy)]
enum Elements {
    /// Convert them to their common type, as far as the target type leaves it open.
    OfOneType,
    /// They already have a common type. Without this, each level would repeat the conversion for
    /// all levels below it.
    AsTheyAre,
}

impl Elements {
    fn convert<'v>(
        self,
        values: impl Iterator<Item = &'v Value>,
        of: &Type,
        budget: &Budget,
    ) -> Result<Vec<Value>, ValueProblem> {
        let values = values.map(|value| value.converted(of, self, budget));
        let values = values.collect::<Result<Vec<_>, _>>()?;
        let bytes = values.iter().fold(0, |sum: usize, it| sum.saturating_add(it.size().bytes));
        if bytes > LARGEST_VALUE {
            return Err(ValueProblem::TooLarge);
        }
        // The search for `any` takes as long as the type is, however few values there are.
        budget.charge(of.parts())?;
        if matches!(self, Self::AsTheyAre) || !of.has(Type::is_any) {
            return Ok(values);
        }
        let types: Vec<Type> = values.iter().map(Type::of).collect();
        let common = Type::common(&types)?;
        Self::AsTheyAre.convert(values.iter(), &common, budget)
    }
}

impl Attribute {
    /// The value of this attribute in an object made from `members`.
    fn member(
        &self,
        name: &Arc<str>,
        members: &Members,
        elements: Elements,
        budget: &Budget,
    ) -> Result<(Arc<str>, Value), ValueProblem> {
        let value = match (members.get(name), &self.default) {
            (Some(value), _) if !value.is_null() => value,
            // Null keeps its own type as far as the attribute leaves that open.
            (Some(null), None | Some(Value::Null | Value::NullOf(_))) => {
                if self.of.has(Type::is_any) { null } else { &Value::Null }
            }
            (_, Some(default)) => {
                budget.charge(name.len() + default.size().bytes)?;
                return Ok((Arc::clone(name), default.clone()));
            }
            (None, None) => {
                let message = format!("the attribute `{}` is missing", name.escape_debug());
                return Err(ValueProblem::Invalid(message));
            }
        };
        Ok((Arc::clone(name), value.converted(&self.of, elements, budget)?))
    }
}

impl Type {
    fn description(&self) -> &'static str {
        match self {
            Self::Any | Self::Unknown => "a value",
            Self::Bool => "a bool",
            Self::Number => "a number",
            Self::Text => "a string",
            Self::List(_) => "a list",
            Self::Set(_) => "a set",
            Self::Map(_) => "a map",
            Self::Tuple(_) => "a tuple",
            Self::Object(_) => "an object",
        }
    }
}
