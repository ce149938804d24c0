//! Finds the one command that replaces the denied releases of a run.
//!
//! The planner solves this like any upgrade, with [`Leeway::Replace`]. Its result is then spelled as
//! the arguments of `upgrade`, and these are planned once more, so that the command is known to work.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::repeat;

use tracing::instrument::WithSubscriber as _;
use tracing::subscriber::NoSubscriber;

use provender_configuration::DiscoveredRootModule;
use provender_foundation::address::CallKey;
use provender_foundation::diagnostic::{Diagnostic, Hint, Suggestion, hint};
use provender_foundation::fs;
use provender_foundation::version::ModuleVersion;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::provider::{MirrorUse, PackageSource, ProviderDownloader};
use provender_packages::report::{SilentReporter, format_names};
use provender_project::{
    ConfiguredRoot, DependencyAddr, Release, ReleaseKind, SearchMode, SelectedRoots, UnlockedUnits,
};

use crate::candidates::blocker::UpgradeBlocker;
use crate::candidates::choice::UpgradeChoice;
use crate::candidates::dependency::{Leeway, UpgradeGoal};
use crate::candidates::goals::{UpgradeGoals, names};
use crate::candidates::planner::{UpgradePlan, UpgradePlanner, UpgradeRequest};

/// The first hint for the denials in each root module, by its name. A root module has none if the
/// releases cannot be listed.
pub type Replacements = BTreeMap<Option<String>, Hint>;

/// Whether somebody has reviewed the configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConfigTrust {
    Trusted,
    /// It comes from a pull request, and could put the job's secrets into a request (promise 5).
    Unreviewed,
}

/// The arguments of `upgrade`: each address as it is typed, with or without a version.
type Targets = BTreeMap<String, (String, UpgradeGoal)>;

/// Plans how the root modules of the run can leave the denied releases of these `packages`, and any
/// other denied ones. Changes no file.
pub async fn find_replacements(
    context: &RunContext<'_>,
    packages: &BTreeSet<&str>,
    trust: ConfigTrust,
) -> Replacements {
    let named = packages.iter().map(|&address| (address.to_owned(), UpgradeGoal::Compatible));
    let goals = UpgradeGoals { leeway: Leeway::Replace, ..UpgradeGoals::new(named.collect()) };

    // The command has read these root modules before, and has printed their warnings.
    let context = context.without_network_mirror_option();
    let search = search(&context, goals, trust).with_subscriber(NoSubscriber::default());
    Box::pin(search).await.unwrap_or_else(|error| {
        tracing::info!("cannot find a replacement: {error}");
        Replacements::new()
    })
}

/// Plans until all is replaced. If a plan fails, the next one includes the root modules that share
/// its files. Only if there are none, it may take other major versions.
async fn search(
    context: &RunContext<'_>,
    mut goals: UpgradeGoals,
    trust: ConfigTrust,
) -> Result<Replacements, Diagnostic> {
    let mut found = SelectedRoots::find(context, SearchMode::Lenient, FetchRules::RESOLVE).await?;
    let cache = context.writable_cache();
    let mut added = 0;

    loop {
        let mut roots = found.with_sources(context, UnlockedUnits::Skipped).await;
        if trust == ConfigTrust::Unreviewed {
            for root in &mut roots {
                root.module.restrict_for_review();
            }
        }

        let downloader = found.downloader(&SilentReporter, cache.as_ref());
        let request = UpgradeRequest::preview(context, &roots, goals.clone());
        let planner = UpgradePlanner::try_out(&downloader, &request).await?;

        let stuck = planner.roots.iter().flat_map(|plan| {
            stuck_choices(plan)
                .map(|choice| (plan.root.module.dir.clone(), choice.dependency.id.clone()))
        });
        let stuck: BTreeSet<_> = stuck.collect();
        let sharing = if stuck.is_empty() { Vec::new() } else { sharing_roots(&planner) };

        if sharing.is_empty() && stuck.is_subset(&goals.major_steps) {
            let selected = roots.len() - added;
            return Ok(Box::pin(hints(context, &downloader, &planner.roots, selected)).await);
        }

        drop(planner);
        drop(roots);
        if sharing.is_empty() {
            goals.major_steps.extend(stuck);
        } else {
            added += sharing.len();
            found.extend(context, sharing, FetchRules::RESOLVE)?;
        }
    }
}

