//! Restores module packages from the package cache, and adds downloaded ones to it.
//!
//! A cached package is only used if its identity is known: the caller has it from the module lock,
//! the source pins it (a full commit id, a checksum), or the git server confirms that the ref still
//! points to it. Under `--offline`, the latest cached package is used, and `outage` says when else.
//!
//! The files of a commit depend on the settings of git, which the user may have corrected since. So
//! a cached package that contradicts its lock entry counts as missing, unless the run is offline.
//! The download then replaces it.
//!
//! An untrusted cache supplies only locked packages, and only to `install` and `exec`. The files
//! are copied first, and the copy is compared with the lock (promise 4). A pull request can bring a
//! lock that fits its cache, so those files never reach a lock entry or a mirror (promise 3).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::OnceCell;

use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::{
    Getter, ModuleAddr, PackageSubdir, contains_git_dir, split_query,
};
use provender_foundation::archive::{ModuleChecksum, check_hash_coverage, hash_installable};
use provender_foundation::diagnostic::{notice, warning};
use provender_foundation::fs::{self, ConfinedPath, FileLock, FileModes};
use provender_foundation::hash::PackageIdentity;
use provender_foundation::task::{run_blocking, run_cpu_bound};
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::GitSource;

use crate::cache::{
    CacheError, CachedRelease, ModuleCache, ModuleCacheKey, ModulePointer, PackageCache,
};
use crate::module::error::ModuleInstallError;
use crate::module::fetch::outage::CommitLookup;
use crate::module::fetch::package_source::ModulePackageSource;
use crate::module::job::{ModuleJob, ModulePackage, ResolvedModuleJob};
use crate::module::lock::verify::{UnverifiedModule, check_package, may_be_repacked};
use crate::module::resolve::resolver::ModuleResolver;
use crate::provider::tolerate_cache_error;

/// How long to wait for another process that downloads the same module. That process may be stopped
/// or wait for a password, and a second download does no harm.
const MAX_DOWNLOAD_WAIT: Duration = Duration::from_mins(1);
const ANNOUNCE_WAIT_AFTER: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(25);

/// An async wrapper around the optional module cache. Cache errors never fail a run.
pub(crate) struct ModuleCacheClient<'r> {
    resolver: &'r ModuleResolver,
    pub(super) cache: Option<ModuleCache>,
    /// Whether locked packages may come from an untrusted cache.
    pub(super) accepts_untrusted: bool,
    pub(super) commits: CommitLookup<'r>,
    /// The locked packages that the run reads where they are in the cache.
    in_place: Mutex<BTreeMap<(ModuleCacheKey, PackageIdentity), PackageCell>>,
    /// Keeps `cache gc` from deleting them; `None` if it cannot be taken, as in a read-only cache.
    read_lock: OnceCell<Option<FileLock>>,
}

impl<'r> ModuleCacheClient<'r> {
    pub(crate) fn new(cache: Option<&PackageCache>, resolver: &'r ModuleResolver) -> Self {
        Self {
            resolver,
            cache: cache.map(PackageCache::modules),
            accepts_untrusted: false,
            commits: CommitLookup::new(resolver),
            in_place: Mutex::default(),
            read_lock: OnceCell::new(),
        }
    }

    pub(crate) fn is_trusted(&self) -> bool {
        self.cache.as_ref().is_some_and(ModuleCache::is_trusted)
    }

    /// The cache, if it may supply the package of `job`.
    pub(crate) fn for_job(&self, job: &ModuleJob) -> Option<&ModuleCache> {
        let is_verified = self.accepts_untrusted && job.locked_package().is_some();
        self.cache.as_ref().filter(|cache| cache.is_trusted() || is_verified)
    }

    /// Whether the cache has the locked package of a job or, if none is locked, any of its source.
    pub(crate) fn contains(
        &self,
        ResolvedModuleJob { job, package, .. }: &ResolvedModuleJob,
        origin: &ModulePackageSource,
    ) -> bool {
        let key = origin.cache_key(package);
        self.for_job(job).is_some_and(|cache| match job.locked_package() {
            Some(locked) => cache.find(key, &locked.identity).is_some(),
            None => cache.latest(key, self.resolver.ref_scope(package)).is_some(),
        })
    }

