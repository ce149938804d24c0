//! Converts values of `host` blocks to the JSON that a discovery document would have.

use serde_json::{Map, Number, Value};

use provender_settings::ServiceValue;
use provender_settings::hcl1::{Body, Value as Setting, ValueKind};

/// The value of a service. A list with one object is converted to that object, since the JSON form
/// of the CLI configuration writes blocks like this (facts/login 1).
pub(crate) fn service_to_json(value: &ServiceValue) -> Value {
    match value {
        ServiceValue::Url(text) => Value::String(text.clone()),
        ServiceValue::Other(setting) => match setting.kind.as_list() {
            Some([only]) => to_json(only),
            Some(_) | None => to_json(setting),
        },
    }
}

fn to_json(setting: &Setting) -> Value {
    match &setting.kind {
        ValueKind::Null => Value::Null,
        ValueKind::Bool(flag) => Value::Bool(*flag),
        ValueKind::Number(text) => to_json_number(text),
        ValueKind::String(text) => Value::String(text.clone()),
        ValueKind::List(values) => Value::Array(values.iter().map(to_json).collect()),
        ValueKind::Object(body) => Value::Object(to_json_object(body)),
    }
}

/// Converts an HCL body to a JSON object. If members have the same name, the last one wins.
fn to_json_object(body: &Body) -> Map<String, Value> {
    let members = body.items.iter().filter_map(|item| {
        let key = item.keys.first()?;
        Some((key.text.clone(), to_json(&item.value)))
    });
    members.collect()
}

/// Converts an HCL number. If JSON does not allow its spelling, it becomes a string.
fn to_json_number(text: &str) -> Value {
    let parsed: Result<Number, _> = text.parse();
    parsed.map_or_else(|_| Value::String(text.to_owned()), Value::Number)
}
