//! Module archives under their original URLs.
//!
//! The tools have no setting that redirects such URLs, so a request arrives only if the origin's
//! name resolves to this server, or if this server is the client's `HTTP_PROXY`. Nothing is
//! forwarded.

use std::sync::Arc;

use axum::http::Uri;
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use url::Url;

use provender_foundation::address::Getter;
use provender_mirror::catalog::url_archive_id;
use provender_mirror::{CatalogId, Entry, EntryContents, EntryId};

use crate::error::RequestError;
use crate::protocol::download::send_package;
use crate::protocol::files::listed_entry;
use crate::protocol::reply::{MODULE_LOCATION, Urls};
use crate::routing::request::requested_origin;
use crate::state::ServerState;

/// Responds as the origin of an archive would. `uri` is the request's target as it has arrived.
pub(crate) async fn get(
    state: &Arc<ServerState>,
    uri: &Uri,
    request: &Parts,
) -> Result<Response, RequestError> {
    let base = requested_origin(request)?;
    let target = uri.path_and_query().and_then(|target| target.as_str().strip_prefix('/'));
    let id = target.and_then(|target| url_archive_id(&Getter::Https, &format!("{base}{target}")));
    let id = id.ok_or_else(RequestError::not_found)?;

    let catalog = &state.catalogs.get(&id).await?.catalog;
    let entry = listed_entry(catalog, &EntryId::Source)?;
    let file = entry.files(&id).pop().ok_or_else(RequestError::not_found)?;

    if !asks_for_location(request) {
        return send_package(state, entry, &file, request).await;
    }

    // The original URL pointed to another source with `X-Terraform-Get`. The mirror has a zip of
    // that source's directory, which the tools treat as the whole package (facts/modules 2.5). The
    // URL needs no signature, because the tools send their credentials again.
    Ok([(MODULE_LOCATION, Urls::new(base, None).zip(&file.path))].into_response())
}

/// Whether `id` is a stored archive whose origin is the host that the request names.
pub(crate) async fn is_from_requested_host(
    state: &ServerState,
    id: &CatalogId,
    request: &Parts,
) -> Result<bool, RequestError> {
    let requested = requested_origin(request)?;
    let catalog = state.catalog_or_empty(id).await?;

    let contents = catalog.get(&EntryId::Source).map(Entry::contents);
    let Some(EntryContents::Archive(archive)) = contents else { return Ok(false) };

    // A source may force its getter, as in `https::https://…`.
    let source = archive.source.trim_start_matches("https::").trim_start_matches("http::");
    Ok(Url::parse(source).is_ok_and(|url| url.host() == requested.as_url().host()))
}

/// Whether the client expects the location of a package instead of an archive.
fn asks_for_location(request: &Parts) -> bool {
    request.uri.query().is_some_and(|query| query.split('&').any(|pair| pair == "terraform-get=1"))
}
