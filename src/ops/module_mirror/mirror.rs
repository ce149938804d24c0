//! Mirrors modules: walks all trees level by level, and handles each package once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use super::expected::Expected;
use super::mirror_tree::{MirrorTree, Start};
use super::packages::{Obtained, Packages};
use super::rules::DeniedModules;
use super::{Dependencies, MirrorModulesRequest, MirroredModules, ModuleWish};
use crate::address::{ModuleAddr, ModuleSource};
use crate::document::LockedModule;
use crate::failure::Diagnostic;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::module_mirror::packages::mirror_error;
use crate::ops::modules::follow::{Follower, Resolved, Wanted, follow};
use crate::ops::modules::origins::ModulePackage;
use crate::ops::modules::releases::OfflineVersions;
use crate::ops::modules::versions::module_versions_error;
use crate::ops::{Action, ModuleInstallError, ModuleOrigins, ModuleOutcome, Reporter, WishOptions};
use crate::source::{ModuleFetchError, Subdir};
use crate::store::MirrorStore;
use crate::version::{Latest, ModuleConstraints, ModuleVersion};

/// Adds modules, and everything that they call, to the mirror.
pub async fn mirror_modules(
    origins: &ModuleOrigins,
    store: &MirrorStore,
    reporter: &dyn Reporter,
    request: &MirrorModulesRequest,
) -> MirroredModules {
    mirror_with(Packages::new(origins, store, reporter, request), request).await
}

/// Like [`mirror_modules`], with the settings of `packages`.
pub(super) async fn mirror_with(
    packages: Packages<'_>,
    request: &MirrorModulesRequest,
) -> MirroredModules {
    let origins = packages.origins;
    let mut run = Run {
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
    follow(&mut run, origins, OfflineVersions::Mirror(&mirror), request.jobs).await;
    if !origins.policy.rules.rulings.is_empty() {
        // The run may have met more denied versions, and there may be others for clients to see.
        failures = run.packages.apply_rules(&denied).await.all;
    }
    run.failures.extend(failures);
    for tree in &mut run.trees {
        run.packages.scratch.hide_in(&mut tree.walk);
    }
    let hosts = run.trees.iter().flat_map(|tree| tree.walk.own_hosts());
    origins.note_own_hosts(hosts);
    run.outcomes
        .sort_by(|a, b| (&a.source, &a.version, &a.key).cmp(&(&b.source, &b.version, &b.key)));
    MirroredModules { outcomes: run.outcomes, failures: run.failures, trees: run.trees }
}

/// What happened to a package.
#[derive(Clone)]
enum PackageState {
    /// It is in the mirror.
    There(Arc<Obtained>),
    /// It would be fetched.
    Planned,
    /// The reason is reported with one of its calls.
    Failed,
}

/// The module of a call.
struct Mirrored {
    package: PackageState,
    subdir: Subdir,
    /// The result for the package, which only one of its calls has.
    outcome: Option<ModuleOutcome>,
}

struct Run<'r> {
    packages: Packages<'r>,
    request: &'r MirrorModulesRequest,
    trees: Vec<MirrorTree>,
    failures: Vec<Diagnostic>,
    /// By name.
    done: Mutex<BTreeMap<String, PackageState>>,
    outcomes: Vec<ModuleOutcome>,
    /// Modules for which further versions have been requested.
    widened: BTreeSet<(ModuleAddr, String)>,
}

