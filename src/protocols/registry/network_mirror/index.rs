//! `index.json` of a network mirror, which lists the versions of a provider (facts/providers 7.7,
//! 8.5). It is read from untrusted mirrors. Keys that are not versions are ignored.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use provender_foundation::json;
use provender_foundation::json::JsonError;
use provender_foundation::version::Version;

/// `index.json`: the versions of a provider in a mirror.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct MirrorIndex {
    /// The valid keys of the `versions` object, oldest first.
    pub versions: BTreeSet<Version>,
    /// The keys that are not versions, for a warning.
    pub unparsable: Vec<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct IndexResponse {
    #[serde(deserialize_with = "json::null_as_default")]
    versions: BTreeMap<String, Option<IndexEntry>>,
}

/// The value for a version in `index.json`: an empty object, whose members the protocol reserves
/// for future use.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct IndexEntry {}

impl MirrorIndex {
    /// Reads the document. Text after its first value is ignored.
    ///
    /// Fails if the JSON is invalid, or a member has the wrong type. Invalid versions are skipped.
    pub fn parse(document: &[u8]) -> Result<Self, JsonError> {
        let IndexResponse { versions } = json::from_first_value(document)?;

        let mut index = Self::default();
        for key in versions.into_keys() {
            match key.parse() {
                Ok(version) => _ = index.versions.insert(version),
                Err(_) => index.unparsable.push(key),
            }
        }

        Ok(index)
    }

    /// The text as the tools write it.
    pub fn render(&self) -> String {
        let versions =
            self.versions.iter().map(|version| (version.to_string(), Some(IndexEntry {})));
        format!("{:#}", serde_json::json!(IndexResponse { versions: versions.collect() }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn index<const N: usize>(versions: [&str; N]) -> MirrorIndex {
        let versions = versions.map(|version| version.parse().unwrap()).into();
        MirrorIndex { versions, unparsable: Vec::new() }
    }

    #[test]
    fn rejects_duplicate_versions_keys_in_any_case() {
        for text in [
            "{\"versions\":{\"1.1.0\":{}},\"VERSIONS\":{\"1.0.0\":{}}}",
            "{\"versions\":{\"1.1.0\":{}},\"verſions\":{\"1.0.0\":{}}}",
        ] {
            assert!(MirrorIndex::parse(text.as_bytes()).is_err(), "{text}");
        }
    }

    #[test]
    fn render_matches_the_tools_format() {
        let text = "{\n  \"versions\": {\n    \"1.10.0\": {},\n    \"1.2.0\": {}\n  }\n}";
        assert_eq!(index(["1.2.0", "1.10.0"]).render(), text);
    }

    #[test]
    fn versions_are_read_in_every_spelling() {
        let text = br#"{"versions":{"1.0":{},"2.0.0":null,"v3":{}}} trailing"#;
        let read = MirrorIndex::parse(text).unwrap();

        assert_eq!(read.versions, index(["1.0.0", "2.0.0"]).versions);
        assert_eq!(read.unparsable, ["v3"]);
        assert_eq!(MirrorIndex::parse(b"{}").unwrap(), MirrorIndex::default());
    }

    #[test]
    fn versions_of_the_wrong_type_are_rejected() {
        let parse_error = |text: &str| MirrorIndex::parse(text.as_bytes()).unwrap_err().to_string();
        let list = "`versions` is invalid";
        assert_eq!(parse_error(r#"{"versions":["1.0.0"]}"#), list);

        let value = "`versions.1.0.0` is invalid";
        assert_eq!(parse_error(r#"{"versions":{"1.0.0":"x"}}"#), value);
    }
}
