//! The types of values and variables, and how the tools find a common type.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::configuration::eval::cost_limit::CostLimit;
use crate::configuration::eval::error::EvalError;
use crate::configuration::eval::value::{MappingKind, SequenceKind, Value};
use crate::configuration::eval::variable::evaluate_constant;
use crate::hcl::{Expression, FunctionCall};

/// The maximum nesting of types.
const MAX_DEPTH: usize = 50;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) enum Type {
    /// Matches every value: `any`, and the type of null.
    #[default]
    Any,
    /// The tools know the type, but it is not stored here, e.g. the element type of an empty list. Only
    /// null can be converted to it.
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
    /// The type in an expression such as `list(string)`.
    pub(crate) fn from_expression(
        expression: &Expression,
        limit: &CostLimit,
    ) -> Result<Self, EvalError> {
        TypeParser { limit }.parse(expression, 0)
    }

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
            Value::Mapping(MappingKind::Ambiguous, _) => Self::Unknown,
            Value::Mapping(MappingKind::Map, members) => Self::Map(element_type(
                members.values().map(Self::for_value).collect(),
                &members.element_type,
            )),
            Value::Mapping(MappingKind::Object, members) => {
                let attribute = |(name, value): (&Arc<str>, &Value)| {
                    (Arc::clone(name), AttributeType::required(Self::for_value(value)))
                };
                Self::Object(members.iter().map(attribute).collect())
            }
        }
    }

    /// Whether this type or a type inside it satisfies `predicate`.
    pub(crate) fn part_contains(&self, predicate: fn(&Self) -> bool) -> bool {
        let part_contains = |part: &Self| part.part_contains(predicate);
        predicate(self)
            || match self {
                Self::Any | Self::Unknown | Self::Bool | Self::Number | Self::String => false,
                Self::List(inner) | Self::Set(inner) | Self::Map(inner) => part_contains(inner),
                Self::Tuple(items) => items.iter().any(part_contains),
                Self::Object(attributes) => attributes.values().any(|it| part_contains(&it.ty)),
            }
    }

    /// The number of types that this one consists of.
    pub(crate) fn node_count(&self) -> usize {
        1 + match self {
            Self::Any | Self::Unknown | Self::Bool | Self::Number | Self::String => 0,
            Self::List(inner) | Self::Set(inner) | Self::Map(inner) => inner.node_count(),
            Self::Tuple(items) => items.iter().map(Self::node_count).sum(),
            Self::Object(attributes) => attributes.values().map(|it| it.ty.node_count()).sum(),
        }
    }

    /// The type that a null or empty value stores, which is only known for simple types.
    pub(crate) fn primitive_or_unknown(&self) -> Self {
        let is_primitive = matches!(self, Self::Bool | Self::Number | Self::String);
        if is_primitive { self.clone() } else { Self::Unknown }
    }

    pub(crate) fn is_any(&self) -> bool {
        *self == Self::Any
    }

    pub(crate) fn is_unknown(&self) -> bool {
        *self == Self::Unknown
    }

    /// The type to which values of these types are converted if they must have the same one.
    pub(crate) fn unify(types: &[Self]) -> Result<Self, EvalError> {
        let is_primitive =
            |it: &Self| matches!(it, Self::Any | Self::Bool | Self::Number | Self::String);
        let differ = types.windows(2).any(|pair| pair[0] != pair[1]);
        let is_unclear: fn(&Self) -> bool = if differ {
            |it| matches!(it, Self::Any | Self::Unknown | Self::Set(_))
        } else {
            Self::is_unknown
        };
        let has_unclear = types.iter().any(|it| it.part_contains(is_unclear));
        if types.len() > 1 && has_unclear && !types.iter().all(is_primitive) {
            return Err(EvalError::Unsupported("the common type of sets or empty values"));
        }
        let common = Self::try_unify(types);
        common.ok_or_else(|| EvalError::invalid("the values have no common type"))
    }

    fn try_unify(types: &[Self]) -> Option<Self> {
        let known: Vec<&Self> = types.iter().filter(|it| **it != Self::Any).collect();
        let Some((first, others)) = known.split_first() else {
            return Some(Self::Any);
        };
        if others.iter().all(|it| it == first) {
            return Some((*first).clone());
        }
        let is_primitive = |it: &&Self| matches!(it, Self::Bool | Self::Number | Self::String);
        if known.iter().all(is_primitive) {
            return known.contains(&&Self::String).then_some(Self::String);
        }
        Self::unify_mappings(&known).or_else(|| Self::unify_sequences(&known))
    }

    fn unify_mappings(types: &[&Self]) -> Option<Self> {
        let mut member_types = Vec::new();
        let mut objects = Vec::new();
        for ty in types {
            match ty {
                Self::Map(inner) => member_types.push((**inner).clone()),
                Self::Object(attributes) => {
                    member_types.extend(attributes.values().map(|it| it.ty.clone()));
                    objects.push(attributes);
                }
                Self::Any
                | Self::Unknown
                | Self::Bool
                | Self::Number
                | Self::String
                | Self::List(_)
                | Self::Set(_)
                | Self::Tuple(_) => return None,
            }
        }
        let has_same_shape = |it: &&BTreeMap<_, _>| it.keys().eq(objects[0].keys());
        if objects.len() < types.len() || !objects.iter().all(has_same_shape) {
            return Some(Self::Map(Box::new(Self::try_unify(&member_types)?)));
        }
        let attribute = |name: &Arc<str>| {
            let types: Vec<Self> = objects.iter().map(|it| it[name].ty.clone()).collect();
            Some((Arc::clone(name), AttributeType::required(Self::try_unify(&types)?)))
        };
        let attributes = objects[0].keys().map(attribute);
        Some(Self::Object(attributes.collect::<Option<_>>()?))
    }

    fn unify_sequences(types: &[&Self]) -> Option<Self> {
        let mut item_types = Vec::new();
        let mut tuples = Vec::new();
        for ty in types {
            match ty {
                Self::List(inner) => item_types.push((**inner).clone()),
                Self::Tuple(items) => {
                    item_types.extend(items.iter().cloned());
                    tuples.push(items);
                }
                Self::Any
                | Self::Unknown
                | Self::Bool
                | Self::Number
                | Self::String
                | Self::Set(_)
                | Self::Map(_)
                | Self::Object(_) => return None,
            }
        }
        let has_same_shape = |it: &&Vec<Self>| it.len() == tuples[0].len();
        if tuples.len() < types.len() || !tuples.iter().all(has_same_shape) {
            let inner = Box::new(Self::try_unify(&item_types)?);
            return Some(Self::List(inner));
        }
        let item = |index: usize| {
            let types: Vec<Self> = tuples.iter().map(|it| it[index].clone()).collect();
            Self::try_unify(&types)
        };
        let items = (0..tuples[0].len()).map(item);
        Some(Self::Tuple(items.collect::<Option<_>>()?))
    }
}

