//! Keeps `upgrade --denied` from going back to an older release only because a mirror lacks the fix.
//!
//! An older provider may not read the state, and an older module may destroy what a newer one has
//! created. So before such a step, the origin is asked whether it has a newer release.

use std::collections::BTreeMap;
use std::time::Duration;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_foundation::version::VersionTag;
use provender_packages::context::{FetchRules, RunContext, SourceChoice};
use provender_packages::provider::{MirrorUse, PackageSource};
use provender_project::{ConfiguredRoot, DependencyAddr, DependencyRelease, SourceId};

use crate::candidates::dependency::Dependency;
use crate::candidates::planner::{UpgradePlan, UpgradePlanner};
use crate::candidates::sources::{ReleaseLists, denial};

/// Behind an air gap, a request may never be answered.
const ORIGIN_TIMEOUT: Duration = Duration::from_secs(5);

/// The nearest newer release that only the origin has, for each denied release that was looked up.
#[derive(Default)]
pub(crate) struct OriginReleases(
    BTreeMap<
        (SourceId, DependencyAddr, DependencyRelease),
        Result<Option<DependencyRelease>, Diagnostic>,
    >,
);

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
                let dependency = &choice.dependency;
                if let Some((denied, older)) = dependency.denied_release().zip(choice.new_release())
                    && dependency.mode.replaces_denied
                    && !older.is_newer_than(Some(denied))
                    && uses_mirror(context, plan.root, &dependency.package).await
                {
                    let fix = self.find_fix(context, plan, dependency, denied).await;
                    errors.extend(
                        downgrade_error(dependency, older, fix).map(|error| (id.clone(), error)),
                    );
                }
            }

            for (id, error) in errors {
                plan.give_up(&id, plan.in_root(error));
                has_rejected = true;
            }
        }
        has_rejected
    }

    async fn find_fix(
        &mut self,
        context: &RunContext<'_>,
        plan: &UpgradePlan<'_>,
        dependency: &Dependency,
        denied: &DependencyRelease,
    ) -> Result<Option<DependencyRelease>, Diagnostic> {
        let key = (plan.root.source_id, dependency.package.clone(), denied.clone());
        if let Some(known) = self.0.get(&key) {
            return known.clone();
        }

        let listing = Box::pin(list_at_origin(context, plan, dependency, denied));
        let result = match tokio::time::timeout(ORIGIN_TIMEOUT, listing).await {
            Ok(Ok(releases)) => nearest_missing(plan.root, dependency, denied, releases).await,
            // A package that is published to the mirror has no origin.
            Ok(Err(error)) if error.kind() == ErrorKind::NotFound && context.is_online() => {
                Ok(None)
            }
            Ok(Err(error)) => Err(error),
            Err(_) => Err(ErrorKind::Remote.error("its origin does not answer")),
        };
        self.0.entry(key).or_insert(result).clone()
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

/// The releases of `dependency` without any mirror, the newest first.
async fn list_at_origin(
    context: &RunContext<'_>,
    plan: &UpgradePlan<'_>,
    dependency: &Dependency,
    denied: &DependencyRelease,
) -> Result<Vec<DependencyRelease>, Diagnostic> {
    let module = &plan.root.module;
    let rules = FetchRules { sources: SourceChoice::Registries, ..FetchRules::RESOLVE };
    let clients = context.for_root(&module.dir, module.tool_choice())?.clients(rules)?;
    let origin = ConfiguredRoot::new(&clients, module.clone());
    let resolver = origin.module_resolver;
    resolver.register_third_party_hosts(&plan.initial.third_party_hosts);

    let Some(git) = &dependency.tag_source else {
        return Ok(ReleaseLists::default().get(&origin, &dependency.package).await?.to_vec());
    };
    let Some(series) = denied.judged_as.first().and_then(|tag| VersionTag::parse(tag)) else {
        return Ok(Vec::new());
    };

    let refs = resolver.refs.get(resolver, git).await?;
    let names = refs.tag_names();
    Ok(series.matching(&names).iter().map(DependencyRelease::from_lost_tag).collect())
}

/// The oldest of `releases` that could replace `denied`, and that the mirror of `root` lacks.
async fn nearest_missing(
    root: &ConfiguredRoot<'_>,
    dependency: &Dependency,
    denied: &DependencyRelease,
    releases: Vec<DependencyRelease>,
) -> Result<Option<DependencyRelease>, Diagnostic> {
    for release in releases.into_iter().rev() {
        let version = &release.version;
        let is_fix = release > *denied
            && version.is_compatible_with(&denied.version)
            && !version.is_prerelease()
            && !dependency.releases.contains(&release);

        let git = dependency.tag_source.as_ref();
        if is_fix && denial(root, &dependency.package, git, &release).await?.is_none() {
            return Ok(Some(release));
        }
    }
    Ok(None)
}

/// Why `dependency` must not go back to `older`, given what its origin has as a `fix`.
fn downgrade_error(
    dependency: &Dependency,
    older: &DependencyRelease,
    fix: Result<Option<DependencyRelease>, Diagnostic>,
) -> Option<Diagnostic> {
    let package = &dependency.package;
    let error = match fix {
        Ok(fix) => {
            let fix = fix?;
            let command = Suggestion::UpgradeWithoutMirror(format!("{package}@{}", fix.version));
            ErrorKind::NotFound
                .error(format!(
                    "the mirror lacks `{package}` {fix}, which can replace the denied release"
                ))
                .hint(hint!("add that release to the mirror, or run ", command))
        }
        Err(_) if dependency.mode.allows_downgrade => return None,
        Err(error) => {
            let message = format!(
                "cannot tell whether the mirror lacks a newer release of `{package}`, and it has only {older}"
            );
            let command =
                Suggestion::UpgradeDenied { crosses_major: false, allows_downgrade: true };
            error
                .context(message)
                .with_kind(ErrorKind::NotFound)
                .with_only_hint(hint!("if there is none, run ", command, " to go back"))
                .hint("otherwise, add the newer release to the mirror")
        }
    };
    Some(error)
}
