//! Mirrors modules: walks all trees level by level, and handles each package once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::address::{ModuleAddr, ModuleSource};
use crate::diagnostic::Diagnostic;
use crate::fs::run_blocking;
use crate::lockfile::LockedModule;
use crate::mirror::modules::expected::ExpectedModule;
use crate::mirror::modules::mirror_tree::{MirrorTree, Start};
use crate::mirror::modules::request::{
    Dependencies, MirrorModulesRequest, ModuleMirrorRequirement,
};
use crate::mirror::modules::requirements::MirroredModules;
use crate::mirror::modules::rules::DeniedModules;
use crate::mirror::modules::writer::{ModuleMirrorWriter, StoredPackage, mirror_error};
use crate::mirror::store::{MirrorStore, ModuleMirror};
use crate::module::{
    MirroredVersions, ModuleFetchError, ModuleInstallError, ModuleJob, ModulePackage,
    ModuleResolver, ModuleVisitor, OfflineVersions, ResolvedModuleJob, Subdir,
    module_versions_error, visit_modules,
};
use crate::provider::VersionLimit;
use crate::report::{Action, ModuleOutcome, Reporter};
use crate::version::{LatestVersions, ModuleConstraints, ModuleVersion};
use futures_util::future::BoxFuture;

/// Adds modules, and everything that they call, to the mirror.
pub(crate) async fn mirror_modules(
    origins: &ModuleResolver,
    store: &MirrorStore,
    reporter: &dyn Reporter,
    request: &MirrorModulesRequest,
) -> MirroredModules {
    mirror_with(ModuleMirrorWriter::new(origins, store, reporter, request), request).await
}

/// Like [`mirror_modules`], with the settings of `packages`.
pub(super) async fn mirror_with(
    packages: ModuleMirrorWriter<'_>,
    request: &MirrorModulesRequest,
) -> MirroredModules {
    let origins = packages.origins;
    let mut run = ModuleMirrorRun {
        packages,
        request,
        trees: Vec::new(),
        failures: Vec::new(),
        done: Mutex::default(),
        outcomes: Vec::new(),
        widened: BTreeSet::new(),
    };
    let denied = DeniedModules::new();
    let mut failures = run.packages.apply_rules(&denied).await.all;
    run.start().await;
    let mirror = run.packages.store.clone();
    visit_modules(&mut run, origins, OfflineVersions::Mirror(&mirror), request.jobs).await;
    if !origins.policy.rules.rules.is_empty() {
        // The run may have met more denied versions, and there may be others for clients to see.
        failures = run.packages.apply_rules(&denied).await.all;
    }
    run.failures.extend(failures);
    for tree in &mut run.trees {
        run.packages.scratch.redact_paths(&mut tree.walk);
    }
    let hosts = run.trees.iter().flat_map(|tree| tree.walk.first_party_hosts());
    origins.trust_hosts(hosts);
    run.outcomes
        .sort_by(|a, b| (&a.source, &a.version, &a.key).cmp(&(&b.source, &b.version, &b.key)));
    MirroredModules { outcomes: run.outcomes, failures: run.failures, trees: run.trees }
}

/// What happened to a package.
#[derive(Clone)]
enum PackageState {
    /// It is in the mirror.
    Present(Arc<StoredPackage>),
    /// It would be fetched.
    Planned,
    /// The reason is reported with one of its calls.
    Failed,
}

/// The module of a call.
struct MirroredCall {
    package: PackageState,
    subdir: Subdir,
    /// The result for the package, which only one of its calls has.
    outcome: Option<ModuleOutcome>,
}

struct ModuleMirrorRun<'r> {
    packages: ModuleMirrorWriter<'r>,
    request: &'r MirrorModulesRequest,
    trees: Vec<MirrorTree>,
    failures: Vec<Diagnostic>,
    /// By name.
    done: Mutex<BTreeMap<String, PackageState>>,
    outcomes: Vec<ModuleOutcome>,
    /// Modules for which further versions have been requested.
    widened: BTreeSet<(ModuleAddr, String)>,
}

