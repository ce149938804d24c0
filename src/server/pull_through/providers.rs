//! The provider registry and network mirror protocols for packages that the mirror lacks.

use std::sync::Arc;
use std::time::Duration;

use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use futures_util::{FutureExt as _, StreamExt as _, stream};
use jiff::Timestamp;

use provender_foundation::address::{PackageId, Platform, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Classify as _, Diagnostic, Hint, shell};
use provender_foundation::hash::PackageHash;
use provender_foundation::version::Version;
use provender_mirror::index::{self, FileUrls as _};
use provender_mirror::layout::provider_archive;
use provender_mirror::providers::preview_package;
use provender_mirror::trust::TrustError;
use provender_mirror::{Catalog, CatalogId, Entry, EntryId};
use provender_packages::provider::{
    ExpectedChecksums, PackageMeta, PackageSource, ReleaseChecksums,
};
use provender_protocols::registry::{
    ArchiveEntry, AvailableVersions, PackageResponse, VersionDocument,
};

use crate::error::RequestError;
use crate::protocol::providers::checksums;
use crate::protocol::reply::{Reply, Urls, to_json};
use crate::pull_through::checksums::{find_checksums, has_digest};
use crate::pull_through::health::RequestKind;
use crate::pull_through::monitor::UpstreamMonitor;
use crate::pull_through::{PullThrough, packages, upstream_error, upstream_timeout};
use crate::routing::routes::{ChecksumsRoute, ProviderRoute};
use crate::state::ServerState;

/// How many platforms are tried for the SHA256SUMS of a version. A registry may list some that it
/// does not have.
const MAX_PLATFORM_ATTEMPTS: usize = 3;
/// How many platforms are requested at once, if each has its own SHA256SUMS.
const MAX_METADATA_REQUESTS: usize = 8;

/// How long a metadata request waits for the upstream. The tools give up on a JSON request after
/// ten seconds (facts/serving 2.1).
const TIMEOUT: Duration = Duration::from_millis(7500);
/// How long a request for a stored package waits for optional metadata from the upstream.
const DETAILS_TIMEOUT: Duration = Duration::from_secs(3);

/// A provider whose registry is an upstream.
pub(crate) struct Provider<'a> {
    pub(super) state: &'a Arc<ServerState>,
    pub(super) pull: &'a PullThrough,
    pub(super) addr: &'a ProviderAddr,
    /// The catalog with the policy applied. Empty if the mirror lacks the provider.
    pub(super) catalog: Arc<Catalog>,
}

impl<'a> Provider<'a> {
    /// Returns `None` unless the provider may be pulled; see [`ServerState::upstream_of`].
    pub(crate) async fn new(
        state: &'a Arc<ServerState>,
        addr: &'a ProviderAddr,
        catalog: &Arc<Catalog>,
    ) -> Option<Self> {
        let pull = state.upstream_of(addr.hostname(), catalog).await?;
        Some(Self { state, pull, addr, catalog: Arc::clone(catalog) })
    }

    /// Like [`Self::new`], with the current catalog. Fails with 404 if the provider may not be pulled.
    pub(super) async fn find(
        state: &'a Arc<ServerState>,
        addr: &'a ProviderAddr,
    ) -> Result<Self, RequestError> {
        let catalog = state.catalog_or_empty(&CatalogId::Provider(addr.clone())).await?;
        Self::new(state, addr, &catalog).await.ok_or_else(RequestError::not_found)
    }

    /// Whether the upstream may have more for `route` than the mirror.
    pub(crate) fn is_needed(&self, route: &ProviderRoute) -> bool {
        match route {
            ProviderRoute::List(_) | ProviderRoute::Archives(_) => true,
            ProviderRoute::Release(version) => {
                let entry = self.catalog.get(&EntryId::Provider(version.clone()));
                entry.and_then(Entry::released).is_none()
            }
            ProviderRoute::Metadata(id) => !self.is_stored(route) || self.lacks_reported(id),
            ProviderRoute::Checksums(_) | ProviderRoute::Package(_) => !self.is_stored(route),
        }
    }

