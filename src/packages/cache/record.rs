//! The package cache's record of an archive (`v1/records/SHA256.json`).
//!
//! It is a JSON object with `"format_version": "1.0"`. A record that is unreadable
//! or has another major version is ignored, since everything in it can be determined again.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::fs::FileFingerprint;
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_protocols::signature::Verdict;

use crate::provider::verify::{
    CachedVerification, ContentHashes, PublishedHashes, SignerIdentity, TrustSource,
};

const FORMAT_VERSION: &str = "1.0";
const SUPPORTED_MAJOR_PREFIX: &str = "1.";

/// The fingerprints, hashes and verification results of a provider archive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CacheRecord {
    pub(crate) digest: Sha256Digest,
    /// The fingerprint of the archive when its digest was verified.
    pub(crate) archive: FileFingerprint,
    /// The hashes found by unpacking or inspecting it, with the provider type.
    pub(crate) contents: ContentHashes,
    /// The fingerprints of the unpacked files; `None` if the archive was never unpacked.
    pub(crate) files: Option<BTreeMap<String, FileFingerprint>>,
    /// The verifications of all packages with these bytes.
    pub(crate) verifications: BTreeMap<PackageId, CachedVerification>,
}

impl CacheRecord {
    /// Parses a record; `None` if it is invalid.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let document: RecordJson = serde_json::from_slice(bytes).ok()?;
        if !document.format_version.starts_with(SUPPORTED_MAJOR_PREFIX) {
            return None;
        }

        let verifications = document.verifications.into_iter().map(VerificationJson::into_entry);
        Some(Self {
            digest: document.sha256.parse().ok()?,
            archive: document.archive,
            contents: ContentHashes {
                ty: document.unpacked.r#type,
                h1_zip: document.h1_archive.parse().ok()?,
                h1_directory: document.h1_directory.parse().ok()?,
            },
            files: document.unpacked.files,
            verifications: verifications.collect::<Option<_>>()?,
        })
    }

    pub(crate) fn render(&self) -> String {
        let document = RecordJson {
            format_version: FORMAT_VERSION.to_owned(),
            sha256: self.digest.to_string(),
            archive: self.archive,
            h1_archive: self.contents.h1_zip.to_string(),
            h1_directory: self.contents.h1_directory.to_string(),
            unpacked: UnpackedJson { r#type: self.contents.ty.clone(), files: self.files.clone() },
            verifications: self.verifications.iter().map(VerificationJson::from_entry).collect(),
        };
        serde_json::to_string_pretty(&document).expect("texts and numbers make JSON")
    }
}

#[derive(Debug, Serialize, Deserialize)]
struct RecordJson {
    format_version: String,
    sha256: String,
    archive: FileFingerprint,
    h1_archive: String,
    h1_directory: String,
    unpacked: UnpackedJson,
    verifications: Vec<VerificationJson>,
}

#[derive(Debug, Serialize, Deserialize)]
struct UnpackedJson {
    r#type: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    files: Option<BTreeMap<String, FileFingerprint>>,
}

#[derive(Debug, Serialize, Deserialize)]
struct VerificationJson {
    address: String,
    version: String,
    platform: String,
    verdict: Verdict,
    trust_source: TrustSourceJson,
    signed: Vec<String>,
    listed: Vec<String>,
    trusted: Vec<String>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum TrustSourceJson {
    Mirror,
    MirrorChecksums,
    MirrorKey {
        fingerprint: String,
        expires: Option<u64>,
    },
    Registry,
    Key {
        fingerprint: String,
        /// In seconds since 1970.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        expires: Option<u64>,
    },
}

impl TrustSourceJson {
    fn new(trust_source: &TrustSource) -> Self {
        match trust_source {
            TrustSource::Mirror => Self::Mirror,
            TrustSource::MirrorChecksums => Self::MirrorChecksums,
            TrustSource::MirrorKey(signer) => {
                Self::MirrorKey { fingerprint: signer.fingerprint.clone(), expires: signer.expires }
            }
            TrustSource::Registry => Self::Registry,
            TrustSource::Key(signer) => {
                Self::Key { fingerprint: signer.fingerprint.clone(), expires: signer.expires }
            }
        }
    }

