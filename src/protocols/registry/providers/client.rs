//! The provider registry protocol, version 1 (facts/providers 2).
//!
//! Hostile input: responses from any registry that an address names. Every document is capped,
//! `response` checks the types in it, and its URLs must be http(s). Tokens are sent only with the
//! two API calls of the provider's own host (facts/providers 2.8).

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::Timestamp;
use url::Url;

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, ReasonDetail, ReasonKind, Suggestion, hint,
};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::secret::excerpt;
use provender_foundation::task::SingleFlightCache;
use provender_foundation::version::Version;

use crate::http::{Client, DocumentRequest, RetryPolicy, upgrade_reference};
use crate::registry::api_client::{ApiClient, ApiResponse};
use crate::registry::discovery::{DiscoveryClient, RegistryKind};
use crate::registry::providers::response::{
    AvailableVersion, AvailableVersions, PackageResponse, ReportedPackage, SUPPORTED_PROTOCOLS,
    is_supported, newest_supported,
};
use crate::registry::providers::{ProviderRegistryError, protocol_violation};
use crate::registry::release::stated_date;
use crate::signature::{Shasums, SigningKey};

/// The size limit for a `versions` response. Real ones stay below 1 MiB; 10,000 releases for ten
/// platforms take about 4 MiB.
const MAX_VERSIONS_SIZE: u64 = 8 << 20;
/// The size limit for a `download` response, which contains URLs and a few signing keys.
const MAX_PACKAGE_RESPONSE_SIZE: u64 = 4 << 20;

/// The validated `download` response for one package. Its signature and digest are not verified
/// yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegistryPackageMeta {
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
    /// Whether the release came from `provender publish`.
    pub is_own_release: bool,
}

/// A client for the origin registries of providers (`providers.v1`). It lists versions, and gets
/// the download metadata of packages.
///
/// A command creates one client for all hosts, with a [`DiscoveryClient`] that finds each registry.
/// Responses are limited in size and validated, but nothing is authenticated here: the caller
/// verifies the signature and the archive.
#[derive(Debug)]
pub struct ProviderRegistryClient {
    api: ApiClient,
    versions: SingleFlightCache<ProviderAddr, AvailableVersions>,
}

impl ProviderRegistryClient {
    /// Creates a client that finds registries with `discovery`.
    pub fn new(
        http: Client,
        discovery: impl Into<Arc<DiscoveryClient>>,
        retry: RetryPolicy,
    ) -> Self {
        Self {
            api: ApiClient::new(http, discovery.into(), retry, RegistryKind::Providers),
            versions: SingleFlightCache::default(),
        }
    }

    /// Sets a hint that suggests another package source. It is shown if a registry cannot be
    /// reached.
    #[must_use]
    pub fn with_alternative(mut self, hint: Option<String>) -> Self {
        self.api.alternative = hint;
        self
    }

    /// All versions of `addr`. Requested once per process (facts/providers 2.13).
    ///
    /// Fails with `NotFound` if the provider does not exist or has no versions. Also fails if
    /// discovery or the request fails, or the response is malformed.
    pub async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, ProviderRegistryError> {
        let fetch = || self.fetch_versions(addr);
        self.versions.get_or_try_init(addr.clone(), fetch).await
    }

