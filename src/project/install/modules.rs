//! The first step of `install`: the modules of a batch of root modules.

use std::collections::BTreeMap;

use provender_configuration::lockfile::ModuleLock;
use provender_configuration::{ModuleWalk, ParsedPackages};
use provender_foundation::address::CallKey;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::cache::PackageCache;
use provender_packages::module::{
    InstalledModules, ModuleInstaller, ModulesTarget, find_unlocked_reason, install_modules,
};
use provender_packages::provider::LockMode;
use provender_packages::report::{Destination, Reporter, SilentReporter};

use crate::install::options::{InstallOptions, LockUpdate};
use crate::resolve::{
    Batch, LoadedLocks, LockDiff, ModuleReadMode, ParsedRoot, ResolveOptions, ResolvedCall,
    ResolvedRoot, Resolver, UnusedEntries,
};
use crate::roots::{ConfiguredRoot, DependencyScope, SourceId};

/// A root module on its way through this step.
pub(super) struct RootWithModules<'a> {
    pub(super) root: &'a ConfiguredRoot<'a>,
    pub(super) destination: Destination,
    /// The lock files as they are on disk.
    pub(super) locks: LoadedLocks,
    pub(super) lock_update: LockUpdate,
    /// The walk until the installer takes it; `None` if only providers are in scope.
    walk: Option<ModuleWalk>,
    /// The module lock to install, if it replaces the one on disk.
    new_lock: Option<ModuleLock>,
    /// The calls that get new entries in the module lock.
    pub(super) relocked: BTreeMap<CallKey, ResolvedCall>,
    /// The installed modules; `None` if only providers are in scope.
    pub(super) installed: Option<InstalledModules>,
}

/// Installs the modules of all root modules of a run, one batch at a time.
pub(super) struct BatchInstaller<'a> {
    options: &'a InstallOptions,
    /// One installer for each set of package sources, so that each package is fetched only once.
    installers: BTreeMap<SourceId, ModuleInstaller<'a>>,
    /// Selects the packages of the calls whose lock entries change.
    resolver: Resolver<'a>,
    /// The parsed modules of units and stacks, which all read a package in the same directory.
    packages: ParsedPackages,
}

impl RootWithModules<'_> {
    /// Whether the root module has a module lock in which this run selects packages again.
    fn needs_resolution(&mut self, lock_mode: LockMode) -> bool {
        let (Some(walk), Some(lock)) = (&mut self.walk, &self.locks.modules) else {
            return false;
        };

        self.lock_update == LockUpdate::LikeLock
            && (lock_mode == LockMode::Upgrade
                || walk.advance().iter().any(|call| find_unlocked_reason(lock, call).is_some()))
    }

    /// Takes the new module lock from `resolved`. Fails if one of its packages has failed.
    fn relock(&mut self, resolved: ResolvedRoot, lock_mode: LockMode) -> Result<(), Diagnostic> {
        if let Some((_, error)) = resolved.failed_calls().next() {
            // Offline, a module that the tool has installed is still usable without a lock entry.
            let may_stay_unlocked =
                self.root.module_resolver.is_offline() && lock_mode != LockMode::Upgrade;
            return if may_stay_unlocked { Ok(()) } else { Err(error.clone()) };
        }

        let diff = LockDiff::new(&resolved, UnusedEntries::Ignore);
        self.new_lock = Some(diff.apply_to_modules(resolved.locks().modules.as_ref()));
        self.relocked = resolved.into_calls();
        Ok(())
    }
}

