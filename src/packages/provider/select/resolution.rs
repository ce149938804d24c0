//! Resolves provider requirements to exact packages, before anything is downloaded.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::{StreamExt, stream};
use tracing::Instrument;

use provender_foundation::address::{PackageId, Platform, ProviderAddr, Release};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::task::contain_panic;
use provender_foundation::version::{Prereleases, Version};
use provender_protocols::registry::{AvailableVersion, AvailableVersions};
use provender_settings::{BlockedRelease, ReleaseRules};

use crate::provider::PolicySource;
use crate::provider::select::requirement::{ProviderRequirement, RequirementKind, VersionChoice};
use crate::provider::select::version_selection::{
    ChoiceError, ChosenVersions, VersionCandidates, versions_error,
};
use crate::provider::select::versions::report_registry_warnings;
use crate::provider::source::{PackageSource, SourceError};
use crate::report::{MatchedReleases, Releases, deny_hint, list_versions_hint, provider_span};

/// Versions by provider.
pub type RetainedVersions = BTreeMap<ProviderAddr, BTreeSet<Version>>;

/// The platforms for which to select packages.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PlatformChoice {
    Listed(BTreeSet<Platform>),
    /// All platforms that the source lists for a version.
    All,
}

/// Why a provider that a pattern has matched is left out as a whole.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SkipReason {
    /// The provider's versions cannot be listed, and the rules deny all of them.
    Denied,
    /// The registry's listing names the provider, but the request for its versions finds nothing.
    Unknown,
    /// No version meets the constraints.
    NoRelease,
}

impl SkipReason {
    /// The reason to skip `addr` after listing its versions has failed with `error`; `None` if the
    /// error must fail the run.
    pub fn from_error(
        error: &SourceError,
        addr: &ProviderAddr,
        rules: &ReleaseRules,
    ) -> Option<Self> {
        if rules.denies_all_versions(|releases| releases.names_provider(addr)) {
            Some(Self::Denied)
        } else {
            error.is_unknown_provider().then_some(Self::Unknown)
        }
    }
}

/// The selected packages, and the requirements that could not be resolved.
#[derive(Debug, Default)]
pub struct Resolution {
    pub packages: BTreeSet<PackageId>,
    /// All versions of the providers whose registry was queried.
    pub offered: BTreeMap<ProviderAddr, BTreeSet<Version>>,
    /// The selected versions, by the root module or file that requires them.
    pub by: BTreeMap<String, RetainedVersions>,
    /// Packages that do not exist according to the registry's own list.
    pub unlisted: BTreeSet<PackageId>,
    /// The releases that a selection of many versions has skipped, because neither tool can run
    /// them.
    pub unsupported: Releases,
    /// The releases that the run can do without: only an address pattern selects them, or they are
    /// older matches under `--latest` or `--all-versions`.
    pub optional: Releases,
    pub matched: MatchedReleases,
    pub skipped: BTreeMap<ProviderAddr, SkipReason>,
    /// The required releases that the rules do not allow. Each fails the run.
    pub refused: Vec<BlockedRelease>,
    /// Addresses without a matching version, and registries that do not respond.
    pub failures: Vec<Diagnostic>,
}

/// Selects the packages for `requirements`, for up to `jobs` providers at once. Exact versions for
/// listed platforms need no request. A panic fails only its own provider.
pub async fn resolve(
    source: &PolicySource,
    requirements: &[ProviderRequirement],
    platforms: &PlatformChoice,
    prereleases: Prereleases,
    jobs: usize,
) -> Resolution {
    let mut by_addr: BTreeMap<&ProviderAddr, Vec<&ProviderRequirement>> = BTreeMap::new();
    for requirement in requirements {
        by_addr.entry(&requirement.addr).or_default().push(requirement);
    }

    let parts = stream::iter(by_addr)
        .map(|(addr, requirements)| async move {
            let resolving = resolve_provider(source, addr, &requirements, platforms, prereleases);
            contain_panic(resolving).instrument(provider_span(addr)).await.unwrap_or_else(|panic| {
                let error = panic.context(format!("cannot select the versions of `{addr}`"));
                Resolution { failures: vec![error], ..Resolution::default() }
            })
        })
        .buffered(jobs)
        .collect::<Vec<_>>()
        .await;

    let mut resolution = Resolution::default();
    for part in parts {
        resolution.packages.extend(part.packages);
        resolution.offered.extend(part.offered);
        for (name, versions) in part.by {
            resolution.by.entry(name).or_default().extend(versions);
        }
        resolution.unlisted.extend(part.unlisted);
        resolution.unsupported.extend(part.unsupported);
        resolution.optional.extend(part.optional);
        resolution.matched.extend(part.matched);
        resolution.skipped.extend(part.skipped);
        resolution.refused.extend(part.refused);
        resolution.failures.extend(part.failures);
    }

    resolution
}

