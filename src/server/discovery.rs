//! Service discovery, for clients that take this server for a registry: Terragrunt with
//! `TG_TF_DEFAULT_REGISTRY_HOST`, Renovate, and the tools if an address has the server's name.
//!
//! Their requests do not say which registry they mean. A namespace that the mirror has under the
//! server's own name comes only from there (promise 9), and any other from a public registry.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::http::request::Parts;
use serde_json::json;
use tokio::sync::Mutex;

use crate::address::{Hostname, Tool};
use crate::mirror::{CatalogId, Mirror};
use crate::server::refusal::Refusal;
use crate::server::reply::{Reply, to_json};
use crate::server::request::requested_origin;
use crate::server::routes::{DEFAULT_HOST, Route, Service, UnqualifiedRoute, parse_host};
use crate::server::state::ServerState;
use crate::server::urls::Urls;
use crate::server::{modules, providers};

const NAMESPACES_TTL: Duration = Duration::from_secs(10);

/// The discovery document of the server, or of one `registry` in it. It needs no token, so it does
/// not depend on what the mirror has.
pub(super) fn services(registry: Option<&Hostname>, urls: &Urls<'_>) -> Reply {
    let host = registry.map_or(DEFAULT_HOST, Hostname::for_comparison);

    Reply::Metadata(to_json(&json!({
        "modules.v1": urls.service(Service::Modules, host),
        "providers.v1": urls.service(Service::Providers, host),
    })))
}

/// Responds as the registry that the request means.
pub(super) async fn get(
    state: &Arc<ServerState>,
    route: &UnqualifiedRoute,
    urls: &Urls<'_>,
    request: &Parts,
) -> Result<Reply, Refusal> {
    for host in own_hosts(state, request) {
        if is_own(state, &host, route).await? {
            return get_from(state, route.on_host(host.for_comparison()), urls, request).await;
        }
    }

    // The registries have different builds of some providers, and bots assume Terraform's.
    // Terragrunt, which asks for modules, prefers `tofu`.
    let [first, second] = match route.service {
        Service::Providers => [Tool::Terraform, Tool::Tofu],
        Service::Modules => [Tool::Tofu, Tool::Terraform],
    };

    match get_from(state, route.on_host(first.default_host()), urls, request).await {
        Err(refusal) if refusal.is_unknown_path() => {}
        reply => return reply,
    }
    get_from(state, route.on_host(second.default_host()), urls, request).await
}

async fn get_from(
    state: &Arc<ServerState>,
    route: Option<Route>,
    urls: &Urls<'_>,
    request: &Parts,
) -> Result<Reply, Refusal> {
    match &route {
        Some(Route::Provider(addr, route)) => {
            providers::get(state, addr, route, urls, request).await
        }
        Some(Route::Module(addr, route)) => modules::get(state, addr, route, urls, request).await,
        _ => Err(Refusal::not_found()),
    }
}

/// The host that the request names, and that of the public URL.
fn own_hosts(state: &ServerState, request: &Parts) -> Vec<Hostname> {
    let requested = requested_origin(request).ok();
    let urls = requested.iter().chain(&state.public_url);

    let mut hosts: Vec<_> = urls.filter_map(|url| parse_host(url.as_url().authority())).collect();
    hosts.dedup();
    hosts
}

/// Whether only the registry `host` may respond to `route`.
async fn is_own(
    state: &ServerState,
    host: &Hostname,
    route: &UnqualifiedRoute,
) -> Result<bool, Refusal> {
    if state.pull_through.as_ref().is_some_and(|pull| pull.upstreams.has_registry(host)) {
        return Ok(true);
    }

    // The list of namespaces may be some seconds old, so look for the package itself first.
    let id = match route.on_host(host.for_comparison()) {
        Some(Route::Provider(addr, _)) => CatalogId::Provider(addr),
        Some(Route::Module(addr, _)) => CatalogId::Module(addr),
        _ => return Ok(false),
    };
    if !state.catalog_or_empty(&id).await?.is_empty() {
        return Ok(true);
    }

    state.namespaces.contains(&state.mirror, host, &route.namespace).await
}

/// The namespaces of a mirror's providers and modules. Listing a bucket is too slow for each request.
#[derive(Debug, Default)]
pub(super) struct Namespaces(Mutex<Option<NamespaceList>>);

#[derive(Debug)]
struct NamespaceList {
    /// In lower case, since registries ignore the case.
    names: HashSet<(Hostname, String)>,
    listed: Instant,
}

impl Namespaces {
    async fn contains(
        &self,
        mirror: &Mirror,
        host: &Hostname,
        namespace: &str,
    ) -> Result<bool, Refusal> {
        let mut list = self.0.lock().await;
        if list.as_ref().is_none_or(|list| list.listed.elapsed() > NAMESPACES_TTL) {
            let ids = mirror.backend().catalog_ids().await?;
            let names = ids.iter().filter_map(catalog_namespace).collect();
            *list = Some(NamespaceList { names, listed: Instant::now() });
        }

        let name = (host.clone(), namespace.to_lowercase());
        Ok(list.as_ref().is_some_and(|list| list.names.contains(&name)))
    }
}

fn catalog_namespace(id: &CatalogId) -> Option<(Hostname, String)> {
    let (host, namespace) = match id {
        CatalogId::Provider(addr) => (addr.hostname(), addr.namespace()),
        CatalogId::Module(addr) => (addr.hostname(), addr.namespace()),
        CatalogId::Repository(_) | CatalogId::Archive(_) => return None,
    };

    Some((host.clone(), namespace.to_lowercase()))
}