    /// Requests and validates the metadata of package `id`.
    ///
    /// Fails with `NotFound` if the provider or version is missing, with `NoPlatform` if only the
    /// platform is, and with `Unsupported` for its plugin protocols. A failed request and invalid
    /// metadata are errors too.
    pub async fn package(
        &self,
        id: &PackageId,
    ) -> Result<RegistryPackageMeta, ProviderRegistryError> {
        let description = format!("the metadata of {id}");
        let path = format!(
            "{}/{}/{}/download/{}/{}",
            id.addr.namespace(),
            id.addr.ty(),
            id.version,
            id.platform.os(),
            id.platform.arch()
        );

        let response =
            self.api.send(id.addr.hostname(), path, description, MAX_PACKAGE_RESPONSE_SIZE).await?;
        let parsed = PackageResponse::parse(&response.response.body);

        // For a platform that they lack, Terrakube sends nulls, a bucket 403, and others 400. These
        // responses have other causes, too, so the list of versions has to agree.
        let may_be_absent = match response.response.status {
            200 => parsed.as_ref().is_ok_and(|parsed| parsed.download_url.is_empty()),
            status => matches!(status, 400 | 403),
        };
        if response.is_not_found() || (may_be_absent && self.is_unlisted_platform(id).await) {
            return Err(self.not_found_error(id).await);
        }
        response.expect_status(&[200])?;

        let parsed = parsed.map_err(|source| response.malformed_error(&source))?;
        self.check_protocols(id, &parsed.protocols).await?;
        Ok(validate_package(id, parsed, &response.response.final_url)?)
    }

    /// Requests a new URL for the archive of package `id`, which was announced with `digest`.
    ///
    /// Fails like [`Self::package`], and if the registry now announces another digest, since the
    /// verified signature would not cover that archive (promise 3).
    pub async fn renew_download_url(
        &self,
        id: &PackageId,
        digest: Sha256Digest,
    ) -> Result<Url, Diagnostic> {
        let package = self.package(id).await?;
        if package.digest == digest {
            return Ok(package.download_url);
        }

        let got = package.digest;
        let message = format!("the registry first announced SHA-256 {digest}, and now {got}");
        Err(ErrorKind::Verification
            .error(message)
            .hint("ask the publisher why the release changed"))
    }

