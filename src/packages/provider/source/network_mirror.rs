//! A network mirror as a source (facts/providers 8).

use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;
use url::Url;

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::hash::PackageHash;
use provender_foundation::version::Version;
use provender_protocols::http::UrlRenewal;
use provender_protocols::registry::{AvailableVersion, AvailableVersions, NetworkMirrorClient};
use provender_protocols::signature::Verdict;

use crate::gate::MirrorDenials;
use crate::provider::source::error::SourceError;
use crate::provider::source::package_meta::{
    DownloadUrl, ExpectedChecksums, HashTrust, PackageLocation, PackageMeta, SourceTrust,
    single_zh_digest,
};
use crate::provider::source::package_source::PackageSource;
use crate::provider::verify::TrustSource;

/// The number of invalid versions whose text is reported.
const MAX_REPORTED_VERSIONS: usize = 5;

/// A source that queries one network mirror.
#[derive(Debug)]
pub struct NetworkMirrorSource {
    client: Arc<NetworkMirrorClient>,
    trust: HashTrust,
    /// Reads the dates and denials that the mirror has if `provender` has filled it. The protocol of
    /// network mirrors has neither.
    catalogs: Option<Box<dyn PackageSource>>,
}

impl NetworkMirrorSource {
    /// Creates a source whose `trust` decides which of the mirror's hashes may be locked.
    pub fn new(client: NetworkMirrorClient, trust: HashTrust) -> Self {
        Self { client: Arc::new(client), trust, catalogs: None }
    }

    /// The same source, which takes dates and denials from `catalogs`.
    pub(crate) fn with_catalogs(self, catalogs: Box<dyn PackageSource>) -> Self {
        Self { catalogs: Some(catalogs), ..self }
    }
}

/// Asks a network mirror again for an archive that it has listed.
#[derive(Debug)]
struct MirrorUrlRenewal {
    client: Arc<NetworkMirrorClient>,
    id: PackageId,
    hashes: Vec<PackageHash>,
}

#[async_trait]
impl UrlRenewal for MirrorUrlRenewal {
    async fn renew(&self) -> Result<Url, Diagnostic> {
        self.client.renew_archive_url(&self.id, &self.hashes).await
    }
}

#[async_trait]
impl PackageSource for NetworkMirrorSource {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        let index = self.client.index(addr).await?;

        Ok(Arc::new(AvailableVersions {
            versions: index.versions.iter().cloned().map(AvailableVersion::new).collect(),
            unparsable: index.unparsable.iter().take(MAX_REPORTED_VERSIONS).cloned().collect(),
            unparsable_count: index.unparsable.len(),
            mirror: Some("the network mirror".to_owned()),
            ..AvailableVersions::default()
        }))
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let package = self.client.package(id).await?;
        let digest = single_zh_digest(&package.hashes);
        let renewal = Arc::new(MirrorUrlRenewal {
            client: Arc::clone(&self.client),
            id: id.clone(),
            hashes: package.hashes.clone(),
        });

        // With `trust_all_hashes`, the hashes of all platforms are combined (facts/providers 8.8).
        let hashes = match self.trust {
            HashTrust::Matching => package.hashes,
            HashTrust::All => package.platforms.values().flatten().cloned().collect(),
        };

        Ok(PackageMeta {
            id: package.id,
            size: None,
            location: PackageLocation::Url(DownloadUrl { url: package.url, renewal }),
            protocols: Vec::new(),
            checksums: ExpectedChecksums::Mirror {
                hashes,
                digest,
                trust: self.trust,
                platforms: package.platforms,
            },
            trust: SourceTrust::Trusted,
        })
    }

    async fn platforms(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Vec<Platform>, SourceError> {
        Ok(self.client.platforms(addr, version).await?)
    }

    async fn release_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        let Some(catalogs) = &self.catalogs else { return Ok(None) };

        // Another program's mirror may fail for the name of a catalog. The registry is asked next.
        Ok(catalogs.release_date(addr, version).await.unwrap_or_else(|error| {
            tracing::info!("cannot read the mirror's catalog: {}", with_causes(&error));
            None
        }))
    }

    async fn denials(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<MirrorDenials, SourceError> {
        let Some(catalogs) = &self.catalogs else { return Ok(MirrorDenials::default()) };
        catalogs.denials(addr, version).await
    }

    /// A mirror need not list any hashes, so any cached verdict is at least as good.
    fn accepts_cached_verdict(&self, _: &PackageId, _: &Verdict, _: &TrustSource) -> bool {
        true
    }
}
