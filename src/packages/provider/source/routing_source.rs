//! Routes each provider to the mirror or, if the user's settings exempt it, to its usual source.

use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;

use provender_foundation::address::{Hostname, PackageId, ProviderAddr};
use provender_foundation::version::Version;
use provender_protocols::registry::AvailableVersions;
use provender_protocols::signature::Verdict;
use provender_settings::{BlockedRelease, DirectSources, InstallationMethod};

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
    /// Empty unless the command follows the user's `network_mirror` block for this mirror.
    pub(crate) methods: NetworkMirrorMethods,
    /// The host that `localterraform.com` stands for.
    pub(crate) backend_host: Option<Hostname>,
}

/// The installation methods that divide providers between one network mirror and their registries.
#[derive(Debug, Clone, Default)]
pub(crate) struct NetworkMirrorMethods {
    /// The `network_mirror` blocks with the mirror's URL.
    pub(crate) mirror: Vec<InstallationMethod>,
    /// The `direct` blocks beside them.
    pub(crate) direct: Vec<InstallationMethod>,
}

impl NetworkMirrorMethods {
    /// Whether the mirror's blocks leave out `addr`, and a `direct` block covers it.
    fn bypasses_mirror(&self, addr: &ProviderAddr) -> bool {
        let serves = |method: &InstallationMethod| method.serves(addr);
        !self.mirror.iter().any(serves) && self.direct.iter().any(serves)
    }
}

impl RoutingSource {
    fn route(&self, addr: &ProviderAddr) -> &dyn PackageSource {
        // Installation methods see the alias, as in the tools.
        let real_addr = addr.resolve_alias(self.backend_host.as_ref());
        let is_direct = self.direct.has_provider(&real_addr) || self.methods.bypasses_mirror(addr);

        if is_direct { &*self.without_mirror } else { &*self.mirror }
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
