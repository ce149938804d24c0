//! Service discovery, for clients that take this server for a registry: Terragrunt with
//! `TG_TF_DEFAULT_REGISTRY_HOST`, Renovate, and the tools if an address has the server's name.
//!
//! Their requests do not say which registry they mean. A namespace that the mirror has under the
//! server's own name comes only from there, so that a public package cannot impersonate a private
//! one (promise 9). Any other namespace comes from a public registry. A server that accepts or has
//! published releases uses the public registries only with `--public-fallback`.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::http::StatusCode;
use axum::http::request::Parts;
use futures_util::future::join_all;
use serde_json::json;
use tokio::sync::Mutex;

use provender_foundation::address::{Hostname, Tool};
use provender_mirror::CatalogId;

use crate::catalogs::CachedCatalog;
use crate::error::RequestError;
use crate::protocol::reply::{Reply, Urls, to_json};
use crate::protocol::{modules, providers};
use crate::routing::request::requested_origin;
use crate::routing::routes::{DEFAULT_HOST, Route, Service, UnqualifiedRoute, parse_host};
use crate::sign_in::login_service;
use crate::state::ServerState;

const NAMESPACES_TTL: Duration = Duration::from_secs(10);
pub(super) const MAX_CONCURRENT_READS: usize = 16;

/// The discovery document of the server, or of one `registry` in it. It needs no token, so it does
/// not depend on what the mirror has.
pub(crate) fn services(state: &ServerState, registry: Option<&Hostname>, urls: &Urls<'_>) -> Reply {
    let host = registry.map_or(DEFAULT_HOST, Hostname::for_comparison);

    let mut document = json!({
        "modules.v1": urls.service(Service::Modules, host),
        "providers.v1": urls.service(Service::Providers, host),
    });
    if registry.is_none() && state.access.current().sign_in.is_some() {
        document["login.v1"] = login_service(urls.base());
    }

    Reply::Metadata(to_json(&document))
}

/// Responds to a request that names no registry, from the server's own or a public registry.
pub(crate) async fn get(
    state: &Arc<ServerState>,
    route: &UnqualifiedRoute,
    urls: &Urls<'_>,
    request: &Parts,
) -> Result<Reply, RequestError> {
    for host in hosts_by_precedence(state, route, request).await? {
        if is_own(state, &host, route).await? {
            return get_from(state, route.on_host(host.for_comparison()), urls, request).await;
        }
    }

    if !may_fall_back(state, &route.namespace).await? {
        let reason =
            "not among this server's own releases; public packages need `--public-fallback`";
        return Err(RequestError::new(StatusCode::NOT_FOUND, reason));
    }

    // The registries have different builds of some providers, and bots assume Terraform's.
    // Terragrunt, which asks for modules, prefers `tofu`.
    let [first, second] = match route.service {
        Service::Providers => [Tool::Terraform, Tool::Tofu],
        Service::Modules => [Tool::Tofu, Tool::Terraform],
    };

    if !only_repeats_denials(state, route, [first, second]).await? {
        match get_from(state, route.on_host(first.default_host()), urls, request).await {
            Err(error) if error.is_unknown_path() => {}
            reply => return reply,
        }
    }

    get_from(state, route.on_host(second.default_host()), urls, request).await
}

/// Whether the first registry has nothing for `route` but denials that the second has, too. A `deny`
/// block without a host is recorded for both, which must not hide the second one's other versions.
async fn only_repeats_denials(
    state: &ServerState,
    route: &UnqualifiedRoute,
    tools: [Tool; 2],
) -> Result<bool, RequestError> {
    let [Some(first), Some(second)] = tools.map(|tool| catalog_id(route, tool.default_host()))
    else {
        return Ok(false);
    };
    if first.registry().is_some_and(|host| state.pulls_from(host)) {
        return Ok(false);
    }

    let first = state.catalog_or_empty(&first).await?;
    if first.is_empty() || !first.has_only_denials() {
        return Ok(false);
    }

    let second = state.catalog_or_empty(&second).await?;
    Ok(first.entries().all(|entry| second.is_denied(&entry.id())))
}

