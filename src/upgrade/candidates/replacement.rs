//! Finds the release that can replace a denied one, so that the error has one command that works.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::rc::Rc;

use tracing::instrument::WithSubscriber as _;
use tracing::subscriber::NoSubscriber;

use provender_foundation::diagnostic::{Diagnostic, Hint, Suggestion, hint};
use provender_foundation::version::{LatestVersions, ModuleVersion};
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::provider::select_latest;
use provender_packages::report::{SilentReporter, Summary, WriteMode};
use provender_project::{
    ConfiguredRoot, LockOptions, ModuleReadMode, ModuleSelector, Release, RunSummary, SearchMode,
    SelectedRoots, UnlockedUnits,
};
use provender_settings::BlockedRelease;

use crate::candidates::dependency::{Dependency, DependencyId, UpgradeGoal, UpgradeRule};
use crate::candidates::goals::{UpgradeGoals, names};
use crate::candidates::planner::{UpgradePlan, UpgradePlanner, UpgradeRequest};
use crate::candidates::sources::{ReleaseFilter, denial};
use crate::candidates::unselected_roots::UnselectedRoots;

/// The denied release that a dependency has, or that its constraints lead to.
#[derive(Debug, Clone)]
pub(super) struct Denial {
    pub(super) release: Box<BlockedRelease>,
    /// The nearest release that `upgrade ADDRESS@VERSION` could take instead.
    pub(super) replacement: Option<Release>,
}

/// The denial of `dependency`, if it has one. The replacement is within the same major version if
/// possible, and newer rather than older.
pub(super) async fn find_denial(
    root: &ConfiguredRoot<'_>,
    dependency: &Dependency,
) -> Result<Option<Denial>, Diagnostic> {
    let Some(denied) = dependency.denied_release() else { return Ok(None) };
    let Some(release) = denial(root, &dependency.package, denied) else { return Ok(None) };
    let written = dependency.requirement();

    // The dependency as `upgrade ADDRESS@VERSION` sees it, to tell what that could write.
    let mut named = dependency.clone();
    named.selection = UpgradeRule::Selected;
    named.goal = UpgradeGoal::Exactly(denied.version.clone());
    named.denial = Some(Denial { release: release.clone(), replacement: None });

    let is_usable = |release: &&Release| {
        let texts = named.constraints.iter().map(|constraint| named.rewrite(constraint, release));
        !release.is_denied && !release.version.is_prerelease() && named.parse(texts).allows(release)
    };
    let mut candidates: Vec<_> = dependency.releases.iter().filter(is_usable).collect();

    // The sort is stable, so the newest of equally good releases stays first.
    candidates.sort_by_cached_key(|release| {
        let is_compatible = release.version.is_compatible_with(&denied.version);
        let is_newer = *release > denied;
        let major = (!is_compatible && is_newer).then(|| release.version.numbers()[0]);
        let advantages = (release.deprecation.is_none(), is_compatible, is_newer);
        (Reverse(advantages), !written.allows(release), major)
    });

    let filter = ReleaseFilter::new(root, dependency);
    let check = async |release| filter.admit(release).await;
    let selection = select_latest(candidates, LatestVersions::ONE, check).await?;
    Ok(Some(Denial { release, replacement: selection.newest().cloned() }))
}

/// Fills in the versions in the hints of the denials in `summary`. Makes no request if there is no
/// denial. A hint stays as it is if the releases cannot be listed.
pub async fn suggest_replacements(context: &RunContext<'_>, summary: &mut RunSummary) {
    let errors = summary.summaries().flat_map(Summary::errors);
    if errors.flat_map(Diagnostic::hints).any(|hint| denied_address(&hint).is_some()) {
        // The command has read these root modules before, and has printed their warnings.
        Box::pin(plan_replacements(context, summary).with_subscriber(NoSubscriber::default()))
            .await;
    }
}

async fn plan_replacements(context: &RunContext<'_>, summary: &mut RunSummary) {
    let found = SelectedRoots::find(context, SearchMode::strict_if(false), FetchRules::RESOLVE);
    let Ok(found) = found.await else { return };
    let roots = found.with_sources(context, UnlockedUnits::Skipped).await;

    let mut addresses = BTreeSet::new();
    let mut affected = Vec::new();
    let mut errors = Vec::new();
    for (root, outcome) in roots.iter().zip(&mut summary.roots) {
        let own: Vec<_> = outcome.summary.errors_mut().collect();

        let hints = own.iter().flat_map(|error| error.hints());
        let denied: Vec<_> = hints.filter_map(|hint| denied_address(&hint)).collect();
        if !denied.is_empty() {
            addresses.extend(denied);
            affected.push(root.clone());
            errors.push(own);
        }
    }

    let named = addresses.into_iter().map(|address| (address, UpgradeGoal::Compatible)).collect();
    let request = UpgradeRequest {
        roots: &affected,
        goals: UpgradeGoals { named, excepted: Vec::new(), default: UpgradeGoal::Compatible },
        source: None,
        options: LockOptions::new(context, WriteMode::DryRun),
        find_other_roots: &UnselectedRoots::default,
    };

    let cache = context.writable_cache();
    let downloader = found.downloader(&SilentReporter, cache.as_ref());
    let planner = UpgradePlanner::new(&downloader, &request, ModuleReadMode::PackagesOrInstalled);
    let Ok(planner) = Box::pin(planner).await else {
        return;
    };

    for (plan, errors) in planner.roots.iter().zip(errors) {
        for error in errors {
            *error = plan.with_replacements(error.clone());
        }
    }
}

