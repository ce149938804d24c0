//! A mirror's evidence about a module package: its source, its identity and the file in the mirror.
//!
//! Mirrors may be shared, so the document may be hostile. The reader limits its size, and values
//! are parsed into types. Members from later versions are kept when it is rewritten.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::address::ServicePath;
use crate::hash::{CommitId, PackageIdentity, Sha256Digest};
use crate::json;
use crate::json::JsonError;
use crate::mirror::format::provider_catalog_entry::check_format_version;

/// Readers must support the major version.
const FORMAT_VERSION: &str = "1.0";

/// The evidence about one package: a module from a registry, an archive or a repository.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ModuleCatalogEntry {
    /// The sources that the far side requests, without secrets.
    pub sources: Vec<String>,
    /// For archives, the digest of the requested URL, because `sources` hide values that may be
    /// secrets.
    pub url_digest: Option<Sha256Digest>,
    /// The identity of the original package, or `None` for repositories, which have many commits.
    pub identity: Option<PackageIdentity>,
    /// The stored file, for modules and archives.
    pub file: Option<StoredFile>,
    /// The registry's answer to `download`, for modules.
    pub location: Option<String>,
    /// The location of the provider registry on the module's host, if that host has one.
    pub providers: Option<ServicePath>,
    rest: BTreeMap<String, Value>,
}

/// A file as it was when it was added to the mirror.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoredFile {
    pub sha256: Sha256Digest,
    /// The size in bytes.
    pub size: u64,
}

#[derive(Deserialize)]
struct Header {
    format_version: String,
}

#[derive(Serialize, Deserialize)]
struct Document {
    format_version: String,
    #[serde(default, deserialize_with = "json::null_as_default")]
    sources: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    asked: Option<Sha256Digest>,
    #[serde(skip_serializing_if = "Option::is_none")]
    commit: Option<CommitId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    archive: Option<Sha256Digest>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sha256: Option<Sha256Digest>,
    #[serde(skip_serializing_if = "Option::is_none")]
    size: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    location: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    providers: Option<ServicePath>,
    #[serde(flatten)]
    rest: BTreeMap<String, Value>,
}

impl ModuleCatalogEntry {
    /// The evidence about a package from `source`.
    pub fn new(source: String) -> Self {
        Self { sources: vec![source], ..Self::default() }
    }

    pub fn parse(document: &[u8]) -> Result<Self, JsonError> {
        let Header { format_version } = json::from_first_value(document)?;
        check_format_version(&format_version)?;
        let Document {
            sources,
            asked,
            commit,
            archive,
            sha256,
            size,
            location,
            providers,
            rest,
            ..
        } = json::from_first_value(document)?;
        let file = match (sha256, size) {
            (Some(sha256), Some(size)) => Some(StoredFile { sha256, size }),
            (Some(_), None) => return Err(JsonError::invalid("size", &"it is missing")),
            (None, _) => None,
        };
        let identity =
            commit.map(PackageIdentity::Commit).or(archive.map(PackageIdentity::Archive));
        Ok(Self { sources, url_digest: asked, identity, file, location, providers, rest })
    }

    pub fn render(&self) -> String {
        let Self { sources, url_digest: asked, identity, file, location, providers, rest } =
            self.clone();
        let (commit, archive) = match identity {
            Some(PackageIdentity::Commit(commit)) => (Some(commit), None),
            Some(PackageIdentity::Archive(digest)) => (None, Some(digest)),
            Some(PackageIdentity::Directory) | None => (None, None),
        };
        let (sha256, size) = file.map(|file| (file.sha256, file.size)).unzip();
        let format_version = FORMAT_VERSION.to_owned();
        let document = Document {
            format_version,
            sources,
            asked,
            commit,
            archive,
            sha256,
            size,
            location,
            providers,
            rest,
        };
        format!("{:#}", serde_json::json!(document))
    }

    /// Adds a source of the same package. Returns `false` if it is already listed.
    pub fn add_source(&mut self, source: &str) -> bool {
        let is_new = !self.sources.iter().any(|known| known == source);
        if is_new {
            self.sources.push(source.to_owned());
            self.sources.sort_unstable();
        }
        is_new
    }

    /// Whether a repository has this source, if one is given, and this digest of the requested URL.
    pub fn has_source(&self, source: Option<&str>, asked: Sha256Digest) -> bool {
        let is_known = |source: &str| self.sources.iter().any(|known| known == source);
        self.url_digest == Some(asked) && source.is_none_or(is_known)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn catalog_entry_round_trips() {
        let digest = "0a".repeat(32);
        for text in [
            format!(
                "{{\n  \"archive\": \"{digest}\",\n  \"asked\": \"{digest}\",\n  \"format_version\": \"1.0\",\n  \"later\": [\n    1\n  ],\n  \"location\": \"./module.zip\",\n  \"providers\": \"/v1/\",\n  \"sha256\": \"{digest}\",\n  \"size\": 3,\n  \"sources\": [\n    \"x\"\n  ]\n}}"
            ),
            format!(
                "{{\n  \"commit\": \"{}\",\n  \"format_version\": \"1.0\",\n  \"sources\": []\n}}",
                "0a".repeat(20)
            ),
        ] {
            let catalog_entry = ModuleCatalogEntry::parse(text.as_bytes()).unwrap();
            assert_eq!(catalog_entry.render(), text);
        }
    }

    #[test]
    fn refuses_other_formats_and_values() {
        for text in [
            "{}",
            "{\"format_version\":\"2.0\"}",
            "{\"format_version\":\"1.0\",\"sha256\":\"x\"}",
            "{\"format_version\":\"1.0\",\"commit\":\"main\"}",
            "{\"format_version\":\"1.0\",\"sources\":[1]}",
            "{\"format_version\":\"1.0\",\"sources\":[],\"providers\":\"https://evil.example/\"}",
        ] {
            assert!(ModuleCatalogEntry::parse(text.as_bytes()).is_err(), "{text}");
        }
    }

    #[test]
    fn a_source_is_added_once() {
        let mut catalog_entry = ModuleCatalogEntry::new("b".to_owned());
        assert!(catalog_entry.add_source("a"));
        assert!(!catalog_entry.add_source("b"));
        assert_eq!(catalog_entry.sources, ["a", "b"]);
    }
}
