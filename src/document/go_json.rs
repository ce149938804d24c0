//! Reads JSON as the tools do: only the first value counts, and the case of keys is ignored
//! (facts/providers 2.5).
//!
//! Values stay text until they are needed, because the tree of a hostile document can take fifty
//! times its size.
//!
//! The documents are answers of registries and mirrors. Known attacks, and the answer to each:
//! - *Text after the first value*: ignored, as in the tools.
//! - *Deep nesting*: values that are not needed are skipped without recursion.
//! - *Huge documents and endless lists*: the size is limited when the bytes are read (`http`,
//!   `disk`), and a list takes 16 bytes per element here.
//! - *An array that is there twice*, whose elements the tools would merge: refused.
//! - *Values of the wrong type*: refused with their path, never converted.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use jiff::Timestamp;
use serde::Deserializer;
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde_json::Value;
use serde_json::value::RawValue;

use crate::document::trailing_comma::trailing_comma;

#[derive(Debug, thiserror::Error)]
pub enum JsonError {
    #[error("not valid JSON")]
    Syntax(#[source] serde_json::Error),
    /// A comma after the last member or element, which other formats allow.
    #[error("not valid JSON: there is a trailing comma in line {line}")]
    TrailingComma { line: usize },
    #[error("the document is empty")]
    Empty,
    #[error("`{path}` appears more than once")]
    Doubled { path: String },
    #[error("`{path}` must be {expected}, got {got}")]
    Type {
        /// The path in the document, e.g. `versions[2].version`.
        path: String,
        expected: &'static str,
        got: &'static str,
    },
}

impl JsonError {
    fn syntax(document: &[u8], error: serde_json::Error) -> Self {
        match trailing_comma(document, error.line(), error.column()) {
            Some(line) => Self::TrailingComma { line },
            None => Self::Syntax(error),
        }
    }
}

/// A value that is still text, with its path for errors.
#[derive(Debug, Clone)]
pub struct Node<'v> {
    raw: &'v RawValue,
    path: String,
}

impl<'v> Node<'v> {
    /// The first JSON value in `bytes`, whatever follows it.
    pub fn first(bytes: &'v [u8]) -> Result<Self, JsonError> {
        let mut values = serde_json::Deserializer::from_slice(bytes).into_iter::<&RawValue>();
        match values.next() {
            Some(Ok(raw)) => Ok(Self { raw, path: String::new() }),
            Some(Err(error)) => Err(JsonError::syntax(bytes, error)),
            None => Err(JsonError::Empty),
        }
    }

    /// The only JSON value in `bytes`.
    pub fn only(bytes: &'v [u8]) -> Result<Self, JsonError> {
        let raw = serde_json::from_slice(bytes).map_err(|error| JsonError::syntax(bytes, error))?;
        Ok(Self { raw, path: String::new() })
    }

    /// The member `name`, ignoring case. If several match, the last one that is not null.
    pub fn member(&self, name: &str) -> Result<Option<Self>, JsonError> {
        let mut nodes = self.named(name)?.into_iter();
        let found = nodes.rfind(|(_, raw)| raw.get() != "null");
        Ok(found.map(|(_, raw)| Node { raw, path: self.join(name) }))
    }

    /// The member `name`, ignoring case. Several are an error, because the tools would merge them.
    pub fn single(&self, name: &str) -> Result<Option<Self>, JsonError> {
        let mut nodes = self.named(name)?.into_iter();
        match (nodes.next(), nodes.next()) {
            (Some(_), Some(_)) => Err(JsonError::Doubled { path: self.join(name) }),
            (first, _) => {
                let first = first.filter(|(_, raw)| raw.get() != "null");
                Ok(first.map(|(_, raw)| Node { raw, path: self.join(name) }))
            }
        }
    }

    /// The member `name` as text. If it is missing, the text is empty, as in the tools.
    pub fn text(&self, name: &str) -> Result<String, JsonError> {
        match self.member(name)? {
            Some(node) => node.as_text(),
            None => Ok(String::new()),
        }
    }

    /// The member `name` as a time.
    pub fn time(&self, name: &str) -> Result<Option<Timestamp>, JsonError> {
        let Some(node) = self.member(name)? else {
            return Ok(None);
        };
        let time = node.as_text()?.parse();
        time.map(Some).map_err(|_| node.wrong("a time"))
    }

