//! The module registry protocol, version 1 (facts/modules 2).
//!
//! Hostile input: responses from any registry that an address names. Their size is limited, and their
//! types are checked. Attacks and defences:
//! - *A location on the local disk* (`file:`, also after `git::`), which `terraform` and `tofu`
//!   accept: refused.
//! - *A location that is a local path or refers to another registry*: refused, as in `terraform`
//!   and `tofu`.
//! - *A location with `..` in its subdirectory*: refused.
//! - *A stolen token*: the token goes only to API calls of the module's own host. It goes to a
//!   location only if the response's body asks for that and the location has the scheme, host and
//!   port of the API itself.

use std::sync::Arc;

use jiff::Timestamp;
use url::Url;

use provender_foundation::address::RefusedLocation::{self, Invalid, Unencrypted};
use provender_foundation::address::{ModuleAddr, ModuleSource, RemoteModule, Tool};
use provender_foundation::archive::ModuleChecksum;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint, notice};
use provender_foundation::json::JsonError;
use provender_foundation::secret::{RedactedUrl, Secret, excerpt, redact_url};
use provender_foundation::task::{SingleFlightCache, boxed};
use provender_foundation::version::ModuleVersion;

use crate::http::{
    Client, Response, RetryPolicy, SpecifiedBy, is_safe_reference, is_same_origin,
    upgrade_reference,
};
use crate::registry::api_client::ApiClient;
use crate::registry::discovery::{DiscoveryClient, RegistryKind};
use crate::registry::modules::{AvailableModuleVersions, ModuleDownloadResponse, SpecifiedModule};
use crate::registry::providers::protocol_violation;
use crate::registry::release::stated_date;

/// The size limit for a `versions` response. Real ones have a few hundred kilobytes, including the
/// readme texts.
const MAX_VERSIONS_SIZE: u64 = 16 << 20;
/// The size limit for a `download` response, which contains one URL.
const MAX_DOWNLOAD_RESPONSE_SIZE: u64 = 1 << 20;
/// The header with the location, in lower case.
const LOCATION_HEADER: &str = "x-terraform-get";

/// The ways around a location that is refused because its connection is not encrypted.
const HTTP_HINT: &str = "use that URL as the module's `source`, or ask the registry's operator for a location with https, with `?checksum=sha256:DIGEST`, or for git with a full commit id";

/// The location of a module package, from the registry's `download` response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ModuleLocation {
    /// A module source as in a configuration.
    Source(SpecifiedModule),
    /// An archive that the registry itself serves (OpenTofu, facts/modules 2.4).
    Direct(DirectArchive),
}

impl ModuleLocation {
    /// Whether this renewed location names the same package as `first`. Any part of a signed URL
    /// may change, so only the subdirectory and the archive's checksum are compared.
    fn can_replace(&self, first: &Self) -> bool {
        let keeps_checksum = first.checksum().is_none() || first.checksum() == self.checksum();
        keeps_checksum && self.subdir() == first.subdir()
    }

    fn subdir(&self) -> &str {
        match self {
            Self::Source(source) => source.module.subdir(),
            Self::Direct(_) => "",
        }
    }

    /// The `checksum` parameter of an HTTP source. `None` for other getters, which would not verify
    /// it.
    fn checksum(&self) -> Option<ModuleChecksum> {
        let Self::Source(SpecifiedModule { module, .. }) = self else { return None };
        if !module.getter().is_http() {
            return None;
        }

        ModuleChecksum::from_url(module.url())
    }
}

/// An archive at a plain URL. Its content determines the format.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DirectArchive {
    pub url: Url,
    /// The token of the registry's host, if the archive requires it.
    pub bearer: Option<Secret>,
    /// Who chose the URL, which decides the credentials and networks that the download may use.
    pub specified_by: SpecifiedBy,
}

/// A client for the origin registries of modules.
#[derive(Debug)]
pub struct ModuleRegistryClient {
    api: ApiClient,
    versions: SingleFlightCache<ModuleAddr, AvailableModuleVersions>,
    locations: SingleFlightCache<(ModuleAddr, String, Tool), ModuleLocation>,
    publication_dates: SingleFlightCache<(ModuleAddr, String), Option<Timestamp>>,
}

impl ModuleRegistryClient {
    /// Creates a client that finds registries with `discovery`.
    pub fn new(
        http: Client,
        discovery: impl Into<Arc<DiscoveryClient>>,
        retry: RetryPolicy,
    ) -> Self {
        Self {
            api: ApiClient::new(http, discovery.into(), retry, RegistryKind::Modules),
            versions: SingleFlightCache::default(),
            locations: SingleFlightCache::default(),
            publication_dates: SingleFlightCache::default(),
        }
    }