    /// Whether the mirror can respond without its upstream.
    pub(crate) fn is_stored(&self, route: &ProviderRoute) -> bool {
        match route {
            ProviderRoute::List(_) => !self.catalog.has_only_denials(),
            ProviderRoute::Release(version) | ProviderRoute::Archives(version) => {
                self.is_listed(version)
            }
            ProviderRoute::Metadata(id) => self.has_checksums(id),
            ProviderRoute::Checksums(route) => route.package(self.addr).is_none_or(|id| {
                self.has_checksums(&id) && has_digest(&self.catalog, &id, route.digest)
            }),
            ProviderRoute::Package(id) => self.has_package(id),
        }
    }

    fn has_checksums(&self, id: &PackageId) -> bool {
        let Some((release, _)) = self.catalog.package(id) else { return false };

        self.is_listed(&id.version) && release.checksummed_package(&id.platform).is_some()
    }

    /// Whether the catalog lacks the hashes that OpenTofu's registry reports for all platforms,
    /// which `tofu` writes to lock files (facts/providers 3.11).
    fn lacks_reported(&self, id: &PackageId) -> bool {
        self.addr.hostname().for_comparison() == Tool::Tofu.default_host()
            && self
                .catalog
                .package(id)
                .is_none_or(|(release, _)| release.reported_with(&id.platform).is_none())
    }

    pub(super) fn has_package(&self, id: &PackageId) -> bool {
        self.is_listed(&id.version) && self.catalog.package(id).is_some()
    }

    fn is_listed(&self, version: &Version) -> bool {
        self.catalog.is_listed(&EntryId::Provider(version.clone()))
    }

    /// Responds with the help of the upstream.
    pub(crate) async fn get(
        &self,
        route: &ProviderRoute,
        urls: &Urls<'_>,
        request: &Parts,
    ) -> Result<Reply, RequestError> {
        if let ProviderRoute::Package(id) = route
            && request.method != Method::HEAD
        {
            return packages::send(self, id, request).await.map(Reply::Package);
        }

        if self.is_stored(route) && !matches!(route, ProviderRoute::List(_)) {
            return self.respond_with_details(route, urls).await;
        }

        let reply = tokio::time::timeout(TIMEOUT, self.respond(route, urls)).await;
        reply.unwrap_or_else(|_| Err(upstream_timeout()))
    }

    /// Like [`Self::respond`] for a stored version, so it does not wait for an upstream that is
    /// down.
    async fn respond_with_details(
        &self,
        route: &ProviderRoute,
        urls: &Urls<'_>,
    ) -> Result<Reply, RequestError> {
        let health = &self.pull.health;
        let reply = self.respond(route, urls);

        if health.expects_failure(self.addr.hostname(), &self.catalog.id)
            || health.has_failed(&self.catalog.id, RequestKind::Details)
        {
            // Poll once, which returns a cached response or starts the upstream request in the
            // background.
            return reply.now_or_never().unwrap_or_else(|| Err(upstream_timeout()));
        }

        // The list of archives gets the full timeout, because clients need it to install the
        // platforms that are not stored.
        let is_optional = matches!(route, ProviderRoute::Metadata(_));
        let timeout = if is_optional { DETAILS_TIMEOUT } else { TIMEOUT };

        tokio::time::timeout(timeout, reply).await.unwrap_or_else(|_| {
            health.record_failure(&self.catalog, RequestKind::Details);
            Err(upstream_timeout())
        })
    }

    pub(super) fn monitor(&self) -> UpstreamMonitor {
        UpstreamMonitor::new(self.state, self.addr.hostname(), &self.catalog)
    }

