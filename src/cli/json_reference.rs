//! Generates the manual's section on the JSON document from the types that commands serialize.
//!
//! The comment of a field is its text in the manual. Each object and each comment appears only
//! once.

use std::collections::{BTreeMap, BTreeSet};

use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, SchemaGenerator};
use serde_json::Value;

use provender_foundation::diagnostic::ErrorKind;
use provender_mirror::list::Listing;
use provender_mirror::publish::{DeleteReport, MigratedMatches, MigratedPackage, PublishReport};
use provender_mirror::{ExportReport, PruneReport, ReceiptReport, UpdateReport};
use provender_packages::cache::{CacheGcReport, CacheListing, CacheLocation, CacheVerifyReport};
use provender_packages::report::VerifyReport;
use provender_project::{
    CheckReport, DiffReport, ExplainReport, InstallReport, ListReport, LockReport, VersionsReport,
};
use provender_protocols::login::{AuthStatus, InstalledHelper, LoginOutcome, LogoutOutcome};
use provender_server::SettingsReport;
use provender_upgrade::{OutdatedReport, TreeReport, UpgradeReport};

use crate::output::Envelope;

pub(super) const JSON_INTRODUCTION: &str = "With `--format json` or `--json`, stdout is one JSON document, even if the command fails or \
    the command line cannot be parsed. `exec`, `serve` and `auth token` have no JSON output. Later versions may add \
    fields, but do not remove any. \
    The terms after `document` are the `result` of each command, and the objects in it. A field with `?` may be missing \
    or null, and one with `[]` is a list. Each field is explained where it first appears.";

/// The terms of the section, with their explanations.
pub(super) fn json_entries() -> Vec<(String, String)> {
    let generator = SchemaSettings::default().for_serialize().into_generator();
    let mut reference = Reference { generator, ..Reference::default() };
    reference.add::<Envelope<'_, ()>>("document");

    let kinds = ErrorKind::ALL.map(|kind| format!("`{}`", kind.name()));
    reference.entries.push(("errors[].kind".to_owned(), format!("One of {}.", kinds.join(", "))));

    reference.add::<InstallReport>("install");
    reference.add::<LockReport>("lock");
    reference.add::<VerifyReport>("verify, mirror verify");
    reference.add::<CheckReport>("check");
    reference.add::<OutdatedReport>("outdated");
    reference.add::<UpgradeReport>("upgrade");
    reference.add::<DiffReport>("diff");
    reference.add::<TreeReport>("tree");
    reference.add::<ListReport>("list");
    reference.add::<UpdateReport>("mirror, mirror copy, mirror import");
    reference.add::<Listing>("mirror list");
    reference.add::<PruneReport>("mirror prune");
    reference.add::<DeleteReport>("mirror delete");
    reference.add::<ExportReport>("mirror export");
    reference.add::<ReceiptReport>("mirror receipt");
    reference.add::<SettingsReport>("mirror settings");
    reference.add::<PublishReport>("publish");
    reference.add::<MigratedPackage>("publish --from");
    reference.add::<MigratedMatches>("publish PATTERN --from");
    reference.add::<LoginOutcome>("login");
    reference.add::<LogoutOutcome>("logout");
    reference.add::<AuthStatus>("auth status");
    reference.add::<InstalledHelper>("auth install-helper");
    reference.add::<VersionsReport>("versions");
    reference.add::<ExplainReport>("explain");
    reference.add::<CacheLocation>("cache dir");
    reference.add::<CacheListing>("cache info");
    reference.add::<CacheGcReport>("cache gc, cache clean");
    reference.add::<CacheVerifyReport>("cache verify");

    reference.entries
}

#[derive(Default)]
struct Reference {
    generator: SchemaGenerator,
    /// Terms with their explanations.
    entries: Vec<(String, String)>,
    /// The term of each object that has an entry, by the names of its fields.
    terms: BTreeMap<Vec<String>, String>,
    /// The names and notes of the fields so far.
    explained: BTreeSet<(String, Vec<String>)>,
}

struct Field {
    /// Its schema in each variant of the object that has it.
    schemas: Vec<Value>,
    is_optional: bool,
}

impl Reference {
    /// Describes `T` under `term`, followed by the objects in it.
    fn add<T: JsonSchema>(&mut self, term: &str) {
        let schema = self.generator.subschema_for::<T>();
        let fields = self.fields(&[schema.to_value()]);
        self.add_object(term, &fields);
    }

