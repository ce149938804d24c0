//! The trait that registries and mirrors implement as sources of provider packages.

use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::version::Version;
use provender_protocols::registry::AvailableVersions;
use provender_protocols::signature::Verdict;

use crate::gate::MirrorDenials;
use crate::provider::source::error::SourceError;
use crate::provider::source::package_meta::PackageMeta;
use crate::provider::verify::TrustSource;

/// Whether a provider comes from a mirror.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MirrorUse {
    /// No mirror serves the provider.
    Never,
    /// The installation methods have both a mirror and the origin registry for the provider.
    BesideRegistry,
    /// The installation methods have only mirrors for the provider.
    InsteadOfRegistry,
    /// The source is a single mirror, as with `--mirror`.
    Always,
}

/// A registry or mirror that lists the versions of providers and describes their packages.
///
/// `RunContext::clients` builds the source of a command. Some implementations query one registry or
/// mirror. Others wrap sources to apply `provider_installation`, the `direct` setting or the
/// release policy.
///
/// A source only returns a [`PackageMeta`], with the location and the expected checksums of a
/// package. `ProviderDownloader` then downloads the package and verifies it, so all sources get the
/// same checks.
#[async_trait]
pub trait PackageSource: Send + Sync + fmt::Debug {
    /// The versions of a provider, oldest first.
    ///
    /// Fails if the source cannot be queried, or lacks the provider; see
    /// [`SourceError::is_not_found`].
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError>;

    /// Where package `id` is and how to verify it.
    ///
    /// Fails if the source cannot be queried, lacks the package (see
    /// [`SourceError::is_not_found`]), or its metadata is invalid or not authentic.
    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError>;

    /// For a wrapper: the source that answers the other queries about `addr`, and the address there.
    fn wrapped(&self, _addr: &ProviderAddr) -> Option<(&dyn PackageSource, ProviderAddr)> {
        None
    }

    /// The platforms of a version that [`Self::available_versions`] lists without any. Empty if they are
    /// not known here either.
    ///
    /// Fails if the source cannot be queried, or its response is invalid.
    async fn platforms(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Vec<Platform>, SourceError> {
        let Some((source, addr)) = self.wrapped(addr) else { return Ok(Vec::new()) };
        source.platforms(&addr, version).await
    }

    /// When a version was released; `None` if that is not known here.
    ///
    /// Fails if the source cannot be queried, or its response is invalid.
    async fn release_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        let Some((source, addr)) = self.wrapped(addr) else { return Ok(None) };
        source.release_date(&addr, version).await
    }

    /// A date that [`Self::release_date`] cannot precede, and that is known without the host of the
    /// checksums. It may hold a release back, but must never admit one.
    ///
    /// Fails if the source cannot be queried, or its response is invalid.
    async fn earliest_release_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        let Some((source, addr)) = self.wrapped(addr) else { return Ok(None) };
        source.earliest_release_date(&addr, version).await
    }

    /// What the gate needs to tell whether this source denies a version, which it need not have.
    ///
    /// Fails if the source cannot be queried, or its response is invalid.
    async fn denials(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<MirrorDenials, SourceError> {
        let Some((source, addr)) = self.wrapped(addr) else { return Ok(MirrorDenials::default()) };
        source.denials(&addr, version).await
    }

    /// Whether this source could have given package `id` this verdict, backed by this
    /// `trust_source`. If so, the result of an earlier run may be reused without asking the source
    /// again.
    fn accepts_cached_verdict(
        &self,
        id: &PackageId,
        verdict: &Verdict,
        trust_source: &TrustSource,
    ) -> bool {
        self.wrapped(&id.addr).is_some_and(|(source, addr)| {
            source.accepts_cached_verdict(&PackageId { addr, ..id.clone() }, verdict, trust_source)
        })
    }

    /// Whether `addr` comes from a mirror. Sends no request.
    async fn mirror_use(&self, addr: &ProviderAddr) -> MirrorUse {
        let Some((source, addr)) = self.wrapped(addr) else { return MirrorUse::Always };
        source.mirror_use(&addr).await
    }
}
