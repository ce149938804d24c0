//! The values of expressions.
//!
//! Values share their parts, so a few lines can create a value that would exceed any memory if it
//! were written out. Each value therefore knows its full size, which the evaluation limits.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::sync::Arc;

use unicode_normalization::UnicodeNormalization as _;

use provender_foundation::hcl::Number;

use crate::eval::error::EvalError;
use crate::eval::types::Type;
use crate::eval::unknown::Unknown;

/// The maximum size of a value in bytes. A part that occurs several times counts each time, although
/// memory holds it once, because converting the value to text would repeat it.
pub(super) const MAX_VALUE_BYTES: usize = 8 << 20;

/// A value, or the reason why it is unknown.
pub(crate) type EvalResult = Result<Value, EvalError>;

/// A value of the tools' type system. Clones share strings and collections.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Value {
    /// A literal `null`.
    Null,
    /// Null after a conversion to this type.
    TypedNull(Type),
    Bool(bool),
    Number(Number),
    String(Arc<str>),
    Sequence(SequenceKind, SharedValue<Vec<Value>>),
    Mapping(MappingKind, SharedValue<ObjectMap>),
    /// A value that cannot be computed. Only Terragrunt files have such values.
    Unknown(SharedValue<Unknown>),
}

/// The members of an object or a map.
pub(crate) type ObjectMap = BTreeMap<Arc<str>, Value>;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SequenceKind {
    /// All items have the same type.
    List,
    /// All items have the same type, are sorted, and occur only once.
    Set,
    /// Each item has its own type, as in `[…]`.
    Tuple,
}

impl SequenceKind {
    /// The kind of an ordered result made from such a sequence: a set becomes a list.
    pub(crate) fn to_ordered(self) -> Self {
        match self {
            Self::List | Self::Set => Self::List,
            Self::Tuple => Self::Tuple,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum MappingKind {
    /// All members have the same type.
    Map,
    /// Each member has its own type, as in `{…}`.
    Object,
    /// A map or an object, depending on types that are not stored.
    Ambiguous,
}

/// The size of a value, as if none of it were shared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ValueSize {
    /// The approximate memory in bytes.
    pub(crate) bytes: usize,
    /// The number of nested lists and objects.
    pub(crate) depth: usize,
    /// Whether no part of the value is unknown.
    pub(super) is_known: bool,
}

/// The reference-counted elements of a collection value, with their total size.
#[derive(Debug, Clone)]
pub(crate) struct SharedValue<T> {
    parts: Arc<T>,
    size: ValueSize,
    /// The element type to assume if the collection is empty.
    pub(super) element_type: Type,
}

impl<T> SharedValue<T> {
    pub(super) fn new(parts: T, own_bytes: usize, sizes: impl Iterator<Item = ValueSize>) -> Self {
        let outer = ValueSize { bytes: own_bytes, depth: 0, is_known: true };
        let inner = sizes.fold(outer, |all, part| ValueSize {
            bytes: all.bytes.saturating_add(part.bytes),
            depth: all.depth.max(part.depth),
            is_known: all.is_known && part.is_known,
        });

        Self {
            element_type: Type::Unknown,
            parts: Arc::new(parts),
            size: ValueSize { depth: inner.depth + 1, ..inner },
        }
    }
}

impl<T> Deref for SharedValue<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.parts
    }
}

impl<T: PartialEq> PartialEq for SharedValue<T> {
    fn eq(&self, other: &Self) -> bool {
        self.parts == other.parts
    }
}

impl<T: Eq> Eq for SharedValue<T> {}

impl<T: PartialOrd> PartialOrd for SharedValue<T> {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        self.parts.partial_cmp(&other.parts)
    }
}

impl<T: Ord> Ord for SharedValue<T> {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.parts.cmp(&other.parts)
    }
}

impl Value {
    pub(crate) fn string(string: impl Into<Arc<str>>) -> Self {
        Self::String(to_nfc(string.into()))
    }

    pub(crate) fn number(number: impl Into<Number>) -> Self {
        Self::Number(number.into())
    }

    /// Builds a set. Fails for several items unless all are strings, numbers or bools, because the
    /// tools define no order for other values.
    pub(crate) fn set(items: impl IntoIterator<Item = Self>) -> Result<Self, EvalError> {
        let items: BTreeSet<Self> = items.into_iter().collect();
        let has_order =
            |item: &Self| matches!(item, Self::Bool(_) | Self::Number(_) | Self::String(_));
        if items.len() > 1 && !items.iter().all(has_order) {
            return Err(EvalError::Unsupported("the order of this set"));
        }

        Ok(Self::sequence(SequenceKind::Set, items))
    }

    pub(crate) fn sequence(kind: SequenceKind, items: impl IntoIterator<Item = Self>) -> Self {
        let items: Vec<Self> = items.into_iter().collect();
        let sizes: Vec<ValueSize> = items.iter().map(Self::size).collect();
        Self::Sequence(kind, SharedValue::new(items, 0, sizes.into_iter()))
    }