impl Run<'_> {
    async fn start(&mut self) {
        for root in &self.request.roots {
            match MirrorTree::of_root(root.clone(), self.request.options) {
                Ok(tree) => self.trees.push(tree),
                Err(error) => self.failures.push(error),
            }
        }
        for ModuleWish { request: module, options } in &self.request.modules {
            let constraints = module.constraints.clone().unwrap_or_default();
            match self.versions(&module.addr, &constraints, *options).await {
                Ok(versions) => self.add_versions(&module.addr, versions),
                Err(source) => self.failures.push(module_versions_error(&module.addr, source)),
            }
        }
    }

    fn add_versions(&mut self, addr: &ModuleAddr, versions: Vec<ModuleVersion>) {
        for version in versions {
            let tree = MirrorTree::of_version(addr, version, self.request.tool);
            self.trees.push(tree);
        }
    }

    /// The requested versions of a module, newest first.
    async fn versions(
        &self,
        addr: &ModuleAddr,
        constraints: &ModuleConstraints,
        options: WishOptions,
    ) -> Result<Vec<ModuleVersion>, ModuleInstallError> {
        let latest = match options {
            WishOptions::Default => Latest::ONE,
            WishOptions::Latest(latest) => latest,
        };
        let origins = self.packages.origins;
        let offline = OfflineVersions::Mirror(&self.packages.store);
        let offered = origins.offered(addr, offline).await?;
        let how = (latest, self.request.prereleases);
        let chosen = origins.latest(addr, constraints, how, &offered, None).await?;
        let versions = chosen.accepted()?;
        if versions.is_empty() {
            // Returns the same error as for a call.
            origins.select_version(addr, Some(constraints), offline, None).await?;
        }
        Ok(versions)
    }

    fn locked(&self, wanted: &Wanted) -> Option<&LockedModule> {
        self.trees[wanted.tree].locked(&wanted.call, wanted.version.as_ref())
    }

    /// Adds further versions of the modules that root modules call, if more than one is requested.
    async fn widen(&mut self, wanted: &Wanted) {
        let (ModuleSource::Registry(module), Start::Root(_), Some(selected)) =
            (&wanted.call.source, &self.trees[wanted.tree].start, &wanted.version)
        else {
            return;
        };
        let constraints = wanted.call.constraints.clone().unwrap_or_default();
        let key = (module.addr.clone(), constraints.to_string());
        if self.request.options != WishOptions::Default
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
        calls: Vec<Resolved>,
    ) -> Vec<(Wanted, Result<Mirrored, ModuleInstallError>)> {
        let (state, mut outcome, mut failure) = match self.obtain_one(&calls).await {
            Ok(obtained) => {
                let outcome = self.outcome(&calls[0], obtained.action);
                let is_planned = obtained.action == Action::WouldFetch;
                let there = || PackageState::There(Arc::new(obtained));
                let state = if is_planned { PackageState::Planned } else { there() };
                (state, Some(outcome), None)
            }
            Err(error) => (PackageState::Failed, None, Some((self.blamed(&calls, &error), error))),
        };
        self.states().insert(calls[0].package.name(), state.clone());
        let results =
            calls.into_iter().enumerate().map(|(number, Resolved { wanted, subdir, .. })| {
                if let Some((_, error)) = failure.take_if(|(blamed, _)| *blamed == number) {
                    return (wanted, Err(error));
                }
                let package = state.clone();
                (wanted, Ok(Mirrored { package, subdir, outcome: outcome.take() }))
            });
        results.collect()
    }

    fn states(&self) -> MutexGuard<'_, BTreeMap<String, PackageState>> {
        self.done.lock()
    }

    /// The number of the call to report an error with: the one whose lock entry rejects the
    /// package, or else the first.
    fn blamed(&self, calls: &[Resolved], error: &ModuleInstallError) -> usize {
        let refused = error.mismatch().map(|mismatch| &mismatch.locked);
        let is_refused = |it: &Resolved| refused.is_some() && self.locked(&it.wanted) == refused;
        calls.iter().position(is_refused).unwrap_or_default()
    }

    async fn obtain_one(&self, calls: &[Resolved]) -> Result<Obtained, ModuleInstallError> {
        let label = self.label(&calls[0].wanted);
        let locked = calls.iter().filter_map(|it| self.locked(&it.wanted));
        let expected = Expected::of(locked.cloned());
        let obtained = match &calls[0].package {
            ModulePackage::Release(addr, version) => {
                self.packages.module(addr, version, &expected).await
            }
            ModulePackage::Remote(module) => {
                self.packages.remote(module, &expected, &label, 0).await
            }
        }?;
        if obtained.action == Action::Mirrored {
            self.packages.reporter.note(&format!("mirrored {label}"));
        }
        Ok(obtained)
    }

    fn outcome(&self, resolved: &Resolved, action: Action) -> ModuleOutcome {
        let source = match &resolved.package {
            ModulePackage::Release(addr, _) => addr.to_string(),
            ModulePackage::Remote(module) => module.module.redacted(),
        };
        let Wanted { tree, call, version, .. } = &resolved.wanted;
        let key = self.trees[*tree].shown_key(&call.key);
        ModuleOutcome::new(key, source, version.as_ref(), action)
    }

    /// Passes the module's directory to the tree, or gives up the call if its package failed.
    async fn place(
        &mut self,
        wanted: &Wanted,
        package: PackageState,
        subdir: &Subdir,
    ) -> Result<(), ModuleFetchError> {
        let Wanted { tree, call, version, .. } = wanted;
        let tree = &mut self.trees[*tree];
        match package {
            PackageState::There(_) if self.request.dependencies == Dependencies::LeftOut => {
                tree.walk.give_up(&call.key);
            }
            PackageState::There(obtained) => {
                let (dir, subdir) = (obtained.dir.clone(), subdir.below(&obtained.prefix));
                let found = on_blocking_pool(move || subdir.find(&dir)).await?;
                let module = found.under(&obtained.dir);
                tree.place(call, &obtained.dir, &module, version.as_ref());
            }
            PackageState::Planned | PackageState::Failed => tree.give_up(call),
        }
        Ok(())
    }

    /// The name of a call in messages.
    fn label(&self, wanted: &Wanted) -> String {
        let Wanted { tree, call, version, .. } = wanted;
        let place = self.packages.shown_place(&call.place);
        self.trees[*tree].label(call, version.as_ref(), &place)
    }

    fn fail(&mut self, wanted: &Wanted, source: ModuleInstallError) {
        let error = mirror_error(self.label(wanted), source);
        let Wanted { tree, call, version, .. } = wanted;
        let tree = &mut self.trees[*tree];
        tree.give_up(call);
        let (key, version) = (tree.shown_key(&call.key), version.as_ref());
        let outcome = ModuleOutcome::new(key, call.source.redacted(), version, Action::Failed);
        self.outcomes.push(outcome.failed(error));
    }
}

