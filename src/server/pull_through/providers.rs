//! The provider registry and network mirror protocols for what the mirror lacks.

use std::sync::Arc;
use std::time::Duration;

use axum::http::Method;
use axum::http::request::Parts;
use axum::response::Response;
use jiff::Timestamp;
use serde_json::{Value, json};

use crate::address::{PackageId, Platform, ProviderAddr, Tool, parse_packed_name};
use crate::diagnostic::Diagnostic;
use crate::hash::PackageHash;
use crate::mirror::catalog::ProviderRelease;
use crate::mirror::layout::provider_archive;
use crate::mirror::providers::{find_package, preview_package};
use crate::mirror::{Catalog, CatalogId, Contents, EntryId, MirrorPath, index};
use crate::provider::{ExpectedChecksums, PackageMeta};
use crate::registry::{ArchiveEntry, AvailableVersions, VersionDocument};
use crate::server::files::{entry_id, index_response};
use crate::server::metrics::Metrics;
use crate::server::pull_through::cache::ResponseCache;
use crate::server::pull_through::packages::{self, Progress};
use crate::server::pull_through::provider_lists::RecentLists;
use crate::server::pull_through::tasks::SharedTasks;
use crate::server::pull_through::{PullThrough, upstream_refusal, upstream_timeout};
use crate::server::refusal::Refusal;
use crate::server::routes::ServerState;
use crate::version::Version;

/// Further downloads wait.
const MAX_DOWNLOADS: usize = 16;
/// How many platforms are tried for the SHA256SUMS of a version. A registry may list some that it
/// does not have.
const MAX_PLATFORM_ATTEMPTS: usize = 3;

/// The tools give up on a JSON request after ten seconds (facts/serving 2.1).
const TIMEOUT: Duration = Duration::from_millis(7500);
/// How long a request waits for details that the mirror can do without.
const DETAILS_TIMEOUT: Duration = Duration::from_secs(3);

/// Platforms can have different SHA256SUMS documents, so the URL of one that is not stored says
/// whose it is.
const PLATFORM_PARAMETER: &str = "platform=";

/// What the server has from provider registries, and is getting from them.
#[derive(Debug)]
pub(super) struct ProviderUpstream {
    versions: ResponseCache<ProviderAddr, AvailableVersions>,
    lists: RecentLists,
    metas: ResponseCache<PackageId, PackageMeta>,
    pub(super) downloads: SharedTasks<PackageId, Progress>,
}

/// What a path in the directory of a provider stands for.
enum Resource {
    /// `versions` or `index.json`.
    List,
    /// `VERSION.json`.
    Archives(Version),
    /// `VERSION/download/OS/ARCH`.
    Metadata(PackageId),
    /// SHA256SUMS or its signature.
    Checksums(PackageId),
    Package(PackageId),
}

/// A provider whose registry is an upstream.
pub(super) struct Provider<'a> {
    pub(super) state: &'a Arc<ServerState>,
    pub(super) pull: &'a PullThrough,
    pub(super) addr: &'a ProviderAddr,
    /// With the current statuses. Empty if the mirror lacks the provider.
    pub(super) catalog: Arc<Catalog>,
}

/// Responds with the file `name` of the provider `id`. `None` if the mirror has to respond: because
/// it has the file, or because the upstream does not have it or is down.
pub(in crate::server) async fn get(
    state: &Arc<ServerState>,
    id: &CatalogId,
    name: &str,
    path: &MirrorPath,
    request: &Parts,
) -> Result<Option<Response>, Refusal> {
    let CatalogId::Provider(addr) = id else { return Ok(None) };
    let Some(provider) = Provider::find(state, addr).await? else { return Ok(None) };
    let Some(resource) = Resource::parse(addr, name, path, request) else { return Ok(None) };
    let is_stored = provider.has(&resource);
    let timeout = match &resource {
        // The catalog lacks the hashes of other platforms, which `tofu` locks (facts/providers 3.11).
        Resource::Metadata(_) if is_stored && is_from_opentofu(addr) => DETAILS_TIMEOUT,
        Resource::Metadata(_) | Resource::Checksums(_) | Resource::Package(_) if is_stored => {
            return Ok(None);
        }
        Resource::Package(id) if request.method != Method::HEAD => {
            return packages::send(&provider, id, request).await.map(Some);
        }
        Resource::List
        | Resource::Archives(_)
        | Resource::Metadata(_)
        | Resource::Checksums(_)
        | Resource::Package(_) => TIMEOUT,
    };
    let response = tokio::time::timeout(timeout, Box::pin(provider.respond(&resource, path))).await;
    match response.unwrap_or_else(|_| Err(upstream_timeout())) {
        Err(_) if is_stored => Ok(None),
        response => response.map(Some),
    }
}

