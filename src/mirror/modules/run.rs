//! Mirrors modules: walks all trees level by level, and handles each package once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;

use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::{ModuleAddr, ModuleSource};
use provender_foundation::diagnostic::{Diagnostic, Location};
use provender_foundation::fs::run_blocking;
use provender_foundation::hash::CommitId;
use provender_foundation::settings::ReleaseRules;
use provender_foundation::version::{
    LatestVersions, ModuleConstraints, ModuleVersion, VersionSortKey,
};
use provender_packages::module::{
    MirroredVersions, ModuleFetchError, ModuleInstallError, ModuleJob, ModulePackage,
    ModuleResolver, ModuleVisitor, OfflineVersions, ResolvedModuleJob, Subdir,
    module_versions_error, visit_modules,
};
use provender_packages::provider::{ProviderRequirement, ReleasePolicy, VersionLimit};
use provender_packages::report::{
    Action, ModuleOutcome, Reporter, SilentReporter, WriteMode, pluralize,
};
use provender_project::Completeness;

use crate::modules::expected::ExpectedModule;
use crate::modules::reader::stored_package;
use crate::modules::request::{MirrorModulesRequest, ModuleMirrorRequirement};
use crate::modules::tree::{MirrorTree, Start};
use crate::modules::writer::{ModuleWriter, StoredPackage};
use crate::{CatalogId, Entry, EntryId, Mirror, Status};

/// The results of a run.
pub(crate) struct MirroredModules {
    /// One for each package.
    pub(crate) outcomes: Vec<ModuleOutcome>,
    /// The failures that belong to no package, such as root modules that cannot be read.
    pub(crate) failures: Vec<Diagnostic>,
    /// What the modules and root modules require.
    pub(crate) providers: Vec<ProviderRequirement>,
    /// The entries that the modules need.
    pub(crate) entries: BTreeSet<(CatalogId, EntryId)>,
    /// Whether every module could be read.
    pub(crate) completeness: Completeness,
}

/// Adds modules, and everything that they call, to the mirror.
pub(crate) async fn mirror_modules(
    origins: &ModuleResolver,
    mirror: &Mirror,
    reporter: &dyn Reporter,
    request: &MirrorModulesRequest,
) -> MirroredModules {
    let is_offered = |status: &Status| status.is_listed() || status.is_pruned();
    add_modules(origins, &StoredVersions { mirror, is_offered }, reporter, request).await
}

async fn add_modules(
    origins: &ModuleResolver,
    versions: &StoredVersions<'_>,
    reporter: &dyn Reporter,
    request: &MirrorModulesRequest,
) -> MirroredModules {
    let mirror = versions.mirror;
    let mut run = ModuleMirrorRun {
        writer: ModuleWriter::new(origins, mirror, request),
        origins,
        versions,
        reporter,
        request,
        trees: Vec::new(),
        failures: Vec::new(),
        done: Mutex::default(),
        outcomes: Vec::new(),
        entries: BTreeSet::new(),
        expanded: BTreeSet::new(),
    };

    run.start().await;
    Box::pin(visit_modules(&mut run, origins, OfflineVersions::Mirror(versions), request.jobs))
        .await;
    run.finish()
}

/// Finds what a request needs from the modules in the mirror. Makes no requests and writes nothing.
pub(crate) async fn needed_modules(
    mirror: &Mirror,
    rules: &ReleaseRules,
    mut request: MirrorModulesRequest,
) -> MirroredModules {
    request.mode = WriteMode::DryRun;
    let origins = offline_resolver(rules, &request);
    let versions = StoredVersions { mirror, is_offered: Status::is_listed };
    let listed = Box::pin(add_modules(&origins, &versions, &SilentReporter, &request)).await;
    if listed.failures.is_empty() && listed.outcomes.iter().all(|outcome| outcome.error.is_none()) {
        return listed;
    }

    // Repeat with the pruned versions, so that their files stay if a call matches nothing else.
    let origins = offline_resolver(rules, &request);
    let mut all = Box::pin(mirror_modules(&origins, mirror, &SilentReporter, &request)).await;
    all.entries.extend(listed.entries);
    all.providers.extend(listed.providers);
    all
}

