//! The serialized form of candidates.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_project::Release;

use crate::candidates::choice::{HeldBackRelease, UpgradeBlocker};
use crate::candidates::report::UpgradeCandidates;

#[derive(Serialize, JsonSchema)]
pub(super) struct CandidatesRow<'c> {
    /// `provider` or `module`.
    kind: &'static str,
    address: String,
    /// The call of a module, as in `modules.json`.
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    /// The root module, if there are several.
    #[serde(skip_serializing_if = "Option::is_none")]
    root: Option<&'c str>,
    constraints: &'c str,
    /// The locked version, or else the installed one, or else what `lock` would select. The
    /// versions of a git source are its tags, or the commits of its branch.
    #[schemars(with = "Option<String>")]
    current: Option<&'c Release>,
    /// Why the current version is deprecated.
    #[serde(skip_serializing_if = "Option::is_none")]
    deprecation: Option<&'c str>,
    #[schemars(with = "Option<String>")]
    locked: Option<&'c Release>,
    /// The newest version that the constraints allow.
    #[schemars(with = "Option<String>")]
    allowed: Option<&'c Release>,
    /// What `upgrade` selects, which is `current` if nothing can move.
    #[schemars(with = "Option<String>")]
    compatible: Option<&'c Release>,
    #[schemars(with = "Option<String>")]
    newest: Option<&'c Release>,
    #[schemars(with = "Option<String>")]
    newer_prerelease: Option<&'c Release>,
    /// A newer compatible version that `upgrade` cannot take.
    #[serde(skip_serializing_if = "Option::is_none")]
    held_back: Option<&'c HeldBackRelease>,
    /// Why a module is not compared.
    #[serde(skip_serializing_if = "Option::is_none")]
    unchecked: Option<&'static str>,
    /// Whether it fails `--check`.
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

#[derive(Serialize, JsonSchema)]
pub(super) struct HeldBackFields<'h> {
    /// Null if the source is unreachable.
    #[schemars(with = "Option<String>")]
    version: Option<&'h Release>,
    reason: String,
    /// When it has the minimum age.
    #[schemars(with = "Option<String>")]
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
