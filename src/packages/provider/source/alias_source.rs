//! Asks a source for the providers of `localterraform.com` under the name of their real host.

use std::sync::Arc;

use futures_util::future::{BoxFuture, FutureExt};
use jiff::Timestamp;

use provender_foundation::address::{Hostname, PackageId, ProviderAddr};
use provender_foundation::version::Version;
use provender_protocols::registry::AvailableVersions;
use provender_protocols::signature::Verdict;
use provender_settings::BlockedRelease;

use crate::provider::source::error::SourceError;
use crate::provider::source::package_meta::PackageMeta;
use crate::provider::source::package_source::PackageSource;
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

impl PackageSource for AliasSource {
    fn available_versions<'a>(
        &'a self,
        addr: &'a ProviderAddr,
    ) -> BoxFuture<'a, Result<Arc<AvailableVersions>, SourceError>> {
        async { self.source.available_versions(&self.real_addr(addr)).await }.boxed()
    }

    fn package_meta<'a>(
        &'a self,
        id: &'a PackageId,
    ) -> BoxFuture<'a, Result<PackageMeta, SourceError>> {
        async {
            let meta = self.source.package_meta(&self.real_id(id)).await?;
            Ok(PackageMeta { id: id.clone(), ..meta })
        }
        .boxed()
    }

    fn release_date<'a>(
        &'a self,
        addr: &'a ProviderAddr,
        version: &'a Version,
    ) -> BoxFuture<'a, Result<Option<Timestamp>, SourceError>> {
        async { self.source.release_date(&self.real_addr(addr), version).await }.boxed()
    }

    fn denial_reason<'a>(
        &'a self,
        addr: &'a ProviderAddr,
        version: &'a Version,
    ) -> BoxFuture<'a, Result<Option<Box<BlockedRelease>>, SourceError>> {
        async { self.source.denial_reason(&self.real_addr(addr), version).await }.boxed()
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
