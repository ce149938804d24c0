//! `mirror prune`: removes the entries that nothing needs, of every kind.
//!
//! An entry first becomes [`Status::Pruned`](crate::Status::Pruned), which hides it from clients. Its files are deleted
//! after a grace period. Until then, a run of `mirror` that needs it lists it again without a
//! download.

mod needed;
mod retention;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use jiff::{SignedDuration, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::task::boxed;
use provender_packages::context::{MirrorAccess, RunContext};
use provender_packages::report::{Action, WriteMode, pluralize};
use provender_settings::{PROJECT_FILE_NAME, Requester};

use crate::catalog::Removal;
use crate::index::entry_files;
use crate::list::{ListedEntry, Listing};
use crate::prune::needed::{PackagesToKeep, has_remote, is_module};
use crate::prune::retention::{PruneAction, Retention};
use crate::store::adopt::PreviewScope;
use crate::{
    Catalog, CatalogId, CatalogSnapshot, EntryId, IndexScope, Mirror, MirrorTargets, UpdateMode,
    existing_mirror,
};

const DEFAULT_UNUSED_FOR: Duration = Duration::from_hours(90 * 24);

/// Which mirror `mirror prune` cleans up, and what it must keep.
pub struct PruneRequest<'a> {
    /// The location of the mirror; `None` to use the configured mirror.
    pub mirror: Option<&'a str>,
    /// The targets whose packages are kept, in addition to the packages that the project file
    /// needs.
    pub keep: MirrorTargets<'a>,
    /// How long an entry stays after it was last mirrored or served. `None` means 90 days,
    /// requires targets, and keeps the entries of the requesters that are not among them.
    pub unused_for: Option<Duration>,
    /// How long the files of a pruned entry stay.
    pub grace: Duration,
    /// Whether the mirror may become empty.
    pub allow_empty: bool,
    /// Whether to remove unused versions that another program has added.
    pub include_adopted: bool,
    pub mode: UpdateMode,
    pub confirmation: Confirmation<'a, ListedEntry>,
}

/// How the user agrees to a list of items, such as entries to remove or keys to trust. A preview needs
/// no confirmation.
pub enum Confirmation<'a, T> {
    Given,
    /// Shows these items to the user, and asks.
    Ask(&'a dyn Fn(&[T]) -> BoxFuture<'static, bool>),
    /// There is no terminal, so a command that needs the confirmation fails.
    Unavailable,
}

/// What `mirror prune` did, or would do.
#[derive(Debug, Default, Serialize, JsonSchema)]
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
pub struct PruneReport {
    pub dry_run: bool,
    /// The entries that clients lose, and those pruned earlier whose files are deleted. Each has
    /// its status from before the run.
    #[serde(flatten)]
    pub listing: Listing,
    /// Whether no listed entry remains. `entries` has the unused versions, with their status before
    /// the run.
    pub(crate) empties_mirror: bool,
    /// How many unused versions stay only because they are adopted.
    #[serde(skip)]
    pub kept_adopted: usize,
    /// The unused versions that stay, by the unread root module or file that has asked for them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub kept_for: BTreeMap<String, Vec<String>>,
    /// Whether the mirror knows no git remote of one of these requesters.
    #[serde(skip)]
    pub lacks_remote: bool,
    /// The unused versions that stay because their origin has withdrawn or changed them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub kept_withdrawn: Vec<String>,
    /// Whether clients lose an entry whose files stay for the grace period.
    #[serde(skip)]
    pub keeps_files: bool,
    /// Whether the previewed command would fail for lack of `--allow-empty`.
    #[serde(skip)]
    pub needs_allow_empty: bool,
    /// Whether the confirmation prompt has already shown the entries.
    #[serde(skip)]
    pub was_shown: bool,
    /// The error with which `--check` fails if there are versions to prune.
    #[serde(skip)]
    pub difference: Option<Diagnostic>,
}

#[derive(Default)]
struct PrunePlan {
    report: PruneReport,
    /// The entries that change.
    entries: BTreeSet<(CatalogId, EntryId)>,
    /// All catalogs, because an interrupted run may have left any of them with outdated index
    /// files.
    catalogs: Vec<CatalogId>,
}

