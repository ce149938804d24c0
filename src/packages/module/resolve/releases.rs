//! Lists the versions of a registry module without its registry: those in the cache or a mirror.

use async_trait::async_trait;

use provender_foundation::address::ModuleAddr;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::run_blocking;
use provender_foundation::version::ModuleVersion;
use provender_settings::BlockedRelease;

use crate::cache::{ModuleCache, ReleaseScope};
use crate::gate::ReleasePolicy;

/// A mirror that can list the versions of a module.
#[async_trait]
pub trait VersionListingMirror: Sync {
    /// The versions of `addr` whose packages the mirror has and offers.
    ///
    /// Fails if the module's catalog cannot be read, and never with kind `NotFound`.
    async fn mirrored_versions(&self, addr: ModuleAddr) -> Result<Vec<ModuleVersion>, Diagnostic>;

    /// The versions of `addr` that the mirror does not accept: those that it has deleted, and those
    /// that it denies unless the rules of `policy` allow them again.
    ///
    /// Fails if the module's catalog cannot be read.
    async fn refused_versions(
        &self,
        addr: &ModuleAddr,
        policy: &ReleasePolicy,
    ) -> Result<Vec<BlockedRelease>, Diagnostic>;
}

/// The source of module versions under `--offline`.
#[derive(Clone, Copy)]
pub enum OfflineVersions<'r> {
    /// The package cache, if it is in use.
    Cache(Option<&'r ModuleCache>),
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
            Self::Cache(Some(cache)) => {
                let cache = cache.clone();
                let versions = run_blocking(move || cache.versions(&addr, scope)).await;

                Ok(versions.unwrap_or_else(|error| {
                    tracing::warn!("the package cache cannot be read: {error}");
                    Vec::new()
                }))
            }
            Self::Mirror(mirror) => mirror.mirrored_versions(addr).await,
        }
    }
}