impl ModuleMirrorRun<'_> {
    async fn start(&mut self) {
        for root in &self.request.roots {
            match MirrorTree::for_root(root.clone(), self.request.options) {
                Ok(tree) => self.trees.push(tree),
                Err(error) => self.failures.push(error),
            }
        }
        for ModuleMirrorRequirement { request: module, options } in &self.request.modules {
            let constraints = module.constraints.clone().unwrap_or_default();
            match self.versions(&module.addr, &constraints, *options).await {
                Ok(versions) => self.add_versions(&module.addr, versions),
                Err(source) => self.failures.push(module_versions_error(&module.addr, source)),
            }
        }
    }

    fn add_versions(&mut self, addr: &ModuleAddr, versions: Vec<ModuleVersion>) {
        for version in versions {
            let tree = MirrorTree::for_version(addr, version, self.request.tool);
            self.trees.push(tree);
        }
    }

    /// The requested versions of a module, newest first.
    async fn versions(
        &self,
        addr: &ModuleAddr,
        constraints: &ModuleConstraints,
        options: VersionLimit,
    ) -> Result<Vec<ModuleVersion>, ModuleInstallError> {
        let latest = match options {
            VersionLimit::Default => LatestVersions::ONE,
            VersionLimit::Latest(latest) => latest,
        };
        let origins = self.packages.origins;
        let offline = OfflineVersions::Mirror(&self.packages.store);
        let offered = origins.available_versions(addr, offline).await?;
        let how = (latest, self.request.prereleases);
        let chosen = origins.select_latest(addr, constraints, how, &offered, None).await?;
        let versions = chosen.into_versions()?;
        if versions.is_empty() {
            // Returns the same error as for a call.
            origins.select_version(addr, Some(constraints), offline, None).await?;
        }
        Ok(versions)
    }

    fn locked(&self, wanted: &ModuleJob) -> Option<&LockedModule> {
        self.trees[wanted.tree_index].locked(&wanted.call, wanted.version.as_ref())
    }

    /// Adds further versions of the modules that root modules call, if more than one is requested.
    async fn widen(&mut self, wanted: &ModuleJob) {
        let (ModuleSource::Registry(module), Start::Root(_), Some(selected)) =
            (&wanted.call.source, &self.trees[wanted.tree_index].start, &wanted.version)
        else {
            return;
        };
        let constraints = wanted.call.constraints.clone().unwrap_or_default();
        let key = (module.addr.clone(), constraints.to_string());
        if self.request.options != VersionLimit::Default
            && self.widened.insert(key)
            && let Ok(mut versions) =
                self.versions(&module.addr, &constraints, self.request.options).await
        {
            versions.retain(|version| version != selected);
            self.add_versions(&module.addr, versions);
        }
    }

    /// Adds a new package to the mirror.
    async fn add(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> Vec<(ModuleJob, Result<MirroredCall, ModuleInstallError>)> {
        let (state, mut outcome, mut failure) = match self.obtain_one(&calls).await {
            Ok(obtained) => {
                let outcome = self.outcome(&calls[0], obtained.action);
                let is_planned = obtained.action == Action::WouldFetch;
                let there = || PackageState::Present(Arc::new(obtained));
                let state = if is_planned { PackageState::Planned } else { there() };
                (state, Some(outcome), None)
            }
            Err(error) => (PackageState::Failed, None, Some((self.blamed(&calls, &error), error))),
        };
        self.states().insert(calls[0].package.key(), state.clone());
        let results = calls.into_iter().enumerate().map(
            |(number, ResolvedModuleJob { job: wanted, subdir, .. })| {
                if let Some((_, error)) = failure.take_if(|(blamed, _)| *blamed == number) {
                    return (wanted, Err(error));
                }
                let package = state.clone();
                (wanted, Ok(MirroredCall { package, subdir, outcome: outcome.take() }))
            },
        );
        results.collect()
    }

    fn states(&self) -> MutexGuard<'_, BTreeMap<String, PackageState>> {
        self.done.lock()
    }

    /// The number of the call to report an error with: the one whose lock entry rejects the
    /// package, or else the first.
    fn blamed(&self, calls: &[ResolvedModuleJob], error: &ModuleInstallError) -> usize {
        let refused = error.mismatch().map(|mismatch| &mismatch.locked);
        let is_refused =
            |it: &ResolvedModuleJob| refused.is_some() && self.locked(&it.job) == refused;
        calls.iter().position(is_refused).unwrap_or_default()
    }

    async fn obtain_one(
        &self,
        calls: &[ResolvedModuleJob],
    ) -> Result<StoredPackage, ModuleInstallError> {
        let label = self.label(&calls[0].job);
        let locked = calls.iter().filter_map(|it| self.locked(&it.job));
        let expected = ExpectedModule::new(locked.cloned());
        let obtained = match &calls[0].package {
            ModulePackage::Release(addr, version) => {
                self.packages.add_module(addr, version, &expected).await
            }
            ModulePackage::Remote(module) => {
                self.packages.add_remote(module, &expected, &label, 0).await
            }
        }?;
        if obtained.action == Action::Mirrored {
            self.packages.reporter.note(&format!("mirrored {label}"));
        }
        Ok(obtained)
    }

    fn outcome(&self, resolved: &ResolvedModuleJob, action: Action) -> ModuleOutcome {
        let source = match &resolved.package {
            ModulePackage::Release(addr, _) => addr.to_string(),
            ModulePackage::Remote(module) => module.module.redacted(),
        };
        let ModuleJob { tree_index: tree, call, version, .. } = &resolved.job;
        let key = self.trees[*tree].display_key(&call.key);
        ModuleOutcome::new(key, source, version.as_ref(), action)
    }

    /// Passes the module's directory to the tree, or gives up the call if its package failed.
    async fn record_module(
        &mut self,
        wanted: &ModuleJob,
        package: PackageState,
        subdir: &Subdir,
    ) -> Result<(), ModuleFetchError> {
        let ModuleJob { tree_index: tree, call, version, .. } = wanted;
        let tree = &mut self.trees[*tree];
        match package {
            PackageState::Present(_) if self.request.dependencies == Dependencies::Exclude => {
                tree.walk.skip_call(&call.key);
            }
            PackageState::Present(obtained) => {
                let (dir, subdir) = (obtained.dir.clone(), subdir.with_prefix(&obtained.prefix));
                let found = run_blocking(move || subdir.find(&dir)).await?;
                let module = found.to_path(&obtained.dir);
                tree.record_module(call, &obtained.dir, &module, version.as_ref());
            }
            PackageState::Planned | PackageState::Failed => tree.abandon(call),
        }
        Ok(())
    }

    /// The name of a call in messages.
    fn label(&self, wanted: &ModuleJob) -> String {
        let ModuleJob { tree_index: tree, call, version, .. } = wanted;
        let path = self.packages.display_location(&call.location);
        self.trees[*tree].label(call, version.as_ref(), &path)
    }

    fn fail(&mut self, wanted: &ModuleJob, source: ModuleInstallError) {
        let error = mirror_error(self.label(wanted), source);
        let ModuleJob { tree_index: tree, call, version, .. } = wanted;
        let tree = &mut self.trees[*tree];
        tree.abandon(call);
        let (key, version) = (tree.display_key(&call.key), version.as_ref());
        let outcome = ModuleOutcome::new(key, call.source.redacted(), version, Action::Failed);
        self.outcomes.push(outcome.failed(error));
    }
}