/// Adds a package to the mirror, unless it is there or the rules forbid it.
pub(super) async fn pull_package(state: &Arc<ServerState>, id: &PackageId) -> Result<(), Refusal> {
    let provider = Provider::find(state, &id.addr).await?.ok_or_else(Refusal::not_found)?;
    if provider.has_package(id) { Ok(()) } else { packages::store(&provider, id).await }
}

impl ProviderUpstream {
    pub(super) fn new(ttl: Duration, metrics: &Metrics) -> Self {
        Self {
            versions: ResponseCache::new(ttl, metrics),
            lists: RecentLists::default(),
            metas: ResponseCache::new(ttl, metrics),
            downloads: SharedTasks::new(MAX_DOWNLOADS),
        }
    }
}

impl Resource {
    fn parse(addr: &ProviderAddr, name: &str, path: &MirrorPath, request: &Parts) -> Option<Self> {
        if matches!(name, "versions" | "index.json") {
            return Some(Self::List);
        }
        let Some(EntryId::Provider(version)) = entry_id(&CatalogId::Provider(addr.clone()), name)
        else {
            return None;
        };
        if name == format!("{version}.json") {
            return Some(Self::Archives(version));
        }
        let id = |platform| PackageId { addr: addr.clone(), version: version.clone(), platform };
        if let [_, "download", os, arch] = name.split('/').collect::<Vec<_>>()[..] {
            return format!("{os}_{arch}").parse().ok().map(id).map(Self::Metadata);
        }
        if name.trim_end_matches(".sig").ends_with("_SHA256SUMS") {
            let mut query = request.uri.query()?.split('&');
            let platform = query.find_map(|it| it.strip_prefix(PLATFORM_PARAMETER))?;
            return platform.parse().ok().map(id).map(Self::Checksums);
        }
        let (_, platform) = parse_packed_name(name.rsplit('/').next()?, addr.ty())?;
        Some(id(platform)).filter(|id| provider_archive(id) == *path).map(Self::Package)
    }
}

impl<'a> Provider<'a> {
    /// `None` unless the server pulls from the provider's host (promise 9).
    pub(super) async fn find(
        state: &'a Arc<ServerState>,
        addr: &'a ProviderAddr,
    ) -> Result<Option<Self>, Refusal> {
        let is_upstream = |pull: &&PullThrough| pull.upstreams.has_registry(addr.hostname());
        let Some(pull) = state.pull_through.as_ref().filter(is_upstream) else { return Ok(None) };
        let catalog = state.catalog_or_empty(&CatalogId::Provider(addr.clone())).await?;
        Ok(Some(Self { state, pull, addr, catalog }))
    }

    /// Whether the mirror can respond without its upstream.
    fn has(&self, resource: &Resource) -> bool {
        match resource {
            Resource::List => !self.catalog.is_empty(),
            Resource::Archives(version) => self.is_listed(version),
            Resource::Metadata(id) | Resource::Checksums(id) => {
                let is_checksummed = |(release, _): (&ProviderRelease, _)| {
                    release.checksummed().any(|(platform, _)| *platform == id.platform)
                };
                self.is_listed(&id.version)
                    && find_package(&self.catalog, id).is_some_and(is_checksummed)
            }
            Resource::Package(id) => self.has_package(id),
        }
    }

    fn has_package(&self, id: &PackageId) -> bool {
        self.is_listed(&id.version) && find_package(&self.catalog, id).is_some()
    }

    fn is_listed(&self, version: &Version) -> bool {
        let entry = self.catalog.get(&EntryId::Provider(version.clone()));
        entry.is_some_and(|entry| entry.status.is_listed())
    }

    /// Downloads no package.
    async fn respond(&self, resource: &Resource, path: &MirrorPath) -> Result<Response, Refusal> {
        let body = match resource {
            Resource::List => {
                return Ok(index_response(path, self.pull.providers.lists.get(self, path).await?));
            }
            Resource::Archives(version) => self.archives(version).await?.render().into(),
            Resource::Metadata(id) => {
                let meta = self.meta(id).await?;
                complete_metadata(&self.preview_file(&meta, path)?, &meta)
            }
            Resource::Checksums(id) => self.preview_file(&*self.meta(id).await?, path)?,
            Resource::Package(id) => {
                let meta = self.meta(id).await?;
                return self.verify(&meta).map(|_| packages::head(meta.size));
            }
        };
        Ok(index_response(path, body.into()))
    }

    /// The versions of the upstream. It is asked at once if its last list lacks a `required` one.
    pub(super) async fn versions(
        &self,
        required: Option<&Version>,
    ) -> Result<Arc<AvailableVersions>, Refusal> {
        let (origins, addr) = (self.pull.origins.clone(), self.addr.clone());
        let fetch = async move {
            let versions = origins.create().source.available_versions(&addr).await?;
            Ok(Arc::unwrap_or_clone(versions))
        };
        let is_enough = |list: &AvailableVersions| required.is_none_or(|it| list.get(it).is_some());
        self.pull.providers.versions.get_if(self.addr.clone(), is_enough, fetch).await
    }

