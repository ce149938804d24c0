//! Finds the release that can replace a denied one, and that only the mirror lacks.
//!
//! An older provider may not read the state, and an older module may destroy what a newer one has
//! created. So the origin is asked before such a step, unless the user has allowed it, and if the
//! mirror has no replacement at all.

use std::collections::BTreeMap;
use std::time::Duration;

use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, MirrorAddition, Suggestion, hint,
};
use provender_foundation::version::VersionTag;
use provender_packages::context::{FetchRules, RunContext, SourceChoice};
use provender_packages::provider::{MirrorUse, PackageSource};
use provender_project::{ConfiguredRoot, DependencyAddr, DependencyRelease, SourceId};

use crate::candidates::alternatives::MajorVersions;
use crate::candidates::choice::UpgradeChoice;
use crate::candidates::dependency::Dependency;
use crate::candidates::planner::{UpgradePlan, UpgradePlanner};
use crate::candidates::sources::{ReleaseFilter, ReleaseLists, denial};

/// Behind an air gap, a request may never be answered.
const ORIGIN_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) const OUTSIDE_HINT: &str =
    "the origin is out of reach, and may have a fix; upgrade outside, and then update the mirror";

/// The sources of a root module, a package, and its denied release.
type OriginKey = (SourceId, DependencyAddr, DependencyRelease);

/// The releases that each origin has, the newest first. Failures are kept, too.
#[derive(Default)]
pub(crate) struct OriginReleases(BTreeMap<OriginKey, Result<Vec<DependencyRelease>, Diagnostic>>);

impl OriginReleases {
    /// Gives up the dependencies that would go back because of their mirror, or may do so. Returns
    /// whether there was any.
    pub(crate) async fn reject_needless_downgrades(
        &mut self,
        context: &RunContext<'_>,
        planner: &mut UpgradePlanner<'_>,
    ) -> bool {
        let mut has_rejected = false;
        for plan in &mut planner.roots {
            let mut errors = Vec::new();
            for (id, choice) in &plan.choices {
                let error = self.check_step_back(context, plan, choice).await.err();
                errors.extend(error.map(|error| (id.clone(), error)));
            }

            for (id, error) in errors {
                plan.give_up(&id, plan.in_root(error));
                has_rejected = true;
            }
        }
        has_rejected
    }

    /// Fails if `choice` goes back to an older release, and its origin has a fix or may have one.
    async fn check_step_back(
        &mut self,
        context: &RunContext<'_>,
        plan: &UpgradePlan<'_>,
        choice: &UpgradeChoice,
    ) -> Result<(), Diagnostic> {
        let Dependency { package, mode, .. } = &*choice.dependency;
        let step = choice.dependency.denied_release().zip(choice.new_release());
        let Some((denied, older)) = step else { return Ok(()) };
        if !mode.replaces_denied || mode.allows_downgrade || older.is_newer_than(Some(denied)) {
            return Ok(());
        }

        let is_fix = |fix: &DependencyRelease| {
            fix > denied && fix.version.is_compatible_with(&denied.version)
        };
        let missing = self.find_missing(context, plan, choice).await;
        let missing = missing.map_err(|error| unknown_fix_error(package, older, error))?;
        let Some(fix) = missing.filter(is_fix) else { return Ok(()) };

        let message =
            format!("the mirror lacks `{package}` {fix}, which can replace the denied release");
        Err(ErrorKind::NotFound.error(message).hint(add_hint(plan.root, package, &fix).await))
    }

    /// The release that `choice` would take in place of its denied one, among those that only the
    /// origin has. `None` without a mirror.
    ///
    /// Fails if the origin cannot be asked.
    pub(super) async fn find_missing(
        &mut self,
        context: &RunContext<'_>,
        plan: &UpgradePlan<'_>,
        choice: &UpgradeChoice,
    ) -> Result<Option<DependencyRelease>, Diagnostic> {
        let root = plan.root;
        let dependency = &*choice.dependency;
        let Some(denied) = dependency.denied_release() else { return Ok(None) };
        if !uses_mirror(context, root, &dependency.package).await {
            return Ok(None);
        }

        let rules = FetchRules { sources: SourceChoice::Registries, ..FetchRules::RESOLVE };
        let clients =
            context.for_root(&root.module.dir, root.module.tool_choice())?.clients(rules)?;
        let origin = ConfiguredRoot::new(&clients, root.module.clone());
        origin.module_resolver.register_third_party_hosts(&plan.initial.third_party_hosts);

        let key = (root.source_id, dependency.package.clone(), denied.clone());
        if !self.0.contains_key(&key) {
            let listing = Box::pin(list_at_origin(&origin, dependency, denied));
            let listed = tokio::time::timeout(ORIGIN_TIMEOUT, listing).await;
            let timeout = |_| Err(ErrorKind::Remote.error("its origin does not respond"));
            self.0.insert(key.clone(), listed.unwrap_or_else(timeout));
        }

        match &self.0[&key] {
            Ok(releases) => Box::pin(nearest_usable(root, &origin, choice, releases)).await,
            // A package that is published to the mirror has no origin.
            Err(error) if error.kind() == ErrorKind::NotFound && context.is_online() => Ok(None),
            Err(error) => Err(error.clone()),
        }
    }
}