    /// Responds from the upstream's metadata, without downloading a package.
    async fn respond(&self, route: &ProviderRoute, urls: &Urls<'_>) -> Result<Reply, RequestError> {
        match route {
            ProviderRoute::List(format) => {
                self.pull.provider_lists.get(self, *format).await.map(Reply::List)
            }
            ProviderRoute::Release(version) => {
                self.release_date(version).await.map(Reply::ReleaseDate)
            }
            ProviderRoute::Archives(version) => {
                Ok(Reply::Metadata(to_json(&self.archives(version, urls).await?)))
            }
            ProviderRoute::Metadata(id) => {
                Ok(Reply::Metadata(to_json(&self.metadata(id, urls).await?)))
            }
            ProviderRoute::Checksums(route) => self.checksums(route).await,
            ProviderRoute::Package(id) => {
                let meta = self.meta(id).await?;
                self.verify(&meta)?;
                Ok(Reply::Package(packages::head(meta.size)))
            }
        }
    }

    /// The upstream's version list. It is requested again if it lacks the `required` version.
    pub(super) async fn versions(
        &self,
        required: Option<&Version>,
    ) -> Result<Arc<AvailableVersions>, RequestError> {
        let request = || {
            let origins = Arc::clone(self.pull.origin_factory(self.addr.hostname()));
            let addr = self.addr.clone();
            let request = async move {
                let versions = origins().source.available_versions(&addr).await?;
                Ok::<_, Diagnostic>(Arc::unwrap_or_clone(versions))
            };
            request.boxed()
        };

        let required = required.cloned().map(EntryId::Provider);
        self.pull.provider_versions.get(self.monitor(), required, request).await
    }

    /// The upstream's metadata of a package, if the rules allow its version.
    async fn meta(&self, id: &PackageId) -> Result<Arc<PackageMeta>, RequestError> {
        self.check_version(&id.version).await?;

        let is_stored = self.is_listed(&id.version);
        let kind = if is_stored { RequestKind::Details } else { RequestKind::Download };
        let fetch = fetch_meta(self.monitor(), id.clone(), kind);
        self.pull.provider_metas.get(id.clone(), Box::pin(fetch)).await
    }

    /// Responds with the upstream's SHA256SUMS or signature, when the mirror does not store the
    /// requested file.
    async fn checksums(&self, route: &ChecksumsRoute) -> Result<Reply, RequestError> {
        let id = route.package(self.addr).ok_or_else(RequestError::not_found)?;
        self.check_status(&id.version, None)?;

        let key = route.digest.map(|digest| (id.clone(), digest));
        if let Some(issued) = key.and_then(|key| self.pull.checksums.fresh(&key)) {
            return Ok(Reply::Checksums(index::checksums_file(&issued, route.part).into()));
        }

        // Another replica may have issued the URL, so get the checksums from the upstream.
        let meta = self.meta(&id).await?;
        let preview = self.verify(&meta)?;
        if !has_digest(&preview, &id, route.digest) {
            let reason = "the publisher has just signed this version again; try again";
            return Err(RequestError::new(StatusCode::CONFLICT, reason));
        }

        checksums(&preview, route)
    }

    async fn release_date(&self, version: &Version) -> Result<Option<Timestamp>, RequestError> {
        let entry = EntryId::Provider(version.clone());
        let request = self.request_date(version);

        let date = self.state.policy.upstream_date(&self.catalog, &entry, request).await;
        date.map_err(|error| upstream_error(&self.state.metrics, &self.catalog.name(), &error))
    }

    async fn request_date(&self, version: &Version) -> Result<Option<Timestamp>, Diagnostic> {
        let origins = self.pull.origins(self.addr.hostname());
        Ok(origins.source.release_date(self.addr, version).await?)
    }

