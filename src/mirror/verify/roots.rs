//! `mirror verify` with targets: the mirror must have all packages in their [`MirrorRequirements`].
//!
//! Modules are read as `install --mirror` reads them. Provider packages are selected without a registry, and
//! `lock_files` checks them. A locked or exact version is required whatever the mirror has. For a version
//! range, the newest stored match is enough. The publisher's checksums say which platforms a release has.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use futures_util::{StreamExt, stream};

use provender_foundation::address::{
    ModuleSource, PackageId, PackagePattern, Platform, ProviderAddr,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, notice, warning, with_causes};
use provender_foundation::version::{ModuleVersion, Version};
use provender_packages::context::{FetchRules, MirrorLocation, RunContext};
use provender_packages::provider::{
    PackageSource, PlatformChoice, PolicySource, ProviderRequirement, RequirementKind,
    VersionCandidates, VersionChoice,
};
use provender_packages::report::{
    Action, Finding, FindingKind, FindingSubject, ModuleOutcome, Summary,
};
use provender_project::{
    CachedPackageLoader, CallPackage, NamedRoot, ParsedLockFile, ResolvedCall,
};

use crate::catalog::ProviderRelease;
use crate::index::join_quoted;
use crate::modules::{MirroredModules, ModuleMirrorRun, ModuleOptions};
use crate::requirements::{
    MirrorRequirements, NameSource, NamedPackages, RequirementOptions, StoredNames, TargetGroup,
    TargetGroups,
};
use crate::source::MirrorModules;
use crate::verify::unusable::{CandidateEntries, CandidateStatuses, exact_version};
use crate::{Catalog, CatalogId, EntryId, MirrorTargets, OpenMirrors};

const VERB: &str = "verify";

/// A mirror, and the targets that it must serve.
pub(super) struct CoverageVerifier<'a> {
    pub(super) location: &'a MirrorLocation,
    pub(super) targets: MirrorTargets<'a>,
    pub(super) all: TargetGroups<'a>,
    /// The platforms that the mirror has; `None` if it cannot be listed.
    pub(super) mirrored: Option<BTreeSet<Platform>>,
}

/// The provider packages that still have to be checked, and the results of checking modules and
/// selecting versions.
#[derive(Default)]
pub(super) struct CheckedRequirements {
    pub(super) locks: Vec<ParsedLockFile>,
    /// The required provider packages, each with the index ranges of the `locks` that it must
    /// match.
    pub(super) packages: BTreeMap<PackageId, Vec<Range<usize>>>,
    /// The required packages that are denied, so that `--fix` cannot add them.
    pub(super) denied: BTreeSet<PackageId>,
    /// The addresses and sources that are not checked because `direct` matches them.
    pub(super) direct: BTreeSet<String>,
    pub(super) findings: Vec<Finding>,
    pub(super) summary: Summary,
}

impl CheckedRequirements {
    /// Finds the required packages, and checks the modules among them. Asks no registry.
    pub(super) async fn find(
        context: &RunContext<'_>,
        check: &CoverageVerifier<'_>,
    ) -> Result<Self, Diagnostic> {
        let mut found = Self::default();
        found.summary.failures.clone_from(&check.all.unresolved);

        for group in check.all.groups.iter().filter(|group| !group.is_empty()) {
            Box::pin(found.add_group(context, check, group)).await?;
        }

        Ok(found)
    }

