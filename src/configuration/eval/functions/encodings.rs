//! Functions for encodings and hashes.

use std::fmt::Write as _;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use md5::Md5;
use sha1::Sha1;
use sha2::{Digest, Sha256, Sha512};

use provender_foundation::address::escape_query;
use provender_foundation::json::{JsonTree, to_go_string};
use provender_foundation::text::PartCount;

use crate::eval::error::EvalError;
use crate::eval::functions::arguments::{Arguments, Function};
use crate::eval::value::{EvalResult, Value};

pub(super) const FUNCTIONS: &[Function] = &[
    ("base64decode", 1..=1, |args| {
        let bytes = STANDARD.decode(&*args.string(0)?);
        // Go also accepts line breaks and unused bits in the last character.
        let bytes = bytes.map_err(|_| EvalError::Unsupported("invalid Base64"))?;
        decode_utf8(bytes)
    }),
    ("base64encode", 1..=1, |args| Ok(STANDARD.encode(&*args.string(0)?).into())),
    ("base64sha256", 1..=1, |args| Ok(STANDARD.encode(Sha256::digest(&*args.string(0)?)).into())),
    ("base64sha512", 1..=1, |args| Ok(STANDARD.encode(Sha512::digest(&*args.string(0)?)).into())),
    ("jsondecode", 1..=1, jsondecode),
    ("jsonencode", 1..=1, |args| Ok(encode_json(&args.values[0]).into())),
    ("md5", 1..=1, |args| Ok(hex(&Md5::digest(&*args.string(0)?)).into())),
    ("sha1", 1..=1, |args| Ok(hex(&Sha1::digest(&*args.string(0)?)).into())),
    ("sha256", 1..=1, |args| Ok(hex(&Sha256::digest(&*args.string(0)?)).into())),
    ("sha512", 1..=1, |args| Ok(hex(&Sha512::digest(&*args.string(0)?)).into())),
    ("urlencode", 1..=1, |args| Ok(escape_query(&args.string(0)?).into())),
];

/// Converts UTF-8 bytes to a string value. The language has no type for other bytes.
pub(super) fn decode_utf8(bytes: Vec<u8>) -> EvalResult {
    let text = String::from_utf8(bytes);
    let text = text.map_err(|_| EvalError::invalid("the content is not UTF-8 text"))?;
    Ok(text.into())
}

pub(crate) fn hex(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len() * 2);
    for byte in bytes {
        let _ = write!(text, "{byte:02x}");
    }
    text
}

/// Decodes the argument. The cost is six times the length of the text, because values take more
/// memory than their JSON.
fn jsondecode(arguments: &Arguments<'_>) -> EvalResult {
    let text = arguments.string(0)?;
    arguments.limit.charge(text.len().saturating_mul(6))?;
    decode_json(&text, &PartCount::default())
}

/// The error for JSON that the tools may read differently: Go accepts some documents that other
/// parsers refuse, and the tools refuse some repeated names.
const AMBIGUOUS_JSON: EvalError =
    EvalError::Unsupported("invalid JSON, or JSON with repeated names,");

/// The value of a JSON document.
pub(crate) fn decode_json(text: &str, parts: &PartCount) -> EvalResult {
    let tree = JsonTree::parse_unambiguous(text.as_bytes(), parts);
    json_to_value(tree.map_err(|_| AMBIGUOUS_JSON)?)
}

fn json_to_value(tree: JsonTree) -> EvalResult {
    Ok(match tree {
        JsonTree::Literal(literal) => match &*literal {
            "null" => Value::Null,
            "true" => true.into(),
            "false" => false.into(),
            number => Value::from(number).to_number()?.into(),
        },
        JsonTree::String(text) => text.into(),
        JsonTree::List(items) => {
            let items = items.into_iter().map(json_to_value);
            Value::tuple(items.collect::<Result<Vec<_>, _>>()?)
        }
        JsonTree::Object(members) => {
            // The tools normalise names, which can make two of them equal.
            if !members.keys().all(|key| unicode_normalization::is_nfc(key)) {
                return Err(AMBIGUOUS_JSON);
            }

            let members = members.into_iter();
            let members = members.map(|(key, value)| Ok((Arc::from(key), json_to_value(value)?)));
            Value::object(members.collect::<Result<Vec<_>, EvalError>>()?)
        }
    })
}

/// A value as JSON on a single line. Callers pass only known values.
pub(crate) fn encode_json(value: &Value) -> String {
    match value {
        Value::Null | Value::TypedNull(_) | Value::Unknown(_) => "null".to_owned(),
        Value::Bool(value) => value.to_string(),
        Value::Number(number) => number.to_string(),
        Value::String(text) => to_go_string(&**text),
        Value::Sequence(_, items) => {
            let items: Vec<String> = items.iter().map(encode_json).collect();
            format!("[{}]", items.join(","))
        }
        Value::Mapping(_, members) => {
            let members: Vec<String> = members
                .iter()
                .map(|(key, value)| format!("{}:{}", to_go_string(&**key), encode_json(value)))
                .collect();
            format!("{{{}}}", members.join(","))
        }
    }
}
