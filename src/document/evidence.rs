//! The evidence of earlier versions of this program, one document for all packages of a version.
//! It is only read, as [`Record`]s; the next run of `mirror` writes these instead.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Deserialize;

use super::record::{check_format_version, parse, text};
use super::{JsonDocumentError, Record, RecordReader, Release, SigningKey, Verdict};
use crate::address::Platform;

/// The files that earlier versions wrote beside the packages of a version.
#[derive(Debug, Default)]
pub struct EvidenceFiles {
    pub evidence: Vec<u8>,
    /// SHA256SUMS; empty if it is missing.
    pub shasums: Vec<u8>,
    /// Its signature; empty if it is missing.
    pub signature: Vec<u8>,
}

#[derive(Debug, Deserialize)]
struct Document {
    format_version: String,
    #[serde(default)]
    packages: BTreeMap<String, Package>,
    #[serde(default)]
    protocols: Vec<String>,
    #[serde(default)]
    origin: Origin,
    #[serde(default)]
    signing_keys: Vec<SigningKey>,
    #[serde(default)]
    trusted_keys: BTreeSet<String>,
}

#[derive(Debug, Default, Deserialize)]
struct Origin {
    shasums_url: Option<String>,
    signature_url: Option<String>,
}

#[derive(Debug, Deserialize)]
struct Package {
    filename: String,
    shasum: String,
    size: u64,
    verdict: Verdict,
    download_url: Option<String>,
}

impl EvidenceFiles {
    /// The records of all packages, without `h1:` hashes.
    pub fn records(
        self,
        reader: &mut RecordReader,
    ) -> Result<BTreeMap<Platform, Record>, JsonDocumentError> {
        let document: Document = parse(&self.evidence)?;
        check_format_version(&document.format_version)?;
        let Origin { shasums_url, signature_url } = document.origin;
        let has_release = shasums_url.is_some()
            || !document.signing_keys.is_empty()
            || !document.trusted_keys.is_empty();
        let release = has_release.then(|| {
            reader.shared(Release {
                shasums_url: shasums_url.unwrap_or_default(),
                signature_url: signature_url.unwrap_or_default(),
                shasums: self.shasums,
                signature: self.signature,
                signing_keys: Arc::new(document.signing_keys),
                trusted_keys: document.trusted_keys,
            })
        });
        let record = |(platform, package): (String, Package)| {
            let record = Record {
                filename: package.filename,
                sha256: text("packages.shasum", &package.shasum)?,
                size: package.size,
                h1: None,
                verdict: package.verdict,
                protocols: document.protocols.clone(),
                download_url: package.download_url,
                mirrored_at: None,
                signed_at: None,
                release: release.clone(),
            };
            Ok((text("packages", &platform)?, record))
        };
        document.packages.into_iter().map(record).collect()
    }
}
