//! Pull-through: a request for something that the mirror lacks adds it, as `mirror` would.
//!
//! The tools give a JSON request ten seconds and a package any time (facts/serving 2). So lists and
//! metadata come from the upstream without a download, and only the package's request stores it.
//!
//! - `upstreams` are the hosts that clients may name, and `origins` the clients that ask them.
//! - `tasks` runs the work that requests share, and `cache` keeps the responses of upstreams.
//! - `monitor` records the outages and changes of upstreams, in `health` and in the catalogs.
//! - `version_lists` asks registries for versions, and `checksums` keeps signed documents together.
//! - `providers` and `provider_lists` speak the provider protocols.
//! - `packages` downloads a provider package, and sends it to clients while it arrives. It also
//!   replaces deleted packages.
//! - `modules` speaks the module registry protocol, and `git` fetches repositories.
//! - `pull` is for `provender` as a client.

mod cache;
mod checksums;
mod confirm;
pub(super) mod git;
mod health;
pub(super) mod modules;
mod monitor;
mod origins;
mod packages;
mod provider_lists;
pub(super) mod providers;
pub(super) mod pull;
mod tasks;
mod upstreams;
mod version_lists;

use std::time::Duration;

use axum::http::StatusCode;

use provender_foundation::address::{Hostname, ModuleAddr, PackageId, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, warning, with_causes};
use provender_foundation::hash::{CommitId, Sha256Digest};
use provender_foundation::version::ModuleVersion;
use provender_mirror::catalog::Checksums;
use provender_mirror::{Catalog, CatalogId, Mirror};
use provender_packages::context::RunContext;
use provender_packages::module::ModuleResolver;
use provender_packages::provider::PackageMeta;
use provender_protocols::registry::AvailableVersions;

use crate::error::RequestError;
use crate::monitoring::metrics::Metrics;
use crate::protocol::modules::UpstreamVersions;
use crate::pull_through::cache::ResponseCache;
use crate::pull_through::git::FetchState;
use crate::pull_through::health::{RequestKind, UpstreamHealth};
use crate::pull_through::origins::{
    OriginClients, OriginFactory, open_origin_factory, origin_factory,
};
use crate::pull_through::packages::PullProgress;
use crate::pull_through::provider_lists::RecentLists;
use crate::pull_through::version_lists::VersionLists;

pub(super) use confirm::confirm_offered;
pub(super) use health::UpstreamState;
pub(super) use packages::pull_again;
pub(super) use tasks::SharedTasks;
pub(crate) use upstreams::Upstreams;

// How many downloads of each kind run at once. Further downloads wait.
const MAX_PROVIDER_DOWNLOADS: usize = 16;
const MAX_MODULE_DOWNLOADS: usize = 8;
const MAX_FETCHES: usize = 8;

/// How often the files of a provider are compared with its catalog.
const ADOPTION_INTERVAL: Duration = Duration::from_mins(1);

/// How long a request waits for an adoption, which then continues in the background.
const ADOPTION_WAIT: Duration = Duration::from_secs(2);

/// The state that all requests to a pull-through server share.
///
/// It exists only if pull-through is on, as part of `ServerState`. Clients can make the server pull
/// only from the hosts in `upstreams`. Concurrent requests for a package share one download, which
/// continues if the clients disconnect.
pub(super) struct PullThrough {
    pub(super) upstreams: Upstreams,
    pub(super) health: UpstreamHealth,
    origins: OriginFactory,
    /// The clients for the two public registries with `--open-public-packages`. They have no access to
    /// private sources.
    open_origins: Option<OriginFactory>,

    provider_versions: VersionLists<AvailableVersions>,
    provider_lists: RecentLists,
    provider_metas: ResponseCache<PackageId, PackageMeta>,
    provider_downloads: SharedTasks<PackageId, PullProgress>,
    /// The SHA256SUMS documents and signatures to which recent responses have linked, by package and digest.
    checksums: ResponseCache<(PackageId, Sha256Digest), Checksums>,
    /// The providers that were recently checked for packages that another program has stored.
    adoptions: ResponseCache<ProviderAddr, ()>,

    module_versions: VersionLists<UpstreamVersions>,
    module_subdirs: ResponseCache<(ModuleAddr, ModuleVersion), Option<String>>,
    module_downloads: SharedTasks<(ModuleAddr, ModuleVersion), Result<(), RequestError>>,
    git_fetches: SharedTasks<(CatalogId, Option<CommitId>), FetchState>,
}

