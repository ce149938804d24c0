//! The JSON output of `outdated` and `upgrade`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use jiff::Timestamp;
use serde::Serialize;

use crate::project::{Candidates, HeldBack, Obstacle, Release, UpgradeReport};

/// An element of `outdated`. [`Candidates`] describes the fields.
#[derive(Debug, Serialize)]
pub(super) struct OutdatedJsonRow {
    /// `provider` or `module`.
    kind: &'static str,
    address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    root: Option<String>,
    constraints: String,
    current: Option<String>,
    locked: Option<String>,
    allowed: Option<String>,
    compatible: Option<String>,
    newest: Option<String>,
    newer_prerelease: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    held_back: Option<JsonHeldBack>,
    #[serde(skip_serializing_if = "Option::is_none")]
    unchecked: Option<&'static str>,
    behind: bool,
}

#[derive(Debug, Serialize)]
struct JsonHeldBack {
    version: Option<String>,
    reason: String,
    until: Option<Timestamp>,
}

/// The fields that only `upgrade` has.
#[derive(Debug, Serialize)]
pub(super) struct JsonUpgrade {
    upgrades: Vec<UpgradeRow>,
    edited_files: Vec<String>,
    held_back: Vec<HeldBackRow>,
}

#[derive(Debug, Serialize)]
struct UpgradeRow {
    address: String,
    old: Option<String>,
    new: Option<String>,
    roots: BTreeSet<String>,
}

#[derive(Debug, Serialize)]
struct HeldBackRow {
    address: String,
    #[serde(flatten)]
    held_back: JsonHeldBack,
    roots: BTreeSet<String>,
}

fn name(release: Option<&Release>) -> Option<String> {
    release.map(|release| release.name.clone())
}

impl OutdatedJsonRow {
    pub(super) fn new(row: &Candidates) -> Self {
        let key = row.id.key().map(ToString::to_string);
        Self {
            kind: if key.is_some() { "module" } else { "provider" },
            address: row.package.address(),
            key,
            root: row.root.clone(),
            constraints: row.constraints.clone(),
            current: name(row.current.as_ref()),
            locked: name(row.locked.as_ref()),
            allowed: name(row.allowed.as_ref()),
            compatible: name(row.compatible.as_ref()),
            newest: name(row.newest.as_ref()),
            newer_prerelease: name(row.newer_prerelease.as_ref()),
            held_back: row.held_back.as_ref().map(JsonHeldBack::new),
            unchecked: row.unchecked,
            behind: row.is_behind,
        }
    }
}

impl JsonHeldBack {
    fn new(HeldBack { release, obstacle }: &HeldBack) -> Self {
        let until = match obstacle {
            Obstacle::TooNew { until } => *until,
            Obstacle::Other(_) => None,
        };
        Self { version: name(release.as_ref()), reason: obstacle.reason().to_owned(), until }
    }
}

impl JsonUpgrade {
    /// Paths are relative to `dir`.
    pub(super) fn new(report: &UpgradeReport<'_>, dir: &Path) -> Self {
        let upgrades = report.changes.0.iter().map(|(change, details)| UpgradeRow {
            address: change.package.address(),
            old: name(change.old.as_ref()),
            new: name(change.new.as_ref()),
            roots: details.roots.clone(),
        });

        let mut grouped: BTreeMap<_, BTreeSet<String>> = BTreeMap::new();
        for row in &report.candidates {
            if let Some(held_back) = &row.held_back {
                grouped.entry((&row.package, held_back)).or_default().extend(row.root.clone());
            }
        }
        let held_back = grouped.into_iter().map(|((package, held_back), roots)| HeldBackRow {
            address: package.address(),
            held_back: JsonHeldBack::new(held_back),
            roots,
        });

        Self {
            upgrades: upgrades.collect(),
            edited_files: report.files.iter().map(|file| file.path_from(dir)).collect(),
            held_back: held_back.collect(),
        }
    }
}
