//! Problems with the proof of a version in a mirror.

use std::path::PathBuf;

use crate::address::Platform;
use crate::hash::Sha256Digest;
use crate::signature::{ShasumsError, SignatureError};

/// A problem with a proof.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{}`: {kind}", path.display())]
pub struct VerificationIssue {
    /// The platform of the package that is not proved.
    pub platform: Platform,
    /// Its record, relative to the mirror's root.
    pub path: PathBuf,
    pub kind: VerificationIssueKind,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum VerificationIssueKind {
    #[error("the SHA256SUMS document of the version or its signature is missing")]
    Absent,
    #[error("the provider is signed, but no signature covers this package")]
    Unsigned,
    #[error(transparent)]
    Signature(SignatureError),
    #[error(
        "signed by key `{got}`, but the packages were signed by `{expected}` when they were downloaded"
    )]
    OtherSigner {
        /// The id of the key that signed.
        got: String,
        /// The key id in the verdict.
        expected: String,
    },
    #[error("signed by key `{got}`, but the known keys of the provider are {}", known.join(", "))]
    UnknownSigner {
        /// The fingerprint of the key that signed.
        got: String,
        known: Vec<String>,
    },
    /// The signing key has expired, and such signatures are refused.
    #[error("signed by key `{key_id}`, which has expired")]
    ExpiredKey { key_id: String },
    #[error(transparent)]
    Unlisted(ShasumsError),
    /// The record has no document that lists its digest, so it is wrong.
    #[error("the publisher lists SHA-256 `{listed}`, but the record has `{got}`")]
    Contradicted { listed: Sha256Digest, got: Sha256Digest },
    /// Two verified documents list different digests: the release was replaced.
    #[error("a document of the version lists SHA-256 `{listed}`, but the record has `{expected}`")]
    OtherDigest { listed: Sha256Digest, expected: Sha256Digest },
}

impl VerificationIssueKind {
    /// Whether the publisher has signed the record in spite of the flaw, so that other packages of the
    /// version have to agree with it.
    pub(crate) fn is_signed_by_publisher(&self) -> bool {
        matches!(self, Self::ExpiredKey { .. } | Self::OtherDigest { .. })
    }
}