    async fn add_group(
        &mut self,
        context: &RunContext<'_>,
        check: &CoverageVerifier<'_>,
        group: &TargetGroup<'_>,
    ) -> Result<(), Diagnostic> {
        let CoverageVerifier { location, targets, .. } = *check;
        let fetch_rules = FetchRules::only_from(location);
        let sources = group.context.package_sources(fetch_rules)?;
        let mut clients = group.context.clients(fetch_rules)?;
        let reader = &OpenMirrors::for_run(context).reader(&sources, location);

        // A mirror without catalogs offers no modules.
        clients
            .modules
            .mirror
            .get_or_insert_with(|| Arc::new(MirrorModules::new(Arc::clone(reader))));

        let jobs = context.settings.jobs;
        let loader = CachedPackageLoader::new(&clients.modules, None, &context.temp_dir(), jobs);
        let module_options = ModuleOptions::new(group.context.tool, jobs, context.temp_dir());
        let run = ModuleMirrorRun::for_client(&loader, &module_options);

        let options = RequirementOptions {
            providers_only: targets.providers_only,
            ..RequirementOptions::new(VERB)
        };
        let own = StoredNames::new(context, location);
        let mut named = NamedPackages::new(group, options, NameSource::OwnMirror(&own)).await?;
        self.findings.extend(named.unmatched.iter().map(unmatched_pattern));

        let statuses = &CandidateStatuses { context: &group.context, reader };
        remove_unusable_modules(&mut named, statuses).await;

        // The run is a client of the mirror, so it stores nothing.
        let requirements =
            Box::pin(MirrorRequirements::find_and_store_modules(group, named, options, run)).await;

        self.summary.failures.extend(requirements.unresolved_errors(options));
        if !options.providers_only {
            for (root, call) in &requirements.calls {
                let version = call.version.as_ref();
                let is_denied = call.package.error().is_some()
                    && statuses.report_denied_call(&call.call, version).await;
                self.add_module(root, call, is_denied);
            }
        }
        self.add_named_modules(requirements.modules, statuses).await;

        let stored = StoredProviderSelector { check, group, source: &clients.source, statuses };
        let selected = stored.select(&requirements.providers, self).await;

        self.direct.extend(requirements.direct);

        let first = self.locks.len();
        self.locks.extend(requirements.locks);
        for id in selected {
            let catalog = CatalogId::Provider(id.addr.clone());
            let entry = EntryId::Provider(id.version.clone());
            if statuses.report_denial(&CandidateEntries::Exact(catalog, entry)).await {
                self.denied.insert(id.clone());
            }

            self.packages.entry(id).or_default().push(first..self.locks.len());
        }

        Ok(())
    }

    async fn add_named_modules(
        &mut self,
        modules: MirroredModules,
        statuses: &CandidateStatuses<'_>,
    ) {
        let mut denied = BTreeSet::new();
        for (subject, call, version) in modules.failed_calls {
            if statuses.report_denied_call(&call, version.as_ref()).await {
                denied.insert(subject);
            }
        }

        let unselected = modules.unselected.into_iter().map(|(module, error)| {
            let version = exact_version(module.request.constraints.as_ref());
            let addr = module.request.addr.to_string();
            ModuleOutcome::new(&addr, &addr, version.as_ref(), Action::Failed).failed(error)
        });

        for mut outcome in unselected.chain(modules.outcomes) {
            let missing = outcome.error.take_if(|error| error.kind().is_unavailable());
            if let Some(error) = missing {
                let mut finding = Finding::new(FindingKind::Missing, outcome.subject());
                finding.needs_manual_fix = denied.contains(&finding.subject);
                self.findings.push(finding.because(reason(&error)));
            }
            self.summary.modules.push(outcome);
        }

        self.summary.failures.extend(modules.failures);
    }

    fn add_module(&mut self, root: &NamedRoot, module: &ResolvedCall, is_denied: bool) {
        let version = called_version(module);
        let outcome = ModuleOutcome::for_call(&module.call, version.as_ref(), Action::Failed)
            .at_commit(module.locked_commit.as_ref());
        let mut outcome = ModuleOutcome { root: root.name.clone(), ..outcome };

        let ModuleOutcome { key, source, .. } = &outcome;
        let subject = outcome.subject();
        let finding =
            |kind| Finding { lock_name: root.name.clone(), ..Finding::new(kind, subject) };

        match &module.package {
            CallPackage::Hashed(_) | CallPackage::Installed if is_on_local_disk(module) => {
                let in_root =
                    root.name.as_ref().map(|name| format!(" in `{name}`")).unwrap_or_default();
                warning!(
                    "module `{key}` from `{source}`{in_root} is on a local disk and is not mirrored"
                )
                .hint("clients need it at the same path")
                .warn();
                outcome.action = Action::Skipped;
            }
            CallPackage::Hashed(_) | CallPackage::Installed => outcome.action = Action::Verified,
            CallPackage::Failed { mismatch: Some(mismatch), .. } => {
                self.findings.push(mismatch.describe(finding(FindingKind::Mismatch)).manual());
            }
            CallPackage::Failed { error, .. } if error.kind().is_unavailable() => {
                let missing = finding(FindingKind::Missing).because(reason(error));
                self.findings.push(Finding { needs_manual_fix: is_denied, ..missing });
            }
            // Another call of the same package has reported the reason.
            CallPackage::Failed { error, .. } if error.is_repeated() => {}
            CallPackage::Failed { error, .. } => {
                outcome.error = Some(root.error(VERB, error.clone()));
            }
            CallPackage::Unread => self.findings.push(finding(FindingKind::Missing)),
        }

        self.summary.modules.push(outcome);
    }
}

