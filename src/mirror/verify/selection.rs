//! Selects the required provider packages without a registry.
//!
//! A locked or exact version is required whatever the mirror has. For a version range, the newest
//! stored match is enough. The publisher's checksums say which platforms a release has.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::{StreamExt, stream};

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::version::Version;
use provender_packages::context::MirrorLocation;
use provender_packages::provider::{
    PackageSource, PlatformChoice, ProviderRequirement, RequirementKind, VersionCandidates,
    VersionChoice,
};
use provender_packages::report::{Finding, FindingKind, FindingSubject};

use crate::catalog::ProviderRelease;
use crate::requirements::{TargetGroup, TargetGroups};
use crate::source::MirrorReader;
use crate::verify::unusable::{CandidateEntries, note_unusable};
use crate::{Catalog, CatalogId, MirrorTargets};

/// A mirror, and the targets that it must serve.
pub(super) struct CoverageVerifier<'a> {
    pub(super) location: &'a MirrorLocation,
    pub(super) targets: MirrorTargets<'a>,
    pub(super) all: TargetGroups<'a>,
    /// The platforms that the mirror has; `None` if it cannot be listed.
    pub(super) mirrored: Option<BTreeSet<Platform>>,
}

/// Selects, from the providers in a mirror, the packages that one target group requires.
pub(super) struct StoredProviderSelector<'a> {
    pub(super) check: &'a CoverageVerifier<'a>,
    pub(super) group: &'a TargetGroup<'a>,
    pub(super) source: &'a dyn PackageSource,
    pub(super) reader: &'a MirrorReader,
}

#[derive(Default)]
pub(super) struct SelectedPackages {
    pub(super) packages: BTreeSet<PackageId>,
    /// A finding for each version constraint that no stored version meets.
    pub(super) findings: Vec<Finding>,
    pub(super) failures: Vec<Diagnostic>,
}