/// The package, if `hint` is the one for a denied release whose replacement is not known yet.
fn denied_address(hint: &Hint) -> Option<String> {
    let Suggestion::Upgrade(Some(address)) = hint.suggestions().next()? else { return None };
    (*hint == BlockedRelease::other_version_hint(address.clone())).then(|| address.clone())
}

impl UpgradePlan<'_> {
    /// Gives the error for a denied release the command that replaces it.
    pub(super) fn with_replacements(&self, error: Diagnostic) -> Diagnostic {
        error.map_hints(|hint| {
            denied_address(&hint)
                .and_then(|address| self.replacement_hint(&address))
                .unwrap_or(hint)
        })
    }

    /// `None` if the releases of `address` are not known.
    fn replacement_hint(&self, address: &str) -> Option<Hint> {
        let Some((dependency, denial)) =
            self.denials().find(|(dependency, _)| names(address, dependency))
        else {
            return self.bare_pin_hint(address);
        };

        // One command replaces all denied releases, since it would otherwise fail for the others.
        if denial.replacement.is_some() {
            let targets = self.denials().filter_map(|(dependency, denial)| {
                Some(self.upgrade_target(dependency, denial, denial.replacement.as_ref()?))
            });
            let command = Suggestion::UpgradeTo(targets.collect());
            return Some(hint!("run ", command, " to replace it"));
        }

        let owner = dependency.constraints.iter().find_map(|constraint| {
            let is_binding = !dependency.releases.iter().any(|release| {
                !release.is_denied && dependency.parse([&constraint.text]).allows(release)
            });
            if !is_binding {
                return None;
            }
            let id = DependencyId::Call(constraint.owner()?.clone());
            self.before.dependencies.get(&id)
        });
        Some(match owner {
            Some(owner) => {
                let package = owner.package.to_string();
                let command = Suggestion::Upgrade(Some(package.clone()));
                hint!("`{package}` allows no other release; run ", command, ", or stop using it")
            }
            None => hint!("no other release of `{address}` can replace it yet"),
        })
    }

    /// The hint for a pinned commit of `address` that `upgrade` cannot move, if there is one.
    fn bare_pin_hint(&self, address: &str) -> Option<Hint> {
        let mut dependencies = self.before.dependencies.values();
        let pin = dependencies.find(|other| other.unchecked.is_some() && names(address, other))?;

        Some(if pin.is_own {
            hint!("pin the commit of another tag, and name that tag in a comment after the source")
        } else {
            hint!("a downloaded module pins this commit; upgrade that module, or stop using it")
        })
    }

    fn denials(&self) -> impl Iterator<Item = (&Dependency, &Denial)> {
        let dependencies = self.before.dependencies.values().map(Rc::as_ref);
        dependencies.filter_map(|dependency| Some((dependency, dependency.denial.as_ref()?)))
    }

    /// `ADDRESS@VERSION`, with an address that moves no call which should stay.
    fn upgrade_target(
        &self,
        dependency: &Dependency,
        denial: &Denial,
        replacement: &Release,
    ) -> String {
        let moves_alike = |other: &Rc<Dependency>| {
            let own = other.denial.as_ref().and_then(|denial| denial.replacement.as_ref());
            own.is_some_and(|own| own.version == replacement.version)
        };
        let is_precise = |address: &String| {
            let all = self.before.dependencies.values();
            all.filter(|other| names(address, other)).all(moves_alike)
        };

        let package = dependency.package.to_string();
        let call = dependency.id.key().map(|key| ModuleSelector::Call(key.to_string()).to_string());
        let mut addresses = [denial.release.name.address(), package.clone()].into_iter();
        let address = addresses.find(is_precise).or(call).unwrap_or(package);

        // `upgrade` takes the version in a tag, with or without its `v`.
        if replacement.name.parse::<ModuleVersion>().is_ok() {
            format!("{address}@{}", replacement.name)
        } else {
            format!("{address}@{}", replacement.version)
        }
    }
}
