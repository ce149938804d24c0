//! Restores module packages from the package cache, and adds downloaded ones to it.
//!
//! A cached package is only used if its identity is known: the caller has it from the module lock,
//! the source pins it (a full commit id, a checksum), or the git server confirms that the ref still
//! points to it. Under `--offline`, the latest cached package is used.

use std::path::Path;
use std::time::{Duration, Instant};

use provender_foundation::address::{Getter, split_query};
use provender_foundation::archive::ModuleChecksum;
use provender_foundation::fs;
use provender_foundation::fs::{FileLock, RootedPath};
use provender_foundation::hash::PackageIdentity;
use provender_foundation::task::run_blocking;
use provender_protocols::git::{GitError, GitSource};
use provender_protocols::registry::SpecifiedModule;

use crate::cache::{CacheError, ModuleCache, ModuleCacheKey, PackageCache};
use crate::module::fetch::package_source::ModulePackageSource;
use crate::module::getter::ModuleFetcher;
use crate::provider::tolerate_cache_error;

/// The other process may be stopped, or wait for a password. A second download does no harm.
const MAX_DOWNLOAD_WAIT: Duration = Duration::from_secs(60);
const ANNOUNCE_WAIT_AFTER: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(25);

/// Whether a fetched package is the one that its source points to now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Freshness {
    Current,
    /// A locked commit. It does not replace the latest package, which `--offline` uses.
    MayBeOld,
}

/// An async wrapper around the optional module cache. Cache errors never fail a run.
pub(crate) struct ModuleCacheClient {
    cache: Option<ModuleCache>,
}

impl ModuleCacheClient {
    pub(crate) fn new(cache: Option<&PackageCache>) -> Self {
        Self { cache: cache.map(PackageCache::modules) }
    }