    /// Fails if a version is denied or too new.
    pub(super) async fn check_version(&self, version: &Version) -> Result<(), RequestError> {
        let entry = EntryId::Provider(version.clone());
        let date = self.request_date(version);

        let checked = self.state.policy.check_upstream(&self.catalog, &entry, date).await;
        checked.map_err(|error| {
            if self.is_listed(version) {
                self.pull.health.record_failure(&self.catalog, RequestKind::Details);
                return upstream_error(&self.state.metrics, &self.catalog.name(), &error);
            }
            self.monitor().pull_failed(&entry, &error)
        })?
    }

    /// Like [`Self::check_version`], without asking the upstream for a date.
    pub(super) fn check_status(
        &self,
        version: &Version,
        released: Option<Timestamp>,
    ) -> Result<(), RequestError> {
        let entry = EntryId::Provider(version.clone());
        let status = self.state.policy.status(&self.catalog, &entry, released);
        RequestError::blocked(&self.catalog, &entry, &status)
    }

    /// Runs the checks that need no download, and returns a catalog with only this package.
    pub(super) fn verify(&self, meta: &PackageMeta) -> Result<Catalog, RequestError> {
        self.check_status(&meta.id.version, meta.signed_at())?;

        let rules = self.state.policy.current();
        preview_package(&self.catalog, meta, &rules.trust).map_err(|error| self.refuse(meta, error))
    }

    /// Logs why a package is refused, with the remedy.
    fn refuse(&self, meta: &PackageMeta, error: Diagnostic) -> RequestError {
        let PackageId { addr, version, platform } = &meta.id;
        let entry = EntryId::Provider(version.clone());

        let trust = self.state.policy.current().trust.for_adding_to(&self.catalog);
        let signer = meta.shasums().and_then(|sums| sums.verified.signer());
        let Err(untrusted) = trust.check_signer(addr, signer) else {
            let error = error.context(format!("cannot mirror {}", meta.id));
            return self.monitor().pull_failed(&entry, &error);
        };

        let confirm = "confirm the key through a channel other than the registry";
        let remedy = if !matches!(untrusted, TrustError::NewKey { .. }) {
            untrusted.hints().iter().filter_map(Hint::plain_text).collect()
        } else if trust.named.fingerprints(addr).is_empty() {
            let command = shell::literal("provender mirror")
                .value(format!("{addr}@{version}"))
                .option("--platform", platform)
                .literal("--to MIRROR --accept-new-keys");
            format!("{confirm}, then run {command}")
        } else {
            format!("{confirm}, then add it to the file that `--keys` names")
        };

        self.state.metrics.upstream_errors.inc();
        self.monitor().report_refusal(&entry, untrusted.to_string(), remedy);
        RequestError::new(StatusCode::BAD_GATEWAY, format!("{untrusted}; see the server's log"))
    }

    /// The registry's response about a package, with the hashes that OpenTofu's registry reports.
    async fn metadata(
        &self,
        id: &PackageId,
        urls: &Urls<'_>,
    ) -> Result<PackageResponse, RequestError> {
        let meta = self.meta(id).await?;
        let preview = self.verify(&meta)?;

        // The sums, the signature and the key must all be the stored ones, or all the upstream's.
        let catalog = if self.has_checksums(id) { &*self.catalog } else { &preview };
        let mut response = self.pull.package_response(catalog, id, urls)?;

        // The reported hashes belong to the upstream's SHA256SUMS, so add them only if we serve
        // that.
        let document = |catalog| find_checksums(catalog, id).map(|sums| &sums.document);
        if let ExpectedChecksums::Registry { packages, .. } = &meta.checksums
            && document(catalog) == document(&preview)
        {
            response.packages.clone_from(packages);
        }

        Ok(response)
    }

