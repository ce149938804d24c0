//! The values of expressions.
//!
//! Values share their parts, so a few lines can create a value that would exceed any memory if it
//! were written out. Each value therefore knows its full size, which the evaluation limits.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::sync::Arc;

use unicode_normalization::char::canonical_combining_class;
use unicode_normalization::{IsNormalized, UnicodeNormalization as _, is_nfc_quick};

use super::problem::ValueProblem;
use super::types::Type;
use crate::document::hcl::Number;

/// The maximum size of a value in bytes, as if none of it were shared.
pub(super) const LARGEST_VALUE: usize = 8 << 20;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Value {
    /// A literal `null`.
    Null,
    /// Null after a conversion to this type.
    NullOf(Type),
    Bool(bool),
    Number(Number),
    Text(Arc<str>),
    Items(Sequence, Shared<Vec<Value>>),
    Members(Mapping, Shared<Members>),
}

/// The members of an object or a map.
pub(crate) type Members = BTreeMap<Arc<str>, Value>;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Sequence {
    /// All items have the same type.
    List,
    /// All items have the same type, are sorted, and occur only once.
    Set,
    /// Each item has its own type, as in `[…]`.
    Tuple,
}

impl Sequence {
    /// The kind of a result that contains items from this one in a fixed order.
    pub(crate) fn in_order(self) -> Self {
        match self {
            Self::List | Self::Set => Self::List,
            Self::Tuple => Self::Tuple,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Mapping {
    /// All members have the same type.
    Map,
    /// Each member has its own type, as in `{…}`.
    Object,
    /// A map or an object, depending on types that are not stored.
    Unclear,
}

/// The size of a value, as if none of it were shared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Size {
    /// The approximate memory in bytes.
    pub(crate) bytes: usize,
    /// The number of nested lists and objects.
    pub(crate) depth: usize,
}

/// The shared parts of a value, with their size.
#[derive(Debug, Clone)]
pub(crate) struct Shared<T> {
    parts: Arc<T>,
    size: Size,
    /// The element type if there are no parts.
    pub(super) of: Type,
}

impl<T> Shared<T> {
    fn new(parts: T, own_bytes: usize, sizes: impl Iterator<Item = Size>) -> Self {
        let outer = Size { bytes: own_bytes, depth: 0 };
        let inner = sizes.fold(outer, |all, part| Size {
            bytes: all.bytes.saturating_add(part.bytes),
            depth: all.depth.max(part.depth),
        });
        Self {
            of: Type::Unknown,
            parts: Arc::new(parts),
            size: Size { depth: inner.depth + 1, ..inner },
        }
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.parts
    }
}

impl<T: PartialEq> PartialEq for Shared<T> {
    fn eq(&self, other: &Self) -> bool {
        self.parts == other.parts
    }
}

impl<T: Eq> Eq for Shared<T> {}

impl<T: PartialOrd> PartialOrd for Shared<T> {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        self.parts.partial_cmp(&other.parts)
    }
}

impl<T: Ord> Ord for Shared<T> {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.parts.cmp(&other.parts)
    }
}

impl Value {
    pub(crate) fn text(text: impl Into<Arc<str>>) -> Self {
        Self::Text(normal(text.into()))
    }

    /// The value, unless the tools may normalise one of its texts in another way. Reads all of it.
    pub(crate) fn certain(self) -> Result<Self, ValueProblem> {
        if self.has_odd_text() {
            return Err(ValueProblem::ToolOnly("text with combining characters"));
        }
        Ok(self)
    }

    fn has_odd_text(&self) -> bool {
        match self {
            Self::Null | Self::NullOf(_) | Self::Bool(_) | Self::Number(_) => false,
            Self::Text(text) => is_odd(text),
            Self::Items(_, items) => items.iter().any(Self::has_odd_text),
            Self::Members(_, members) => {
                members.iter().any(|(key, value)| is_odd(key) || value.has_odd_text())
            }
        }
    }

    pub(crate) fn number(number: impl Into<Number>) -> Self {
        Self::Number(number.into())
    }

    /// A set. The tools only define the order of strings, numbers and bools.
    pub(crate) fn set(items: impl IntoIterator<Item = Self>) -> Result<Self, ValueProblem> {
        let items: BTreeSet<Self> = items.into_iter().collect();
        let has_order = |it: &Self| matches!(it, Self::Bool(_) | Self::Number(_) | Self::Text(_));
        if items.len() > 1 && !items.iter().all(has_order) {
            return Err(ValueProblem::ToolOnly("the order of this set"));
        }
        Ok(Self::sequence(Sequence::Set, items))
    }

    pub(crate) fn sequence(kind: Sequence, items: impl IntoIterator<Item = Self>) -> Self {
        let items: Vec<Self> = items.into_iter().collect();
        let sizes: Vec<Size> = items.iter().map(Self::size).collect();
        Self::Items(kind, Shared::new(items, 0, sizes.into_iter()))
    }

