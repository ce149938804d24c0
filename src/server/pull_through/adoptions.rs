//! Records the provider packages that another program has stored in the mirror, when a client
//! requests that provider.

use std::time::Duration;

use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::with_causes;
use provender_mirror::Mirror;

use crate::pull_through::cache::ResponseCache;

/// How often the files of a provider are compared with its catalog.
const INTERVAL: Duration = Duration::from_mins(1);
/// How long a request waits for the adoption, which then continues in the background.
const MAX_WAIT: Duration = Duration::from_secs(2);

/// The providers that were recently checked for packages that another program has stored.
#[derive(Debug)]
pub(crate) struct RecentAdoptionChecks(ResponseCache<ProviderAddr, ()>);

impl RecentAdoptionChecks {
    pub(super) fn new() -> Self {
        Self(ResponseCache::new(INTERVAL))
    }

    /// Adopts the packages that another program has added for `addr`, unless that was tried
    /// recently. A failure is only logged, since the catalog can still be served.
    pub(crate) async fn adopt(&self, mirror: &Mirror, addr: &ProviderAddr) {
        if self.0.fresh(addr).is_some() {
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

        let adopted = Box::pin(self.0.get(addr.clone(), Box::pin(work)));
        if tokio::time::timeout(MAX_WAIT, adopted).await.is_err() {
            tracing::info!("responding before `{addr}` is adopted");
        }
    }
}