async fn uses_mirror(
    context: &RunContext<'_>,
    root: &ConfiguredRoot<'_>,
    package: &DependencyAddr,
) -> bool {
    match package {
        DependencyAddr::Provider(addr) => matches!(
            root.source.mirror_use(addr).await,
            MirrorUse::Always | MirrorUse::InsteadOfRegistry
        ),
        DependencyAddr::Module(addr) => root.module_resolver.registry_mirror(addr).is_some(),
        DependencyAddr::Remote(_) => context.installs_from_mirror(),
    }
}

/// The releases of `dependency` at its `origin`, the newest first.
async fn list_at_origin(
    origin: &ConfiguredRoot<'_>,
    dependency: &Dependency,
    denied: &DependencyRelease,
) -> Result<Vec<DependencyRelease>, Diagnostic> {
    let Some(git) = &dependency.tag_source else {
        return Ok(ReleaseLists::default().get(origin, &dependency.package).await?.to_vec());
    };
    let Some(series) = denied.judged_as.first().and_then(|tag| VersionTag::parse(tag)) else {
        return Ok(Vec::new());
    };

    let resolver = origin.module_resolver;
    let names = resolver.refs.get(resolver, git).await?.tag_names();
    Ok(series.matching(&names).iter().map(DependencyRelease::from_lost_tag).collect())
}

/// The first of `releases`, in the order of `--denied`, that the mirror of `root` lacks, and that the
/// constraints of all modules, the rules of both places and the minimum age allow.
async fn nearest_usable(
    root: &ConfiguredRoot<'_>,
    origin: &ConfiguredRoot<'_>,
    choice: &UpgradeChoice,
    releases: &[DependencyRelease],
) -> Result<Option<DependencyRelease>, Diagnostic> {
    let known = &*choice.dependency;
    let git = known.tag_source.as_ref();
    // Only another release of its caller moves the tag in a downloaded module.
    if git.is_some()
        && known.is_nested()
        && known.constraints.iter().any(|own| !own.text.is_empty())
    {
        return Ok(None);
    }

    let current = known.denied_release().cloned();
    let missing = releases.iter().filter(|release| !known.releases.contains(release));
    let at_origin = Dependency { releases: missing.cloned().collect(), current, ..known.clone() };

    for release in at_origin.alternatives(None, MajorVersions::Any) {
        if !release.is_denied
            && choice.unshared.iter().all(|constraint| known.can_allow(constraint, &release))
            && denial(root, &known.package, git, &release).await?.is_none()
            && ReleaseFilter::new(origin, &at_origin).admit(&release).await?.is_ok()
        {
            return Ok(Some(release));
        }
    }
    Ok(None)
}

/// The hint with the command that adds `release` of `package` to the mirror of `root`.
pub(super) async fn add_hint(
    root: &ConfiguredRoot<'_>,
    package: &DependencyAddr,
    release: &DependencyRelease,
) -> Hint {
    let mirror = match package {
        DependencyAddr::Provider(addr) => {
            let listed = root.source.available_versions(addr).await.ok();
            listed.and_then(|listed| listed.mirror_location.clone())
        }
        DependencyAddr::Module(_) | DependencyAddr::Remote(_) => {
            root.module_resolver.mirror.as_ref().map(|mirror| mirror.location().to_owned())
        }
    };

    // Only a root module can name a repository, and it still has the denied release.
    let (name, caveat) = match package {
        DependencyAddr::Remote(_) => (None, ", which still fails for the denied tag"),
        DependencyAddr::Provider(_) | DependencyAddr::Module(_) => {
            (Some(format!("{package}@{release}")), "")
        }
    };
    let addition = MirrorAddition::new(name, mirror.as_deref().unwrap_or("MIRROR"));
    hint!("add {release} to the mirror with ", addition, "{caveat}, and run this command again")
}

/// Why `package` does not go back to `older`, if its origin has failed with `error`.
fn unknown_fix_error(
    package: &DependencyAddr,
    older: &DependencyRelease,
    error: Diagnostic,
) -> Diagnostic {
    let message = format!(
        "cannot tell whether the mirror lacks a newer release of `{package}`, and it has only {older}"
    );
    let command = Suggestion::UpgradeDenied { crosses_major: false, allows_downgrade: true };
    error
        .context(message)
        .with_kind(ErrorKind::NotFound)
        .with_only_hint(hint!("if there is none, run ", command, " to go back"))
        .hint(OUTSIDE_HINT)
}
