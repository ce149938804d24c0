//! The module registry protocol for versions that the mirror lacks.
//!
//! The tools give `download` ten seconds, but wait for an archive as long as it takes. So only the
//! request for the archive fetches the module.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use axum::http::Method;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use jiff::Timestamp;
use serde_json::json;
use tokio::time::Instant;

use crate::address::{ModuleAddr, Tool};
use crate::diagnostic::Diagnostic;
use crate::mirror::layout::MODULE_ARCHIVE;
use crate::mirror::modules::{mirror_release, release_subdir, stored_package};
use crate::mirror::{Catalog, CatalogId, EntryId, MirrorPath, Status, index};
use crate::module::{ModuleFetchError, ModuleResolver};
use crate::server::download::send_package;
use crate::server::files::{index_response, module_versions};
use crate::server::metrics::{Metrics, mark_miss};
use crate::server::pull_through::cache::ResponseCache;
use crate::server::pull_through::tasks::SharedTasks;
use crate::server::pull_through::{PullThrough, packages, upstream_refusal};
use crate::server::refusal::Refusal;
use crate::server::routes::ServerState;
use crate::version::ModuleVersion;

const MAX_DOWNLOADS: usize = 8;
/// How long a list may take, with the dates of its versions.
const LIST_TIMEOUT: Duration = Duration::from_secs(8);

/// In their normal form.
type Versions = BTreeSet<ModuleVersion>;

/// The responses of module registries, and the running downloads.
#[derive(Debug)]
pub(super) struct ModuleUpstream {
    lists: ResponseCache<ModuleAddr, Versions>,
    subdirs: ResponseCache<(ModuleAddr, ModuleVersion), Option<String>>,
    downloads: SharedTasks<(ModuleAddr, ModuleVersion), Result<(), Refusal>>,
}

impl ModuleUpstream {
    pub(super) fn new(ttl: Duration, metrics: &Metrics) -> Self {
        Self {
            lists: ResponseCache::new(ttl, metrics),
            subdirs: ResponseCache::new(ttl, metrics),
            downloads: SharedTasks::new(MAX_DOWNLOADS),
        }
    }
}

/// Responds for the file `name` of a module. `None` if the stored state is the answer.
pub(in crate::server) async fn get(
    state: &Arc<ServerState>,
    id: &CatalogId,
    name: &str,
    path: &MirrorPath,
    request: &Parts,
) -> Result<Option<Response>, Refusal> {
    let CatalogId::Module(addr) = id else { return Ok(None) };
    let Some(module) = UpstreamModule::find(state, addr).await? else { return Ok(None) };
    if name == "versions" {
        return Ok(module.list().await?.map(|body| index_response(path, body)));
    }
    let Some((version, file @ ("download" | MODULE_ARCHIVE))) = name.split_once('/') else {
        return Ok(None);
    };
    let Ok(version) = version.parse() else { return Ok(None) };
    let Some(version) = module.check_miss(&version).await? else { return Ok(None) };
    if file != MODULE_ARCHIVE {
        let location = index::module_location(module.subdir(version).await?.as_deref());
        let response = index_response(path, json!({ "location": location }).to_string().into());
        return Ok(Some(([("x-terraform-get", location)], response).into_response()));
    }
    if request.method == Method::HEAD {
        return Ok(Some(packages::head(None)));
    }
    let entry = EntryId::Module(version.clone());
    module.download(version).await?;
    let catalog = state.mirror.read(id).await?.catalog;
    let stored = catalog.get(&entry).zip(stored_package(&catalog, &entry));
    let (entry, (_, file)) = stored.ok_or_else(Refusal::not_found)?;
    Refusal::unless_listed(&catalog, entry)?;
    Ok(Some(mark_miss(send_package(state, entry, &file, request).await?)))
}

/// Adds a version to the mirror. Returns whether it was a miss.
pub(super) async fn pull(
    state: &Arc<ServerState>,
    addr: &ModuleAddr,
    version: &ModuleVersion,
) -> Result<bool, Refusal> {
    let Some(module) = UpstreamModule::find(state, addr).await? else { return Ok(false) };
    let Some(version) = module.check_miss(version).await? else { return Ok(false) };
    module.download(version).await.map(|()| true)
}

/// A module whose registry is an upstream.
struct UpstreamModule<'m> {
    state: &'m Arc<ServerState>,
    upstream: &'m PullThrough,
    addr: &'m ModuleAddr,
    catalog: Arc<Catalog>,
}

