//! The origin registry of each provider as a source. Fetches metadata once per package, and
//! SHA256SUMS and its signature once per version.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::SystemTime;

use async_trait::async_trait;
use futures_util::future::FutureExt;
use jiff::Timestamp;
use url::Url;

use provender_foundation::address::{PackageId, Platform, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ResultExt, with_causes};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::SingleFlightCache;
use provender_foundation::version::Version;
use provender_protocols::http::UrlRenewal;
use provender_protocols::registry::{
    AvailableVersions, ProviderRegistryClient, RegistryPackageMeta,
};
use provender_protocols::signature::{
    FilenamePolicy, GpgEnforcement, RevokedKeys, Shasums, SigningKey, SigningPolicy, Verdict,
    VerifiedChecksums, revoked_keys,
};

use crate::provider::source::error::SourceError;
use crate::provider::source::outage::{
    CachedChecksums, ChecksumsFailure, ChecksumsFallback, ReceivedFiles, as_outage,
};
use crate::provider::source::package_meta::{
    DownloadUrl, ExpectedChecksums, PackageLocation, PackageMeta, ReleaseChecksums, SourceTrust,
};
use crate::provider::source::package_source::{MirrorUse, PackageSource};
use crate::provider::verify::TrustSource;

/// The cache key of a verified SHA256SUMS document: its URL, its signature's URL, and the signing
/// keys.
type ChecksumsKey = (String, String, Vec<SigningKey>);

/// How many SHA256SUMS documents stay in memory. Each takes about 8 KiB with its keys. Few are
/// needed at once, since the platforms of a version are requested together.
const MAX_CACHED_CHECKSUMS: usize = 200;

/// Why a request has given no checksums that the other packages of the release can share.
enum Unfetched {
    /// The cache has stood in for the host, which holds only for the package that it was asked about.
    Cached(Arc<ReleaseChecksums>),
    Failed(SourceError),
}

/// How a host is asked for checksums.
#[derive(Clone, Copy)]
enum Attempts {
    /// Once and at once, because the cache has a copy.
    One,
    WithRetries,
}

/// The rules for checking a registry's responses.
#[derive(Debug, Clone)]
pub struct OriginPolicy {
    /// The tool whose signing rules apply.
    pub tool: Tool,
    /// Whether OpenTofu's registry may omit signatures.
    pub enforcement: GpgEnforcement,
    /// The accepted names for archives in SHA256SUMS.
    pub file_names: FilenamePolicy,
    /// Signatures by these keys are refused, even if the registry lists them.
    pub revoked_keys: RevokedKeys,
}

/// A source that queries the registry announced by each provider's host.
#[derive(Debug)]
pub struct OriginSource {
    registry: Arc<ProviderRegistryClient>,
    policy: OriginPolicy,
    fallback: Option<ChecksumsFallback>,
    metas: SingleFlightCache<PackageId, PackageMeta>,
    checksums: SingleFlightCache<ChecksumsKey, ReleaseChecksums>,
    dates: SingleFlightCache<(ProviderAddr, Version), Option<Timestamp>>,
    stated_dates: SingleFlightCache<(ProviderAddr, Version), Option<Timestamp>>,
}

impl OriginSource {
    /// Starts with empty caches, and sends no request yet.
    pub fn new(registry: ProviderRegistryClient, policy: OriginPolicy) -> Self {
        Self {
            registry: Arc::new(registry),
            policy,
            fallback: None,
            metas: SingleFlightCache::default(),
            checksums: SingleFlightCache::with_max_entries(MAX_CACHED_CHECKSUMS),
            dates: SingleFlightCache::default(),
            stated_dates: SingleFlightCache::default(),
        }
    }

    /// Lets cached checksums stand in while their host is down.
    pub(crate) fn with_fallback(self, fallback: Option<ChecksumsFallback>) -> Self {
        Self { fallback, ..self }
    }