    /// If the cache lacks the package, waits while another process downloads it. Returns a lock if
    /// this process should download the package.
    pub(crate) async fn await_download(
        &self,
        resolved: &ResolvedModuleJob,
        origin: &ModulePackageSource,
    ) -> Option<FileLock> {
        if !origin.is_cacheable() {
            return None;
        }

        let cache = self.for_job(&resolved.job)?;
        let key = origin.cache_key(&resolved.package);

        let start = Instant::now();
        let mut is_announced = false;
        while start.elapsed() < MAX_DOWNLOAD_WAIT && !self.contains(resolved, origin) {
            // A read-only cache cannot be locked, so each process downloads without waiting.
            if let Some(lock) = cache.try_lock_download(key).ok()? {
                return Some(lock);
            }

            if !is_announced && start.elapsed() > ANNOUNCE_WAIT_AFTER {
                notice!("waiting for another process that downloads `{}`", origin.redacted());
                is_announced = true;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }

        None
    }

    /// Whether `pointer` is an archive whose modes are unknown, and a download could show them.
    /// No hash covers modes, so only the usual ones are taken from an untrusted cache.
    fn lacks_modes(&self, pointer: &ModulePointer) -> bool {
        let is_credible = |modes: &FileModes| self.is_trusted() || *modes == FileModes::default();

        matches!(pointer.identity, PackageIdentity::Archive(_))
            && !pointer.modes.as_ref().is_some_and(is_credible)
            && !self.resolver.is_offline()
    }

    /// If the cache has the locked package, puts it into the new directory `dest` and returns
    /// that copy. Otherwise `dest` does not exist. Makes no requests.
    ///
    /// An archive whose modes are unknown counts only as the `is_last_resort`, after a failed download.
    pub(crate) async fn restore_locked(
        &self,
        ResolvedModuleJob { job, package, .. }: &ResolvedModuleJob,
        origin: &ModulePackageSource,
        dest: &ConfinedPath,
        is_last_resort: bool,
    ) -> Option<UnverifiedModule> {
        let cache = self.for_job(job)?;
        let locked = job.locked_package()?;
        let pointer = cache.find(origin.cache_key(package), &locked.identity);
        let pointer = pointer.filter(|pointer| self.lacks_modes(pointer) == is_last_resort)?;

        // Offline, the caller reports a mismatch, which says more than a missing package would.
        if cache.is_trusted() && self.resolver.is_offline() {
            self.restore_unverified(cache, pointer, origin, dest).await
        } else {
            restore_verified(cache, pointer, locked, dest).await
        }
    }

    /// Like [`Self::restore_locked`], for another archive of the locked files. Its digest
    /// differs from the locked one.
    pub(crate) async fn restore_repacked(
        &self,
        ResolvedModuleJob { job, package, .. }: &ResolvedModuleJob,
        origin: &ModulePackageSource,
        dest: &ConfinedPath,
    ) -> Option<UnverifiedModule> {
        let cache = self.for_job(job)?;
        let locked = job.locked_package()?;
        let latest =
            cache.latest(origin.cache_key(package), None).filter(|last| !self.lacks_modes(last))?;
        if latest.identity == locked.identity || !may_be_repacked(&latest.identity, locked) {
            return None;
        }

        restore_verified(cache, latest, locked, dest).await
    }

    /// Like [`Self::restore_locked`], but for the package that the source points to now, if that is
    /// known without fetching it.
    pub(crate) async fn restore_current(
        &self,
        resolved: &ResolvedModuleJob,
        origin: &ModulePackageSource,
        dest: &ConfinedPath,
    ) -> Option<UnverifiedModule> {
        let cache = self.cache.clone().filter(ModuleCache::is_trusted)?;
        let key = origin.cache_key(&resolved.package);

        // If the cache has no package of this source, do not ask the server for its current commit.
        let scope = self.resolver.ref_scope(&resolved.package);
        let latest = cache.latest(key, scope).filter(|last| !self.lacks_modes(last))?;
        let current = self.current_identity(&resolved.job, origin, latest.identity).await?;
        let pointer = cache.find(key, &current)?;

        let copy = match &resolved.job.previous {
            Some(previous)
                if previous.identity == pointer.identity && !self.resolver.is_offline() =>
            {
                restore_verified(&cache, pointer.clone(), previous, dest).await?
            }
            Some(_) | None => {
                self.restore_unverified(&cache, pointer.clone(), origin, dest).await?
            }
        };
        run_blocking(move || cache.set_latest(&pointer, scope))
            .await
            .unwrap_or_else(|error| tracing::info!("{error}"));
        Some(copy)
    }

    /// The identity of the source's current package, if that is known without fetching it. `latest` is
    /// the identity at the last fetch.
    async fn current_identity(
        &self,
        job: &ModuleJob,
        origin: &ModulePackageSource,
        latest: PackageIdentity,
    ) -> Option<PackageIdentity> {
        let is_offline = self.resolver.downloader.http.is_none();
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
            Getter::Git => {
                // The clone that follows reports an invalid source.
                let source = GitSource::from_module(module).ok()?;
                self.commits.current(job, &source, latest).await
            }
            // With a checksum, any package that is cached for this source is the right one.
            Getter::Http | Getter::Https | Getter::S3 | Getter::Gcs => {
                ModuleChecksum::from_url(source.url()).is_some().then_some(latest)
            }
            Getter::Oci => split_query(source.url()).1.starts_with("digest=").then_some(latest),
            Getter::Hg | Getter::File | Getter::Unknown(_) => None,
        }
    }

