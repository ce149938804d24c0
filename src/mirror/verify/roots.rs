//! `mirror verify` for root modules: the mirror must have their [`Needs`].
//!
//! Modules are read as `install --mirror` reads them. `lock_files` checks the providers.

use std::collections::BTreeSet;
use std::sync::Arc;

use provender_configuration::lockfile::Locks;
use provender_foundation::address::{ModuleSource, PackageId};
use provender_foundation::diagnostic::{Diagnostic, ExitCode, Scope, with_causes};
use provender_foundation::version::Prereleases;
use provender_packages::context::{MirrorLocation, Purpose};
use provender_packages::provider::{PlatformChoice, ProviderRequirement, VersionChoice, resolve};
use provender_packages::report::{
    Action, Finding, FindingKind, FindingSubject, ModuleOutcome, ModuleSubject, Summary,
};
use provender_project::{
    CachedSupplier, CallPackage, DependencyScope, LockFileLocation, ModuleFiles, ModuleReading,
    NamedRoot, Needs, ParsedLockFile, ResolvedCall, find_needs,
};

use crate::MirrorContext;
use crate::modules::warn_of_local_disk;
use crate::wanted::roots::{unknown_provider_errors, warn_if_stale};
use crate::wanted::targets::{TargetGroup, TargetGroups};

const VERB: &str = "verify";

/// The providers that root modules need, and the results for their modules.
#[derive(Default)]
pub(super) struct CheckedNeeds {
    /// For each root module, the needed entries that have hashes.
    pub(super) locks: Vec<ParsedLockFile>,
    /// The needed packages that have no locked hashes.
    pub(super) unlocked: BTreeSet<PackageId>,
    pub(super) findings: Vec<Finding>,
    pub(super) summary: Summary,
}

impl CheckedNeeds {
    /// Finds the needs of all root modules, and checks the modules among them unless `scope` has
    /// only providers. Asks no registry.
    pub(super) async fn find(
        context: &MirrorContext<'_>,
        location: &MirrorLocation,
        targets: &TargetGroups<'_>,
        scope: DependencyScope,
    ) -> Result<Self, Diagnostic> {
        let mut found = Self::default();
        found.summary.failures.extend(targets.unreadable.clone());

        for group in targets.groups.iter().filter(|group| !group.roots.is_empty()) {
            found.add_group(context, location, group, scope).await?;
        }

        Ok(found)
    }

    async fn add_group(
        &mut self,
        context: &MirrorContext<'_>,
        location: &MirrorLocation,
        group: &TargetGroup<'_>,
        scope: DependencyScope,
    ) -> Result<(), Diagnostic> {
        let purpose = Purpose::VerifyMirror(location);
        let mut clients = group.context.clients(purpose)?;
        if clients.modules.mirror.is_none() {
            let sources = group.context.package_sources(purpose)?;
            clients.modules.mirror = Some(context.mirrors().modules(&sources, location));
        }

        let jobs = context.settings.jobs;
        let supplier = &CachedSupplier::new(&clients.modules, None, &context.temp_dir(), jobs);
        let is_providers_only = scope == DependencyScope::Providers;
        let files = if is_providers_only {
            ModuleFiles::PackagesOrInstalled
        } else {
            ModuleFiles::Mirrored
        };
        let reading = ModuleReading { supplier, files, verb: VERB, jobs };

        let mut unlocked = Vec::new();
        for (root, needs) in
            group.roots.iter().zip(Box::pin(find_needs(&group.roots, reading)).await)
        {
            warn_if_stale(root, &needs);
            unlocked.extend(self.add_providers(root, &needs));

            if is_providers_only {
                self.summary.failures.extend(unknown_provider_errors(root, &needs, VERB));
            } else {
                needs.modules.iter().for_each(|module| self.add_module(root, module));
                self.summary.failures.extend(needs.unknown_modules);
            }
            self.summary.failures.extend(needs.unknown);
        }

        let platforms = PlatformChoice::Listed(group.context.platforms());
        let selected =
            resolve(&*clients.source, &unlocked, &platforms, Prereleases::ExactOnly, jobs).await;
        self.unlocked.extend(selected.packages);
        self.summary.failures.extend(selected.failures);
        Ok(())
    }

    /// Adds the locked providers, and returns the requirements that have no locked hashes.
    fn add_providers(&mut self, root: &NamedRoot, needs: &Needs) -> Vec<ProviderRequirement> {
        let mut locks = Locks::default();
        let mut unlocked = Vec::new();

        for provider in &needs.providers {
            for requirement in provider.requirements(root.name.as_deref().unwrap_or(".")) {
                match (&requirement.choice, &provider.lock) {
                    (VersionChoice::Exactly(_), Some(lock)) if !lock.hashes.is_empty() => {
                        locks.providers.insert(provider.addr.clone(), Arc::clone(lock));
                    }
                    (_, _) => unlocked.push(requirement),
                }
            }
        }

        let location = LockFileLocation::for_root(root.name.clone(), &root.module);
        self.locks.push(ParsedLockFile::from_locks(location, locks));
        unlocked
    }

    fn add_module(&mut self, root: &NamedRoot, module: &ResolvedCall) {
        let outcome =
            ModuleOutcome::for_call(&module.call, module.version.as_ref(), Action::Failed);
        let mut outcome = ModuleOutcome { root: root.name.clone(), ..outcome };

        let ModuleOutcome { key, source, version, .. } = &outcome;
        let subject =
            ModuleSubject { key: key.clone(), source: source.clone(), version: version.clone() };
        let subject = FindingSubject { module: Some(subject), ..FindingSubject::default() };
        let finding =
            |kind| Finding { lock_name: root.name.clone(), ..Finding::new(kind, subject) };

        match &module.package {
            CallPackage::Hashed(_) | CallPackage::Installed if is_on_local_disk(module) => {
                let place =
                    root.name.as_ref().map(|name| format!(" in `{name}`")).unwrap_or_default();
                warn_of_local_disk(&format!("module `{key}` from `{source}`{place}"));
                outcome.action = Action::Skipped;
            }
            CallPackage::Hashed(_) | CallPackage::Installed => outcome.action = Action::Verified,
            CallPackage::Failed { mismatch: Some(mismatch), .. } => {
                self.findings.push(finding(FindingKind::Mismatch).because(mismatch).manual());
            }
            CallPackage::Failed { error, .. } if error.exit_code() == ExitCode::NotFound => {
                let cause = error.chain().nth(1).unwrap_or(error);
                self.findings.push(finding(FindingKind::Missing).because(with_causes(cause)));
            }
            // Another call of the same package has reported the reason.
            CallPackage::Failed { error, .. } if is_repeated(error) => {}
            CallPackage::Failed { error, .. } => {
                outcome.error = Some(root.error(VERB, error.clone()));
            }
            CallPackage::Unread => self.findings.push(finding(FindingKind::Missing)),
        }

        self.summary.modules.push(outcome);
    }
}

fn is_on_local_disk(module: &ResolvedCall) -> bool {
    matches!(&module.call.source, ModuleSource::Remote(source) if source.is_local_path())
}

fn is_repeated(error: &Diagnostic) -> bool {
    error.chain().any(|cause| cause.scope() == Some(&Scope::Package))
}
