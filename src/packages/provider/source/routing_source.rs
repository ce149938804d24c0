//! Routes each provider to the mirror or, if `direct` matches it, to its usual source.

use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;

use provender_foundation::address::{Hostname, PackageId, ProviderAddr};
use provender_foundation::version::Version;
use provender_protocols::registry::AvailableVersions;
use provender_protocols::signature::Verdict;
use provender_settings::{BlockedRelease, DirectSources};

use crate::provider::source::error::SourceError;
use crate::provider::source::package_meta::PackageMeta;
use crate::provider::source::package_source::{MirrorUse, PackageSource};
use crate::provider::verify::TrustSource;

/// Asks exactly one of two sources for each provider. Neither is a fallback for the other.
#[derive(Debug)]
pub(crate) struct RoutingSource {
    pub(crate) mirror: Box<dyn PackageSource>,
    pub(crate) without_mirror: Box<dyn PackageSource>,
    pub(crate) direct: DirectSources,
    /// The host that `localterraform.com` stands for.
    pub(crate) backend_host: Option<Hostname>,
}

impl RoutingSource {
    fn route(&self, addr: &ProviderAddr) -> &dyn PackageSource {
        let addr = addr.resolve_alias(self.backend_host.as_ref());
        if self.direct.has_provider(&addr) { &*self.without_mirror } else { &*self.mirror }
    }
}

#[async_trait]
impl PackageSource for RoutingSource {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        self.route(addr).available_versions(addr).await
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        self.route(&id.addr).package_meta(id).await
    }

    async fn release_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        self.route(addr).release_date(addr, version).await
    }

    async fn denial_reason(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Box<BlockedRelease>>, SourceError> {
        self.route(addr).denial_reason(addr, version).await
    }

    fn accepts_cached_verdict(
        &self,
        id: &PackageId,
        verdict: &Verdict,
        trust_source: &TrustSource,
    ) -> bool {
        self.route(&id.addr).accepts_cached_verdict(id, verdict, trust_source)
    }

    async fn mirror_use(&self, addr: &ProviderAddr) -> MirrorUse {
        self.route(addr).mirror_use(addr).await
    }
}
