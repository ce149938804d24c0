//! Resolves the root modules of a run.

use std::collections::BTreeMap;
use std::path::Path;

use provender_configuration::{ParsedPackages, RootModule};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::boxed;
use provender_packages::cache::PackageCache;
use provender_packages::context::RunContext;
use provender_packages::module::CachedModuleFetcher;
use provender_packages::report::{Reporter, WarningMode};

use crate::resolve::driver::{Batch, ParsePurpose, run_in_batches};
use crate::resolve::loader::{CachedPackageLoader, ModuleReadMode};
use crate::resolve::modules::{ModuleReadOptions, ModuleTree, resolve_trees};
use crate::resolve::overrides::VersionOverrides;
use crate::resolve::providers::{ProviderSelection, confirm_with_mirror, select_providers};
use crate::resolve::resolved::{LoadedLocks, ProviderConstraints, ResolvedRoot};
use crate::roots::{ConfiguredRoot, DependencyScope, SourceId, installed_requirements};

/// How a command resolves its root modules.
#[derive(Clone, Copy)]
pub struct ResolveOptions<'r> {
    /// The verb in "cannot VERB module `KEY`".
    pub verb: &'static str,
    /// With only providers in scope, all modules have to be installed, and none is fetched.
    pub scope: DependencyScope,
    pub files: ModuleReadMode,
    pub cache: Option<&'r PackageCache>,
    pub reporter: &'r dyn Reporter,
    /// How many requests and packages are in progress at once.
    pub jobs: usize,
    /// The directory for module packages that are read.
    pub temp_dir: &'r Path,
}

/// Turns root modules into [`ResolvedRoot`]s: follows their module calls, and then selects provider
/// versions.
///
/// A command creates one resolver for its run, and may resolve the same root module many times, as
/// `upgrade` does. The resolver fetches and parses each module package once, and writes nothing in
/// the checkout. Modules need to be installed only if the scope is providers alone.
pub struct Resolver<'r> {
    options: ResolveOptions<'r>,
    /// Root modules with the same sources share a loader, and so its downloads.
    loaders: BTreeMap<SourceId, CachedPackageLoader<'r>>,
    packages: ParsedPackages,
}

