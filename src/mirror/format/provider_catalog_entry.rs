//! The record of one package in a mirror: what its source said about it, so that it can be verified
//! again without the source. A record is written once, when the package arrives.
//!
//! The format is our own: a JSON object with `"format_version": "1.0"`. Others may be able to write
//! to the mirror, so a record is only a claim. Known attacks, and the answer to each:
//! - *Names that leave the mirror*: no name in a record is used as a path.
//! - *Secrets in URLs*: URLs are masked before they are recorded.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use url::Url;

use crate::hash::{PackageHash, Sha256Digest};
use crate::json;
use crate::json::{JsonError, truncate};
use crate::secret::RedactedUrl;
use crate::signature::{SigningKey, Verdict};

const FORMAT_VERSION: &str = "1.0";
const KNOWN_MAJOR: &str = "1";

/// For the texts that errors and reports keep of each package.
const MAX_TEXT_LEN: usize = 4 << 10;

/// What is known of one package.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderCatalogEntry {
    /// The registry's name for the archive, under which SHA256SUMS lists it.
    pub filename: String,
    /// The digest of the archive.
    pub sha256: Sha256Digest,
    /// The size of the archive in bytes.
    pub size: u64,
    /// The `h1:` of the archive.
    pub h1: PackageHash,
    /// The result of the verification when the package arrived.
    pub verdict: Verdict,
    /// The plugin protocols listed by the registry.
    pub protocols: Vec<String>,
    /// The URL from which it was downloaded, masked by [`RedactedUrl`].
    pub download_url: Option<String>,
    /// When it arrived, in seconds since 1970.
    pub mirrored_at: Option<u64>,
    /// When its version was signed, in seconds since 1970.
    pub signed_at: Option<u64>,
    /// The signed document of its version; `None` if its source had none.
    pub release: Option<Arc<ChecksumsDocument>>,
}

/// The SHA256SUMS document of a version, as received, and the keys that may have signed it.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct ChecksumsDocument {
    /// The URL of the document, masked by [`RedactedUrl`].
    pub shasums_url: String,
    /// The URL of its signature, masked by [`RedactedUrl`].
    pub signature_url: String,
    pub shasums: Vec<u8>,
    pub signature: Vec<u8>,
    /// The keys listed by the registry, in its order.
    pub signing_keys: Arc<Vec<SigningKey>>,
    /// Fingerprints of primary keys, in upper-case hex digits, whose signatures over this version
    /// were accepted: at the first use of the provider, because earlier versions were signed with
    /// them, or because the user allowed them.
    pub trusted_keys: BTreeSet<String>,
}

impl ProviderCatalogEntry {
    /// The document of the record.
    pub fn render(&self) -> String {
        let document = Document {
            format_version: FORMAT_VERSION.to_owned(),
            filename: self.filename.clone(),
            sha256: self.sha256.to_string(),
            size: self.size,
            h1: self.h1.to_string(),
            verdict: self.verdict.clone(),
            protocols: self.protocols.clone(),
            download_url: self.download_url.clone(),
            mirrored_at: self.mirrored_at,
            signed_at: self.signed_at,
            release: self.release.as_deref().map(ChecksumsJson::new),
        };
        format!("{:#}", serde_json::json!(document))
    }

    /// Refuses texts that are far longer than real ones.
    fn of_bounded_size(self) -> Result<Self, JsonError> {
        let h1 = self.h1.as_str();
        let texts =
            serde_json::json!([self.filename, h1, self.verdict, self.protocols]).to_string();
        if texts.len() > MAX_TEXT_LEN { Err(JsonError::TooManyValues) } else { Ok(self) }
    }
}

impl ChecksumsDocument {
    /// The URL as it may be recorded.
    pub fn redact_url(url: &Url) -> String {
        RedactedUrl::new(url).to_string()
    }
}

/// Reads the records of one provider and keeps their equal parts once.
#[derive(Debug, Default)]
pub struct CatalogEntryReader {
    releases: HashSet<Arc<ChecksumsDocument>>,
    keys: HashSet<Arc<Vec<SigningKey>>>,
}

impl CatalogEntryReader {
    pub fn read(&mut self, document: &[u8]) -> Result<ProviderCatalogEntry, JsonError> {
        let document: Document = json::from_slice(document)?;
        check_format_version(&document.format_version)?;
        let release = document.release.map(ChecksumsJson::read).transpose()?;
        ProviderCatalogEntry {
            sha256: parse_text("sha256", &document.sha256)?,
            h1: parse_text("h1", &document.h1)?,
            release: release.map(|release| self.shared(release)),
            filename: document.filename,
            size: document.size,
            verdict: document.verdict,
            protocols: document.protocols,
            download_url: document.download_url,
            mirrored_at: document.mirrored_at,
            signed_at: document.signed_at,
        }
        .of_bounded_size()
    }

    /// The same release in the memory of an earlier record, if there is one.
    fn shared(&mut self, mut release: ChecksumsDocument) -> Arc<ChecksumsDocument> {
        if let Some(known) = self.releases.get(&release) {
            return Arc::clone(known);
        }
        match self.keys.get(&release.signing_keys) {
            Some(known) => release.signing_keys = Arc::clone(known),
            None => _ = self.keys.insert(Arc::clone(&release.signing_keys)),
        }
        let release = Arc::new(release);
        self.releases.insert(Arc::clone(&release));
        release
    }
}

