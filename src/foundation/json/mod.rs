//! Reads JSON into types that derive `Deserialize`, and writes it as Go does.
//!
//! Documents may be hostile, and the caller limits their size.
//!
//! - Keys match fields without regard to case, as in the tools. A field that appears twice is an
//!   error, because the tools would merge the values or take the last one.
//! - Unknown fields are skipped without recursion. The parser limits the depth of all others.
//! - An error names the field. It does not quote a value of the wrong type, which may be a secret.
//!
//! `case_insensitive` matches the keys. `tree` is an untyped document that keeps numbers as they
//! are written.

mod case_insensitive;
mod tree;

pub use tree::{JsonTree, JsonTreeError, json_items, json_members};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use crate::diagnostic::{Classification, Classify, ErrorKind};
use crate::json::case_insensitive::CaseInsensitive;

/// Reads a document that is a single JSON value.
pub fn from_slice<'de, T: Deserialize<'de>>(document: &'de [u8]) -> Result<T, JsonError> {
    let (value, mut parser) = read(document)?;
    parser.end().map_err(JsonError::Syntax)?;
    Ok(value)
}

/// Reads the first JSON value and ignores what follows, as the tools do with the responses of
/// registries and mirrors (facts/providers 2.5, 8.5).
pub fn from_first_value<'de, T: Deserialize<'de>>(document: &'de [u8]) -> Result<T, JsonError> {
    read(document).map(|(value, _)| value)
}

type Parser<'de> = serde_json::Deserializer<serde_json::de::SliceRead<'de>>;

fn read<'de, T: Deserialize<'de>>(document: &'de [u8]) -> Result<(T, Parser<'de>), JsonError> {
    if document.trim_ascii().is_empty() {
        return Err(JsonError::Empty);
    }

    let mut parser = Parser::from_slice(document);
    let error = match T::deserialize(CaseInsensitive::new(&mut parser)) {
        Ok(value) => return Ok((value, parser)),
        Err(error) if error.is_data() => error,
        Err(error) => return Err(JsonError::Syntax(error)),
    };

    // Parse again to find the path of the invalid field. Tracking paths allocates for each key, so
    // the first pass does not.
    let mut parser = Parser::from_slice(document);
    let tracked = serde_path_to_error::deserialize::<_, T>(CaseInsensitive::new(&mut parser)).err();
    let reason = redact_value(&error.to_string());
    Err(match tracked.filter(|tracked| tracked.path().iter().len() > 0) {
        Some(tracked) => JsonError::invalid(&tracked.path().to_string(), &reason),
        None => JsonError::Unexpected { source: truncate(&reason).into() },
    })
}

/// Removes the value from a message such as `invalid type: string "x", expected an object`.
fn redact_value(message: &str) -> String {
    let mismatch =
        message.strip_prefix("invalid type: ").and_then(|rest| rest.rsplit_once(", expected "));
    let Some((found, expected)) = mismatch else {
        return message.to_owned();
    };

    let kind = found.split(['"', '`']).next().unwrap_or_default().trim_end();
    format!("found {kind}, expected {expected}")
}

/// Limits a text to 300 characters. Errors quote keys and values, and a run may keep an error for
/// each file of a mirror.
pub(super) fn truncate(text: &impl ToString) -> String {
    text.to_string().chars().take(300).collect()
}