impl<'r> Resolver<'r> {
    /// A resolver for `roots`, and for other root modules with the same sources.
    pub fn new(roots: &[ConfiguredRoot<'r>], options: ResolveOptions<'r>) -> Self {
        let ResolveOptions { cache, temp_dir, jobs, .. } = options;

        let mut loaders = BTreeMap::new();
        for root in roots {
            loaders.entry(root.source_id).or_insert_with(|| {
                CachedPackageLoader::new(root.module_resolver, cache, temp_dir, jobs)
            });
        }

        Self { options, loaders, packages: ParsedPackages::default() }
    }

    /// Runs both steps, with everything at its locked version.
    pub(crate) async fn resolve_locked(
        &self,
        roots: &[ConfiguredRoot<'_>],
    ) -> Vec<Result<ResolvedRoot, Diagnostic>> {
        let overrides = VersionOverrides::default();
        let pinned: Vec<_> = roots.iter().map(|root| (root, &overrides)).collect();
        let results = self.resolve_modules(&pinned).await;
        self.resolve_providers(&pinned, results, &|_, root| root.constraints().clone()).await
    }

    /// The first step: reads the lock files, the modules and the local state of each root module, and
    /// returns the results in the same order.
    ///
    /// A result is an error if the configuration or a lock file is invalid, if nothing could be
    /// read and no lock file exists, or if a detected tool would move the lock files. Failures of
    /// single dependencies are in the [`ResolvedRoot`].
    #[boxed(?Send)]
    pub async fn resolve_modules(
        &self,
        roots: &[(&ConfiguredRoot<'_>, &VersionOverrides)],
    ) -> Vec<Result<ResolvedRoot, Diagnostic>> {
        let ResolveOptions { scope, reporter, .. } = self.options;
        let purpose = ParsePurpose::Resolve;
        let follow_calls = async |batch| self.resolve_batch(batch).await;
        let mut results =
            run_in_batches(roots, |(root, _)| &root.module, scope, purpose, reporter, follow_calls)
                .await;

        for ((root, _), result) in roots.iter().zip(&mut results) {
            if let Ok(resolved) = result {
                root.register(&resolved.required, &resolved.locks.usable);
                resolved.find_private_overrides(root).await;
            }
        }

        results
    }

    /// The second step: selects the providers that `constraints` returns for
    /// the index of a root module and its result.
    pub async fn resolve_providers(
        &self,
        roots: &[(&ConfiguredRoot<'_>, &VersionOverrides)],
        results: Vec<Result<ResolvedRoot, Diagnostic>>,
        constraints: &dyn Fn(usize, &ResolvedRoot) -> ProviderConstraints,
    ) -> Vec<Result<ResolvedRoot, Diagnostic>> {
        let mut readable = Vec::new();
        for (index, ((root, overrides), result)) in roots.iter().zip(&results).enumerate() {
            if let Ok(resolved) = result {
                let constraints = constraints(index, resolved);
                readable.push(ProviderSelection { root, overrides, resolved, constraints });
            }
        }

        let sources: Vec<_> = readable.iter().map(|selection| selection.root).collect();
        let mut selections = select_providers(readable, self.options.jobs).await;
        confirm_with_mirror(&sources, &mut selections, self.options.jobs).await;

        let mut selections = selections.into_iter();
        let mut next = || selections.next().expect("each readable root module has one");
        results.into_iter().map(|result| Ok(result?.with_selection(next()))).collect()
    }

    async fn resolve_batch(
        &self,
        batch: Batch<'_, (&ConfiguredRoot<'_>, &VersionOverrides)>,
    ) -> Vec<Result<ResolvedRoot, Diagnostic>> {
        let ResolveOptions { scope, files, verb, jobs, .. } = self.options;
        let batch = batch.into_iter();
        if scope == DependencyScope::Providers {
            let results = batch.map(|((root, _), read)| read_installed(&root.module, read?.locks));
            return results.collect();
        }

        let trees = batch.map(|((root, overrides), read)| {
            let loader = &self.loaders[&root.source_id];
            let reading = ModuleReadOptions { loader, files, verb, jobs };
            Ok(ModuleTree::new(&root.module, read?, overrides, &self.packages, reading))
        });
        resolve_trees(trees.collect(), scope, jobs).await
    }

    /// The fetcher that holds the module packages which were read for `root`.
    pub(crate) fn module_fetcher(&self, root: &ConfiguredRoot<'_>) -> &CachedModuleFetcher<'r> {
        &self.loaders[&root.source_id].fetcher
    }
}

/// Resolves a root module of which only providers are in scope. Fails if a module is not installed.
fn read_installed(root: &RootModule, locks: LoadedLocks) -> Result<ResolvedRoot, Diagnostic> {
    let mut required = installed_requirements(root, WarningMode::Show)?;
    if let Some(error) = required.missing_module_error(root) {
        return Err(error);
    }

    required.add_state_if_readable(root);
    ResolvedRoot::new(root, DependencyScope::Providers, locks, required, [].into())
}

/// Resolves `roots` with their lock files, for a command that only prints. Downloaded modules go
/// into the package cache.
pub async fn resolve_for_display(
    context: &RunContext<'_>,
    roots: &[ConfiguredRoot<'_>],
    files: ModuleReadMode,
) -> Vec<Result<ResolvedRoot, Diagnostic>> {
    let reporter = context.reporter();
    let cache = context.writable_cache();
    let temp_dir = context.temp_dir();
    let options = ResolveOptions {
        verb: "read",
        scope: DependencyScope::All,
        files,
        cache: cache.as_ref(),
        reporter: &*reporter,
        jobs: context.settings.jobs,
        temp_dir: &temp_dir,
    };
    Box::pin(Resolver::new(roots, options).resolve_locked(roots)).await
}
