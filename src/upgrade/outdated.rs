//! `outdated`: the candidates of each dependency, without any change.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_foundation::task::boxed;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::report::format_names;
use provender_project::{
    ModuleReadMode, SearchMode, SelectedRoots, UnlockedUnits, reject_directories,
};

use crate::candidates::{
    UpgradeCandidates, UpgradePlan, UpgradePlanner, UpgradeRequest, UpgradeTarget, UpgradeTargets,
    warn_about_unknown_constraints,
};

/// The input of `outdated`.
#[derive(Debug)]
pub struct OutdatedOptions<'a> {
    /// The addresses to check, as the user wrote them. Everything is checked if this is empty.
    pub addresses: &'a [String],
    /// `--check`: a newer version within the constraints is an error.
    pub is_check: bool,
    /// `--all`: also shows dependencies that are up to date or not checked.
    pub shows_all: bool,
}

/// The candidates of all dependencies that the user asks for, whether outdated or not.
#[derive(Debug, Serialize, JsonSchema)]
pub struct OutdatedReport {
    /// Sorted by address, root module and key.
    #[serde(rename = "outdated")]
    pub rows: Vec<UpgradeCandidates>,
    /// How many module calls have a source that cannot be computed, and so have no row.
    unknown_sources: usize,
    /// The names of these calls, each with its root module if there are several.
    #[serde(skip)]
    pub unknown_calls: Vec<(String, Option<String>)>,
    /// Whether the text output includes dependencies that are up to date or not checked.
    #[serde(skip)]
    pub shows_all: bool,
    #[serde(skip)]
    pub failures: Vec<Diagnostic>,
}

/// Plans an upgrade of the run's root modules and returns its candidates.
///
/// Fails if the search for root modules fails, an address or the settings are invalid, or no root
/// module has a dependency that the user names.
#[boxed(?Send)]
pub async fn outdated(
    context: &RunContext<'_>,
    options: &OutdatedOptions<'_>,
) -> Result<OutdatedReport, Diagnostic> {
    reject_directories(context, options.addresses)?;
    context.note_configured_mirror();

    let mode = SearchMode::strict_if(options.is_check);
    let found = SelectedRoots::find(context, mode, FetchRules::RESOLVE).await?;
    let roots = found.with_sources(context, UnlockedUnits::Skipped).await;
    let named =
        options.addresses.iter().map(|address| (address.clone(), UpgradeTarget::Compatible));
    let targets = UpgradeTargets { names_denials: true, ..UpgradeTargets::new(named.collect()) };
    let request = UpgradeRequest::preview(context, &roots, targets);

    let reporter = context.reporter();
    let cache = context.writable_cache();
    let downloader = found.downloader(&*reporter, cache.as_ref());

    let files = ModuleReadMode::PackagesOrInstalled;
    let mut planner = Box::pin(UpgradePlanner::new(&downloader, &request, files)).await?;
    Box::pin(planner.plan()).await;
    planner.preview_majors();

    let report = OutdatedReport::new(&planner.roots, options);
    if options.is_check {
        warn_about_unknown_constraints(&report.rows);
    }
    Ok(report)
}

impl OutdatedReport {
    fn new(plans: &[UpgradePlan<'_>], options: &OutdatedOptions<'_>) -> Self {
        let mut rows: Vec<_> = plans.iter().flat_map(UpgradePlan::candidates).collect();
        rows.sort_by_cached_key(|row| (row.address.clone(), row.root.clone(), row.id.clone()));

        let mut failures: Vec<_> = plans.iter().flat_map(UpgradePlan::errors).collect();
        if options.is_check {
            failures.extend(check_error(&rows, options));
        }

        let mut unknown_calls = Vec::new();
        for plan in plans {
            let calls = plan.before.unknown_sources.iter();
            unknown_calls.extend(calls.map(|call| (call.clone(), plan.root.name.clone())));
        }

        Self {
            rows,
            unknown_sources: unknown_calls.len(),
            unknown_calls,
            shows_all: options.shows_all || !options.addresses.is_empty(),
            failures,
        }
    }
}

/// The error of `--check`, if any row fails it.
fn check_error(rows: &[UpgradeCandidates], options: &OutdatedOptions<'_>) -> Option<Diagnostic> {
    let behind: Vec<_> = rows.iter().filter(|row| row.is_behind).collect();
    if behind.is_empty() {
        return None;
    }

    let packages: BTreeSet<_> = behind.iter().map(|row| row.package.to_string()).collect();
    let packages = format_names(packages);
    let is_major = behind.iter().all(|row| !row.can_upgrade() && row.has_new_major());
    let version = if is_major { "a new major version" } else { "a newer version" };
    let error =
        ErrorKind::Difference.error(format!("the constraints allow {version} of {packages}"));

    let failed: BTreeSet<_> = behind.iter().filter_map(|row| row.root.as_ref()).collect();
    if behind.iter().any(|row| row.compatible < row.allowed) {
        let hint = hint!(
            "run ",
            Suggestion::lock_newest(),
            " to take all allowed versions, even new major ones"
        );
        return Some(error.hint(hint.or("add an upper bound")).about_roots(failed));
    }

    // `upgrade` also raises constraints, so it can change a root module that has passed the check.
    // With addresses, the rows do not show all of those changes.
    let mut changed =
        rows.iter().filter(|row| row.changes_version()).filter_map(|row| row.root.as_ref());
    let changes_others =
        !options.addresses.is_empty() || changed.any(|root| !failed.contains(root));

    let error = error.hint(hint!("run ", Suggestion::Upgrade(None), ", then commit the changes"));
    Some(if changes_others { error.about_roots(failed) } else { error })
}
