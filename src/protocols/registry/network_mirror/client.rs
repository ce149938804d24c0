//! The network mirror protocol (facts/providers 8).
//!
//! Hostile input: the responses of a mirror that the user configured, possibly changed by someone
//! on the network path.
//! - Documents are capped and must have a JSON content type. Their types are checked; a null archive
//!   is an error.
//! - The token of the mirror's host is sent only with the two JSON calls. It is dropped when a
//!   redirect changes scheme, host or port (`http`).
//! - An archive's URL may point to any host (facts/providers 8.6), but not to a file. Plain http,
//!   where others can replace the archive, is accepted only on the mirror's own host, or if the
//!   mirror lists a hash; the caller verifies the archive with it.
//! - Names are normalised before they become parts of URLs, so that no name can escape the mirror's
//!   base URL.

use std::collections::BTreeMap;
use std::sync::Arc;

use url::Url;

use provender_foundation::address::{Hostname, PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt};
use provender_foundation::hash::PackageHash;
use provender_foundation::json::JsonError;
use provender_foundation::secret::{RedactedUrl, excerpt, register_path_tokens};
use provender_foundation::task::SingleFlightCache;
use provender_foundation::version::Version;

use crate::credentials::Credentials;
use crate::http::{
    Client, DocumentRequest, RequestedResource, Response, RetryPolicy, host_and_port,
    is_safe_reference, upgrade_reference,
};
use crate::registry::discovery::check_json_type;
use crate::registry::network_mirror::{ArchiveEntry, MirrorIndex, VersionDocument};
use crate::registry::providers::ProviderRegistryError;

/// The size limit for `index.json`. 10,000 versions take about 200 KiB.
const MAX_INDEX_SIZE: u64 = 8 << 20;
/// The size limit for `VERSION.json`. A version has a few dozen archives with a few hashes each.
const MAX_VERSION_DOCUMENT_SIZE: u64 = 4 << 20;
/// The redirect limit for a network mirror's documents (facts/providers 8.4).
const MAX_REDIRECTS: usize = 5;

/// The URL and hashes of one package in a network mirror.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MirroredPackage {
    pub id: PackageId,
    /// The URL of the archive.
    pub url: Url,
    /// The hashes listed for this platform. If empty, the mirror claims nothing about the archive.
    pub hashes: Vec<PackageHash>,
    /// All platforms of this version, each with its listed hashes.
    pub platforms: BTreeMap<Platform, Vec<PackageHash>>,
}

/// A client for one network mirror.
#[derive(Debug)]
pub struct NetworkMirrorClient {
    http: Client,
    base: Url,
    credentials: Arc<Credentials>,
    retry: RetryPolicy,
    indexes: SingleFlightCache<ProviderAddr, MirrorIndex>,
    versions: SingleFlightCache<(ProviderAddr, String), (VersionDocument, Url)>,
}

impl NetworkMirrorClient {
    /// Creates a client for the mirror at `base`, an https URL.
    pub fn new(http: Client, base: Url, credentials: Arc<Credentials>, retry: RetryPolicy) -> Self {
        register_path_tokens(&base);
        Self {
            http,
            base,
            credentials,
            retry,
            indexes: SingleFlightCache::default(),
            versions: SingleFlightCache::default(),
        }
    }

