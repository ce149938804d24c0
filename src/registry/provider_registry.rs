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
use crate::failure::{Diagnostic, ExitCode, hint};
use crate::hash::Sha256Digest;
use crate::http::{Client, Memo, RetryPolicy};
use crate::registry::call::{Call, Caller, Reply};
use crate::registry::protocol_support::{SUPPORTED, is_supported, newest_supported};
use crate::registry::registry_error::protocol_violation;
use crate::registry::{DiscoveryClient, RegistryError, RegistryKind};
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
        let parsed = parsed.map_err(|source| reply.malformed(&source))?;
        self.check_protocols(id, &parsed.protocols).await?;
        Ok(offer(id, parsed, &reply.answer.final_url)?)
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
            return Err(no_such_provider(addr, &reply));
        }
        reply.expect(&[200])?;
        let versions = AvailableVersions::parse(&reply.answer.body);
        Ok(versions.map_err(|source| reply.malformed(&source))?)
    }

    async fn call(
        &self,
        addr: &ProviderAddr,
        path: String,
        what: String,
        cap: u64,
    ) -> Result<Reply, Diagnostic> {
        let call = Call { host: addr.hostname(), path, what, cap };
        self.caller.call(call).await
    }

    async fn check_protocols(
        &self,
        id: &PackageId,
        protocols: &[String],
    ) -> Result<(), Diagnostic> {
        let is_supported = is_supported(protocols).map_err(|got| {
            protocol_violation(format!(
                "the registry lists `{got}` as plugin protocol of {id}, which is not a version"
            ))
        })?;
        if is_supported {
            return Ok(());
        }
        let listed = self.available_versions(&id.addr).await.ok();
        let hint = match listed.as_ref().and_then(|answer| newest_supported(&answer.versions)) {
            Some(newest) => format!("the newest supported version is {newest}"),
            None => format!("no version of `{}` lists a supported protocol", id.addr),
        };
        let protocols = protocols.join(", ");
        let message = format!(
            "{id} uses plugin protocol {protocols}, but `terraform` and `tofu` support {SUPPORTED}"
        );
        Err(ExitCode::NotFound.error(message).hint(hint))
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
        let asked = |offer: &OfferedVersion| offer.version == id.version;
        match answer.versions.iter().find(|offer| asked(offer)) {
            None => no_such_version(id, newest_where(&|_| true)),
            // Some registries list platforms that they do not have, so the 404 counts.
            Some(offer) => platform_not_published(
                id,
                &without(&offer.platforms, &id.platform),
                newest_where(&|offer| !asked(offer) && offer.platforms.contains(&id.platform)),
            ),
        }
    }
}

fn no_such_provider(addr: &ProviderAddr, reply: &Reply) -> RegistryError {
    let (host, url) = (addr.hostname(), reply.url());
    let message = format!("the registry of `{host}` has no provider `{addr}` (404 from `{url}`)");
    // The public registries hide nothing.
    let hint = if addr.is_implied() {
        "check the address".to_owned()
    } else {
        format!(
            "check the address; a private registry may hide `{addr}` from requests without a token"
        )
    };
    RegistryError::NotFound(ExitCode::NotFound.error(message).hint(hint))
}

fn no_such_version(id: &PackageId, newest: Option<Version>) -> RegistryError {
    let PackageId { addr, version, .. } = id;
    let hint = match newest {
        Some(newest) => hint!("the newest version is {newest}").and(hint!(
            "run ",
            ["versions", addr],
            " to list all versions"
        )),
        None => hint!("the registry lists no versions of `{addr}`"),
    };
    let message = format!("the registry does not offer version {version} of `{addr}`");
    RegistryError::NotFound(ExitCode::NotFound.error(message).hint(hint))
}

/// `published` are the platforms of this version, and `newest` is the newest version for this platform.
fn platform_not_published(
    id: &PackageId,
    published: &[Platform],
    newest: Option<Version>,
) -> RegistryError {
    let PackageId { addr, version, platform } = id;
    let mut hints = Vec::new();
    if !published.is_empty() {
        let names = published.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        hints.push(hint!("{version} is published for: {names}"));
    }
    if let Some(newest) = newest {
        hints.push(hint!("the newest version listed for `{platform}` is {newest}"));
    }
    if hints.is_empty() {
        hints.push(hint!("list the available versions with ", ["versions", addr]));
    }
    let message = format!("`{addr}` {version} is not published for `{platform}`");
    RegistryError::NoPlatform(ExitCode::NotFound.error(message).with_hints(hints))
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
fn offer(id: &PackageId, answer: PackageResponse, base: &Url) -> Result<PackageOffer, Diagnostic> {
    if answer.os != id.platform.os() || answer.arch != id.platform.arch() {
        let got = format!("{}_{}", answer.os, answer.arch);
        return Err(protocol_violation(format!(
            "asked the registry for {id}, but it answered for `{got}`"
        )));
    }
    let download_url = resolve(id, base, "download_url", &answer.download_url)?;
    let digest = answer.digest(id).map_err(|error| protocol_violation(error.to_string()))?;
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
) -> Result<Url, Diagnostic> {
    let url = base.join(value).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    // A missing URL would resolve to the answer itself, which `terraform` and `tofu` then treat as
    // an archive. Refuse it early instead.
    url.filter(|_| !value.is_empty()).ok_or_else(|| {
        let got = excerpt(value, 200);
        protocol_violation(format!(
            "the registry returned `{got}` as `{member}` of {id}, expected an http or https URL"
        ))
    })
}
