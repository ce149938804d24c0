//! Asks an upstream which services it offers.

use std::sync::Arc;
use std::time::Duration;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::with_causes;
use provender_protocols::registry::Services;

use crate::pull_through::PullThrough;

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
