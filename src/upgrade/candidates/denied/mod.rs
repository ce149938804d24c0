//! What `upgrade --denied` needs besides a plan: the root modules that share its files, the steps to
//! other major versions, and the hint for a denied release that it cannot leave.
//!
//! `mirror` finds the replacement that a mirror lacks.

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
use mirror::{OUTSIDE_HINT, add_hint};

/// The result of a plan that is not written.
struct Trial {
    /// The denied dependencies that get no other release, with the directories of their root modules.
    stuck: BTreeSet<(PathBuf, DependencyId)>,
    /// The root modules outside of the run that use a file which the plan would edit.
    sharing: Vec<DiscoveredRootModule>,
    /// What keeps the `stuck` dependencies at their releases.
    obstacles: DenialHints,
    /// The root modules that only need their mirror to have a compatible release.
    behind: BTreeSet<PathBuf>,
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
    let mut origins = OriginReleases::default();

    loop {
        let roots = found.with_sources(context, UnlockedUnits::Skipped).await;
        let downloader = found.downloader(&SilentReporter, cache.as_ref());
        let mut request = UpgradeRequest::preview(context, &roots, targets.clone());

        let Trial { sharing, obstacles, behind, .. } =
            plan_with_fewest_majors(&downloader, &mut request, Some(&mut origins)).await?;
        if sharing.is_empty() {
            let hints = suggest_options(&downloader, &request, obstacles, &behind).await;
            *targets = request.targets;
            return Ok(DeniedRun { added_roots, hints });
        }

        added_roots += sharing.len();
        found.extend(context, sharing, FetchRules::RESOLVE)?;
    }
}

/// Plans `request`. With `--major`, lets only those dependencies leave their major version that a
/// plan without it has left stuck. With `origins`, the obstacles include what a mirror lacks.
async fn plan_with_fewest_majors(
    downloader: &ProviderDownloader<'_>,
    request: &mut UpgradeRequest<'_>,
    origins: Option<&mut OriginReleases>,
) -> Result<Trial, Diagnostic> {
    loop {
        let planner = UpgradePlanner::try_out(downloader, request).await?;
        let mut trial = Trial::new(&planner, request.context);

        let targets = &request.targets;
        let takes_majors = targets.default == UpgradeTarget::Newest && trial.sharing.is_empty();
        if !takes_majors || trial.stuck.is_subset(&targets.major_steps) {
            if trial.sharing.is_empty()
                && let Some(origins) = origins
            {
                Box::pin(trial.ask_origins(origins, &planner, request.context)).await;
            }
            return Ok(trial);
        }

        drop(planner);
        request.targets.major_steps.extend(trial.stuck);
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

        let obstacles = planner.roots.iter().filter_map(|plan| {
            Some((plan.root.module.dir.clone(), obstacles_hint(first_stuck_choice(plan)?)))
        });
        Self {
            stuck: stuck.collect(),
            sharing: sharing.collect(),
            obstacles: obstacles.collect(),
            behind: BTreeSet::new(),
        }
    }

    /// Replaces the obstacles of the root modules whose mirror lacks a replacement, or may lack one.
    async fn ask_origins(
        &mut self,
        origins: &mut OriginReleases,
        planner: &UpgradePlanner<'_>,
        context: &RunContext<'_>,
    ) {
        for plan in &planner.roots {
            let Some(choice) = first_stuck_choice(plan) else { continue };
            let dir = &plan.root.module.dir;

            let hint = match origins.find_missing(context, plan, choice).await {
                Ok(None) => continue,
                Ok(Some(fix)) => {
                    let denied = choice.dependency.denied_release();
                    if denied.is_some_and(|own| fix.version.is_compatible_with(&own.version)) {
                        self.behind.insert(dir.clone());
                    }
                    add_hint(plan.root, &choice.dependency.package, &fix).await
                }
                Err(_) => obstacles_hint(choice).and(OUTSIDE_HINT),
            };
            self.obstacles.insert(dir.clone(), hint);
        }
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

/// The choice that the hint of `plan` is about. One that is given up has an error of its own.
fn first_stuck_choice<'p>(plan: &'p UpgradePlan<'_>) -> Option<&'p UpgradeChoice> {
    stuck_choices(plan).find(|choice| !choice.is_given_up())
}

/// Replaces each of the `hints` by the options that would help in its root module, unless that is only
/// `behind` its origin.
async fn suggest_options(
    downloader: &ProviderDownloader<'_>,
    request: &UpgradeRequest<'_>,
    mut hints: DenialHints,
    behind: &BTreeSet<PathBuf>,
) -> DenialHints {
    let mut open: Vec<_> = hints.keys().filter(|dir| !behind.contains(*dir)).cloned().collect();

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
        let Ok(trial) = plan_with_fewest_majors(downloader, &mut request, None).await else {
            continue;
        };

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