impl<'a> BatchInstaller<'a> {
    pub(super) fn new(
        roots: &'a [ConfiguredRoot<'a>],
        options: &'a InstallOptions,
        cache: Option<&'a PackageCache>,
        reporter: &'a dyn Reporter,
    ) -> Self {
        let mut installers = BTreeMap::new();
        for root in roots {
            installers.entry(root.source_id).or_insert_with(|| {
                ModuleInstaller::new(
                    root.module_resolver,
                    options.jobs,
                    cache,
                    reporter,
                    &options.temp_dir,
                    options.changed_files,
                )
            });
        }

        let resolve_options = ResolveOptions {
            verb: options.write_mode.verb("install"),
            scope: DependencyScope::Modules,
            files: ModuleReadMode::ChangedPackages,
            cache,
            reporter: &SilentReporter,
            jobs: options.jobs,
            temp_dir: &options.temp_dir,
        };
        let resolver = Resolver::new(roots, resolve_options);

        Self { options, installers, resolver, packages: ParsedPackages::default() }
    }

    /// Returns one result for each root module, in their order.
    pub(super) async fn install(
        &self,
        batch: Batch<'a, ConfiguredRoot<'a>>,
    ) -> Vec<Result<RootWithModules<'a>, Diagnostic>> {
        let mut roots = Vec::new();
        for (root, files) in batch {
            roots.push(self.prepare(root, files).await);
        }

        // Resolve before installing, so that the modules are those of the new module lock.
        Box::pin(self.resolve_changed_calls(&mut roots)).await;

        let InstallOptions { lock_mode, write_mode, .. } = *self.options;
        let targets = roots.iter_mut().flatten().filter_map(|awaiting| {
            Some(ModulesTarget {
                installer: &self.installers[&awaiting.root.source_id],
                walk: awaiting.walk.take()?,
                root: &awaiting.root.module,
                destination: awaiting.destination,
                root_name: awaiting.root.name.as_deref(),
                lock: awaiting.new_lock.as_ref().or(awaiting.locks.modules.as_ref()),
                // A new lock has the upgraded versions already.
                lock_mode: if awaiting.new_lock.is_some() { LockMode::Keep } else { lock_mode },
            })
        });
        let installed = install_modules(targets.collect(), write_mode).await;

        // Either every readable root module has a result, or only providers are in scope.
        let mut installed = installed.into_iter();
        let with_modules = |awaiting: Result<RootWithModules<'a>, Diagnostic>| {
            let awaiting = awaiting?;
            Ok(RootWithModules { installed: installed.next().transpose()?, ..awaiting })
        };
        roots.into_iter().map(with_modules).collect()
    }

    /// Resolves the calls whose lock entries change, as `lock` does. Downloads their packages into
    /// the cache, and writes nothing in the checkout.
    async fn resolve_changed_calls(&self, roots: &mut [Result<RootWithModules<'_>, Diagnostic>]) {
        let lock_mode = self.options.lock_mode;
        let overrides = LockUpdate::LikeLock.overrides(lock_mode);

        let mut changed = Vec::new();
        let mut pinned = Vec::new();
        for slot in roots {
            if let Ok(awaiting) = slot
                && awaiting.needs_resolution(lock_mode)
            {
                pinned.push((awaiting.root, &overrides));
                changed.push(slot);
            }
        }

        for (slot, resolved) in
            changed.into_iter().zip(self.resolver.resolve_modules(&pinned).await)
        {
            let Ok(awaiting) = slot else { continue };
            let fetcher = &self.installers[&awaiting.root.source_id].module_fetcher;
            fetcher.reuse_packages(self.resolver.module_fetcher(awaiting.root)).await;

            if let Err(error) = resolved.and_then(|resolved| awaiting.relock(resolved, lock_mode)) {
                *slot = Err(error);
            }
        }
    }

    async fn prepare(
        &self,
        root: &'a ConfiguredRoot<'a>,
        files: Result<ParsedRoot, Diagnostic>,
    ) -> Result<RootWithModules<'a>, Diagnostic> {
        let ParsedRoot { mut walk, locks } = files?;
        let destination = self.options.destination(root);
        if let Some(walk) = &mut walk
            && destination == Destination::Cache
        {
            walk.share_packages(&self.packages);
        }

        Ok(RootWithModules {
            root,
            destination,
            locks,
            lock_update: LockUpdate::for_root(self.options, root).await,
            walk,
            new_lock: None,
            relocked: BTreeMap::new(),
            installed: None,
        })
    }
}