    /// Like [`restore`]. Offline, no download replaces a damaged package, so this says why it is
    /// missing.
    async fn restore_unverified(
        &self,
        cache: &ModuleCache,
        pointer: ModulePointer,
        origin: &ModulePackageSource,
        dest: &ConfinedPath,
    ) -> Option<UnverifiedModule> {
        let copy = restore(cache, pointer, dest).await;

        if copy.is_none() && self.resolver.is_offline() {
            let source = origin.redacted();
            warning!(
                "cannot use the cached package of `{source}`, whose files or file modes have changed"
            )
            .hint("to open a cache to other users, use `chmod -R a+rX`, which makes no file executable")
            .warn();
        }
        copy
    }

    /// The locked package of a job where it is in the cache, if that has exactly its files.
    ///
    /// Each is hashed once in a run, and used only if it matches the lock entry (promise 4). Otherwise
    /// the caller falls back to a copy, which repairs the cache or reports the problem.
    pub(crate) async fn find_in_place(
        &self,
        ResolvedModuleJob { job, package, .. }: &ResolvedModuleJob,
        origin: &ModulePackageSource,
    ) -> Option<UnverifiedModule> {
        // Files in an untrusted cache could change after they have been hashed.
        let cache = self.cache.as_ref().filter(|cache| cache.is_trusted())?;
        let locked = job.locked_package()?;

        // A module with a local source may only read files of the repository, and never a cache, so
        // it needs a copy.
        if matches!(origin, ModulePackageSource::Source(source) if source.module.is_local_path()) {
            return None;
        }

        let key = origin.cache_key(package);
        let identity = &locked.identity;
        let cell = Arc::clone(self.in_place.lock().entry((key, identity.clone())).or_default());
        let open = || async {
            // Without the read lock, `cache gc` could delete the files while they are in use.
            self.read_lock.get_or_init(|| lock_for_reading(cache.clone())).await.as_ref()?;
            let cache = cache.clone();
            let identity = identity.clone();
            run_cpu_bound(move || hash_cached(&cache, key, identity)).await
        };
        let package = cell.get_or_init(open).await.clone()?;
        check_package(&package, Some(locked)).await.is_ok().then_some(package)
    }

