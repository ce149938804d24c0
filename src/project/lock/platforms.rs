//! Finds the platforms that a provider is locked for, so that an upgrade keeps them.
//!
//! A lock file has one `h1:` hash for each platform, but does not say for which. The package cache
//! and some sources know the hashes. Other packages are downloaded, the likely platforms first,
//! until every hash is explained.

use std::collections::BTreeSet;
use std::sync::Arc;

use tokio::sync::Semaphore;
use tracing::Instrument;

use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{ExitCode, with_causes};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::task::{SingleFlightCache, run_blocking};
use provender_packages::provider::{
    PackageError, PackageMeta, PackageSource, ProviderFetcher, WorkerSlot,
};
use provender_packages::report::{package_error, package_span};

use crate::lock::hasher::PackageHasher;
use crate::lock::request::LockOptions;
use crate::roots::{RootContext, SourceId};

/// The platforms that lock files usually have, most frequent first.
const COMMON_PLATFORMS: [&str; 5] =
    ["linux_amd64", "darwin_arm64", "darwin_amd64", "linux_arm64", "windows_amd64"];

/// Looks up the platforms of lock entries. One instance serves a run, and downloads each package at
/// most once.
pub(crate) struct LockedPlatforms<'a> {
    fetcher: &'a ProviderFetcher<'a>,
    options: &'a LockOptions,
    downloads: Arc<Semaphore>,
    hashes: SingleFlightCache<(SourceId, PackageId), PlatformHash>,
}

/// The result of looking up the `h1:` hash of one platform's package.
enum PlatformHash {
    Known(PackageHash),
    NotFound,
    /// The source has failed, and a warning says so.
    Failed,
}

impl<'a> LockedPlatforms<'a> {
    pub(crate) fn new(fetcher: &'a ProviderFetcher<'a>, options: &'a LockOptions) -> Self {
        Self {
            fetcher,
            options,
            downloads: Arc::new(Semaphore::new(options.jobs)),
            hashes: SingleFlightCache::with_max_entries(usize::MAX),
        }
    }

    /// The platforms whose `h1:` hashes are in `lock`, the entry of `root` for `addr`. A platform is
    /// left out if its hash is unknown and its package cannot be downloaded.
    pub(crate) async fn find(
        &self,
        root: &RootContext<'_>,
        addr: &ProviderAddr,
        lock: &ProviderLock,
    ) -> BTreeSet<Platform> {
        let locked: BTreeSet<_> = lock.hashes.iter().filter(|hash| is_h1(hash)).collect();
        let mut found = self.find_in_cache(addr, lock).await;
        if found.len() >= locked.len() {
            return found;
        }

        let listed = listed_platforms(root.source, addr, lock).await;
        let mut candidates = likely_platforms(&root.platforms, &listed);
        candidates.retain(|platform| !found.contains(platform));

        let mut unexplained = locked.len() - found.len();
        let mut are_all_known = !listed.is_empty();
        for (index, platform) in candidates.iter().enumerate() {
            // As many hashes as platforms are left, so no download is needed to match them.
            let remaining = &candidates[index..];
            if are_all_known && remaining.len() == unexplained {
                found.extend(remaining.iter().cloned());
                break;
            }

            let id = PackageId {
                addr: addr.clone(),
                version: lock.version.clone(),
                platform: platform.clone(),
            };
            match &*self.hash_once(root, &id).await {
                PlatformHash::Known(hash) if locked.contains(hash) => {
                    found.insert(id.platform);
                    unexplained -= 1;
                }
                PlatformHash::Known(_) => {}
                PlatformHash::NotFound => are_all_known = false,
                PlatformHash::Failed => break,
            }

            if unexplained == 0 {
                break;
            }
        }

        found
    }

