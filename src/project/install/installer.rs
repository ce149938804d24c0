//! Installs one package: fetches and unpacks it, checks it against the lock file, and moves it into
//! a providers directory.

use std::path::PathBuf;
use std::sync::Arc;

use provender_foundation::address::PackageId;
use provender_foundation::hash::PackageHash;
use provender_foundation::task::{run_blocking, run_cpu_bound};
use provender_packages::cache::{CacheError, NeededContent};
use provender_packages::gate::Admitted;
use provender_packages::provider::verify::UnpackedPackage;
use provender_packages::provider::{
    CachedProviderFetcher, FetchedProviderPackage, LockedHashes, PackageError, PackageLocation,
    PackageMeta, PluginCache, ProvidersDir, StagedPackage, Supplier, UnpackMode, WorkerSlot,
    tolerate_cache_error,
};
use provender_packages::report::PackageStage;

use crate::install::plugin_cache;
use crate::roots::HashedPackage;

/// Installs packages into one directory.
pub(crate) struct ProviderInstaller<'a> {
    pub(crate) cached_fetcher: CachedProviderFetcher<'a>,
    pub(crate) providers_dir: &'a ProvidersDir,
    /// Where the packages themselves are stored, if the user shares them between root modules.
    pub(crate) plugin_cache: Option<&'a PluginCache>,
}

impl ProviderInstaller<'_> {
    /// Installs a package, replacing any installed copy. Downloads nothing if a cached archive
    /// matches a locked hash. `meta` is `None` if the source has not been queried yet.
    pub(crate) async fn install(
        &self,
        _: &Admitted,
        id: &PackageId,
        meta: Option<PackageMeta>,
        locked_hashes: LockedHashes<'_>,
        slot: &WorkerSlot,
    ) -> Result<HashedPackage, PackageError> {
        let fetcher = self.cached_fetcher;
        let meta = match meta {
            Some(meta) => meta,
            None => match fetcher.lookup(id, locked_hashes, NeededContent::Files).await? {
                Some(cached) => return self.install_archive(cached, locked_hashes).await,
                None => fetcher.source.package_meta(id).await?,
            },
        };
        if let PackageLocation::Directory(dir) = meta.location.clone() {
            return self.install_unpacked(meta, dir, locked_hashes).await;
        }

        let target = self.providers_dir.dir(&meta.id);
        let plugin_cache = self.plugin_cache_for(meta.supplier());
        let unpack_mode =
            plugin_cache.map_or(UnpackMode::Files, |cache| cache.unpack_mode(&meta.id));
        let fetched =
            fetcher.fetch(&meta, &target, slot, unpack_mode, NeededContent::Files).await?;
        self.install_archive(fetched, locked_hashes).await
    }

    /// The plugin cache, if the package source is trusted. A package that the repository has chosen
    /// must not enter a cache that other projects use.
    fn plugin_cache_for(&self, supplier: Supplier) -> Option<&PluginCache> {
        if supplier == Supplier::Checkout { None } else { self.plugin_cache }
    }

    async fn install_archive(
        &self,
        fetched: FetchedProviderPackage,
        locked_hashes: LockedHashes<'_>,
    ) -> Result<HashedPackage, PackageError> {
        let downloader = self.cached_fetcher.downloader;
        let package = Arc::clone(&fetched.package);
        let published = fetched.published.clone();
        let supplier = fetched.supplier;
        downloader.reporter.on_stage(package.id(), PackageStage::Unpacking);

        let check = |h1: &PackageHash| {
            let lock_match = package.matches_any(locked_hashes.hashes().unwrap_or_default())?;
            locked_hashes.check(&package.id().platform, lock_match, &package.hashes(), h1)
        };

        let linked = match self.plugin_cache_for(supplier) {
            Some(cache) => {
                plugin_cache::install(cache, self.providers_dir, &fetched, downloader, check)
                    .await?
            }
            None => None,
        };
        let h1 = if let Some(h1) = linked {
            tolerate_cache_error(
                run_blocking(move || fetched.keep_archive(NeededContent::Files)).await,
            )?;
            h1
        } else {
            let providers_dir = self.providers_dir.clone();
            let staged = run_cpu_bound(move || stage(&providers_dir, fetched)).await?;
            let h1 = staged.h1().clone();
            check(&h1)?;
            run_blocking(move || staged.install()).await?;
            h1
        };

        let published = downloader.lockable_hashes(published);
        Ok(HashedPackage {
            verdict: package.verdict().clone(),
            size: Some(package.size()),
            archive: package.hashes(),
            supplier,
            published,
            h1,
        })
    }

    /// Installs a package that a filesystem mirror has unpacked.
    async fn install_unpacked(
        &self,
        meta: PackageMeta,
        dir: PathBuf,
        locked_hashes: LockedHashes<'_>,
    ) -> Result<HashedPackage, PackageError> {
        let supplier = meta.supplier();
        let id = meta.id;
        let platform = id.platform.clone();
        let providers_dir = self.providers_dir.clone();
        let package = run_blocking(move || UnpackedPackage::open(id, dir)).await;
        let package = package.map_err(PackageError::Unpacked)?;

        let (package, staged) = run_blocking(move || {
            let staged = providers_dir.stage_unpacked(&package);
            staged.map(|staged| (package, staged))
        })
        .await?;

        let h1 = package.h1().clone();
        let lock_match = package.matches_any(locked_hashes.hashes().unwrap_or_default());
        locked_hashes.check(&platform, lock_match, std::slice::from_ref(&h1), staged.h1())?;

        run_blocking(move || staged.install()).await?;
        Ok(HashedPackage::unpacked(h1, supplier))
    }
}

/// Adds the package to the cache, if there is one, and stages it from there. If the cache's disk
/// fails, this stages the package from the archive.
fn stage(
    providers_dir: &ProvidersDir,
    mut fetched: FetchedProviderPackage,
) -> Result<StagedPackage, CacheError> {
    let FetchedProviderPackage { package, published, file, entry, .. } = &mut fetched;
    let Some(entry) = entry else { return providers_dir.stage(package) };

    let had_file = file.is_some();
    match entry.insert(package, published, file) {
        Ok(cached) => providers_dir.stage_cached(package, cached, Arc::clone(entry)),
        Err(error) if error.is_about_disk() && had_file == file.is_some() => {
            let staged = providers_dir.stage(package)?;
            tolerate_cache_error::<()>(Err(error))?;
            Ok(staged)
        }
        Err(error) => Err(error),
    }
}