/// Warns once about the units whose sources or locked modules are left out.
fn warn_about_omissions(trees: &[MirrorTree]) {
    let omissions: Vec<String> = trees.iter().filter_map(MirrorTree::omission).collect();
    let Some((first, others)) = omissions.split_first() else { return };

    let others = match others.len() {
        0 => String::new(),
        count => format!("; the same goes for {}", pluralize(count, "other unit")),
    };
    tracing::warn!("{first} is not mirrored, because the unit cannot be read completely{others}");
}

fn offline_resolver(rules: &ReleaseRules, request: &MirrorModulesRequest) -> ModuleResolver {
    let mut origins = ModuleResolver::offline(request.tool);
    origins.getter.git.temp_dir.clone_from(&request.temp_dir);
    // Clients can select what the mirror lists, whatever its age.
    origins.policy = Arc::new(ReleasePolicy::new(rules.without_age_limits()));
    origins.policy.hide_warnings();
    origins
}

/// The versions in a mirror that a run without access to registries can select.
struct StoredVersions<'m> {
    mirror: &'m Mirror,
    is_offered: fn(&Status) -> bool,
}

/// What happened to a package.
#[derive(Clone)]
enum PackageState {
    /// It is in the mirror.
    Present(Arc<StoredPackage>),
    /// It would be fetched, or has failed. One of its calls reports that.
    Missing,
}

/// The states of one source by locked commit, since root modules can lock a branch at different
/// commits. The key is `None` for calls that are not locked, and for all other kinds of sources.
#[derive(Default)]
struct PackageStates(BTreeMap<Option<CommitId>, PackageState>);

impl PackageStates {
    /// The state for calls that lock `commit`; `None` if their package has yet to be added.
    fn get(&self, commit: Option<&CommitId>) -> Option<PackageState> {
        if let Some(state) = self.0.get(&commit.cloned()) {
            return Some(state.clone());
        }

        // A call without a lock must not add what the lock of another call has rejected.
        let is_any_missing = self.0.values().any(|state| matches!(state, PackageState::Missing));
        (commit.is_none() && is_any_missing).then_some(PackageState::Missing)
    }

    /// Records a state. Returns `false` if other calls already have the same package.
    fn insert(&mut self, commit: Option<CommitId>, state: PackageState) -> bool {
        let is_known = self.0.values().any(|known| match (known, &state) {
            (PackageState::Present(known), PackageState::Present(new)) => {
                known.files.identity == new.files.identity
            }
            (PackageState::Missing, _) | (_, PackageState::Missing) => false,
        });

        self.0.insert(commit, state);
        !is_known
    }
}

/// The module of a call.
struct MirroredCall {
    package: PackageState,
    subdir: Subdir,
    /// The result for the package, which only one of its calls has.
    outcome: Option<ModuleOutcome>,
}

struct ModuleMirrorRun<'r> {
    writer: ModuleWriter<'r>,
    origins: &'r ModuleResolver,
    versions: &'r StoredVersions<'r>,
    reporter: &'r dyn Reporter,
    request: &'r MirrorModulesRequest,
    trees: Vec<MirrorTree>,
    failures: Vec<Diagnostic>,
    /// The packages that this run has handled, by [`ModulePackage::key`].
    done: Mutex<BTreeMap<String, PackageStates>>,
    outcomes: Vec<ModuleOutcome>,
    entries: BTreeSet<(CatalogId, EntryId)>,
    /// Modules for which further versions have been requested.
    expanded: BTreeSet<(ModuleAddr, String)>,
}

