//! The result of `upgrade`, and its serialized form.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_packages::report::{WriteMode, pluralize};
use provender_project::{
    DependencyRelease, FindingRow, Impacts, NotCompared, RunSummary, VersionChange, VersionChanges,
};

use crate::apply::changelog::Changelog;
use crate::candidates::{
    ConstraintChange, EditedFile, HeldBackRelease, KeptVersions, UpgradeCandidates,
};

/// What an upgrade has changed, or would change.
#[derive(JsonSchema)]
#[schemars(with = "UpgradeDocument<'static>")]
pub struct UpgradeReport {
    pub roots: RunSummary,
    pub files: Vec<EditedFile>,
    /// The paths of `files` are shown relative to this directory.
    pub dir: PathBuf,
    pub changes: VersionChanges,
    /// What `changes` break in the user's files.
    pub impacts: Impacts,
    /// The changelogs of the changed modules, if they were requested.
    pub changelogs: BTreeMap<Changelog, VersionChange>,
    /// The edits that `changes` does not explain, because the version stays.
    pub constraint_changes: BTreeSet<ConstraintChange>,
    /// The rows that `outdated` would have shown.
    pub candidates: Vec<UpgradeCandidates>,
    /// What a promotion leaves as it is.
    pub kept: KeptVersions,
    /// The root modules that `--denied` changes because they share an edited file.
    pub sharing_roots: BTreeSet<String>,
    pub write_mode: WriteMode,
    /// `--check`: a change is an error.
    pub(super) is_check: bool,
}

impl UpgradeReport {
    /// The error of `--check`, if a version or a configuration file would change.
    pub fn check_error(&self) -> Option<Diagnostic> {
        if !self.is_check {
            return None;
        }

        let subject = match (self.changes.0.len(), self.files.len()) {
            (0, 0) => return None,
            (0, files) => pluralize(files, "file"),
            (versions, _) => pluralize(versions, "version"),
        };
        let hint = hint!("run ").command(Suggestion::ApplyUpgrades).text(" and commit the result");

        Some(ErrorKind::Difference.error(format!("{subject} would change")).hint(hint))
    }

    fn held_back_rows(&self) -> Vec<HeldBackRow<'_>> {
        let mut grouped: BTreeMap<_, BTreeSet<String>> = BTreeMap::new();
        for row in &self.candidates {
            if let Some(held_back) = &row.held_back {
                grouped.entry((&row.package, held_back)).or_default().extend(row.root.clone());
            }
        }

        let rows = grouped.into_iter().map(|((package, held_back), roots)| HeldBackRow {
            address: package.address(),
            held_back,
            roots,
        });
        rows.collect()
    }
}

#[derive(Serialize, JsonSchema)]
struct UpgradeDocument<'r> {
    upgrades: Vec<UpgradeRow<'r>>,
    /// The changed calls that were not compared, or only in part, for each package and reason.
    #[serde(skip_serializing_if = "NotCompared::is_empty")]
    not_compared: &'r NotCompared,
    /// The configuration files.
    edited_files: Vec<String>,
    held_back: Vec<HeldBackRow<'r>>,
    #[serde(flatten)]
    roots: &'r RunSummary,
}

#[derive(Serialize, JsonSchema)]
struct UpgradeRow<'r> {
    address: String,
    /// Null for a dependency that a new module version adds.
    #[schemars(with = "Option<String>")]
    old: Option<&'r DependencyRelease>,
    /// Null for a dependency that a new module version drops.
    #[schemars(with = "Option<String>")]
    new: Option<&'r DependencyRelease>,
    /// Empty for a single root module.
    roots: &'r BTreeSet<String>,
    /// What the new version of a module breaks in your own calls.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    findings: Vec<FindingRow<'r>>,
}

#[derive(Serialize, JsonSchema)]
struct HeldBackRow<'r> {
    address: String,
    #[serde(flatten)]
    held_back: &'r HeldBackRelease,
    roots: BTreeSet<String>,
}

impl Serialize for UpgradeReport {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let upgrades = self.changes.0.iter().map(|(change, details)| UpgradeRow {
            address: change.package.address(),
            old: change.old.as_ref(),
            new: change.new.as_ref(),
            roots: &details.roots,
            findings: FindingRow::for_change(&self.impacts.findings, change),
        });

        let document = UpgradeDocument {
            upgrades: upgrades.collect(),
            not_compared: &self.impacts.not_compared,
            edited_files: self.files.iter().map(|file| file.path_from(&self.dir)).collect(),
            held_back: self.held_back_rows(),
            roots: &self.roots,
        };
        document.serialize(serializer)
    }
}
