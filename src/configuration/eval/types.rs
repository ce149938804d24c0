//! The types of values and variables, and how the tools find a common type.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::eval::error::EvalError;
use crate::eval::value::{MappingKind, SequenceKind, Value};

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) enum Type {
    /// Matches every value: `any`, and the type of null.
    #[default]
    Any,
    /// The tools know the type, but it is not stored here, e.g. the element type of an empty list.
    /// Only null can be converted to it.
    Unknown,
    Bool,
    Number,
    String,
    List(Box<Type>),
    Set(Box<Type>),
    Map(Box<Type>),
    Tuple(Vec<Type>),
    Object(BTreeMap<Arc<str>, AttributeType>),
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct AttributeType {
    pub(crate) ty: Type,
    /// The default in `optional(…)`, which has the type of the attribute.
    pub(crate) default: Option<Value>,
}

impl Type {
    pub(crate) fn for_value(value: &Value) -> Self {
        let element_type = |types: Vec<Self>, fallback: &Self| {
            if types.is_empty() {
                return Box::new(fallback.clone());
            }
            Box::new(Self::unify(&types).unwrap_or(Self::Unknown))
        };

        match value {
            Value::Null => Self::Any,
            Value::TypedNull(inner) => inner.clone(),
            Value::Bool(_) => Self::Bool,
            Value::Number(_) => Self::Number,
            Value::String(_) => Self::String,
            Value::Sequence(kind, items) => {
                let types: Vec<Self> = items.iter().map(Self::for_value).collect();
                match kind {
                    SequenceKind::List => Self::List(element_type(types, &items.element_type)),
                    SequenceKind::Set => Self::Set(element_type(types, &items.element_type)),
                    SequenceKind::Tuple => Self::Tuple(types),
                }
            }
            Value::Mapping(MappingKind::Ambiguous, _) | Value::Unknown(_) => Self::Unknown,
            Value::Mapping(MappingKind::Map, members) => Self::Map(element_type(
                members.values().map(Self::for_value).collect(),
                &members.element_type,
            )),
            Value::Mapping(MappingKind::Object, members) => {
                let attributes = members.iter().map(|(name, value)| {
                    (Arc::clone(name), AttributeType::required(Self::for_value(value)))
                });
                Self::Object(attributes.collect())
            }
        }
    }

    /// Whether this type or a type inside it satisfies `predicate`.
    pub(crate) fn any_part(&self, predicate: fn(&Self) -> bool) -> bool {
        let any_part = |part: &Self| part.any_part(predicate);
        predicate(self)
            || match self {
                Self::Any | Self::Unknown | Self::Bool | Self::Number | Self::String => false,
                Self::List(inner) | Self::Set(inner) | Self::Map(inner) => any_part(inner),
                Self::Tuple(items) => items.iter().any(any_part),
                Self::Object(attributes) => {
                    attributes.values().any(|attribute| any_part(&attribute.ty))
                }
            }
    }

    /// The number of nodes in this type's tree, e.g. 2 for `list(string)`.
    pub(crate) fn node_count(&self) -> usize {
        1 + match self {
            Self::Any | Self::Unknown | Self::Bool | Self::Number | Self::String => 0,
            Self::List(inner) | Self::Set(inner) | Self::Map(inner) => inner.node_count(),
            Self::Tuple(items) => items.iter().map(Self::node_count).sum(),
            Self::Object(attributes) => {
                attributes.values().map(|attribute| attribute.ty.node_count()).sum()
            }
        }
    }

    /// This type if it is a bool, number or string, and otherwise `Unknown`. Null and empty values
    /// record no more about their type.
    pub(crate) fn primitive_or_unknown(&self) -> Self {
        if self.is_primitive() { self.clone() } else { Self::Unknown }
    }

    pub(crate) fn is_primitive(&self) -> bool {
        matches!(self, Self::Bool | Self::Number | Self::String)
    }

    pub(crate) fn is_any(&self) -> bool {
        *self == Self::Any
    }

    pub(crate) fn is_unknown(&self) -> bool {
        *self == Self::Unknown
    }

    /// The type to which values of these types are converted if they must have the same one.
    pub(crate) fn unify(types: &[Self]) -> Result<Self, EvalError> {
        let is_primitive = |ty: &Self| ty.is_any() || ty.is_primitive();
        let differ = types.windows(2).any(|pair| pair[0] != pair[1]);
        let is_unclear: fn(&Self) -> bool = if differ {
            |ty| matches!(ty, Self::Any | Self::Unknown | Self::Set(_))
        } else {
            Self::is_unknown
        };
        let has_unclear = types.iter().any(|ty| ty.any_part(is_unclear));
        if types.len() > 1 && has_unclear && !types.iter().all(is_primitive) {
            return Err(EvalError::Unsupported("the common type of sets or empty values"));
        }

        let common = Self::try_unify(types);
        common.ok_or_else(|| EvalError::invalid("the values have no common type"))
    }

    fn try_unify(types: &[Self]) -> Option<Self> {
        let known: Vec<&Self> = types.iter().filter(|ty| **ty != Self::Any).collect();
        let Some((first, others)) = known.split_first() else {
            return Some(Self::Any);
        };
        if others.iter().all(|ty| ty == first) {
            return Some((*first).clone());
        }

        if known.iter().all(|ty| ty.is_primitive()) {
            return known.contains(&&Self::String).then_some(Self::String);
        }

        Self::unify_mappings(&known).or_else(|| Self::unify_sequences(&known))
    }

    fn unify_mappings(types: &[&Self]) -> Option<Self> {
        let mut member_types = Vec::new();
        let mut objects = Vec::new();
        for ty in types {
            if let Self::Object(attributes) = ty {
                member_types.extend(attributes.values().map(|attribute| attribute.ty.clone()));
                objects.push(attributes);
            } else {
                let Self::Map(inner) = ty else { return None };
                member_types.push((**inner).clone());
            }
        }

        let has_same_shape = |object: &&BTreeMap<_, _>| object.keys().eq(objects[0].keys());
        if objects.len() < types.len() || !objects.iter().all(has_same_shape) {
            return Some(Self::Map(Box::new(Self::try_unify(&member_types)?)));
        }

        let attributes = objects[0].keys().map(|name| {
            let types: Vec<Self> = objects.iter().map(|object| object[name].ty.clone()).collect();
            Some((Arc::clone(name), AttributeType::required(Self::try_unify(&types)?)))
        });
        Some(Self::Object(attributes.collect::<Option<_>>()?))
    }

    fn unify_sequences(types: &[&Self]) -> Option<Self> {
        let mut item_types = Vec::new();
        let mut tuples = Vec::new();
        for ty in types {
            if let Self::Tuple(items) = ty {
                item_types.extend(items.iter().cloned());
                tuples.push(items);
            } else {
                let Self::List(inner) = ty else { return None };
                item_types.push((**inner).clone());
            }
        }

        let has_same_shape = |tuple: &&Vec<Self>| tuple.len() == tuples[0].len();
        if tuples.len() < types.len() || !tuples.iter().all(has_same_shape) {
            let inner = Box::new(Self::try_unify(&item_types)?);
            return Some(Self::List(inner));
        }

        let items = (0..tuples[0].len()).map(|index| {
            let types: Vec<Self> = tuples.iter().map(|tuple| tuple[index].clone()).collect();
            Self::try_unify(&types)
        });
        Some(Self::Tuple(items.collect::<Option<_>>()?))
    }
}

impl AttributeType {
    fn required(ty: Type) -> Self {
        Self { ty, default: None }
    }
}