    /// All versions of `addr` in the listed order. Requested once per process.
    ///
    /// Fails if discovery or the request fails, the module does not exist or has no versions, or
    /// the response is malformed.
    #[boxed]
    pub async fn available_versions(
        &self,
        addr: &ModuleAddr,
    ) -> Result<Arc<AvailableModuleVersions>, Diagnostic> {
        let fetch = || self.fetch_versions(addr);
        self.versions.get_or_try_init(addr.clone(), fetch).await
    }

    /// The location of a version's package. Requested once per process and tool, since `terraform`
    /// and `tofu` read different parts of the response (facts/modules 2.3).
    ///
    /// Fails if discovery or the request fails, the version does not exist, or the location is
    /// missing, invalid or not allowed.
    pub async fn location(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        tool: Tool,
    ) -> Result<Arc<ModuleLocation>, Diagnostic> {
        let key = (addr.clone(), version.to_string(), tool);
        let fetch = || self.fetch_location(addr, version, tool);
        self.locations.get_or_try_init(key, fetch).await
    }

    /// Requests the location again, because the known one was refused.
    ///
    /// Fails like [`Self::location`], and if the new location has another directory or checksum.
    pub async fn renew_location(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        tool: Tool,
    ) -> Result<Arc<ModuleLocation>, Diagnostic> {
        let first = self.location(addr, version, tool).await?;
        let renewed = self.fetch_location(addr, version, tool).await?;
        if !renewed.can_replace(&first) {
            let message =
                format!("the registry now names another package for module `{addr}` {version}");
            let hint = "ask the publisher why the release changed";
            return Err(ErrorKind::Verification.error(message).hint(hint));
        }

        Ok(self.locations.replace((addr.clone(), version.to_string(), tool), renewed))
    }

    /// When a version was published; `None` if the registry does not report it. Requested once per
    /// process.
    ///
    /// Fails if the request for the date or for the list of versions fails, or a response is
    /// malformed.
    pub async fn published_at(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        let fetch = || self.fetch_published_at(addr, version);
        let key = (addr.clone(), version.to_string());
        Ok(*self.publication_dates.get_or_try_init(key, fetch).await?)
    }

    /// The client that finds each host's registry and supplies its token.
    pub fn discovery(&self) -> &DiscoveryClient {
        &self.api.discovery
    }

    async fn fetch_versions(
        &self,
        addr: &ModuleAddr,
    ) -> Result<AvailableModuleVersions, Diagnostic> {
        let description = format!("the versions of module `{addr}`");
        let path = module_path(addr, "versions");
        let response = self.api.send(addr.hostname(), path, description, MAX_VERSIONS_SIZE).await?;
        if response.is_not_found() {
            let host = addr.hostname();
            let url = response.url();
            let message =
                format!("the registry of `{host}` has no module `{addr}` (404 from `{url}`)");
            return Err(ErrorKind::NotFound.error(message).hint(response.not_found_hint(addr)));
        }
        response.expect_status(&[200])?;

        let parsed = AvailableModuleVersions::parse(&response.response.body);
        let parsed = parsed.map_err(|source| response.malformed_error(&source))?;
        let Some(versions) = parsed else {
            let message = format!("the registry's response for module `{addr}` contains no module");
            let error = ErrorKind::Remote.error(message).with_permanence(true);
            return Err(error.hint(response.not_found_hint(addr)));
        };

        // Only a completely empty response counts as not found. If it has warnings or invalid
        // versions, these tell the user more.
        if versions == AvailableModuleVersions::default() {
            let message = format!("the registry has no versions of module `{addr}`");
            return Err(ErrorKind::NotFound.error(message).hint(response.not_found_hint(addr)));
        }

        versions.report_warnings(addr);
        warn_unparsable_versions(addr, &versions);
        Ok(versions)
    }

    async fn fetch_published_at(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        let path = module_path(addr, &version.to_string());
        let release = format!("module `{addr}` {version}");
        let published = self.api.published_at(addr.hostname(), path, &release).await?;

        let versions = self.available_versions(addr).await?;
        Ok(stated_date([published, versions.discovered.get(&version.normalized()).copied()]))
    }

