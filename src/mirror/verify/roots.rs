//! `mirror verify` with targets: the mirror must have all packages in their [`MirrorRequirements`].
//!
//! Modules are read as `install --mirror` reads them. `selection` finds the packages of providers,
//! and `lock_files` checks them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{ModuleSource, PackageId, PackagePattern};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, warning, with_causes};
use provender_foundation::version::ModuleVersion;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::report::{
    Action, Finding, FindingKind, FindingSubject, ModuleOutcome, Summary,
};
use provender_project::{
    CachedPackageLoader, CallPackage, NamedRoot, ParsedLockFile, ResolvedCall,
};

use crate::modules::{MirroredModules, ModuleMirrorRun, ModuleOptions};
use crate::requirements::{
    MirrorRequirements, NameSource, NamedPackages, RequirementOptions, StoredNames, TargetGroup,
};
use crate::source::{MirrorModules, MirrorReader};
use crate::verify::selection::{CoverageVerifier, StoredProviderSelector};
use crate::verify::unusable::{CandidateEntries, exact_version, note_unusable};
use crate::{CatalogId, EntryId, OpenMirrors};

const VERB: &str = "verify";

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

        remove_unusable_modules(&mut named, &group.context, reader).await;

        // The run is a client of the mirror, so it stores nothing.
        let requirements =
            Box::pin(MirrorRequirements::find_and_store_modules(group, named, options, run)).await;

        self.summary.failures.extend(requirements.unresolved_errors(options));
        if !options.providers_only {
            for (root, call) in &requirements.calls {
                let version = call.version.as_ref();
                let is_denied = call.package.error().is_some()
                    && report_denied_call(&group.context, reader, &call.call, version).await;
                self.add_module(root, call, is_denied);
            }
        }
        self.add_named_modules(requirements.modules, &group.context, reader).await;

        let stored = StoredProviderSelector { check, group, source: &*clients.source, reader };
        let selected = stored.select(&requirements.providers).await;
        self.findings.extend(selected.findings);
        self.summary.failures.extend(selected.failures);

        self.direct.extend(requirements.direct);

        let first = self.locks.len();
        self.locks.extend(requirements.locks);
        for id in selected.packages {
            let catalog = CatalogId::Provider(id.addr.clone());
            let entry = EntryId::Provider(id.version.clone());
            if CandidateEntries::Exact(catalog, entry).report_denial(&group.context, reader).await {
                self.denied.insert(id.clone());
            }

            self.packages.entry(id).or_default().push(first..self.locks.len());
        }

        Ok(())
    }

    async fn add_named_modules(
        &mut self,
        modules: MirroredModules,
        context: &RunContext<'_>,
        reader: &MirrorReader,
    ) {
        let mut denied = BTreeSet::new();
        for (outcome, call, version) in &modules.failed_calls {
            if report_denied_call(context, reader, call, version.as_ref()).await {
                denied.insert(outcome.subject());
            }
        }

        let unselected = modules.unselected.into_iter().map(|(module, error)| {
            let version = exact_version(module.request.constraints.as_ref());
            let addr = module.request.addr.to_string();
            ModuleOutcome::new(&addr, &addr, version.as_ref(), Action::Failed).failed(error)
        });

        for mut outcome in unselected.chain(modules.outcomes) {
            let missing = outcome.error.take_if(|error| error.kind() == ErrorKind::NotFound);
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
            CallPackage::Failed { error, .. } if error.kind() == ErrorKind::NotFound => {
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

async fn remove_unusable_modules(
    named: &mut NamedPackages,
    context: &RunContext<'_>,
    reader: &MirrorReader,
) {
    for module in std::mem::take(&mut named.modules) {
        let candidates =
            CandidateEntries::for_module(&module.request.addr, module.request.constraints.as_ref());
        if candidates.are_unusable(context, reader).await {
            note_unusable(context, &module.request.addr.to_string());
        } else {
            named.modules.push(module);
        }
    }
}

async fn report_denied_call(
    context: &RunContext<'_>,
    reader: &MirrorReader,
    call: &UnresolvedCall,
    version: Option<&ModuleVersion>,
) -> bool {
    let Some(candidates) = CandidateEntries::for_call(call, version) else { return false };
    candidates.report_denial(context, reader).await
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
