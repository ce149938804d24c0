//! The source for `--offline`. It makes no requests and has no packages.

use std::sync::Arc;

use async_trait::async_trait;

use provender_foundation::address::{PackageId, ProviderAddr, Tool};
use provender_foundation::diagnostic::ErrorKind;
use provender_protocols::registry::AvailableVersions;
use provender_protocols::signature::{GpgEnforcement, Verdict};

use crate::cache::CacheLimitation;
use crate::provider::source::error::SourceError;
use crate::provider::source::origin::origin_accepts_cached_verdict;
use crate::provider::source::package_meta::PackageMeta;
use crate::provider::source::package_source::{MirrorUse, PackageSource};
use crate::provider::verify::TrustSource;

/// Fails every query with [`SourceError::Offline`].
#[derive(Debug)]
pub struct OfflineSource {
    /// The signing rules of the origin registries that this replaces; `None` for a network mirror.
    origin: Option<(Tool, GpgEnforcement)>,
    limitation: Option<CacheLimitation>,
}

impl OfflineSource {
    /// Replaces the origin registries, with the signing rules of `tool`.
    pub fn for_origin(
        tool: Tool,
        enforcement: GpgEnforcement,
        limitation: Option<CacheLimitation>,
    ) -> Self {
        Self { origin: Some((tool, enforcement)), limitation }
    }

    /// Replaces a network mirror.
    pub fn for_network_mirror(limitation: Option<CacheLimitation>) -> Self {
        Self { origin: None, limitation }
    }

    /// The offline error. It names the cache's limitation if there is one, and otherwise `reason`.
    fn error(&self, reason: &str) -> SourceError {
        if let Some(limitation) = self.limitation {
            return SourceError::Offline(limitation.offline_error());
        }

        let message = format!("{reason}, and `--offline` forbids downloading it");
        let hint = "run the command once without `--offline`; locked packages in the cache then need no network";
        SourceError::Offline(ErrorKind::NotFound.error(message).hint(hint))
    }
}

#[async_trait]
impl PackageSource for OfflineSource {
    async fn available_versions(
        &self,
        _addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        Err(self.error("the list is never cached"))
    }

    async fn package_meta(&self, _id: &PackageId) -> Result<PackageMeta, SourceError> {
        Err(self.error("it is not in the package cache"))
    }

    async fn mirror_use(&self, _addr: &ProviderAddr) -> MirrorUse {
        if self.origin.is_some() { MirrorUse::Never } else { MirrorUse::Always }
    }

    fn accepts_cached_verdict(
        &self,
        id: &PackageId,
        verdict: &Verdict,
        trust_source: &TrustSource,
    ) -> bool {
        self.origin.is_none_or(|(tool, enforcement)| {
            origin_accepts_cached_verdict(tool, enforcement, id, (verdict, trust_source))
        })
    }
}
