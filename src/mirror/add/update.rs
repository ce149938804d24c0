//! The mode and the report of the commands that add to a mirror.

use std::collections::BTreeSet;

use futures_util::TryStreamExt;
use serde::Serialize;

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::{Diagnostic, ExitCode};
use provender_packages::report::{Action, Summary, WriteMode};

use crate::adopt::{AdoptedProvider, Adoption};
use crate::{CatalogId, CatalogSnapshot, EntryId, Mirror, Remainder};

/// Whether a command changes the mirror, or only reports what it would change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UpdateMode {
    Apply,
    DryRun,
    /// A dry run that fails if there is something to do.
    Check,
}

impl UpdateMode {
    pub(crate) fn write_mode(self) -> WriteMode {
        match self {
            Self::Apply => WriteMode::Write,
            Self::DryRun | Self::Check => WriteMode::DryRun,
        }
    }
}

/// What `mirror`, `mirror copy` or `mirror import` did, or would do.
#[derive(Debug, Serialize)]
pub struct UpdateReport {
    pub dry_run: bool,
    /// What another program had listed in the mirror.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub adopted: Vec<AdoptedProvider>,
    #[serde(flatten)]
    pub summary: Summary,
    #[serde(skip_serializing_if = "Remainder::is_empty")]
    pub remainder: Remainder,
    /// The error of `--check`.
    #[serde(skip)]
    pub difference: Option<Diagnostic>,
}

/// The results of a run so far.
#[derive(Default)]
pub(crate) struct Update {
    pub(crate) summary: Summary,
    pub(crate) remainder: Remainder,
    adopted: Vec<AdoptedProvider>,
    /// The entries that the requested modules need.
    pub(crate) module_entries: BTreeSet<(CatalogId, EntryId)>,
    /// Whether a version is newly denied or allowed.
    pub(crate) changes_status: bool,
}

impl Update {
    pub(crate) fn from_adoption(adoption: Adoption) -> Self {
        let summary = Summary { failures: adoption.failures, ..Summary::default() };
        Self { summary, adopted: adoption.providers, ..Self::default() }
    }

    /// The results of an importer, which reports only the statuses that it changes.
    pub(crate) fn from_transfer(summary: Summary, remainder: Remainder) -> Self {
        Self { changes_status: !summary.policy.is_empty(), summary, remainder, ..Self::default() }
    }

    /// Adds the error of `--check` if the run would change what clients get.
    pub(crate) async fn into_report(self, mirror: &Mirror, mode: UpdateMode) -> UpdateReport {
        let difference = match mode {
            UpdateMode::Check => self.check(mirror).await.err(),
            UpdateMode::Apply | UpdateMode::DryRun => None,
        };

        UpdateReport {
            dry_run: mode != UpdateMode::Apply,
            adopted: self.adopted,
            summary: self.summary,
            remainder: self.remainder,
            difference,
        }
    }

    async fn check(&self, mirror: &Mirror) -> Result<(), Diagnostic> {
        let summary = &self.summary;
        let missing = summary.count(Action::WouldFetch) + summary.count_modules(Action::WouldFetch);

        let reason = if missing > 0 {
            "it lacks packages"
        } else if !self.adopted.is_empty() {
            "it has packages that are not adopted"
        } else if self.changes_status {
            "versions would be denied, allowed or reserved"
        } else if self.keeps_unlisted(mirror).await? {
            "it has packages that it does not list"
        } else {
            return Ok(());
        };

        Err(ExitCode::Difference
            .error(format!("the mirror is not up to date: {reason}"))
            .hint("run the command without `--check` to update it"))
    }

    /// Whether a requested package needs no download, but is pruned or in no catalog.
    async fn keeps_unlisted(&self, mirror: &Mirror) -> Result<bool, Diagnostic> {
        let mut needed = self.module_entries.clone();
        for package in self.summary.packages.iter().filter(|row| row.action == Action::Kept) {
            // A kept package without a verdict is in no catalog.
            if package.verdict.is_none() {
                return Ok(true);
            }

            let PackageId { addr, version, .. } = package.id.clone();
            needed.insert((CatalogId::Provider(addr), EntryId::Provider(version)));
        }

        let mut catalogs = mirror.read_all().await?;
        while let Some(CatalogSnapshot { catalog, .. }) = catalogs.try_next().await? {
            for entry in catalog.entries().filter(|entry| entry.status.is_pruned()) {
                if needed.contains(&(catalog.id.clone(), entry.id())) {
                    return Ok(true);
                }
            }
        }

        Ok(false)
    }
}
