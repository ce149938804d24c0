//! Decides which source gets a query, and under which name: the mirror or, if the user's settings
//! exempt the provider, its usual source; and the real host in place of `localterraform.com`.

use std::sync::Arc;

use async_trait::async_trait;

use provender_foundation::address::{Hostname, PackageId, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::version::Version;
use provender_protocols::registry::AvailableVersions;
use provender_settings::{DirectSources, InstallationMethod};

use crate::gate::MirrorDenials;
use crate::provider::source::error::SourceError;
use crate::provider::source::package_meta::PackageMeta;
use crate::provider::source::package_source::PackageSource;

/// Asks exactly one of two sources for each provider. Neither is a fallback for the other.
#[derive(Debug)]
pub(crate) struct RoutingSource {
    pub(crate) mirror: Box<dyn PackageSource>,
    pub(crate) without_mirror: Box<dyn PackageSource>,
    pub(crate) direct: DirectSources,
    /// Empty unless the command follows the user's `network_mirror` block for this mirror.
    pub(crate) methods: NetworkMirrorMethods,
    /// If set, a provider that none of these methods matches is left to them, and so refused.
    pub(crate) permitted: Option<Vec<InstallationMethod>>,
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
    fn is_forbidden(&self, addr: &ProviderAddr) -> bool {
        self.permitted.as_ref().is_some_and(|all| !all.iter().any(|method| method.serves(addr)))
    }

    fn route(&self, addr: &ProviderAddr) -> &dyn PackageSource {
        // Installation methods see the alias, as in the tools.
        let real_addr = addr.resolve_alias(self.backend_host.as_ref());
        let is_direct = self.direct.has_provider(&real_addr) || self.methods.bypasses_mirror(addr);

        if is_direct || self.is_forbidden(addr) { &*self.without_mirror } else { &*self.mirror }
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

    /// Also fails for a forbidden provider, so that a copy in the checkout does not count either.
    async fn denials(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<MirrorDenials, SourceError> {
        if self.is_forbidden(addr)
            && let Err(refusal) = self.without_mirror.available_versions(addr).await
        {
            return Err(Diagnostic::from(refusal).with_kind(ErrorKind::Denied).into());
        }
        self.route(addr).denials(addr, version).await
    }

    fn wrapped(&self, addr: &ProviderAddr) -> Option<(&dyn PackageSource, ProviderAddr)> {
        Some((self.route(addr), addr.clone()))
    }
}

/// Wraps a source, and replaces `localterraform.com` with the backend's host in each query. Lock
/// files and install directories keep the alias, as with the tools (facts/providers 1.17).
#[derive(Debug)]
pub(crate) struct AliasSource {
    pub(crate) source: Box<dyn PackageSource>,
    pub(crate) backend_host: Hostname,
}

impl AliasSource {
    fn real_addr(&self, addr: &ProviderAddr) -> ProviderAddr {
        addr.resolve_alias(Some(&self.backend_host))
    }
}

#[async_trait]
impl PackageSource for AliasSource {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        self.source.available_versions(&self.real_addr(addr)).await
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let real_id = PackageId { addr: self.real_addr(&id.addr), ..id.clone() };
        let meta = self.source.package_meta(&real_id).await?;
        Ok(PackageMeta { id: id.clone(), ..meta })
    }

    fn wrapped(&self, addr: &ProviderAddr) -> Option<(&dyn PackageSource, ProviderAddr)> {
        Some((&*self.source, self.real_addr(addr)))
    }
}
