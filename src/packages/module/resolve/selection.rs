//! Selects the version of a registry module by its constraints and the release rules (facts/modules
//! 2.3).

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::Timestamp;

use provender_foundation::address::{ModuleAddr, Release, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::{
    LatestVersions, ModuleConstraints, ModuleVersion, PrereleaseSyntax, Prereleases,
};

use crate::gate::{Admission, Purpose};
use crate::module::download::ModuleDownloadError;
use crate::module::error::ModuleInstallError;
use crate::module::job::ModuleJob;
use crate::module::resolve::errors::{add_match_hint, no_matching_module_version};
use crate::module::resolve::releases::OfflineVersions;
use crate::module::resolve::resolver::ModuleResolver;
use crate::provider::{VersionSelection, select_latest};

/// The maximum number of versions of a module that are compared with the constraints of each call.
/// No module has that many.
const MAX_VERSIONS: usize = 100_000;

impl ModuleResolver {
    pub(super) async fn version_for(
        &self,
        job: &ModuleJob,
        addr: &ModuleAddr,
        offline: OfflineVersions<'_>,
    ) -> Result<ModuleVersion, ModuleInstallError> {
        if let Some(version) = &job.version {
            return Ok(version.clone());
        }

        let previous = job.previous_version();
        if let Some(version) = &job.preferred {
            // Only an upgrade or a constraint replaces a locked version that is denied.
            if previous == Some(version)
                && let Some(denied) = self.version_denial(addr, version).await
            {
                return Err(denied.into());
            }
            if self.available_versions(addr, offline).await?.contains(version)
                && self.admit_listed(addr, version, previous).await?.is_ok()
            {
                return Ok(version.clone());
            }
        }

        let constraints = job.call.constraints.as_ref();
        if let Some(old) = &job.preferred_major
            && let Some(version) = self.select_in_major(addr, constraints, offline, old).await?
        {
            return Ok(version);
        }

        self.select_version(addr, constraints, offline, previous).await
    }

    /// The newest match with the major version of `old`; `None` if all are denied, or none exists.
    /// Fails if they are too new, since waiting is better than another major version.
    async fn select_in_major(
        &self,
        addr: &ModuleAddr,
        constraints: Option<&ModuleConstraints>,
        offline: OfflineVersions<'_>,
        old: &ModuleVersion,
    ) -> Result<Option<ModuleVersion>, ModuleInstallError> {
        let mut available = self.undenied_versions(addr, offline).await?;
        available.retain(|version| version.numbers().first() == old.numbers().first());

        let constraints = constraints.cloned().unwrap_or_default();
        let rules = (LatestVersions::ONE, Prereleases::ExactOnly);
        let selection = self.select_latest(addr, &constraints, rules, &available, None).await?;
        Ok(selection.into_versions(self.policy.warnings())?.pop())
    }

    /// Selects the version that matches the constraints from those in the registry, or under
    /// `--offline` from those in the cache or mirror.
    ///
    /// Fails if the versions or a release date cannot be fetched, no version matches, or all
    /// matching versions are denied or too new.
    pub async fn select_version(
        &self,
        addr: &ModuleAddr,
        constraints: Option<&ModuleConstraints>,
        offline: OfflineVersions<'_>,
        locked: Option<&ModuleVersion>,
    ) -> Result<ModuleVersion, ModuleInstallError> {
        let constraints = constraints.cloned().unwrap_or_default();
        let selection_rules = (LatestVersions::ONE, Prereleases::ExactOnly);
        let available = self.available_versions(addr, offline).await?;
        let selection =
            self.select_latest(addr, &constraints, selection_rules, &available, locked).await?;
        if let Some(version) = selection.into_versions(self.policy.warnings())?.pop() {
            return Ok(version);
        }

        if self.is_offline_for(addr) {
            return Err(ModuleDownloadError::Offline.into());
        }

        if let Some(mirror) = self.supplying_mirror(addr).await? {
            let unlisted = self.unlisted_versions(addr).await?;
            let syntax = prerelease_syntax(self.tool());
            let newest =
                constraints.matching(unlisted.keys().rev(), Prereleases::ExactOnly, syntax).next();
            if let Some(version) = newest {
                let add =
                    (!constraints.is_exact()).then(|| add_match_hint(mirror, addr, &constraints));
                let denied = self.version_denial(addr, version).await;
                let error = denied.map_or_else(|| unlisted[version].clone(), Diagnostic::from);
                return Err(ModuleInstallError::Call(error.with_hints(add)));
            }
        }

        Err(no_matching_module_version(self, addr, &constraints, &available))
    }

    /// The versions in the registry, or under `--offline` those in the cache or mirror.
    ///
    /// Fails if the registry or mirror cannot be queried or does not have the module.
    pub async fn available_versions(
        &self,
        addr: &ModuleAddr,
        offline: OfflineVersions<'_>,
    ) -> Result<Arc<Vec<ModuleVersion>>, ModuleInstallError> {
        let load = async || {
            let mut versions = match (self.supplying_mirror(addr).await?, &self.registry) {
                (Some(mirror), _) => {
                    let versions = mirror.versions(addr).await?.into_iter();
                    versions
                        .filter_map(|(version, reason)| reason.is_none().then_some(version))
                        .collect()
                }
                (None, Some(registry)) => registry.available_versions(addr).await?.versions.clone(),
                (None, None) => offline.list(addr, self.release_scope(addr)).await?,
            };

            // The sort is stable, so the order of equal versions stays.
            versions.sort_by(|a, b| b.total_cmp(a));
            versions.dedup();
            versions.truncate(MAX_VERSIONS);

            self.policy
                .record_listed(versions.iter().map(|version| Release::module(addr, version)));

            if let OfflineVersions::Mirror(destination) = offline
                && !self.is_offline_for(addr)
            {
                self.policy.refuse(destination.refused_versions(addr, &self.policy).await?);
            }
            Ok::<_, ModuleInstallError>(versions)
        };

        self.version_cache.get_or_try_init(addr.clone(), load).await
    }

    /// The [`Self::available_versions`] that neither the project nor the mirror denies.
    pub async fn undenied_versions(
        &self,
        addr: &ModuleAddr,
        offline: OfflineVersions<'_>,
    ) -> Result<Vec<ModuleVersion>, ModuleInstallError> {
        let mut versions = Vec::new();
        for version in self.available_versions(addr, offline).await?.iter() {
            if self.version_denial(addr, version).await.is_none() {
                versions.push(version.clone());
            }
        }
        Ok(versions)
    }

    /// The versions that the mirror knows but does not offer, each with the reason.
    ///
    /// Fails if the mirror cannot be read or does not have the module.
    pub async fn unlisted_versions(
        &self,
        addr: &ModuleAddr,
    ) -> Result<BTreeMap<ModuleVersion, Diagnostic>, Diagnostic> {
        let Some(mirror) = self.supplying_mirror(addr).await? else { return Ok(BTreeMap::new()) };
        let versions = mirror.versions(addr).await?.into_iter();
        Ok(versions.filter_map(|(version, reason)| Some((version, reason?))).collect())
    }

    /// The reason for each version that the mirror or the registry deprecates, by normalized
    /// version.
    ///
    /// Fails if the mirror cannot be read, or the registry cannot list the module's versions.
    pub async fn deprecations(
        &self,
        addr: &ModuleAddr,
    ) -> Result<BTreeMap<ModuleVersion, String>, Diagnostic> {
        match (self.supplying_mirror(addr).await?, &self.registry) {
            (Some(mirror), _) => mirror.deprecations(addr).await,
            (None, Some(registry)) => {
                Ok(registry.available_versions(addr).await?.deprecations.clone())
            }
            (None, None) => Ok(BTreeMap::new()),
        }
    }

    /// The release dates that take no request for each version, by normalized version.
    ///
    /// Fails like [`Self::deprecations`].
    pub(crate) async fn listed_dates(
        &self,
        addr: &ModuleAddr,
    ) -> Result<BTreeMap<ModuleVersion, Timestamp>, Diagnostic> {
        match (self.supplying_mirror(addr).await?, &self.registry) {
            (Some(mirror), _) => mirror.stored_dates(addr).await,
            (None, Some(registry)) => {
                Ok(registry.available_versions(addr).await?.discovered.clone())
            }
            (None, None) => Ok(BTreeMap::new()),
        }
    }

    /// The newest versions in `available` that constraints and rules allow. `locked` is the version
    /// that a lock file has, to which the minimum age does not apply.
    ///
    /// Fails if a minimum age applies, and the request for a date fails.
    pub async fn select_latest(
        &self,
        addr: &ModuleAddr,
        constraints: &ModuleConstraints,
        (latest, prereleases): (LatestVersions, Prereleases),
        available: &[ModuleVersion],
        locked: Option<&ModuleVersion>,
    ) -> Result<VersionSelection<ModuleVersion>, ModuleInstallError> {
        let matching = constraints.matching(available, prereleases, prerelease_syntax(self.tool()));
        let check = async |version| self.admit_listed(addr, version, locked).await;
        select_latest(matching, latest, check).await
    }

    async fn admit_listed(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        locked: Option<&ModuleVersion>,
    ) -> Result<Admission, ModuleInstallError> {
        let purpose = Purpose::for_listed(locked == Some(version));
        self.admit_version(addr, version, purpose).await.map_err(ModuleInstallError::Call)
    }

    /// Asks Terraform's public registry for a date that the mirror lacks. No other registry has a
    /// date for every module.
    ///
    /// Without an answer the version counts as undated: the run that stored it has asked already,
    /// and mirrors of the first release must go on working in an air gap.
    pub(super) async fn registry_date(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        let Some(registry) = &self.registry else { return Ok(None) };
        if addr.hostname().for_comparison() != Tool::Terraform.default_host()
            || self.supplying_mirror(addr).await?.is_none()
        {
            return Ok(None);
        }

        Ok(registry.published_at(addr, version).await.unwrap_or_else(|error| {
            tracing::info!("cannot ask the registry for a date: {error}");
            None
        }))
    }

    /// When a version was released; `None` if the mirror or the registry does not report it.
    ///
    /// Fails if the mirror or the registry cannot be queried, or its response is invalid.
    pub async fn release_date(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        match (self.supplying_mirror(addr).await?, &self.registry) {
            (Some(mirror), _) => mirror.release_date(addr, version).await,
            (None, Some(registry)) => registry.published_at(addr, version).await,
            (None, None) => Ok(None),
        }
    }
}

/// How constraints have to name prereleases for `tool`.
pub fn prerelease_syntax(tool: Tool) -> PrereleaseSyntax {
    match tool {
        Tool::Terraform => PrereleaseSyntax::Bare,
        Tool::Tofu => PrereleaseSyntax::WithV,
    }
}
