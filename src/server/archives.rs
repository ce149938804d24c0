//! Module archives under their original URLs.
//!
//! The tools have no setting for these, so a request arrives only if the origin's name resolves to
//! this server, or if this server is the client's `HTTP_PROXY`. Nothing is forwarded.

use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};

use crate::mirror::EntryId;
use crate::mirror::modules::archive_id;
use crate::server::download::send_package;
use crate::server::refusal::Refusal;
use crate::server::request::requested_origin;
use crate::server::routes::ServerState;

/// Responds as the origin of the archive at the request's URL would.
pub(super) async fn get(state: &ServerState, request: &Parts) -> Result<Response, Refusal> {
    let base = requested_origin(request)?;
    let target = request.uri.path_and_query().and_then(|it| it.as_str().strip_prefix('/'));
    let id = target.and_then(|target| archive_id(&format!("{base}{target}")));
    let id = id.ok_or_else(Refusal::not_found)?;
    let catalog = &state.catalogs.get(&id).await?.catalog;
    let entry = catalog.get(&EntryId::Source).ok_or_else(Refusal::not_found)?;
    Refusal::unless_listed(catalog, entry)?;
    let file = entry.files(&id).pop().ok_or_else(Refusal::not_found)?;
    if !asks_for_location(request) {
        return send_package(state, entry, &file, request).await;
    }
    // The origin named another source. The mirror has a zip of the directory that it named, which
    // the tools treat as the whole package (facts/modules 2.5).
    Ok([("x-terraform-get", format!("{base}{}?archive=zip", file.path))].into_response())
}

/// Whether the client expects the location of a package instead of an archive.
fn asks_for_location(request: &Parts) -> bool {
    request.uri.query().is_some_and(|query| query.split('&').any(|it| it == "terraform-get=1"))
}
