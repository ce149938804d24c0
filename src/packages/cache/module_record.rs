//! The package cache's record of a module package (`v1/modules/KEY/IDENTITY.json`).
//!
//! It is a JSON object with `"format_version": "1.0"`. A record that is unreadable
//! or has another major version is ignored.

use serde::{Deserialize, Serialize};

use provender_foundation::fs::TreeDigest;
use provender_foundation::hash::PackageIdentity;

const FORMAT_VERSION: &str = "1.0";
const SUPPORTED_MAJOR_PREFIX: &str = "1.";

/// The source, identity and expected content of a cached module package.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ModuleCacheRecord {
    /// The source as shown in messages, without secrets.
    pub(crate) source: String,
    pub(crate) identity: PackageIdentity,
    /// The digest and size of the files when they were cached.
    pub(crate) content: TreeDigest,
}

#[derive(Debug, Serialize, Deserialize)]
struct RecordJson {
    format_version: String,
    source: String,
    identity: String,
    tree_sha256: String,
    bytes: u64,
}

impl ModuleCacheRecord {
    /// Parses a record; `None` if it is invalid.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let document: RecordJson = serde_json::from_slice(bytes).ok()?;
        if !document.format_version.starts_with(SUPPORTED_MAJOR_PREFIX) {
            return None;
        }

        Some(Self {
            source: document.source,
            identity: parse_identity(&document.identity)?,
            content: TreeDigest {
                digest: document.tree_sha256.parse().ok()?,
                bytes: document.bytes,
            },
        })
    }

    pub(crate) fn render(&self) -> String {
        let document = RecordJson {
            format_version: FORMAT_VERSION.to_owned(),
            source: self.source.clone(),
            identity: format_identity(&self.identity).unwrap_or_default(),
            tree_sha256: self.content.digest.to_string(),
            bytes: self.content.bytes,
        };
        serde_json::to_string_pretty(&document).expect("texts and numbers make JSON")
    }
}

/// The name of an identity, also used as a file name. A local directory has none and is not cached.
pub(crate) fn format_identity(identity: &PackageIdentity) -> Option<String> {
    match identity {
        PackageIdentity::Commit(commit) => Some(format!("commit-{commit}")),
        PackageIdentity::Archive(digest) => Some(format!("sha256-{digest}")),
        PackageIdentity::Directory => None,
    }
}

pub(crate) fn parse_identity(name: &str) -> Option<PackageIdentity> {
    match name.split_once('-')? {
        ("commit", commit) => commit.parse().ok().map(PackageIdentity::Commit),
        ("sha256", digest) => digest.parse().ok().map(PackageIdentity::Archive),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::hash::Sha256Digest;

    use super::*;

    fn record() -> ModuleCacheRecord {
        ModuleCacheRecord {
            source: "git::https://example.com/a.git?ref=v1".to_owned(),
            identity: PackageIdentity::Commit("0a".repeat(20).parse().unwrap()),
            content: TreeDigest { digest: Sha256Digest([7; 32]), bytes: 5 },
        }
    }

    #[test]
    fn record_round_trips() {
        let archive = PackageIdentity::Archive(Sha256Digest([8; 32]));
        for identity in [record().identity, archive] {
            let record = ModuleCacheRecord { identity, ..record() };
            let text = record.render();
            assert_eq!(ModuleCacheRecord::parse(text.as_bytes()), Some(record));
        }
    }

    #[test]
    fn invalid_or_unsupported_record_is_ignored() {
        let text = record().render();
        let next_major = text.replace("\"1.0\"", "\"2.0\"");
        let other = text.replace("commit-", "blob-");

        for other in ["", "{}", "null", &text[..text.len() / 2], &next_major, &other] {
            assert_eq!(ModuleCacheRecord::parse(other.as_bytes()), None, "{other}");
        }
    }

    #[test]
    fn invalid_identity_names_are_rejected() {
        for name in ["", "commit-", "commit-../x", "sha256-0", "directory", "commit"] {
            assert_eq!(parse_identity(name), None, "{name}");
        }

        assert_eq!(format_identity(&PackageIdentity::Directory), None);
    }
}