    fn into_trust_source(self) -> TrustSource {
        match self {
            Self::Mirror => TrustSource::Mirror,
            Self::MirrorChecksums => TrustSource::MirrorChecksums,
            Self::MirrorKey { fingerprint, expires } => {
                TrustSource::MirrorKey(SignerIdentity { fingerprint, expires })
            }
            Self::Registry => TrustSource::Registry,
            Self::Key { fingerprint, expires } => {
                TrustSource::Key(SignerIdentity { fingerprint, expires })
            }
        }
    }
}

impl VerificationJson {
    fn from_entry((id, verification): (&PackageId, &CachedVerification)) -> Self {
        Self {
            signed: format_hashes(&verification.published.signed),
            listed: format_hashes(&verification.published.listed),
            trusted: format_hashes(&verification.published.trusted),
            trust_source: TrustSourceJson::new(&verification.published.trust_source),
            address: id.addr.to_string(),
            version: id.version.to_string(),
            platform: id.platform.to_string(),
            verdict: verification.verdict.clone(),
        }
    }

    fn into_entry(self) -> Option<(PackageId, CachedVerification)> {
        let id = PackageId {
            addr: ProviderAddr::parse_canonical(&self.address).ok()?,
            version: self.version.parse().ok()?,
            platform: self.platform.parse().ok()?,
        };
        let published = PublishedHashes {
            trust_source: self.trust_source.into_trust_source(),
            signed: parse_hashes(&self.signed)?,
            listed: parse_hashes(&self.listed)?,
            trusted: parse_hashes(&self.trusted)?,
        };
        Some((id, CachedVerification { verdict: self.verdict, published }))
    }
}

fn format_hashes(hashes: &[PackageHash]) -> Vec<String> {
    hashes.iter().map(ToString::to_string).collect()
}

fn parse_hashes(texts: &[String]) -> Option<Vec<PackageHash>> {
    texts.iter().map(|text| text.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record() -> CacheRecord {
        let fingerprint =
            |size| FileFingerprint { size, mtime_ns: 1, inode: 2, mode: 0o644, changed_ns: 3 };
        let id = |addr: &str| PackageId {
            addr: ProviderAddr::parse_canonical(addr).unwrap(),
            version: "1.0.0-Beta1".parse().unwrap(),
            platform: "linux_amd64".parse().unwrap(),
        };
        let signed = Verdict::Signed { key_id: "0123456789ABCDEF".to_owned(), expired: true };
        let key = TrustSource::Key(SignerIdentity {
            fingerprint: "0123456789ABCDEF0123456789ABCDEF01234567".to_owned(),
            expires: Some(5),
        });
        let verification = |verdict, trust_source| CachedVerification {
            verdict,
            published: PublishedHashes {
                trust_source,
                signed: vec![PackageHash::zh(Sha256Digest([8; 32]))],
                listed: vec!["h1:c".parse().unwrap()],
                trusted: vec!["h1:d".parse().unwrap()],
            },
        };

        CacheRecord {
            digest: Sha256Digest([7; 32]),
            archive: fingerprint(3),
            contents: ContentHashes {
                ty: "net".to_owned(),
                h1_zip: "h1:a".parse().unwrap(),
                h1_directory: "h1:b".parse().unwrap(),
            },
            files: Some([("d/file".to_owned(), fingerprint(4))].into()),
            verifications: [
                (id("bücher.example/acme/net"), verification(signed, key)),
                (
                    id("example.com:8443/acme/net"),
                    verification(Verdict::Checksum, TrustSource::Registry),
                ),
                (
                    id("example.com/acme/net"),
                    verification(Verdict::Unauthenticated, TrustSource::Mirror),
                ),
            ]
            .into(),
        }
    }

    #[test]
    fn record_round_trips() {
        let packed = CacheRecord { files: None, ..record() };
        for record in [record(), packed] {
            let text = record.render();
            assert_eq!(CacheRecord::parse(text.as_bytes()), Some(record));
        }
    }

    #[test]
    fn invalid_or_unsupported_record_is_ignored() {
        let text = record().render();
        let next_major = text.replace("\"1.0\"", "\"2.0\"");
        let unknown_verdict = text.replace("checksum", "blessed");

        for other in ["", "{}", "null", &text[..text.len() / 2], &next_major, &unknown_verdict] {
            assert_eq!(CacheRecord::parse(other.as_bytes()), None, "{other}");
        }

        let minor = text.replace("\"1.0\"", "\"1.7\"");
        assert_eq!(CacheRecord::parse(minor.as_bytes()), Some(record()));
    }
}
