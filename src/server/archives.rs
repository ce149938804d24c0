//! Module archives under their original URLs.
//!
//! The tools have no setting for these, so a request arrives only if the origin's name resolves to
//! this server, or if this server is the client's `HTTP_PROXY`. Nothing is forwarded.

use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};

use crate::mirror::modules::archive_id;
use crate::mirror::{Contents, EntryId};
use crate::server::download::send_package;
use crate::server::refusal::Refusal;
use crate::server::request::base_url;
use crate::server::routes::ServerState;

/// Responds as the origin of the archive at the request's URL would.
pub(super) async fn get(state: &ServerState, request: &Parts) -> Result<Response, Refusal> {
    let base = base_url(request)?;
    let target = request.uri.path_and_query().and_then(|it| it.as_str().strip_prefix('/'));
    let id = target.and_then(|target| archive_id(&format!("{base}{target}")));
    let id = id.ok_or_else(Refusal::not_found)?;
    let catalog = &state.catalogs.get(&id).await?.catalog;
    let entry = catalog.get(&EntryId::Source).ok_or_else(Refusal::not_found)?;
    Refusal::unless_listed(catalog, entry)?;
    let (Contents::Archive(archive), Some(file)) = (&entry.contents, entry.files(&id).pop()) else {
        return Err(Refusal::not_found());
    };
    let package = &archive.package;
    if package.archive.is_none() && package.commit.is_none() {
        return send_package(&state.mirror, &file, request).await;
    }
    // The origin named another source, of which the mirror has a zip.
    let subdir = package.subdir.as_ref().map(|it| format!("//{it}")).unwrap_or_default();
    Ok([("x-terraform-get", format!("{base}{}{subdir}?archive=zip", file.path))].into_response())
}
