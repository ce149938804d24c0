//! The mode and the report of the commands that add to a mirror. Their last step finds the packages
//! that the run has selected, but that the catalogs still do not list.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::{PackageId, PackagePattern, Platform, Release};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::report::{Action, Summary, WriteMode};
use provender_settings::{BlockReason, BlockedRelease};

use crate::catalog::{ModuleRelease, ProviderRelease};
use crate::providers::MirroredProviders;
use crate::store::adopt::Adoption;
use crate::{
    AdoptedProvider, Catalog, CatalogId, CatalogSnapshot, Entry, EntryContents, EntryId,
    IndexScope, MatchCount, Mirror, OmissionReason, OmittedPackages, PackageFile, PackageName,
    Status,
};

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

/// How many catalogs are read at once.
const READ_AHEAD: usize = 8;

/// The versions that a run has selected for mirroring or has skipped, grouped by catalog.
#[derive(Default)]
pub(crate) struct SelectedByCatalog(BTreeMap<CatalogId, SelectedEntries>);

#[derive(Default)]
struct SelectedEntries {
    /// The entries that clients must get, with the platforms of a provider.
    taken: BTreeMap<EntryId, BTreeSet<Option<Platform>>>,
    /// The versions that were passed over, and why.
    skipped: BTreeMap<EntryId, Status>,
}

impl SelectedByCatalog {
    pub(crate) fn add_package(&mut self, PackageId { addr, version, platform }: PackageId) {
        let entries = self.0.entry(CatalogId::Provider(addr)).or_default();
        entries.taken.entry(EntryId::Provider(version)).or_default().insert(Some(platform));
    }

    pub(crate) fn add_modules(&mut self, entries: &BTreeSet<(CatalogId, EntryId)>) {
        for (catalog, entry) in entries.iter().cloned() {
            self.0.entry(catalog).or_default().taken.entry(entry).or_default().insert(None);
        }
    }

    pub(crate) fn add_skipped(&mut self, releases: &BTreeSet<BlockedRelease>) {
        for (catalog, entry) in releases.iter().filter_map(skipped_entry) {
            self.0.entry(catalog).or_default().skipped.insert(entry.id(), entry.status().clone());
        }
    }

    /// The addresses of which a version was passed over, even if the mirror still lists it.
    pub(crate) fn skipped_addresses(&self) -> BTreeSet<String> {
        let skipped = self.0.iter().filter(|(_, entries)| !entries.skipped.is_empty());
        skipped.map(|(id, _)| id.name()).collect()
    }

    /// Reads the catalogs after the run, and returns the selected or skipped packages that they do
    /// not list. A missing package is no error in a dry run, or if the run already `has_failed`.
    pub(crate) async fn find_omitted(
        &self,
        mirror: &Mirror,
        mode: WriteMode,
        has_failed: bool,
    ) -> Result<OmittedPackages, Diagnostic> {
        let mut omitted = OmittedPackages::default();

        let mut catalogs = self.read(mirror);
        while let Some(result) = catalogs.next().await {
            let (entries, snapshot) = match result {
                Err(_) if has_failed => continue,
                result => result?,
            };

            entries.omit_skipped(&snapshot.catalog, &mut omitted);
            if mode == WriteMode::Write && !has_failed {
                entries.fail_unlisted(&snapshot.catalog, &mut omitted);
            }
        }

        Ok(omitted)
    }

    /// Whether both the catalogs and the index files list all selected packages.
    pub(crate) async fn is_served(&self, mirror: &Mirror) -> Result<bool, Diagnostic> {
        let mut catalogs = self.read(mirror);
        while let Some((entries, CatalogSnapshot { catalog, .. })) = catalogs.try_next().await? {
            if entries.unlisted(&catalog).next().is_some() {
                return Ok(false);
            }
            if !entries.taken.is_empty()
                && !mirror.backend().plan(&catalog, &IndexScope::LISTS).await?.is_index_current()
            {
                return Ok(false);
            }
        }

        Ok(true)
    }