/// Unlists the entries that nothing needs, and deletes the files of those whose grace period is
/// over.
///
/// Fails if the mirror cannot be opened, read or updated. Also fails, and changes nothing, if
/// nothing says what to keep, a requirement is unknown, the user does not confirm, or the mirror
/// would become empty without `allow_empty`.
#[boxed(?Send)]
pub async fn prune(
    context: &RunContext<'_>,
    request: &PruneRequest<'_>,
) -> Result<PruneReport, Diagnostic> {
    let is_applied = request.mode == UpdateMode::Apply;
    let access = if is_applied { MirrorAccess::Write } else { MirrorAccess::Read };
    let location = context.required_mirror(request.mirror, access, "--mirror")?;

    // Fail even if there is nothing to remove, so that a scheduled job fails on its first day.
    if is_applied && matches!(request.confirmation, Confirmation::Unavailable) {
        return Err(ErrorKind::Usage
            .error("`--yes` is required without a terminal")
            .hint("pass `--dry-run` to see what would be removed, or `--yes` to remove it"));
    }

    let mirror = existing_mirror(context, &location).await?;
    let needed = Box::pin(PackagesToKeep::find(context, &location, &mirror, request.keep)).await?;
    if !needed.has_targets && request.unused_for.is_none() {
        return Err(no_targets_error());
    }

    let unused_for = request.unused_for.unwrap_or(DEFAULT_UNUSED_FOR);
    let mut retention = Retention {
        needed,
        unused_for: unused_for.try_into().unwrap_or(SignedDuration::MAX),
        grace: request.grace.try_into().unwrap_or(SignedDuration::MAX),
        includes_adopted: request.include_adopted,
        needs_evidence: request.unused_for.is_none(),
        held_modules: BTreeSet::new(),
        now: Timestamp::now(),
        confirmed: None,
    };
    retention.held_modules = held_modules(&mirror, &retention).await?;

    if is_applied {
        apply(context, &mirror, retention, request).await
    } else {
        preview(&mirror, &retention, request).await
    }
}

/// The module versions that stay for requesters which the run has not read. Their providers stay, too.
async fn held_modules(
    mirror: &Mirror,
    retention: &Retention,
) -> Result<BTreeSet<String>, Diagnostic> {
    let mut held = BTreeSet::new();
    if !retention.needs_evidence {
        return Ok(held);
    }

    let mut ids = mirror.backend().catalog_ids().await?;
    ids.retain(|id| matches!(id, CatalogId::Module(_)));
    for id in ids {
        // The plan reports a catalog that cannot be read.
        let Ok(CatalogSnapshot { catalog, .. }) = mirror.read(&id).await else { continue };

        let kept = retention.entries_to(PruneAction::KeepForOthers, &catalog);
        held.extend(kept.iter().map(|entry| catalog.entry_name(entry)));
    }

    Ok(held)
}

fn no_targets_error() -> Diagnostic {
    ErrorKind::Usage
        .error("`mirror prune` needs to know what to keep")
        .hint(format!(
            "pass `--recursive`, `--root DIR` or `--lock FILE`, or list packages in `{PROJECT_FILE_NAME}`"
        ))
        .hint("to keep only what was recently mirrored or served, pass `--unused-for 90d`")
}

async fn preview(
    mirror: &Mirror,
    retention: &Retention,
    request: &PruneRequest<'_>,
) -> Result<PruneReport, Diagnostic> {
    let report = plan(mirror, retention, Action::WouldRemove).await?.report;
    let needs_allow_empty = report.empties_mirror && !request.allow_empty;

    let count = report.listing.entries.len();
    let difference = if request.mode == UpdateMode::Check && count > 0 {
        let options = if needs_allow_empty { "--yes --allow-empty" } else { "--yes" };
        let error = ErrorKind::Difference
            .error(format!("the mirror has {}", pluralize(count, "unused version")))
            .hint(format!("to prune it, pass `{options}` instead of `--check`"));
        Some(error)
    } else {
        None
    };

    Ok(PruneReport { dry_run: true, needs_allow_empty, difference, ..report })
}

async fn apply(
    context: &RunContext<'_>,
    mirror: &Mirror,
    mut retention: Retention,
    request: &PruneRequest<'_>,
) -> Result<PruneReport, Diagnostic> {
    let PrunePlan { mut report, entries, catalogs } =
        plan(mirror, &retention, Action::Removed).await?;

    if report.empties_mirror && !request.allow_empty {
        let location = mirror.backend().location();
        return Err(ErrorKind::Local
            .error(format!("nothing in `{location}` is needed, so it would become empty"))
            .hint("pass `--allow-empty` if that is what you want"));
    }

    if let Confirmation::Ask(confirm) = request.confirmation {
        report.was_shown = !report.listing.entries.is_empty();
        if report.was_shown && !confirm(&report.listing.entries).await {
            return Err(ErrorKind::Local.error("cancelled; nothing was removed"));
        }
        retention.confirmed = Some(entries);
    }

    // Adopt in advance only to show progress. Failures can be ignored, because each catalog update
    // adopts again and reports them.
    Box::pin(mirror.adopt_all(context, WriteMode::Write)).await;

    if let Err(error) = prune_catalogs(mirror, &catalogs, &retention).await {
        if !mirror.backend().is_full().await {
            return Err(error);
        }
        prune_full_disk(mirror, &catalogs, &retention).await?;
    }

    Box::pin(mirror.finish_writing()).await?;
    Ok(report)
}