impl Follower for Run<'_> {
    type Module = Mirrored;
    type Error = ModuleInstallError;

    async fn advance(&mut self) -> Option<Vec<Wanted>> {
        let mut wanted = Vec::new();
        for (number, tree) in self.trees.iter_mut().enumerate() {
            for call in tree.walk.advance() {
                let version = tree.fixed_version(&call);
                let previous = tree.previous(&call);
                // All lock entries of a package are compared at once, before it is in the mirror.
                wanted.push(Wanted { tree: number, version, previous, ..Wanted::of(call, None) });
            }
        }
        Some(wanted).filter(|wanted| !wanted.is_empty())
    }

    async fn obtain(
        &self,
        calls: Vec<Resolved>,
    ) -> Vec<(Wanted, Result<Mirrored, ModuleInstallError>)> {
        let known = calls.first().and_then(|it| self.states().get(&it.package.name()).cloned());
        let Some(package) = known else {
            return self.add(calls).await;
        };
        let mut results = Vec::new();
        for Resolved { wanted, subdir, .. } in calls {
            let compared = match &package {
                PackageState::There(obtained) => {
                    let expected = Expected::of(self.locked(&wanted).cloned());
                    self.packages.compare(obtained, &expected, &self.label(&wanted)).await
                }
                PackageState::Planned | PackageState::Failed => Ok(()),
            };
            let package = package.clone();
            let mirrored = compared.map(|()| Mirrored { package, subdir, outcome: None });
            results.push((wanted, mirrored));
        }
        results
    }

    async fn enter(&mut self, wanted: Wanted, result: Result<Mirrored, ModuleInstallError>) {
        self.widen(&wanted).await;
        let placed = match result {
            Ok(Mirrored { package, subdir, outcome }) => {
                self.outcomes.extend(outcome);
                self.place(&wanted, package, &subdir).await.map_err(ModuleInstallError::from)
            }
            Err(error) => Err(error),
        };
        if let Err(error) = placed {
            self.fail(&wanted, error);
        }
    }
}