    async fn fetch_location(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        tool: Tool,
    ) -> Result<ModuleLocation, Diagnostic> {
        let description = format!("the location of module `{addr}` {version}");
        let path = module_path(addr, &format!("{version}/download"));
        let response =
            self.api.send(addr.hostname(), path, description, MAX_DOWNLOAD_RESPONSE_SIZE).await?;
        if response.is_not_found() {
            let message = format!("the registry has no package of module `{addr}` {version}");
            return Err(ErrorKind::NotFound.error(message).hint(hint!(
                "the version may have been deleted; if it is locked, run ",
                Suggestion::lock_newest()
            )));
        }
        response.expect_status(&[200, 204])?;

        let request_url = &response.request_url;
        let final_url = &response.response.final_url;
        let download = parse_download_response(&response.response, tool);
        let download = download.map_err(|source| response.malformed_error(&source))?;
        if download.location.is_empty() {
            return Err(no_location(addr, version, &response.url()));
        }

        let location_error = |reason| {
            let got = excerpt(&redact_url(&download.location).to_string(), 200);
            let message = format!(
                "the registry returned an unusable location `{got}` for module `{addr}` {version}: {reason}"
            );
            match reason {
                Unencrypted => {
                    ErrorKind::Remote.error(message).hint(HTTP_HINT).with_permanence(true)
                }
                Invalid(_) => protocol_violation(message),
            }
        };

        let specified_by = SpecifiedBy::ThirdParty;
        let Some(needs_token) = download.direct else {
            let module = resolve_location(request_url, final_url, &download.location, tool)
                .map_err(location_error)?;
            return Ok(ModuleLocation::Source(SpecifiedModule { module, specified_by }));
        };

        let url = resolve_direct_url(request_url, final_url, &download.location)
            .map_err(location_error)?;
        let bearer = if needs_token { self.token_for(addr, request_url, &url).await } else { None };
        Ok(ModuleLocation::Direct(DirectArchive { url, bearer, specified_by }))
    }

    /// The token of the module's host for a location, if the location is on the same server as the
    /// API.
    async fn token_for(
        &self,
        addr: &ModuleAddr,
        request_url: &Url,
        location: &Url,
    ) -> Option<Secret> {
        if !is_same_origin(request_url, location) {
            let host = addr.hostname().for_display();
            let url = RedactedUrl::new(location);
            tracing::info!(
                "the token for `{host}` is not sent to `{url}`, which is another server"
            );
            return None;
        }

        self.api.discovery.token(addr.hostname(), location).await
    }
}

/// The error for a `download` response that has a location neither in its header nor in its body.
fn no_location(addr: &ModuleAddr, version: &ModuleVersion, url: &RedactedUrl) -> Diagnostic {
    let message = format!(
        "the response from `{url}` has no `X-Terraform-Get` header with the location of module `{addr}` {version}"
    );
    ErrorKind::Remote.error(message).hint(
        "if this server has a mirror, configure it to send `X-Terraform-Get: ./module.zip` with every file named `download`",
    )
}

/// Warns about versions that cannot be parsed. They are skipped, as in `terraform` and `tofu`
/// (facts/modules 3.4).
fn warn_unparsable_versions(addr: &ModuleAddr, versions: &AvailableModuleVersions) {
    for text in &versions.unparsable {
        let text = excerpt(text, 60).replace(char::is_control, "");
        notice!("skipped an invalid version of module `{addr}`: `{text}`");
    }
}

/// The path of `rest` below a module, relative to the service's URL.
fn module_path(addr: &ModuleAddr, rest: &str) -> String {
    format!("{}/{}/{}/{rest}", addr.namespace(), addr.name(), addr.target_system())
}

/// Reads the location from the header, or from the body of a 200 response. If both have one,
/// `terraform` uses the header and `tofu` the body (facts/modules 2.3).
fn parse_download_response(
    response: &Response,
    tool: Tool,
) -> Result<ModuleDownloadResponse, JsonError> {
    let header_location = response.header(LOCATION_HEADER).unwrap_or_default().to_owned();
    if tool == Tool::Tofu && response.status == 200 {
        let body = ModuleDownloadResponse::parse(&response.body)?;
        if !body.location.is_empty() {
            return Ok(body);
        }
    }

    // `terraform` itself fails without the header, but OpenTofu's registry sends only the body.
    if header_location.is_empty()
        && response.status == 200
        && let Ok(body) = ModuleDownloadResponse::parse(&response.body)
    {
        return Ok(body);
    }

    Ok(ModuleDownloadResponse { location: header_location, direct: None })
}