    async fn find_in_cache(&self, addr: &ProviderAddr, lock: &ProviderLock) -> BTreeSet<Platform> {
        let Some(cache) = self.fetcher.cache.cloned() else {
            return BTreeSet::new();
        };

        let addr = addr.clone();
        let lock = lock.clone();
        let lookup = move || cache.locked_platforms(&addr, &lock.version, &lock.hashes);
        run_blocking(lookup).await.unwrap_or_else(|error| {
            tracing::info!("cannot find the locked platforms in the package cache: {error}");
            BTreeSet::new()
        })
    }

    async fn hash_once(&self, root: &RootContext<'_>, id: &PackageId) -> Arc<PlatformHash> {
        let hash = async || {
            let hashed = Box::pin(self.hash(root, id)).instrument(package_span(id)).await;
            match hashed.map_err(|error| package_error("hash", id, error)) {
                Ok(hash) => PlatformHash::Known(hash),
                Err(error) if error.exit_code() == ExitCode::NotFound => PlatformHash::NotFound,
                Err(error) => {
                    tracing::warn!("cannot find all locked platforms: {}", with_causes(&error));
                    PlatformHash::Failed
                }
            }
        };

        self.hashes.get_or_init((root.source_id, id.clone()), hash).await
    }

    async fn hash(
        &self,
        root: &RootContext<'_>,
        id: &PackageId,
    ) -> Result<PackageHash, PackageError> {
        let meta = root.source.package_meta(id).await?;
        if let Some(hash) = announced_h1(&meta) {
            return Ok(hash);
        }

        tracing::info!("hashing the old package to find out whether its platform is locked");
        let fetcher = root.fetcher(self.fetcher);
        let hasher = PackageHasher::new(root.source, &fetcher, &self.options.temp_dir);

        let slot = WorkerSlot::acquire(&self.downloads).await;
        let package = hasher.hash_ignoring_age(&meta, &slot).await;
        self.fetcher.reporter.on_download_end(id);
        Ok(package?.h1)
    }
}

/// The platforms of the locked version; empty if the source does not list them.
async fn listed_platforms(
    source: &dyn PackageSource,
    addr: &ProviderAddr,
    lock: &ProviderLock,
) -> Vec<Platform> {
    match source.available_versions(addr).await {
        Ok(available) => {
            available.get(&lock.version).map(|entry| entry.platforms.clone()).unwrap_or_default()
        }
        Err(error) => {
            tracing::info!("cannot list the platforms of `{addr}`: {error}");
            Vec::new()
        }
    }
}

/// The `listed` platforms of a version, in the order in which to look for a locked hash. Sources
/// need not list any; then these are the `preferred` and the common ones.
pub(crate) fn likely_platforms(
    preferred: &BTreeSet<Platform>,
    listed: &[Platform],
) -> Vec<Platform> {
    let mut platforms: Vec<_> = preferred.iter().cloned().collect();
    platforms.extend(COMMON_PLATFORMS.iter().filter_map(|name| name.parse::<Platform>().ok()));
    platforms.retain(|platform| listed.is_empty() || listed.contains(platform));
    platforms.extend_from_slice(listed);

    let mut seen = BTreeSet::new();
    platforms.retain(|platform| seen.insert(platform.clone()));
    platforms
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

#[cfg(test)]
mod tests {
    use super::*;

    fn platforms(names: &str) -> Vec<Platform> {
        names.split_whitespace().map(|name| name.parse().unwrap()).collect()
    }

    #[test]
    fn preferred_and_common_platforms_come_first() {
        for (preferred, listed, expected) in [
            ("", "aix_ppc64 darwin_arm64 linux_amd64", "linux_amd64 darwin_arm64 aix_ppc64"),
            ("aix_ppc64 linux_arm", "linux_amd64 aix_ppc64", "aix_ppc64 linux_amd64"),
            ("linux_arm64", "", "linux_arm64 linux_amd64 darwin_arm64 darwin_amd64 windows_amd64"),
        ] {
            let preferred = platforms(preferred).into_iter().collect();
            assert_eq!(likely_platforms(&preferred, &platforms(listed)), platforms(expected));
        }
    }
}