    /// The elements of the array `name`, including null. Empty if it is missing.
    pub fn elements(
        &self,
        name: &str,
    ) -> Result<impl Iterator<Item = Node<'v>> + use<'v>, JsonError> {
        let (raws, path) = match self.single(name)? {
            Some(array) => {
                let raws: Vec<&'v RawValue> = array.read("an array")?;
                (raws, array.path)
            }
            None => (Vec::new(), String::new()),
        };
        let element = move |(i, raw)| Node { raw, path: format!("{path}[{i}]") };
        Ok(raws.into_iter().enumerate().map(element))
    }

    /// Passes each element of the array `name` to `take`, however many there are. Errors do not
    /// contain the position in the array.
    pub fn each(&self, name: &str, take: impl FnMut(Node<'v>)) -> Result<(), JsonError> {
        let Some(array) = self.single(name)? else {
            return Ok(());
        };
        let elements =
            serde_json::Deserializer::from_str(array.raw.get()).deserialize_seq(Each(take));
        elements.map_err(|_| array.wrong("an array"))
    }

    /// The members of this object by name. If a name is repeated, the last one is kept.
    pub fn members(&self) -> Result<BTreeMap<String, Self>, JsonError> {
        let named = |(key, raw): (Cow<'v, str>, &'v RawValue)| {
            let path = self.join(&key);
            (key.into_owned(), Node { raw, path })
        };
        Ok(self.pairs()?.into_iter().map(named).collect())
    }

    pub fn as_text(&self) -> Result<String, JsonError> {
        self.read("a string")
    }

    /// This value as an integer. Fractions and other types are errors.
    pub fn as_integer(&self) -> Result<i64, JsonError> {
        self.read("an integer")
    }

    /// This value as a tree.
    pub fn as_value(&self) -> Result<Value, JsonError> {
        self.read("a value that nests less deep")
    }

    /// Whether this is JSON `null`, which arrays may contain.
    pub fn is_null(&self) -> bool {
        self.raw.get() == "null"
    }

    /// The path of this value, e.g. `versions[2].version`.
    pub fn path(&self) -> &str {
        if self.path.is_empty() { "the document" } else { &self.path }
    }

    /// An error that says which type was expected here.
    pub fn wrong(&self, expected: &'static str) -> JsonError {
        JsonError::Type { path: self.path().to_owned(), expected, got: kind(self.raw) }
    }

    fn read<T: serde::Deserialize<'v>>(&self, expected: &'static str) -> Result<T, JsonError> {
        serde_json::from_str(self.raw.get()).map_err(|_| self.wrong(expected))
    }

    fn pairs(&self) -> Result<Vec<(Cow<'v, str>, &'v RawValue)>, JsonError> {
        pairs_of(self.raw).map_err(|_| self.wrong("an object"))
    }

    /// Keeps only the members with this name, since there may be millions.
    fn named(&self, name: &str) -> Result<Vec<Pair<'v>>, JsonError> {
        let pairs = Pairs(|key: &str| is_same_name(key, name));
        let read = serde_json::Deserializer::from_str(self.raw.get()).deserialize_map(pairs);
        read.map_err(|_| self.wrong("an object"))
    }

    fn join(&self, name: &str) -> String {
        if self.path.is_empty() { name.to_owned() } else { format!("{}.{name}", self.path) }
    }
}

/// Whether the tools match the member `key` with `name`. They ignore the case of letters, and treat
/// two special characters as `s` and `k`.
pub(super) fn is_same_name(key: &str, name: &str) -> bool {
    let same = |c: char| match c {
        'ſ' => 's',
        '\u{212a}' => 'k',
        c => c.to_ascii_lowercase(),
    };
    key.chars().map(same).eq(name.chars().map(same))
}

/// The members of an object in order, each with its value as text.
pub(super) fn pairs_of(object: &RawValue) -> Result<Vec<Pair<'_>>, serde_json::Error> {
    pairs_of_slice(object.get().as_bytes())
}

/// The members of the object in `text`.
pub(super) fn pairs_of_slice(text: &[u8]) -> Result<Vec<Pair<'_>>, serde_json::Error> {
    serde_json::Deserializer::from_slice(text).deserialize_map(Pairs(|_: &str| true))
}

pub(super) type Pair<'v> = (Cow<'v, str>, &'v RawValue);

/// Passes on the elements of an array one by one.
struct Each<F>(F);

