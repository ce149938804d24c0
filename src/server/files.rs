//! Index files and packages: the provider registry, module registry and network mirror protocols.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::State;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use serde_json::json;

use crate::address::Hostname;
use crate::mirror::backend::PULL_THROUGH_HEADER;
use crate::mirror::catalog::ModuleRelease;
use crate::mirror::misses::Miss;
use crate::mirror::{Catalog, CatalogId, Contents, Entry, EntryId, MirrorPath, Status, index};
use crate::server::archives;
use crate::server::catalogs::CachedCatalog;
use crate::server::download::send_package;
use crate::server::pull_through;
use crate::server::refusal::Refusal;
use crate::server::request::decode_path;
use crate::server::routes::ServerState;
use crate::version::ModuleVersion;

/// Responds with a file of the mirror, or else with the module archive that has the request's URL.
pub(super) async fn get(State(state): State<Arc<ServerState>>, request: Parts) -> Response {
    let response = get_any(&state, &request).await;
    if state.pull_through.is_some() && request.uri.path().ends_with("/catalog.json") {
        return ([(PULL_THROUGH_HEADER, "1")], response).into_response();
    }
    response.into_response()
}

pub(super) async fn get_any(
    state: &Arc<ServerState>,
    request: &Parts,
) -> Result<Response, Refusal> {
    match get_file(state, request).await {
        Err(refusal) if refusal.is_unknown_path() => match archives::get(state, request).await {
            Err(other) if other.is_unknown_path() => {
                state.activity.record_miss(|| miss(request));
                Err(refusal)
            }
            response => response,
        },
        response => response,
    }
}

/// What a client needs that has asked for a file in vain.
fn miss(request: &Parts) -> Option<Miss> {
    let path = decode_path(request.uri.path()).ok()?;
    let (id, name) = split_path(path.as_str())?;
    if index::list_paths(&id).contains(&path) {
        return Miss::new(&id, None, None);
    }
    let platform = name.split_once("/download/").and_then(|it| it.1.replace('/', "_").parse().ok());
    Miss::new(&id, Some(entry_id(&id, name)?), platform)
}

/// Responds with the file that a directory mirror has at the request's path.
pub(super) async fn get_file(
    state: &Arc<ServerState>,
    request: &Parts,
) -> Result<Response, Refusal> {
    let path = decode_path(request.uri.path())?;
    let (id, name) = split_path(path.as_str()).ok_or_else(Refusal::not_found)?;
    if let Some(response) = pull_through::providers::get(state, &id, name, &path, request).await? {
        return Ok(response);
    }
    if let Some(response) = pull_through::modules::get(state, &id, name, &path, request).await? {
        return Ok(response);
    }
    let cached = state.catalogs.get(&id).await?;
    if index::list_paths(&id).contains(&path) {
        return list_response(&cached, &path, name);
    }
    let catalog = &cached.catalog;
    let entry = entry_id(&id, name).and_then(|entry| catalog.get(&entry));
    let entry = entry.ok_or_else(Refusal::not_found)?;
    Refusal::unless_listed(catalog, entry)?;
    if let Some(body) = cached.rendered(&path) {
        return Ok(entry_response(entry, &path, body));
    }
    if let Some(file) = entry.files(&id).into_iter().find(|file| file.path == path) {
        return send_package(state, entry, &file, request).await;
    }
    let body = cached.index_file(&path, || find_file(index::entry_files(catalog, entry), &path));
    Ok(entry_response(entry, &path, body.ok_or_else(Refusal::not_found)?))
}

/// The catalog whose directory contains `path`, and the rest of the path.
fn split_path(path: &str) -> Option<(CatalogId, &str)> {
    let (first, _) = path.split_once('/')?;
    let depth = match first {
        "git" | "archives" => 2,
        "modules" => 5,
        _ => 3,
    };
    let (end, _) = path.match_indices('/').nth(depth - 1)?;
    let (dir, name) = (&path[..end], &path[end + 1..]);
    if depth != 3 {
        return Some((dir.parse().ok()?, name));
    }
    // Packages are below the Unicode form of a host.
    let host = if first.is_ascii() {
        first.to_owned()
    } else {
        first.parse::<Hostname>().ok()?.for_comparison().to_owned()
    };
    Some((format!("providers/{host}{}", &dir[first.len()..]).parse().ok()?, name))
}

/// The only entry that can have a file called `name`.
pub(super) fn entry_id(catalog: &CatalogId, name: &str) -> Option<EntryId> {
    let first = name.split('/').next()?;
    match catalog {
        CatalogId::Provider(addr) => {
            let version = match first.strip_prefix(&format!("terraform-provider-{}_", addr.ty())) {
                Some(rest) => rest.split('_').next()?,
                None => first.strip_suffix(".json").unwrap_or(first),
            };
            version.parse().ok().map(EntryId::Provider)
        }
        CatalogId::Module(_) => first.parse().ok().map(EntryId::Module),
        CatalogId::Repository(_) | CatalogId::Archive(_) => Some(EntryId::Source),
    }
}