    /// The package of a version, and the module's directory in it, if the cache is enough to get it:
    /// because it has the locked package, or because the run is offline.
    pub(crate) async fn lookup_release(
        &self,
        job: &ModuleJob,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Option<(ModulePackageSource, PackageSubdir)> {
        // A mirror is always asked, since it may deny the version.
        if self.resolver.registry_mirror(addr).is_some() {
            return None;
        }

        let cache = self.for_job(job)?;
        let scope = self.resolver.release_scope(addr);
        let is_offline = self.resolver.is_offline_for(addr);
        let identity = job.locked_package().map(|locked| locked.identity.clone());
        let cache = cache.clone();
        let addr = addr.clone();
        let version = version.clone();

        let release = run_blocking(move || {
            let is_locked = |release: &CachedRelease| {
                identity.as_ref().is_some_and(|locked| cache.find(release.key, locked).is_some())
            };
            let own = cache.find_release(&addr, scope, &version);
            if own.as_ref().is_some_and(is_locked) {
                return own;
            }
            if !is_offline {
                return None;
            }

            // The lock verifies a package, whichever mirror it has come from.
            cache.find_releases(&addr, scope.tool, &version).into_iter().find(is_locked).or(own)
        });
        let CachedRelease { key, source, subdir } = release.await?;
        Some((ModulePackageSource::Cached { key, source }, subdir))
    }

    /// Records the registry's response for later runs with `--offline`. A failure to write it is only
    /// logged.
    pub(crate) async fn record_release(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        (origin, subdir): &(ModulePackageSource, PackageSubdir),
    ) {
        let Some(cache) = self.cache.clone() else { return };
        let package = ModulePackage::Release(addr.clone(), version.clone());
        let release = CachedRelease {
            key: origin.cache_key(&package),
            source: origin.cache_label(&package),
            subdir: subdir.clone(),
        };
        let scope = self.resolver.release_scope(addr);
        let addr = addr.clone();
        let version = version.clone();
        let inserted = run_blocking(move || cache.insert_release(&addr, scope, &version, &release));
        inserted.await.unwrap_or_else(|error| tracing::info!("{error}"));
    }

    /// Adds a fetched package to the cache.
    pub(crate) async fn insert(
        &self,
        resolved: &ResolvedModuleJob,
        origin: &ModulePackageSource,
        files: UnverifiedModule,
    ) {
        let UnverifiedModule { identity, root_dir: tree, modes, .. } = files;
        if !origin.is_cacheable() || identity == PackageIdentity::Directory {
            return;
        }
        let Some(cache) = self.cache.clone() else { return };

        let key = origin.cache_key(&resolved.package);
        let source = origin.cache_label(&resolved.package);
        let may_be_old = resolved.job.is_locked_commit(&identity);
        let scope = self.resolver.ref_scope(&resolved.package);

        let inserted = run_blocking(move || {
            let pointer = cache.insert(key, &source, &identity, &tree, modes)?;

            // A locked commit does not replace the latest package, which `--offline` uses.
            if may_be_old && cache.latest(key, scope).is_some() {
                return Ok(());
            }
            cache.set_latest(&pointer, scope)
        });
        ok_or_warn(inserted.await);
    }
}

/// Copies a package to the new directory `dest`, which does not exist after a failure.
async fn restore(
    cache: &ModuleCache,
    pointer: ModulePointer,
    dest: &ConfinedPath,
) -> Option<UnverifiedModule> {
    let cache = cache.clone();
    let dest = dest.to_owned();

    let restored = run_blocking(move || {
        fs::create_dir_all(&dest)?;
        let copied = cache.copy_to(&pointer, &dest);
        if !matches!(copied, Ok(true)) {
            fs::remove_dir_all(&dest)?;
        }
        let mut copy = UnverifiedModule::new(pointer.identity, dest.unchecked().to_owned());
        copy.modes = if cache.is_trusted() { pointer.modes } else { None };
        Ok(copied?.then_some(copy))
    });
    ok_or_warn(restored.await).flatten()
}

/// Like [`restore`], but keeps the copy only if it is the `locked` package.
async fn restore_verified(
    cache: &ModuleCache,
    pointer: ModulePointer,
    locked: &LockedModule,
    dest: &ConfinedPath,
) -> Option<UnverifiedModule> {
    let copy = restore(cache, pointer, dest).await?;
    let Err(error) = check_copy(cache, &copy, locked).await else {
        return Some(copy);
    };

    tracing::info!("not using the cached package of {}: {error}", locked.label());
    ok_or_warn(fs::remove_dir_all(dest).map_err(CacheError::from));
    None
}

async fn check_copy(
    cache: &ModuleCache,
    copy: &UnverifiedModule,
    locked: &LockedModule,
) -> Result<(), ModuleInstallError> {
    if !cache.is_trusted() {
        let dir = copy.root_dir.clone();
        run_blocking(move || check_hash_coverage(&dir)).await?;
    }

    check_package(copy, Some(locked)).await
}

fn ok_or_warn<T>(result: Result<T, CacheError>) -> Option<T> {
    // All errors of this part of the cache are disk errors.
    tolerate_cache_error(result).ok().flatten()
}

/// A package once it has been looked up; `None` if it cannot be read in place.
type PackageCell = Arc<OnceCell<Option<UnverifiedModule>>>;

async fn lock_for_reading(cache: ModuleCache) -> Option<FileLock> {
    let lock = run_blocking(move || cache.lock_for_reading()).await;
    lock.inspect_err(|error| tracing::info!("{error}")).ok()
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
