//! The documents of the provider network mirror protocol (facts/providers 8). `client` makes the
//! requests.
//!
//! Specification:
//! <https://developer.hashicorp.com/terraform/internals/provider-network-mirror-protocol>

mod client;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::de::{IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use provender_foundation::address::Platform;
use provender_foundation::hash::PackageHash;
use provender_foundation::json::{self, JsonError};
use provender_foundation::version::Version;

pub use client::{NetworkMirrorClient, mirror_host, require_mirror_success};

/// `index.json` of a network mirror, which lists the versions of a provider (facts/providers 7.7,
/// 8.5). It is read from untrusted mirrors. Keys that are not versions are ignored.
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

/// `VERSION.json` of a network mirror, which lists the archives of a version (facts/providers 7.7,
/// 8.5, 8.7).
///
/// It is read from untrusted mirrors. Attacks and defences:
///
/// - *A null instead of an archive*, which crashes the tools: an error with the platform.
/// - *A platform that leaves its directory*: only keys that are valid platforms count as archives.
/// - *A `url` that points outside of the mirror*: kept as text and never used as a path. The
///   downloader decides whether to use it.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct VersionDocument {
    /// The archive of each available platform.
    #[serde(default, deserialize_with = "deserialize_archives")]
    pub archives: BTreeMap<Platform, ArchiveEntry>,
}

/// A mirror's entry for one archive.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ArchiveEntry {
    /// The URL of the archive. It may be relative to the document, or absolute and on any host.
    pub url: String,
    /// The hashes of the archive. If empty, nothing is claimed. Only `h1:` and `zh:` count, and one
    /// match is enough (facts/providers 8.7).
    #[serde(default, deserialize_with = "json::null_as_default")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub hashes: Vec<PackageHash>,
}

impl ArchiveEntry {
    /// Creates an entry. The hashes are sorted, and duplicates are removed.
    pub fn new(url: impl Into<String>, hashes: impl IntoIterator<Item = PackageHash>) -> Self {
        let hashes: BTreeSet<PackageHash> = hashes.into_iter().collect();
        Self { url: url.into(), hashes: hashes.into_iter().collect() }
    }
}

impl VersionDocument {
    /// Reads the document. Text after its first value is ignored.
    ///
    /// Fails if the JSON is invalid, or an archive has no `url`. The tools would download the
    /// document itself instead, and fail to unpack it.
    pub fn parse(document: &[u8]) -> Result<Self, JsonError> {
        json::from_first_value(document)
    }

    /// The text as the tools write it, with keys in byte order.
    pub fn render(&self) -> String {
        format!("{:#}", serde_json::json!(self))
    }
}

/// Skips the members whose keys are not platforms, whatever their values are.
fn deserialize_archives<'de, D: Deserializer<'de>>(
    value: D,
) -> Result<BTreeMap<Platform, ArchiveEntry>, D::Error> {
    value.deserialize_any(ArchivesVisitor)
}

struct ArchivesVisitor;

impl<'de> Visitor<'de> for ArchivesVisitor {
    type Value = BTreeMap<Platform, ArchiveEntry>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_unit<E>(self) -> Result<Self::Value, E> {
        Ok(BTreeMap::new())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut archives = BTreeMap::new();
        while let Some(key) = map.next_key::<String>()? {
            match key.parse() {
                Ok(platform) => _ = archives.insert(platform, map.next_value()?),
                Err(_) => _ = map.next_value::<IgnoredAny>()?,
            }
        }

        Ok(archives)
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
    fn index_has_the_tools_format() {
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

    fn parse_error(document: &str) -> String {
        VersionDocument::parse(document.as_bytes()).unwrap_err().to_string()
    }

    #[test]
    fn render_matches_the_tools_format() {
        let mut document = VersionDocument::default();
        let hashes = ["zh:b", "h1:a", "zh:b"].map(|hash| hash.parse().unwrap());
        let platform: Platform = "linux_amd64".parse().unwrap();
        document.archives.insert(platform, ArchiveEntry::new("x.zip", hashes));

        let text = "{\n  \"archives\": {\n    \"linux_amd64\": {\n      \"hashes\": [\n        \"h1:a\",\n        \"zh:b\"\n      ],\n      \"url\": \"x.zip\"\n    }\n  }\n}";
        assert_eq!(document.render(), text);
    }

    #[test]
    fn null_archive_is_refused_with_its_platform() {
        let message = "`archives.linux_amd64` is invalid";
        assert_eq!(parse_error(r#"{"archives":{"linux_amd64":null}}"#), message);
    }

    #[test]
    fn archives_without_url_or_with_bare_hashes_are_refused() {
        let message = "`archives.linux_amd64` is invalid";
        assert_eq!(parse_error(r#"{"archives":{"linux_amd64":{"hashes":[]}}}"#), message);

        let message = "`archives.linux_amd64.hashes[0]` is invalid";
        assert_eq!(
            parse_error(r#"{"archives":{"linux_amd64":{"url":"a","hashes":["x"]}}}"#),
            message
        );
        assert_eq!(
            parse_error(r#"{"archives":{"linux_amd64":{"url":"a","hashes":[1]}}}"#),
            message
        );
    }

    #[test]
    fn invalid_platform_keys_are_skipped() {
        let text = br#"{"archives":{"../x_amd64":{"url":"a"},"linux_amd64/..":{"url":"a"}}}"#;
        assert!(VersionDocument::parse(text).unwrap().archives.is_empty());
    }
}
