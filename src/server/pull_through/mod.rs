//! Pull-through: a request for something that the mirror lacks adds it, as `mirror` would.
//!
//! The tools give a JSON request ten seconds and a package any time (facts/serving 2). So lists and
//! metadata come from the upstream without a download, and only the package's request stores it.
//!
//! - `upstreams` are the hosts that clients may name, and `origins` the clients that ask them.
//! - `tasks` runs the work that requests share, and `cache` keeps the responses of upstreams.
//! - `providers` and `provider_lists` speak the provider protocols.
//! - `packages` downloads a provider package, and sends it to clients while it arrives.
//! - `modules` speaks the module registry protocol, and `git` fetches repositories.
//! - `pull` is for `provender` as a client.

mod cache;
pub(super) mod git;
pub(super) mod modules;
mod origins;
mod packages;
mod provider_lists;
pub(super) mod providers;
pub(super) mod pull;
mod tasks;
mod upstreams;

use std::time::Duration;

use axum::http::StatusCode;

pub(crate) use origins::{OriginFactory, Origins};
pub(crate) use upstreams::Upstreams;

use crate::diagnostic::{Diagnostic, ExitCode, with_causes};
use crate::server::metrics::Metrics;
use crate::server::pull_through::git::GitUpstream;
use crate::server::pull_through::modules::ModuleUpstream;
use crate::server::pull_through::providers::ProviderUpstream;
use crate::server::refusal::Refusal;

/// Where a server gets what its mirror lacks.
#[derive(Debug)]
pub(crate) struct PullThroughOptions {
    pub(crate) upstreams: Upstreams,
    /// How long a response of an upstream is used before it is requested again.
    pub(crate) ttl: Duration,
    pub(crate) origins: OriginFactory,
}

/// What the requests to a pull-through server share.
#[derive(Debug)]
pub(super) struct PullThrough {
    pub(super) upstreams: Upstreams,
    origins: OriginFactory,
    providers: ProviderUpstream,
    modules: ModuleUpstream,
    git: GitUpstream,
}

impl PullThrough {
    pub(super) fn new(options: PullThroughOptions, metrics: &Metrics) -> Self {
        let PullThroughOptions { upstreams, ttl, origins } = options;
        Self {
            upstreams,
            origins,
            providers: ProviderUpstream::new(ttl, metrics),
            modules: ModuleUpstream::new(ttl, metrics),
            git: GitUpstream::new(ttl),
        }
    }

    /// Clients that remember no earlier response.
    fn origins(&self) -> Origins {
        self.origins.create()
    }
}

/// Logs and counts a failure. The client does not get its message, which may name private URLs.
fn upstream_refusal(metrics: &Metrics, error: &Diagnostic) -> Refusal {
    let kind = error.exit_code();
    if kind == ExitCode::NotFound {
        tracing::debug!("{}", with_causes(error));
        return Refusal::new(StatusCode::NOT_FOUND, "not in this mirror or its upstream");
    }
    tracing::warn!("{}", with_causes(error));
    if kind == ExitCode::Local {
        return Refusal::new(StatusCode::INTERNAL_SERVER_ERROR, "the server cannot store this");
    }
    metrics.upstream_error();
    let reason = if kind == ExitCode::Verification {
        "the upstream's response failed verification; see the server's log"
    } else {
        "the request to the upstream failed; see the server's log"
    };
    Refusal::new(StatusCode::BAD_GATEWAY, reason)
}

fn upstream_timeout() -> Refusal {
    Refusal::new(StatusCode::GATEWAY_TIMEOUT, "the upstream has not responded yet")
}
