//! `prune`: removes the entries that nothing needs, of every kind.
//!
//! An entry first becomes [`Status::Pruned`], which hides it from clients. Its files are deleted after
//! a grace period. Until then, a run of `mirror` that needs it lists it again without a download.

use std::collections::BTreeSet;

use futures_util::TryStreamExt;
use jiff::tz::Offset;
use jiff::{SignedDuration, Timestamp};

use crate::diagnostic::{Diagnostic, ExitCode};
use crate::mirror::index::entry_files;
use crate::mirror::list::{Listing, no_catalogs};
use crate::mirror::policy::is_old_enough;
use crate::mirror::{Catalog, CatalogId, Entry, EntryId, Mirror, Snapshot, Status};
use crate::provider::{ProviderRequirement, VersionChoice};
use crate::report::{Action, WriteMode};
use crate::settings::ReleaseRules;
use crate::version::{Prereleases, Version};

/// What to keep in a mirror.
#[derive(Debug)]
pub(crate) struct PruneRequest<'a> {
    /// The versions in the mirror that these select are needed.
    pub providers: Vec<ProviderRequirement>,
    /// The modules, repositories and archives that are needed.
    pub modules: BTreeSet<(CatalogId, EntryId)>,
    /// A requirement does not select a version that these deny.
    pub rules: &'a ReleaseRules,
    /// How long an entry is needed after a run of `mirror` has requested it.
    pub requested_within: SignedDuration,
    /// How long the files of a pruned entry are kept.
    pub grace: SignedDuration,
    pub now: Timestamp,
    pub mode: WriteMode,
    /// Whether the mirror may become empty.
    pub may_empty: bool,
}

/// What `prune` did, or would do.
#[derive(Debug, Default)]
pub(crate) struct PruneOutcome {
    /// The entries that clients lose, and those pruned earlier whose files are deleted.
    pub listing: Listing,
    /// Whether no listed entry remains.
    pub empties_mirror: bool,
}

/// What happens to an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Keep,
    Hide,
    /// Its files are deleted, then the entry.
    Delete,
}

/// Prunes a mirror. Changes nothing if that would empty it by accident.
pub(crate) async fn prune(
    mirror: &Mirror,
    request: &PruneRequest<'_>,
) -> Result<PruneOutcome, Diagnostic> {
    let (outcome, affected) = observe(mirror, request).await?;
    if request.mode == WriteMode::DryRun {
        return Ok(outcome);
    }
    if outcome.empties_mirror && !request.may_empty {
        let location = mirror.backend().location();
        return Err(ExitCode::Local
            .error(format!("nothing in `{location}` is needed, so it would become empty"))
            .hint("pass `--apply --all` if that is what you want"));
    }

    if let Err(error) = prune_catalogs(mirror, &affected, request).await {
        if !mirror.is_disk_full().await {
            return Err(error);
        }
        prune_full_disk(mirror, &affected, request).await?;
    }
    Ok(outcome)
}

async fn prune_catalogs(
    mirror: &Mirror,
    ids: &[CatalogId],
    request: &PruneRequest<'_>,
) -> Result<(), Diagnostic> {
    for id in ids {
        prune_catalog(mirror, id, request).await?;
    }
    Ok(())
}

/// Writing a catalog needs space, so this starts with the files that the run would delete last. If
/// it is interrupted, entries that nothing needs lack their files until the next run (promise 10).
async fn prune_full_disk(
    mirror: &Mirror,
    ids: &[CatalogId],
    request: &PruneRequest<'_>,
) -> Result<(), Diagnostic> {
    for id in ids {
        let catalog = mirror.read(id).await?.catalog;
        let mut entries = request.entries_to(Step::Delete, &catalog);
        if request.grace.is_zero() {
            entries.extend(request.entries_to(Step::Hide, &catalog));
        }

        let mut paths = Vec::new();
        for entry in &entries {
            paths.extend(entry_files(&catalog, entry).into_iter().map(|file| file.path));
            paths.extend(
                entry.files(id).into_iter().flat_map(|file| [file.other_path(), file.path]),
            );
        }
        mirror.backend().delete(id, &paths).await?;
    }

    match prune_catalogs(mirror, ids, request).await {
        Err(error) if !request.grace.is_zero() => Err(error.hint_first(
            "pruned files are kept for a grace period; to delete them now, pass `--grace 0d`",
        )),
        result => result,
    }
}

/// The outcome, and the catalogs that it changes or that an interrupted run may have left unpublished.
async fn observe(
    mirror: &Mirror,
    request: &PruneRequest<'_>,
) -> Result<(PruneOutcome, Vec<CatalogId>), Diagnostic> {
    let action = match request.mode {
        WriteMode::Write => Action::Removed,
        WriteMode::DryRun => Action::WouldRemove,
    };
    let (mut listing, mut affected) = (Listing::default(), Vec::new());
    let (mut is_mirror, mut is_any_left) = (false, false);
    let mut catalogs = mirror.read_all().await?;
    while let Some(Snapshot { catalog, .. }) = catalogs.try_next().await? {
        is_mirror = true;
        for (entry, step) in request.steps(&catalog) {
            if step == Step::Keep {
                is_any_left |= entry.status.is_listed();
            } else if !is_old_enough(entry, request.now) {
                listing.add(&catalog, entry, action);
            }
        }
        affected.push(catalog.id.clone());
    }
    if !is_mirror {
        return Err(no_catalogs(mirror));
    }
    let empties_mirror = !is_any_left && listing.entries.iter().any(|it| it.status.is_listed());
    Ok((PruneOutcome { listing, empties_mirror }, affected))
}

