//! Mirrors modules that are named by their addresses: walks a tree for each version, level by
//! level.

use futures_util::{StreamExt as _, stream};

use provender_configuration::clear_parse_cache;
use provender_foundation::diagnostic::{Classify, Diagnostic, Location};
use provender_foundation::task::{contain_panic, run_blocking};
use provender_foundation::version::{LatestVersions, ModuleVersion};
use provender_packages::module::{
    FetchedModulePackage, ModuleDownloadError, ModuleInstallError, ModuleJob, ModuleVisitor,
    OfflineVersions, ResolvedModuleJob, VisitDriver, module_versions_error, visit_modules,
};
use provender_packages::provider::VersionLimit;
use provender_packages::report::{Action, ModuleOutcome, is_broken_release};
use provender_project::{LoadedPackage, PackageLoader};

use crate::modules::ModuleMirrorRequirement;
use crate::modules::packages::CallLabels;
use crate::modules::run::{MirrorRoute, ModuleMirrorRun};
use crate::modules::tree::MirroredModuleTree;
use crate::{CatalogId, EntryId, OmissionReason, Overwrite, PackageName};

/// The versions of one module that a run mirrors, or the reason for mirroring none.
enum SelectedModuleVersions {
    /// The selected versions, newest first.
    Versions(Vec<ModuleVersion>),
    /// No version is mirrored. That is no error, because the module was only matched by a pattern.
    Skipped(OmissionReason),
}

/// How many versions are walked together, unless there are more jobs. Their parsed files are in
/// memory at once, and their packages are unpacked on disk.
const BATCH_LEN: usize = 48;

impl ModuleMirrorRun<'_> {
    /// Stores the requested versions of `modules`.
    pub(crate) async fn store_named_modules(&mut self, modules: &[ModuleMirrorRequirement]) {
        let stored;
        let offline = match self.access {
            MirrorRoute::Storage(_, versions) => {
                stored = versions;
                OfflineVersions::Mirror(&stored)
            }
            MirrorRoute::Client(loader) => loader.offline_versions(),
        };

        let walk = NamedModuleWalk { run: self, trees: Vec::new() };
        Box::pin(walk.store(modules, offline)).await;
    }
}

struct NamedModuleWalk<'w, 'r> {
    run: &'w mut ModuleMirrorRun<'r>,
    trees: Vec<MirroredModuleTree>,
}

impl NamedModuleWalk<'_, '_> {
    async fn store(mut self, modules: &[ModuleMirrorRequirement], offline: OfflineVersions<'_>) {
        let jobs = self.run.options.jobs;
        let selecting = stream::iter(modules)
            .map(|module| contain_panic(self.select_versions(module, offline)));
        let selections: Vec<_> = selecting.buffered(jobs).collect().await;

        for (module, selection) in modules.iter().zip(selections) {
            match selection.unwrap_or_else(|panic| Err(panic.into())) {
                Ok(SelectedModuleVersions::Versions(selected)) => {
                    let selected = self.skip_later_twins(module, selected).await;
                    self.store_in_batches(module, selected, offline).await;
                }
                Ok(SelectedModuleVersions::Skipped(reason)) => {
                    let name = PackageName::new(module.request.addr.to_string());
                    self.run.results.skipped.omit(name, reason);
                }
                Err(source) => {
                    let error = module_versions_error(&module.request.addr, source);
                    self.run.results.unselected.push((module.clone(), error));
                }
            }
        }

        self.store_trees(offline).await;
    }

