//! The module registry protocol for versions that the mirror lacks.
//!
//! The tools give `download` ten seconds, but wait for an archive as long as it takes. So only the
//! request for the archive fetches the module.

use std::sync::Arc;
use std::time::Duration;

use axum::http::Method;
use axum::http::request::Parts;
use bytes::Bytes;
use futures_util::FutureExt as _;
use jiff::Timestamp;
use tokio::time::Instant;

use provender_foundation::address::ModuleAddr;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::ModuleVersion;
use provender_mirror::layout::module_archive;
use provender_mirror::modules::{mirror_release, release_subdir};
use provender_mirror::{Catalog, CatalogId, Entry, EntryId};
use provender_packages::module::{ModuleDownloadError, ModuleResolver};

use crate::capacity::Pull;
use crate::error::RequestError;
use crate::monitoring::metrics::mark_miss;
use crate::protocol::modules::{UpstreamVersions, module_versions, send_version};
use crate::protocol::reply::{Reply, Urls};
use crate::pull_through::monitor::UpstreamMonitor;
use crate::pull_through::version_lists::OUTAGE_WARNING;
use crate::pull_through::{PullThrough, packages, upstream_error, upstream_timeout};
use crate::routing::routes::ModuleRoute;
use crate::state::ServerState;

/// How long a list may take, with the dates of its versions.
const LIST_TIMEOUT: Duration = Duration::from_secs(8);

/// Adds a module version to the mirror. Returns whether the version had to be downloaded.
pub(super) async fn pull(
    state: &Arc<ServerState>,
    addr: &ModuleAddr,
    version: &ModuleVersion,
) -> Result<bool, RequestError> {
    let catalog = state.catalog_or_empty(&CatalogId::Module(addr.clone())).await?;
    let Some(module) = UpstreamModule::new(state, addr, &catalog).await else { return Ok(false) };
    let version = version.normalized();
    if module.has_package(&version) {
        return Ok(false);
    }

    module.check_version(&version).await?;
    module.download(version).await.map(|()| true)
}

/// A module whose registry is an upstream.
pub(crate) struct UpstreamModule<'m> {
    state: &'m Arc<ServerState>,
    upstream: &'m PullThrough,
    addr: &'m ModuleAddr,
    catalog: Arc<Catalog>,
}

impl<'m> UpstreamModule<'m> {
    /// Returns `None` unless the module may be pulled; see [`ServerState::upstream_of`].
    pub(crate) async fn new(
        state: &'m Arc<ServerState>,
        addr: &'m ModuleAddr,
        catalog: &Arc<Catalog>,
    ) -> Option<Self> {
        let upstream = state.upstream_of(addr.hostname(), catalog).await?;
        Some(Self { state, upstream, addr, catalog: Arc::clone(catalog) })
    }

    /// Whether the mirror can respond to `route` without the upstream.
    pub(crate) fn is_stored(&self, route: &ModuleRoute) -> bool {
        match route {
            ModuleRoute::Versions => false,
            ModuleRoute::Release(version) => {
                let entry = self.catalog.get(&EntryId::Module(version.clone()));
                entry.and_then(Entry::released).is_some()
            }
            ModuleRoute::Location(version) | ModuleRoute::Package(version) => {
                self.has_package(version)
            }
        }
    }

    fn has_package(&self, version: &ModuleVersion) -> bool {
        let id = EntryId::Module(version.clone());
        self.catalog.is_listed(&id) && self.catalog.module_package(&id).is_some()
    }

    /// Responds with the help of the upstream.
    pub(crate) async fn get(
        &self,
        route: &ModuleRoute,
        urls: &Urls<'_>,
        request: &Parts,
    ) -> Result<Reply, RequestError> {
        match route {
            ModuleRoute::Versions => self.list().await.map(Reply::List),
            ModuleRoute::Release(version) => {
                let date = tokio::time::timeout(LIST_TIMEOUT, self.date(version)).await;
                match date.unwrap_or_else(|_| Err(upstream_timeout())) {
                    // An outage must not block a stored version, so report its date as unknown.
                    Err(_) if self.has_package(version) => Ok(Reply::ReleaseDate(None)),
                    date => date.map(Reply::ReleaseDate),
                }
            }
            ModuleRoute::Location(version) => {
                self.check_version(version).await?;

                let subdir = self.subdir(version.clone()).await?;
                let path = module_archive(&self.catalog.id, version);
                Ok(Reply::ModuleLocation(urls.module(&path, subdir.as_deref())))
            }
            ModuleRoute::Package(version) => {
                self.check_version(version).await?;
                if request.method == Method::HEAD {
                    return Ok(Reply::Package(packages::head(None)));
                }

                let entry = EntryId::Module(version.clone());
                let _in_use = self.state.capacity.protect(&self.catalog.id, &entry);
                self.download(version.clone()).await?;

                let catalog = self.state.catalog_or_empty(&self.catalog.id).await?;
                let response = send_version(self.state, &catalog, version, request).await?;
                Ok(Reply::Package(mark_miss(response)))
            }
        }
    }

