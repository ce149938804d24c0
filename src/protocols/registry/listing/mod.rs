//! Lists the providers or modules of a registry. The registry protocols have no request for this,
//! so a host may have neither of the two listings (facts/listings 1).
//!
//! [`ListingClient`] chooses the listing. `paged` reads the one below `providers.v1` and
//! `modules.v1`; the other is the index of OpenTofu's public registry. `names` parses the untrusted
//! names of both.
//!
//! Specification:
//! <https://developer.hashicorp.com/terraform/registry/api-docs>

mod names;
mod paged;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;
use url::Url;

use provender_foundation::address::{Hostname, ModuleAddr, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::json::{self, JsonError, null_as_default};
use provender_foundation::task::SingleFlightCache;

use crate::http::{Client, DocumentRequest, RetryPolicy};
use crate::registry::api_client::ApiClient;
use crate::registry::discovery::{DiscoveryClient, RegistryKind};
use crate::registry::listing::names::{ListedName, parse_names};
use crate::registry::listing::paged::PagedListing;

pub use names::Listing;
pub use paged::{ListingEntry, ListingPage, ListingRequest, PageMeta};

/// Why a registry's providers or modules cannot be listed completely.
#[derive(Debug, Clone, thiserror::Error)]
#[error(transparent)]
pub enum ListingError {
    /// The host has no registry of this kind, and therefore no such packages.
    NotOffered(Diagnostic),
    /// The host may have such packages, but it has no listing, or the listing failed.
    Failed(#[from] Diagnostic),
}

/// Lists the packages of origin registries.
#[derive(Debug)]
pub struct ListingClient {
    providers: ApiClient,
    modules: ApiClient,
    /// Caches OpenTofu's indexes, since each is large and covers all namespaces.
    indexes: SingleFlightCache<RegistryKind, Listing<ListedName>>,
}

impl ListingClient {
    /// Creates a client that finds registries with `discovery`.
    pub fn new(http: &Client, discovery: &Arc<DiscoveryClient>, retry: RetryPolicy) -> Self {
        let api = |kind| ApiClient::new(http.clone(), Arc::clone(discovery), retry, kind);

        Self {
            providers: api(RegistryKind::Providers),
            modules: api(RegistryKind::Modules),
            indexes: SingleFlightCache::default(),
        }
    }

    /// The providers of the requested host and namespace, which may be none. Warns about names
    /// that are not valid addresses.
    ///
    /// Fails if the host has no listing, or the listing cannot be read to its end.
    pub async fn providers(
        &self,
        request: ListingRequest<'_>,
    ) -> Result<Listing<ProviderAddr>, ListingError> {
        let names = self.names(&self.providers, request).await?;
        Ok(parse_names(&names, request.host, request.namespace, ListedName::to_provider))
    }

    /// The modules of the requested host and namespace.
    ///
    /// Fails like [`Self::providers`].
    pub async fn modules(
        &self,
        request: ListingRequest<'_>,
    ) -> Result<Listing<ModuleAddr>, ListingError> {
        let names = self.names(&self.modules, request).await?;
        Ok(parse_names(&names, request.host, request.namespace, ListedName::to_module))
    }

    /// The requested names, and possibly those of other namespaces.
    async fn names(
        &self,
        api: &ApiClient,
        request: ListingRequest<'_>,
    ) -> Result<Arc<Listing<ListedName>>, ListingError> {
        let host = request.host;
        require_service(api, host).await?;

        // A `host` block may replace OpenTofu's registry with a server that has its own listing.
        let has_index = host.for_comparison() == Tool::Tofu.default_host();
        if (!has_index || api.discovery.has_override(host))
            && let Some(available) = read_pages(api, request).await?
        {
            return Ok(Arc::new(Listing { available, blocked: BTreeSet::new() }));
        }

        if has_index {
            return Ok(self.indexes.get_or_try_init(api.kind, || fetch_index(api)).await?);
        }
        Err(no_listing_error(api, host).into())
    }
}

async fn require_service(api: &ApiClient, host: &Hostname) -> Result<(), ListingError> {
    let services = api.discovery.services(host).await?;
    let Err(error) = services.url(api.kind.service()) else { return Ok(()) };

    // A service with an invalid URL, or in another version, may still have packages.
    if services.service_versions(api.kind.plural()).is_empty() {
        return Err(ListingError::NotOffered(error));
    }
    Err(error.into())
}

/// The names in the paged listing; `None` if the host has no such listing.
async fn read_pages(
    api: &ApiClient,
    request: ListingRequest<'_>,
) -> Result<Option<BTreeSet<ListedName>>, Diagnostic> {
    let listing = PagedListing { api, request };
    if let Some(first) = listing.first_page().await? {
        return listing.read_from(first).await.map(Some);
    }
    if request.namespace.is_none() {
        return Ok(None);
    }

    // A registry may report an empty namespace as not found (facts/listings 1.5). Request the
    // listing of all namespaces to see whether the host has a listing at all.
    let whole = PagedListing { api, request: ListingRequest { namespace: None, ..request } };
    let Some(first) = whole.first_page().await? else { return Ok(None) };

    // Terraform's registry supports listing by namespace, so the namespace is empty. Do not read
    // the hundreds of pages of its whole listing.
    let host = request.host;
    if host.for_comparison() == Tool::Terraform.default_host() && !api.discovery.has_override(host)
    {
        return Ok(Some(BTreeSet::new()));
    }

    // Another registry may have no listing by namespace. The caller filters that of the whole host.
    whole.read_from(first).await.map(Some)
}

fn no_listing_error(api: &ApiClient, host: &Hostname) -> Diagnostic {
    let packages = api.kind.plural();
    let through =
        if api.discovery.has_override(host) { " at the URL in its `host` block" } else { "" };

    ErrorKind::NotFound
        .error(format!("`{host}` has no listing of its {packages}{through}"))
        .hint(format!(
            "name the {packages} instead; the guide to mirroring a whole registry shows how to get their names from GitLab and HCP Terraform"
        ))
}

/// The size limit for an index. The real documents have tens of megabytes, because they list every
/// version.
const MAX_INDEX_SIZE: u64 = 256 << 20;

/// The extra time for downloading an index, which is too large for the timeout of API calls. A
/// stalled download still ends early.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(1000);

/// The index of OpenTofu's public registry: one document with all its providers, and one with all
/// its modules (facts/listings 1.4).
#[derive(Deserialize)]
struct Index {
    providers: Option<Vec<IndexEntry>>,
    modules: Option<Vec<IndexEntry>>,
}

#[derive(Deserialize)]
struct IndexEntry {
    addr: ListedName,
    #[serde(default, deserialize_with = "null_as_default")]
    is_blocked: bool,
}

/// Downloads OpenTofu's index without a token. The index is on another host, which must not learn
/// the registry's token (promise 5).
async fn fetch_index(api: &ApiClient) -> Result<Listing<ListedName>, Diagnostic> {
    let packages = api.kind.plural();
    let url = format!("https://api.opentofu.org/registry/docs/{packages}/index.json");
    let url = Url::parse(&url).expect("the URL has only constant parts");

    let description = format!("OpenTofu's index of {packages}");
    let request = DocumentRequest {
        extra_timeout: DOWNLOAD_TIMEOUT,
        ..DocumentRequest::new(url.clone(), MAX_INDEX_SIZE)
    };
    let document = api.fetch_document(request, &description).await?;

    parse_index(&document, api.kind).map_err(|cause| {
        ErrorKind::Remote
            .error(format!("{description} (`{url}`) is malformed"))
            .caused_by(&cause)
            .hint("try again later, or name each package instead of a pattern")
    })
}

fn parse_index(document: &[u8], kind: RegistryKind) -> Result<Listing<ListedName>, JsonError> {
    let index: Index = json::from_slice(document)?;
    let field = kind.plural();
    let entries = match kind {
        RegistryKind::Providers => index.providers,
        RegistryKind::Modules => index.modules,
    };
    let entries = entries.ok_or_else(|| JsonError::invalid(field, &"the list is missing"))?;

    let mut listing = Listing { available: BTreeSet::new(), blocked: BTreeSet::new() };
    for entry in entries {
        let names = if entry.is_blocked { &mut listing.blocked } else { &mut listing.available };
        names.insert(entry.addr);
    }
    Ok(listing)
}
