//! The record of one package in a mirror: what its source said about it, so that it can be verified
//! again without the source. A record is written once, when the package arrives.
//!
//! The format is our own: a JSON object with `"format_version": "1.0"`. Others may be able to write
//! to the mirror, so a record is only a claim. Known attacks, and the answer to each:
//! - *Names that leave the mirror*: no name in a record is used as a path.
//! - *Thousands of records with large documents*: equal parts are kept once, and [`DocumentRoom`]
//!   limits the sum.
//! - *Secrets in URLs*: URLs are masked before they are recorded.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use serde_json::json;
use url::Url;

use super::json_weight::{TooManyValues, memory_for};
use super::{DocumentRoom, JsonDocumentError, SigningKey, Verdict};
use crate::hash::{PackageHash, Sha256Digest};
use crate::secret::RedactedUrl;

const FORMAT_VERSION: &str = "1.0";
const KNOWN_MAJOR: &str = "1";

/// The memory for one document. A run holds hundreds at once.
const LARGEST: usize = 1 << 20;
/// For the texts that errors and reports keep of each package.
const LONGEST_TEXTS: usize = 4 << 10;

/// What is known of one package.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The registry's name for the archive, under which SHA256SUMS lists it.
    pub filename: String,
    /// The digest of the archive.
    pub sha256: Sha256Digest,
    /// The size of the archive in bytes.
    pub size: u64,
    /// The `h1:` of the archive. Mirrors of earlier versions do not record it.
    pub h1: Option<PackageHash>,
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
    pub release: Option<Arc<Release>>,
}

/// The SHA256SUMS document of a version, as received, and the keys that may have signed it.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Release {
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

impl Record {
    /// The document of the record.
    pub fn render(&self) -> String {
        let document = Document {
            format_version: FORMAT_VERSION.to_owned(),
            filename: self.filename.clone(),
            sha256: self.sha256.to_string(),
            size: self.size,
            h1: self.h1.as_ref().map(ToString::to_string),
            verdict: self.verdict.clone(),
            protocols: self.protocols.clone(),
            download_url: self.download_url.clone(),
            mirrored_at: self.mirrored_at,
            signed_at: self.signed_at,
            release: self.release.as_deref().map(ReleaseDocument::of),
        };
        format!("{:#}", json!(document))
    }

    /// Refuses texts that are far longer than real ones.
    pub fn of_bounded_size(self) -> Result<Self, JsonDocumentError> {
        let h1 = self.h1.as_ref().map(PackageHash::as_str);
        let texts = json!([self.filename, h1, self.verdict, self.protocols]).to_string();
        if texts.len() > LONGEST_TEXTS { Err(TooManyValues.into()) } else { Ok(self) }
    }

    /// The memory that it needs besides its release, which other records may share.
    pub fn own_memory(&self) -> usize {
        memory_for(Self { release: None, ..self.clone() }.render().as_bytes())
    }
}

impl Release {
    /// The URL as it may be recorded.
    pub fn masked(url: &Url) -> String {
        RedactedUrl::of(url).to_string()
    }

    /// The memory for the parts that equal records share.
    pub fn memory(&self) -> usize {
        let keys = self.signing_keys.iter().map(|key| key.ascii_armor.len());
        let texts = self.trusted_keys.iter().chain([&self.shasums_url, &self.signature_url]);
        self.shasums.len()
            + self.signature.len()
            + keys.chain(texts.map(String::len)).sum::<usize>()
    }
}

/// Reads the records of one provider and keeps their equal parts once.
#[derive(Debug, Default)]
pub struct RecordReader {
    room: DocumentRoom,
    releases: HashSet<Arc<Release>>,
    keys: HashSet<Arc<Vec<SigningKey>>>,
}