impl AttributeType {
    fn required(ty: Type) -> Self {
        Self { ty, default: None }
    }
}

/// Parses type expressions.
struct TypeParser<'r> {
    limit: &'r CostLimit,
}

impl TypeParser<'_> {
    fn parse(&self, expression: &Expression, depth: usize) -> Result<Type, EvalError> {
        if depth > MAX_DEPTH {
            return Err(EvalError::TooLarge);
        }
        if let Expression::Name(name) = expression {
            return match &**name {
                "any" => Ok(Type::Any),
                "bool" => Ok(Type::Bool),
                "number" => Ok(Type::Number),
                "string" => Ok(Type::String),
                // Deprecated short forms, which allow elements of any type.
                "list" => Ok(Type::List(Box::default())),
                "map" => Ok(Type::Map(Box::default())),
                "set" => Ok(Type::Set(Box::default())),
                _ => Err(not_a_type()),
            };
        }
        let Expression::Call(FunctionCall { name, arguments, .. }) = expression else {
            return Err(not_a_type());
        };
        match (&**name, &arguments[..]) {
            ("list", [inner]) => Ok(Type::List(Box::new(self.parse(inner, depth + 1)?))),
            ("set", [inner]) => Ok(Type::Set(Box::new(self.parse(inner, depth + 1)?))),
            ("map", [inner]) => Ok(Type::Map(Box::new(self.parse(inner, depth + 1)?))),
            ("tuple", [Expression::List(items)]) => {
                let items = items.iter().map(|item| self.parse(item, depth + 1));
                Ok(Type::Tuple(items.collect::<Result<_, _>>()?))
            }
            ("object", [Expression::Object(attributes)]) => {
                let attributes =
                    attributes.iter().map(|(name, inner)| self.attribute(name, inner, depth + 1));
                Ok(Type::Object(attributes.collect::<Result<_, _>>()?))
            }
            _ => Err(not_a_type()),
        }
    }

    fn attribute(
        &self,
        name: &Expression,
        ty: &Expression,
        depth: usize,
    ) -> Result<(Arc<str>, AttributeType), EvalError> {
        let name = literal(name).ok_or_else(not_a_type)?.into();
        let optional = if let Expression::Call(call) = ty {
            Some(call).filter(|call| &*call.name == "optional")
        } else {
            None
        };
        let (ty, default) = match optional.map(|call| &call.arguments[..]) {
            None => (ty, None),
            Some([ty]) => (ty, Some(Value::Null)),
            Some([ty, default]) => (ty, Some(evaluate_constant(default, self.limit)?)),
            Some(_) => return Err(not_a_type()),
        };
        let ty = self.parse(ty, depth)?;
        // Converted once, since thousands of objects may share it.
        let default =
            default.map(|default| default.convert_with_limit(&ty, self.limit)).transpose()?;
        Ok((name, AttributeType { ty, default }))
    }
}

/// The text of a template without interpolations.
fn literal(expression: &Expression) -> Option<&str> {
    use crate::hcl::TemplatePart;
    let Expression::Template(parts) = expression else {
        return None;
    };
    match &parts[..] {
        [TemplatePart::Literal(text)] => Some(text),
        _ => None,
    }
}

fn not_a_type() -> EvalError {
    EvalError::invalid("the type of a variable is invalid")
}
