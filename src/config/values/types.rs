//! The types of values and variables, and how the tools find a common type.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::budget::Budget;
use super::problem::ValueProblem;
use super::value::{Mapping, Sequence, Value};
use super::variable::constant_within;
use crate::document::hcl::{Call, Expression};

/// The maximum nesting of types.
const DEEPEST: usize = 50;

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
    Text,
    List(Box<Type>),
    Set(Box<Type>),
    Map(Box<Type>),
    Tuple(Vec<Type>),
    Object(BTreeMap<Arc<str>, Attribute>),
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Attribute {
    pub(crate) of: Type,
    /// The default in `optional(…)`, which has the type of the attribute.
    pub(crate) default: Option<Value>,
}

impl Type {
    /// The type in an expression such as `list(string)`.
    pub(crate) fn of_expression(
        expression: &Expression,
        budget: &Budget,
    ) -> Result<Self, ValueProblem> {
        Reader { budget }.read(expression, 0)
    }

    pub(crate) fn of(value: &Value) -> Self {
        let one_of = |types: Vec<Self>, of_none: &Self| {
            if types.is_empty() {
                return Box::new(of_none.clone());
            }
            Box::new(Self::common(&types).unwrap_or(Self::Unknown))
        };
        match value {
            Value::Null => Self::Any,
            Value::NullOf(of) => of.clone(),
            Value::Bool(_) => Self::Bool,
            Value::Number(_) => Self::Number,
            Value::Text(_) => Self::Text,
            Value::Items(kind, items) => {
                let types: Vec<Self> = items.iter().map(Self::of).collect();
                match kind {
                    Sequence::List => Self::List(one_of(types, &items.of)),
                    Sequence::Set => Self::Set(one_of(types, &items.of)),
                    Sequence::Tuple => Self::Tuple(types),
                }
            }
            Value::Members(Mapping::Unclear, _) => Self::Unknown,
            Value::Members(Mapping::Map, members) => {
                Self::Map(one_of(members.values().map(Self::of).collect(), &members.of))
            }
            Value::Members(Mapping::Object, members) => {
                let attribute = |(name, value): (&Arc<str>, &Value)| {
                    (Arc::clone(name), Attribute::required(Self::of(value)))
                };
                Self::Object(members.iter().map(attribute).collect())
            }
        }
    }

    /// Whether this type or a type inside it satisfies `is_wanted`.
    pub(crate) fn has(&self, is_wanted: fn(&Self) -> bool) -> bool {
        let has = |part: &Self| part.has(is_wanted);
        is_wanted(self)
            || match self {
                Self::Any | Self::Unknown | Self::Bool | Self::Number | Self::Text => false,
                Self::List(of) | Self::Set(of) | Self::Map(of) => has(of),
                Self::Tuple(items) => items.iter().any(has),
                Self::Object(attributes) => attributes.values().any(|it| has(&it.of)),
            }
    }

    /// The number of types that this one consists of.
    pub(crate) fn parts(&self) -> usize {
        1 + match self {
            Self::Any | Self::Unknown | Self::Bool | Self::Number | Self::Text => 0,
            Self::List(of) | Self::Set(of) | Self::Map(of) => of.parts(),
            Self::Tuple(items) => items.iter().map(Self::parts).sum(),
            Self::Object(attributes) => attributes.values().map(|it| it.of.parts()).sum(),
        }
    }

    /// The type that a null or empty value stores, which is only known for simple types.
    pub(crate) fn kept(&self) -> Self {
        let is_small = matches!(self, Self::Bool | Self::Number | Self::Text);
        if is_small { self.clone() } else { Self::Unknown }
    }

    pub(crate) fn is_any(&self) -> bool {
        *self == Self::Any
    }

    pub(crate) fn is_unknown(&self) -> bool {
        *self == Self::Unknown
    }

    /// The type to which values of these types are converted if they must have the same one.
    pub(crate) fn common(types: &[Self]) -> Result<Self, ValueProblem> {
        let is_simple =
            |it: &Self| matches!(it, Self::Any | Self::Bool | Self::Number | Self::Text);
        let differ = types.windows(2).any(|pair| pair[0] != pair[1]);
        let is_unclear: fn(&Self) -> bool = if differ {
            |it| matches!(it, Self::Any | Self::Unknown | Self::Set(_))
        } else {
            Self::is_unknown
        };
        let has_unclear = types.iter().any(|it| it.has(is_unclear));
        if types.len() > 1 && has_unclear && !types.iter().all(is_simple) {
            return Err(ValueProblem::ToolOnly("the common type of sets or empty values"));
        }
        let common = Self::unified(types);
        common.ok_or_else(|| ValueProblem::invalid("the values have no common type"))
    }

    fn unified(types: &[Self]) -> Option<Self> {
        let known: Vec<&Self> = types.iter().filter(|it| **it != Self::Any).collect();
        let Some((first, others)) = known.split_first() else {
            return Some(Self::Any);
        };
        if others.iter().all(|it| it == first) {
            return Some((*first).clone());
        }
        let is_simple = |it: &&Self| matches!(it, Self::Bool | Self::Number | Self::Text);
        if known.iter().all(is_simple) {
            return known.contains(&&Self::Text).then_some(Self::Text);
        }
        Self::common_mapping(&known).or_else(|| Self::common_sequence(&known))
    }

