//! What another type of a variable does to the attributes of a value.
//!
//! The tools convert a value to an `object` type by discarding the attributes that the type lacks.
//! Terraform does so without a word.

use std::collections::BTreeSet;

use provender_foundation::hcl::parse_expression;

use crate::eval::type_parser::parse_type_without_defaults;
use crate::eval::types::Type;
use crate::eval::unknown::{UNKNOWN_KEY, Unknown};
use crate::eval::value::{ObjectMap, Value};

/// The old and the new type of a variable.
#[derive(Debug)]
pub struct TypeChange {
    /// [`Type::Unknown`] if there was no such variable, or if its module was not read.
    old: Type,
    new: Type,
}

/// Attributes by their paths, such as `databases[*].size`. The keys of maps and lists are `[*]`.
#[derive(Debug, Default)]
pub struct AttributeChanges {
    /// Those that the value has, and that only the old type keeps.
    pub discarded: BTreeSet<String>,
    /// Those that the value lacks, and that only the new type requires.
    pub missing: BTreeSet<String>,
}

impl TypeChange {
    /// Parses two type constraints; `None` if one is not understood. Needs a large stack.
    pub fn parse(old: Option<&str>, new: &str) -> Option<Self> {
        let parse = |text| parse_type_without_defaults(&parse_expression(text).ok()?).ok();
        Some(Self { old: old.map_or(Some(Type::Unknown), parse)?, new: parse(new)? })
    }

    /// Whether the new type has an object. No other type discards or requires an attribute.
    pub fn has_attributes(&self) -> bool {
        self.new.any_part(|part| matches!(part, Type::Object(_)))
    }

    /// Compares the known parts of the `value` of the variable `name`.
    pub(crate) fn apply(&self, name: &str, value: &Value) -> AttributeChanges {
        let mut changes = AttributeChanges::default();
        changes.add_value(name, value, &self.old, &self.new);
        changes
    }
}

impl AttributeChanges {
    fn add_value(&mut self, path: &str, value: &Value, old: &Type, new: &Type) {
        if let Some((_, members)) = value.as_mapping() {
            self.add_members(path, members, old, new);
            self.add_missing(path, members, old, new);
        } else if let Some((_, items)) = value.as_sequence() {
            let path = format!("{path}[*]");
            for (index, item) in items.iter().enumerate() {
                self.add_value(&path, item, item_type(old, index), item_type(new, index));
            }
        } else if let Some(Unknown::Object { members, .. }) = value.as_unknown() {
            self.add_members(path, members, old, new);
        } else if let Some(Unknown::OneOf { values, .. }) = value.as_unknown() {
            for alternative in values {
                self.add_value(path, alternative, old, new);
            }
        }
    }

    fn add_members(&mut self, path: &str, members: &ObjectMap, old: &Type, new: &Type) {
        for (key, member) in members {
            let old_member = member_type(old, key);
            let new_member = member_type(new, key);

            if !matches!(new, Type::Object(_)) {
                self.add_value(&format!("{path}[*]"), member, old_member, new_member);
            } else if !new_member.is_unknown() {
                self.add_value(&format!("{path}.{key}"), member, old_member, new_member);
            } else if !old_member.is_unknown() && !key.starts_with(UNKNOWN_KEY) {
                self.discarded.insert(format!("{path}.{key}"));
            }
        }
    }

    fn add_missing(&mut self, path: &str, members: &ObjectMap, old: &Type, new: &Type) {
        let Type::Object(attributes) = new else { return };

        for key in attributes.keys().filter(|key| !members.contains_key(*key)) {
            if requires(new, key) && !requires(old, key) {
                self.missing.insert(format!("{path}.{key}"));
            }
        }
    }
}