/// For `deserialize_with`: reads `null` as the default value, as Go does.
///
/// Fails if the value is neither `null` nor a valid `T`.
pub fn null_as_default<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Default,
{
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

/// For `deserialize_with`: reads any invalid value as `None`, where the tools ignore it too.
///
/// Fails if the input is not valid JSON.
pub fn invalid_as_none<'de, D, T>(deserializer: D) -> Result<Option<T>, D::Error>
where
    D: Deserializer<'de>,
    T: DeserializeOwned,
{
    Value::deserialize(deserializer).map(|value| T::deserialize(value).ok())
}

/// Compact JSON as Go writes it: characters that could end a script or a line are escaped
/// (facts/login 4.3).
///
/// Panics if `value` has a map whose keys are not strings.
pub fn to_go_string(value: &(impl Serialize + ?Sized)) -> String {
    escape_like_go(&serde_json::to_string(value).expect("keys are strings"))
}

/// Adds Go's escapes to a whole document. JSON allows these characters only inside strings.
fn escape_like_go(plain: &str) -> String {
    let mut escaped = plain.to_owned();
    for c in ['<', '>', '&', '\u{2028}', '\u{2029}'] {
        escaped = escaped.replace(c, &format!("\\u{:04x}", u32::from(c)));
    }
    escaped
}

/// Why a JSON document cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum JsonError {
    #[error("the document is empty")]
    Empty,
    #[error("not valid JSON")]
    Syntax(#[source] serde_json::Error),
    /// The top level has the wrong type, lacks a field or repeats one.
    #[error("the document has an unexpected structure")]
    Unexpected { source: Box<dyn std::error::Error + Send + Sync> },
    #[error("`{path}` is invalid")]
    Invalid {
        /// The path in the document, e.g. `versions[2].version`.
        path: String,
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    #[error("the document has format version `{found}`, but this program only supports version 1")]
    FormatVersion { found: String },
}

impl JsonError {
    /// The error for the value at `path`. Long texts are cut.
    pub fn invalid(path: &str, reason: &impl ToString) -> Self {
        Self::Invalid { path: truncate(&path), source: truncate(reason).into() }
    }
}

impl Classify for JsonError {
    fn classify(&self) -> Classification {
        match self {
            Self::FormatVersion { .. } => ErrorKind::Local
                .hint("use the version of `provender` that wrote the document, or a newer one"),
            Self::Empty | Self::Syntax(_) | Self::Unexpected { .. } | Self::Invalid { .. } => {
                ErrorKind::Local.into()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::diagnostic::with_causes;

    #[derive(Debug, Default, PartialEq, Deserialize)]
    #[serde(default)]
    struct Example {
        #[serde(deserialize_with = "null_as_default")]
        kinds: Vec<Example>,
        named: BTreeMap<String, Option<Example>>,
        size: u8,
    }

    fn parse(text: &str) -> Result<Example, JsonError> {
        from_slice(text.as_bytes())
    }

    #[test]
    fn fields_match_in_any_case_and_keys_of_maps_do_not() {
        let mixed_case = r#"{"\u212aindſ": [{"Named": {"A": {"SIZE": 1, "kinds": null}}}]}"#;
        let read = parse(mixed_case).unwrap();
        assert_eq!(read.kinds[0].named["A"], Some(Example { size: 1, ..Example::default() }));
    }

    #[test]
    fn errors_name_the_field_but_not_its_value() {
        for (text, expected) in [
            (" \n", "the document is empty"),
            ("\u{feff}{}", "not valid JSON"),
            ("{} x", "not valid JSON"),
            ("{\"size\": 1,}", "trailing comma"),
            ("[]", "found sequence, expected an object"),
            (r#"{"kinds": null, "Kinds": []}"#, "duplicate field `kinds`"),
            (r#"{"kinds": [{"size": "hunter2"}]}"#, "`kinds[0].size` is invalid: found string"),
            (r#"{"named": {"a": "x, expected hunter2"}}"#, "`named.a` is invalid"),
        ] {
            let message = with_causes(&parse(text).unwrap_err());
            assert!(message.contains(expected) && !message.contains("hunter2"), "{message}");
        }

        assert!(from_first_value::<Example>(b"{} x").is_ok());
    }

    #[test]
    fn deep_nesting_is_skipped_or_refused() {
        let deep = format!("{{\"a\": {}{}}}", "[".repeat(500_000), "]".repeat(500_000));
        assert_eq!(parse(&deep).unwrap(), Example::default());
        assert!(matches!(parse(&"{\"kinds\":[".repeat(10_000)), Err(JsonError::Syntax(_))));
    }
}
