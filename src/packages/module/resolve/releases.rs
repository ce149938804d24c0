//! Resolves registry modules without a registry: finds locked packages in the cache, and lists the
//! versions in the cache or a mirror under `--offline`.

use async_trait::async_trait;

use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::{ModuleAddr, PackageSubdir};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::run_blocking;
use provender_foundation::version::ModuleVersion;
use provender_settings::{BlockedRelease, ReleaseRules};

use crate::cache::{CachedRelease, ModuleReleaseIndex, ReleaseScope};
use crate::module::fetch::package_source::ModulePackageSource;
use crate::module::job::ModulePackage;

/// The package of a version, and the module's directory in it, if the cache is enough to get it:
/// because it has the locked package, or because the run is offline.
pub(crate) async fn lookup_release(
    releases: &ModuleReleaseIndex,
    (addr, version): (&ModuleAddr, &ModuleVersion),
    scope: ReleaseScope,
    locked: Option<&LockedModule>,
    is_offline: bool,
) -> Option<(ModulePackageSource, PackageSubdir)> {
    let releases = releases.clone();
    let addr = addr.clone();
    let version = version.clone();
    let identity = locked.map(|locked| locked.identity.clone());

    let release = run_blocking(move || {
        let is_locked = |release: &CachedRelease| {
            identity.as_ref().is_some_and(|identity| releases.is_cached(release, identity))
        };

        let own = releases.find(&addr, scope, &version);
        if own.as_ref().is_some_and(is_locked) {
            return own;
        }
        if !is_offline {
            return None;
        }

        // The lock verifies a package, whichever mirror it has come from.
        let mut others = releases.find_anywhere(&addr, scope.tool, &version).into_iter();
        others.find(is_locked).or(own)
    });

    let CachedRelease { key, source, subdir } = release.await?;
    Some((ModulePackageSource::Cached { key, source }, subdir))
}

/// A mirror that can list the versions of a module.
#[async_trait]
pub trait VersionListingMirror: Sync {
    /// The versions of `addr` whose packages the mirror has and offers.
    ///
    /// Fails if the module's catalog cannot be read, and never with kind `NotFound`.
    async fn mirrored_versions(&self, addr: ModuleAddr) -> Result<Vec<ModuleVersion>, Diagnostic>;

    /// The versions of `addr` that the mirror does not accept: those that it has deleted, and those
    /// that it denies unless `rules` allow them again.
    ///
    /// Fails if the module's catalog cannot be read.
    async fn refused_versions(
        &self,
        addr: &ModuleAddr,
        rules: &ReleaseRules,
    ) -> Result<Vec<BlockedRelease>, Diagnostic>;
}

/// The source of module versions under `--offline`.
#[derive(Clone, Copy)]
pub enum OfflineVersions<'r> {
    /// The package cache, if it is in use.
    Cache(Option<&'r ModuleReleaseIndex>),
    Mirror(&'r dyn VersionListingMirror),
}

impl OfflineVersions<'_> {
    /// The versions of a module. An unreadable cache causes a warning, and counts as empty.
    ///
    /// Fails if the mirror's catalog cannot be read. `mirror prune` would otherwise remove the module.
    pub(crate) async fn list(
        self,
        addr: &ModuleAddr,
        scope: ReleaseScope,
    ) -> Result<Vec<ModuleVersion>, Diagnostic> {
        let addr = addr.clone();
        match self {
            Self::Cache(None) => Ok(Vec::new()),
            Self::Cache(Some(releases)) => {
                let releases = releases.clone();
                let versions = run_blocking(move || releases.versions(&addr, scope)).await;

                Ok(versions.unwrap_or_else(|error| {
                    tracing::warn!("the package cache cannot be read: {error}");
                    Vec::new()
                }))
            }
            Self::Mirror(mirror) => mirror.mirrored_versions(addr).await,
        }
    }
}

/// Records the registry's response for later runs with `--offline`. A failure to write it is only
/// logged.
pub(crate) async fn record_release(
    releases: &ModuleReleaseIndex,
    (addr, version): (&ModuleAddr, &ModuleVersion),
    scope: ReleaseScope,
    origin: &ModulePackageSource,
    subdir: &PackageSubdir,
) {
    let package = ModulePackage::Release(addr.clone(), version.clone());
    let release = CachedRelease {
        key: origin.cache_key(&package),
        source: origin.cache_label(&package),
        subdir: subdir.clone(),
    };

    let releases = releases.clone();
    let addr = addr.clone();
    let version = version.clone();
    let inserted = run_blocking(move || releases.insert(&addr, scope, &version, &release)).await;
    if let Err(error) = inserted {
        tracing::info!("{error}");
    }
}
