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
use tokio::sync::{Mutex, OnceCell, Semaphore};

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::run_blocking;
use provender_packages::cache::PackageCache;
use provender_packages::gate::Admitted;
use provender_packages::provider::{
    PackageError, PackageMeta, PackageSource, PreparedWork, ProviderDownloader, WorkerSlot,
    run_largest_first,
};
use provender_packages::report::{Destination, WriteMode, package_error, package_span};

use crate::install::lock_files::write_locks_if_finished;
use crate::install::pending::PendingInstall;
use crate::install::provider::{PackageResult, ProviderInRoot, ProviderPlan};
use crate::roots::SourceId;

/// The packages, each with the root modules that need it, in their order.
pub(super) type PackagesToInstall<'a> = BTreeMap<PackageId, Vec<&'a PendingInstall<'a>>>;

/// Installs all packages in their root modules, `jobs` at a time. Writes the lock files of each
/// root module as soon as it has no pending package.
pub(super) async fn install_providers_and_write_locks<'a>(
    installs: &[&'a PendingInstall<'a>],
    packages: PackagesToInstall<'a>,
    downloader: &ProviderDownloader<'_>,
    jobs: usize,
) {
    downloader.reporter.on_plan(packages.values().map(Vec::len).sum());

    let with_packages = installs.iter().filter(|install| install.state.has_pending_packages());
    let with_packages = with_packages.filter(|install| install.writes_data_dir());
    let data_dirs = with_packages.map(|install| install.module().data_dir.unchecked().to_owned());
    let run = InstallRun {
        downloader,
        check_permits: Semaphore::new(jobs),
        temp_cache: OnceCell::new(),
        temp_cache_dirs: data_dirs.collect(),
    };

    let prepare = |(id, installs)| run.reuse_or_schedule(id, installs);
    let install = |package, slot| run.install_missing(package, slot);
    run_largest_first(packages, jobs, |(id, _)| package_span(id), prepare, install).await;
}

/// Records the result of a pending package. If it was the last one, writes the lock files.
async fn record_and_write_locks(
    install: &PendingInstall<'_>,
    id: &PackageId,
    result: Result<PackageResult, Diagnostic>,
) {
    match result {
        Ok((outcome, lock)) => install.state.record(outcome, Some(lock)),
        Err(error) => install.record_failure(id, error),
    }

    write_locks_if_finished(install).await;
}

/// A package that is missing in some root modules.
struct MissingPackage<'a> {
    id: PackageId,
    missing: Vec<(&'a PendingInstall<'a>, Admitted<PackageId>, ProviderPlan)>,
    /// The source's description of the package, if the first root module in `missing` downloads it.
    meta: Option<Result<PackageMeta, PackageError>>,
}

/// The state that all package tasks share.
struct InstallRun<'a> {
    downloader: &'a ProviderDownloader<'a>,
    /// Limits how many installed packages are checked at once.
    check_permits: Semaphore,
    /// A cache for this run only.
    temp_cache: OnceCell<Option<PackageCache>>,
    /// The directories in which `temp_cache` may be created.
    temp_cache_dirs: Vec<PathBuf>,
}

impl InstallRun<'_> {
    /// Keeps or links the package wherever that is enough. For the other root modules, returns the
    /// work to schedule, with the size of the download.
    async fn reuse_or_schedule<'s>(
        &self,
        id: PackageId,
        installs: Vec<&'s PendingInstall<'s>>,
    ) -> PreparedWork<MissingPackage<'s>, ()> {
        // Units and stacks all lock the same cache entry. They queue here, because waiting for a
        // file lock means polling.
        let cache_entry = Mutex::new(());
        let checks = installs.into_iter().map(async |install| {
            let fills_cache = install.destination == Destination::Cache;
            let _guard = if fills_cache { Some(cache_entry.lock().await) } else { None };
            (install, self.keep_or_link(install, &id).await)
        });

        let mut missing = Vec::new();
        for (install, plan) in join_all(checks).await {
            match plan {
                Ok(None) => {}
                Ok(Some((admitted, plan))) => missing.push((install, admitted, plan)),
                Err(failure) => {
                    let error = package_error(install.state.options.verb(), &id, failure);
                    record_and_write_locks(install, &id, Err(error)).await;
                }
            }
        }

        let meta = match missing.first() {
            None => return PreparedWork::Done(()),
            Some((install, _, ProviderPlan::Download)) => {
                Some(install.root().source.package_meta(&id).await.map_err(PackageError::from))
            }
            Some(_) => None,
        };
        let size = match &meta {
            Some(Ok(meta)) => self.downloader.estimated_size(meta),
            Some(Err(_)) | None => 0,
        };
        PreparedWork::Work { size, work: MissingPackage { id, missing, meta } }
    }

    /// Keeps the installed package, or links it from the plugin cache, and records that. If the
    /// package needs a worker instead, returns its plan.
    async fn keep_or_link(
        &self,
        install: &PendingInstall<'_>,
        id: &PackageId,
    ) -> Result<Option<(Admitted<PackageId>, ProviderPlan)>, PackageError> {
        let _permit = self.check_permits.acquire().await;
        let provider = ProviderInRoot::new(install, id, self.downloader);

        let (admitted, plan) = provider.plan().await?;
        let result = match plan {
            ProviderPlan::FromCache | ProviderPlan::Download => return Ok(Some((admitted, plan))),
            ProviderPlan::Keep | ProviderPlan::Link(_)
                if install.options.write_mode == WriteMode::DryRun =>
            {
                provider.preview(&plan).await?
            }
            ProviderPlan::Keep => provider.keep(&admitted).await?,
            ProviderPlan::Link(entry) => provider.link(&admitted, entry).await?,
        };
        record_and_write_locks(install, id, Ok(result)).await;
        Ok(None)
    }

    /// Obtains the package and installs it wherever it is missing.
    async fn install_missing(&self, package: MissingPackage<'_>, slot: WorkerSlot) {
        let downloader = ProviderDownloader {
            cache: self.cache_for(package.missing.len()).await,
            sizes: self.downloader.sizes.clone(),
            ..*self.downloader
        };

        let MissingPackage { id, missing, mut meta } = package;

        // A download that has failed is not repeated for the next root module, unless that one has
        // another source.
        let mut failures: BTreeMap<SourceId, Diagnostic> = BTreeMap::new();
        let mut previous = None;
        for (install, admitted, plan) in missing {
            if plan == ProviderPlan::Download
                && let Some(earlier_error) = failures.get(&install.root().source_id)
            {
                record_and_write_locks(install, &id, Err(earlier_error.clone())).await;
                continue;
            }

            let provider = ProviderInRoot::new(install, &id, &downloader);
            let result = match (meta.take().transpose(), install.options.write_mode) {
                (Err(failure), _) => Err(failure),
                (Ok(_), WriteMode::DryRun) => provider.preview(&plan).await,
                (Ok(meta), WriteMode::Write) => {
                    provider.install(&admitted, meta, &mut previous, &slot).await
                }
            };

            let is_package_error = result.as_ref().is_err_and(PackageError::is_package_error);
            let verb = install.state.options.verb();
            let result = result.map_err(|failure| package_error(verb, &id, failure));
            if is_package_error && let Err(error) = &result {
                failures.insert(install.root().source_id, error.clone());
            }
            record_and_write_locks(install, &id, result).await;
        }
    }

    /// The cache for a package that is missing in `root_count` root modules.
    async fn cache_for(&self, root_count: usize) -> Option<&PackageCache> {
        if self.downloader.cache.is_some() || root_count < 2 {
            return self.downloader.cache;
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