    pub(crate) fn list(items: impl IntoIterator<Item = Self>) -> Self {
        Self::sequence(SequenceKind::List, items)
    }

    pub(crate) fn tuple(items: impl IntoIterator<Item = Self>) -> Self {
        Self::sequence(SequenceKind::Tuple, items)
    }

    /// Builds a map or object. If several members have the same name, the last one is kept.
    pub(crate) fn mapping(
        kind: MappingKind,
        members: impl IntoIterator<Item = (Arc<str>, Self)>,
    ) -> Self {
        let members = members.into_iter();
        let members: ObjectMap = members.map(|(key, value)| (to_nfc(key), value)).collect();

        let key_bytes = members.keys().map(|key| key.len() + size_of::<Self>());
        let key_bytes = key_bytes.sum();
        let sizes: Vec<ValueSize> = members.values().map(Self::size).collect();
        Self::Mapping(kind, SharedValue::new(members, key_bytes, sizes.into_iter()))
    }

    pub(crate) fn object(members: impl IntoIterator<Item = (Arc<str>, Self)>) -> Self {
        Self::mapping(MappingKind::Object, members)
    }

    /// Stores `element_type` as the element type, in case the value is empty.
    pub(crate) fn with_element_type(mut self, element_type: &Type) -> Self {
        if let Self::Sequence(_, SharedValue { element_type: stored, .. })
        | Self::Mapping(_, SharedValue { element_type: stored, .. }) = &mut self
        {
            *stored = element_type.primitive_or_unknown();
        }
        self
    }

    pub(crate) fn is_null(&self) -> bool {
        matches!(self, Self::Null | Self::TypedNull(_))
    }

    pub(crate) fn size(&self) -> ValueSize {
        let inner = match self {
            Self::Null | Self::TypedNull(_) | Self::Bool(_) | Self::Number(_) => 0,
            Self::String(text) => text.len(),
            Self::Sequence(_, items) => return items.size.with_own_bytes(),
            Self::Mapping(_, members) => return members.size.with_own_bytes(),
            Self::Unknown(unknown) => {
                return ValueSize { is_known: false, ..unknown.size }.with_own_bytes();
            }
        };
        let size = ValueSize { bytes: inner, depth: 0, is_known: true };
        size.with_own_bytes()
    }

    /// The items of a list, set or tuple, with its kind.
    pub(crate) fn as_sequence(&self) -> Option<(SequenceKind, &[Self])> {
        if let Self::Sequence(kind, items) = self {
            return Some((*kind, items));
        }
        None
    }

    /// The members of a map or object, with its kind.
    pub(crate) fn as_mapping(&self) -> Option<(MappingKind, &ObjectMap)> {
        if let Self::Mapping(kind, members) = self {
            return Some((*kind, members));
        }
        None
    }

    /// The type for messages.
    pub(crate) fn type_name(&self) -> &'static str {
        match self {
            Self::Null | Self::TypedNull(_) => "null",
            Self::Bool(_) => "a bool",
            Self::Number(_) => "a number",
            Self::String(_) => "a string",
            Self::Sequence(SequenceKind::List, _) => "a list",
            Self::Sequence(SequenceKind::Set, _) => "a set",
            Self::Sequence(SequenceKind::Tuple, _) => "a tuple",
            Self::Mapping(MappingKind::Map | MappingKind::Ambiguous, _) => "a map",
            Self::Mapping(MappingKind::Object, _) => "an object",
            Self::Unknown(_) => "an unknown value",
        }
    }
}

/// The tools convert all strings to Unicode normalisation form C.
fn to_nfc(text: Arc<str>) -> Arc<str> {
    if unicode_normalization::is_nfc(&text) {
        return text;
    }
    text.nfc().collect::<String>().into()
}

impl ValueSize {
    fn with_own_bytes(self) -> Self {
        Self { bytes: self.bytes.saturating_add(size_of::<Value>()), ..self }
    }
}

impl From<bool> for Value {
    fn from(value: bool) -> Self {
        Self::Bool(value)
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Self::string(text)
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::string(text)
    }
}

impl From<Number> for Value {
    fn from(number: Number) -> Self {
        Self::Number(number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shared_parts_count_each_time() {
        let mut value = Value::string("0123456789");
        for _ in 0..100 {
            value = Value::tuple([value.clone(), value]);
        }

        assert_eq!(value.size().bytes, usize::MAX);
        assert_eq!(value.size().depth, 100);
    }

    #[test]
    fn strings_and_keys_are_normalized() {
        let split = "e\u{301}";
        let whole = "\u{e9}";
        assert_eq!(Value::string(split), Value::string(whole));

        let object = |key: &str| Value::object([(Arc::from(key), Value::Null)]);
        assert_eq!(object(split), object(whole));
    }

    #[test]
    fn sets_are_sorted() {
        let set = |items: &[&str]| Value::set(items.iter().copied().map(Value::from));
        assert_eq!(set(&["b", "a", "b"]), set(&["a", "b"]));
        assert!(Value::set([Value::Null, Value::from("a")]).is_err());
    }
}