fn list_response(
    cached: &CachedCatalog,
    path: &MirrorPath,
    name: &str,
) -> Result<Response, Refusal> {
    if matches!(cached.catalog.id, CatalogId::Provider(_)) && name == "versions" {
        Refusal::unless_any_listed(&cached.catalog)?;
    }
    let catalog = &cached.catalog;
    let body = cached.index_file(path, || match (&catalog.id, name) {
        (CatalogId::Module(_), "versions") => module_versions(catalog, BTreeMap::new()),
        _ => find_file(index::list_files(catalog), path),
    });
    Ok(index_response(path, body.ok_or_else(Refusal::not_found)?))
}

/// A module's `versions`: those of its catalog, and the `upstream` ones.
///
/// The tools show a reason only for a refused `download`, so the list also has the denied and
/// held-back versions that are older than every listed release. A constraint that selects one of
/// these would otherwise select nothing.
pub(super) fn module_versions(
    catalog: &Catalog,
    upstream: BTreeMap<&ModuleVersion, Status>,
) -> Option<Bytes> {
    let stored = catalog.entries().filter_map(|entry| {
        let Contents::Module(release) = &entry.contents else { return None };
        let is_known = release.package.is_some() || !entry.status.is_listed();
        is_known.then(|| (&release.version, entry.status.clone()))
    });
    let mut all: BTreeMap<_, _> = stored.collect();
    all.extend(upstream);
    let listed = all.iter().filter(|(it, status)| status.is_listed() && !it.is_prerelease());
    let oldest = listed.map(|(it, _)| *it).min_by(|a, b| a.cmp_precedence(b));
    let offered = all.iter().filter(|(it, status)| match status {
        Status::Listed => true,
        Status::Denied { .. } | Status::HeldBack { .. } => {
            oldest.is_none_or(|oldest| it.cmp_precedence(oldest).is_lt())
        }
        Status::Pruned { .. } => false,
    });
    let versions: Vec<_> = offered.map(|(it, _)| json!({ "version": it })).collect();
    (!versions.is_empty())
        .then(|| json!({ "modules": [{ "versions": versions }] }).to_string().into())
}

fn find_file(files: Vec<index::IndexFile>, path: &MirrorPath) -> Option<Bytes> {
    files.into_iter().find(|file| file.path == *path).map(|file| file.bytes.into())
}

fn entry_response(entry: &Entry, path: &MirrorPath, body: Bytes) -> Response {
    let response = index_response(path, body);
    // Terraform reads a module's location only from this header (facts/modules 2.3).
    if let Contents::Module(ModuleRelease { package: Some(package), .. }) = &entry.contents {
        let location = index::module_location(package.subdir.as_deref());
        return ([("x-terraform-get", location)], response).into_response();
    }
    response
}

pub(super) fn index_response(path: &MirrorPath, body: Bytes) -> Response {
    let is_checksums = path.as_str().trim_end_matches(".sig").ends_with("_SHA256SUMS");
    let content_type = if is_checksums { "application/octet-stream" } else { "application/json" };
    ([(CONTENT_TYPE, content_type), (CACHE_CONTROL, "no-cache")], body).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_selects_a_catalog_and_an_entry() {
        let (net, vpc) = ("providers/example.com/acme/net", "modules/example.com/acme/vpc/aws");
        for (path, expected) in [
            ("example.com/acme/net/1.0.0.json", Some((net, "1.0.0"))),
            ("example.com/acme/net/1.0.0-RC1/download/linux/arm", Some((net, "1.0.0-RC1"))),
            ("example.com/acme/net/terraform-provider-net_1.0.0_SHA256SUMS", Some((net, "1.0.0"))),
            (
                "bücher.example/acme/net/terraform-provider-net_2.0.0_linux_arm.zip",
                Some(("providers/xn--bcher-kva.example/acme/net", "2.0.0")),
            ),
            ("modules/example.com/acme/vpc/aws/1.2.0/module.zip", Some((vpc, "1.2.0"))),
            ("example.com/acme/net/unlisted/terraform-provider-net_1.0.0_linux_arm.zip", None),
            ("catalogs/providers/example.com/acme/net.json", None),
            ("example.com/acme/net", None),
        ] {
            let found = split_path(path)
                .and_then(|(id, name)| Some((id.to_string(), entry_id(&id, name)?.version()?)));
            let found = found.as_ref().map(|(id, version)| (id.as_str(), version.as_str()));
            assert_eq!(found, expected, "{path}");
        }
    }
}
