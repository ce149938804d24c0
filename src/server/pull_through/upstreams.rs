//! The hosts from which clients can make the server fetch. Without this list, a client could reach
//! any host through the server (promise 9).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use provender_foundation::address::{Hostname, Tool};
use provender_foundation::diagnostic::with_causes;
use provender_protocols::registry::Services;

use crate::pull_through::PullThrough;

const DEFAULT_GIT_HOST: &str = "github.com";

/// The two public registries, GitHub, and the hosts that the operator names.
pub(crate) struct Upstreams {
    pub(crate) registries: BTreeSet<Hostname>,
    pub(crate) git_hosts: BTreeSet<Hostname>,
}

impl Upstreams {
    /// The default upstreams and the `named` hosts, each of which may be both a registry and a git
    /// server.
    pub(crate) fn new(named: &[Hostname]) -> Self {
        let with_defaults = |defaults: &[&str]| {
            let defaults = defaults.iter().map(|host| host.parse().expect("a valid hostname"));
            defaults.chain(named.iter().cloned()).collect()
        };

        Self {
            registries: with_defaults(&Tool::ALL.map(Tool::default_host)),
            git_hosts: with_defaults(&[DEFAULT_GIT_HOST]),
        }
    }

    /// Like [`Self::new`], without the default hosts.
    pub(crate) fn only(named: &[Hostname]) -> Self {
        let hosts: BTreeSet<_> = named.iter().cloned().collect();

        // GitHub is not a registry, and the public registries are not git servers.
        let defaults = Self::new(&[]);
        Self { registries: &hosts - &defaults.git_hosts, git_hosts: &hosts - &defaults.registries }
    }

    /// The registries and git servers, sorted.
    pub(crate) fn hosts(&self) -> impl Iterator<Item = &Hostname> {
        self.registries.union(&self.git_hosts)
    }

    /// Whether `host` is an upstream without being named.
    pub(crate) fn is_default(host: &Hostname) -> bool {
        Self::new(&[]).hosts().any(|default| default == host)
    }
}

/// The tools use the same timeout for service discovery.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout for a host whose last request has failed.
const OUTAGE_TIMEOUT: Duration = Duration::from_secs(1);

impl PullThrough {
    /// Runs service discovery on the upstream `host`. Returns `None` if the host is down, or its
    /// response is invalid.
    pub(crate) async fn services(&self, host: &Hostname) -> Option<Arc<Services>> {
        let timeout = if self.health.is_down(host) { OUTAGE_TIMEOUT } else { TIMEOUT };

        let registry = self.origins(host).modules.registry?;
        let response = tokio::time::timeout(timeout, registry.discovery().services(host)).await;

        response.ok()?.inspect_err(|error| tracing::info!("{}", with_causes(error))).ok()
    }
}