    /// When a version was published; `None` if the registry does not report it.
    ///
    /// Fails if the request for the date or for the list of versions fails, or a response is
    /// malformed.
    pub async fn published_at(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, ProviderRegistryError> {
        let path = format!("{}/{}/{version}", addr.namespace(), addr.ty());
        let release = format!("`{addr}` {version}");
        let published = self.api.published_at(addr.hostname(), path, &release).await?;

        let versions = self.available_versions(addr).await?;
        let discovered = versions.get(version).and_then(|entry| entry.discovered);
        Ok(stated_date([published, discovered]))
    }

    /// Fetches a SHA256SUMS document or its signature; `description` describes it in errors.
    ///
    /// Fails if the request does not succeed, or the document is too large.
    pub async fn fetch_document(
        &self,
        url: &Url,
        description: &str,
    ) -> Result<Vec<u8>, ProviderRegistryError> {
        let request = DocumentRequest::new(url.clone(), Shasums::MAX_BYTES);
        self.api.fetch_document(request, description).await
    }

    /// Like [`Self::fetch_document`], for a document of which the caller has a copy. Sends one request,
    /// and waits for no rate limit.
    pub async fn fetch_document_once(
        &self,
        url: &Url,
        description: &str,
    ) -> Result<Vec<u8>, ProviderRegistryError> {
        let request = DocumentRequest::new(url.clone(), Shasums::MAX_BYTES);
        self.api
            .fetch_document(DocumentRequest { has_fallback: true, ..request }, description)
            .await
    }

    async fn fetch_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<AvailableVersions, ProviderRegistryError> {
        let description = format!("the versions of `{addr}`");
        let path = format!("{}/{}/versions", addr.namespace(), addr.ty());
        let response = self.api.send(addr.hostname(), path, description, MAX_VERSIONS_SIZE).await?;
        if response.is_not_found() {
            return Err(no_such_provider(addr, &response));
        }
        response.expect_status(&[200])?;

        let versions = AvailableVersions::parse(&response.response.body);
        let versions = versions.map_err(|source| response.malformed_error(&source))?;

        // Only a completely empty response counts as not found. If it has warnings or invalid
        // versions, these tell the user more.
        if versions == AvailableVersions::default() {
            return Err(no_such_provider(addr, &response));
        }
        Ok(versions)
    }

    async fn check_protocols(
        &self,
        id: &PackageId,
        protocols: &[String],
    ) -> Result<(), ProviderRegistryError> {
        let is_supported = is_supported(protocols).map_err(|got| {
            protocol_violation(format!(
                "the registry lists `{got}` as plugin protocol of {id}, which is not a version"
            ))
        })?;
        if is_supported {
            return Ok(());
        }

        let listed = self.available_versions(&id.addr).await.ok();
        let hint = match listed.as_ref().and_then(|response| newest_supported(&response.versions)) {
            Some(newest) => format!("the newest supported version is {newest}"),
            None => format!("no version of `{}` lists a supported protocol", id.addr),
        };

        let protocols = protocols.join(", ");
        let message = format!(
            "{id} uses plugin protocol {protocols}, but `terraform` and `tofu` support {SUPPORTED_PROTOCOLS}"
        );
        Err(ProviderRegistryError::Unsupported(ErrorKind::NotFound.error(message).hint(hint)))
    }

    /// Whether the registry lists platforms for the version of `id`, but not that of `id`. `false` if
    /// the list is unavailable, so that the caller reports its own response.
    async fn is_unlisted_platform(&self, id: &PackageId) -> bool {
        let Ok(versions) = self.available_versions(&id.addr).await else { return false };
        let Some(AvailableVersion { platforms, .. }) = versions.get(&id.version) else {
            return false;
        };

        !platforms.is_empty() && !platforms.contains(&id.platform)
    }

    /// Explains why the registry lacks a package. The list of versions shows whether the provider,
    /// the version or only the platform is missing.
    async fn not_found_error(&self, id: &PackageId) -> ProviderRegistryError {
        let versions = match self.available_versions(&id.addr).await {
            Ok(response) => response,
            Err(error) => return error,
        };

        let newest_where = |predicate: &dyn Fn(&AvailableVersion) -> bool| {
            let entries = versions.versions.iter().filter(|entry| predicate(entry));
            // The list is sorted, and the last of several maxima is chosen.
            entries
                .map(|entry| &entry.version)
                .max_by_key(|version| !version.is_prerelease())
                .cloned()
        };
        let is_requested = |entry: &AvailableVersion| entry.version == id.version;

        match versions.versions.iter().find(|entry| is_requested(entry)) {
            None => no_such_version(id, newest_where(&|_| true)),
            // Some registries list platforms that they do not have, so trust the 404 even if the
            // platform is listed.
            Some(entry) => platform_not_published(
                id,
                &other_platforms(&entry.platforms, &id.platform),
                newest_where(&|entry| {
                    !is_requested(entry) && entry.platforms.contains(&id.platform)
                }),
            ),
        }
    }
}

fn no_such_provider(addr: &ProviderAddr, response: &ApiResponse) -> ProviderRegistryError {
    let host = addr.hostname();
    let url = response.url();
    let message = if response.is_not_found() {
        format!("the registry of `{host}` has no provider `{addr}` (404 from `{url}`)")
    } else {
        format!("the registry has no versions of provider `{addr}`")
    };

    // The public registries hide no providers, so a hint about tokens would mislead.
    let hint =
        if addr.is_implied() { hint!("check the address") } else { response.not_found_hint(addr) };

    ProviderRegistryError::NotFound(ErrorKind::NotFound.error(message).hint(hint))
}

fn no_such_version(id: &PackageId, newest: Option<Version>) -> ProviderRegistryError {
    let PackageId { addr, version, .. } = id;
    let hint = match newest {
        Some(newest) => hint!("the newest version is {newest}").and(hint!(
            "run ",
            Suggestion::ListVersions(addr.to_string()),
            " to list all versions"
        )),
        None => hint!("the registry lists no versions of `{addr}`"),
    };

    let message = format!("the registry does not offer version {version} of `{addr}`");
    let upgrade =
        hint!("if the missing version is locked, run ", Suggestion::relock(addr.to_string()));
    ProviderRegistryError::NotFound(ErrorKind::NotFound.error(message).hint(hint).hint(upgrade))
}

/// The error for a version that lacks the requested platform. `published` are the version's
/// platforms, and `newest` is the newest version that has the requested one.
fn platform_not_published(
    id: &PackageId,
    published: &[Platform],
    newest: Option<Version>,
) -> ProviderRegistryError {
    let PackageId { addr, version, platform } = id;

    let mut hints = Vec::new();
    if !published.is_empty() {
        let names = published.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        hints.push(
            Hint::default()
                .item(version.to_string())
                .text(format_args!(" is published for: {names}")),
        );
    }
    if let Some(newest) = newest {
        hints.push(hint!("the newest version listed for `{platform}` is {newest}"));
    }
    if hints.is_empty() {
        hints.push(hint!(
            "list the available versions with ",
            Suggestion::ListVersions(addr.to_string())
        ));
    }

    let message = format!("`{addr}` {version} is not published for `{platform}`");
    let error = ErrorKind::NotFound.error(message).with_hints(hints);

    let fact = ReasonDetail::new(format!("`{addr}` {version}"), "is not published for");
    let reason = ReasonKind::MissingPlatform.with([fact.object(format!("`{platform}`"))]);
    ProviderRegistryError::NoPlatform(error.with_reason(reason))
}

/// The `platforms` except `missing`, for a hint. Empty if there are too many to show, since a
/// registry may list thousands.
fn other_platforms(platforms: &[Platform], missing: &Platform) -> Vec<Platform> {
    const MAX_PLATFORMS: usize = 50;
    if platforms.len() > MAX_PLATFORMS {
        return Vec::new();
    }

    let others = platforms.iter().filter(|&platform| platform != missing);
    others.cloned().collect()
}

/// Checks the response in the order of facts/providers 2.10.
fn validate_package(
    id: &PackageId,
    response: PackageResponse,
    base: &Url,
) -> Result<RegistryPackageMeta, Diagnostic> {
    if response.os != id.platform.os() || response.arch != id.platform.arch() {
        let got = format!("{}_{}", response.os, response.arch);
        return Err(protocol_violation(format!(
            "requested {id}, but the registry's response is for `{got}`"
        )));
    }

    let resolve = |field, value: &str| resolve_url(id, base, field, value);
    let download_url = resolve("download_url", &response.download_url)?;
    let digest = response.shasum.parse::<Sha256Digest>().map_err(|_| {
        let got = &response.shasum;
        protocol_violation(format!(
            "the registry's `shasum` for {id} must be 64 hexadecimal digits, got `{got}`"
        ))
    })?;

    let keys = response.signing_keys.gpg_public_keys.into_iter();
    Ok(RegistryPackageMeta {
        id: id.clone(),
        download_url,
        digest,
        shasums_url: resolve("shasums_url", &response.shasums_url)?,
        signature_url: resolve("shasums_signature_url", &response.shasums_signature_url)?,
        protocols: response.protocols,
        filename: response.filename,
        signing_keys: keys.map(|key| SigningKey { ascii_armor: key.ascii_armor }).collect(),
        packages: response.packages,
        is_own_release: response.own_release,
    })
}

fn resolve_url(id: &PackageId, base: &Url, field: &str, value: &str) -> Result<Url, Diagnostic> {
    // A missing URL would resolve to the response itself, which `terraform` and `tofu` then treat
    // as an archive. Refuse it early instead.
    if !value.is_empty()
        && let Ok(url) = base.join(&upgrade_reference(base, value))
        && matches!(url.scheme(), "http" | "https")
    {
        return Ok(url);
    }

    let got = excerpt(value, 200);
    Err(protocol_violation(format!(
        "the registry returned `{got}` as `{field}` of {id}, expected an http or https URL"
    )))
}
