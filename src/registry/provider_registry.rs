//! The provider registry protocol, version 1 (facts/providers 2).
//!
//! Hostile input: answers from any registry that an address names. Every document is capped,
//! `document` checks the types in it, and its URLs must be http(s). Tokens are sent only with the
//! two API calls of the provider's own host (facts/providers 2.8).

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::Timestamp;
use url::Url;

use crate::address::{Platform, ProviderAddr};
use crate::document::{
    AvailableVersions, OfferedVersion, PackageId, PackageResponse, ReportedPackage, Shasums,
    SigningKey,
};
use crate::hash::Sha256Digest;
use crate::http::{Client, Memo, RetryPolicy};
use crate::registry::call::{Call, Caller, Reply};
use crate::registry::protocol_support::{is_supported, newest_supported};
use crate::registry::{CallError, DiscoveryClient, RegistryError, RegistryKind};
use crate::secret::excerpt;
use crate::version::Version;

/// Real `versions` answers stay below 1 MiB; 10,000 releases for ten platforms take about 4 MiB.
const VERSIONS_CAP: u64 = 8 << 20;
/// A `download` answer contains URLs and a few keys.
const PACKAGE_CAP: u64 = 4 << 20;

/// What a registry offers for one package. Everything is checked that can be without the archive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PackageOffer {
    pub id: PackageId,
    /// The plugin protocol versions, unparsed.
    pub protocols: Vec<String>,
    /// The name to look up in SHA256SUMS.
    pub filename: String,
    /// The URL of the archive.
    pub download_url: Url,
    /// The URL of SHA256SUMS.
    pub shasums_url: Url,
    /// The URL of the detached signature of SHA256SUMS.
    pub signature_url: Url,
    /// The digest that the registry announces for the archive.
    pub digest: Sha256Digest,
    /// The keys that may have signed SHA256SUMS, in order.
    pub signing_keys: Vec<SigningKey>,
    /// OpenTofu's hashes and sizes for all platforms; empty if not reported.
    pub packages: BTreeMap<Platform, ReportedPackage>,
}

/// A client for the origin registries of providers.
#[derive(Debug)]
pub struct ProviderRegistryClient {
    caller: Caller,
    known: Memo<ProviderAddr, AvailableVersions>,
}

impl ProviderRegistryClient {
    /// Creates a client that finds registries with `discovery`.
    pub fn new(
        http: Client,
        discovery: impl Into<Arc<DiscoveryClient>>,
        retry: RetryPolicy,
    ) -> Self {
        Self {
            caller: Caller {
                http,
                discovery: discovery.into(),
                retry,
                kind: RegistryKind::Providers,
            },
            known: Memo::default(),
        }
    }

    /// All versions of `addr`. Requested once per process (facts/providers 2.13).
    pub async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, RegistryError> {
        let ask = || self.ask_versions(addr);
        self.known.get_or_ask(addr.clone(), ask).await
    }

    /// What the registry offers for package `id`.
    pub async fn package(&self, id: &PackageId) -> Result<PackageOffer, RegistryError> {
        let what = format!("the metadata of {id}");
        let path = format!(
            "{}/{}/{}/download/{}/{}",
            id.addr.namespace(),
            id.addr.ty(),
            id.version,
            id.platform.os(),
            id.platform.arch()
        );
        let reply = self.call(&id.addr, path, what, PACKAGE_CAP).await?;
        if reply.is_not_found() {
            return Err(self.explain_missing(id).await);
        }
        reply.expect(&[200])?;
        let parsed = PackageResponse::parse(&reply.answer.body);
        let parsed = parsed.map_err(|source| reply.malformed(source))?;
        self.check_protocols(id, &parsed.protocols).await?;
        offer(id, parsed, &reply.answer.final_url)
    }