    /// The latest of the known dates of a version, since a publisher can back-date a signature. Its
    /// packages can have different documents, so `PolicySource` checks the date of each.
    async fn fetch_release_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        let id = self.any_package(addr, version).await?;
        let published = self.stated_date(addr, version);
        let (meta, published) = tokio::try_join!(self.package_meta(&id), published)?;
        Ok(meta.signed_at().max(published))
    }

    /// The date that the registry itself states for a version.
    async fn stated_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        let key = (addr.clone(), version.clone());
        let request = || self.registry.published_at(addr, version);
        Ok(*self.stated_dates.get_or_try_init(key, request).await?)
    }

    /// A package of a version: one whose metadata is known, or else the one for this machine,
    /// because it may be needed next.
    async fn any_package(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<PackageId, SourceError> {
        let known =
            self.metas.keys_where(|meta| meta.id.version == *version && meta.id.addr == *addr);
        if let Some(id) = known.into_iter().min() {
            return Ok(id);
        }

        let versions = self.registry.available_versions(addr).await?;
        let listed = versions.get(version).map(|entry| &entry.platforms[..]).unwrap_or_default();

        let current = Platform::current();
        let platform = match listed.first() {
            Some(first) if !listed.contains(&current) => first.clone(),
            Some(_) | None => current,
        };

        Ok(PackageId { addr: addr.clone(), version: version.clone(), platform })
    }

    /// Requests the metadata of package `id`, and retries once if the URL of SHA256SUMS or its
    /// signature is refused. Those URLs can expire during a wait for a rate limit.
    async fn fetch_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let result = self.request_meta(id).boxed().await;
        let Err(SourceError::UrlRefused(error)) = result else { return result };

        tracing::info!("{error}; asking the registry for a new URL");
        self.request_meta(id).boxed().await
    }

    async fn request_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let package = self.registry.package(id).await?;
        let shasums = self.release_checksums(&package).await?;
        let file_names = self.policy.file_names;
        let listed = shasums.parsed.digest_for(id, &package.filename, file_names);

        let renewal = Arc::new(RegistryUrlRenewal {
            registry: Arc::clone(&self.registry),
            id: id.clone(),
            digest: package.digest,
        });

        // Terraform's protocol has no `packages`. The hashes in those of OpenTofu's registry are
        // locked, so they have to be right for either tool.
        let must_match_packages = self.policy.tool == Tool::Tofu
            || id.addr.hostname().for_comparison() == Tool::Tofu.default_host();

        Ok(PackageMeta {
            id: id.clone(),
            size: if must_match_packages { reported_size(&package) } else { None },
            location: PackageLocation::Url(DownloadUrl { url: package.download_url, renewal }),
            protocols: package.protocols,
            checksums: ExpectedChecksums::Registry {
                listed: Box::new(listed),
                filename: package.filename,
                announced: package.digest,
                shasums,
                packages: package.packages,
                must_match_packages,
            },
            trust: SourceTrust::Trusted,
        })
    }

    async fn release_checksums(
        &self,
        package: &RegistryPackageMeta,
    ) -> Result<Arc<ReleaseChecksums>, SourceError> {
        let key = (
            package.shasums_url.to_string(),
            package.signature_url.to_string(),
            package.signing_keys.clone(),
        );

        match self.checksums.get_or_try_init(key, || self.fetch_or_fall_back(package)).await {
            Ok(checksums) | Err(Unfetched::Cached(checksums)) => Ok(checksums),
            Err(Unfetched::Failed(error)) => Err(error),
        }
    }

    /// Asks the host first, because a publisher can add platforms to a release later. The retries are
    /// spent only if the cache cannot stand in.
    async fn fetch_or_fall_back(
        &self,
        package: &RegistryPackageMeta,
    ) -> Result<ReleaseChecksums, Unfetched> {
        let url = &package.shasums_url;

        if let Some(fallback) = &self.fallback
            && let Some(cached) = fallback.find(package).await
        {
            if fallback.failed_hosts.contains(url) {
                if let Some(checksums) =
                    self.verify_cached(package, cached, ReceivedFiles::default())
                {
                    return Err(Unfetched::Cached(checksums));
                }
            } else {
                let ChecksumsFailure { error, received } =
                    match self.fetch_checksums(package, Attempts::One).await {
                        Ok(checksums) => return Ok(checksums),
                        Err(failure) => failure,
                    };
                let Some(outage) = as_outage(&error) else { return Err(Unfetched::Failed(error)) };

                if let Some(checksums) = self.verify_cached(package, cached, received) {
                    fallback.failed_hosts.insert(url, outage);
                    return Err(Unfetched::Cached(checksums));
                }
            }
        }

        let fetched = self.fetch_checksums(package, Attempts::WithRetries).await;
        fetched.map_err(|failure| Unfetched::Failed(failure.error))
    }

    /// Completes the `received` files with the `cached` ones. `None` unless the result passes like a
    /// download, and still has a signer if it had one.
    fn verify_cached(
        &self,
        package: &RegistryPackageMeta,
        cached: CachedChecksums,
        received: ReceivedFiles,
    ) -> Option<Arc<ReleaseChecksums>> {
        let document = received.document.unwrap_or(cached.document);
        let signature = received.signature.unwrap_or(cached.signature);

        match self.verify_checksums(package, document, signature) {
            Ok(checksums) if cached.is_signed && checksums.verified.signer().is_none() => None,
            Ok(checksums) => Some(Arc::new(checksums)),
            Err(error) => {
                tracing::info!("cannot use the cached checksums: {}", with_causes(&error));
                None
            }
        }
    }

    async fn fetch_checksums(
        &self,
        package: &RegistryPackageMeta,
        attempts: Attempts,
    ) -> Result<ReleaseChecksums, ChecksumsFailure> {
        let document_name = document_name(&package.id);
        let signature_name = format!("the signature of {document_name}");

        let (document, signature) = tokio::join!(
            self.fetch_document(&package.shasums_url, &document_name, attempts),
            self.fetch_document(&package.signature_url, &signature_name, attempts),
        );

        match (document, signature) {
            (Ok(document), Ok(signature)) => {
                self.verify_checksums(package, document, signature).map_err(ChecksumsFailure::new)
            }
            (Ok(document), Err(error)) => {
                let received = ReceivedFiles { document: Some(document), signature: None };
                Err(ChecksumsFailure { error, received })
            }
            (Err(error), Ok(signature)) => {
                let received = ReceivedFiles { document: None, signature: Some(signature) };
                Err(ChecksumsFailure { error, received })
            }
            // A file that is missing or refused must not pass for an outage.
            (Err(first), Err(second)) => {
                let is_second_worse = as_outage(&first).is_some() && as_outage(&second).is_none();
                Err(ChecksumsFailure::new(if is_second_worse { second } else { first }))
            }
        }
    }

    async fn fetch_document(
        &self,
        url: &Url,
        description: &str,
        attempts: Attempts,
    ) -> Result<Vec<u8>, SourceError> {
        Ok(match attempts {
            Attempts::One => self.registry.fetch_document_once(url, description).await?,
            Attempts::WithRetries => self.registry.fetch_document(url, description).await?,
        })
    }

    fn verify_checksums(
        &self,
        package: &RegistryPackageMeta,
        document: Vec<u8>,
        signature: Vec<u8>,
    ) -> Result<ReleaseChecksums, SourceError> {
        let id = &package.id;
        let signing_policy =
            SigningPolicy::for_host(self.policy.tool, id.addr.hostname(), self.policy.enforcement);
        let keys = &package.signing_keys;
        // A key may be listed twice, once with its revocation and once without.
        self.policy.revoked_keys.extend(revoked_keys(keys));

        let now = SystemTime::now();
        let verified = VerifiedChecksums::verify(document, &signature, keys, signing_policy, now);
        let verified = verified.and_then(|verified| self.policy.revoked_keys.check(verified));
        let verified = verified
            .with_context(|| format!("{} is not authentic", document_name(id)))
            .map_err(SourceError::Signature)?;

        Ok(ReleaseChecksums {
            parsed: Shasums::parse(verified.document()),
            verified,
            signature,
            signing_keys: package.signing_keys.clone(),
            is_own_release: package.is_own_release,
            separate_platforms: BTreeSet::new(),
        })
    }
}

