//! A network mirror as a source (facts/providers 8).

use std::sync::Arc;

use futures_util::future::{BoxFuture, FutureExt};

use crate::address::ProviderAddr;
use crate::document::{AvailableVersions, OfferedVersion, PackageId, Verdict, Voucher};
use crate::registry::NetworkMirrorClient;
use crate::source::contract::only_digest;
use crate::source::{HashTrust, Owner, PackageLocation, PackageMeta, Proof, Source, SourceError};

/// The number of invalid versions whose text is reported.
const TOLD: usize = 5;

/// A source that queries one network mirror.
#[derive(Debug)]
pub struct NetworkMirrorSource {
    client: NetworkMirrorClient,
    trust: HashTrust,
}

impl NetworkMirrorSource {
    pub fn new(client: NetworkMirrorClient, trust: HashTrust) -> Self {
        Self { client, trust }
    }

    async fn versions(&self, addr: &ProviderAddr) -> Result<Arc<AvailableVersions>, SourceError> {
        let index = self.client.index(addr).await?;
        let unreadable = || index.unreadable.iter();
        let offer = |version| OfferedVersion {
            version,
            protocols: Vec::new(),
            platforms: Vec::new(),
            discovered: None,
        };
        Ok(Arc::new(AvailableVersions {
            versions: index.versions.iter().cloned().map(offer).collect(),
            unparsable: unreadable().take(TOLD).cloned().collect(),
            unparsable_count: unreadable().count(),
            ..AvailableVersions::default()
        }))
    }

    async fn meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let package = self.client.package(id).await?;
        let digest = only_digest(&package.hashes);
        // With `trust_all_hashes`, the hashes of all platforms are combined (facts 8.8).
        let hashes = match self.trust {
            HashTrust::Matching => package.hashes,
            HashTrust::All => package.hashes_of_all_platforms,
        };
        Ok(PackageMeta {
            id: package.id,
            size: None,
            location: PackageLocation::Url(package.url),
            protocols: Vec::new(),
            proof: Proof::Mirror { hashes, digest, trust: self.trust },
            owner: Owner::Chosen,
        })
    }
}

impl Source for NetworkMirrorSource {
    fn available_versions<'a>(
        &'a self,
        addr: &'a ProviderAddr,
    ) -> BoxFuture<'a, Result<Arc<AvailableVersions>, SourceError>> {
        self.versions(addr).boxed()
    }

    fn package_meta<'a>(
        &'a self,
        id: &'a PackageId,
    ) -> BoxFuture<'a, Result<PackageMeta, SourceError>> {
        self.meta(id).boxed()
    }

    /// A mirror need not list any hashes, so any earlier proof is at least as good.
    fn could_prove(&self, _id: &PackageId, _verdict: &Verdict, _voucher: &Voucher) -> bool {
        true
    }
}