/// Reads all catalogs. The packages that clients lose are reported with `action`.
async fn plan(
    mirror: &Mirror,
    retention: &Retention,
    action: Action,
) -> Result<PrunePlan, Diagnostic> {
    let mut plan = PrunePlan::default();
    let mut is_any_left = false;

    let mut catalogs = mirror.preview_all(PreviewScope::Indexed).await?;
    while let Some(catalog) = catalogs.next().await {
        let catalog = match catalog {
            Ok(catalog) => catalog,
            // A damaged catalog costs only its own package. The run fails after pruning the others.
            Err(error) if error.kind() == ErrorKind::Verification => {
                plan.report.listing.summary.failures.push(error);
                is_any_left = true;
                continue;
            }
            Err(error) => return Err(error),
        };

        for (entry, step) in retention.steps(&catalog) {
            match step {
                PruneAction::KeepAdopted => plan.report.kept_adopted += 1,
                PruneAction::KeepWithdrawn => {
                    plan.report.kept_withdrawn.push(catalog.entry_name(entry));
                }
                PruneAction::KeepForOthers => {
                    for name in retention.unread_requesters(&catalog.id, entry) {
                        let kept = plan.report.kept_for.entry(Requester::label(name)).or_default();
                        kept.push(catalog.entry_name(entry));
                        plan.report.lacks_remote |= !has_remote(name) && !is_module(name);
                    }
                }
                PruneAction::Keep | PruneAction::Hide | PruneAction::Delete => {}
            }
            if !matches!(step, PruneAction::Hide | PruneAction::Delete) {
                is_any_left |= entry.status().is_listed();
                continue;
            }

            catalog.check_understood()?;
            plan.entries.insert((catalog.id.clone(), entry.id()));
            if !entry.status().is_old_enough(retention.now) {
                plan.report.listing.add(&catalog, entry, action);
            }
        }
        plan.catalogs.push(catalog.id.clone());
    }

    let hides_any = plan.report.listing.entries.iter().any(|entry| entry.status.is_listed());
    if hides_any {
        tracing::warn!(
            "clients of a directory, a bucket or a web server leave no record, nor do clients with a cache; they may still use these versions"
        );
    }

    plan.report.keeps_files = hides_any && !retention.grace.is_zero();
    plan.report.empties_mirror = hides_any && !is_any_left;
    Ok(plan)
}

async fn prune_catalogs(
    mirror: &Mirror,
    ids: &[CatalogId],
    retention: &Retention,
) -> Result<(), Diagnostic> {
    for id in ids {
        prune_catalog(mirror, id, retention).await?;
    }
    Ok(())
}

/// Prunes on a full disk or bucket. Writing a catalog needs space, so this deletes the files first. An
/// interruption loses no needed package: only unused entries lack their files until the next run
/// (promise 10).
async fn prune_full_disk(
    mirror: &Mirror,
    ids: &[CatalogId],
    retention: &Retention,
) -> Result<(), Diagnostic> {
    for id in ids {
        let catalog = mirror.read(id).await?.catalog;
        let mut entries = retention.entries_to(PruneAction::Delete, &catalog);
        if retention.grace.is_zero() {
            entries.extend(retention.entries_to(PruneAction::Hide, &catalog));
        }

        let mut paths = Vec::new();
        for entry in &entries {
            paths.extend(entry_files(&catalog, entry).into_iter().map(|file| file.path));
            let packages = entry.files(id).into_iter();
            paths.extend(packages.flat_map(|file| [file.other_path(), file.path]));
        }

        mirror.backend().delete(id, &paths).await?;
    }

    match prune_catalogs(mirror, ids, retention).await {
        Err(error) if !retention.grace.is_zero() => Err(error.hint_first(
            "pruned files are kept for a grace period; to delete them now, pass `--grace 0d`",
        )),
        result => result,
    }
}

/// Prunes one catalog, according to its latest state. Files are deleted before their entries, so an
/// interrupted run leaves no file that the catalog does not explain (promise 10).
/// [`Mirror::update`] never lists the deleted packages again.
async fn prune_catalog(
    mirror: &Mirror,
    id: &CatalogId,
    retention: &Retention,
) -> Result<(), Diagnostic> {
    let mut snapshot = mirror.read(id).await?;
    let hide = |catalog: &mut Catalog| {
        for entry in retention.entries_to(PruneAction::Hide, catalog) {
            catalog.prune(&entry.id(), retention.now);
        }
        for (id, names) in retention.ended_requests(catalog) {
            catalog.withdraw_requests(&id, &names);
        }
        Ok(())
    };
    mirror.update(&mut snapshot, hide).await?;

    if mirror.backend().owns_strays() {
        let plan = mirror.backend().plan(&snapshot.catalog, &IndexScope::LISTS).await?;
        mirror.backend().delete(id, &plan.strays).await?;
    }

    let expired = retention.entries_to(PruneAction::Delete, &snapshot.catalog);
    if expired.is_empty() {
        return Ok(());
    }

    snapshot.catalog.check_understood()?;
    let files = expired.iter().flat_map(|entry| entry.files(id));
    mirror.backend().delete(id, &files.map(|file| file.path).collect::<Vec<_>>()).await?;

    let remove = |catalog: &mut Catalog| {
        for entry in &expired {
            if catalog.get(&entry.id()) == Some(entry) {
                catalog.remove(&entry.id(), None, Removal::Deleted);
            }
        }
        Ok(())
    };
    mirror.update(&mut snapshot, remove).await?;

    // Another writer may have listed an entry again, just before its files were deleted.
    for entry in &expired {
        if snapshot.catalog.is_listed(&entry.id()) {
            mirror.remove_missing(&mut snapshot, &entry.id()).await?;
        }
    }

    Ok(())
}
