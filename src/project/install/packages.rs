//! The packages of a tree of root modules. Each package is obtained once and then installed
//! wherever it is needed.
//!
//! A package is installed in one root module after another, so that no worker waits for another
//! one's download while it could process a different package. The first root module downloads the
//! package into the package cache, and the others take it from there. Without a package cache, a
//! temporary one is used, which is deleted at the end of the run.

use std::collections::BTreeMap;
use std::path::PathBuf;

use futures_util::future::join_all;
use tokio::sync::{OnceCell, Semaphore};

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::run_blocking;
use provender_packages::cache::PackageCache;
use provender_packages::provider::{
    PackageError, Prepared, ProviderFetcher, WorkerSlot, run_largest_first,
};
use provender_packages::report::{package_error, package_span};

use crate::install::installer::InstallJob;
use crate::install::root_install::{PackageResult, RootInstall};
use crate::roots::SourceId;

/// The packages, each with the root modules that need it, in their order.
pub(crate) type InstallResolution<'a> = BTreeMap<PackageId, Vec<&'a RootInstall<'a>>>;

/// Installs all packages in the root modules `roots`, `jobs` at a time.
pub(crate) async fn install_packages<'a>(
    roots: &[&'a RootInstall<'a>],
    resolution: InstallResolution<'a>,
    fetcher: &ProviderFetcher<'_>,
    jobs: usize,
) {
    fetcher.reporter.on_plan(resolution.values().map(Vec::len).sum());

    let with_packages = roots.iter().filter(|root| root.state.has_pending_packages());
    let with_packages = with_packages.filter(|root| !root.is_cache_only() && !root.is_dry_run());
    let data_dirs =
        with_packages.map(|root| root.state.root.module.data_dir.unchecked().to_owned());
    let run = InstallRun {
        fetcher,
        check_permits: Semaphore::new(jobs),
        temp_cache: OnceCell::new(),
        temp_cache_dirs: data_dirs.collect(),
    };

    let prepare = |(id, roots)| run.prepare(id, roots);
    let install = |package, slot| run.install(package, slot);
    run_largest_first(resolution, jobs, |(id, _)| package_span(id), prepare, install).await;
}

/// A package that is missing in some root modules.
struct MissingPackage<'a> {
    id: PackageId,
    missing: Vec<&'a RootInstall<'a>>,
    /// The job that was prepared for the first root module in `missing`.
    job: Result<InstallJob, PackageError>,
}

/// Why a package could not be obtained, by source. Another source may still have it.
#[derive(Default)]
struct FailuresBySource(BTreeMap<SourceId, Diagnostic>);

impl FailuresBySource {
    /// Returns the error for a failure, and records it if the other root modules would fail, too.
    fn record(
        &mut self,
        root: &RootInstall<'_>,
        id: &PackageId,
        failure: PackageError,
    ) -> Diagnostic {
        let is_package_error = failure.is_package_error();
        let error = package_error(root.state.options.verb(), id, failure);
        if is_package_error {
            self.0.insert(root.state.root.source_id, error.clone());
        }
        error
    }
}

/// The state that all package tasks share.
struct InstallRun<'a> {
    fetcher: &'a ProviderFetcher<'a>,
    /// Limits how many installed packages are checked at once.
    check_permits: Semaphore,
    /// A cache for this run only.
    temp_cache: OnceCell<Option<PackageCache>>,
    /// The directories in which `temp_cache` may be created.
    temp_cache_dirs: Vec<PathBuf>,
}

