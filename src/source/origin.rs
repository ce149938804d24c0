//! The origin registry of each provider as a source. Fetches metadata once per package, and
//! SHA256SUMS and its signature once per version.

use std::sync::Arc;
use std::time::SystemTime;

use futures_util::future::{BoxFuture, FutureExt, TryFutureExt};
use jiff::Timestamp;

use crate::address::{Platform, ProviderAddr, Tool};
use crate::document::{
    AvailableVersions, FileNames, PackageId, Release, Shasums, SigningKey, Verdict, Voucher,
};
use crate::failure::ResultExt;
use crate::http::Memo;
use crate::package::{Enforcement, Revocations, SealedShasums, SigningPolicy, revoked_keys};
use crate::registry::{PackageOffer, ProviderRegistryClient};
use crate::source::{
    Owner, PackageLocation, PackageMeta, Proof, ShasumsProof, Source, SourceError,
};
use crate::version::Version;

/// Platforms share a proof if their answers have the same documents and keys.
type ProofKey = (String, String, Vec<SigningKey>);

/// The rules for checking a registry's answers.
#[derive(Debug, Clone)]
pub struct OriginRules {
    /// The tool whose signing rules apply.
    pub tool: Tool,
    pub enforcement: Enforcement,
    /// The accepted names for archives in SHA256SUMS.
    pub names: FileNames,
    pub revocations: Revocations,
}

/// A source that queries the registry announced by each provider's host.
#[derive(Debug)]
pub struct OriginSource {
    registry: ProviderRegistryClient,
    rules: OriginRules,
    metas: Memo<PackageId, PackageMeta>,
    proofs: Memo<ProofKey, ShasumsProof>,
    dates: Memo<(ProviderAddr, Version), Option<Timestamp>>,
}

impl OriginSource {
    pub fn new(registry: ProviderRegistryClient, rules: OriginRules) -> Self {
        let (metas, proofs, dates) = Default::default();
        Self { registry, rules, metas, proofs, dates }
    }

    /// The latest of the known dates of a version, since a publisher can back-date a signature. Its
    /// packages can have different documents, so [`RuledSource`](crate::source::RuledSource) looks at
    /// the date of each.
    async fn date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        let id = self.any_package(addr, version).await?;
        let published = self.registry.published(addr, version).map_err(SourceError::from);
        let (meta, published) = tokio::try_join!(self.package_meta(&id), published)?;
        Ok(meta.signed_at().max(published))
    }

    /// A package of a version: the one for this machine if there is one, because it may be needed
    /// next.
    async fn any_package(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<PackageId, SourceError> {
        let answer = self.registry.available_versions(addr).await?;
        let listed = answer.offer(version).map(|offer| &offer.platforms[..]).unwrap_or_default();
        let current = Platform::current();
        let platform = listed.first().filter(|_| !listed.contains(&current)).cloned();
        let (addr, version) = (addr.clone(), version.clone());
        Ok(PackageId { addr, version, platform: platform.unwrap_or(current) })
    }

    async fn meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let offer = self.registry.package(id).await?;
        let shasums = self.proof(&offer).await?;
        let names = self.rules.names;
        let listed = shasums.shasums.digest_for(id, &offer.filename, names);
        Ok(PackageMeta {
            id: id.clone(),
            size: reported_size(&offer),
            location: PackageLocation::Url(offer.download_url),
            protocols: offer.protocols,
            proof: Proof::Registry {
                listed: Box::new(listed),
                filename: offer.filename,
                announced: offer.digest,
                shasums,
                packages: offer.packages,
            },
            owner: Owner::Chosen,
        })
    }

    async fn proof(&self, offer: &PackageOffer) -> Result<Arc<ShasumsProof>, SourceError> {
        let key = (
            offer.shasums_url.to_string(),
            offer.signature_url.to_string(),
            offer.signing_keys.clone(),
        );
        self.proofs.get_or_ask(key, || self.fetch_proof(offer)).await
    }

    async fn fetch_proof(&self, offer: &PackageOffer) -> Result<ShasumsProof, SourceError> {
        let id = &offer.id;
        let named = |what: &str| format!("{what} of `{}` {}", id.addr, id.version);
        let document_name = named("the SHA256SUMS document");
        let signature_name = named("the signature of the SHA256SUMS document");
        let (document, signature) = tokio::try_join!(
            self.registry.proof_document(&offer.shasums_url, &document_name),
            self.registry.proof_document(&offer.signature_url, &signature_name),
        )?;
        let policy = SigningPolicy::of(self.rules.tool, id.addr.hostname(), self.rules.enforcement);
        let keys = &offer.signing_keys;
        // A key may be listed twice, once with its revocation and once without.
        self.rules.revocations.extend(revoked_keys(keys));
        let sealed = SealedShasums::verify(document, &signature, keys, policy, SystemTime::now());
        let sealed = sealed.and_then(|sealed| self.rules.revocations.refuse(sealed));
        let sealed = sealed
            .with_context(|| format!("{document_name} is not authentic"))
            .map_err(SourceError::Signature)?;
        Ok(ShasumsProof {
            url: Release::masked(&offer.shasums_url),
            signature_url: Release::masked(&offer.signature_url),
            shasums: Shasums::parse(sealed.document()),
            sealed,
            signature,
            signing_keys: offer.signing_keys.clone(),
        })
    }
}

/// The size in OpenTofu's `packages`, if it is valid.
fn reported_size(offer: &PackageOffer) -> Option<u64> {
    let reported = offer.packages.get(&offer.id.platform)?;
    u64::try_from(reported.size).ok().filter(|&size| size > 0)
}

impl Source for OriginSource {
    fn available_versions<'a>(
        &'a self,
        addr: &'a ProviderAddr,
    ) -> BoxFuture<'a, Result<Arc<AvailableVersions>, SourceError>> {
        async { Ok(self.registry.available_versions(addr).await?) }.boxed()
    }

    fn package_meta<'a>(
        &'a self,
        id: &'a PackageId,
    ) -> BoxFuture<'a, Result<PackageMeta, SourceError>> {
        async {
            let meta = self.metas.get_or_ask(id.clone(), || self.meta(id)).await?;
            Ok(PackageMeta::clone(&meta))
        }
        .boxed()
    }

    fn release_date<'a>(
        &'a self,
        addr: &'a ProviderAddr,
        version: &'a Version,
    ) -> BoxFuture<'a, Result<Option<Timestamp>, SourceError>> {
        async {
            let key = (addr.clone(), version.clone());
            Ok(*self.dates.get_or_ask(key, || self.date(addr, version)).await?)
        }
        .boxed()
    }

    fn could_prove(&self, id: &PackageId, verdict: &Verdict, voucher: &Voucher) -> bool {
        let rules = &self.rules;
        origin_could_prove(rules.tool, rules.enforcement, id, (verdict, voucher))
    }
}

/// Whether the origin registry of package `id` could have given it this verdict under the rules of
/// `tool`. If not, because another tool or setting accepted it or only a mirror vouched for it, the
/// registry is asked again.
pub(super) fn origin_could_prove(
    tool: Tool,
    enforcement: Enforcement,
    id: &PackageId,
    proof: (&Verdict, &Voucher),
) -> bool {
    match proof {
        (Verdict::Signed { .. }, Voucher::Key(_)) => true,
        (Verdict::Checksum, Voucher::Registry) => {
            SigningPolicy::of(tool, id.addr.hostname(), enforcement)
                == SigningPolicy::OptionalWithoutKeys
        }
        (Verdict::Signed { .. } | Verdict::Checksum | Verdict::Unauthenticated, _) => false,
    }
}
