//! What another type of a variable does to a value.
//!
//! The tools convert a value to an `object` type by discarding the attributes that the type lacks.
//! Terraform does so without a word. They convert any sequence to a list or a set, and any mapping to
//! a map or an object, but never a sequence to a mapping, or the reverse.

use std::collections::BTreeSet;

use provender_foundation::hcl::parse_expression;

use crate::eval::cost_limit::CostLimit;
use crate::eval::evaluator::evaluate_constant;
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

/// Parts of a value by their paths, such as `databases[*].size`. The keys of maps and lists are `[*]`.
///
/// What the old type did in the same place, too, is left out. A place that the old type lacks counts as
/// new, because that is where a value is after its argument was renamed or reshaped.
#[derive(Debug, Default)]
pub struct ValueChanges {
    /// The attributes that the value has, and that the new type discards.
    pub discarded: BTreeSet<String>,
    /// The attributes that the value lacks, and that the new type requires.
    pub missing: BTreeSet<String>,
    /// The sequences where the new type needs a map or an object.
    pub needs_mapping: BTreeSet<String>,
    /// The mappings where the new type needs a list, a set or a tuple.
    pub needs_sequence: BTreeSet<String>,
    /// The attributes that the type has lost, and that an unknown part of the value may have. `.*`
    /// stands for all that the new object lacks, where the old type took any.
    pub possibly_discarded: BTreeSet<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Shape {
    Primitive,
    Sequence,
    Mapping,
}

impl TypeChange {
    /// Parses two type constraints; `None` if one is not understood. Needs a large stack.
    pub fn parse(old: Option<&str>, new: &str) -> Option<Self> {
        let parse = |text| parse_type_without_defaults(&parse_expression(text).ok()?).ok();
        Some(Self { old: old.map_or(Some(Type::Unknown), parse)?, new: parse(new)? })
    }

    /// Whether the new type differs from the old one, and is a collection, an object or a tuple.
    pub fn may_affect_values(&self) -> bool {
        self.old != self.new && matches!(shape(&self.new), Some(Shape::Sequence | Shape::Mapping))
    }

    /// The [`ValueChanges::possibly_discarded`] of the variable `name`, if nothing is known about its
    /// value.
    pub fn lost_attributes(&self, name: &str) -> BTreeSet<String> {
        let mut changes = ValueChanges::default();
        changes.add_unknown(name, &self.old, &self.new);
        changes.possibly_discarded
    }

    /// Compares the `value` of the variable `name`.
    pub(crate) fn apply(&self, name: &str, value: &Value) -> ValueChanges {
        let mut changes = ValueChanges::default();
        changes.add_value(name, value, &self.old, &self.new);
        changes
    }

    /// Like [`Self::apply`], for a value that the tool gets as `TF_VAR_name`. It takes that text as it
    /// is for a `string`, and parses it for a collection. Needs a large stack.
    pub(crate) fn apply_to_text(&self, name: &str, value: &Value) -> ValueChanges {
        let old = if self.old == Type::String { &Type::Unknown } else { &self.old };
        let parsed = value.to_text().and_then(|text| {
            evaluate_constant(&parse_expression(&text).ok()?, &CostLimit::default()).ok()
        });

        let mut changes = ValueChanges::default();
        if let Some(Unknown::Text(_)) = value.as_unknown() {
            changes.add_unknown(name, old, &self.new);
        }
        changes.add_value(name, parsed.as_ref().unwrap_or(value), old, &self.new);
        changes
    }
}

impl ValueChanges {
    fn add_value(&mut self, path: &str, value: &Value, old: &Type, new: &Type) {
        if let Some((_, members)) = value.as_mapping() {
            if self.check_shape(path, Shape::Mapping, old, new) {
                self.add_members(path, members, old, new);
                self.add_missing(path, members, old, new);
            }
        } else if let Some((_, items)) = value.as_sequence() {
            if self.check_shape(path, Shape::Sequence, old, new) {
                let path = format!("{path}[*]");
                for (index, item) in items.iter().enumerate() {
                    self.add_value(&path, item, item_type(old, index), item_type(new, index));
                }
            }
        } else if let Some(unknown) = value.as_unknown() {
            self.add_partly_known(path, unknown, old, new);
        }
    }

