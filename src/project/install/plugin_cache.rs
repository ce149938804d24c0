//! How `install` uses the tools' plugin cache: it links to entries that the tools would use, and
//! adds packages that it had to download. If the cache cannot be written, packages are installed as
//! if there were none.

use std::sync::Arc;

use provender_foundation::address::PackageId;
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::task::{poll_until_ready, run_blocking, run_cpu_bound};
use provender_packages::cache::{CacheError, PackageCache};
use provender_packages::provider::{
    AcquiredPackage, LockedHashes, PackageError, PluginCache, PluginCacheLock, ProviderFetcher,
    ProvidersDir, UnlockedEntryPolicy, warn_cache_unusable,
};
use provender_protocols::signature::Verdict;

/// The name of the cache in warnings.
const CACHE_NAME: &str = "plugin cache";

/// A package that is installed as a link into the plugin cache.
pub(crate) struct LinkedPackage {
    /// Hash of its files.
    pub(crate) h1: PackageHash,
    /// `None` if the entry matches a locked hash.
    pub(crate) verdict: Option<Verdict>,
}

/// Links package `id` in `providers_dir` to its entry in `cache`, if the tools would use that
/// entry: either the lock file has the hash of its files, or it has no hashes and the user accepts
/// any entry (facts/providers 9.8). Makes no requests, and without a `providers_dir` no link.
pub(crate) async fn link_if_usable(
    cache: Option<&PluginCache>,
    providers_dir: Option<&ProvidersDir>,
    id: &PackageId,
    locked_hashes: LockedHashes<'_>,
    fetcher: &ProviderFetcher<'_>,
) -> Result<Option<LinkedPackage>, PackageError> {
    let Some(cache) = cache else {
        return Ok(None);
    };
    let Some(filter) = EntryFilter::for_locked_hashes(locked_hashes, cache) else {
        return Ok(None);
    };

    // An entry with a matching hash is complete. Without a hash, wait for any writer.
    let lock = match filter {
        EntryFilter::OneOf(_) => None,
        EntryFilter::Any if providers_dir.is_none() => None,
        EntryFilter::Any => match lock_entry(cache, id).await {
            Ok(lock) => Some(lock),
            Err(error) => {
                warn_cache_unusable(CACHE_NAME, &error);
                return Ok(None);
            }
        },
    };

    let cache = cache.clone();
    let providers_dir = providers_dir.cloned();
    let package = id.clone();
    let package_cache = fetcher.cache.cloned();
    let linked = run_blocking(move || {
        let _lock = lock;
        filter.link_if_match(&cache, providers_dir.as_ref(), &package, package_cache.as_ref())
    })
    .await?;

    if let Some(LinkedPackage { verdict: Some(_), .. }) = linked {
        tracing::warn!(
            "{id} is used from the plugin cache without verification, as \
             `plugin_cache_may_break_dependency_lock_file` allows; the lock file gets no hashes for other \
             platforms"
        );
    }

    Ok(linked)
}

/// Unpacks a package into `cache`, and links to it in `providers_dir`. `check` gets the hash of the
/// files before any tool can see them. Returns that hash, or `None` if the cache cannot be written.
pub(crate) async fn install(
    cache: &PluginCache,
    providers_dir: &ProvidersDir,
    acquired: &AcquiredPackage,
    fetcher: &ProviderFetcher<'_>,
    check: impl FnOnce(&PackageHash) -> Result<(), PackageError>,
) -> Result<Option<PackageHash>, PackageError> {
    let stage = {
        let cache = cache.clone();
        let package = Arc::clone(&acquired.package);
        let entry = acquired.entry.clone();
        let package_cache = fetcher.cache.cloned();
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

    let id = acquired.package.id().clone();
    let lock = lock_entry(cache, &id).await;
    let cache = cache.clone();
    let providers_dir = providers_dir.clone();
    let package_cache = fetcher.cache.cloned();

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
enum EntryFilter {
    /// Entries whose files have one of these hashes.
    OneOf(Vec<PackageHash>),
    /// Any entry that contains a plugin.
    Any,
}

impl EntryFilter {
    fn for_locked_hashes(locked_hashes: LockedHashes<'_>, cache: &PluginCache) -> Option<Self> {
        let is_known = |hash: &PackageHash| hash.scheme() != HashScheme::Other;
        let accepts_any = cache.unlocked_policy() == UnlockedEntryPolicy::Accept;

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

    /// Links to the entry of package `id` if it can be used.
    fn link_if_match(
        &self,
        cache: &PluginCache,
        providers_dir: Option<&ProvidersDir>,
        id: &PackageId,
        package_cache: Option<&PackageCache>,
    ) -> Result<Option<LinkedPackage>, CacheError> {
        let Some(h1) = cache.hash(id, package_cache) else {
            return Ok(None);
        };

        let (is_usable, verdict) = match self {
            Self::OneOf(locked) => (locked.contains(&h1), None),
            Self::Any => (cache.has_plugin(id), Some(Verdict::Unauthenticated)),
        };
        if !is_usable {
            return Ok(None);
        }

        if let Some(providers_dir) = providers_dir {
            cache.link(id, &h1, providers_dir)?;
            tracing::info!("linked {id} to the plugin cache");
        }
        Ok(Some(LinkedPackage { h1, verdict }))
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
