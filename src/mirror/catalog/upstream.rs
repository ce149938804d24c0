//! The changes that a pull-through server has noticed at the origin of a mirrored entry.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// How the origin differs from the mirrored entry. Unless this is empty, the mirror may have the
/// only copy. No index file depends on it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UpstreamChanges {
    /// When the version or the repository was first missing at its origin.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawn: Option<Timestamp>,
    /// The tags of a repository that its origin has moved or deleted, without `refs/tags/`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub moved_tags: BTreeSet<String>,
    /// Whether the origin has other content for this version.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub replaced: bool,
}

impl UpstreamChanges {
    /// Whether no difference from the origin is recorded.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}