impl ModuleMirrorRun<'_> {
    async fn start(&mut self) {
        for root in &self.request.roots {
            match MirrorTree::for_root(root.clone(), self.request.limit) {
                Ok(tree) => self.trees.push(tree),
                Err(error) => self.failures.push(error),
            }
        }

        for ModuleMirrorRequirement { request: module, limit } in &self.request.modules {
            let constraints = module.constraints.clone().unwrap_or_default();
            match self.versions(&module.addr, &constraints, *limit).await {
                Ok(versions) => self.add_versions(&module.addr, versions, None),
                Err(source) => self.failures.push(module_versions_error(&module.addr, source)),
            }
        }
    }

    fn finish(self) -> MirroredModules {
        let Self { writer, origins, request, trees, mut failures, mut outcomes, entries, .. } =
            self;
        origins.trust_hosts(trees.iter().flat_map(|tree| tree.walk.first_party_hosts()));

        let is_complete = trees.iter().all(|tree| tree.completeness == Completeness::Complete);
        if request.mode == WriteMode::Write {
            warn_about_omissions(&trees);
        }

        let mut providers = Vec::new();
        for mut tree in trees {
            writer.scratch.redact_paths(&mut tree.walk);
            match tree.into_requirements(request.limit, &mut failures) {
                Ok(requirements) => providers.extend(requirements),
                Err(error) => failures.push(error),
            }
        }

        outcomes.sort_by_cached_key(|outcome| {
            let version = outcome.version.as_deref().map(VersionSortKey::new);
            (outcome.source.clone(), version, outcome.key.clone())
        });
        let completeness =
            if is_complete { Completeness::Complete } else { Completeness::ModulesMissing };

        MirroredModules { outcomes, failures, providers, entries, completeness }
    }

    fn add_versions(
        &mut self,
        addr: &ModuleAddr,
        versions: Vec<ModuleVersion>,
        by: Option<&String>,
    ) {
        for version in versions {
            let mut tree = MirrorTree::for_version(addr, version, self.request.tool);
            tree.required_by = by.cloned();
            self.trees.push(tree);
        }
    }

    /// The requested versions of a module, newest first.
    async fn versions(
        &self,
        addr: &ModuleAddr,
        constraints: &ModuleConstraints,
        limit: VersionLimit,
    ) -> Result<Vec<ModuleVersion>, ModuleInstallError> {
        let latest = match limit {
            VersionLimit::Default => LatestVersions::ONE,
            VersionLimit::Latest(latest) => latest,
        };

        let origins = self.origins;
        let offline = OfflineVersions::Mirror(self.versions);
        let offered = origins.available_versions(addr, offline).await?;
        let selection = (latest, self.request.prereleases);
        let chosen = origins.select_latest(addr, constraints, selection, &offered, None).await?;
        let versions = chosen.into_versions(origins.policy.warnings())?;

        if versions.is_empty() {
            // Returns the same error as for a call.
            origins.select_version(addr, Some(constraints), offline, None).await?;
        }

        Ok(versions)
    }

    fn locked(&self, job: &ModuleJob) -> Option<&LockedModule> {
        self.trees[job.tree_index].locked(&job.call, job.version.as_ref())
    }

    /// Adds further versions of the modules that root modules call, if more than one is requested.
    async fn add_other_versions(&mut self, job: &ModuleJob) {
        let (ModuleSource::Registry(module), Start::Root(_), Some(selected)) =
            (&job.call.source, &self.trees[job.tree_index].start, &job.version)
        else {
            return;
        };

        let constraints = job.call.constraints.clone().unwrap_or_default();
        let key = (module.addr.clone(), constraints.to_string());
        if self.request.limit != VersionLimit::Default
            && self.expanded.insert(key)
            && let Ok(mut versions) =
                self.versions(&module.addr, &constraints, self.request.limit).await
        {
            versions.retain(|version| version != selected);
            let by = self.trees[job.tree_index].required_by.clone();
            self.add_versions(&module.addr, versions, by.as_ref());
        }
    }

    /// The commit that a call of a repository is locked at.
    fn locked_commit(&self, call: &ResolvedModuleJob) -> Option<CommitId> {
        match &call.package {
            ModulePackage::Remote(module) if module.module.getter() == "git" => {
                self.locked(&call.job)?.identity.commit().cloned()
            }
            ModulePackage::Remote(_) | ModulePackage::Release(..) => None,
        }
    }

    /// Compares a package that earlier calls have added with the locks of `calls`.
    async fn reuse(
        &self,
        package: &PackageState,
        calls: Vec<ResolvedModuleJob>,
    ) -> Vec<(ModuleJob, Result<MirroredCall, ModuleInstallError>)> {
        let mut results = Vec::new();
        for ResolvedModuleJob { job, subdir, .. } in calls {
            let compared = match package {
                PackageState::Present(stored) => {
                    let expected = ExpectedModule(Vec::from_iter(self.locked(&job).cloned()));
                    expected.check(&stored.files, &stored.prefix).await
                }
                PackageState::Missing => Ok(()),
            };

            let package = package.clone();
            results.push((job, compared.map(|()| MirroredCall { package, subdir, outcome: None })));
        }

        results
    }

    /// Adds a new package to the mirror, for calls that all lock `commit`.
    async fn add(
        &self,
        package: &ModulePackage,
        commit: Option<CommitId>,
        calls: Vec<ResolvedModuleJob>,
    ) -> Vec<(ModuleJob, Result<MirroredCall, ModuleInstallError>)> {
        let (state, mut outcome, mut failure) = match self.store_package(package, &calls).await {
            Ok(Some(stored)) => {
                let outcome = self.outcome(&calls[0], stored.action);
                (PackageState::Present(Arc::new(stored)), Some(outcome), None)
            }
            Ok(None) => {
                (PackageState::Missing, Some(self.outcome(&calls[0], Action::WouldFetch)), None)
            }
            Err(error) => {
                (PackageState::Missing, None, Some((self.failed_call_index(&calls, &error), error)))
            }
        };

        if !self.done.lock().entry(package.key()).or_default().insert(commit, state.clone()) {
            outcome = None;
        }

        let results =
            calls.into_iter().enumerate().map(|(index, ResolvedModuleJob { job, subdir, .. })| {
                if let Some((_, error)) = failure.take_if(|(failed, _)| *failed == index) {
                    return (job, Err(error));
                }
                let package = state.clone();
                (job, Ok(MirroredCall { package, subdir, outcome: outcome.take() }))
            });
        results.collect()
    }

    /// The index of the call to report an error with: the one whose lock entry rejects the
    /// package, or else the first.
    fn failed_call_index(&self, calls: &[ResolvedModuleJob], error: &ModuleInstallError) -> usize {
        let refused = error.mismatch().map(|mismatch| &mismatch.locked);
        let is_refused =
            |call: &ResolvedModuleJob| refused.is_some() && self.locked(&call.job) == refused;
        calls.iter().position(is_refused).unwrap_or_default()
    }

    async fn store_package(
        &self,
        package: &ModulePackage,
        calls: &[ResolvedModuleJob],
    ) -> Result<Option<StoredPackage>, ModuleInstallError> {
        let locked = calls.iter().filter_map(|call| self.locked(&call.job));
        let stored = self.writer.add(package, &ExpectedModule(locked.cloned().collect())).await?;

        let label = self.label(&calls[0].job);
        let action = stored.as_ref().map(|stored| stored.action);
        if action == Some(Action::Mirrored) {
            self.reporter.note(&format!("mirrored {label}"));
        } else if action == Some(Action::Skipped) && self.request.mode == WriteMode::Write {
            tracing::warn!(
                "{label} is on a local disk and is not mirrored; clients need it at the same path"
            );
        }

        Ok(stored)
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
        job: &ModuleJob,
        package: PackageState,
        subdir: &Subdir,
    ) -> Result<(), ModuleFetchError> {
        let ModuleJob { tree_index: tree, call, version, .. } = job;
        let tree = &mut self.trees[*tree];
        let PackageState::Present(stored) = package else {
            tree.abandon(call);
            return Ok(());
        };

        self.writer.request(&stored, tree.required_by.as_ref());
        self.entries.extend(stored.entries.iter().cloned());

        let root = &stored.files.root_dir;
        let subdir = subdir.with_prefix(&stored.prefix);
        let dir = root.clone();
        let found = run_blocking(move || subdir.find(&dir)).await?;
        tree.record_module(call, root, &found.to_path(root), version.as_ref());
        Ok(())
    }

    /// The name of a call in messages.
    fn label(&self, job: &ModuleJob) -> String {
        let ModuleJob { tree_index: tree, call, version, .. } = job;
        let file = self.writer.scratch.display_path(&call.location.file);
        let path = Location::new(file, call.location.line).to_string();
        self.trees[*tree].label(call, version.as_ref(), &path)
    }

    fn fail(&mut self, job: &ModuleJob, source: ModuleInstallError) {
        let error = Diagnostic::from(source).context(format!("cannot mirror {}", self.label(job)));
        let ModuleJob { tree_index: tree, call, version, .. } = job;
        let tree = &mut self.trees[*tree];
        tree.abandon(call);

        let key = tree.display_key(&call.key);
        let version = version.as_ref();
        let outcome = ModuleOutcome::new(key, call.source.redacted(), version, Action::Failed);
        self.outcomes.push(outcome.failed(error));
    }
}