/// Decides again on the latest catalog. Files are deleted before their entries, so an interrupted run
/// leaves no file that the catalog does not explain (promise 10). [`Mirror::update`] never lists the
/// deleted ones again.
async fn prune_catalog(
    mirror: &Mirror,
    id: &CatalogId,
    request: &PruneRequest<'_>,
) -> Result<(), Diagnostic> {
    let mut snapshot = mirror.read(id).await?;
    let hide = |catalog: &mut Catalog| {
        for entry in request.entries_to(Step::Hide, catalog) {
            catalog.insert(Entry { status: Status::Pruned { at: request.now }, ..entry });
        }
        Ok(())
    };
    mirror.update(&mut snapshot, hide).await?;
    let expired = request.entries_to(Step::Delete, &snapshot.catalog);
    if expired.is_empty() {
        return Ok(());
    }
    let files = expired.iter().flat_map(|entry| entry.files(id));
    mirror.backend().delete(id, &files.map(|file| file.path).collect::<Vec<_>>()).await?;
    let remove = |catalog: &mut Catalog| {
        for entry in &expired {
            if catalog.get(&entry.id()) == Some(entry) {
                catalog.remove(&entry.id());
            }
        }
        Ok(())
    };
    mirror.update(&mut snapshot, remove).await
}

impl PruneRequest<'_> {
    fn entries_to(&self, step: Step, catalog: &Catalog) -> Vec<Entry> {
        self.steps(catalog).filter(|(_, it)| *it == step).map(|(it, _)| it.clone()).collect()
    }

    fn steps<'c>(&self, catalog: &'c Catalog) -> impl Iterator<Item = (&'c Entry, Step)> {
        let selected = self.selected_versions(catalog);
        catalog.entries().map(move |entry| {
            let key = (catalog.id.clone(), entry.id());
            (entry, self.step(entry, selected.contains(&key.1) || self.modules.contains(&key)))
        })
    }

    fn step(&self, entry: &Entry, is_required: bool) -> Step {
        match entry.status {
            Status::Listed if !is_required && !self.is_recently_requested(entry) => Step::Hide,
            Status::Pruned { at } if !is_required && self.now.duration_since(at) >= self.grace => {
                Step::Delete
            }
            Status::HeldBack { .. } if is_old_enough(entry, self.now) => Step::Delete,
            Status::Listed
            | Status::Pruned { .. }
            | Status::HeldBack { .. }
            | Status::Denied { .. } => Step::Keep,
        }
    }

    /// Only the day of a request is stored, so it counts from the end of that day.
    fn is_recently_requested(&self, entry: &Entry) -> bool {
        let since = self.now.checked_sub(self.requested_within).unwrap_or(Timestamp::MIN);
        !self.requested_within.is_zero()
            && entry.requested >= Some(Offset::UTC.to_datetime(since).date())
    }

    /// The versions of a provider that the requirements select among those that clients see.
    fn selected_versions(&self, catalog: &Catalog) -> BTreeSet<EntryId> {
        let CatalogId::Provider(addr) = &catalog.id else { return BTreeSet::new() };
        let listed = catalog.entries().rev().filter(|entry| entry.status.is_listed());
        let listed = listed.filter_map(|entry| match entry.id() {
            EntryId::Provider(version) => Some(version),
            EntryId::Module(_) | EntryId::Source => None,
        });
        let newest_first: Vec<Version> =
            listed.filter(|it| self.rules.check_provider(addr, it).is_ok()).collect();
        let select = |requirement: &ProviderRequirement| match &requirement.choice {
            VersionChoice::Exactly(version) => vec![version.clone()],
            VersionChoice::Newest(latest) => {
                let mut quota = latest.quota();
                let matching =
                    requirement.constraints.matching(&newest_first, Prereleases::ExactOnly);
                matching.filter(|it| quota.try_take(*it)).cloned().collect()
            }
        };
        let requirements = self.providers.iter().filter(|it| it.addr == *addr);
        requirements.flat_map(select).map(EntryId::Provider).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mirror::Contents;
    use crate::mirror::catalog::ProviderRelease;

    #[test]
    fn entries_are_hidden_first_and_deleted_after_the_grace_period() {
        let day = |day: u8| format!("2026-03-{day:02}T12:00:00Z").parse::<Timestamp>().unwrap();
        let request = PruneRequest {
            providers: Vec::new(),
            modules: BTreeSet::new(),
            rules: &ReleaseRules::none(),
            requested_within: SignedDuration::from_hours(10 * 24),
            grace: SignedDuration::from_hours(5 * 24),
            now: day(20),
            mode: WriteMode::DryRun,
            may_empty: false,
        };
        for (status, requested, is_required, expected) in [
            (Status::Listed, Some(10), false, Step::Keep),
            (Status::Listed, Some(9), false, Step::Hide),
            (Status::Listed, None, false, Step::Hide),
            (Status::Listed, Some(1), true, Step::Keep),
            (Status::Pruned { at: day(16) }, None, false, Step::Keep),
            (Status::Pruned { at: day(15) }, None, false, Step::Delete),
            (Status::Pruned { at: day(1) }, None, true, Step::Keep),
            (Status::Denied { reason: None }, None, false, Step::Keep),
            (Status::HeldBack { until: Some(day(21)) }, None, false, Step::Keep),
            (Status::HeldBack { until: Some(day(19)) }, None, false, Step::Delete),
        ] {
            let contents = Contents::Provider(ProviderRelease::new(Version::new(1, 0, 0)));
            let requested = requested.map(|it| jiff::civil::date(2026, 3, it));
            let entry = Entry { status, requested, ..Entry::new(contents) };
            assert_eq!(request.step(&entry, is_required), expected, "{entry:?}");
        }
    }
}
