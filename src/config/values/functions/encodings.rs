//! Functions for encodings and hashes.

use std::fmt::Write as _;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use md5::Md5;
use sha1::Sha1;
use sha2::{Digest, Sha256, Sha512};

use super::arguments::{Arguments, Outcome};
use super::table::Function;
use crate::address::escape_query;
use crate::config::values::problem::ValueProblem;
use crate::config::values::value::Value;
use crate::document::JsonTree;
use crate::document::json::to_go_string;

pub(super) const FUNCTIONS: &[Function] = &[
    ("base64decode", 1..=1, |it| {
        let bytes = STANDARD.decode(&*it.text(0)?);
        // Go also accepts line breaks and unused bits in the last character.
        let bytes = bytes.map_err(|_| ValueProblem::ToolOnly("invalid Base64"))?;
        text_of(bytes)
    }),
    ("base64encode", 1..=1, |it| Ok(STANDARD.encode(&*it.text(0)?).into())),
    ("base64sha256", 1..=1, |it| Ok(STANDARD.encode(Sha256::digest(&*it.text(0)?)).into())),
    ("base64sha512", 1..=1, |it| Ok(STANDARD.encode(Sha512::digest(&*it.text(0)?)).into())),
    ("jsondecode", 1..=1, jsondecode),
    ("jsonencode", 1..=1, |it| Ok(json_text(&it.all[0]).into())),
    ("md5", 1..=1, |it| Ok(hex(&Md5::digest(&*it.text(0)?)))),
    ("sha1", 1..=1, |it| Ok(hex(&Sha1::digest(&*it.text(0)?)))),
    ("sha256", 1..=1, |it| Ok(hex(&Sha256::digest(&*it.text(0)?)))),
    ("sha512", 1..=1, |it| Ok(hex(&Sha512::digest(&*it.text(0)?)))),
    ("urlencode", 1..=1, |it| Ok(escape_query(&it.text(0)?).into())),
];

/// Bytes as text. The tools have no other type for them.
pub(super) fn text_of(bytes: Vec<u8>) -> Outcome {
    let text = String::from_utf8(bytes);
    let text = text.map_err(|_| ValueProblem::invalid("the content is not UTF-8 text"))?;
    Ok(text.into())
}

pub(super) fn hex(bytes: &[u8]) -> Value {
    let mut text = String::with_capacity(bytes.len() * 2);
    for byte in bytes {
        let _ = write!(text, "{byte:02x}");
    }
    text.into()
}

/// Charges six times the length of the text, because values take more memory than their JSON.
fn jsondecode(arguments: &Arguments<'_>) -> Outcome {
    let text = arguments.text(0)?;
    arguments.budget.charge(text.len().saturating_mul(6))?;
    of_json(&text)
}

/// Go accepts some documents that other parsers refuse, and the tools refuse some repeated names.
const AMBIGUOUS_JSON: ValueProblem =
    ValueProblem::ToolOnly("invalid JSON, or JSON with repeated names,");

/// The value of a JSON document.
pub(in crate::config::values) fn of_json(text: &str) -> Outcome {
    let tree = JsonTree::parse_unambiguous(text.as_bytes());
    value_of(tree.map_err(|_| AMBIGUOUS_JSON)?)
}

fn value_of(tree: JsonTree) -> Outcome {
    Ok(match tree {
        JsonTree::Literal(literal) => match &*literal {
            "null" => Value::Null,
            "true" => true.into(),
            "false" => false.into(),
            number => Value::from(number).as_number()?.into(),
        },
        JsonTree::Text(text) => text.into(),
        JsonTree::List(items) => {
            let items = items.into_iter().map(value_of);
            Value::tuple(items.collect::<Result<Vec<_>, _>>()?)
        }
        JsonTree::Object(members) => {
            // The tools normalise names, which can make two of them equal.
            if !members.keys().all(|key| unicode_normalization::is_nfc(key)) {
                return Err(AMBIGUOUS_JSON);
            }
            let members = members.into_iter();
            let members = members.map(|(key, value)| Ok((Arc::from(key), value_of(value)?)));
            Value::object(members.collect::<Result<Vec<_>, ValueProblem>>()?)
        }
    })
}

/// A value as JSON on a single line.
pub(super) fn json_text(value: &Value) -> String {
    let listed = |parts: Vec<String>| parts.join(",");
    match value {
        Value::Null | Value::NullOf(_) => "null".to_owned(),
        Value::Bool(value) => value.to_string(),
        Value::Number(number) => number.to_string(),
        Value::Text(text) => to_go_string(&**text),
        Value::Items(_, items) => {
            let items = items.iter().map(json_text).collect();
            format!("[{}]", listed(items))
        }
        Value::Members(_, members) => {
            let member = |(key, value): (&Arc<str>, &Value)| {
                format!("{}:{}", to_go_string(&**key), json_text(value))
            };
            format!("{{{}}}", listed(members.iter().map(member).collect()))
        }
    }
}
