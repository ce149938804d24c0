//! `install --dry-run`: what would be downloaded and installed. Changes nothing in the checkout.

use std::time::Instant;

use futures_util::future::join_all;

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::{Diagnostic, ExitCode, hint};
use provender_foundation::hash::PackageHash;
use provender_foundation::task::run_blocking;
use provender_packages::context::{Purpose, RunContext};
use provender_packages::module::{ModulesDir, find_lock_gap, note_unlocked_calls};
use provender_packages::provider::{
    CachedFetcher, LockedHashes, PackageError, ProviderFetcher, ProvidersDir,
};
use provender_packages::report::{Action, ModuleOutcome, PackageOutcome, Summary};

use crate::install::run::{InstallOptions, InstallReport};
use crate::resolve::{ResolvedRoot, resolve_for_display};
use crate::roots::{DependencyScope, RootContext, RootsSummary, SearchMode, SelectedRoots};

/// Finds what [`install`](crate::install()) would do. With `is_check`, any change is a failure.
///
/// Providers are not downloaded. Modules are, into the package cache, since they require providers.
///
/// Fails if the search for root modules fails or the settings are invalid. Other failures are in
/// the report.
pub async fn preview_install(
    context: &RunContext<'_>,
    options: &InstallOptions,
    is_check: bool,
) -> Result<InstallReport, Diagnostic> {
    let start = Instant::now();
    let found =
        SelectedRoots::find(context, SearchMode::strict_if(is_check), Purpose::Install).await?;
    let roots = found.with_sources(context).await;
    let resolved = resolve_for_display(context, &roots, options.scope).await;

    let reporter = context.reporter();
    let cache = context.writable_cache();
    let fetcher = found.fetcher(&*reporter, cache.as_ref());

    let mut results = Vec::new();
    for (root, resolved) in roots.iter().zip(resolved) {
        let preview = Preview { root, options, fetcher: &root.fetcher(&fetcher) };
        results.push(match resolved {
            Ok(resolved) => preview.summary(&resolved, is_check).await,
            Err(error) => Err(error),
        });
    }

    Ok(InstallReport {
        roots: RootsSummary::new("install", &roots, results),
        duration: start.elapsed(),
    })
}

struct Preview<'a> {
    root: &'a RootContext<'a>,
    options: &'a InstallOptions,
    fetcher: &'a ProviderFetcher<'a>,
}

impl Preview<'_> {
    async fn summary(
        &self,
        resolved: &ResolvedRoot,
        is_check: bool,
    ) -> Result<Summary, Diagnostic> {
        let selected =
            resolved.providers().filter(|(addr, _)| !self.root.dev_overrides.contains_key(addr));
        let ids = selected.filter_map(|(addr, version)| {
            let platform = self.options.platform.clone();
            Some(PackageId { addr: addr.clone(), version: version.clone().ok()?, platform })
        });

        let packages = join_all(ids.map(|id| self.provider(resolved, id))).await;
        let modules = self.modules(resolved)?;
        let mut failures: Vec<_> = resolved.errors().cloned().collect();

        let mut actions =
            packages.iter().map(|row| row.action).chain(modules.iter().map(|row| row.action));
        if is_check
            && actions.any(|action| matches!(action, Action::WouldFetch | Action::WouldInstall))
        {
            failures.push(
                ExitCode::Difference
                    .error("packages are not installed")
                    .hint(hint!("run ", ["install"])),
            );
        }

        let in_root = |error: Diagnostic| error.in_root("install", self.root.name.as_deref());
        let failures = failures.into_iter().map(in_root).collect();
        Ok(Summary { packages, modules, failures, ..Summary::default() })
    }

    async fn provider(&self, resolved: &ResolvedRoot, id: PackageId) -> PackageOutcome {
        let lock = resolved
            .locks()
            .usable
            .providers
            .get(&id.addr)
            .filter(|lock| lock.version == id.version);
        let hashes = lock.map(|lock| lock.hashes.clone()).unwrap_or_default();

        let outcome = match self.action(&id, hashes).await {
            Ok((action, size)) => PackageOutcome::new(id, action, None, size),
            Err(error) => PackageOutcome::failed("install", id, error),
        };
        let outcome = PackageOutcome { root: self.root.name.clone(), ..outcome };

        self.fetcher.reporter.on_finish(&outcome);
        outcome
    }

    /// What would happen to a package with these locked hashes, and the size of its download.
    async fn action(
        &self,
        id: &PackageId,
        hashes: Vec<PackageHash>,
    ) -> Result<(Action, Option<u64>), PackageError> {
        let cached_fetcher = CachedFetcher { source: self.root.source, fetcher: self.fetcher };
        let is_cached =
            !cached_fetcher.cached_digests(id, LockedHashes::Locked(&hashes)).await?.is_empty();

        let (is_installed, is_in_plugin_cache) = self.find_files(id.clone(), hashes).await;
        // A unit only needs its packages in the cache.
        if is_installed || (is_cached && self.root.module.is_unit()) {
            return Ok((Action::Kept, None));
        }
        if is_cached || is_in_plugin_cache {
            return Ok((Action::WouldInstall, None));
        }

        let meta = self.root.source.package_meta(id).await?;
        Ok((Action::WouldFetch, self.fetcher.announced_size(&meta).await))
    }

    /// Whether the root module and the plugin cache have files with one of the `hashes`.
    async fn find_files(&self, id: PackageId, hashes: Vec<PackageHash>) -> (bool, bool) {
        let installed = ProvidersDir::new(self.root.module.data_dir.join("providers"));
        let plugin_cache = self.root.plugin_cache.cloned();
        let cache = self.fetcher.cache.cloned();

        run_blocking(move || {
            let is_locked =
                |hash: Option<PackageHash>| hash.is_some_and(|hash| hashes.contains(&hash));
            let entry =
                plugin_cache.and_then(|plugin_cache| plugin_cache.hash(&id, cache.as_ref()));
            (is_locked(installed.hash(&id, cache.as_ref()).unwrap_or(None)), is_locked(entry))
        })
        .await
    }

    fn modules(&self, resolved: &ResolvedRoot) -> Result<Vec<ModuleOutcome>, Diagnostic> {
        if self.options.scope == DependencyScope::Providers {
            return Ok(Vec::new());
        }

        let dir = ModulesDir::for_root(&self.root.module);
        let manifest = dir.read_manifest(self.root.module.tool)?;

        let mut outcomes = Vec::new();
        for called in resolved.calls().values().filter(|called| called.package.error().is_none()) {
            let record = dir.installed_record(&manifest, &called.call);
            let is_installed = record.is_some_and(|record| record.version == called.version);

            // Reading the modules of a unit has put them into the cache.
            let action = if is_installed || self.root.module.is_unit() {
                Action::Kept
            } else {
                Action::WouldInstall
            };
            let outcome = ModuleOutcome::for_call(&called.call, called.version.as_ref(), action);
            let outcome = ModuleOutcome { root: self.root.name.clone(), ..outcome };

            self.fetcher.reporter.on_module_change(&outcome);
            outcomes.push(outcome);
        }

        self.note_lock_gaps(resolved);
        Ok(outcomes)
    }

    fn note_lock_gaps(&self, resolved: &ResolvedRoot) {
        let Some(lock) = &resolved.locks().modules else { return };

        let calls = resolved.calls().values().map(|called| &called.call);
        let gaps = calls
            .filter(|call| call.needs_lock_entry())
            .filter_map(|call| Some((call.key.clone(), find_lock_gap(lock, call)?)));
        note_unlocked_calls(&gaps.collect(), self.fetcher.reporter);
    }
}
