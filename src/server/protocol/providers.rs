//! The provider registry protocol and the network mirror protocol.

use std::sync::Arc;
use std::time::Instant;

use axum::http::request::Parts;
use bytes::Bytes;

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::version::Version;
use provender_mirror::catalog::ProviderRelease;
use provender_mirror::layout::provider_archive;
use provender_mirror::{Catalog, CatalogId, EntryContents, EntryId, index};
use provender_protocols::registry::PackageResponse;

use crate::catalogs::{CachedCatalog, DocumentKey};
use crate::error::RequestError;
use crate::protocol::files::{listed_entry, send_listed, stored_date};
use crate::protocol::reply::{Reply, Urls, to_json};
use crate::pull_through::providers::Provider;
use crate::routing::routes::{ChecksumsRoute, ProviderList, ProviderRoute};
use crate::state::ServerState;

/// Responds to a request for a provider. Asks the upstream if it may have more than the mirror, and
/// otherwise uses the stored data.
pub(crate) async fn get(
    state: &Arc<ServerState>,
    addr: &ProviderAddr,
    route: &ProviderRoute,
    urls: &Urls<'_>,
    request: &Parts,
) -> Result<Reply, RequestError> {
    // The other requests that have arrived get this far first, so that all share one look at the storage.
    let requested_at = Instant::now();
    tokio::task::yield_now().await;

    if let Some(pull) = &state.pull_through {
        pull.adopt(&state.mirror, addr).await;
        state.policy.poll_recorded(&state.mirror, requested_at).await;
    }

    let stored =
        state.catalogs.get_or_empty(&CatalogId::Provider(addr.clone()), requested_at).await?;
    if matches!(route, ProviderRoute::List(_)) {
        state.activity.record_list(&stored);
    }

    if let Some(upstream) = Provider::new(state, addr, &stored.catalog).await
        && upstream.is_needed(route)
    {
        let reply = Box::pin(upstream.get(route, urls, request)).await;
        if reply.is_ok() || !upstream.is_stored(route) {
            return reply;
        }
    }

    match route {
        ProviderRoute::List(format) => list(&stored, *format).map(Reply::List),
        ProviderRoute::Release(version) => {
            stored_date(&stored.catalog, &EntryId::Provider(version.clone()))
        }
        ProviderRoute::Archives(version) => {
            archives(&stored, addr, version, urls).map(Reply::Metadata)
        }
        ProviderRoute::Metadata(id) => metadata(state, &stored, id, urls).map(Reply::Metadata),
        ProviderRoute::Checksums(route) => checksums(&stored.catalog, route),
        ProviderRoute::Package(id) => {
            let entry = EntryId::Provider(id.version.clone());
            let path = provider_archive(id);
            send_listed(state, &stored.catalog, &entry, &path, request).await.map(Reply::Package)
        }
    }
}

fn list(stored: &CachedCatalog, format: ProviderList) -> Result<Bytes, RequestError> {
    stored.document(Some(DocumentKey::ProviderList(format)), |catalog| {
        let body = match format {
            ProviderList::Registry => {
                RequestError::unless_any_listed(catalog)?;
                let list = index::version_list(catalog);
                if list.is_none() && index::mirror_index(catalog).is_some() {
                    return Err(RequestError::unsigned());
                }
                list
            }
            ProviderList::NetworkMirror => index::mirror_index(catalog),
        };

        body.map(Bytes::from).ok_or_else(RequestError::not_found)
    })
}

fn archives(
    stored: &CachedCatalog,
    addr: &ProviderAddr,
    version: &Version,
    urls: &Urls<'_>,
) -> Result<Bytes, RequestError> {
    let key = urls.reusable_base().map(|base| DocumentKey::Archives(base, version.clone()));

    stored.document(key, |catalog| {
        let document = index::archives(addr, listed_release(catalog, version)?, urls);
        if document.archives.is_empty() {
            return Err(RequestError::not_found());
        }

        Ok(to_json(&document))
    })
}

fn metadata(
    state: &ServerState,
    stored: &CachedCatalog,
    id: &PackageId,
    urls: &Urls<'_>,
) -> Result<Bytes, RequestError> {
    let key = urls
        .reusable_base()
        .map(|base| DocumentKey::Metadata(base, id.version.clone(), id.platform.clone()));

    stored.document(key, |catalog| {
        let response = match &state.pull_through {
            Some(pull) => pull.package_response(catalog, id, urls)?,
            None => package_response(catalog, id, urls)?,
        };

        Ok(to_json(&response))
    })
}

/// The registry's response about a listed package of `catalog`.
pub(crate) fn package_response(
    catalog: &Catalog,
    id: &PackageId,
    urls: &Urls<'_>,
) -> Result<PackageResponse, RequestError> {
    let release = listed_release(catalog, &id.version)?;
    let package =
        release.checksummed_package(&id.platform).ok_or_else(|| match catalog.package(id) {
            Some(_) => RequestError::unsigned(),
            None => RequestError::not_found(),
        })?;

    Ok(index::package_response(catalog, release, id, package, urls))
}

/// SHA256SUMS of a listed version of `catalog`, or its signature.
pub(crate) fn checksums(catalog: &Catalog, route: &ChecksumsRoute) -> Result<Reply, RequestError> {
    let id = EntryId::Provider(route.version.clone());
    let release = match (catalog.get(&id), catalog.removed(&id)) {
        // Still serve the checksums of an evicted version, because the client may have read its
        // metadata just before the eviction.
        (None, Some(EntryContents::Provider(evicted))) => evicted,
        _ => listed_release(catalog, &route.version)?,
    };
    let checksums =
        release.checksums_for(route.platform.as_ref()).ok_or_else(RequestError::not_found)?;

    Ok(Reply::Checksums(index::checksums_file(checksums, route.part).into()))
}

fn listed_release<'c>(
    catalog: &'c Catalog,
    version: &Version,
) -> Result<&'c ProviderRelease, RequestError> {
    let entry = listed_entry(catalog, &EntryId::Provider(version.clone()))?;
    entry.release().ok_or_else(RequestError::not_found)
}
