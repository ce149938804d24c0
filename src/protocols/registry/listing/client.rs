//! Lists the providers or modules of a host, from its paged listing or from OpenTofu's index.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use provender_foundation::address::{Hostname, ModuleAddr, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Classification, Classify, Diagnostic, ErrorKind};
use provender_foundation::task::SingleFlightCache;

use crate::http::{Client, RetryPolicy};
use crate::registry::api_client::ApiClient;
use crate::registry::discovery::{DiscoveryClient, RegistryKind};
use crate::registry::listing::names::{ListedName, Listing, parse_names};
use crate::registry::listing::paged::PagedListing;
use crate::registry::listing::tofu_index::fetch_index;

/// The host, and optionally the namespace, whose providers or modules are to be listed.
#[derive(Clone, Copy)]
pub struct ListingRequest<'a> {
    pub host: &'a Hostname,
    /// A valid namespace, or `None` for all of them.
    pub namespace: Option<&'a str>,
    /// Called after each page with the number of names so far.
    pub on_progress: &'a (dyn Fn(usize) + Sync),
}

impl fmt::Debug for ListingRequest<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.host, self.namespace.unwrap_or("*"))
    }
}

/// Why a registry's providers or modules cannot be listed completely.
#[derive(Debug, Clone, thiserror::Error)]
pub enum ListingError {
    /// The host has no registry of this kind, and therefore no such packages.
    #[error(transparent)]
    NotOffered(Diagnostic),
    /// The host may have such packages, but it has no listing, or the listing failed.
    #[error(transparent)]
    Failed(#[from] Diagnostic),
}

impl Classify for ListingError {
    fn classify(&self) -> Classification {
        match self {
            Self::NotOffered(error) | Self::Failed(error) => error.classify(),
        }
    }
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
        let api = |kind| ApiClient {
            http: http.clone(),
            discovery: Arc::clone(discovery),
            retry,
            kind,
            alternative: None,
        };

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