impl RecordReader {
    pub fn read(&mut self, document: &[u8]) -> Result<Record, JsonDocumentError> {
        self.take_room(document)?;
        let document: Document = parse(document)?;
        check_format_version(&document.format_version)?;
        let release = document.release.map(ReleaseDocument::read).transpose()?;
        Record {
            sha256: text("sha256", &document.sha256)?,
            h1: document.h1.map(|h1| text("h1", &h1)).transpose()?,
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
    pub fn shared(&mut self, mut release: Release) -> Arc<Release> {
        if let Some(known) = self.releases.get(&release) {
            self.room.give_back(release.memory());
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

    /// Takes room for a document that is read in another way.
    pub fn take_room(&mut self, document: &[u8]) -> Result<(), JsonDocumentError> {
        self.room.take(document)?;
        if memory_for(document) > LARGEST { Err(TooManyValues.into()) } else { Ok(()) }
    }
}

#[derive(Debug, Serialize, Deserialize)]
struct Document {
    format_version: String,
    filename: String,
    sha256: String,
    size: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    h1: Option<String>,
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
    release: Option<ReleaseDocument>,
}

#[derive(Debug, Serialize, Deserialize)]
struct ReleaseDocument {
    shasums_url: String,
    signature_url: String,
    /// In Base64, like the signature, because every byte counts.
    shasums: String,
    signature: String,
    signing_keys: Vec<SigningKey>,
    #[serde(default)]
    trusted_keys: BTreeSet<String>,
}

impl ReleaseDocument {
    fn of(release: &Release) -> Self {
        Self {
            shasums_url: release.shasums_url.clone(),
            signature_url: release.signature_url.clone(),
            shasums: STANDARD.encode(&release.shasums),
            signature: STANDARD.encode(&release.signature),
            signing_keys: release.signing_keys.to_vec(),
            trusted_keys: release.trusted_keys.clone(),
        }
    }

    fn read(self) -> Result<Release, JsonDocumentError> {
        let decode = |place, text| STANDARD.decode(text).map_err(|error| invalid(place, error));
        Ok(Release {
            shasums: decode("release.shasums", self.shasums)?,
            signature: decode("release.signature", self.signature)?,
            shasums_url: self.shasums_url,
            signature_url: self.signature_url,
            signing_keys: Arc::new(self.signing_keys),
            trusted_keys: self.trusted_keys,
        })
    }
}

/// Parses a document of which this program knows all members. Others are ignored.
pub(super) fn parse<'d, T: Deserialize<'d>>(document: &'d [u8]) -> Result<T, JsonDocumentError> {
    serde_json::from_slice(document).map_err(|source| {
        if source.is_data() {
            JsonDocumentError::Unexpected { source: serde::de::Error::custom(shortened(&source)) }
        } else {
            JsonDocumentError::Syntax { source }
        }
    })
}

/// Accepts every minor version of the known major version.
pub(super) fn check_format_version(found: &str) -> Result<(), JsonDocumentError> {
    match found.split_once('.') {
        Some((KNOWN_MAJOR, _)) => Ok(()),
        _ => Err(JsonDocumentError::FormatVersion { found: shortened(&found) }),
    }
}

pub(super) fn text<T>(place: &str, text: &str) -> Result<T, JsonDocumentError>
where
    T: std::str::FromStr<Err: std::error::Error + Send + Sync + 'static>,
{
    text.parse().map_err(|error| invalid(place, error))
}

fn invalid(place: &str, source: impl std::error::Error) -> JsonDocumentError {
    JsonDocumentError::Invalid { place: place.to_owned(), source: shortened(&source).into() }
}

/// Errors quote values, and a run keeps an error for each record.
fn shortened(text: &impl ToString) -> String {
    text.to_string().chars().take(300).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(version: u8) -> Record {
        let url = "https://user:secret@example.com/x?token=1".parse().unwrap();
        Record {
            filename: "x.zip".to_owned(),
            sha256: Sha256Digest::of(&[version]),
            size: 7,
            h1: Some("h1:x".parse().unwrap()),
            verdict: Verdict::Signed { key_id: "K".to_owned(), expired: false },
            protocols: vec!["5.0".to_owned()],
            download_url: Some(Release::masked(&url)),
            mirrored_at: Some(1),
            signed_at: Some(1),
            release: Some(Arc::new(Release {
                shasums_url: Release::masked(&url),
                signature_url: Release::masked(&url),
                shasums: vec![version, 0xff, b'\n'],
                signature: vec![0],
                signing_keys: Arc::new(vec![SigningKey { ascii_armor: "armor".to_owned() }]),
                trusted_keys: ["F".to_owned()].into(),
            })),
        }
    }

    fn refused(text: &str) -> String {
        RecordReader::default().read(text.as_bytes()).unwrap_err().to_string()
    }

    #[test]
    fn record_is_read_as_it_was_written() {
        let text = record(1).render();
        assert_eq!(RecordReader::default().read(text.as_bytes()).unwrap(), record(1));
        assert!(!text.contains("secret") && !text.contains("token=1"), "{text}");
    }

    #[test]
    fn equal_parts_of_many_records_are_kept_once() {
        let mut reader = RecordReader::default();
        let [one, same, other] = [1, 1, 2].map(|version| {
            let read = reader.read(record(version).render().as_bytes()).unwrap();
            read.release.unwrap()
        });
        assert!(Arc::ptr_eq(&one, &same) && !Arc::ptr_eq(&one, &other));
        assert!(Arc::ptr_eq(&one.signing_keys, &other.signing_keys));
    }

    #[test]
    fn record_of_another_shape_is_refused_with_its_place() {
        let good = record(1).render();
        assert_eq!(refused("{ mine"), "the document is not JSON");
        assert_eq!(refused("{}"), "the document has other members than expected");
        let later = good.replace("\"1.0\"", "\"2.0\"");
        assert!(refused(&later).contains("format version `2.0`"));
        let digest = good.replace(&record(1).sha256.to_string(), "x");
        assert_eq!(refused(&digest), "`sha256` is invalid");
        let verdict = good.replace("\"signed\"", "\"perfect\"");
        assert_eq!(refused(&verdict), "the document has other members than expected");
    }

    #[test]
    fn errors_do_not_keep_long_values() {
        for member in ["size", "sha256", "format_version"] {
            let mut document: serde_json::Value =
                serde_json::from_str(&record(1).render()).unwrap();
            document[member] = "x".repeat(100_000).into();
            let error = RecordReader::default().read(document.to_string().as_bytes()).unwrap_err();
            assert!(format!("{error:?}").len() < 1000, "{member}");
        }
    }
}