async fn resolve_provider(
    source: &PolicySource,
    addr: &ProviderAddr,
    requirements: &[&ProviderRequirement],
    platforms: &PlatformChoice,
    prereleases: Prereleases,
) -> Resolution {
    let mut resolution = Resolution::default();
    for requirement in requirements {
        if let Some(version) = &requirement.previous {
            source.policy().record_locked(addr, version, &requirement.locked);
        }
    }

    let exact = |requirement: &&ProviderRequirement| {
        matches!(requirement.choice, VersionChoice::Exactly(_))
    };
    // Exact versions for given platforms need no list, so a second run makes no requests.
    let needs_list = *platforms == PlatformChoice::All || !requirements.iter().all(exact);
    let response = if needs_list {
        match source.available_versions(addr).await {
            Ok(response) => {
                report_registry_warnings(addr, &response);

                let listed = response.versions.iter();
                let listed = listed.map(|entry| Release::provider(addr, &entry.version));
                source.policy().record_listed(listed);

                // Record only a registry's list, since a mirror's is incomplete. Only registries
                // name plugin protocols.
                if response.versions.iter().any(|entry| !entry.protocols.is_empty()) {
                    let versions = response.versions.iter().map(|entry| entry.version.clone());
                    resolution.offered.insert(addr.clone(), versions.collect());
                }
                response
            }
            Err(error) => {
                resolution.skip_or_fail(
                    addr,
                    error,
                    requirements,
                    source.policy().operator_rules(),
                );
                return resolution;
            }
        }
    } else {
        Arc::default()
    };

    let mut choices = Vec::new();
    for requirement in requirements {
        // Only one provider version is mirrored for a module, so follow the tools' rule for
        // prereleases. Otherwise `init` could not use that version.
        let prereleases =
            if requirement.is_module_dependency() { Prereleases::ExactOnly } else { prereleases };

        let candidates =
            VersionCandidates::new(source, addr, &response, requirement.previous.as_ref());
        let ProviderRequirement { constraints, choice, kind, .. } = requirement;
        match candidates.select(constraints, choice, prereleases, kind).await {
            Ok(chosen) => {
                if let Some(name) = &requirement.by {
                    let retained = resolution.by.entry(name.clone()).or_default();
                    let versions = retained.entry(addr.clone()).or_default();
                    versions.extend(chosen.versions.iter().cloned());
                }
                choices.push((chosen, kind));
            }
            Err(ChoiceError::Refused(mut refused)) => {
                refused.needed_by.extend(requirement.by.clone());
                resolution.refuse(*refused);
            }
            Err(ChoiceError::NoMatch(_)) if *kind == RequirementKind::Matched => {
                resolution.skipped.insert(addr.clone(), SkipReason::NoRelease);
            }
            Err(ChoiceError::NoMatch(error) | ChoiceError::Other(error)) => {
                resolution.fail(error, &[requirement]);
            }
        }
    }

    resolution.add_matched(addr, &choices);
    resolution.add_choices(source, addr, &choices, platforms, &response).await;
    resolution
}

impl Resolution {
    /// Handles a provider whose versions cannot be listed.
    fn skip_or_fail(
        &mut self,
        addr: &ProviderAddr,
        error: SourceError,
        requirements: &[&ProviderRequirement],
        rules: &ReleaseRules,
    ) {
        let mut failed = requirements.to_vec();
        if let Some(reason) = SkipReason::from_error(&error, addr, rules) {
            failed.retain(|requirement| requirement.kind != RequirementKind::Matched);
            if failed.is_empty() {
                self.skipped.insert(addr.clone(), reason);
                return;
            }
        }

        self.fail(versions_error(addr, error), &failed);
    }