fn document_name(id: &PackageId) -> String {
    format!("the SHA256SUMS document of `{}` {}", id.addr, id.version)
}

/// Asks a registry again for the archive that it has announced.
#[derive(Debug)]
struct RegistryUrlRenewal {
    registry: Arc<ProviderRegistryClient>,
    id: PackageId,
    digest: Sha256Digest,
}

#[async_trait]
impl UrlRenewal for RegistryUrlRenewal {
    async fn renew(&self) -> Result<Url, Diagnostic> {
        self.registry.renew_download_url(&self.id, self.digest).await
    }
}

/// The size in OpenTofu's `packages`, if it is valid.
fn reported_size(package: &RegistryPackageMeta) -> Option<u64> {
    let reported = package.packages.get(&package.id.platform)?;
    u64::try_from(reported.size).ok().filter(|&size| size > 0)
}

#[async_trait]
impl PackageSource for OriginSource {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        Ok(self.registry.available_versions(addr).await?)
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let meta = self.metas.get_or_try_init(id.clone(), || self.fetch_meta(id)).await?;
        Ok(PackageMeta::clone(&meta))
    }

    async fn release_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        let key = (addr.clone(), version.clone());
        Ok(*self.dates.get_or_try_init(key, || self.fetch_release_date(addr, version)).await?)
    }

    async fn earliest_release_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        // Without a fallback the host of the checksums is needed anyway, and both are asked at once.
        if self.fallback.is_none() {
            return Ok(None);
        }
        self.stated_date(addr, version).await
    }

    async fn mirror_use(&self, _addr: &ProviderAddr) -> MirrorUse {
        MirrorUse::Never
    }

    fn accepts_cached_verdict(
        &self,
        id: &PackageId,
        verdict: &Verdict,
        trust_source: &TrustSource,
    ) -> bool {
        let policy = &self.policy;
        origin_accepts_cached_verdict(policy.tool, policy.enforcement, id, (verdict, trust_source))
    }
}

/// Whether the origin registry of package `id` could have given it this verdict under the rules of
/// `tool`. If not, because another tool or setting accepted it or it came from a mirror, the
/// registry is queried again.
pub(crate) fn origin_accepts_cached_verdict(
    tool: Tool,
    enforcement: GpgEnforcement,
    id: &PackageId,
    cached: (&Verdict, &TrustSource),
) -> bool {
    match cached {
        (Verdict::Signed { .. }, TrustSource::Key(_)) => true,
        (Verdict::Checksum, TrustSource::Registry) => {
            SigningPolicy::for_host(tool, id.addr.hostname(), enforcement)
                == SigningPolicy::OptionalWithoutKeys
        }
        (Verdict::Signed { .. } | Verdict::Checksum | Verdict::Unauthenticated, _) => false,
    }
}