    fn read(
        &self,
        mirror: &Mirror,
    ) -> impl Stream<Item = Result<(&SelectedEntries, CatalogSnapshot), Diagnostic>> + Unpin {
        stream::iter(&self.0)
            .map(move |(id, entries)| async move { Ok((entries, mirror.read(id).await?)) })
            .buffered(READ_AHEAD)
    }
}

impl SelectedEntries {
    fn omit_skipped(&self, catalog: &Catalog, omitted: &mut OmittedPackages) {
        for (id, status) in &self.skipped {
            let name = PackageName::for_entry(catalog, id);
            let is_listed = catalog.is_listed(id);

            if catalog.is_deleted(id) {
                omitted.omit(name, OmissionReason::Deleted);
            } else if !is_listed && !self.taken.contains_key(id) {
                omitted.omit_for_status(name, status);
            }
        }
    }

    fn fail_unlisted(&self, catalog: &Catalog, omitted: &mut OmittedPackages) {
        for (id, platform) in self.unlisted(catalog) {
            let name =
                PackageName { platform: platform.cloned(), ..PackageName::for_entry(catalog, id) };
            let error = ErrorKind::NotFound
                .error(format!("the mirror still lacks {name}"))
                .hint("another process may have changed the mirror; run the command again");
            omitted.fail(name, error);
        }
    }

    /// The selected packages that clients of `catalog` do not get.
    fn unlisted(&self, catalog: &Catalog) -> impl Iterator<Item = (&EntryId, Option<&Platform>)> {
        let packages = self.taken.iter().flat_map(|(id, platforms)| {
            platforms.iter().map(move |platform| (id, platform.as_ref()))
        });

        packages.filter(move |(id, platform)| !is_listed(catalog, id, *platform))
    }
}

fn is_listed(catalog: &Catalog, id: &EntryId, platform: Option<&Platform>) -> bool {
    let is_wanted = |file: &PackageFile| file.platform.as_ref() == platform;
    catalog.is_listed(id) && catalog.files_of(id).iter().any(is_wanted)
}

/// Builds a catalog entry without packages, which records why `release` is denied or held back.
/// `None` for a tag, which has no entry of its own.
pub(crate) fn skipped_entry(release: &BlockedRelease) -> Option<(CatalogId, Entry)> {
    let (id, contents) = match release.name.clone() {
        Release::Provider(addr, version) => {
            (CatalogId::Provider(addr), EntryContents::Provider(ProviderRelease::new(version)))
        }
        Release::Module(addr, version) => {
            (CatalogId::Module(addr), EntryContents::Module(ModuleRelease::new(version)))
        }
        Release::Archive(_) | Release::Git(_) => return None,
    };

    let status = match &release.reason {
        BlockReason::Denied { reason, .. } => Status::Denied { reason: reason.clone() },
        BlockReason::Deleted => Status::Denied { reason: None },
        BlockReason::TooNew { .. } | BlockReason::AfterCutoff { .. } | BlockReason::Undated => {
            Status::HeldBack { until: release.until() }
        }
    };

    Some((id, Entry::with_status(contents, status)))
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn selected_version_fails_unless_it_is_listed_with_its_package() {
        let package = json!({ "sha256": "0".repeat(64), "size": 1 });
        let id = EntryId::Module("1.0.0".parse().unwrap());
        let selected =
            SelectedEntries { taken: [(id, [None].into())].into(), ..SelectedEntries::default() };

        for (version, status, package, errors) in [
            ("1.0.0", "listed", Some(&package), 0),
            ("1.0.0", "listed", None, 1),
            ("1.0.0", "denied", Some(&package), 1),
            ("2.0.0", "listed", Some(&package), 1),
        ] {
            let contents = json!({ "module": { "version": version, "package": package } });
            let entry = json!({ "status": { "kind": status }, "contents": contents });
            let mut catalog = Catalog::new("modules/example.com/acme/vpc/aws".parse().unwrap());
            crate::testing::insert(&mut catalog, &from_value(entry.clone()).unwrap());

            let mut omitted = OmittedPackages::default();
            selected.fail_unlisted(&catalog, &mut omitted);
            assert_eq!(omitted.errors().count(), errors, "{entry}");
        }
    }
}