    /// Leaves out those of several `versions` that clients would take for stored ones. A version that
    /// the user names is compared by its files instead.
    async fn skip_later_twins(
        &mut self,
        module: &ModuleMirrorRequirement,
        mut versions: Vec<ModuleVersion>,
    ) -> Vec<ModuleVersion> {
        let MirrorRoute::Storage(_, stored) = self.run.access else { return versions };
        if module.limit == VersionLimit::Default || self.run.options.overwrite == Overwrite::Replace
        {
            return versions;
        }

        // The writer reports a catalog that cannot be read.
        let id = CatalogId::Module(module.request.addr.clone());
        let Ok(snapshot) = stored.mirror.read(&id).await else { return versions };

        versions.retain(|version| {
            let entry = EntryId::Module(version.normalized());
            let is_twin = snapshot.catalog.is_later_twin(&entry);
            if is_twin {
                let name = PackageName::for_entry(&snapshot.catalog, &entry);
                self.run.results.skipped.omit(name, OmissionReason::Twin);
            }
            !is_twin
        });
        versions
    }

    /// Stores all modules that the pending trees call, and writes their catalogs after each level.
    /// Then collects the provider requirements and failures of the trees, and drops them.
    async fn store_trees(&mut self, offline: OfflineVersions<'_>) {
        let ModuleMirrorRun { origins, options, .. } = *self.run;
        let visit = VisitDriver { visitor: &mut *self, resolver: origins, offline };
        Box::pin(visit_modules(vec![visit], options.jobs)).await;

        for mut tree in std::mem::take(&mut self.trees) {
            self.run.access.scratch().redact_paths(&mut tree.walk);

            let results = &mut self.run.results;
            results.providers.extend(tree.into_requirements(&mut results.failures));
        }
    }

    /// Adds a tree for each version, and stores each batch that is full.
    async fn store_in_batches(
        &mut self,
        module: &ModuleMirrorRequirement,
        versions: Vec<ModuleVersion>,
        offline: OfflineVersions<'_>,
    ) {
        for (index, version) in versions.into_iter().enumerate() {
            if module.except.as_ref() != Some(&version) {
                let mut tree = MirroredModuleTree::new(module, version, self.run.options.tool);
                // Only the newest version of a named module is essential. For a root module, these
                // versions all come on top of the version that it selects.
                tree.is_optional = index > 0 || module.required_by.is_some();
                self.trees.push(tree);
            }

            if self.trees.len() >= BATCH_LEN.max(self.run.options.jobs) {
                self.store_trees(offline).await;

                clear_parse_cache();
                if let MirrorRoute::Storage(packages, _) = &mut self.run.access {
                    packages.discard_unpacked().await;
                }
            }
        }
    }

    async fn select_versions(
        &self,
        module: &ModuleMirrorRequirement,
        offline: OfflineVersions<'_>,
    ) -> Result<SelectedModuleVersions, ModuleInstallError> {
        let addr = &module.request.addr;
        let constraints = &module.request.constraints.clone().unwrap_or_default();
        let latest = match module.limit {
            VersionLimit::Default => LatestVersions::ONE,
            VersionLimit::Latest(latest) => latest,
        };

        let origins = self.run.origins;
        let may_skip = module.is_matched && origins.mirror.is_none() && !origins.is_offline();
        let offered = match origins.available_versions(addr, offline).await {
            Err(error) if may_skip => {
                let rules = origins.policy.operator_rules();
                let reason = OmissionReason::from_module_error(&error.to_diagnostic(), addr, rules);
                return reason.map(SelectedModuleVersions::Skipped).ok_or(error);
            }
            offered => offered?,
        };

        let selection = (latest, self.run.options.prereleases);
        let locked = module.except.as_ref();
        let chosen = origins.select_latest(addr, constraints, selection, &offered, locked).await?;

        let is_named = module.limit == VersionLimit::Default && constraints.is_exact();
        if chosen.has_only_unusable() && (module.is_matched || !is_named) {
            return Ok(SelectedModuleVersions::Versions(Vec::new()));
        }

        let versions = chosen.into_versions(origins.policy.warnings())?;

        if versions.is_empty() && may_skip {
            return Ok(SelectedModuleVersions::Skipped(OmissionReason::NoRelease));
        }
        if versions.is_empty() && locked.is_none() {
            // No version matches. Select again as for a `module` block, to get the same error
            // message.
            origins.select_version(addr, Some(constraints), offline, None).await?;
        }

        Ok(SelectedModuleVersions::Versions(versions))
    }