impl<'de, F: FnMut(Node<'de>)> Visitor<'de> for Each<F> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an array")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut elements: A) -> Result<(), A::Error> {
        while let Some(raw) = elements.next_element()? {
            let path = String::new();
            (self.0)(Node { raw, path });
        }
        Ok(())
    }
}

/// Reads the members of an object with certain names, without parsing their values.
struct Pairs<F>(F);

impl<'de, F: Fn(&str) -> bool> Visitor<'de> for Pairs<F> {
    type Value = Vec<Pair<'de>>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut pairs = Vec::new();
        while let Some(key) = map.next_key::<Cow<'de, str>>()? {
            let value = map.next_value()?;
            if (self.0)(&key) {
                pairs.push((key, value));
            }
        }
        Ok(pairs)
    }
}

fn kind(raw: &RawValue) -> &'static str {
    match raw.get().as_bytes().first() {
        Some(b'n') => "null",
        Some(b't' | b'f') => "a boolean",
        Some(b'"') => "a string",
        Some(b'[') => "an array",
        Some(b'{') => "an object",
        Some(_) | None => "a number",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_match_in_any_case_and_the_last_one_counts() {
        let node = Node::first(
            br#"{"version": "2", "\u0076er\u017fion": "1", "VERSION": "4", "version": null, "Other": "3"} trailing"#,
        )
        .unwrap();
        assert_eq!(node.text("version").unwrap(), "4");
        assert_eq!(node.text("other").unwrap(), "3");
        assert_eq!(node.text("absent").unwrap(), "");
    }

    #[test]
    fn elements_are_passed_one_by_one() {
        let node = Node::first(br#"{"List": ["a", "b"], "text": "c"}"#).unwrap();
        let mut texts = Vec::new();
        node.each("list", |it| texts.push(it.as_text().unwrap())).unwrap();
        assert_eq!(texts, ["a", "b"]);
        node.each("absent", |_| unreachable!()).unwrap();
        let merged = Node::first(br#"{"list": [{"a": 1}], "LIST": [{}]}"#).unwrap();
        merged.each("list", |_| unreachable!()).unwrap_err();
        assert!(merged.elements("list").is_err());
        let error = node.each("text", |_| unreachable!()).unwrap_err();
        assert_eq!(error.to_string(), "`text` must be an array, got a string");
    }

    #[test]
    fn wrong_types_are_named_by_path() {
        let node = Node::first(br#"{"versions": [{"version": 1}]}"#).unwrap();
        let error = node.elements("versions").unwrap().next().unwrap().text("version").unwrap_err();
        assert_eq!(error.to_string(), "`versions[0].version` must be a string, got a number");
        let error = Node::first(b"[]").unwrap().text("x").unwrap_err();
        assert_eq!(error.to_string(), "`the document` must be an object, got an array");
    }

    #[test]
    fn refuses_documents_without_a_value_and_with_more_than_one_where_one_is_asked_for() {
        assert!(matches!(Node::first(b" \n"), Err(JsonError::Empty)));
        assert!(matches!(Node::first(b"\xef\xbb\xbf{}"), Err(JsonError::Syntax(_))));
        assert!(matches!(Node::first(b"{\"a\": "), Err(JsonError::Syntax(_))));
        for (document, comma) in [
            ("{\"a\": 1,\n}", 1),
            ("[\n1\n,\n\n]", 3),
            ("{\"a\": {\n\"b\": 1,\n \t},\n\"c\": 2}", 2),
        ] {
            let error = Node::only(document.as_bytes()).unwrap_err();
            assert!(
                matches!(error, JsonError::TrailingComma { line } if line == comma),
                "{document}: {error}"
            );
        }
        for document in ["{,}", "[}", "{\"a\"}", "{\"a\": 1,"] {
            assert!(
                matches!(Node::only(document.as_bytes()), Err(JsonError::Syntax(_))),
                "{document}"
            );
        }
        assert!(Node::only(b" {} ").is_ok());
        assert!(matches!(Node::only(b"{} x"), Err(JsonError::Syntax(_))));
    }

    #[test]
    fn deep_nesting_is_skipped_without_recursion() {
        let deep =
            format!("{{\"a\": {}{}, \"b\": \"x\"}}", "[".repeat(500_000), "]".repeat(500_000));
        assert_eq!(Node::first(deep.as_bytes()).unwrap().text("b").unwrap(), "x");
    }
}
