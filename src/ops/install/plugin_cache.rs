//! How `install` uses the tools' plugin cache: it links to entries that the tools would use, and
//! adds packages that it had to download. If the cache cannot be written, packages are installed as
//! if there were none.

use crate::disk::when_free;
use crate::document::{PackageId, Verdict};
use crate::hash::{HashScheme, PackageHash};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::packages::cached::warn;
use crate::ops::packages::prior::Prior;
use crate::ops::{Fetcher, PackageFailure};
use crate::store::{
    CacheError, EntryLock, InstallStore, InstalledPackage, PackageCache, PluginCache,
    UnlockedEntries,
};

/// The name of the cache in warnings.
const NAME: &str = "plugin cache";

/// A package that is installed as a link into the plugin cache.
pub(in crate::ops) struct Linked {
    /// Hash of its files.
    pub(in crate::ops) h1: PackageHash,
    /// `None` if the lock file proves the package.
    pub(in crate::ops) verdict: Option<Verdict>,
}

/// Links package `id` in `store` to its entry in `cache`, if the tools would use that entry: either
/// the lock file has the hash of its files, or it has no hashes and the user accepts any entry
/// (facts/providers 9.8). Makes no requests.
pub(in crate::ops) async fn link_usable(
    cache: Option<&PluginCache>,
    store: &InstallStore,
    id: &PackageId,
    prior: Prior<'_>,
    fetcher: &Fetcher<'_>,
) -> Result<Option<Linked>, PackageFailure> {
    let Some(cache) = cache else {
        return Ok(None);
    };
    let Some(wanted) = Wanted::of(prior, cache) else {
        return Ok(None);
    };
    // A matching hash proves that the entry is complete. Otherwise the lock does.
    let lock = match wanted {
        Wanted::OneOf(_) => None,
        Wanted::Any => match locked(cache, id).await {
            Ok(lock) => Some(lock),
            Err(error) => {
                warn(NAME, &error);
                return Ok(None);
            }
        },
    };
    let (cache, store, package) = (cache.clone(), store.clone(), id.clone());
    let packages = fetcher.cache.cloned();
    let linked = on_blocking_pool(move || {
        let _lock = lock;
        wanted.linked(&cache, &store, &package, packages.as_ref())
    })
    .await?;
    if let Some(Linked { verdict: Some(_), .. }) = linked {
        tracing::warn!(
            "{id} is used from the plugin cache without verification, as \
             `plugin_cache_may_break_dependency_lock_file` allows; the lock file gets no hashes for other \
             platforms"
        );
    }
    Ok(linked)
}

/// Installs a package: into `cache`, with a link to it in `store`, or directly into `store` if
/// there is no plugin cache.
pub(in crate::ops) async fn place(
    cache: Option<&PluginCache>,
    store: &InstallStore,
    id: &PackageId,
    package: InstalledPackage,
    fetcher: &Fetcher<'_>,
) -> Result<(), PackageFailure> {
    let Some(cache) = cache else {
        on_blocking_pool(move || package.place()).await?;
        return Ok(());
    };
    let lock = locked(cache, id).await;
    let (cache, store, id) = (cache.clone(), store.clone(), id.clone());
    let packages = fetcher.cache.cloned();
    let trouble = on_blocking_pool(move || {
        let filled =
            lock.and_then(|lock| cache.fill(&id, &package, packages.as_ref()).map(|()| lock));
        match filled {
            Ok(_lock) => cache.link(&id, package.h1(), &store).map(|()| None),
            Err(trouble) => package.place().map(|()| Some(trouble)),
        }
    })
    .await?;
    if let Some(trouble) = trouble {
        warn(NAME, &trouble);
    }
    Ok(())
}

/// Which entries can be used.
enum Wanted {
    /// Those whose files have one of these hashes.
    OneOf(Vec<PackageHash>),
    /// All that contain a plugin.
    Any,
}

impl Wanted {
    fn of(prior: Prior<'_>, cache: &PluginCache) -> Option<Self> {
        let is_known = |hash: &PackageHash| hash.scheme() != HashScheme::Other;
        let may_be_any = cache.unlocked_entries() == UnlockedEntries::Accepted;
        match prior {
            Prior::Locked(locked) | Prior::Required(locked) if locked.iter().any(is_known) => {
                Some(Self::OneOf(locked.to_vec()))
            }
            Prior::Free | Prior::Locked(_) => may_be_any.then_some(Self::Any),
            // With `--locked`, a locked hash has to match.
            Prior::Required(_) => None,
        }
    }

    /// Links to the entry of package `id` if it can be used.
    fn linked(
        &self,
        cache: &PluginCache,
        store: &InstallStore,
        id: &PackageId,
        packages: Option<&PackageCache>,
    ) -> Result<Option<Linked>, CacheError> {
        let Some(h1) = cache.hash(id, packages) else {
            return Ok(None);
        };
        let (will_do, verdict) = match self {
            Self::OneOf(locked) => (locked.contains(&h1), None),
            Self::Any => (cache.has_plugin(id), Some(Verdict::Unauthenticated)),
        };
        if !will_do {
            return Ok(None);
        }
        cache.link(id, &h1, store)?;
        tracing::info!("linked {id} to the plugin cache");
        Ok(Some(Linked { h1, verdict }))
    }
}

/// Locks the entry of package `id`, and waits while another process fills it.
async fn locked(cache: &PluginCache, id: &PackageId) -> Result<EntryLock, CacheError> {
    let look = || {
        let (cache, id) = (cache.clone(), id.clone());
        move || cache.try_lock(&id)
    };
    let tell =
        || tracing::warn!("waiting for another process that is adding {id} to the plugin cache");
    when_free(look, tell).await
}
