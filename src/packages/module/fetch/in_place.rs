//! Reads locked module packages where they are in the package cache.
//!
//! Each package is hashed once in a run, and used only if it matches the lock entry, since cached
//! files may have changed (promise 4). Otherwise the caller falls back to a copy, which repairs the
//! cache or reports the problem.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::OnceCell;

use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::contains_git_dir;
use provender_foundation::archive::hash_installable;
use provender_foundation::fs;
use provender_foundation::fs::FileLock;
use provender_foundation::hash::PackageIdentity;
use provender_foundation::task::{run_blocking, run_cpu_bound};

use crate::cache::{ModuleCache, ModuleCacheKey, PackageCache};
use crate::module::fetch::package_source::ModulePackageSource;
use crate::module::job::ModulePackage;
use crate::module::lock::verify::{UnverifiedModule, check_package};

/// A package once it has been looked up; `None` if it cannot be read in place.
type PackageCell = Arc<OnceCell<Option<UnverifiedModule>>>;

/// The packages that a run reads in place. `cache gc` keeps them as long as this value exists.
pub(crate) struct InPlacePackages {
    cache: ModuleCache,
    /// The cache's read lock; `None` if it cannot be taken, as in a read-only cache.
    lock: OnceCell<Option<FileLock>>,
    packages: Mutex<BTreeMap<(ModuleCacheKey, PackageIdentity), PackageCell>>,
}

impl InPlacePackages {
    pub(crate) fn new(cache: &PackageCache) -> Self {
        Self { cache: cache.modules(), lock: OnceCell::new(), packages: Mutex::default() }
    }

    /// The package `locked` from `origin`, if the cache has exactly its files.
    pub(crate) async fn find(
        &self,
        origin: &ModulePackageSource,
        package: &ModulePackage,
        locked: &LockedModule,
    ) -> Option<UnverifiedModule> {
        // Files in an untrusted cache could change after they have been hashed.
        if !self.cache.is_trusted() {
            return None;
        }

        // A module with a local source may only read files of the repository, and never a cache, so
        // it needs a copy.
        if matches!(origin, ModulePackageSource::Source(source) if source.module.is_local_path()) {
            return None;
        }

        let key = origin.cache_key(package);
        let identity = &locked.identity;
        let cell = Arc::clone(self.packages.lock().entry((key, identity.clone())).or_default());
        let package = cell.get_or_init(|| self.open(key, identity.clone())).await.clone()?;

        let matches_lock = check_package(&package, Some(locked)).await.is_ok();
        matches_lock.then_some(package)
    }

    async fn open(
        &self,
        key: ModuleCacheKey,
        identity: PackageIdentity,
    ) -> Option<UnverifiedModule> {
        // Without the read lock, `cache gc` could delete the files while they are in use.
        self.lock.get_or_init(|| self.lock_cache()).await.as_ref()?;

        let cache = self.cache.clone();
        run_cpu_bound(move || hash_cached(&cache, key, identity)).await
    }

    async fn lock_cache(&self) -> Option<FileLock> {
        let cache = self.cache.clone();
        let lock = run_blocking(move || cache.lock_for_reading()).await;
        lock.inspect_err(|error| tracing::info!("{error}")).ok()
    }
}

fn hash_cached(
    cache: &ModuleCache,
    key: ModuleCacheKey,
    identity: PackageIdentity,
) -> Option<UnverifiedModule> {
    let dir = fs::canonicalize(cache.use_in_place(&cache.find(key, &identity)?)).ok()?;

    // The module walk needs the path as text, and refuses modules below `.git`.
    if dir.to_str().is_none() || contains_git_dir(&fs::to_slash_string(&dir)) {
        return None;
    }

    let hashes = hash_installable(&dir).inspect_err(|error| tracing::info!("{error}")).ok()?;
    Some(UnverifiedModule::with_hashes(identity, dir, hashes))
}