    pub(crate) fn list(items: impl IntoIterator<Item = Self>) -> Self {
        Self::sequence(Sequence::List, items)
    }

    pub(crate) fn tuple(items: impl IntoIterator<Item = Self>) -> Self {
        Self::sequence(Sequence::Tuple, items)
    }

    /// If several members have the same name, the last one is kept.
    pub(crate) fn mapping(
        kind: Mapping,
        members: impl IntoIterator<Item = (Arc<str>, Self)>,
    ) -> Self {
        let members = members.into_iter();
        let members: Members = members.map(|(key, value)| (normal(key), value)).collect();
        let own = members.keys().map(|key| key.len() + size_of::<Self>());
        let own = own.sum();
        let sizes: Vec<Size> = members.values().map(Self::size).collect();
        Self::Members(kind, Shared::new(members, own, sizes.into_iter()))
    }

    pub(crate) fn object(members: impl IntoIterator<Item = (Arc<str>, Self)>) -> Self {
        Self::mapping(Mapping::Object, members)
    }

    /// Stores `of` as the element type, in case the value is empty.
    pub(crate) fn holding(mut self, of: &Type) -> Self {
        if let Self::Items(_, Shared { of: kept, .. }) | Self::Members(_, Shared { of: kept, .. }) =
            &mut self
        {
            *kept = of.kept();
        }
        self
    }

    pub(crate) fn is_null(&self) -> bool {
        matches!(self, Self::Null | Self::NullOf(_))
    }

    pub(crate) fn size(&self) -> Size {
        let inner = match self {
            Self::Null | Self::NullOf(_) | Self::Bool(_) | Self::Number(_) => 0,
            Self::Text(text) => text.len(),
            Self::Items(_, items) => return items.size.with_own_bytes(),
            Self::Members(_, members) => return members.size.with_own_bytes(),
        };
        let size = Size { bytes: inner, depth: 0 };
        size.with_own_bytes()
    }

    /// The items of a list, set or tuple, with its kind.
    pub(crate) fn as_sequence(&self) -> Option<(Sequence, &[Self])> {
        if let Self::Items(kind, items) = self {
            return Some((*kind, items));
        }
        None
    }

    /// The members of a map or object, with its kind.
    pub(crate) fn as_mapping(&self) -> Option<(Mapping, &Members)> {
        if let Self::Members(kind, members) = self {
            return Some((*kind, members));
        }
        None
    }

    /// The type for messages.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Null | Self::NullOf(_) => "null",
            Self::Bool(_) => "a bool",
            Self::Number(_) => "a number",
            Self::Text(_) => "a string",
            Self::Items(Sequence::List, _) => "a list",
            Self::Items(Sequence::Set, _) => "a set",
            Self::Items(Sequence::Tuple, _) => "a tuple",
            Self::Members(Mapping::Map | Mapping::Unclear, _) => "a map",
            Self::Members(Mapping::Object, _) => "an object",
        }
    }
}

/// Whether a normalised text has characters that combine with others, or that newer versions of Unicode compose.
/// Go treats long runs of these in its own way, and each tool knows another version of Unicode.
fn is_odd(text: &str) -> bool {
    text.chars().filter(|c| !c.is_ascii()).any(|c| {
        let first = c.nfkd().next().unwrap_or(c);
        let combines = canonical_combining_class(first) != 0
            || is_nfc_quick([first].into_iter()) != IsNormalized::Yes;
        combines || (c > '\u{ffff}' && first != c)
    })
}

/// The tools convert all strings to Unicode normalisation form C.
fn normal(text: Arc<str>) -> Arc<str> {
    if unicode_normalization::is_nfc(&text) {
        return text;
    }
    text.nfc().collect::<String>().into()
}

impl Size {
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
        Self::text(text)
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::text(text)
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
        let mut value = Value::text("0123456789");
        for _ in 0..100 {
            value = Value::tuple([value.clone(), value]);
        }
        assert_eq!(value.size().bytes, usize::MAX);
        assert_eq!(value.size().depth, 100);
    }

    #[test]
    fn texts_and_keys_have_one_form() {
        let (split, whole) = ("e\u{301}", "\u{e9}");
        assert_eq!(Value::text(split), Value::text(whole));
        let object = |key: &str| Value::object([(Arc::from(key), Value::Null)]);
        assert_eq!(object(split), object(whole));
    }

    #[test]
    fn sets_are_in_order() {
        let set = |items: &[&str]| Value::set(items.iter().copied().map(Value::from));
        assert_eq!(set(&["b", "a", "b"]), set(&["a", "b"]));
        assert!(Value::set([Value::Null, Value::from("a")]).is_err());
    }
}
