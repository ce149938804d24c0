//! Asks a source for the providers of `localterraform.com` under the name of their real host.

use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;

use provender_foundation::address::{Hostname, PackageId, ProviderAddr};
use provender_foundation::version::Version;
use provender_protocols::registry::AvailableVersions;
use provender_protocols::signature::Verdict;
use provender_settings::BlockedRelease;

use crate::provider::source::error::SourceError;
use crate::provider::source::package_meta::PackageMeta;
use crate::provider::source::package_source::{MirrorUse, PackageSource};
use crate::provider::verify::TrustSource;

/// Wraps a source, and replaces `localterraform.com` with the backend's host in each query. Lock
/// files and install directories keep the alias, as with the tools (facts/providers 1.17).
#[derive(Debug)]
pub(crate) struct AliasSource {
    source: Box<dyn PackageSource>,
    backend_host: Hostname,
}

impl AliasSource {
    /// Wraps `source`, or returns it unchanged if there is no `backend_host`.
    pub(crate) fn wrap(
        source: Box<dyn PackageSource>,
        backend_host: Option<&Hostname>,
    ) -> Box<dyn PackageSource> {
        match backend_host {
            Some(host) => Box::new(Self { source, backend_host: host.clone() }),
            None => source,
        }
    }

    fn real_addr(&self, addr: &ProviderAddr) -> ProviderAddr {
        addr.resolve_alias(Some(&self.backend_host))
    }

    fn real_id(&self, id: &PackageId) -> PackageId {
        PackageId { addr: self.real_addr(&id.addr), ..id.clone() }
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
        let meta = self.source.package_meta(&self.real_id(id)).await?;
        Ok(PackageMeta { id: id.clone(), ..meta })
    }

    async fn release_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        self.source.release_date(&self.real_addr(addr), version).await
    }

    async fn denial_reason(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Box<BlockedRelease>>, SourceError> {
        self.source.denial_reason(&self.real_addr(addr), version).await
    }

    async fn mirror_use(&self, addr: &ProviderAddr) -> MirrorUse {
        self.source.mirror_use(addr).await
    }

    fn accepts_cached_verdict(
        &self,
        id: &PackageId,
        verdict: &Verdict,
        trust_source: &TrustSource,
    ) -> bool {
        self.source.accepts_cached_verdict(&self.real_id(id), verdict, trust_source)
    }
}