impl InstallRun<'_> {
    /// Checks where the package is already installed, and fetches its metadata if it is missing
    /// anywhere.
    async fn prepare<'s>(
        &self,
        id: PackageId,
        roots: Vec<&'s RootInstall<'s>>,
    ) -> Prepared<MissingPackage<'s>, ()> {
        let checks = roots.into_iter().map(|root| self.find_installed(root, &id));
        let mut missing = Vec::new();
        for (root, installed) in join_all(checks).await {
            match installed
                .map_err(|failure| package_error(root.state.options.verb(), &id, failure))
            {
                Ok(None) => missing.push(root),
                Ok(Some(done)) => root.record(&id, Ok(done)).await,
                Err(error) => root.record(&id, Err(error)).await,
            }
        }

        let Some(first) = missing.first() else {
            return Prepared::Done(());
        };

        let job = first.prepare_job(&first.state.root.fetcher(self.fetcher), &id).await;
        let meta = job.as_ref().ok().and_then(|job| job.meta.as_ref());
        Prepared::Work {
            size: meta.map_or(0, |meta| self.fetcher.estimated_size(meta)),
            work: MissingPackage { id, missing, job },
        }
    }

    /// The root module, and the package if it is already installed or available without a download.
    async fn find_installed<'s>(
        &self,
        root: &'s RootInstall<'s>,
        id: &PackageId,
    ) -> (&'s RootInstall<'s>, Result<Option<PackageResult>, PackageError>) {
        let _permit = self.check_permits.acquire().await;
        let fetcher = root.state.root.fetcher(self.fetcher);
        (root, root.find_installed(id, &fetcher).await)
    }

    /// Obtains the package and installs it wherever it is missing.
    async fn install(&self, package: MissingPackage<'_>, slot: WorkerSlot) {
        let fetcher = ProviderFetcher {
            cache: self.cache_for(package.missing.len()).await,
            sizes: self.fetcher.sizes.clone(),
            signers: self.fetcher.signers.clone(),
            ..*self.fetcher
        };

        let id = package.id;
        let mut job = Some(package.job);
        let mut failures = FailuresBySource::default();
        for root in package.missing {
            let source = root.state.root.source_id;
            let fetcher = root.state.root.fetcher(&fetcher);

            let result = if let Some(earlier_error) = failures.0.get(&source) {
                install_from_cache(root, &fetcher, &id, earlier_error).await
            } else {
                let installed = install_in_root(root, &fetcher, &id, job.take(), &slot).await;
                installed.map_err(|failure| failures.record(root, &id, failure))
            };
            root.record(&id, result).await;
        }
    }

    /// The cache for a package that is missing in `root_count` root modules.
    async fn cache_for(&self, root_count: usize) -> Option<&PackageCache> {
        if self.fetcher.cache.is_some() || root_count < 2 {
            return self.fetcher.cache;
        }

        let dirs = self.temp_cache_dirs.clone();
        let make = || run_blocking(move || create_temp_cache(&dirs));
        self.temp_cache.get_or_init(make).await.as_ref()
    }
}

/// Creates a cache in the first directory where that is possible. From there, files can be linked
/// into the providers directories. The next run looks for partial downloads in the same order.
fn create_temp_cache(dirs: &[PathBuf]) -> Option<PackageCache> {
    dirs.iter().find_map(|dir| {
        let created = PackageCache::temporary_in(dir);
        created
            .inspect_err(|error| tracing::info!("cannot create a temporary package cache: {error}"))
            .ok()
    })
}

async fn install_in_root(
    root: &RootInstall<'_>,
    fetcher: &ProviderFetcher<'_>,
    id: &PackageId,
    job: Option<Result<InstallJob, PackageError>>,
    slot: &WorkerSlot,
) -> Result<PackageResult, PackageError> {
    let job = match job {
        Some(job) => job?,
        None => root.prepare_job(fetcher, id).await?,
    };
    root.install(fetcher, job, slot).await
}

/// Installs a locked package from the cache, without repeating a request that failed before.
async fn install_from_cache(
    root: &RootInstall<'_>,
    fetcher: &ProviderFetcher<'_>,
    id: &PackageId,
    earlier_error: &Diagnostic,
) -> Result<PackageResult, Diagnostic> {
    let cached = root.install_from_cache(fetcher, id).await;
    let cached = cached.map_err(|failure| package_error(root.state.options.verb(), id, failure))?;
    cached.ok_or_else(|| earlier_error.clone())
}
