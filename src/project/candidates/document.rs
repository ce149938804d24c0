//! The serialized form of candidates.

use jiff::Timestamp;
use serde::{Serialize, Serializer};

use crate::candidates::choice::{HeldBackRelease, UpgradeBlocker};
use crate::candidates::release::Release;
use crate::candidates::report::UpgradeCandidates;

/// [`UpgradeCandidates`] describes the fields.
#[derive(Serialize)]
struct CandidatesRow<'c> {
    /// `provider` or `module`.
    kind: &'static str,
    address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    root: Option<&'c str>,
    constraints: &'c str,
    current: Option<&'c Release>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deprecation: Option<&'c str>,
    locked: Option<&'c Release>,
    allowed: Option<&'c Release>,
    compatible: Option<&'c Release>,
    newest: Option<&'c Release>,
    newer_prerelease: Option<&'c Release>,
    #[serde(skip_serializing_if = "Option::is_none")]
    held_back: Option<&'c HeldBackRelease>,
    #[serde(skip_serializing_if = "Option::is_none")]
    unchecked: Option<&'static str>,
    behind: bool,
}

impl Serialize for UpgradeCandidates {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let key = self.id.key().map(ToString::to_string);

        let row = CandidatesRow {
            kind: if key.is_some() { "module" } else { "provider" },
            address: self.package.address(),
            key,
            root: self.root.as_deref(),
            constraints: &self.constraints,
            current: self.current.as_ref(),
            deprecation: self.deprecation.as_deref(),
            locked: self.locked.as_ref(),
            allowed: self.allowed.as_ref(),
            compatible: self.compatible.as_ref(),
            newest: self.newest.as_ref(),
            newer_prerelease: self.newer_prerelease.as_ref(),
            held_back: self.held_back.as_ref(),
            unchecked: self.unchecked,
            behind: self.is_behind,
        };
        row.serialize(serializer)
    }
}

#[derive(Serialize)]
struct HeldBackFields<'h> {
    version: Option<&'h Release>,
    reason: String,
    until: Option<Timestamp>,
}

impl Serialize for HeldBackRelease {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let until = match &self.blocker {
            UpgradeBlocker::TooNew { until } => *until,
            UpgradeBlocker::UnknownConstraints
            | UpgradeBlocker::InFile { .. }
            | UpgradeBlocker::Conflict(_)
            | UpgradeBlocker::Other(_) => None,
        };

        let version = self.release.as_ref();
        HeldBackFields { version, reason: self.blocker.describe(), until }.serialize(serializer)
    }
}

impl Serialize for Release {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.name)
    }
}
