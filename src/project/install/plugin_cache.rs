//! How `install` uses the tools' plugin cache: it links to entries that the tools would use, and
//! adds packages that it had to download. If the cache cannot be written, packages are installed as
//! if there were none.

use std::sync::Arc;

use provender_foundation::address::PackageId;
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::task::{poll_until_ready, run_blocking, run_cpu_bound};
use provender_packages::cache::{CacheError, PackageCache};
use provender_packages::provider::{
    FetchedProviderPackage, LockedHashes, PackageError, PluginCache, PluginCacheLock,
    ProviderDownloader, ProvidersDir, warn_cache_unusable,
};
use provender_packages::report::WriteMode;
use provender_protocols::signature::Verdict;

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
pub(super) async fn find_entry(
    cache: Option<&PluginCache>,
    id: &PackageId,
    locked_hashes: LockedHashes<'_>,
    downloader: &ProviderDownloader<'_>,
    write_mode: WriteMode,
) -> Option<PluginCacheEntry> {
    let cache = cache?.clone();
    let filter = AcceptedHashes::for_locked_hashes(locked_hashes, &cache)?;

    // An entry with a matching hash is complete. Without a hash, wait for any writer.
    let _lock = if matches!(filter, AcceptedHashes::Any) && write_mode == WriteMode::Write {
        let lock = lock_entry(&cache, id).await;
        Some(lock.inspect_err(|error| warn_cache_unusable(CACHE_NAME, error)).ok()?)
    } else {
        None
    };

    let id = id.clone();
    let package_cache = downloader.cache.cloned();
    run_blocking(move || filter.find(&cache, &id, package_cache.as_ref())).await
}

/// Links package `id` in `providers_dir` to its `entry` in `cache`.
pub(super) async fn link(
    cache: &PluginCache,
    providers_dir: &ProvidersDir,
    id: &PackageId,
    entry: &PluginCacheEntry,
) -> Result<(), CacheError> {
    if entry.verdict.is_some() {
        tracing::warn!(
            "{id} is used from the plugin cache without verification, as \
             `plugin_cache_may_break_dependency_lock_file` allows; the lock file gets no hashes for other \
             platforms"
        );
    }
    tracing::info!("linked {id} to the plugin cache");

    let cache = cache.clone();
    let providers_dir = providers_dir.clone();
    let id = id.clone();
    let h1 = entry.h1.clone();
    run_blocking(move || cache.link(&id, &h1, &providers_dir)).await
}

/// Unpacks a package into `cache`, and links to it in `providers_dir`. `check` gets the hash of the
/// files before any tool can see them. Returns that hash, or `None` if the cache cannot be written.
pub(crate) async fn install(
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

/// Which entries can be used.
enum AcceptedHashes {
    /// Entries whose files have one of these hashes.
    OneOf(Vec<PackageHash>),
    /// Any entry that contains a plugin.
    Any,
}

impl AcceptedHashes {
    fn for_locked_hashes(locked_hashes: LockedHashes<'_>, cache: &PluginCache) -> Option<Self> {
        let is_known = |hash: &PackageHash| hash.scheme() != HashScheme::Other;
        let accepts_any = cache.accepts_unlocked;

        match locked_hashes {
            LockedHashes::Locked(locked) | LockedHashes::Required(locked)
                if locked.iter().any(is_known) =>
            {
                Some(Self::OneOf(locked.to_vec()))
            }
            LockedHashes::Unlocked | LockedHashes::Locked(_) => accepts_any.then_some(Self::Any),
            // With `--locked`, a locked hash has to match.
            LockedHashes::Required(_) => None,
        }
    }

    /// The entry of package `id`, if it can be used. Blocks the thread.
    fn find(
        &self,
        cache: &PluginCache,
        id: &PackageId,
        package_cache: Option<&PackageCache>,
    ) -> Option<PluginCacheEntry> {
        let h1 = cache.hash(id, package_cache)?;

        let (is_usable, verdict) = match self {
            Self::OneOf(locked) => (locked.contains(&h1), None),
            Self::Any => (cache.has_plugin(id), Some(Verdict::Unauthenticated)),
        };
        is_usable.then_some(PluginCacheEntry { h1, verdict })
    }
}

/// Locks the entry of package `id`, and waits while another process fills it.
async fn lock_entry(cache: &PluginCache, id: &PackageId) -> Result<PluginCacheLock, CacheError> {
    let try_lock = || {
        let cache = cache.clone();
        let id = id.clone();
        move || cache.try_lock(&id)
    };
    let on_wait =
        || tracing::warn!("waiting for another process that is adding {id} to the plugin cache");

    poll_until_ready(try_lock, on_wait).await
}