    fn add_object(&mut self, term: &str, fields: &BTreeMap<String, Field>) {
        // The entry comes before those of the objects in it, which the loop adds.
        let index = self.entries.len();
        self.entries.push((term.to_owned(), String::new()));
        self.terms.entry(fields.keys().cloned().collect()).or_insert_with(|| term.to_owned());
        let command = term.split([',', ':']).next().unwrap_or(term);

        let mut labels = Vec::new();
        let mut sentences = Vec::new();
        for (name, field) in fields {
            let (label, notes) = self.describe_field(command, name, field);
            if notes.is_empty() || !self.explained.insert((name.clone(), notes.clone())) {
                labels.push(label);
            } else {
                sentences.push(format!("{label}: {}", notes.join(" ")));
            }
        }

        // The first line follows the term, so it has only the fields without a note.
        sentences.insert(0, labels.join(", "));
        self.entries[index].1 = sentences.join("\n");
    }

    /// The label of a field, and the sentences about it. Adds the entry of an object in it.
    fn describe_field(
        &mut self,
        command: &str,
        name: &str,
        field: &Field,
    ) -> (String, Vec<String>) {
        let schemas = self.expand(&field.schemas);
        let items: Vec<_> =
            schemas.iter().filter_map(|schema| schema.get("items").cloned()).collect();
        let list = if items.is_empty() { "" } else { "[]" };
        let optional = if field.is_optional { "?" } else { "" };
        let elements = if items.is_empty() { &field.schemas } else { &items };

        let mut notes = Vec::new();
        if let Some(comment) = field.schemas[0]["description"].as_str() {
            notes.push(
                comment.replace('\n', " ").replace("; `None`", "; null").replace("`None`", "Null"),
            );
        }

        let values = self.allowed_values(elements);
        if !values.is_empty() {
            notes.push(format!("One of {}.", values.join(", ")));
        }

        let inner = self.fields(elements);
        if !inner.is_empty() {
            let suffix = format!(": {name}{list}");
            let names: Vec<_> = inner.keys().cloned().collect();
            match self.terms.get(&names) {
                Some(known) if known.ends_with(&suffix) => {}
                Some(known) => notes.push(format!("Like `{known}`.")),
                None => self.add_object(&format!("{command}{suffix}"), &inner),
            }
        }

        (format!("`{name}{list}{optional}`"), notes)
    }

    /// The fields of an object, or of all variants of an enum, by their names.
    fn fields(&self, schemas: &[Value]) -> BTreeMap<String, Field> {
        let mut variants = self.expand(schemas);
        variants.retain(|variant| variant["properties"].is_object());

        let mut fields = BTreeMap::new();
        for variant in &variants {
            for (name, schema) in variant["properties"].as_object().into_iter().flatten() {
                let is_required = variants.iter().all(|other| has_text(&other["required"], name));
                let types = self.expand(std::slice::from_ref(schema));
                let may_be_null = types.iter().any(|other| has_text(&other["type"], "null"));

                let new = Field { schemas: Vec::new(), is_optional: !is_required || may_be_null };
                fields.entry(name.clone()).or_insert(new).schemas.push(schema.clone());
            }
        }
        fields
    }

    /// The strings that a field of an enum can have, in backticks.
    fn allowed_values(&self, schemas: &[Value]) -> Vec<String> {
        let mut values = Vec::new();
        for schema in self.expand(schemas) {
            let listed = schema["enum"].as_array().into_iter().flatten().chain(schema.get("const"));
            values.extend(listed.filter_map(Value::as_str).map(|value| format!("`{value}`")));
        }
        values
    }

    /// The `schemas`, and those that they refer to or combine, at any depth.
    fn expand(&self, schemas: &[Value]) -> Vec<Value> {
        let mut all = Vec::new();
        for schema in schemas {
            let name = schema["$ref"].as_str().and_then(|path| path.strip_prefix("#/$defs/"));
            let definition = name.and_then(|name| self.generator.definitions().get(name));

            let mut parts = Vec::from_iter(definition.cloned());
            for keyword in ["anyOf", "oneOf"] {
                parts.extend(schema[keyword].as_array().into_iter().flatten().cloned());
            }

            all.push(schema.clone());
            all.extend(self.expand(&parts));
        }
        all
    }
}

/// Whether `value` is `text`, or a list with it.
fn has_text(value: &Value, text: &str) -> bool {
    value == text || value.as_array().is_some_and(|list| list.iter().any(|item| item == text))
}