    fn common_mapping(types: &[&Self]) -> Option<Self> {
        let mut of_members = Vec::new();
        let mut objects = Vec::new();
        for ty in types {
            match ty {
                Self::Map(of) => of_members.push((**of).clone()),
                Self::Object(attributes) => {
                    of_members.extend(attributes.values().map(|it| it.of.clone()));
                    objects.push(attributes);
                }
                Self::Any
                | Self::Unknown
                | Self::Bool
                | Self::Number
                | Self::Text
                | Self::List(_)
                | Self::Set(_)
                | Self::Tuple(_) => return None,
            }
        }
        let are_alike = |it: &&BTreeMap<_, _>| it.keys().eq(objects[0].keys());
        if objects.len() < types.len() || !objects.iter().all(are_alike) {
            return Some(Self::Map(Box::new(Self::unified(&of_members)?)));
        }
        let attribute = |name: &Arc<str>| {
            let types: Vec<Self> = objects.iter().map(|it| it[name].of.clone()).collect();
            Some((Arc::clone(name), Attribute::required(Self::unified(&types)?)))
        };
        let attributes = objects[0].keys().map(attribute);
        Some(Self::Object(attributes.collect::<Option<_>>()?))
    }

    fn common_sequence(types: &[&Self]) -> Option<Self> {
        let mut of_items = Vec::new();
        let mut tuples = Vec::new();
        for ty in types {
            match ty {
                Self::List(of) => of_items.push((**of).clone()),
                Self::Tuple(items) => {
                    of_items.extend(items.iter().cloned());
                    tuples.push(items);
                }
                Self::Any
                | Self::Unknown
                | Self::Bool
                | Self::Number
                | Self::Text
                | Self::Set(_)
                | Self::Map(_)
                | Self::Object(_) => return None,
            }
        }
        let are_alike = |it: &&Vec<Self>| it.len() == tuples[0].len();
        if tuples.len() < types.len() || !tuples.iter().all(are_alike) {
            let of = Box::new(Self::unified(&of_items)?);
            return Some(Self::List(of));
        }
        let item = |at: usize| {
            let types: Vec<Self> = tuples.iter().map(|it| it[at].clone()).collect();
            Self::unified(&types)
        };
        let items = (0..tuples[0].len()).map(item);
        Some(Self::Tuple(items.collect::<Option<_>>()?))
    }
}

impl Attribute {
    fn required(of: Type) -> Self {
        Self { of, default: None }
    }
}

/// Parses type expressions.
struct Reader<'r> {
    budget: &'r Budget,
}

impl Reader<'_> {
    fn read(&self, expression: &Expression, depth: usize) -> Result<Type, ValueProblem> {
        if depth > DEEPEST {
            return Err(ValueProblem::TooLarge);
        }
        if let Expression::Name(name) = expression {
            return match &**name {
                "any" => Ok(Type::Any),
                "bool" => Ok(Type::Bool),
                "number" => Ok(Type::Number),
                "string" => Ok(Type::Text),
                // Deprecated short forms, which allow elements of any type.
                "list" => Ok(Type::List(Box::default())),
                "map" => Ok(Type::Map(Box::default())),
                "set" => Ok(Type::Set(Box::default())),
                _ => Err(not_a_type()),
            };
        }
        let Expression::Call(Call { name, arguments, .. }) = expression else {
            return Err(not_a_type());
        };
        match (&**name, &arguments[..]) {
            ("list", [of]) => Ok(Type::List(Box::new(self.read(of, depth + 1)?))),
            ("set", [of]) => Ok(Type::Set(Box::new(self.read(of, depth + 1)?))),
            ("map", [of]) => Ok(Type::Map(Box::new(self.read(of, depth + 1)?))),
            ("tuple", [Expression::List(items)]) => {
                let items = items.iter().map(|item| self.read(item, depth + 1));
                Ok(Type::Tuple(items.collect::<Result<_, _>>()?))
            }
            ("object", [Expression::Object(attributes)]) => {
                let attributes =
                    attributes.iter().map(|(name, of)| self.attribute(name, of, depth + 1));
                Ok(Type::Object(attributes.collect::<Result<_, _>>()?))
            }
            _ => Err(not_a_type()),
        }
    }

    fn attribute(
        &self,
        name: &Expression,
        of: &Expression,
        depth: usize,
    ) -> Result<(Arc<str>, Attribute), ValueProblem> {
        let name = literal(name).ok_or_else(not_a_type)?.into();
        let optional = if let Expression::Call(call) = of {
            Some(call).filter(|call| &*call.name == "optional")
        } else {
            None
        };
        let (of, default) = match optional.map(|call| &call.arguments[..]) {
            None => (of, None),
            Some([of]) => (of, Some(Value::Null)),
            Some([of, default]) => (of, Some(constant_within(default, self.budget)?)),
            Some(_) => return Err(not_a_type()),
        };
        let of = self.read(of, depth)?;
        // Converted once, since thousands of objects may share it.
        let default =
            default.map(|default| default.convert_within(&of, self.budget)).transpose()?;
        Ok((name, Attribute { of, default }))
    }
}

/// The text of a template without interpolations.
fn literal(expression: &Expression) -> Option<&str> {
    use crate::document::hcl::TemplatePart;
    let Expression::Template(parts) = expression else {
        return None;
    };
    match &parts[..] {
        [TemplatePart::Literal(text)] => Some(text),
        _ => None,
    }
}

fn not_a_type() -> ValueProblem {
    ValueProblem::invalid("the type of a variable is invalid")
}