#[derive(Debug, Serialize, Deserialize)]
struct Document {
    format_version: String,
    filename: String,
    sha256: String,
    size: u64,
    h1: String,
    verdict: Verdict,
    #[serde(default)]
    protocols: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    download_url: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    mirrored_at: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    signed_at: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    release: Option<ChecksumsJson>,
}

#[derive(Debug, Serialize, Deserialize)]
struct ChecksumsJson {
    shasums_url: String,
    signature_url: String,
    /// In Base64, like the signature, because every byte counts.
    shasums: String,
    signature: String,
    signing_keys: Vec<SigningKey>,
    #[serde(default)]
    trusted_keys: BTreeSet<String>,
}

impl ChecksumsJson {
    fn new(release: &ChecksumsDocument) -> Self {
        Self {
            shasums_url: release.shasums_url.clone(),
            signature_url: release.signature_url.clone(),
            shasums: STANDARD.encode(&release.shasums),
            signature: STANDARD.encode(&release.signature),
            signing_keys: release.signing_keys.to_vec(),
            trusted_keys: release.trusted_keys.clone(),
        }
    }

    fn read(self) -> Result<ChecksumsDocument, JsonError> {
        let decode =
            |path, text| STANDARD.decode(text).map_err(|error| JsonError::invalid(path, &error));
        Ok(ChecksumsDocument {
            shasums: decode("release.shasums", self.shasums)?,
            signature: decode("release.signature", self.signature)?,
            shasums_url: self.shasums_url,
            signature_url: self.signature_url,
            signing_keys: Arc::new(self.signing_keys),
            trusted_keys: self.trusted_keys,
        })
    }
}

/// Accepts every minor version of the known major version.
pub(crate) fn check_format_version(found: &str) -> Result<(), JsonError> {
    match found.split_once('.') {
        Some((KNOWN_MAJOR, _)) => Ok(()),
        _ => Err(JsonError::FormatVersion { found: truncate(&found) }),
    }
}

pub(crate) fn parse_text<T>(path: &str, parse_text: &str) -> Result<T, JsonError>
where
    T: std::str::FromStr<Err: std::error::Error + Send + Sync + 'static>,
{
    parse_text.parse().map_err(|error| JsonError::invalid(path, &error))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(version: u8) -> ProviderCatalogEntry {
        let url = "https://user:secret@example.com/x?token=1".parse().unwrap();
        ProviderCatalogEntry {
            filename: "x.zip".to_owned(),
            sha256: Sha256Digest::compute(&[version]),
            size: 7,
            h1: "h1:x".parse().unwrap(),
            verdict: Verdict::Signed { key_id: "K".to_owned(), expired: false },
            protocols: vec!["5.0".to_owned()],
            download_url: Some(ChecksumsDocument::redact_url(&url)),
            mirrored_at: Some(1),
            signed_at: Some(1),
            release: Some(Arc::new(ChecksumsDocument {
                shasums_url: ChecksumsDocument::redact_url(&url),
                signature_url: ChecksumsDocument::redact_url(&url),
                shasums: vec![version, 0xff, b'\n'],
                signature: vec![0],
                signing_keys: Arc::new(vec![SigningKey { ascii_armor: "armor".to_owned() }]),
                trusted_keys: ["F".to_owned()].into(),
            })),
        }
    }

    fn refused(text: &str) -> String {
        CatalogEntryReader::default().read(text.as_bytes()).unwrap_err().to_string()
    }

    #[test]
    fn record_is_read_as_it_was_written() {
        let text = record(1).render();
        assert_eq!(CatalogEntryReader::default().read(text.as_bytes()).unwrap(), record(1));
        assert!(!text.contains("secret") && !text.contains("token=1"), "{text}");
    }

    #[test]
    fn equal_parts_of_many_records_are_kept_once() {
        let mut reader = CatalogEntryReader::default();
        let [one, same, other] = [1, 1, 2].map(|version| {
            let read = reader.read(record(version).render().as_bytes()).unwrap();
            read.release.unwrap()
        });
        assert!(Arc::ptr_eq(&one, &same) && !Arc::ptr_eq(&one, &other));
        assert!(Arc::ptr_eq(&one.signing_keys, &other.signing_keys));
    }

    #[test]
    fn malformed_entry_is_rejected_with_its_location() {
        let good = record(1).render();
        assert_eq!(refused("{ mine"), "not valid JSON");
        assert_eq!(refused("{}"), "the document has an unexpected structure");
        let later = good.replace("\"1.0\"", "\"2.0\"");
        assert!(refused(&later).contains("format version `2.0`"));
        let digest = good.replace(&record(1).sha256.to_string(), "x");
        assert_eq!(refused(&digest), "`sha256` is invalid");
        let verdict = good.replace("\"signed\"", "\"perfect\"");
        assert_eq!(refused(&verdict), "`verdict.kind` is invalid");
    }

    #[test]
    fn errors_do_not_keep_long_values() {
        for member in ["size", "sha256", "format_version"] {
            let mut document: serde_json::Value =
                serde_json::from_str(&record(1).render()).unwrap();
            document[member] = "x".repeat(100_000).into();
            let error =
                CatalogEntryReader::default().read(document.to_string().as_bytes()).unwrap_err();
            assert!(format!("{error:?}").len() < 1000, "{member}");
        }
    }
}