    fn add_partly_known(&mut self, path: &str, value: &Unknown, old: &Type, new: &Type) {
        match value {
            Unknown::Any(_) => self.add_unknown(path, old, new),
            Unknown::Text(_) => {}
            Unknown::OneOf { values, .. } => {
                for alternative in values {
                    self.add_value(path, alternative, old, new);
                }
            }
            Unknown::Object { members, has_all_values, .. } => {
                if !self.check_shape(path, Shape::Mapping, old, new) {
                    return;
                }
                self.add_members(path, members, old, new);

                // Only between two maps does it not matter what the keys are.
                let has_object = [old, new].iter().any(|ty| matches!(ty, Type::Object(_)));
                if has_object || !has_all_values {
                    self.add_unknown(path, old, new);
                }
            }
        }
    }

    /// Whether the `new` type converts a collection of the shape `found`. Records it if only that type
    /// needs the opposite shape.
    fn check_shape(&mut self, path: &str, found: Shape, old: &Type, new: &Type) -> bool {
        let Some(needed) = shape(new) else { return false };

        if needed != found && shape(old).is_none_or(|accepted| accepted == found) {
            match needed {
                Shape::Mapping => self.needs_mapping.extend([path.to_owned()]),
                Shape::Sequence => self.needs_sequence.extend([path.to_owned()]),
                Shape::Primitive => {}
            }
        }
        needed == found
    }