fn sharing_roots(planner: &UpgradePlanner<'_>) -> Vec<DiscoveredRootModule> {
    let roots = planner.protected.blocking_roots().into_iter().map(|root| DiscoveredRootModule {
        name: root.name.clone(),
        dir: root.module.dir.clone(),
        tool: root.module.tool_choice(),
        is_assumed: false,
    });
    roots.collect()
}

/// The denied dependencies of `plan` that get no other release.
fn stuck_choices<'p>(plan: &'p UpgradePlan<'_>) -> impl Iterator<Item = &'p UpgradeChoice> {
    let choices = plan.choices.values();
    choices.filter(|choice| choice.dependency.denied_release().is_some() && choice.misses_goal())
}

/// The choices of `plan` that the command has to name, each with its new release.
fn moves<'p>(plan: &'p UpgradePlan<'_>) -> impl Iterator<Item = (&'p UpgradeChoice, &'p Release)> {
    let selected = plan.choices.values().filter(|choice| choice.dependency.is_selected());
    let changed =
        selected.filter(|choice| choice.new_release().is_some() || !choice.edits.is_empty());
    changed.filter_map(|choice| Some((choice, choice.release.as_ref()?)))
}

/// The hints for `plans`, of which the first `selected` are those of the run.
async fn hints(
    context: &RunContext<'_>,
    downloader: &ProviderDownloader<'_>,
    plans: &[UpgradePlan<'_>],
    selected: usize,
) -> Replacements {
    let is_solved = |plan: &&UpgradePlan<'_>| !plan.has_errors() && moves(plan).next().is_some();
    let mut scope: Vec<_> = plans.iter().filter(is_solved).collect();
    let targets = spell(&scope);

    // The run's own options are shorter than a list of root modules.
    let all: Vec<_> = plans.iter().collect();
    if plans.len() == selected
        && !plans.iter().any(UpgradePlan::has_errors)
        && spell(&all) == targets
    {
        scope = all;
    }

    let others: Vec<_> = plans[selected..].iter().filter(is_solved).collect();
    let command = command_hint(context, downloader, &scope, &others, targets).await;

    let mut hints = Replacements::new();
    for plan in &plans[..selected] {
        let hint = command.clone().filter(|_| is_solved(&plan)).or_else(|| obstacles_hint(plan));
        hints.extend(hint.map(|hint| (plan.root.name.clone(), hint)));
    }
    hints
}

/// The hint with the command for the root modules in `scope`, of which `others` are not in the run.
/// `None` if that command would fail.
async fn command_hint(
    context: &RunContext<'_>,
    downloader: &ProviderDownloader<'_>,
    scope: &[&UpgradePlan<'_>],
    others: &[&UpgradePlan<'_>],
    targets: Targets,
) -> Option<Hint> {
    let mut majors = BTreeSet::new();
    let mut goes_back_in_mirror = false;
    let mut allows_downgrade = false;
    for (root, (choice, new)) in scope.iter().flat_map(|plan| repeat(plan.root).zip(moves(plan))) {
        let denied = choice.dependency.denied_release();
        let Some(old) = denied.or(choice.dependency.current.as_ref()) else { continue };

        let is_major = new.has_version() && !new.version.is_compatible_with(&old.version);
        majors.extend(is_major.then(|| choice.dependency.package.to_string()));
        if !new.is_newer_than(Some(old)) {
            allows_downgrade |= denied.is_none();
            goes_back_in_mirror |= context.installs_from_mirror();
            if let DependencyAddr::Provider(addr) = &choice.dependency.package {
                goes_back_in_mirror |= root.source.mirror_use(addr).await != MirrorUse::Never;
            }
        }
    }

    let leeway = if allows_downgrade { Leeway::Downgrade } else { Leeway::None };
    let goals = UpgradeGoals { leeway, ..UpgradeGoals::new(targets.values().cloned().collect()) };
    let roots: Vec<_> = scope.iter().map(|plan| plan.root.clone()).collect();
    let request = UpgradeRequest::preview(context, &roots, goals);
    UpgradePlanner::try_out(downloader, &request).await.ok().filter(UpgradePlanner::succeeds)?;

    let has_other_roots = !others.is_empty();
    let targets = targets.into_keys().collect();
    let command = Suggestion::UpgradeTo { targets, allows_downgrade, has_other_roots };
    let mut hint = hint!("run ", command, " to replace it");

    if has_other_roots {
        let names = format_names(others.iter().map(|plan| relative_name(context, plan.root)));
        hint = hint.for_roots(roots.iter().map(|root| relative_name(context, root)));
        hint = hint.and(format!("this also changes {names}, because of a shared file"));
    } else {
        hint = hint.for_roots(roots.iter().filter_map(|root| root.name.clone()));
    }
    if !majors.is_empty() {
        let names = format_names(majors);
        hint = hint.and(format!("only another major version of {names} is left"));
    }
    if goes_back_in_mirror {
        let newer = if context.installs_from_mirror() {
            "`--no-mirror` may find a newer one"
        } else {
            "your mirror may lack a newer one"
        };
        hint = hint.and(format!("this goes back to an older release, and {newer}"));
    }
    Some(hint)
}

/// The path of `root` from `--chdir`.
fn relative_name(context: &RunContext<'_>, root: &ConfiguredRoot<'_>) -> String {
    let [from, to] = [&context.dir, &root.module.dir]
        .map(|dir| fs::canonicalize(dir).unwrap_or_else(|_| dir.clone()));
    fs::to_slash_string(&fs::relative_path(&from, &to))
}

/// Says what keeps `plan` from leaving its denied releases. `None` if that is not known.
fn obstacles_hint(plan: &UpgradePlan<'_>) -> Option<Hint> {
    if plan.choices.values().any(|choice| choice.dependency.error.is_some()) {
        return None;
    }

    let Some(choice) = stuck_choices(plan).next() else {
        let has_others = plan.errors().iter().any(|error| error.denied_package().is_none());
        return Some(if has_others && moves(plan).next().is_some() {
            hint!("another release can replace it once the other errors are fixed")
        } else {
            hint!("select another release in the configuration")
        });
    };

    let package = &choice.dependency.package;
    if let Some(reason) = choice.dependency.unchecked {
        return Some(hint!(
            "name another tag of `{package}` in its source; `upgrade` cannot: {reason}"
        ));
    }

    let obstacles: Vec<_> = choice.obstacles().iter().map(UpgradeBlocker::describe).collect();
    Some(match choice.dependency.releases_in_goal().next() {
        Some(best) if !obstacles.is_empty() => {
            let obstacles = obstacles.join("; ");
            hint!(
                "no other release of `{package}` can replace it; {best} is held back: {obstacles}"
            )
        }
        Some(_) | None => hint!("no other release of `{package}` can replace it yet"),
    })
}

/// The arguments with which `upgrade` makes the moves of `plans`, and leaves the rest as it is.
fn spell(plans: &[&UpgradePlan<'_>]) -> Targets {
    let releases_of = |address: &str| -> BTreeSet<Option<&Release>> {
        let choices = plans.iter().flat_map(|plan| plan.choices.values());
        let named = choices.filter(|choice| names(address, &choice.dependency));
        named.map(|choice| choice.release.as_ref()).collect()
    };

    // Many root modules make the same move.
    let all = plans.iter().flat_map(|plan| moves(plan));
    let moved = all.map(|(choice, _)| &choice.dependency);
    let distinct: BTreeMap<_, _> =
        moved.map(|replacement| ((&replacement.id, &replacement.package), replacement)).collect();

    let mut targets = Targets::new();
    for dependency in distinct.into_values() {
        let package = dependency.package.to_string();
        let whole = dependency.denial.as_ref().map(|denial| denial.name.address());
        let call = dependency.id.key().map(CallKey::address);

        // If no address stands for one release, each user of the package takes the nearest.
        let mut addresses = whole.into_iter().chain([package.clone()]).chain(call);
        let address = addresses.find(|address| releases_of(address).len() == 1).unwrap_or(package);
        targets.extend(
            releases_of(&address).into_iter().flatten().map(|release| target(&address, release)),
        );
    }
    targets
}

fn target(address: &str, release: &Release) -> (String, (String, UpgradeGoal)) {
    if matches!(release.kind, ReleaseKind::Commit) {
        return (address.to_owned(), (address.to_owned(), UpgradeGoal::Compatible));
    }

    // `upgrade` takes the version in a tag, with or without its `v`.
    let is_version = release.name.parse::<ModuleVersion>().is_ok();
    let version = if is_version { release.name.clone() } else { release.version.to_string() };
    let goal = UpgradeGoal::Exactly(release.version.clone());
    (format!("{address}@{version}"), (address.to_owned(), goal))
}