fn unmatched_pattern(pattern: &PackagePattern) -> Finding {
    let subject =
        FindingSubject { pattern: Some(pattern.to_string()), ..FindingSubject::default() };
    Finding::new(FindingKind::Missing, subject)
        .because("the mirror has no version that the block with this pattern selects")
}

async fn remove_unusable_modules(named: &mut NamedPackages, statuses: &CandidateStatuses<'_>) {
    for module in std::mem::take(&mut named.modules) {
        let candidates =
            CandidateEntries::for_module(&module.request.addr, module.request.constraints.as_ref());
        if !statuses.report_unusable(&candidates).await {
            named.modules.push(module);
        }
    }
}

fn called_version(module: &ResolvedCall) -> Option<ModuleVersion> {
    module.version.clone().or_else(|| exact_version(module.call.constraints.as_ref()))
}

/// The causes of an error whose own message only names the module.
fn reason(error: &Diagnostic) -> String {
    with_causes(error.chain().nth(1).unwrap_or(error))
}

fn is_on_local_disk(module: &ResolvedCall) -> bool {
    matches!(&module.call.source, ModuleSource::Remote(source) if source.is_local_path())
}

/// Selects, from the providers in a mirror, the packages that one target group requires.
struct StoredProviderSelector<'a> {
    check: &'a CoverageVerifier<'a>,
    group: &'a TargetGroup<'a>,
    source: &'a PolicySource,
    statuses: &'a CandidateStatuses<'a>,
}

impl StoredProviderSelector<'_> {
    /// Adds the failures to `found`, and a finding for each version constraint that no stored version meets.
    async fn select(
        &self,
        requirements: &[ProviderRequirement],
        found: &mut CheckedRequirements,
    ) -> BTreeSet<PackageId> {
        let releases = self.select_versions(requirements, found).await;
        let choice = self.required_platforms(requirements).await;

        let mut packages = BTreeSet::new();
        for ((addr, version), is_only_matched) in releases {
            let id =
                |platform| PackageId { addr: addr.clone(), version: version.clone(), platform };
            match self.release_platforms(addr, &version, &choice, is_only_matched).await {
                Ok(platforms) => packages.extend(platforms.into_iter().map(id)),
                Err(error) => found.summary.failures.push(error),
            }
        }
        packages
    }

    /// Selects a release for each requirement. The map's value says whether only patterns require
    /// that release.
    async fn select_versions<'r>(
        &self,
        requirements: &'r [ProviderRequirement],
        found: &mut CheckedRequirements,
    ) -> BTreeMap<(&'r ProviderAddr, Version), bool> {
        let results = stream::iter(requirements).map(|required| self.select_version(required));
        let results: Vec<_> = results.buffered(self.group.context.settings.jobs).collect().await;

        let first = found.findings.len();
        let mut releases = BTreeMap::new();
        for (ProviderRequirement { addr, constraints, kind, .. }, result) in
            requirements.iter().zip(results)
        {
            match result {
                Ok(Some(version)) => {
                    *releases.entry((addr, version)).or_insert(true) &= kind.is_from_pattern();
                }
                Ok(None) => {}
                Err(error) if error.kind().is_unavailable() => {
                    let candidates = CandidateEntries::for_provider(addr, constraints);
                    let needs_manual_fix = self.statuses.report_denial(&candidates).await;

                    let missing =
                        Finding::new(FindingKind::Missing, FindingSubject::provider(addr));
                    let finding =
                        Finding { needs_manual_fix, ..missing.because(with_causes(&error)) };
                    if !found.findings[first..].contains(&finding) {
                        found.findings.push(finding);
                    }
                }
                Err(error) => found.summary.failures.push(error),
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
        let entries = CandidateEntries::for_provider(addr, constraints);
        if required.kind != RequirementKind::Required
            && self.statuses.report_unusable(&entries).await
        {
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
            let names = join_quoted(platforms);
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
                    notice!("`{addr}` {version} is not published for {}", join_quoted(&skipped));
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
        self.statuses.reader.catalog(&id).await.unwrap_or_else(|error| {
            tracing::info!("{}", with_causes(&error));
            Arc::new(Catalog::new(id.clone()))
        })
    }
}