    fn origins(&self) -> ModuleResolver {
        self.upstream.module_origins(self.addr)
    }

    fn monitor(&self) -> UpstreamMonitor {
        UpstreamMonitor::new(self.state, self.addr.hostname(), &self.catalog)
    }

    /// Renders the `versions` document from the upstream's versions and the stored versions.
    async fn list(&self) -> Result<Bytes, RequestError> {
        let deadline = Instant::now() + LIST_TIMEOUT;
        let versions = match self.versions(None).await {
            Err(_) if !self.catalog.has_only_denials() => {
                let none = UpstreamVersions::new();
                return module_versions(&self.catalog, &none, Some(OUTAGE_WARNING), self.state);
            }
            versions => versions?,
        };

        let policy = &self.state.policy;
        let catalog = &*self.catalog;
        let origins = self.origins();
        let date = |id: EntryId| release_date(&origins, self.addr, id);
        let ids: Vec<_> = versions.keys().cloned().map(EntryId::Module).collect();
        policy.fetch_release_dates(catalog, ids, deadline, date).await;

        module_versions(catalog, &versions, None, self.state)
    }

    /// The registry's list. It is requested again if it lacks the `required` version.
    pub(super) async fn versions(
        &self,
        required: Option<&ModuleVersion>,
    ) -> Result<Arc<UpstreamVersions>, RequestError> {
        let request = || {
            let origins = self.origins();
            let addr = self.addr.clone();
            let request = async move {
                let registry = origins.registry.ok_or(ModuleDownloadError::Offline)?;
                let listed = registry.available_versions(&addr).await?;
                let versions = listed.versions.iter().map(|version| {
                    let version = version.normalized();
                    let date = listed.discovered.get(&version).copied();
                    (version, date)
                });
                Ok::<UpstreamVersions, Diagnostic>(versions.collect())
            };
            request.boxed()
        };

        let required = required.cloned().map(EntryId::Module);
        self.upstream.module_versions.get(self.monitor(), required, request).await
    }

    /// When the registry released one of its versions.
    async fn date(&self, version: &ModuleVersion) -> Result<Option<Timestamp>, RequestError> {
        let required = (!self.has_package(version)).then_some(version);
        if !self.versions(required).await?.contains_key(version) {
            return Err(RequestError::not_found());
        }

        let origins = self.origins();
        let id = EntryId::Module(version.clone());
        let request = release_date(&origins, self.addr, id.clone());

        let date = self.state.policy.upstream_date(&self.catalog, &id, request).await;
        date.map_err(|error| upstream_error(&self.state.metrics, &self.catalog.name(), &error))
    }

    /// Fails if a version is denied, too new or unknown. `version` has its normal form.
    async fn check_version(&self, version: &ModuleVersion) -> Result<(), RequestError> {
        let policy = &self.state.policy;
        let id = EntryId::Module(version.clone());
        RequestError::blocked(&self.catalog, &id, &policy.status(&self.catalog, &id, None))?;

        if !self.versions(Some(version)).await?.contains_key(version) {
            return Err(RequestError::not_found());
        }

        let origins = self.origins();
        let date = release_date(&origins, self.addr, id.clone());
        let checked = policy.check_upstream(&self.catalog, &id, date).await;
        checked.map_err(|error| self.monitor().pull_failed(&id, &error))?
    }

    async fn subdir(&self, version: ModuleVersion) -> Result<Arc<Option<String>>, RequestError> {
        let origins = self.origins();
        let addr = self.addr.clone();
        let key = (addr.clone(), version.clone());
        let monitor = self.monitor();

        let fetch = Box::pin(async move {
            let subdir = monitor.watch_host(release_subdir(&origins, &addr, &version)).await;
            subdir.map_err(|error| monitor.pull_failed(&EntryId::Module(version), &error))
        });

        self.upstream.module_subdirs.get(key, fetch).await
    }

    pub(super) async fn download(&self, version: ModuleVersion) -> Result<(), RequestError> {
        let origins = self.origins();
        let state = Arc::clone(self.state);
        let addr = self.addr.clone();
        let key = (addr.clone(), version.clone());
        let monitor = self.monitor();

        let work = async move {
            let entry = EntryId::Module(version.clone());
            let catalog = CatalogId::Module(addr.clone());
            let pull = Pull::begin(&state, catalog, entry.clone()).await?;
            let added = mirror_release(&origins, &pull.mirror(), addr, version).await;
            pull.finish(added.as_ref().err()).await?;

            added.map_err(|error| monitor.pull_failed(&entry, &error))
        };

        self.upstream.module_downloads.run(key, work).await?
    }
}

async fn release_date(
    origins: &ModuleResolver,
    addr: &ModuleAddr,
    id: EntryId,
) -> Result<Option<Timestamp>, Diagnostic> {
    let EntryId::Module(version) = id else { return Ok(None) };
    origins.release_date(addr, &version).await
}