impl PullThrough {
    /// `ttl` is how long a response of an upstream is used before it is requested again.
    pub(super) fn new(
        context: &RunContext<'_>,
        upstreams: Upstreams,
        ttl: Duration,
        opens_public_packages: bool,
    ) -> Result<Self, Diagnostic> {
        Ok(Self {
            origins: origin_factory(context, &upstreams)?,
            open_origins: opens_public_packages
                .then(|| open_origin_factory(context))
                .transpose()?,
            upstreams,
            health: UpstreamHealth::default(),
            provider_versions: VersionLists::new(ttl),
            provider_lists: RecentLists::default(),
            provider_metas: ResponseCache::new(ttl),
            provider_downloads: SharedTasks::new(MAX_PROVIDER_DOWNLOADS),
            // Keys contain the digest of their value, so entries never become stale.
            checksums: ResponseCache::new(Duration::MAX),
            adoptions: ResponseCache::new(ADOPTION_INTERVAL),
            module_versions: VersionLists::new(ttl),
            module_subdirs: ResponseCache::new(ttl),
            module_downloads: SharedTasks::new(MAX_MODULE_DOWNLOADS),
            git_fetches: SharedTasks::new(MAX_FETCHES),
        })
    }

    /// Creates new clients, without cached responses, for the packages of `host`. Their access
    /// depends only on `host` and not on the requester's token, because anybody can download a
    /// stored package that needs no token.
    fn origins(&self, host: &Hostname) -> OriginClients {
        self.origin_factory(host)()
    }

    fn origin_factory(&self, host: &Hostname) -> &OriginFactory {
        match &self.open_origins {
            Some(open) if host.is_public_registry() => open,
            Some(_) | None => &self.origins,
        }
    }

    fn module_origins(&self, addr: &ModuleAddr) -> ModuleResolver {
        let mut origins = self.origins(addr.hostname()).modules;

        // Act as `tofu` for its registry, because only `tofu` accepts an `oci://` location.
        if addr.hostname().for_comparison() == Tool::Tofu.default_host() {
            origins.downloader.tool = Tool::Tofu;
        }
        origins
    }

    /// Adopts the packages that another program has added for `addr`, unless that was tried
    /// recently. A failure is only logged, since the catalog can still be served.
    pub(crate) async fn adopt(&self, mirror: &Mirror, addr: &ProviderAddr) {
        if self.adoptions.fresh(addr).is_some() {
            return;
        }

        let mirror = mirror.clone();
        let provider = addr.clone();
        let work = async move {
            if let Err(error) = mirror.adopt_provider(&provider).await {
                tracing::warn!("{}", with_causes(&error));
            }
            Ok(())
        };

        let adopted = Box::pin(self.adoptions.get(addr.clone(), Box::pin(work)));
        if tokio::time::timeout(ADOPTION_WAIT, adopted).await.is_err() {
            tracing::info!("responding before `{addr}` is adopted");
        }
    }

    /// Whether the package's host is down, or a recent request for its list or files has failed.
    pub(super) fn is_upstream_down(&self, catalog: &Catalog) -> bool {
        let is_host_down = if matches!(catalog.id, CatalogId::Repository(_)) {
            git::parse_host(&catalog.name()).is_some_and(|host| self.health.is_down(&host))
        } else {
            catalog.id.registry().is_some_and(|host| self.health.is_down(host))
        };

        is_host_down
            || self.health.has_failed(&catalog.id, RequestKind::List)
            || self.health.has_failed(&catalog.id, RequestKind::Download)
    }
}

/// Logs and counts a failure for the package `subject`. The client does not get its message, which
/// may name private URLs.
fn upstream_error(metrics: &Metrics, subject: &str, error: &Diagnostic) -> RequestError {
    let kind = error.kind();
    if kind.is_unavailable() {
        tracing::debug!("{}", with_causes(error));
        return upstream_not_found();
    }

    // Omit the hints of a verification error, which name options that `serve` lacks. The notice for
    // the operator has the remedy.
    let hints = if kind == ErrorKind::Verification { Vec::new() } else { error.hints() };
    warning!("{subject}").caused_by(error).with_hints(hints).warn();

    if kind == ErrorKind::Local {
        return RequestError::internal("the server cannot store this");
    }

    metrics.upstream_errors.inc();
    let reason = if kind == ErrorKind::Verification {
        "the upstream's response failed verification; see the server's log"
    } else {
        "the request to the upstream failed; see the server's log"
    };
    RequestError::new(StatusCode::BAD_GATEWAY, reason)
}

fn upstream_not_found() -> RequestError {
    RequestError::new(StatusCode::NOT_FOUND, "not in this mirror or its upstream")
}

fn upstream_timeout() -> RequestError {
    RequestError::new(StatusCode::GATEWAY_TIMEOUT, "the upstream has not responded yet")
}
