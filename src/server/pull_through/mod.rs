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
//! - `adoptions` records the provider packages that another program has stored.

mod adoptions;
mod cache;
mod checksums;
mod confirm;
pub(super) mod git;
mod health;
pub(super) mod modules;
mod monitor;
pub(super) mod origins;
mod packages;
mod provider_lists;
pub(super) mod providers;
pub(super) mod pull;
mod tasks;
mod upstreams;
mod version_lists;

use std::time::Duration;

use axum::http::StatusCode;

pub(super) use confirm::confirm_offered;
pub(super) use health::UpstreamState;
pub(crate) use origins::{OriginClients, OriginFactory};
pub(super) use packages::pull_again;
pub(super) use tasks::SharedTasks;
pub(crate) use upstreams::Upstreams;

use provender_foundation::address::{Hostname, ModuleAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, warning, with_causes};
use provender_mirror::{Catalog, CatalogId};
use provender_packages::module::ModuleResolver;

use crate::error::RequestError;
use crate::monitoring::metrics::Metrics;
use crate::pull_through::adoptions::RecentAdoptionChecks;
use crate::pull_through::checksums::IssuedChecksums;
use crate::pull_through::git::GitUpstream;
use crate::pull_through::health::{RequestKind, UpstreamHealth};
use crate::pull_through::modules::ModuleUpstream;
use crate::pull_through::providers::ProviderUpstream;

/// The settings of pull-through.
#[derive(Debug)]
pub(crate) struct PullThroughOptions {
    pub(crate) upstreams: Upstreams,
    /// How long a response of an upstream is used before it is requested again.
    pub(crate) ttl: Duration,
    /// The limit for all packages in the mirror, in bytes.
    pub(crate) max_size: Option<u64>,
    pub(crate) origins: OriginFactory,
    /// The clients for the two public registries with `--open-public-packages`. They have no access
    /// to private sources.
    pub(crate) open_origins: Option<OriginFactory>,
}

/// The state that all requests to a pull-through server share.
///
/// It exists only if pull-through is on, as part of `ServerState`. Clients can make the server pull
/// only from the hosts in `upstreams`. Concurrent requests for a package share one download, which
/// continues if the clients disconnect.
#[derive(Debug)]
pub(super) struct PullThrough {
    pub(super) upstreams: Upstreams,
    pub(super) health: UpstreamHealth,
    pub(super) checksums: IssuedChecksums,
    pub(super) adoptions: RecentAdoptionChecks,
    origins: OriginFactory,
    open_origins: Option<OriginFactory>,
    providers: ProviderUpstream,
    modules: ModuleUpstream,
    git: GitUpstream,
}

impl PullThrough {
    pub(super) fn new(options: PullThroughOptions) -> Self {
        let PullThroughOptions { upstreams, ttl, origins, open_origins, .. } = options;
        Self {
            upstreams,
            origins,
            open_origins,
            health: UpstreamHealth::default(),
            checksums: IssuedChecksums::new(),
            adoptions: RecentAdoptionChecks::new(),
            providers: ProviderUpstream::new(ttl),
            modules: ModuleUpstream::new(ttl),
            git: GitUpstream::new(),
        }
    }

    /// Creates new clients, without cached responses, for the packages of `host`. Their access
    /// depends only on `host` and not on the requester's token, because anybody can download a
    /// stored package that needs no token.
    fn origins(&self, host: &Hostname) -> OriginClients {
        self.origin_factory(host).create()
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
    if kind == ErrorKind::NotFound {
        tracing::debug!("{}", with_causes(error));
        return upstream_not_found();
    }

    // Omit the hints of a verification error, which name options that `serve` lacks. The notice for
    // the operator has the remedy.
    let hints = if kind == ErrorKind::Verification { Vec::new() } else { error.hints() };
    warning!("{subject}").caused_by(error).with_hints(hints).warn();

    if kind == ErrorKind::Local {
        return RequestError::new(
            StatusCode::INTERNAL_SERVER_ERROR,
            "the server cannot store this",
        );
    }

    metrics.upstream_error();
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