impl ModuleVisitor for ModuleMirrorRun<'_> {
    type Module = MirroredCall;
    type Error = ModuleInstallError;

    async fn next_calls(&mut self) -> Option<Vec<ModuleJob>> {
        self.failures.extend(self.writer.flush().await);

        let mut jobs = Vec::new();
        for (index, tree) in self.trees.iter_mut().enumerate() {
            for call in tree.walk.advance() {
                let version = tree.fixed_version(&call);
                let previous = tree.previous(&call);
                // All lock entries of a package are compared at once, before it is in the mirror.
                jobs.push(ModuleJob {
                    tree_index: index,
                    version,
                    previous,
                    ..ModuleJob::new(call, None)
                });
            }
        }

        (!jobs.is_empty()).then_some(jobs)
    }

    async fn fetch(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> Vec<(ModuleJob, Result<MirroredCall, ModuleInstallError>)> {
        let Some(package) = calls.first().map(|call| call.package.clone()) else {
            return Vec::new();
        };

        let mut by_commit = BTreeMap::<_, Vec<_>>::new();
        for call in calls {
            by_commit.entry(self.locked_commit(&call)).or_default().push(call);
        }

        // The calls without a locked commit come last.
        let mut results = Vec::new();
        for (commit, calls) in by_commit.into_iter().rev() {
            let known =
                self.done.lock().get(&package.key()).and_then(|states| states.get(commit.as_ref()));
            results.extend(match known {
                Some(state) => self.reuse(&state, calls).await,
                None => self.add(&package, commit, calls).await,
            });
        }

        results
    }

    async fn record(&mut self, job: ModuleJob, result: Result<MirroredCall, ModuleInstallError>) {
        self.add_other_versions(&job).await;

        let recorded = match result {
            Ok(MirroredCall { package, subdir, outcome }) => {
                self.outcomes.extend(outcome);
                self.record_module(&job, package, &subdir).await.map_err(ModuleInstallError::from)
            }
            Err(error) => Err(error),
        };

        if let Err(error) = recorded {
            self.fail(&job, error);
        }
    }
}

impl MirroredVersions for StoredVersions<'_> {
    fn mirrored_versions(
        &self,
        addr: ModuleAddr,
    ) -> BoxFuture<'_, Result<Vec<ModuleVersion>, String>> {
        Box::pin(async move {
            let catalog = self
                .mirror
                .read(&CatalogId::Module(addr))
                .await
                .map_err(|error| error.to_string())?
                .catalog;

            let is_usable = |entry: &&Entry| (self.is_offered)(&entry.status);
            let versions =
                catalog.entries().filter(is_usable).filter_map(|entry| match entry.id() {
                    EntryId::Module(version) => {
                        stored_package(&catalog, &entry.id()).map(|_| version)
                    }
                    EntryId::Provider(_) | EntryId::Source => None,
                });
            Ok(versions.collect())
        })
    }
}
