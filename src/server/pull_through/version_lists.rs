//! [`VersionLists`]: the versions that registries offer, for providers and modules alike.
//!
//! An old list is never used in place of a failed one: clients would select a version that the
//! server cannot download.

use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use futures_util::future::BoxFuture;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_mirror::{Catalog, CatalogId, Entry, EntryContents, EntryId};
use provender_packages::provider::PackageSource;
use provender_protocols::registry::{AvailableVersions, ServiceId};

use crate::error::RequestError;
use crate::protocol::modules::UpstreamVersions;
use crate::pull_through::cache::ResponseCache;
use crate::pull_through::health::RequestKind;
use crate::pull_through::monitor::UpstreamMonitor;
use crate::pull_through::tasks::UpstreamWait;
use crate::pull_through::upstream_error;

/// The warning in a list that lacks the versions of the upstream.
pub(super) const OUTAGE_WARNING: &str =
    "the upstream is unavailable, so this mirror offers only its stored versions";

/// The longest time for which a list that has failed is not requested again.
const RETRY_DELAY: Duration = Duration::from_secs(2);

type Request<V> = BoxFuture<'static, Result<V, Diagnostic>>;

/// The versions that a registry offers for one provider or module. The default value is empty.
pub(super) trait VersionList: Default + Send + Sync + 'static {
    const SERVICE: ServiceId;

    fn offers(&self, entry: &EntryId) -> bool;
}

impl VersionList for AvailableVersions {
    const SERVICE: ServiceId = ServiceId::PROVIDERS_V1;

    fn offers(&self, entry: &EntryId) -> bool {
        matches!(entry, EntryId::Provider(version) if self.get(version).is_some())
    }
}

impl VersionList for UpstreamVersions {
    const SERVICE: ServiceId = ServiceId::MODULES_V1;

    fn offers(&self, entry: &EntryId) -> bool {
        matches!(entry, EntryId::Module(version) if self.contains_key(version))
    }
}

pub(super) struct VersionLists<V> {
    cache: ResponseCache<CatalogId, V>,
    retry_delay: Duration,
}

impl<V: VersionList> VersionLists<V> {
    pub(super) fn new(ttl: Duration) -> Self {
        Self { cache: ResponseCache::new(ttl), retry_delay: ttl.min(RETRY_DELAY) }
    }

    /// Makes the next request for a list ask the registry.
    pub(super) fn expire(&self, id: &CatalogId) {
        self.cache.remove(id);
    }

    /// The list of a package. It is requested again if it lacks a `required` version.
    ///
    /// If no version is required, the caller can list the stored versions instead, so this fails
    /// quickly while the upstream is down.
    pub(super) async fn get(
        &self,
        monitor: UpstreamMonitor,
        required: Option<EntryId>,
        request: impl FnOnce() -> Request<V>,
    ) -> Result<Arc<V>, RequestError> {
        let id = &monitor.catalog.id;
        let is_usable = |list: &Arc<V>| match &required {
            Some(entry) => list.offers(entry),
            None => !monitor.pull().is_upstream_down(&monitor.catalog),
        };
        if let Some(list) = self.cache.fresh(id).filter(is_usable) {
            return Ok(list);
        }

        let health = monitor.health();
        let can_fall_back = required.is_none() && has_packages(&monitor.catalog);
        let failure_age = health.failure_age(id, RequestKind::List);
        if can_fall_back && failure_age.is_some_and(|age| age < self.retry_delay) {
            return Err(RequestError::new(StatusCode::BAD_GATEWAY, "the upstream is down"));
        }

        let is_brief = can_fall_back && health.expects_failure(&monitor.host, id);
        let wait = if is_brief { UpstreamWait::Brief } else { UpstreamWait::Full };
        self.cache.refresh(id.clone(), wait, Box::pin(fetch(monitor.clone(), request()))).await
    }
}

/// Whether the mirror can offer any version without its upstream.
pub(super) fn has_packages(catalog: &Catalog) -> bool {
    catalog.entries().any(|entry| is_stored(catalog, entry))
}

fn is_stored(catalog: &Catalog, entry: &Entry) -> bool {
    entry.status().is_listed() && !entry.files(&catalog.id).is_empty()
}

async fn fetch<V: VersionList>(
    monitor: UpstreamMonitor,
    request: Request<V>,
) -> Result<V, RequestError> {
    let catalog = &monitor.catalog;
    let checked = async {
        let list = monitor.watch_host(list_or_empty(&monitor, request)).await?;

        if monitor.health().has_failed(&catalog.id, RequestKind::Download) {
            check_downloads(&monitor, &list).await?;
        }
        Ok(list)
    };

    let list = monitor.watch_package(RequestKind::List, Box::pin(checked)).await;
    let list = list
        .map_err(|error| upstream_error(&monitor.state.metrics, &monitor.catalog.name(), &error))?;

    monitor.record_withdrawn(|entry| list.offers(entry) || is_unpublished(catalog, entry)).await;
    Ok(list)
}

/// Awaits a version list, and treats 404 for a stored package as the withdrawal of all its
/// versions. A registry that responds to everything with 404 has withdrawn nothing, so that is an
/// error.
async fn list_or_empty<V: VersionList>(
    monitor: &UpstreamMonitor,
    request: Request<V>,
) -> Result<V, Diagnostic> {
    match request.await {
        Err(error) if error.kind() == ErrorKind::NotFound && has_packages(&monitor.catalog) => {}
        result => return result,
    }

    let discovery = monitor.pull().origins(&monitor.host).discovery;
    Box::pin(discovery.check_available(&monitor.host, V::SERVICE)).await?;
    Ok(V::default())
}

/// Whether a provider came without a registry's SHA256SUMS, as a private build does.
fn is_unpublished(catalog: &Catalog, entry: &EntryId) -> bool {
    catalog.get(entry).and_then(Entry::release).is_some_and(|release| !release.has_checksums())
}

/// Fails if the host that serves the files, usually not the registry, is down. One failed download
/// may just be a broken version, so this requests a version that was downloaded before.
async fn check_downloads<V: VersionList>(
    monitor: &UpstreamMonitor,
    list: &V,
) -> Result<(), Diagnostic> {
    let catalog = &monitor.catalog;
    let sample =
        catalog.entries().rfind(|entry| is_stored(catalog, entry) && list.offers(&entry.id()));

    if let Some(entry) = sample
        && let Err(error) = Box::pin(request_files(monitor, entry)).await
        && error.kind() == ErrorKind::Remote
    {
        return Err(error);
    }

    monitor.health().record_success(&catalog.id, RequestKind::Download);
    Ok(())
}

/// Requests the SHA256SUMS of a stored provider, or the package of a stored module.
async fn request_files(monitor: &UpstreamMonitor, entry: &Entry) -> Result<(), Diagnostic> {
    let source = (&monitor.catalog.id, entry.contents());

    if let (CatalogId::Provider(addr), EntryContents::Provider(release)) = source
        && let Some(platform) = release.packages.keys().next()
    {
        let id = release.package_id(addr, platform);
        monitor.pull().origins(addr.hostname()).source.package_meta(&id).await?;
    }

    if let (CatalogId::Module(addr), EntryContents::Module(release)) = source {
        monitor.compare_module(addr, release).await?;
    }

    Ok(())
}