    /// Adds the failure of `requirements`. If it is permanent, and the run can do without all of
    /// them, its hints say how.
    fn fail(&mut self, error: Diagnostic, requirements: &[&ProviderRequirement]) {
        let hints = requirements.iter().map(|requirement| requirement.kind.hint());
        let hints: Option<BTreeSet<_>> = if error.is_permanent() { hints.collect() } else { None };

        self.failures.push(error.with_hints(hints.unwrap_or_default()));
    }

    /// Records a refused version once, with every root module or file that needs it.
    fn refuse(&mut self, mut refused: BlockedRelease) {
        match self.refused.iter_mut().find(|known| known.is_same(&refused)) {
            Some(known) => known.needed_by.append(&mut refused.needed_by),
            None => self.refused.push(refused),
        }
    }

    /// Records the versions of `addr` that were selected only because of an address pattern.
    fn add_matched(&mut self, addr: &ProviderAddr, choices: &[(ChosenVersions, &RequirementKind)]) {
        let named = choices.iter().filter(|(_, kind)| !kind.is_from_pattern());
        let named: BTreeSet<_> = named.flat_map(|(chosen, _)| &chosen.versions).collect();

        for (chosen, kind) in choices {
            for version in chosen.versions.iter().filter(|version| !named.contains(version)) {
                let hints = self.matched.entry((addr.clone(), version.clone())).or_default();
                hints.extend(kind.hint().map(str::to_owned));
            }
        }
    }

    /// Adds the versions that the requirements of one provider have chosen.
    async fn add_choices(
        &mut self,
        source: &PolicySource,
        addr: &ProviderAddr,
        choices: &[(ChosenVersions, &RequirementKind)],
        platforms: &PlatformChoice,
        response: &AvailableVersions,
    ) {
        let needed = choices.iter().filter(|(_, kind)| {
            matches!(kind, RequirementKind::Required | RequirementKind::IfUsable)
        });
        let newest: BTreeSet<_> =
            needed.filter_map(|(chosen, _)| chosen.versions.first()).collect();
        let versions: BTreeSet<_> =
            choices.iter().flat_map(|(chosen, _)| &chosen.versions).collect();
        let skipped: BTreeSet<_> =
            choices.iter().flat_map(|(chosen, _)| &chosen.unsupported).collect();

        let release = |version: &&Version| (addr.clone(), Version::clone(version));
        self.optional.extend(versions.difference(&newest).map(release));
        self.unsupported.extend(skipped.difference(&versions).map(release));

        for version in versions {
            self.add_version(source, addr, version, platforms, response.get(version)).await;
        }
    }

    async fn add_version(
        &mut self,
        source: &PolicySource,
        addr: &ProviderAddr,
        version: &Version,
        platforms: &PlatformChoice,
        entry: Option<&AvailableVersion>,
    ) {
        let listed = entry.map(|entry| entry.platforms.as_slice()).unwrap_or_default();
        let selected: Vec<Platform> = match platforms {
            PlatformChoice::Listed(platforms) => platforms.iter().cloned().collect(),
            // A network mirror and an OCI registry need a request for each version.
            PlatformChoice::All if entry.is_some() && listed.is_empty() => {
                match source.platforms(addr, version).await {
                    Ok(platforms) => platforms,
                    Err(error) => {
                        let context = format!("cannot list the platforms of `{addr}` {version}");
                        return self.failures.push(Diagnostic::from(error).context(context));
                    }
                }
            }
            PlatformChoice::All => listed.to_vec(),
        };
        if selected.is_empty() {
            let is_optional = self.optional.contains(&(addr.clone(), version.clone()));
            let hint = is_optional.then(|| deny_hint(addr, version));
            self.failures.push(no_platforms(addr, version, entry).with_hints(hint));
        }

        for platform in selected {
            let unlisted = !listed.is_empty() && !listed.contains(&platform);
            let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
            if unlisted {
                self.unlisted.insert(id.clone());
            }
            self.packages.insert(id);
        }
    }
}

fn no_platforms(
    addr: &ProviderAddr,
    version: &Version,
    entry: Option<&AvailableVersion>,
) -> Diagnostic {
    let hint = match entry {
        Some(_) => "name the platforms instead, e.g. `--platform linux_amd64`".into(),
        None => list_versions_hint(addr, "the available versions"),
    };
    ErrorKind::NotFound.error(format!("no platforms are listed for `{addr}` {version}")).hint(hint)
}
