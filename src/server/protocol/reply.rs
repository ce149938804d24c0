//! [`Reply`]: the successful responses of the registry and network mirror protocols.

use axum::http::HeaderValue;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use jiff::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use serde_json::json;

use provender_foundation::address::Platform;
use provender_foundation::hash::Sha256Digest;
use provender_mirror::MirrorPath;
use provender_mirror::index::FileUrls;
use provender_protocols::registry::ReleaseResponse;

use crate::access::{Identity, UrlSigner};
use crate::routing::routes::{DIGEST_PARAMETER, PLATFORM_PARAMETER, Service};
use crate::settings::BaseUrl;

/// The header with the source address of a module.
pub(crate) const MODULE_LOCATION: &str = "x-terraform-get";

const JSON: &str = "application/json";

/// A successful response. Its variant determines the headers.
pub(crate) enum Reply {
    /// JSON that is equal for all clients: a version list or a catalog.
    List(Bytes),
    /// JSON that depends on the client's token or on its address for the server.
    Metadata(Bytes),
    /// The release date of a version, if it is known.
    ReleaseDate(Option<Timestamp>),
    /// SHA256SUMS or its signature.
    Checksums(Bytes),
    /// The source address of a module's package.
    ModuleLocation(String),
    /// A download, which has its own status and headers.
    Package(Response),
}

impl IntoResponse for Reply {
    fn into_response(self) -> Response {
        match self {
            Self::List(body) => document(JSON, "no-cache", body),
            Self::Metadata(body) => document(JSON, "no-store", body),
            Self::ReleaseDate(published_at) => {
                document(JSON, "no-cache", to_json(&ReleaseResponse { published_at }))
            }
            Self::Checksums(body) => document("application/octet-stream", "no-cache", body),
            Self::ModuleLocation(location) => {
                let body = Self::Metadata(to_json(&json!({ "location": location })));

                // Terraform reads only the header (facts/modules 2.3). Pass bytes, because `http`
                // refuses a string with non-ASCII characters, which a subdirectory may have.
                ([(MODULE_LOCATION, location.into_bytes())], body).into_response()
            }
            Self::Package(response) => response,
        }
    }
}

pub(crate) fn to_json(document: &impl Serialize) -> Bytes {
    serde_json::to_vec(document).expect("texts make JSON").into()
}

fn document(content_type: &'static str, cache_control: &'static str, body: Bytes) -> Response {
    let headers = [
        (CONTENT_TYPE, HeaderValue::from_static(content_type)),
        (CACHE_CONTROL, HeaderValue::from_static(cache_control)),
    ];

    (headers, body).into_response()
}

const ESCAPED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_').remove(b'+').remove(b':');

/// Builds every URL in the responses of the registry and network mirror protocols, for one client.
/// Download URLs are signed if the client has sent a token.
///
/// The URLs are absolute, since Terragrunt's provider cache and Renovate misread relative ones.
#[derive(Clone)]
pub(crate) struct Urls<'a> {
    base: BaseUrl,
    signer: Option<UrlSigner<'a>>,
    /// Selects the checksums of a provider package, if they can change at its upstream.
    checksums_query: Option<String>,
}

impl<'a> Urls<'a> {
    pub(crate) fn new(base: BaseUrl, identity: Option<&'a Identity<'a>>) -> Self {
        let signer =
            identity.map(|identity| UrlSigner::new(identity, Timestamp::now().as_second()));
        Self { base, signer, checksums_query: None }
    }

    /// The address under which the client has reached the server.
    pub(crate) fn base(&self) -> &BaseUrl {
        &self.base
    }

    /// The server's base URL, as a cache key for responses. `None` if the URLs are signed for one
    /// client, so that the response must not be cached.
    pub(crate) fn reusable_base(&self) -> Option<BaseUrl> {
        self.signer.is_none().then(|| self.base.clone())
    }

    /// The base URL of a service for the registry `host`.
    pub(crate) fn service(&self, service: Service, host: &str) -> String {
        format!("{}{}", self.base, service.path(host))
    }

    /// The source address of a module in the directory `subdir` of an archive (facts/modules 1.6).
    pub(crate) fn module(&self, archive: &MirrorPath, subdir: Option<&str>) -> String {
        self.download(archive, subdir, None)
    }

    /// The source address of a zip file whose name does not end with `.zip`.
    pub(crate) fn zip(&self, archive: &MirrorPath) -> String {
        self.download(archive, None, Some("archive=zip"))
    }

    /// Builds URLs that select the checksums of `platform` by their `digest`.
    pub(crate) fn for_checksums(&self, platform: &Platform, digest: Sha256Digest) -> Self {
        let query = format!("{PLATFORM_PARAMETER}={platform}&{DIGEST_PARAMETER}={digest}");
        Self { checksums_query: Some(query), ..self.clone() }
    }

    fn download(&self, path: &MirrorPath, subdir: Option<&str>, query: Option<&str>) -> String {
        let mut url = format!("{}{}", self.base, utf8_percent_encode(path.as_str(), ESCAPED));

        // Clients remove the directory before their request, so it is neither escaped nor signed.
        if let Some(subdir) = subdir {
            url.push_str("//");
            url.push_str(subdir);
        }

        let signature = self.signer.as_ref().map(|signer| signer.query(path));
        for (index, parameters) in [query, signature.as_deref()].into_iter().flatten().enumerate() {
            url.push(if index == 0 { '?' } else { '&' });
            url.push_str(parameters);
        }

        url
    }
}

impl FileUrls for Urls<'_> {
    fn file(&self, path: &MirrorPath) -> String {
        self.download(path, None, None)
    }

    fn checksums(&self, path: &MirrorPath) -> String {
        self.download(path, None, self.checksums_query.as_deref())
    }
}