    /// The versions of `addr` on the mirror. Requested once per process.
    ///
    /// Fails with [`ProviderRegistryError::NotFound`] if the mirror lacks the provider. Also fails
    /// if the request fails, or the index is malformed.
    pub async fn index(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<MirrorIndex>, ProviderRegistryError> {
        let fetch = || self.fetch_index(addr);
        self.indexes.get_or_try_init(addr.clone(), fetch).await
    }

    /// Looks up package `id` in its version document, which is requested once per process.
    ///
    /// Fails if the mirror lacks the version or the platform, the request fails, the document is
    /// malformed, or the archive's URL is invalid or unsafe.
    pub async fn package(&self, id: &PackageId) -> Result<MirroredPackage, ProviderRegistryError> {
        let version = self.version_document(&id.addr, &id.version).await?;
        let (document, final_url) = &*version;

        let entry = document.archives.get(&id.platform);
        let entry = entry.ok_or_else(|| self.no_platform(id, document))?;
        let platforms = document
            .archives
            .iter()
            .map(|(platform, entry)| (platform.clone(), entry.hashes.clone()));
        Ok(MirroredPackage {
            id: id.clone(),
            url: archive_url(id, final_url, entry)?,
            hashes: entry.hashes.clone(),
            platforms: platforms.collect(),
        })
    }

    /// The platforms that the mirror has of a version.
    ///
    /// Fails if the mirror lacks the version, the request fails, or the document is malformed.
    pub async fn platforms(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Vec<Platform>, ProviderRegistryError> {
        let (document, _) = &*self.version_document(addr, version).await?;
        Ok(document.archives.keys().cloned().collect())
    }

    async fn version_document(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Arc<(VersionDocument, Url)>, ProviderRegistryError> {
        let fetch = || self.fetch_version_document(addr, version);
        self.versions.get_or_try_init((addr.clone(), version.to_string()), fetch).await
    }

    /// Requests a new URL for the archive of package `id`. The caller verifies the archive with the
    /// `hashes` of the first response, so only these can make a plain http URL acceptable.
    ///
    /// Fails like [`Self::package`].
    pub async fn renew_archive_url(
        &self,
        id: &PackageId,
        hashes: &[PackageHash],
    ) -> Result<Url, Diagnostic> {
        let (document, final_url) = self.fetch_version_document(&id.addr, &id.version).await?;
        let entry = document.archives.get(&id.platform);
        let entry = entry.ok_or_else(|| self.no_platform(id, &document))?;

        archive_url(id, &final_url, &ArchiveEntry::new(&entry.url, hashes.iter().cloned()))
    }

    fn no_platform(&self, id: &PackageId, document: &VersionDocument) -> ProviderRegistryError {
        let PackageId { addr, version, platform } = id;
        let mirror = RedactedUrl::new(&self.base);
        let names: Vec<String> = document.archives.keys().map(ToString::to_string).collect();

        let message = format!(
            "the network mirror `{mirror}` does not have `{addr}` {version} for `{platform}`"
        );
        let hint = format!("available platforms: {}", names.join(", "));
        ProviderRegistryError::NoPlatform(ErrorKind::NotFound.error(message).hint(hint))
    }

    async fn fetch_index(&self, addr: &ProviderAddr) -> Result<MirrorIndex, ProviderRegistryError> {
        let description = format!("the versions of `{addr}`");
        let response = self.get(addr, "index.json", &description, MAX_INDEX_SIZE).await?;
        if response.status == 404 {
            let error = not_found(&format!("`{addr}`"), &response.final_url);
            return Err(ProviderRegistryError::NotFound(error));
        }

        Ok(self.parse_document(&response, &description, MirrorIndex::parse)?)
    }

    /// Fetches `VERSION.json`, and returns it with its final URL. A 404 violates the protocol only
    /// if the index lists the version (facts/providers 8.3). `terraform` and `tofu` always treat it
    /// as a failure, so they cannot continue with the next installation method.
    async fn fetch_version_document(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<(VersionDocument, Url), ProviderRegistryError> {
        let description = format!("the archives of `{addr}` {version}");
        let name = format!("{version}.json");
        let response = self.get(addr, &name, &description, MAX_VERSION_DOCUMENT_SIZE).await?;
        if response.status == 404 {
            return Err(self.not_found_error(addr, version, &response.final_url).await);
        }

        let document = self.parse_document(&response, &description, VersionDocument::parse)?;
        Ok((document, response.final_url))
    }

    /// Checks the status and the content type of `response`, and reads its body with `parse`.
    fn parse_document<T>(
        &self,
        response: &Response,
        description: &str,
        parse: fn(&[u8]) -> Result<T, JsonError>,
    ) -> Result<T, Diagnostic> {
        require_mirror_success(response, description, &self.credentials)?;

        let url = RedactedUrl::new(&response.final_url);
        check_json_type(response).map_err(|problem| {
            let message = format!("the network mirror's response from `{url}` {problem}");
            let hint = "the mirror's web server must send `Content-Type: application/json` for its `.json` files";
            ErrorKind::Remote.error(message).hint(hint)
        })?;

        parse(&response.body).map_err(|cause| {
            let message =
                format!("the network mirror's response for {description} (`{url}`) is malformed");
            protocol_violation(message).caused_by(&cause)
        })
    }

    async fn not_found_error(
        &self,
        addr: &ProviderAddr,
        version: &Version,
        url: &Url,
    ) -> ProviderRegistryError {
        let release = format!("`{addr}` {version}");
        match self.index(addr).await {
            Ok(index) if index.versions.contains(version) => {
                let url = RedactedUrl::new(url);
                let message = format!(
                    "the network mirror lists {release} but responds with status 404 for it (`{url}`)"
                );
                protocol_violation(message).into()
            }
            Ok(_) => ProviderRegistryError::NoVersionDocument(not_found(&release, url)),
            Err(error) => error,
        }
    }

    /// Makes one JSON call with the token of the mirror's host.
    async fn get(
        &self,
        addr: &ProviderAddr,
        name: &str,
        description: &str,
        max_size: u64,
    ) -> Result<Response, Diagnostic> {
        let url = self.document_url(addr, name)?;
        let credentials = match mirror_host(&self.base) {
            Some(host) => self.credentials.for_host(&host).await,
            None => None,
        };

        let request = DocumentRequest {
            accept: Some("application/json"),
            bearer: credentials.as_ref().map(|credentials| &credentials.token),
            max_redirects: MAX_REDIRECTS,
            retry: self.retry,
            ..DocumentRequest::new(url, max_size)
        };

        // The user has configured this mirror, so packages on the same server get the access of a
        // server that the user named.
        self.http.access_rules().add_user_origin(&self.base);
        let result = self.http.get(&request).await;
        result.with_context(|| format!("cannot get {description} from the network mirror"))
    }

    /// The URL of the document `name` of a provider. It is resolved as a relative reference: a base
    /// without a final slash loses its last segment, and a query string is dropped
    /// (facts/providers 8.1). A host with a port would be read as a scheme (facts/providers 8.2).
    fn document_url(&self, addr: &ProviderAddr, name: &str) -> Result<Url, Diagnostic> {
        let host = addr.hostname();
        let path = format!("{}/{}/{}/{name}", host.for_comparison(), addr.namespace(), addr.ty());

        if host.port().is_none()
            && let Ok(url) = self.base.join(&path)
        {
            return Ok(url);
        }

        let message =
            format!("`{addr}` has a port in its hostname, which network mirrors do not support");
        Err(ErrorKind::NotFound.error(message).hint(format!(
            "use a `filesystem_mirror`, or the `host` blocks from `provender mirror settings URL --mirror LOCATION`; to ask the registry itself, add `exclude = [\"{host}/*/*\"]` to `network_mirror`, and a `direct` block"
        )))
    }
}

/// The hostname under which the mirror's token is stored.
pub fn mirror_host(base: &Url) -> Option<Hostname> {
    // Hostnames are written in Unicode, but URLs contain the encoded form.
    Hostname::lenient_display(&host_and_port(base)?).parse().ok()
}

/// Checks a mirror's response for the document that `description` names in errors.
///
/// Fails if the status is not 200, or the body is a web page.
pub fn require_mirror_success(
    response: &Response,
    description: &str,
    credentials: &Credentials,
) -> Result<(), Diagnostic> {
    let url = RedactedUrl::new(&response.final_url);
    let error = match (response.status, response.details.had_credentials()) {
        (200, _) => return Ok(response.reject_web_page()?),
        (status @ (401 | 403), true) => ErrorKind::Authentication
            .error(format!("the network mirror rejected the credentials ({status} from `{url}`)")),
        (status @ (401 | 403), false) => ErrorKind::Authentication
            .error(format!("the network mirror refused a request without credentials ({status} from `{url}`)")),
        (status, _) => ErrorKind::Remote.error(format!(
            "the network mirror responded with status {status} for {description} (`{url}`), expected 200"
        )),
    };

    let error = error.with_request_failure(response.details.request_failure());
    let token = mirror_host(&response.final_url).map(|host| credentials.refusal_hint(&host));
    Err(error.with_hints(
        response.details.hints(token.map_or(RequestedResource::Document, RequestedResource::Api)),
    ))
}

fn not_found(description: &str, url: &Url) -> Diagnostic {
    let url = RedactedUrl::new(url);
    ErrorKind::NotFound
        .error(format!("the network mirror does not have {description} (404 from `{url}`)"))
        .hint("check that the mirror's URL ends with `/` and that the mirror has this package")
}

fn protocol_violation(message: String) -> Diagnostic {
    let error = ErrorKind::Remote.error(message).with_permanence(true);
    error.hint("this is a bug in the mirror; report it to its operator")
}

fn archive_url(id: &PackageId, base: &Url, entry: &ArchiveEntry) -> Result<Url, Diagnostic> {
    let url = base.join(&upgrade_reference(base, &entry.url)).ok();
    // An empty URL would refer to the document itself.
    let url = url.filter(|url| matches!(url.scheme(), "http" | "https") && !entry.url.is_empty());
    let url = url.ok_or_else(|| {
        let got = excerpt(&entry.url, 200);
        protocol_violation(format!(
            "the network mirror returned `{got}` as `url` of {id}, expected an http or https URL"
        ))
    })?;

    if url.scheme() == "http" && entry.hashes.is_empty() && !is_safe_reference(base, &url) {
        let url = RedactedUrl::new(&url);
        let message = format!(
            "the network mirror returned the http URL `{url}` for {id} without a hash to verify the package"
        );
        return Err(ErrorKind::Verification.error(message).hint(
            "serve the archive over https, or list its hash in the mirror's version document",
        ));
    }

    Ok(url)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mirror_host_includes_the_port() {
        for (base, expected) in [
            ("https://m.example/x/", "m.example"),
            ("https://m.example:443/", "m.example"),
            ("https://m.example:8443/", "m.example:8443"),
            ("https://bücher.example/", "bücher.example"),
        ] {
            let base: Url = base.parse().unwrap();
            let host = mirror_host(&base).unwrap();
            assert_eq!(host, expected.parse().unwrap(), "{base}");
        }
    }

    #[test]
    fn archive_urls_may_be_relative_or_absolute() {
        let id = PackageId {
            addr: "example.com/acme/net".parse().unwrap(),
            version: "1.0.0".parse().unwrap(),
            platform: "linux_amd64".parse().unwrap(),
        };
        let base = "https://m.example/a/b.json".parse().unwrap();
        let url = |value: &str| {
            let entry = ArchiveEntry::new(value, ["zh:x".parse().unwrap()]);
            archive_url(&id, &base, &entry).map(|url| url.to_string())
        };

        assert_eq!(url("c.zip").unwrap(), "https://m.example/a/c.zip");
        assert_eq!(url("../c.zip?x=1").unwrap(), "https://m.example/c.zip?x=1");
        assert_eq!(url("http://o.example/c").unwrap(), "http://o.example/c");
        for invalid in ["", "ftp://o.example/c", "file:///etc/passwd", "https://"] {
            assert!(url(invalid).is_err(), "{invalid}");
        }

        let unhashed = |value| archive_url(&id, &base, &ArchiveEntry::new(value, []));
        assert!(unhashed("c.zip").is_ok() && unhashed("http://m.example/c").is_ok());
        let error = unhashed("http://o.example/c").unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Verification, "{error}");
    }
}