    /// The network mirror's `VERSION.json`: the stored archives, and the archives in the upstream's
    /// SHA256SUMS (facts/serving 6.4).
    async fn archives(
        &self,
        version: &Version,
        urls: &Urls<'_>,
    ) -> Result<VersionDocument, RequestError> {
        self.check_status(version, None)?;

        let list = self.versions(Some(version)).await?;
        let mut platforms =
            list.get(version).ok_or_else(RequestError::not_found)?.platforms.clone();
        if platforms.is_empty() {
            platforms.push(Platform::current());
        }

        let id =
            |platform| PackageId { addr: self.addr.clone(), version: version.clone(), platform };
        let ids: Vec<PackageId> = platforms.into_iter().map(id).collect();
        let meta = self.any_meta(&ids).await?;
        self.verify(&meta)?;

        // A document with only one file says nothing about the other platforms.
        let may_be_separate = meta.shasums().is_some_and(ReleaseChecksums::may_be_separate);
        let separate = if may_be_separate { self.verified_metas(&ids).await? } else { Vec::new() };

        let listed = |id: &PackageId| {
            let meta = separate.iter().find(|own| own.id == *id).unwrap_or(&meta);
            let digest = meta.shasums()?.parsed.find_package_digest(id);
            let announced = if meta.id == *id { meta.announced_digest() } else { None };
            let digest = announced.or(digest)?;

            let entry =
                ArchiveEntry::new(urls.file(&provider_archive(id)), [PackageHash::zh(digest)]);
            Some((id.platform.clone(), entry))
        };
        let mut document = VersionDocument { archives: ids.iter().filter_map(listed).collect() };

        if let Some(release) = self.catalog.release(version) {
            document.archives.extend(index::archives(self.addr, release, urls).archives);
        }

        Ok(document)
    }

    /// The metadata of the packages in `ids` for which the upstream responds. Fails if one is refused.
    async fn verified_metas(
        &self,
        ids: &[PackageId],
    ) -> Result<Vec<Arc<PackageMeta>>, RequestError> {
        let requests: Vec<_> = ids.iter().map(|id| self.meta(id)).collect();
        let mut responses = stream::iter(requests).buffered(MAX_METADATA_REQUESTS);

        let mut metas = Vec::new();
        while let Some(response) = responses.next().await {
            // A failed request is logged, and must not stop the clients on other platforms.
            let Ok(meta) = response else { continue };

            self.verify(&meta)?;
            metas.push(meta);
        }

        Ok(metas)
    }

    async fn any_meta(&self, ids: &[PackageId]) -> Result<Arc<PackageMeta>, RequestError> {
        for id in ids.iter().rev().take(MAX_PLATFORM_ATTEMPTS) {
            match self.meta(id).await {
                Err(error) if error.is_unknown_path() => {}
                result => return result,
            }
        }

        Err(RequestError::not_found())
    }
}

async fn fetch_meta(
    monitor: UpstreamMonitor,
    id: PackageId,
    kind: RequestKind,
) -> Result<PackageMeta, RequestError> {
    let entry = EntryId::Provider(id.version.clone());
    let origins = monitor.pull().origins(id.addr.hostname());
    let request = async { origins.source.package_meta(&id).await.map_err(Diagnostic::from) };

    let meta = monitor.watch_package(kind, request).await.map_err(|error| match kind {
        RequestKind::Download => monitor.pull_failed(&entry, &error),
        RequestKind::List | RequestKind::Details => {
            upstream_error(&monitor.state.metrics, &monitor.catalog.name(), &error)
        }
    })?;

    if is_replaced(&monitor.catalog, &meta) {
        monitor.record_replaced(&entry).await;
    }

    Ok(meta)
}

/// Whether the SHA256SUMS of `meta` has another digest for a stored package of its version.
fn is_replaced(catalog: &Catalog, meta: &PackageMeta) -> bool {
    let Some(release) = catalog.release(&meta.id.version) else { return false };
    let Some(sums) = meta.shasums() else { return false };

    release.packages.iter().any(|(platform, package)| {
        let id = PackageId { platform: platform.clone(), ..meta.id.clone() };
        sums.parsed.find_package_digest(&id).is_some_and(|digest| digest != package.sha256)
    })
}