    fn add_members(&mut self, path: &str, members: &ObjectMap, old: &Type, new: &Type) {
        for (key, member) in members {
            let old_member = member_type(old, key);
            let new_member = member_type(new, key);

            if !matches!(new, Type::Object(_)) {
                self.add_value(&format!("{path}[*]"), member, old_member, new_member);
            } else if !discards(new, key) {
                self.add_value(&format!("{path}.{key}"), member, old_member, new_member);
            } else if !discards(old, key) && !key.starts_with(UNKNOWN_KEY) {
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

    /// Records the attributes that the type at `path` has lost. If it has another shape, a repaired
    /// value has moved its objects into or out of a collection, so these are compared.
    fn add_unknown(&mut self, path: &str, old: &Type, new: &Type) {
        let element_path = format!("{path}[*]");

        match (old, new) {
            (Type::Object(before), Type::Object(_)) => {
                for (key, attribute) in before {
                    let path = format!("{path}.{key}");
                    if discards(new, key) {
                        self.possibly_discarded.insert(path);
                    } else {
                        self.add_unknown(&path, &attribute.ty, member_type(new, key));
                    }
                }
            }
            (Type::Any | Type::Map(_), Type::Object(_)) => {
                self.possibly_discarded.insert(format!("{path}.*"));
            }
            (Type::Object(before), Type::Map(member)) => {
                for attribute in before.values() {
                    self.add_unknown(&element_path, &attribute.ty, member);
                }
            }
            (Type::Tuple(before), Type::Tuple(after)) => {
                for (old, new) in before.iter().zip(after) {
                    self.add_unknown(&element_path, old, new);
                }
            }
            (Type::Tuple(before), _) => {
                for item in before {
                    self.add_unknown(path, &Type::List(Box::new(item.clone())), new);
                }
            }
            (_, Type::Tuple(after)) => {
                for item in after {
                    self.add_unknown(&element_path, element_type(old), item);
                }
            }
            (_, Type::List(element) | Type::Set(element) | Type::Map(element)) => {
                // A map of strings that has become a list of objects is itself such an object.
                let is_wrapped = shape(old) != shape(new)
                    && matches!(old, Type::Map(member) if member.is_primitive());
                let old = if is_wrapped { old } else { element_type(old) };
                self.add_unknown(&element_path, old, element);
            }
            (Type::List(item) | Type::Set(item), Type::Object(_)) => {
                self.add_unknown(path, item, new);
            }
            (_, _) => {}
        }
    }
}

/// `None` for a type that takes every shape, or that is not known.
fn shape(ty: &Type) -> Option<Shape> {
    match ty {
        Type::Any | Type::Unknown => None,
        Type::Bool | Type::Number | Type::String => Some(Shape::Primitive),
        Type::List(_) | Type::Set(_) | Type::Tuple(_) => Some(Shape::Sequence),
        Type::Map(_) | Type::Object(_) => Some(Shape::Mapping),
    }
}

/// The type of the elements of a list, a set or a map. Any other type is returned as it is.
fn element_type(ty: &Type) -> &Type {
    if let Type::List(element) | Type::Set(element) | Type::Map(element) = ty {
        element
    } else {
        ty
    }
}

fn discards(ty: &Type, key: &str) -> bool {
    matches!(ty, Type::Object(attributes) if !attributes.contains_key(key))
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
    use crate::eval::error::EvalError;

    /// The discarded attributes with `-`, the missing ones with `+`, and each wrong shape after the
    /// brackets that it needs.
    fn changes(old: Option<&str>, new: &str, value: &str) -> String {
        let value = evaluate_constant(&parse_expression(value).unwrap(), &CostLimit::default());
        let changes = TypeChange::parse(old, new).unwrap().apply("v", &value.unwrap());

        let discarded = changes.discarded.iter().map(|path| format!("-{path}"));
        let missing = changes.missing.iter().map(|path| format!("+{path}"));
        let mappings = changes.needs_mapping.iter().map(|path| format!("{{}}{path}"));
        let sequences = changes.needs_sequence.iter().map(|path| format!("[]{path}"));
        discarded.chain(missing).chain(mappings).chain(sequences).collect::<Vec<_>>().join(" ")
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
            (None, "[{ b = 1 }]", "+v[*].a"),
        ] {
            assert_eq!(changes(old, new, value), expected, "{old:?} {value}");
        }
    }

    #[test]
    fn attribute_of_a_renamed_or_reshaped_value_is_discarded() {
        let object = "object({ a = any })";
        for (old, new, value, expected) in [
            (None, object, "{ a = 1, b = 1 }", "-v.b"),
            (Some("list(any)"), object, "{ a = 1, b = 1 }", "-v.b"),
            (Some("list(T)"), "map(T)", "{ k = { a = 1, b = 1 } }", "-v[*].b"),
            (
                Some("object({ x = any })"),
                "object({ y = T })",
                "{ y = { a = 1, b = 1 } }",
                "-v.y.b",
            ),
            (Some("object({ a = any, c = any })"), object, "{ a = 1, b = 1 }", ""),
        ] {
            let old = old.map(|old| old.replace('T', object));
            assert_eq!(
                changes(old.as_deref(), &new.replace('T', object), value),
                expected,
                "{new}"
            );
        }
    }

    #[test]
    fn shape_is_wrong_if_only_the_new_type_refuses_it() {
        for (old, new, value, expected) in [
            (Some("list(string)"), "map(string)", "[]", "{}v"),
            (Some("any"), "object({ a = string })", "[{ b = 1 }]", "{}v"),
            (Some("map(string)"), "set(string)", "{}", "[]v"),
            (None, "tuple([any])", "{ a = 1 }", "[]v"),
            (Some("any"), "map(object({ a = list(any) }))", "{ k = { a = {} } }", "[]v[*].a"),
            (Some("list(string)"), "set(string)", "[1]", ""),
            (Some("list(string)"), "map(string)", "null", ""),
            (Some("map(any)"), "map(string)", "[1]", ""),
            (Some("string"), "map(string)", "[1]", ""),
            (Some("string"), "list(string)", "1", ""),
        ] {
            assert_eq!(changes(old, new, value), expected, "{old:?} {new} {value}");
        }
    }

    #[test]
    fn unknown_value_may_have_the_attributes_that_the_type_has_lost() {
        let unknown = Value::from(Unknown::Any(EvalError::TooLarge));
        for (old, new, expected) in [
            (Some("map(OLD)"), "map(NEW)", "v[*].b"),
            (Some("object({ x = set(OLD) })"), "object({ x = list(NEW) })", "v.x[*].b"),
            (Some("object({ x = OLD })"), "map(NEW)", "v[*].b"),
            (Some("tuple([OLD])"), "list(NEW)", "v[*].b"),
            (Some("any"), "list(NEW)", "v[*].*"),
            (Some("map(string)"), "NEW", "v.*"),
            (Some("list(any)"), "NEW", "v.*"),
            (Some("list(OLD)"), "NEW", "v.b"),
            (Some("OLD"), "list(NEW)", "v[*].b"),
            (Some("map(string)"), "list(NEW)", "v[*].*"),
            (Some("NEW"), "OLD", ""),
            (Some("OLD"), "map(any)", ""),
            (Some("list(string)"), "map(string)", ""),
            (None, "NEW", ""),
        ] {
            let spell = |text: &str| {
                text.replace("OLD", "object({ a = any, b = any })")
                    .replace("NEW", "object({ a = any })")
            };
            let change = TypeChange::parse(old.map(spell).as_deref(), &spell(new)).unwrap();

            let lost = Vec::from_iter(change.apply("v", &unknown).possibly_discarded);
            assert_eq!(lost.join(" "), expected, "{old:?} {new}");
        }
    }

    #[test]
    fn text_is_parsed_unless_the_type_is_a_string() {
        let change = TypeChange::parse(Some("string"), "object({})").unwrap();

        assert!(change.apply_to_text("v", &Value::tuple([])).needs_mapping.contains("v"));
        assert!(change.apply_to_text("v", &r#"{"a":1}"#.into()).discarded.contains("v.a"));
    }
}