    /// When the registry published a version, as far as it says.
    pub async fn published(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, RegistryError> {
        let path = format!("{}/{}/{version}", addr.namespace(), addr.ty());
        let release = format!("`{addr}` {version}");
        let published = self.caller.published(addr.hostname(), path, &release).await?;
        let answer = self.available_versions(addr).await?;
        let discovered = answer.offer(version).and_then(|offer| offer.discovered);
        Ok(published.max(discovered))
    }

    /// Fetches a SHA256SUMS document or its signature; `what` describes it in errors.
    pub async fn proof_document(&self, url: &Url, what: &str) -> Result<Vec<u8>, RegistryError> {
        Ok(self.caller.document(url, what, Shasums::LARGEST).await?)
    }

    async fn ask_versions(&self, addr: &ProviderAddr) -> Result<AvailableVersions, RegistryError> {
        let what = format!("the versions of `{addr}`");
        let path = format!("{}/{}/versions", addr.namespace(), addr.ty());
        let reply = self.call(addr, path, what, VERSIONS_CAP).await?;
        if reply.is_not_found() {
            return Err(RegistryError::NoSuchProvider { addr: addr.clone(), url: reply.url() });
        }
        reply.expect(&[200])?;
        let versions = AvailableVersions::parse(&reply.answer.body);
        Ok(versions.map_err(|source| reply.malformed(source))?)
    }

    async fn call(
        &self,
        addr: &ProviderAddr,
        path: String,
        what: String,
        cap: u64,
    ) -> Result<Reply, CallError> {
        let call = Call { host: addr.hostname(), path, what, cap };
        self.caller.call(call).await
    }

    async fn check_protocols(
        &self,
        id: &PackageId,
        protocols: &[String],
    ) -> Result<(), RegistryError> {
        let boxed = || Box::new(id.clone());
        match is_supported(protocols) {
            Ok(true) => Ok(()),
            Err(got) => Err(RegistryError::BadProtocol { id: boxed(), got }),
            Ok(false) => {
                let listed = self.available_versions(&id.addr).await.ok();
                let newest = listed.and_then(|answer| newest_supported(&answer.versions).cloned());
                Err(RegistryError::ProtocolUnsupported {
                    id: boxed(),
                    protocols: protocols.to_vec(),
                    newest,
                })
            }
        }
    }

    /// Explains a 404 for a package. The list of versions shows whether the provider, the version
    /// or only the platform is missing.
    async fn explain_missing(&self, id: &PackageId) -> RegistryError {
        let answer = match self.available_versions(&id.addr).await {
            Ok(answer) => answer,
            Err(error) => return error,
        };
        let newest_where = |wanted: &dyn Fn(&OfferedVersion) -> bool| {
            let stable = |offer: &&OfferedVersion| !offer.version.is_prerelease();
            let offers = || answer.versions.iter().filter(|offer| wanted(offer));
            offers()
                .rfind(stable)
                .or_else(|| offers().next_back())
                .map(|offer| offer.version.clone())
        };
        let id = Box::new(id.clone());
        let asked = |offer: &OfferedVersion| offer.version == id.version;
        match answer.versions.iter().find(|offer| asked(offer)) {
            None => RegistryError::NoSuchVersion { newest: newest_where(&|_| true), id },
            // Some registries list platforms that they do not have, so the 404 counts.
            Some(offer) => RegistryError::PlatformNotPublished {
                published: without(&offer.platforms, &id.platform),
                newest: newest_where(&|offer| {
                    !asked(offer) && offer.platforms.contains(&id.platform)
                }),
                id,
            },
        }
    }
}

/// The other platforms; empty if there are too many to read, since a registry may list thousands.
fn without(platforms: &[Platform], missing: &Platform) -> Vec<Platform> {
    const MOST: usize = 50;
    if platforms.len() > MOST {
        return Vec::new();
    }
    let others = platforms.iter().filter(|&platform| platform != missing);
    others.cloned().collect()
}

/// Checks the answer in the order of facts/providers 2.10.
fn offer(
    id: &PackageId,
    answer: PackageResponse,
    base: &Url,
) -> Result<PackageOffer, RegistryError> {
    if answer.os != id.platform.os() || answer.arch != id.platform.arch() {
        let got = format!("{}_{}", answer.os, answer.arch);
        return Err(RegistryError::WrongPlatform { id: Box::new(id.clone()), got });
    }
    let download_url = resolve(id, base, "download_url", &answer.download_url)?;
    let digest = answer.digest(id)?;
    Ok(PackageOffer {
        id: id.clone(),
        download_url,
        digest,
        shasums_url: resolve(id, base, "shasums_url", &answer.shasums_url)?,
        signature_url: resolve(id, base, "shasums_signature_url", &answer.shasums_signature_url)?,
        protocols: answer.protocols,
        filename: answer.filename,
        signing_keys: answer.signing_keys.into(),
        packages: answer.packages,
    })
}

fn resolve(
    id: &PackageId,
    base: &Url,
    member: &'static str,
    value: &str,
) -> Result<Url, RegistryError> {
    let url = base.join(value).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    // A missing URL would resolve to the answer itself, which `terraform` and `tofu` then treat as
    // an archive. Refuse it early instead.
    url.filter(|_| !value.is_empty()).ok_or_else(|| RegistryError::BadUrl {
        id: Box::new(id.clone()),
        member,
        got: excerpt(value, 200),
    })
}