fn catalog_id(route: &UnqualifiedRoute, host: &str) -> Option<CatalogId> {
    match route.on_host(host) {
        Some(Route::Provider(addr, _)) => Some(CatalogId::Provider(addr)),
        Some(Route::Module(addr, _)) => Some(CatalogId::Module(addr)),
        _ => None,
    }
}

async fn get_from(
    state: &Arc<ServerState>,
    route: Option<Route>,
    urls: &Urls<'_>,
    request: &Parts,
) -> Result<Reply, RequestError> {
    match &route {
        Some(Route::Provider(addr, route)) => {
            providers::get(state, addr, route, urls, request).await
        }
        Some(Route::Module(addr, route)) => modules::get(state, addr, route, urls, request).await,
        _ => Err(RequestError::not_found()),
    }
}

/// The server's own names: the host of the request, and the host of the public URL.
pub(super) fn own_hosts(state: &ServerState, request: &Parts) -> Vec<Hostname> {
    let requested = requested_origin(request).ok();
    let urls = requested.iter().chain(&state.public_url);

    let mut hosts: Vec<_> = urls.filter_map(|url| parse_host(url.as_url().authority())).collect();
    hosts.dedup();
    hosts
}

/// The server's own names, in the order in which `route` is looked up under them.
///
/// A proxy may send its inner address as `Host`. A catalog under that name must not hide the public
/// name's packages and pinned keys (promise 3). Mere denials under the public name hide nothing.
async fn hosts_by_precedence(
    state: &ServerState,
    route: &UnqualifiedRoute,
    request: &Parts,
) -> Result<Vec<Hostname>, RequestError> {
    let mut hosts = own_hosts(state, request);

    if let [_, public] = hosts.as_slice()
        && let Some(id) = catalog_id(route, public.for_comparison())
        && find_catalog(state, &id).await?.catalog.has_history()
    {
        hosts.reverse();
    }

    Ok(hosts)
}

/// Whether `route` must be resolved under the server's own name `host`, without falling back to a
/// public registry.
async fn is_own(
    state: &ServerState,
    host: &Hostname,
    route: &UnqualifiedRoute,
) -> Result<bool, RequestError> {
    if state.pulls_from(host) {
        return Ok(true);
    }

    // The list of namespaces may be some seconds old, so look for the package itself first.
    let Some(id) = catalog_id(route, host.for_comparison()) else { return Ok(false) };
    if !state.catalog_or_empty(&id).await?.is_empty() {
        return Ok(true);
    }

    let name = (host.clone(), route.namespace.to_lowercase());
    Ok(state.namespaces.current(state).await?.names.contains(&name))
}

/// Whether a public registry may respond for `namespace`, under whichever name the server was
/// reached.
async fn may_fall_back(state: &ServerState, namespace: &str) -> Result<bool, RequestError> {
    if !state.publishing.has_public_fallback {
        return Ok(!is_publishing(state).await?);
    }

    let list = state.namespaces.current(state).await?;
    let name = namespace.to_lowercase();
    let is_published = list.published.contains(&name) || list.unreadable.contains(&name);

    Ok(!is_published && !state.access.current().grants(namespace))
}

/// Whether the server accepts uploads, or stores releases from `provender publish`. An unreadable
/// catalog counts, because it may contain such releases.
pub(crate) async fn is_publishing(state: &ServerState) -> Result<bool, RequestError> {
    if state.access.current().accepts_uploads() {
        return Ok(true);
    }

    let list = state.namespaces.current(state).await?;
    Ok(!list.published.is_empty() || !list.unreadable.is_empty())
}