/// The type of the member `key` in a value of the type `ty`; unknown if that keeps no such member.
fn member_type<'t>(ty: &'t Type, key: &str) -> &'t Type {
    match ty {
        Type::Any => ty,
        Type::Map(member) => member,
        Type::Object(attributes) => attributes.get(key).map_or(&Type::Unknown, |found| &found.ty),
        Type::Unknown
        | Type::Bool
        | Type::Number
        | Type::String
        | Type::List(_)
        | Type::Set(_)
        | Type::Tuple(_) => &Type::Unknown,
    }
}

/// Like [`member_type`], for an item of a sequence.
fn item_type(ty: &Type, index: usize) -> &Type {
    match ty {
        Type::Any => ty,
        Type::List(item) | Type::Set(item) => item,
        Type::Tuple(items) => items.get(index).unwrap_or(&Type::Unknown),
        Type::Unknown
        | Type::Bool
        | Type::Number
        | Type::String
        | Type::Map(_)
        | Type::Object(_) => &Type::Unknown,
    }
}

fn requires(ty: &Type, key: &str) -> bool {
    let Type::Object(attributes) = ty else { return false };
    attributes.get(key).is_some_and(|attribute| attribute.default.is_none())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::eval::{CostLimit, evaluate_constant};

    /// The discarded attributes with `-`, and the missing ones with `+`.
    fn changes(old: Option<&str>, new: &str, value: &str) -> String {
        let value = evaluate_constant(&parse_expression(value).unwrap(), &CostLimit::default());
        let changes = TypeChange::parse(old, new).unwrap().apply("v", &value.unwrap());

        let discarded = changes.discarded.iter().map(|path| format!("-{path}"));
        let missing = changes.missing.iter().map(|path| format!("+{path}"));
        discarded.chain(missing).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn attribute_is_discarded_if_only_the_old_type_keeps_it() {
        let with_a = "object({ a = optional(number), b = optional(number) })";
        let without_a = "object({ b = optional(number, f()) })";

        for (around, value, expected) in [
            ("T", "{ a = 1, b = 2, never = 3 }", "-v.a"),
            ("T", "{ b = 2 }", ""),
            ("T", "null", ""),
            ("map(T)", "{ a = { b = 1 }, x = { a = 1 } }", "-v[*].a"),
            ("list(T)", "[{}, { a = 1 }]", "-v[*].a"),
            ("set(T)", "[{ a = 1 }]", "-v[*].a"),
            ("tuple([any, T])", "[{ a = 1 }, {}]", ""),
            ("tuple([any, T])", "[{}, { a = 1 }]", "-v[*].a"),
            (
                "object({ x = optional(list(map(T))) })",
                "{ x = [{ k = { a = 1 } }] }",
                "-v.x[*][*].a",
            ),
        ] {
            let old = around.replace('T', with_a);
            let new = around.replace('T', without_a);
            assert_eq!(changes(Some(&old), &new, value), expected, "{around} {value}");
            assert_eq!(changes(Some(&new), &old, value), "", "{around} {value}");
        }
    }

    #[test]
    fn any_and_maps_keep_everything() {
        let object = "object({ x = object({}) })";
        for keeping in ["any", "map(any)", "map(map(string))"] {
            let value = "{ x = { a = 1 }, y = {} }";
            assert_eq!(changes(Some(keeping), object, value), "-v.x.a -v.y", "{keeping}");
            assert_eq!(changes(Some(object), keeping, value), "", "{keeping}");
        }
    }

    #[test]
    fn attribute_is_missing_if_only_the_new_type_requires_it() {
        let new = "list(object({ a = number, b = optional(number) }))";
        for (old, value, expected) in [
            (Some("any"), "[{ b = 1 }]", "+v[*].a"),
            (Some("list(object({ a = optional(number) }))"), "[{}]", "+v[*].a"),
            (Some("list(object({ a = number }))"), "[{}]", ""),
            (Some("any"), "[{ a = null }]", ""),
            (None, "[{ c = 1 }]", "+v[*].a"),
        ] {
            assert_eq!(changes(old, new, value), expected, "{old:?} {value}");
        }
    }
}
