//! `upgrade`: applies the plan of `candidates` to the configuration and the lock files.
//!
//! `locks` computes the new lock files, which downloads and hashes the providers. Only then does
//! `write` change a file. `summary` collects the changes and the errors for the `report`,
//! `releases` the versions before and after, `impact` the calls that may break, and `changelog` what their publishers say.

mod changelog;
mod impact;
mod locks;
mod releases;
mod report;
mod summary;
mod write;

use std::collections::BTreeMap;
use std::path::PathBuf;

use futures_util::FutureExt;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::boxed;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::provider::ProviderDownloader;
use provender_packages::report::WriteMode;
use provender_project::{
    LockOptions, ModuleReadMode, SearchMode, SelectedRoots, UnlockedUnits, find_impacts,
};

use crate::apply::changelog::read_changelogs;
use crate::apply::impact::{edited_calls, moved_calls};
use crate::apply::locks::{NewLocks, prepare_locks};
use crate::apply::summary::{
    downgrade_hint, report_locks, sharing_roots, summarize_roots, version_changes,
};
use crate::apply::write::{WriteOutcome, write_upgrade};
use crate::candidates::{
    DeniedRun, EditedFile, OriginReleases, PromotionSource, UpgradePlan, UpgradePlanner,
    UpgradeRequest, UpgradeTargets, warn_about_unknown_constraints, widen_run,
};

pub use changelog::{Changelog, ChangelogEntry};
pub use report::UpgradeReport;

/// The input of `upgrade`.
#[derive(Debug)]
pub struct UpgradeOptions {
    pub targets: UpgradeTargets,
    /// The root modules or the stages whose locked versions are the targets, relative to `--chdir`.
    pub from: Vec<PathBuf>,
    pub lock: LockOptions,
    /// Whether to look up the release dates, signers and changelogs of the new versions.
    pub needs_details: bool,
}

/// Upgrades the run's root modules, and locks them.
///
/// Fails if the search for root modules fails, the settings are invalid, no root module has a
/// dependency that the user names, or a configuration file cannot be written. Nothing has then
/// changed. Other failures are in the report.
#[boxed(?Send)]
pub async fn upgrade(
    context: &RunContext<'_>,
    options: UpgradeOptions,
) -> Result<UpgradeReport, Diagnostic> {
    context.note_configured_mirror();

    let mode = SearchMode::strict_if(options.lock.is_check);
    let mut found = SelectedRoots::find(context, mode, FetchRules::RESOLVE).await?;
    let mut targets = options.targets;
    let denied = if targets.mode.replaces_denied {
        Box::pin(widen_run(context, &mut found, &mut targets)).await?
    } else {
        DeniedRun::default()
    };

    let roots = found.with_sources(context, UnlockedUnits::Skipped).await;
    let source = match options.from.as_slice() {
        [] => None,
        dirs => Some(PromotionSource::read(context, dirs, &roots).await?),
    };
    let request = UpgradeRequest {
        roots: &roots,
        targets,
        source: source.as_ref(),
        options: options.lock,
        context,
    };

    let reporter = context.reporter();
    let cache = context.writable_cache();
    let downloader = found.downloader(&*reporter, cache.as_ref());

    let writes = request.options.write_mode == WriteMode::Write;
    let markers = writes.then(|| found.mark_assumed_roots(context));
    let mut result =
        Box::pin(upgrade_roots(&downloader, &request, &denied, options.needs_details)).await;
    if writes && let Ok(report) = &mut result {
        report.roots.update_copies(context, &roots).await;
    }

    let is_partial = result.as_ref().is_ok_and(|report| report.roots.error_kind().is_some());
    if !is_partial && let Some(markers) = markers {
        markers.remove();
    }

    let mut report = result?;
    warn_about_unknown_constraints(&report.candidates);
    if options.needs_details {
        report.changes.look_up_details(&roots, context.settings.jobs).await;
    }
    Ok(report)
}

/// Plans and writes the upgrade, and then reports on it.
async fn upgrade_roots(
    downloader: &ProviderDownloader<'_>,
    request: &UpgradeRequest<'_>,
    denied: &DeniedRun,
    needs_details: bool,
) -> Result<UpgradeReport, Diagnostic> {
    let mut planner = UpgradePlanner::new(downloader, request, ModuleReadMode::Packages).await?;
    let (locks, files) = plan_and_write(&mut planner, downloader, request).await?;

    planner.preview_majors();
    let downgrade = Box::pin(downgrade_hint(&planner, downloader, request)).await;

    planner.warn_about_excluded_roots(&files);
    report_locks(&locks, request.options.write_mode, downloader);

    let plans = &planner.roots;
    let moved: Vec<_> = (locks.iter())
        .flat_map(|(index, lock)| moved_calls(&plans[*index], &lock.state.resolved))
        .collect();
    let edited = (locks.iter())
        .flat_map(|(index, lock)| edited_calls(&plans[*index], &lock.state.resolved, &moved))
        .collect();

    Ok(UpgradeReport {
        files,
        dir: request.context.dir.clone(),
        changes: version_changes(plans, &locks),
        impacts: find_impacts(request.context, &moved, edited),
        changelogs: if needs_details { read_changelogs(&moved) } else { BTreeMap::new() },
        constraint_changes: plans.iter().flat_map(UpgradePlan::constraint_changes).collect(),
        candidates: plans.iter().flat_map(UpgradePlan::candidates).collect(),
        kept: request.source.map(|source| source.kept_versions(plans)).unwrap_or_default(),
        sharing_roots: sharing_roots(plans, request.roots.len() - denied.added_roots),
        roots: summarize_roots(request, plans, locks, denied, downgrade.as_ref()),
        write_mode: request.options.write_mode,
        is_check: request.options.is_check,
    })
}

/// Plans until a plan can be locked and written. A dry run stops short of writing.
///
/// The steps after the plan are too costly for each of the planner's rounds. If one of them fails, it
/// rejects a release or gives up a root module, and the next plan does without that.
async fn plan_and_write<'r>(
    planner: &mut UpgradePlanner<'r>,
    downloader: &ProviderDownloader<'r>,
    request: &UpgradeRequest<'_>,
) -> Result<(NewLocks<'r>, Vec<EditedFile>), Diagnostic> {
    let mut origins = OriginReleases::default();
    loop {
        planner.plan().await;

        if Box::pin(origins.reject_needless_downgrades(request.context, planner)).await {
            continue;
        }

        let locks = prepare_locks(planner, downloader, &request.options).boxed_local().await;
        let Some(locks) = locks else { continue };

        let files = planner.edited_files();
        if request.options.write_mode == WriteMode::DryRun {
            return Ok((locks, files));
        }

        match write_upgrade(&files, &locks.values().collect::<Vec<_>>()).await? {
            WriteOutcome::Written => return Ok((locks, files)),
            WriteOutcome::RolledBack => fail_unwritable_roots(planner, locks),
        }
    }
}

fn fail_unwritable_roots(planner: &mut UpgradePlanner<'_>, locks: NewLocks<'_>) {
    for (index, lock) in locks {
        if lock.state.has_errors() {
            planner.fail_root(index, lock.into_summary().errors().cloned().collect());
        }
    }
}