/// The catalog `id`, or else the catalog of a module from `provender publish` whose address differs
/// only in case. Empty if the mirror has neither.
pub(crate) async fn find_catalog(
    state: &ServerState,
    id: &CatalogId,
) -> Result<Arc<CachedCatalog>, RequestError> {
    // Do not return an error yet: on a case-insensitive file system, this lookup fails if only the
    // case differs.
    let exact = state.catalogs.get_or_empty(id, Instant::now()).await;
    let exists = exact.as_ref().is_ok_and(|stored| !stored.catalog.is_empty());
    if exists || !matches!(id, CatalogId::Module(_)) || !id.may_have_own_releases() {
        return exact;
    }

    let list = Box::pin(state.namespaces.current(state)).await?;
    let Some(other) = list.modules.get(&id.folded_name()) else { return exact };
    let stored = state.catalogs.get_or_empty(other, Instant::now()).await?;

    if stored.catalog.has_own_releases() { Ok(stored) } else { exact }
}

/// A cache of the namespaces in the mirror, because listing a bucket is too slow for each request.
#[derive(Debug, Default)]
pub(crate) struct Namespaces(Mutex<Option<Arc<NamespaceList>>>);

/// One listing of the namespaces. Names are in lower case, since registries ignore case.
#[derive(Debug, Clone)]
struct NamespaceList {
    names: HashSet<(Hostname, String)>,
    /// The modules that may have releases from `provender publish`, by [`CatalogId::folded_name`].
    modules: HashMap<String, CatalogId>,
    /// The namespaces with releases from `provender publish`. A namespace is never removed from
    /// this set.
    published: HashSet<String>,
    /// The namespaces with an unreadable catalog, which may contain published releases.
    unreadable: HashSet<String>,
    expires: Instant,
}

impl Namespaces {
    /// Makes the next request list the mirror again.
    pub(crate) async fn expire(&self) {
        if let Some(list) = &mut *self.0.lock().await {
            Arc::make_mut(list).expires = Instant::now();
        }
    }

    async fn current(&self, state: &ServerState) -> Result<Arc<NamespaceList>, RequestError> {
        let mut cached = self.0.lock().await;
        if let Some(list) = cached.as_ref().filter(|list| Instant::now() < list.expires) {
            return Ok(Arc::clone(list));
        }

        let mut ids = state.mirror.backend().catalog_ids().await?;
        let names = ids.iter().filter_map(catalog_namespace).collect();

        let mut published = cached.as_ref().map(|list| list.published.clone()).unwrap_or_default();
        let mut unreadable = HashSet::new();

        ids.retain(CatalogId::may_have_own_releases);
        let modules = ids.iter().filter(|id| matches!(id, CatalogId::Module(_)));
        let modules = modules.map(|id| (id.folded_name(), id.clone())).collect();

        for batch in ids.chunks(MAX_CONCURRENT_READS) {
            // A namespace that is known to have published releases needs no reading.
            let mut unknown: Vec<_> =
                batch.iter().filter_map(|id| Some((id, catalog_namespace(id)?.1))).collect();
            unknown.retain(|(_, namespace)| !published.contains(namespace));

            let reads: Vec<_> = unknown.iter().map(|(id, _)| state.catalog_or_empty(id)).collect();
            let catalogs = join_all(reads).await;
            for ((_, namespace), catalog) in unknown.into_iter().zip(catalogs) {
                match catalog {
                    Ok(catalog) if !catalog.has_own_releases() => continue,
                    Ok(_) => published.insert(namespace),
                    Err(_) => unreadable.insert(namespace),
                };
            }
        }

        let expires = Instant::now() + NAMESPACES_TTL;
        let list = NamespaceList { names, modules, published, unreadable, expires };
        Ok(Arc::clone(cached.insert(Arc::new(list))))
    }
}

/// The host of a provider or module, and its namespace in lower case.
pub(super) fn catalog_namespace(id: &CatalogId) -> Option<(Hostname, String)> {
    let (host, namespace) = match id {
        CatalogId::Provider(addr) => (addr.hostname(), addr.namespace()),
        CatalogId::Module(addr) => (addr.hostname(), addr.namespace()),
        CatalogId::Repository(_) | CatalogId::Archive(_) => return None,
    };

    Some((host.clone(), namespace.to_lowercase()))
}