    /// Finds the called module's directory in its package, and records it in the call's tree.
    async fn record_module(
        &mut self,
        job: &ModuleJob,
        FetchedModulePackage { downloaded, subdir }: FetchedModulePackage,
    ) -> Result<(), ModuleDownloadError> {
        let root = &downloaded.root_dir;
        let dir = root.clone();
        let found = run_blocking(move || subdir.find(&dir)).await?;

        let tree = &mut self.trees[job.tree_index];
        tree.record_module(&job.call, root, &found.to_path(root), job.version.as_ref());
        Ok(())
    }

    fn outcome(&self, job: &ModuleJob, action: Action) -> ModuleOutcome {
        let source = job.call.source.redacted();
        ModuleOutcome::new(self.trees.key(job), source, job.version.as_ref(), action)
    }

    fn fail(&mut self, job: &ModuleJob, source: ModuleInstallError) {
        let tree = &self.trees[job.tree_index];
        let file = self.run.access.scratch().display_path(&job.call.location.file);
        let position = Location::new(file, job.call.location.line).to_string();
        let label = tree.label(&job.call, job.version.as_ref(), &position);

        let verb = match self.run.access {
            MirrorRoute::Storage(..) => "mirror",
            MirrorRoute::Client(_) => "verify",
        };
        let is_too_new = source.is_too_new();
        let error = Diagnostic::from(source).context(format!("cannot {verb} {label}"));

        let is_broken =
            if tree.is_optional { error.is_permanent() } else { is_broken_release(&error) };
        let hint = if is_broken && !is_too_new { tree.deny_hint() } else { None };

        let outcome = self.outcome(job, Action::Failed);
        let failed = (outcome.subject(), job.call.clone(), job.version.clone());
        self.run.results.failed_calls.push(failed);

        self.run.results.outcomes.push(outcome.failed(error.with_hints(hint)));
        self.trees[job.tree_index].walk.skip_call(&job.call.key);
    }
}

impl CallLabels for Vec<MirroredModuleTree> {
    fn key(&self, job: &ModuleJob) -> String {
        self[job.tree_index].display_key(&job.call.key)
    }

    fn required_by(&self, job: &ModuleJob) -> Option<&String> {
        let module = &self[job.tree_index].module;
        module.required_by.as_ref().or(module.listed_in.as_ref())
    }
}

impl ModuleVisitor for NamedModuleWalk<'_, '_> {
    type Module = Option<FetchedModulePackage>;
    type Error = ModuleInstallError;

    async fn next_calls(&mut self) -> Option<Vec<ModuleJob>> {
        // List the packages of the previous level now, so that a killed run keeps its progress.
        let failures = self.run.access.write_catalogs().await;
        self.run.results.failures.extend(failures);

        let mut jobs = Vec::new();
        for (tree_index, tree) in self.trees.iter_mut().enumerate() {
            for call in tree.walk.advance() {
                let version = tree.fixed_version(&call).cloned();
                jobs.push(ModuleJob { tree_index, version, ..ModuleJob::new(call, None) });
            }
        }

        (!jobs.is_empty()).then_some(jobs)
    }

    async fn fetch(&self, calls: Vec<ResolvedModuleJob>) -> Vec<(ModuleJob, LoadedPackage)> {
        self.run.access.store_and_load(calls, &self.trees).await
    }

    async fn record(&mut self, job: ModuleJob, result: LoadedPackage) {
        match result {
            Ok(Some(package)) => {
                if let Err(error) = self.record_module(&job, package).await {
                    self.fail(&job, error.into());
                } else if matches!(self.run.access, MirrorRoute::Client(_)) {
                    let outcome = self.outcome(&job, Action::Verified);
                    self.run.results.outcomes.push(outcome);
                }
            }
            Ok(None) => self.trees[job.tree_index].walk.skip_call(&job.call.key),
            Err(error) => self.fail(&job, error),
        }
    }
}
