//! Finds the platforms that a new version of a provider is locked for, and those of the sides of a merge.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tokio::sync::{Mutex, OwnedMutexGuard, Semaphore};
use tracing::Instrument;

use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::{Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::task::{SingleFlightCache, run_blocking};
use provender_foundation::version::Version;
use provender_packages::provider::{PackageError, PackageMeta, ProviderDownloader, WorkerSlot};
use provender_packages::report::package_span;

use crate::hash_owners::HashOwners;
use crate::lock::hasher::{LockOptions, PackageHasher};
use crate::roots::{ConfiguredRoot, SourceId};

/// Looks up the platforms of lock entries. One instance serves a run, and downloads each package at
/// most once.
pub struct PlatformDetector<'a> {
    pub(super) downloader: &'a ProviderDownloader<'a>,
    pub(super) options: &'a LockOptions,
    downloads: Arc<Semaphore>,
    releases: SingleFlightCache<(SourceId, ProviderAddr, Version), Mutex<HashOwners>>,
}

impl<'a> PlatformDetector<'a> {
    pub fn new(downloader: &'a ProviderDownloader<'a>, options: &'a LockOptions) -> Self {
        let downloads = Arc::new(Semaphore::new(options.jobs));
        let releases = SingleFlightCache::with_max_entries(usize::MAX);
        Self { downloader, options, downloads, releases }
    }

    /// The platforms that a new version of `addr` gets besides the requested ones: those of the
    /// project file, or else those whose `h1:` hashes are in the `old` entry. A platform of that entry
    /// is left out if its hash is unknown and its package cannot be downloaded.
    pub async fn for_new_version(
        &self,
        root: &ConfiguredRoot<'_>,
        addr: &ProviderAddr,
        old: Option<&ProviderLock>,
    ) -> BTreeSet<Platform> {
        if let Some(platforms) = root.project_platforms {
            return platforms.clone();
        }
        let Some(old) = old else { return BTreeSet::new() };

        self.find_all(root, addr, old).await.unwrap_or_else(|(known, failure)| {
            if let Some(error) = failure {
                tracing::warn!("cannot find all locked platforms: {}", with_causes(&error));
            }
            known
        })
    }

    /// The platforms of all `h1:` hashes in `lock`. Fails with those that are known, and with the
    /// error of the source, unless that merely lacks a package.
    pub(super) async fn find_all(
        &self,
        root: &ConfiguredRoot<'_>,
        addr: &ProviderAddr,
        lock: &ProviderLock,
    ) -> Result<BTreeSet<Platform>, (BTreeSet<Platform>, Option<Diagnostic>)> {
        let locked: Vec<_> = lock.hashes.iter().filter(|hash| is_h1(hash)).cloned().collect();
        let is_done = |owners: &HashOwners| all_platforms(owners, &locked).is_some();
        let owners = self.search(root, addr, lock, &locked, is_done).await;

        all_platforms(&owners, &locked)
            .ok_or_else(|| (owners.platforms(&locked), owners.source_failure().cloned()))
    }

    /// Fails unless each hash in `lock` belongs to a package that its source has published.
    pub(super) async fn check_published(
        &self,
        root: &ConfiguredRoot<'_>,
        addr: &ProviderAddr,
        lock: &ProviderLock,
    ) -> Result<(), Diagnostic> {
        let is_done = |owners: &HashOwners| owners.unowned(&lock.hashes).is_empty();
        let owners = self.search(root, addr, lock, &lock.hashes, is_done).await;

        let Some(hash) = owners.unowned(&lock.hashes).pop() else { return Ok(()) };
        let unknown = || ErrorKind::Verification.error(format!("found no package with `{hash}`"));
        Err(owners.source_failure().cloned().unwrap_or_else(unknown))
    }

    /// Looks for the packages of the `locked` hashes of `lock`, until `is_done` or the source fails.
    async fn search(
        &self,
        root: &ConfiguredRoot<'_>,
        addr: &ProviderAddr,
        lock: &ProviderLock,
        locked: &[PackageHash],
        is_done: impl Fn(&HashOwners) -> bool,
    ) -> OwnedMutexGuard<HashOwners> {
        let real_addr = addr.resolve_alias(root.source.policy().backend_host());
        let cached = self.find_in_cache(&real_addr, lock).await;

        let key = (root.source_id, addr.clone(), lock.version.clone());
        let new = async || {
            Mutex::new(HashOwners::new(addr, &lock.version, root.platforms.iter().cloned()))
        };
        let mut owners = self.releases.get_or_init(key, new).await.lock_owned().await;
        for (platform, hashes) in cached {
            owners.add_package(&platform, hashes);
        }

        let downloader = root.downloader(self.downloader);
        let hasher = PackageHasher::new(root.source, &downloader, &self.options.temp_dir);
        let hash = async |meta: &PackageMeta| self.hash(hasher, meta).await;
        let is_done = |owners: &HashOwners| is_done(owners) || owners.source_failure().is_some();
        owners.read_checksums(hasher.cached_fetcher, locked).await;
        owners.search(hasher.cached_fetcher, locked, hash, is_done).await;
        owners
    }

    async fn find_in_cache(
        &self,
        addr: &ProviderAddr,
        lock: &ProviderLock,
    ) -> BTreeMap<Platform, Vec<PackageHash>> {
        let Some(cache) = self.downloader.cache.cloned() else {
            return BTreeMap::new();
        };

        let addr = addr.clone();
        let lock = lock.clone();
        let lookup = move || cache.locked_platforms(&addr, &lock.version, &lock.hashes);
        run_blocking(lookup).await.unwrap_or_else(|error| {
            tracing::info!("cannot find the locked platforms in the package cache: {error}");
            BTreeMap::new()
        })
    }

    async fn hash(
        &self,
        hasher: PackageHasher<'_>,
        meta: &PackageMeta,
    ) -> Result<Vec<PackageHash>, PackageError> {
        if let Some(hash) = announced_h1(meta) {
            return Ok(vec![hash]);
        }

        let slot = WorkerSlot::acquire(&self.downloads).await;
        hasher.hash_for_comparison(meta, &slot).instrument(package_span(&meta.id)).await
    }
}

/// The platforms of the `locked` hashes, if all of them are known.
fn all_platforms(owners: &HashOwners, locked: &[PackageHash]) -> Option<BTreeSet<Platform>> {
    let mut platforms = owners.platforms(locked);
    let unowned = owners.unowned(locked).len();
    if unowned == 0 {
        return Some(platforms);
    }

    // If as many hashes as platforms are left, no download is needed to match them.
    let unhashed = owners.unhashed_platforms();
    let is_rest_locked = owners.are_all_offered() && unhashed.len() == unowned;
    platforms.extend(unhashed);
    is_rest_locked.then_some(platforms)
}

/// The `h1:` hash that the source reports for this very package. It needs no signature, because it
/// only selects a platform and is never locked.
fn announced_h1(meta: &PackageMeta) -> Option<PackageHash> {
    let mut hashes = meta.published_hashes().listed;
    hashes.extend(meta.reported_h1().cloned());
    hashes.retain(is_h1);

    if hashes.len() == 1 { hashes.pop() } else { None }
}

fn is_h1(hash: &PackageHash) -> bool {
    hash.scheme() == HashScheme::H1 && hash.is_well_formed()
}