impl<'m> UpstreamModule<'m> {
    /// `None` unless clients may name the host (promise 9).
    async fn find(
        state: &'m Arc<ServerState>,
        addr: &'m ModuleAddr,
    ) -> Result<Option<Self>, Refusal> {
        let upstream = state.pull_through.as_ref();
        let Some(upstream) = upstream.filter(|it| it.upstreams.has_registry(addr.hostname()))
        else {
            return Ok(None);
        };
        let catalog = state.catalog_or_empty(&CatalogId::Module(addr.clone())).await?;
        Ok(Some(Self { state, upstream, addr, catalog }))
    }

    fn origins(&self) -> ModuleResolver {
        let mut origins = self.upstream.origins().modules;
        // `terraform` reads a location only from the header (facts/modules 2.3).
        if self.addr.hostname().for_comparison() == Tool::Tofu.default_host() {
            origins.getter.tool = Tool::Tofu;
        }
        origins
    }

    /// The versions of the registry and of the mirror; `None` if only the mirror has any.
    async fn list(&self) -> Result<Option<Bytes>, Refusal> {
        let deadline = Instant::now() + LIST_TIMEOUT;
        let versions = match self.versions(None).await {
            Err(_) if !self.catalog.is_empty() => return Ok(None),
            versions => versions?,
        };
        let (policy, catalog) = (&self.state.policy, &*self.catalog);
        let origins = self.origins();
        let date = |id: EntryId| release_date(&origins, self.addr, id);
        let ids: Vec<_> = versions.iter().cloned().map(EntryId::Module).collect();
        policy.learn_dates(catalog, ids, deadline, date).await;
        let status =
            |it: &ModuleVersion| policy.status(catalog, &EntryId::Module(it.clone()), None);
        let offered = versions.iter().map(|version| match status(version) {
            Status::Pruned { .. } => (version, Status::Listed),
            status @ (Status::Listed | Status::Denied { .. } | Status::HeldBack { .. }) => {
                (version, status)
            }
        });
        Ok(module_versions(catalog, offered.collect()))
    }

    /// The registry's list. It is requested again if it lacks the `wanted` version.
    async fn versions(&self, wanted: Option<&ModuleVersion>) -> Result<Arc<Versions>, Refusal> {
        let (origins, addr) = (self.origins(), self.addr.clone());
        let fetch = async move {
            let registry = origins.registry.ok_or(ModuleFetchError::Offline)?;
            let listed = registry.available_versions(&addr).await?;
            Ok(listed.versions.iter().map(ModuleVersion::normalized).collect())
        };
        let is_enough = |it: &Versions| wanted.is_none_or(|wanted| it.contains(wanted));
        self.upstream.modules.lists.get_if(self.addr.clone(), is_enough, fetch).await
    }

    /// The normal form of a version that may be fetched; `None` if the mirror lists it.
    async fn check_miss(&self, version: &ModuleVersion) -> Result<Option<ModuleVersion>, Refusal> {
        let (version, policy) = (version.normalized(), &self.state.policy);
        let id = EntryId::Module(version.clone());
        Refusal::blocked(&self.catalog, &id, &policy.status(&self.catalog, &id, None))?;
        let entry = self.catalog.get(&id).filter(|_| stored_package(&self.catalog, &id).is_some());
        if entry.is_some_and(|it| it.status.is_listed()) {
            return Ok(None);
        }
        if !self.versions(Some(&version)).await?.contains(&version) {
            return Err(Refusal::not_found());
        }
        let origins = self.origins();
        let date = release_date(&origins, self.addr, id.clone());
        let checked = policy.check_upstream(&self.catalog, &id, date).await;
        checked.map_err(|error| upstream_refusal(&self.state.metrics, &error))??;
        Ok(Some(version))
    }

    async fn subdir(&self, version: ModuleVersion) -> Result<Arc<Option<String>>, Refusal> {
        let (origins, key) = (self.origins(), (self.addr.clone(), version));
        let (addr, version) = key.clone();
        let fetch = Box::pin(async move { release_subdir(&origins, &addr, &version).await });
        self.upstream.modules.subdirs.get(key, fetch).await
    }

    async fn download(&self, version: ModuleVersion) -> Result<(), Refusal> {
        let (origins, key) = (self.origins(), (self.addr.clone(), version));
        let (state, (addr, version)) = (Arc::clone(self.state), key.clone());
        let work = async move {
            let added = mirror_release(&origins, &state.mirror, addr, version).await;
            added.map_err(|error| upstream_refusal(&state.metrics, &error))
        };
        self.upstream.modules.downloads.run(key, work).await?
    }
}

async fn release_date(
    origins: &ModuleResolver,
    addr: &ModuleAddr,
    id: EntryId,
) -> Result<Option<Timestamp>, Diagnostic> {
    let (Some(registry), EntryId::Module(version)) = (&origins.registry, id) else {
        return Ok(None);
    };
    registry.published_at(addr, &version).await
}
