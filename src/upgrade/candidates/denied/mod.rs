//! What `upgrade --denied` needs besides a plan: the root modules that share its files, the steps to
//! other major versions, and the hint for a denied release that it cannot leave.
//!
//! `mirror` keeps it from going back because a mirror is behind.

mod mirror;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use provender_configuration::DiscoveredRootModule;
use provender_foundation::diagnostic::{Diagnostic, Hint, Suggestion, hint};
use provender_foundation::fs;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::provider::ProviderDownloader;
use provender_packages::report::SilentReporter;
use provender_project::{SelectedRoots, UnlockedUnits};

use crate::candidates::blocker::UpgradeBlocker;
use crate::candidates::choice::UpgradeChoice;
use crate::candidates::dependency::DependencyId;
use crate::candidates::planner::{UpgradePlan, UpgradePlanner, UpgradeRequest};
use crate::candidates::selection::UpgradeTargets;
use crate::candidates::target::UpgradeTarget;

pub(crate) use mirror::OriginReleases;

/// The result of a plan that is not written.
struct Trial {
    /// The denied dependencies that get no other release, with the directories of their root modules.
    stuck: BTreeSet<(PathBuf, DependencyId)>,
    /// The root modules outside of the run that use a file which the plan would edit.
    sharing: Vec<DiscoveredRootModule>,
    /// What keeps the `stuck` dependencies at their releases.
    obstacles: DenialHints,
}

/// The first hint for each root module that keeps a denied release, by its directory.
type DenialHints = BTreeMap<PathBuf, Hint>;

/// What `--denied` knows before its real plan.
#[derive(Default)]
pub(crate) struct DeniedRun {
    /// How many root modules have joined the end of the run, because they share a file.
    pub(crate) added_roots: usize,
    pub(crate) hints: DenialHints,
}

/// Adds to `found` the root modules that share a file which has to change, and repeats that for their
/// files. With `--major`, adds to `targets` the dependencies that need another major version.
pub(crate) async fn widen_run(
    context: &RunContext<'_>,
    found: &mut SelectedRoots,
    targets: &mut UpgradeTargets,
) -> Result<DeniedRun, Diagnostic> {
    let cache = context.writable_cache();
    let mut added_roots = 0;

    loop {
        let roots = found.with_sources(context, UnlockedUnits::Skipped).await;
        let downloader = found.downloader(&SilentReporter, cache.as_ref());
        let mut request = UpgradeRequest::preview(context, &roots, targets.clone());

        let Trial { sharing, obstacles, .. } =
            plan_with_fewest_majors(&downloader, &mut request).await?;
        if sharing.is_empty() {
            let hints = suggest_options(&downloader, &request, obstacles).await;
            *targets = request.targets;
            return Ok(DeniedRun { added_roots, hints });
        }

        added_roots += sharing.len();
        found.extend(context, sharing, FetchRules::RESOLVE)?;
    }
}

/// Plans `request`. With `--major`, lets only those dependencies leave their major version that a
/// plan without it has left stuck.
async fn plan_with_fewest_majors(
    downloader: &ProviderDownloader<'_>,
    request: &mut UpgradeRequest<'_>,
) -> Result<Trial, Diagnostic> {
    loop {
        let trial =
            Trial::new(&UpgradePlanner::try_out(downloader, request).await?, request.context);

        let targets = &mut request.targets;
        let takes_majors = targets.default == UpgradeTarget::Newest && trial.sharing.is_empty();
        if !takes_majors || trial.stuck.is_subset(&targets.major_steps) {
            return Ok(trial);
        }
        targets.major_steps.extend(trial.stuck);
    }
}

impl Trial {
    fn new(planner: &UpgradePlanner<'_>, context: &RunContext<'_>) -> Self {
        let stuck = planner.roots.iter().flat_map(|plan| {
            stuck_choices(plan)
                .map(|choice| (plan.root.module.dir.clone(), choice.dependency.id.clone()))
        });

        let files = planner.wanted_edits().into_iter().map(|span| span.file).collect();
        let start = fs::canonicalize(&context.dir).unwrap_or_else(|_| context.dir.clone());
        let sharing =
            planner.protected.blocking_roots(&files).into_iter().map(|root| DiscoveredRootModule {
                name: fs::to_slash_string(&fs::relative_path(&start, &root.module.dir)),
                dir: root.module.dir.clone(),
                tool: root.module.tool_choice(),
                is_assumed: false,
            });

        // A choice that is given up has an error of its own.
        let obstacles = planner.roots.iter().filter_map(|plan| {
            let choice = stuck_choices(plan).find(|choice| !choice.is_given_up())?;
            Some((plan.root.module.dir.clone(), obstacles_hint(choice)))
        });
        Self { stuck: stuck.collect(), sharing: sharing.collect(), obstacles: obstacles.collect() }
    }
}

/// The denied dependencies of `plan` that get no other release.
fn stuck_choices<'p>(plan: &'p UpgradePlan<'_>) -> impl Iterator<Item = &'p UpgradeChoice> {
    plan.choices.values().filter(|choice| {
        choice.dependency.denied_release().is_some()
            && choice.dependency.is_selected()
            && choice.misses_target()
    })
}

/// Replaces each of the `hints` by the options that would help in its root module, if any.
async fn suggest_options(
    downloader: &ProviderDownloader<'_>,
    request: &UpgradeRequest<'_>,
    mut hints: DenialHints,
) -> DenialHints {
    let mut open: Vec<_> = hints.keys().cloned().collect();

    let has_major = request.targets.default == UpgradeTarget::Newest;
    let has_downgrade = request.targets.mode.allows_downgrade;
    for (crosses_major, allows_downgrade, effect) in [
        (has_major, true, "lower the packages that are in the way"),
        (true, has_downgrade, "take another major version"),
        (true, true, "take another major version, and lower other packages"),
    ] {
        if open.is_empty() || [crosses_major, allows_downgrade] == [has_major, has_downgrade] {
            continue;
        }

        let mut request = request.clone();
        request.targets.mode.allows_downgrade = allows_downgrade;
        if crosses_major {
            request.targets.default = UpgradeTarget::Newest;
        }
        let Ok(trial) = plan_with_fewest_majors(downloader, &mut request).await else { continue };

        // A root module that shares a file joins only the real run, so it is no obstacle.
        let is_solved = |dir: &mut PathBuf| {
            !trial.sharing.is_empty() || trial.stuck.iter().all(|(stuck, _)| stuck != dir)
        };
        for dir in open.extract_if(.., is_solved) {
            let command = Suggestion::UpgradeDenied { crosses_major, allows_downgrade };
            hints.insert(dir, hint!("run ", command, " to {effect}"));
        }
    }
    hints
}

/// Says what keeps `choice` from leaving its denied release.
fn obstacles_hint(choice: &UpgradeChoice) -> Hint {
    let package = &choice.dependency.package;
    if let Some(reason) = choice.dependency.unchecked {
        return hint!("name another tag of `{package}` in its source; `upgrade` cannot: {reason}");
    }

    let obstacles: Vec<_> = choice.obstacles().iter().map(UpgradeBlocker::describe).collect();
    match choice.dependency.releases_in_target().next() {
        Some(best) if !obstacles.is_empty() => {
            let obstacles = obstacles.join("; ");
            hint!(
                "no other release of `{package}` can replace it; {best} is held back: {obstacles}"
            )
        }
        Some(_) | None => hint!("no other release of `{package}` can replace it yet"),
    }
}
