//! The module registry protocol.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::http::request::Parts;
use axum::response::Response;
use bytes::Bytes;
use jiff::Timestamp;
use serde_json::json;

use provender_foundation::address::ModuleAddr;
use provender_foundation::version::ModuleVersion;
use provender_mirror::index::listed_module_version;
use provender_mirror::layout::module_archive;
use provender_mirror::{Catalog, CatalogId, Entry, EntryContents, EntryId, Status};

use crate::catalogs::DocumentKey;
use crate::error::RequestError;
use crate::protocol::discovery::find_catalog;
use crate::protocol::files::{listed_entry, send_listed, stored_date};
use crate::protocol::reply::{Reply, Urls};
use crate::pull_through::modules::UpstreamModule;
use crate::routing::routes::ModuleRoute;
use crate::state::ServerState;

/// The normalized versions of a module in its upstream registry, each with its date if the
/// registry's version list has dates.
pub(crate) type UpstreamVersions = BTreeMap<ModuleVersion, Option<Timestamp>>;

/// Responds from the mirror, or from the upstream if the mirror alone cannot serve `route`.
pub(crate) async fn get(
    state: &Arc<ServerState>,
    addr: &ModuleAddr,
    route: &ModuleRoute,
    urls: &Urls<'_>,
    request: &Parts,
) -> Result<Reply, RequestError> {
    let stored = find_catalog(state, &CatalogId::Module(addr.clone())).await?;
    let catalog = &stored.catalog;
    let addr = if let CatalogId::Module(spelled) = &catalog.id { spelled } else { addr };
    if matches!(route, ModuleRoute::Versions) {
        state.activity.record_list(&stored);
    }

    if let Some(upstream) = UpstreamModule::new(state, addr, catalog).await
        && !upstream.is_stored(route)
    {
        return Box::pin(upstream.get(route, urls, request)).await;
    }

    match route {
        ModuleRoute::Versions => {
            let render =
                |catalog: &Catalog| module_versions(catalog, &UpstreamVersions::new(), None, state);
            let body = stored.document(Some(DocumentKey::ModuleList), render)?;
            Ok(Reply::List(body))
        }
        ModuleRoute::Release(version) => stored_date(catalog, &EntryId::Module(version.clone())),
        ModuleRoute::Location(version) => {
            let entry = listed_entry(catalog, &EntryId::Module(version.clone()))?;
            let (package, _) =
                catalog.module_package(&entry.id()).ok_or_else(RequestError::not_found)?;

            let path = module_archive(&catalog.id, version);
            Ok(Reply::ModuleLocation(urls.module(&path, package.subdir.as_deref())))
        }
        ModuleRoute::Package(version) => {
            send_version(state, catalog, version, request).await.map(Reply::Package)
        }
    }
}

/// Responds with the package of a listed version.
pub(crate) async fn send_version(
    state: &Arc<ServerState>,
    catalog: &Catalog,
    version: &ModuleVersion,
    request: &Parts,
) -> Result<Response, RequestError> {
    let entry = EntryId::Module(version.clone());

    // The archive may be stored under another name than it is served with.
    let stored = catalog.module_package(&entry).map(|(_, file)| file.path);
    let path = stored.unwrap_or_else(|| module_archive(&catalog.id, version));

    send_listed(state, catalog, &entry, &path, request).await
}

/// Renders a module's `versions` document from its catalog and the `upstream` versions. Fails with
/// 404 if it would be empty.
///
/// The tools show a reason only for a refused `download`, so the list also has the denied and
/// held-back versions that are older than every listed release. A constraint that selects one of
/// these would otherwise select nothing.
pub(crate) fn module_versions(
    catalog: &Catalog,
    upstream: &UpstreamVersions,
    warning: Option<&str>,
    state: &ServerState,
) -> Result<Bytes, RequestError> {
    let stored = catalog.entries().filter_map(|entry| {
        let EntryContents::Module(release) = entry.contents() else { return None };
        let is_known = release.package.is_some() || !entry.status().is_listed();
        is_known.then(|| (&release.version, entry.status().clone()))
    });

    let mut all: BTreeMap<_, _> = stored.collect();
    for version in upstream.keys() {
        // Clients would take a later twin for the version that the mirror has, or had.
        let id = EntryId::Module(version.clone());
        if catalog.is_later_twin(&id) {
            continue;
        }

        let status = match state.policy.status(catalog, &id, None) {
            Status::Pruned { .. } => Status::Listed,
            status @ (Status::Listed | Status::Denied { .. } | Status::HeldBack { .. }) => status,
        };
        all.insert(version, status);
    }

    let blocked = all.iter().rev().filter(|(_, status)| !status.is_listed());
    let blocked = blocked.map(|(version, status)| (version.to_string(), status));
    state.notices.log_blocked(catalog, blocked);

    let listed =
        all.iter().filter(|(version, status)| status.is_listed() && !version.is_prerelease());
    let oldest = listed.map(|(version, _)| *version).min_by(|a, b| a.cmp_precedence(b));
    let offered = all.iter().filter(|(version, status)| match status {
        Status::Listed => true,
        Status::Denied { .. } | Status::HeldBack { .. } => {
            oldest.is_none_or(|oldest| version.cmp_precedence(oldest).is_lt())
        }
        Status::Pruned { .. } => false,
    });

    let mut offered: Vec<_> = offered.map(|(version, _)| *version).collect();
    offered.sort_by(|one, other| catalog.cmp_list_order(one, other));

    let rules = state.policy.current();
    let describe = |version: &ModuleVersion| {
        let id = EntryId::Module(version.clone());
        let discovered = upstream.get(version).copied().flatten();
        let released = catalog.get(&id).and_then(Entry::released).max(discovered);
        let deprecation = rules.deprecation(catalog, &id);
        listed_module_version(&version.to_string(), released, deprecation.as_deref())
    };
    let versions: Vec<_> = offered.into_iter().map(describe).collect();
    if versions.is_empty() {
        return Err(RequestError::not_found());
    }

    let mut document = json!({ "modules": [{ "versions": versions }] });
    if let Some(warning) = warning {
        document["warnings"] = json!([warning]);
    }
    Ok(document.to_string().into())
}
