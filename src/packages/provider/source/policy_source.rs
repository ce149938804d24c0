//! Wraps a source with the release policy.
//!
//! The signed document of each package has to meet the minimum age. That stops two attacks:
//! - a package for one more platform, signed later than the others of its version;
//! - an old document for the package that dates the version, and a new one for the others.

use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::version::Version;
use provender_protocols::registry::AvailableVersions;
use provender_protocols::signature::Verdict;
use provender_settings::BlockedRelease;

use crate::provider::select::release_policy::ReleasePolicy;
use crate::provider::source::error::SourceError;
use crate::provider::source::package_meta::PackageMeta;
use crate::provider::source::package_source::{MirrorUse, PackageSource};
use crate::provider::verify::TrustSource;

/// A source with a release policy. Version selection applies the policy to versions, since it knows
/// which are locked. This type checks the age of each package.
#[derive(Debug)]
pub(crate) struct PolicySource {
    pub(crate) source: Box<dyn PackageSource>,
    pub(crate) policy: Arc<ReleasePolicy>,
}

#[async_trait]
impl PackageSource for PolicySource {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        self.source.available_versions(addr).await
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let meta = self.source.package_meta(id).await?;
        self.policy.check_package(&meta, &[]).map(|()| meta)
    }

    async fn release_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        self.source.release_date(addr, version).await
    }

    async fn denial_reason(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Box<BlockedRelease>>, SourceError> {
        self.source.denial_reason(addr, version).await
    }

    fn accepts_cached_verdict(
        &self,
        id: &PackageId,
        verdict: &Verdict,
        trust_source: &TrustSource,
    ) -> bool {
        self.source.accepts_cached_verdict(id, verdict, trust_source)
    }

    async fn mirror_use(&self, addr: &ProviderAddr) -> MirrorUse {
        self.source.mirror_use(addr).await
    }

    fn policy(&self) -> &ReleasePolicy {
        &self.policy
    }
}
