//! Looks up stored packages, and serves the files that only `provender` reads.

use std::sync::Arc;

use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};

use provender_mirror::backend::{PULL_THROUGH_HEADER, SERVER_RULES_QUERY};
use provender_mirror::layout::provider_archive;
use provender_mirror::{Catalog, CatalogId, Entry, EntryId, MirrorPath, PackageFile};

use crate::access::Identity;
use crate::catalogs::DocumentKey;
use crate::error::RequestError;
use crate::protocol::discovery::find_catalog;
use crate::protocol::download::send_package;
use crate::protocol::reply::Reply;
use crate::state::ServerState;

/// Responds with `catalog.json`: the catalog without the record of who requested its entries.
pub(crate) async fn get_catalog(
    state: &ServerState,
    id: &CatalogId,
    identity: Option<&Identity<'_>>,
    request: &Parts,
) -> Result<Response, RequestError> {
    // Clients need the rules for the releases that no catalog has.
    if *id == CatalogId::RULES {
        let rules = state.mirror.recorded_rules().await?;
        let own = &state.policy.current().releases;
        let lacks_token = identity.is_none() && state.access.current().requires_token;
        let body = match request.uri.query() {
            _ if lacks_token => rules.render_public_with(own),
            Some(SERVER_RULES_QUERY) => rules.render_with(own),
            Some(_) | None => rules.render(),
        };
        return Ok(Reply::List(body.into()).into_response());
    }

    let stored = find_catalog(state, id).await?;
    state.activity.record_list(&stored);

    // A client refuses a catalog whose name differs from the requested name, even in case. So the
    // response uses the requested spelling, and only the stored spelling is cached.
    let key = (stored.catalog.id == *id).then_some(DocumentKey::Catalog);
    let body = stored.document(key, |catalog| {
        if catalog.is_empty() {
            return Err(RequestError::not_found());
        }

        let mut public = catalog.with_standard_names();
        public.id = id.clone();
        Ok(public.render_public().into())
    });
    let reply = body.map(Reply::List);

    // Send the header even with a 404, so that the client knows that it can ask the server to pull
    // the package.
    if state.pull_through.is_some() {
        return Ok(([(PULL_THROUGH_HEADER, "1")], reply).into_response());
    }

    Ok(reply?.into_response())
}

/// Responds with a bundle of a repository, or with an archive.
pub(crate) async fn get_source_file(
    state: &Arc<ServerState>,
    id: &CatalogId,
    path: &MirrorPath,
    request: &Parts,
) -> Result<Response, RequestError> {
    let stored = state.catalogs.get(id).await?;
    send_listed(state, &stored.catalog, &EntryId::Source, path, request).await
}

/// Responds with the package at `path`, if it belongs to the listed entry `id`.
pub(crate) async fn send_listed(
    state: &Arc<ServerState>,
    catalog: &Catalog,
    id: &EntryId,
    path: &MirrorPath,
    request: &Parts,
) -> Result<Response, RequestError> {
    let entry = listed_entry(catalog, id)?;
    // An adopted archive may be stored under another name than it is served with.
    let is_requested = |file: &PackageFile| {
        file.path == *path || file.package_id().is_some_and(|id| provider_archive(&id) == *path)
    };
    let file = entry.files(&catalog.id).into_iter().find(is_requested);
    let file = file.ok_or_else(RequestError::not_found)?;

    send_package(state, entry, &file, request).await
}

/// Looks up an entry.
///
/// Fails with 404 if it is unknown, and with 410 if it is not listed.
pub(crate) fn listed_entry<'c>(
    catalog: &'c Catalog,
    id: &EntryId,
) -> Result<&'c Entry, RequestError> {
    let entry = catalog.get(id).ok_or_else(RequestError::not_found)?;
    RequestError::unless_listed(catalog, entry)?;

    Ok(entry)
}

/// The stored release date of a version of any status.
pub(crate) fn stored_date(catalog: &Catalog, id: &EntryId) -> Result<Reply, RequestError> {
    let entry = catalog.get(id).ok_or_else(RequestError::not_found)?;
    Ok(Reply::ReleaseDate(entry.released()))
}