    /// The upstream's metadata of a package, if the rules allow its version.
    async fn meta(&self, id: &PackageId) -> Result<Arc<PackageMeta>, Refusal> {
        self.check_version(&id.version).await?;
        let (origins, key) = (self.pull.origins.clone(), id.clone());
        let fetch = async move { Ok(origins.create().source.package_meta(&key).await?) };
        self.pull.providers.metas.get(id.clone(), fetch).await
    }

    /// Fails if a version is denied or too new.
    pub(super) async fn check_version(&self, version: &Version) -> Result<(), Refusal> {
        let entry = EntryId::Provider(version.clone());
        let date = async {
            let origins = self.pull.origins();
            origins.source.release_date(self.addr, version).await.map_err(Diagnostic::from)
        };
        let checked = self.state.policy.check_upstream(&self.catalog, &entry, date).await;
        checked.map_err(|error| upstream_refusal(&self.state.metrics, &error))?
    }

    /// Like [`Self::check_version`], without asking the upstream for a date.
    pub(super) fn check_status(
        &self,
        version: &Version,
        released: Option<Timestamp>,
    ) -> Result<(), Refusal> {
        let entry = EntryId::Provider(version.clone());
        let status = self.state.policy.status(&self.catalog, &entry, released);
        Refusal::blocked(&self.catalog, &entry, &status)
    }

    /// Checks all that can be checked without the package, and returns a catalog with only it.
    pub(super) fn verify(&self, meta: &PackageMeta) -> Result<Catalog, Refusal> {
        let ServerState { policy, metrics, .. } = &**self.state;
        self.check_status(&meta.id.version, meta.signed_at())?;
        preview_package(&self.catalog, meta, &policy.current().trust).map_err(|error| {
            upstream_refusal(metrics, &error.context(format!("cannot mirror {}", meta.id)))
        })
    }

    /// The index file that the mirror will have at `path` once it has the package.
    fn preview_file(&self, meta: &PackageMeta, path: &MirrorPath) -> Result<Vec<u8>, Refusal> {
        let preview = self.verify(meta)?;
        let mut files = preview.entries().flat_map(|entry| index::entry_files(&preview, entry));
        files.find(|file| file.path == *path).map(|file| file.bytes).ok_or_else(Refusal::not_found)
    }

    /// The stored archives of a version, and those in its SHA256SUMS (facts/serving 6.4).
    async fn archives(&self, version: &Version) -> Result<VersionDocument, Refusal> {
        self.check_status(version, None)?;
        let list = self.versions(Some(version)).await?;
        let mut platforms = list.get(version).ok_or_else(Refusal::not_found)?.platforms.clone();
        if platforms.is_empty() {
            platforms.push(Platform::current());
        }
        let id =
            |platform| PackageId { addr: self.addr.clone(), version: version.clone(), platform };
        let ids: Vec<PackageId> = platforms.into_iter().map(id).collect();
        let meta = self.any_meta(&ids).await?;
        self.verify(&meta)?;
        let listed = |id: &PackageId| {
            let digest = meta.shasums()?.parsed.find_package_digest(id);
            let digest = meta.announced_digest().filter(|_| meta.id == *id).or(digest)?;
            let entry = ArchiveEntry::new(index::archive_url(id), [PackageHash::zh(digest)]);
            Some((id.platform.clone(), entry))
        };
        let mut document = VersionDocument { archives: ids.iter().filter_map(listed).collect() };
        let entry = self.catalog.get(&EntryId::Provider(version.clone()));
        if let Some(Contents::Provider(release)) = entry.map(|it| &it.contents) {
            document.archives.extend(index::archives(self.addr, release).archives);
        }
        Ok(document)
    }

    async fn any_meta(&self, ids: &[PackageId]) -> Result<Arc<PackageMeta>, Refusal> {
        for id in ids.iter().rev().take(MAX_PLATFORM_ATTEMPTS) {
            match self.meta(id).await {
                Err(refusal) if refusal.is_unknown_path() => {}
                result => return result,
            }
        }
        Err(Refusal::not_found())
    }
}

fn is_from_opentofu(addr: &ProviderAddr) -> bool {
    addr.hostname().for_comparison() == Tool::Tofu.default_host()
}

/// Adds the platform to the URLs of the checksums, and the hashes that OpenTofu's registry reports.
fn complete_metadata(stored_form: &[u8], meta: &PackageMeta) -> Vec<u8> {
    let mut response: Value = serde_json::from_slice(stored_form).expect("the index file is JSON");
    for field in ["shasums_url", "shasums_signature_url"] {
        let url = response[field].as_str().unwrap_or_default();
        response[field] = format!("{url}?{PLATFORM_PARAMETER}{}", meta.id.platform).into();
    }
    if let ExpectedChecksums::Registry { packages, .. } = &meta.checksums
        && !packages.is_empty()
    {
        response["packages"] = json!(packages);
    }
    response.to_string().into()
}