    /// If the cache lacks the package, waits while another process downloads it. Returns a lock
    /// if it is this process's turn.
    pub(crate) async fn await_download(
        &self,
        origin: &ModulePackageSource,
        expected: Option<&PackageIdentity>,
    ) -> Option<FileLock> {
        if !origin.is_cacheable() {
            return None;
        }

        let cache = self.cache.as_ref()?;
        let key = origin.cache_key();

        let start = Instant::now();
        let mut is_announced = false;
        while start.elapsed() < MAX_DOWNLOAD_WAIT && cache.would_add(key, expected) {
            // In a read-only cache, everybody downloads.
            if let Some(lock) = cache.try_lock_download(key).ok()? {
                return Some(lock);
            }

            if !is_announced && start.elapsed() > ANNOUNCE_WAIT_AFTER {
                tracing::warn!(
                    "waiting for another process that downloads `{}`",
                    origin.redacted()
                );
                is_announced = true;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }

        None
    }

    /// If the cache has the `expected` package, puts it into the new directory `dest` and returns
    /// its identity. Otherwise `dest` does not exist. Makes no requests.
    pub(crate) async fn restore(
        &self,
        origin: &ModulePackageSource,
        expected: Option<&PackageIdentity>,
        dest: &RootedPath,
    ) -> Option<PackageIdentity> {
        let cache = self.cache.clone()?;
        let identity = expected?.clone();
        let key = origin.cache_key();
        let dest = dest.to_owned();

        let restored = run_blocking(move || copy_from_cache(&cache, key, identity, &dest));
        Self::ok_or_warn(restored.await).flatten()
    }

    /// Like [`Self::restore`], but for the package that the source points to now, if that is known
    /// without fetching it.
    pub(crate) async fn restore_current(
        &self,
        origin: &ModulePackageSource,
        getter: &ModuleFetcher,
        dest: &RootedPath,
    ) -> Option<PackageIdentity> {
        let cache = self.cache.clone()?;
        let key = origin.cache_key();
        let cache_handle = cache.clone();

        // A first run has nothing in the cache, so no request is needed.
        let latest = run_blocking(move || cache_handle.latest(key)).await?;
        let identity = current_identity(origin, latest, getter).await?;

        let dest = dest.to_owned();
        let restored = run_blocking(move || {
            let restored = copy_from_cache(&cache, key, identity, &dest)?;
            if let Some(restored) = &restored {
                cache.set_latest(key, restored).unwrap_or_else(log_error);
            }
            Ok(restored)
        });

        Self::ok_or_warn(restored.await).flatten()
    }

    /// Adds a fetched package to the cache. Its files are in `tree`.
    pub(crate) async fn insert(
        &self,
        origin: &ModulePackageSource,
        identity: &PackageIdentity,
        tree: &Path,
        freshness: Freshness,
    ) {
        if !origin.is_cacheable() {
            return;
        }
        let Some(cache) = self.cache.clone() else {
            return;
        };

        let key = origin.cache_key();
        let source = origin.redacted();
        let identity = identity.clone();
        let tree = tree.to_owned();

        let inserted = run_blocking(move || {
            let latest = match freshness {
                Freshness::Current => None,
                Freshness::MayBeOld => cache.latest(key),
            };

            cache.insert(key, &source, &identity, &tree)?;
            latest.map_or(Ok(()), |latest| cache.set_latest(key, &latest))
        });
        Self::ok_or_warn(inserted.await);
    }

    fn ok_or_warn<T>(result: Result<T, CacheError>) -> Option<T> {
        // All errors of this part of the cache are disk errors.
        tolerate_cache_error(result).ok().flatten()
    }
}

/// Only logs a failed write, so that packages from a read-only cache are still used.
#[expect(clippy::needless_pass_by_value, reason = "`unwrap_or_else` passes it by value")]
fn log_error(error: CacheError) {
    tracing::info!("{error}");
}

/// The identity of the source's current package, if that is known without fetching it. `latest` is
/// the identity at the last fetch.
async fn current_identity(
    origin: &ModulePackageSource,
    latest: PackageIdentity,
    getter: &ModuleFetcher,
) -> Option<PackageIdentity> {
    let is_offline = getter.http.is_none();
    let module = match origin {
        ModulePackageSource::Source(module) => module,
        ModulePackageSource::Direct(_) => return is_offline.then_some(latest),
        ModulePackageSource::Mirrored(_) | ModulePackageSource::Cached { .. } => {
            return Some(latest);
        }
    };

    let source = &module.module;
    if is_offline && !source.is_local_path() {
        return Some(latest);
    }

    match source.getter() {
        Getter::Git => git_commit(module, getter).await,
        // With a checksum, any package that is cached for this source is the right one.
        Getter::Http | Getter::Https | Getter::S3 | Getter::Gcs => {
            ModuleChecksum::from_url(source.url()).is_some().then_some(latest)
        }
        Getter::Oci => split_query(source.url()).1.starts_with("digest=").then_some(latest),
        Getter::Hg | Getter::File | Getter::Unknown(_) => None,
    }
}

async fn git_commit(module: &SpecifiedModule, getter: &ModuleFetcher) -> Option<PackageIdentity> {
    let commit = async {
        let source = GitSource::from_module(module)?;
        match source.commit() {
            Some(commit) => Ok(Some(commit)),
            None => getter.git.current_commit(&source).await,
        }
    };
    let commit: Result<_, GitError> = commit.await;

    match commit {
        Ok(commit) => commit.map(PackageIdentity::Commit),
        Err(error) => {
            // The clone that follows reports the problem.
            let source = module.module.redacted();
            tracing::info!("cannot find the current commit of `{source}`: {error}");
            None
        }
    }
}

fn copy_from_cache(
    cache: &ModuleCache,
    key: ModuleCacheKey,
    identity: PackageIdentity,
    dest: &RootedPath,
) -> Result<Option<PackageIdentity>, CacheError> {
    fs::create_dir_all(dest)?;
    let restored = cache.copy_to(key, &identity, dest);
    if !matches!(restored, Ok(true)) {
        fs::remove_dir_all(dest)?;
        return restored.map(|_| None);
    }

    Ok(Some(identity))
}