impl ModuleVisitor for ModuleMirrorRun<'_> {
    type Module = MirroredCall;
    type Error = ModuleInstallError;

    async fn next_calls(&mut self) -> Option<Vec<ModuleJob>> {
        let mut wanted = Vec::new();
        for (number, tree) in self.trees.iter_mut().enumerate() {
            for call in tree.walk.advance() {
                let version = tree.fixed_version(&call);
                let previous = tree.previous(&call);
                // All lock entries of a package are compared at once, before it is in the mirror.
                wanted.push(ModuleJob {
                    tree_index: number,
                    version,
                    previous,
                    ..ModuleJob::new(call, None)
                });
            }
        }
        Some(wanted).filter(|wanted| !wanted.is_empty())
    }

    async fn fetch(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> Vec<(ModuleJob, Result<MirroredCall, ModuleInstallError>)> {
        let known = calls.first().and_then(|it| self.states().get(&it.package.key()).cloned());
        let Some(package) = known else {
            return self.add(calls).await;
        };
        let mut results = Vec::new();
        for ResolvedModuleJob { job: wanted, subdir, .. } in calls {
            let compared = match &package {
                PackageState::Present(obtained) => {
                    let expected = ExpectedModule::new(self.locked(&wanted).cloned());
                    self.packages.compare(obtained, &expected, &self.label(&wanted)).await
                }
                PackageState::Planned | PackageState::Failed => Ok(()),
            };
            let package = package.clone();
            let mirrored = compared.map(|()| MirroredCall { package, subdir, outcome: None });
            results.push((wanted, mirrored));
        }
        results
    }

    async fn record(
        &mut self,
        wanted: ModuleJob,
        result: Result<MirroredCall, ModuleInstallError>,
    ) {
        self.widen(&wanted).await;
        let placed = match result {
            Ok(MirroredCall { package, subdir, outcome }) => {
                self.outcomes.extend(outcome);
                self.record_module(&wanted, package, &subdir)
                    .await
                    .map_err(ModuleInstallError::from)
            }
            Err(error) => Err(error),
        };
        if let Err(error) = placed {
            self.fail(&wanted, error);
        }
    }
}

impl MirroredVersions for ModuleMirror {
    fn mirrored_versions(
        &self,
        addr: ModuleAddr,
    ) -> BoxFuture<'_, Result<Vec<ModuleVersion>, String>> {
        let mirror = self.clone();
        Box::pin(run_blocking(move || mirror.listed_versions(&addr).map_err(|it| it.to_string())))
    }
}
