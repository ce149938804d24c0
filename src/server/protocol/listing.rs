//! The paged listing below `modules.v1` and `providers.v1`.
//!
//! An offset is a position among the catalogs of the requested registry and namespace. So it says
//! nothing about other registries (promise 9), and a page reads no catalog before it. Catalogs are
//! never removed, so a change between two pages may repeat a name, but cannot make a client miss
//! one.

use std::collections::HashSet;

use axum::http::StatusCode;
use axum::http::request::Parts;
use futures_util::{StreamExt as _, stream};

use provender_foundation::address::Hostname;
use provender_foundation::version::ModuleVersion;
use provender_mirror::{Catalog, CatalogId, EntryContents, index};
use provender_protocols::registry::{ListingEntry, ListingPage, PageMeta};

use crate::error::RequestError;
use crate::protocol::discovery::{MAX_CONCURRENT_READS, catalog_namespace, own_hosts};
use crate::protocol::reply::{Reply, to_json};
use crate::routing::request::query_parameter;
use crate::routing::routes::{LIMIT_PARAMETER, ListingRoute, OFFSET_PARAMETER, Service};
use crate::state::ServerState;

/// The default number of packages on a page, as in Terraform's registry.
const DEFAULT_LIMIT: usize = 15;
const MAX_LIMIT: usize = 100;

/// Responds with one page of the stored packages that have a version to download.
pub(crate) async fn get(
    state: &ServerState,
    route: &ListingRoute,
    request: &Parts,
) -> Result<Reply, RequestError> {
    let offset = number(request, OFFSET_PARAMETER)?.unwrap_or(0);
    let limit = number(request, LIMIT_PARAMETER)?.unwrap_or(DEFAULT_LIMIT).clamp(1, MAX_LIMIT);

    let hosts = match &route.host {
        Some(host) => vec![host.clone()],
        None => own_hosts(state, request),
    };
    for host in &hosts {
        refuse_upstream(state, host).await?;
    }

    let stored = state.mirror.backend().catalog_ids().await?;
    let (packages, next_offset) =
        read_page(state, select(&stored, &hosts, route), offset, limit).await?;

    let meta = PageMeta { limit: Some(limit), current_offset: Some(offset), next_offset };
    let document = match route.service {
        Service::Providers => ListingPage { meta, providers: Some(packages), modules: None },
        Service::Modules => ListingPage { meta, providers: None, modules: Some(packages) },
    };

    Ok(Reply::Metadata(to_json(&document)))
}

fn number(request: &Parts, name: &str) -> Result<Option<usize>, RequestError> {
    let parsed = query_parameter(request, name).map(|text| text.parse()).transpose();
    parsed.map_err(|_| RequestError::bad_request(&format!("`{name}` is not a number")))
}

/// Fails with 501 if the server pulls from `host`. The mirror has only some of that registry's
/// packages, so a listing would be incomplete.
async fn refuse_upstream(state: &ServerState, host: &Hostname) -> Result<(), RequestError> {
    if !state.pulls_from(host) || state.is_origin_of_host(host).await? {
        return Ok(());
    }

    let reason = "this server pulls that registry through, so it cannot list all of its packages";
    Err(RequestError::new(StatusCode::NOT_IMPLEMENTED, reason))
}

/// The catalogs that `route` asks for. As for downloads, a namespace comes only from the first of
/// the `hosts` that has it.
fn select(stored: &[CatalogId], hosts: &[Hostname], route: &ListingRoute) -> Vec<CatalogId> {
    let namespaces: HashSet<_> = stored.iter().filter_map(catalog_namespace).collect();

    let is_selected = |id: &&CatalogId| {
        let Some((host, namespace)) = catalog_namespace(id) else { return false };
        let has_namespace =
            |other: &&Hostname| namespaces.contains(&(Hostname::clone(other), namespace.clone()));
        let is_of_service = match route.service {
            Service::Providers => matches!(id, CatalogId::Provider(_)),
            Service::Modules => matches!(id, CatalogId::Module(_)),
        };

        is_of_service
            && route.namespace.as_ref().is_none_or(|requested| *requested == namespace)
            && hosts.iter().find(has_namespace) == Some(&host)
    };

    stored.iter().filter(is_selected).cloned().collect()
}

/// Lists the packages among the `limit` catalogs at `offset`, and reads ahead to find the start of
/// the next page. That is `None` on the last page. Fails if a catalog is unreadable.
async fn read_page(
    state: &ServerState,
    ids: Vec<CatalogId>,
    offset: usize,
    limit: usize,
) -> Result<(Vec<ListingEntry>, Option<usize>), RequestError> {
    let mut catalogs = stream::iter(ids.into_iter().enumerate().skip(offset))
        .map(|(position, id)| async move { (position, state.catalog_or_empty(&id).await) })
        .buffered(MAX_CONCURRENT_READS);

    let mut packages = Vec::new();
    while let Some((position, catalog)) = catalogs.next().await {
        let catalog = catalog?;
        let Some(package) = describe(&catalog) else { continue };

        if position - offset >= limit {
            return Ok((packages, Some(position)));
        }
        packages.push(package);
    }
    Ok((packages, None))
}

/// A package with its newest version, which is a prerelease only if it has no other. `None` if
/// clients can download no version.
fn describe(catalog: &Catalog) -> Option<ListingEntry> {
    let (namespace, name, system, version) = match &catalog.id {
        CatalogId::Provider(addr) => {
            let releases = index::listed_releases(catalog).filter(|release| release.has_archives());
            let versions = releases.map(|release| &release.version);
            let version = versions.max_by_key(|version| (!version.is_prerelease(), *version))?;

            (addr.namespace(), addr.ty(), None, version.to_string())
        }
        CatalogId::Module(addr) => {
            let version = newest_module_version(catalog)?;

            (addr.namespace(), addr.name(), Some(addr.target_system()), version.to_string())
        }
        CatalogId::Repository(_) | CatalogId::Archive(_) => return None,
    };

    Some(ListingEntry {
        namespace: namespace.to_owned(),
        name: name.to_owned(),
        provider: system.map(str::to_owned),
        version: Some(version),
        internal: None,
    })
}

fn newest_module_version(catalog: &Catalog) -> Option<&ModuleVersion> {
    let versions = catalog.entries().filter_map(|entry| {
        let EntryContents::Module(release) = entry.contents() else { return None };
        (entry.status().is_listed() && release.package.is_some()).then_some(&release.version)
    });

    versions.max_by(|a, b| b.is_prerelease().cmp(&a.is_prerelease()).then_with(|| a.total_cmp(b)))
}