/// Resolves a location relative to the URL of the request, before redirects. `final_url`, the URL
/// after redirects, decides whether plain http is allowed.
fn resolve_location(
    request_url: &Url,
    final_url: &Url,
    location: &str,
    tool: Tool,
) -> Result<RemoteModule, RefusedLocation> {
    let is_relative = ["/", "./", "../"].iter().any(|start| location.starts_with(start));
    let text = if is_relative {
        request_url.join(location).map_err(|_| Invalid("it is not a URL"))?.to_string()
    } else {
        upgrade_reference(final_url, location)
    };

    let source =
        ModuleSource::parse(&text, tool).map_err(|_| Invalid("it is not a module source"))?;
    let ModuleSource::Remote(module) = source else {
        return Err(Invalid("it is not the address of a package"));
    };

    match module.redirect_refusal_reason(|to| is_safe_reference(final_url, to)) {
        Some(reason) => Err(reason),
        None => Ok(module),
    }
}

fn resolve_direct_url(
    request_url: &Url,
    final_url: &Url,
    location: &str,
) -> Result<Url, RefusedLocation> {
    let location = upgrade_reference(final_url, location);
    let url = request_url.join(&location).map_err(|_| Invalid("it is not a URL"))?;
    match (url.scheme(), url.fragment()) {
        ("http", None) if !is_safe_reference(final_url, &url) => Err(Unencrypted),
        ("http" | "https", None) => Ok(url),
        ("http" | "https", Some(_)) => Err(Invalid("it has a fragment")),
        _ => Err(Invalid("it is neither http nor https")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolve(location: &str) -> Result<String, RefusedLocation> {
        let request_url = Url::parse("https://example.com/m/x/y/z/1.0.0/download").unwrap();
        resolve_location(&request_url, &request_url, location, Tool::Terraform)
            .map(|module| module.to_string())
    }

    #[test]
    fn locations_are_relative_to_the_request_url() {
        for (location, expected) in [
            ("./a.zip", "https://example.com/m/x/y/z/1.0.0/a.zip"),
            ("../a.zip?archive=zip", "https://example.com/m/x/y/z/a.zip?archive=zip"),
            ("/etc/x.zip//sub", "https://example.com/etc/x.zip//sub"),
            ("github.com/a/b?ref=v1", "git::https://github.com/a/b.git?ref=v1"),
        ] {
            assert_eq!(resolve(location).as_deref(), Ok(expected), "{location}");
        }
    }

    #[test]
    fn server_cannot_go_back_to_http_after_a_redirect_to_https() {
        let request_url = Url::parse("http://h/a").unwrap();
        let final_url = Url::parse("https://h/a").unwrap();

        for (from, is_accepted) in [(&request_url, true), (&final_url, false)] {
            assert_eq!(
                resolve_location(&request_url, from, "http://o/a.zip", Tool::Tofu).is_ok(),
                is_accepted
            );
            assert_eq!(
                resolve_direct_url(&request_url, from, "http://o/a.zip").is_ok(),
                is_accepted
            );
        }
    }

    #[test]
    fn direct_location_must_be_a_web_url_without_a_fragment() {
        let url = Url::parse("https://example.com/m/download").unwrap();

        for (location, expected) in [
            ("?format=raw", Ok("https://example.com/m/download?format=raw")),
            ("/blobs/41#", Err(Invalid("it has a fragment"))),
            ("oci://example.com/ops/queue", Err(Invalid("it is neither http nor https"))),
        ] {
            let resolved = resolve_direct_url(&url, &url, location).map(String::from);
            assert_eq!(resolved, expected.map(str::to_owned), "{location}");
        }
    }

    #[test]
    fn plain_http_is_accepted_on_the_registrys_own_host() {
        for (location, is_accepted) in [
            ("http://example.com/a.zip", true),
            ("git::http://example.com:8080/a.git", true),
            ("git::git://example.com/a.git", false),
            ("http://example.com@other.example/a.zip", false),
            ("git::http://example.com\\@other.example/a.git", false),
        ] {
            assert_eq!(resolve(location).is_ok(), is_accepted, "{location}");
        }
    }

    #[test]
    fn refuses_locations_on_the_local_disk() {
        for location in [
            "file:///etc/x.zip",
            "file::/etc",
            "git::file:///srv/a.git",
            "git::/srv/a.git",
            "FILE:///x",
            "git::FILE:///x",
        ] {
            assert_eq!(
                resolve(location),
                Err(Invalid("it is a path on this machine")),
                "{location}"
            );
        }
    }

    #[test]
    fn rejects_locations_that_are_not_a_package_or_escape_it() {
        for location in
            ["x/y/z", "archive.zip", ".\\x", "https://h/a.zip//..", "https://h/a.zip//../x"]
        {
            assert!(resolve(location).is_err(), "{location}");
        }
    }
}