impl StoredProviderSelector<'_> {
    pub(super) async fn select(&self, requirements: &[ProviderRequirement]) -> SelectedPackages {
        let mut selected = SelectedPackages::default();
        let releases = self.select_versions(requirements, &mut selected).await;
        let choice = self.required_platforms(requirements).await;

        for ((addr, version), is_only_matched) in releases {
            match self.release_platforms(addr, &version, &choice, is_only_matched).await {
                Ok(platforms) => selected.packages.extend(platforms.into_iter().map(|platform| {
                    PackageId { addr: addr.clone(), version: version.clone(), platform }
                })),
                Err(error) => selected.failures.push(error),
            }
        }

        selected
    }

    /// Selects a release for each requirement. The map's value says whether only patterns require
    /// that release.
    async fn select_versions<'r>(
        &self,
        requirements: &'r [ProviderRequirement],
        selected: &mut SelectedPackages,
    ) -> BTreeMap<(&'r ProviderAddr, Version), bool> {
        let results = stream::iter(requirements).map(|required| self.select_version(required));
        let results: Vec<_> = results.buffered(self.group.context.settings.jobs).collect().await;

        let mut releases = BTreeMap::new();
        for (ProviderRequirement { addr, constraints, kind, .. }, result) in
            requirements.iter().zip(results)
        {
            match result {
                Ok(Some(version)) => {
                    *releases.entry((addr, version)).or_insert(true) &= kind.is_from_pattern();
                }
                Ok(None) => {}
                Err(error) if error.kind() == ErrorKind::NotFound => {
                    let candidates = CandidateEntries::for_provider(addr, constraints);
                    let needs_manual_fix =
                        candidates.report_denial(&self.group.context, self.reader).await;

                    let missing =
                        Finding::new(FindingKind::Missing, FindingSubject::provider(addr));
                    let finding =
                        Finding { needs_manual_fix, ..missing.because(with_causes(&error)) };
                    if !selected.findings.contains(&finding) {
                        selected.findings.push(finding);
                    }
                }
                Err(error) => selected.failures.push(error),
            }
        }

        releases
    }

    /// Selects the version that the mirror must have. `None` if the provider is optional, and all
    /// its matching versions are denied, held back or deleted.
    async fn select_version(
        &self,
        required: &ProviderRequirement,
    ) -> Result<Option<Version>, Diagnostic> {
        let ProviderRequirement { addr, constraints, choice, previous, .. } = required;
        let context = &self.group.context;
        let entries = CandidateEntries::for_provider(addr, constraints);
        if required.kind != RequirementKind::Required
            && entries.are_unusable(context, self.reader).await
        {
            note_unusable(context, &addr.to_string());
            return Ok(None);
        }

        if let Some(exact) = choice.choose(&constraints.exact_version()).first() {
            return Ok(Some(Version::clone(exact)));
        }

        let stored = self.source.available_versions(addr).await?;
        let candidates = VersionCandidates::new(self.source, addr, &stored, previous.as_ref());
        let choice =
            if let VersionChoice::Latest(_) = choice { &VersionChoice::Newest } else { choice };
        candidates.select_one(constraints, choice).await.map(Some)
    }

    /// Chooses the platforms to verify. If none are configured and the mirror cannot be listed,
    /// takes them from the catalogs of the required providers.
    async fn required_platforms(&self, requirements: &[ProviderRequirement]) -> PlatformChoice {
        let CoverageVerifier { targets, all, mirrored, .. } = self.check;
        let context = &self.group.context;

        let mut platforms = mirrored.clone().unwrap_or_default();
        if mirrored.is_some() || context.named_platforms().is_some() || requirements.is_empty() {
            return targets.platforms(self.group, all, &platforms);
        }

        for addr in requirements.iter().map(|required| &required.addr).collect::<BTreeSet<_>>() {
            let catalog = self.catalog(addr).await;
            platforms.extend(catalog.releases().flat_map(ProviderRelease::stored_platforms));
        }

        let choice = targets.platforms(self.group, all, &platforms);
        if let PlatformChoice::Listed(platforms) = &choice {
            let names = quote(platforms);
            context
                .note(&format!("note: checking {names}; name other platforms with `--platform`"));
        }
        choice
    }

    async fn release_platforms(
        &self,
        addr: &ProviderAddr,
        version: &Version,
        choice: &PlatformChoice,
        is_only_matched: bool,
    ) -> Result<BTreeSet<Platform>, Diagnostic> {
        let catalog = self.catalog(addr).await;
        let published =
            catalog.release(version).and_then(|release| release.published_platforms(addr));

        match (choice, published) {
            (PlatformChoice::Listed(listed), Some(published)) => {
                if listed.is_disjoint(&published) && !is_only_matched {
                    return Ok(listed.clone());
                }

                let mut skipped = listed - &published;
                skipped.retain(Platform::has_go_names);
                if !skipped.is_empty() {
                    let addr = addr.for_display(self.group.context.tool);
                    tracing::warn!("`{addr}` {version} is not published for {}", quote(&skipped));
                }
                Ok(listed - &skipped)
            }
            (PlatformChoice::Listed(listed), None) => Ok(listed.clone()),
            (PlatformChoice::All, Some(published)) => Ok(published),
            (PlatformChoice::All, None) => Err(ErrorKind::Difference
                .error(format!(
                    "the mirror lacks the checksums that list the platforms of `{addr}` {version}"
                ))
                .hint("add the release with `provender mirror`, or name each platform")),
        }
    }

    /// Reads a provider's catalog. Returns an empty catalog on an error, which the later check of
    /// the packages reports.
    async fn catalog(&self, addr: &ProviderAddr) -> Arc<Catalog> {
        let id = CatalogId::Provider(addr.clone());
        self.reader.catalog(&id).await.unwrap_or_else(|error| {
            tracing::info!("{}", with_causes(&error));
            Arc::new(Catalog::new(id.clone()))
        })
    }
}

fn quote(platforms: &BTreeSet<Platform>) -> String {
    platforms.iter().map(|platform| format!("`{platform}`")).collect::<Vec<_>>().join(", ")
}
