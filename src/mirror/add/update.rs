//! The mode and the report of the commands that add to a mirror.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::PackagePattern;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::report::{Action, Summary, WriteMode};

use crate::add::omissions::SelectedByCatalog;
use crate::adopt::{AdoptedProvider, Adoption};
use crate::providers::MirroredProviders;
use crate::{MatchCount, Mirror, OmissionReason, OmittedPackages};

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
#[derive(Debug, Serialize, JsonSchema)]
pub struct UpdateReport {
    pub dry_run: bool,
    /// The providers whose packages this run has adopted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub adopted: Vec<AdoptedProvider>,
    #[serde(flatten)]
    pub summary: Summary,
    /// The required packages that the mirror does not serve. Those that could not be fetched are in
    /// `packages` instead.
    #[serde(skip_serializing_if = "OmittedPackages::is_empty")]
    pub omitted: OmittedPackages,
    /// Only with patterns.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub matches: Option<MatchCount>,
    /// Whether a preview lacks the dependencies of modules, because it has not downloaded them.
    #[serde(skip)]
    pub has_unresolved_modules: bool,
    /// Whether the run records other rules than the mirror had.
    #[serde(skip)]
    pub changes_rules: bool,
    /// The error with which `--check` fails if the mirror is not up to date.
    #[serde(skip)]
    pub difference: Option<Diagnostic>,
}

/// Collects the results of a command that adds to a mirror, until they become an [`UpdateReport`].
#[derive(Default)]
pub(crate) struct MirrorUpdate {
    pub(crate) summary: Summary,
    pub(crate) omitted: OmittedPackages,
    adopted: Vec<AdoptedProvider>,
    pub(super) selected: SelectedByCatalog,
    /// The addresses that patterns have matched.
    pub(super) matched: BTreeSet<String>,
    /// Each pattern with the addresses that its source offers.
    pub(super) patterns: Vec<(PackagePattern, Vec<String>)>,
    /// Whether a version is newly denied or allowed.
    pub(crate) changes_status: bool,
    pub(crate) changes_rules: bool,
}

impl MirrorUpdate {
    pub(crate) fn from_adoption(adoption: Adoption) -> Self {
        let summary = Summary { failures: adoption.failures, ..Summary::default() };
        Self { summary, adopted: adoption.providers, ..Self::default() }
    }

    /// Wraps the results of `mirror copy` or `mirror import`. Their summary lists only changed
    /// statuses, so any policy outcome counts as a change.
    pub(crate) fn from_transfer(summary: Summary, omitted: OmittedPackages) -> Self {
        let mut selected = SelectedByCatalog::default();
        for kept in summary.packages.iter().filter(|row| row.action == Action::Kept) {
            selected.add_package(kept.id.clone());
        }

        let changes_status = !summary.policy.is_empty();
        Self { summary, omitted, selected, changes_status, ..Self::default() }
    }

    pub(super) fn add_providers(&mut self, providers: MirroredProviders) {
        let MirroredProviders { summary, mut selected, omitted, .. } = providers;

        self.omitted.merge(omitted);
        for skipped in summary.packages.iter().filter(|row| row.action == Action::Skipped) {
            selected.remove(&skipped.id);
            self.omitted.omit(&skipped.id, OmissionReason::Unpublished);
        }

        for id in selected {
            self.selected.add_package(id);
        }
        self.summary.merge(summary);
    }

    /// Records as omitted each selected or skipped package that the mirror does not list.
    pub(super) async fn find_omitted(&mut self, mirror: &Mirror, mode: WriteMode) {
        match self.selected.find_omitted(mirror, mode, self.has_failed()).await {
            Ok(omitted) => self.omitted.merge(omitted),
            Err(error) => self.summary.failures.push(error),
        }
    }

    /// Fails the run for each pattern that has only unavailable matches.
    pub(super) fn check_patterns(&mut self) {
        let taken = self.taken_addresses();

        for (pattern, matches) in &self.patterns {
            if !matches.iter().any(|address| taken.contains(address)) {
                self.summary.failures.extend(self.omitted.pattern_error(pattern, matches));
            }
        }
    }

    fn has_failed(&self) -> bool {
        self.summary.errors().chain(self.omitted.errors()).next().is_some()
    }

    /// Ends the run, and builds its report. With `--check`, the report has an error if the mirror is not up to
    /// date.
    pub(crate) async fn into_report(mut self, mirror: &Mirror, mode: UpdateMode) -> UpdateReport {
        if mode == UpdateMode::Apply {
            self.summary.failures.extend(Box::pin(mirror.finish_writing()).await.err());
        }

        let difference = match mode {
            UpdateMode::Check => self.check(mirror).await.err(),
            UpdateMode::Apply | UpdateMode::DryRun => None,
        };

        UpdateReport {
            dry_run: mode != UpdateMode::Apply,
            matches: self.count_matches(),
            adopted: self.adopted,
            summary: self.summary,
            omitted: self.omitted,
            has_unresolved_modules: false,
            changes_rules: self.changes_rules,
            difference,
        }
    }

    /// The addresses of which the run has stored, kept or tried a package.
    fn taken_addresses(&self) -> BTreeSet<String> {
        let providers = self.summary.packages.iter().filter(|row| row.action != Action::Skipped);
        let mut taken: BTreeSet<_> = providers.map(|row| row.id.addr.to_string()).collect();
        taken.extend(self.summary.modules.iter().map(|row| row.source.clone()));
        taken
    }

    fn count_matches(&self) -> Option<MatchCount> {
        let passed_over = self.selected.skipped_addresses();
        let has_reason =
            |address: &&String| passed_over.contains(*address) || self.omitted.has_address(address);

        let skipped = self.matched.difference(&self.taken_addresses()).filter(has_reason).count();
        (!self.matched.is_empty()).then_some(MatchCount { total: self.matched.len(), skipped })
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
        } else if !self.has_failed() && !self.selected.is_served(mirror).await? {
            "it has packages that it does not list"
        } else {
            return Ok(());
        };

        Err(ErrorKind::Difference
            .error(format!("the mirror is not up to date: {reason}"))
            .hint("run the command without `--check` to update it"))
    }
}
