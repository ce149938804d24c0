//! Installs one package: fetches and unpacks it, checks it against the lock file, and moves it into
//! a providers directory.
//!
//! With the tools' plugin cache, it links to entries that the tools would use, and adds packages that
//! it had to download. If that cache cannot be written, packages are installed as if there were none.

use std::path::PathBuf;
use std::sync::Arc;

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::notice;
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::task::{poll_until_ready, run_blocking, run_cpu_bound};
use provender_packages::cache::{CacheError, NeededContent};
use provender_packages::gate::Admitted;
use provender_packages::provider::verify::UnpackedPackage;
use provender_packages::provider::{
    CachedProviderFetcher, FetchedProviderPackage, LockedHashes, PackageError, PackageLocation,
    PackageMeta, PackageSource, PluginCache, PluginCacheLock, ProviderDownloader, ProvidersDir,
    StagedPackage, Supplier, UnpackMode, WorkerSlot, tolerate_cache_error, warn_cache_unusable,
};
use provender_packages::report::{PackageStage, WriteMode};
use provender_protocols::signature::Verdict;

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
        id: &Admitted<PackageId>,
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
                install_through_cache(cache, self.providers_dir, &fetched, downloader, check)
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

/// The name of the cache in warnings.
const CACHE_NAME: &str = "plugin cache";

/// A usable entry of the plugin cache.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct PluginCacheEntry {
    /// Hash of its files.
    pub(super) h1: PackageHash,
    /// `None` if the entry matches a locked hash.
    pub(super) verdict: Option<Verdict>,
}

/// The entry of package `id` in `cache`, if the tools would use it: either the lock file has the
/// hash of its files, or it has no hashes and the user accepts any entry (facts/providers 9.8).
pub(super) async fn find_plugin_cache_entry(
    cache: Option<&PluginCache>,
    id: &PackageId,
    locked_hashes: LockedHashes<'_>,
    downloader: &ProviderDownloader<'_>,
    write_mode: WriteMode,
) -> Option<PluginCacheEntry> {
    let cache = cache?.clone();
    let locked = locked_hashes.hashes().unwrap_or_default().to_vec();
    let has_hashes = locked.iter().any(|hash| hash.scheme() != HashScheme::Other);

    // With `--locked`, a locked hash has to match.
    let accepts_any = cache.accepts_unlocked && !matches!(locked_hashes, LockedHashes::Required(_));
    if !has_hashes && !accepts_any {
        return None;
    }

    // An entry with a matching hash is complete. Without a hash, wait for any writer.
    let _lock = if !has_hashes && write_mode == WriteMode::Write {
        let lock = lock_entry(&cache, id).await;
        Some(lock.inspect_err(|error| warn_cache_unusable(CACHE_NAME, error)).ok()?)
    } else {
        None
    };

    let id = id.clone();
    let package_cache = downloader.cache.cloned();
    let find = move || {
        let h1 = cache.hash(&id, package_cache.as_ref())?;
        let is_usable = if has_hashes { locked.contains(&h1) } else { cache.has_plugin(&id) };
        let verdict = (!has_hashes).then_some(Verdict::Unauthenticated);
        is_usable.then_some(PluginCacheEntry { h1, verdict })
    };
    run_blocking(find).await
}

/// Unpacks a package into `cache`, and links to it in `providers_dir`. `check` gets the hash of the
/// files before any tool can see them. Returns that hash, or `None` if the cache cannot be written.
async fn install_through_cache(
    cache: &PluginCache,
    providers_dir: &ProvidersDir,
    fetched: &FetchedProviderPackage,
    downloader: &ProviderDownloader<'_>,
    check: impl FnOnce(&PackageHash) -> Result<(), PackageError>,
) -> Result<Option<PackageHash>, PackageError> {
    let stage = {
        let cache = cache.clone();
        let package = Arc::clone(&fetched.package);
        let entry = fetched.entry.clone();
        let package_cache = downloader.cache.cloned();
        move || cache.stage(&package, entry.as_deref(), package_cache.as_ref())
    };
    let staged = match run_cpu_bound(stage).await {
        Err(error) if error.is_about_disk() => {
            warn_cache_unusable(CACHE_NAME, &error);
            return Ok(None);
        }
        staged => staged?,
    };
    check(staged.h1())?;

    let id = fetched.package.id().clone();
    let lock = lock_entry(cache, &id).await;
    let cache = cache.clone();
    let providers_dir = providers_dir.clone();
    let package_cache = downloader.cache.cloned();

    let link = move || {
        let h1 = staged.h1().clone();
        match lock.and_then(|lock| cache.insert(staged, package_cache.as_ref()).map(|()| lock)) {
            Ok(_lock) => cache.link(&id, &h1, &providers_dir).map(|()| Some(h1)),
            Err(error) => {
                warn_cache_unusable(CACHE_NAME, &error);
                Ok(None)
            }
        }
    };
    Ok(run_blocking(link).await?)
}

/// Locks the entry of package `id`, and waits while another process fills it.
async fn lock_entry(cache: &PluginCache, id: &PackageId) -> Result<PluginCacheLock, CacheError> {
    let try_lock = || {
        let cache = cache.clone();
        let id = id.clone();
        move || cache.try_lock(&id)
    };
    let on_wait = || notice!("waiting for another process that is adding {id} to the plugin cache");

    poll_until_ready(try_lock, on_wait).await
}
