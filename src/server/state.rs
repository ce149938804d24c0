//! [`ServerState`]: the state that all requests share.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustls::ServerConfig;

use provender_foundation::address::Hostname;
use provender_mirror::{Catalog, CatalogId, Mirror};

use crate::access::ReloadableAccess;
use crate::access::host_check::HostPolicy;
use crate::activity::ActivityRecorder;
use crate::capacity::StorageCapacity;
use crate::catalogs::CatalogCache;
use crate::error::RequestError;
use crate::monitoring::access_log::LogFormat;
use crate::monitoring::damage::DamageCheck;
use crate::monitoring::metrics::Metrics;
use crate::monitoring::notices::OperatorNotices;
use crate::monitoring::readiness::Readiness;
use crate::page::{CatalogDirectory, DocumentationCache, SubmoduleIndex};
use crate::policy::ReloadablePolicy;
use crate::protocol::discovery::Namespaces;
use crate::protocol::git::Repositories;
use crate::pull_through::PullThrough;
use crate::reload::Reloadable;
use crate::settings::BaseUrl;
use crate::upload::PublishingOptions;

/// The mirror, settings and caches of a running server.
///
/// `startup` creates the state once, and all handlers and background tasks share it in an
/// `Arc`. Everything that must survive a restart is stored in the mirror, so several servers can
/// share one mirror.
pub(super) struct ServerState {
    pub(super) access: ReloadableAccess,
    pub(super) tls: Option<Arc<Reloadable<ServerConfig>>>,
    pub(super) host_check: HostPolicy,
    pub(super) readiness: Readiness,
    pub(super) namespaces: Namespaces,
    pub(super) directory: CatalogDirectory,
    pub(super) documentation: DocumentationCache,
    pub(super) submodules: SubmoduleIndex,
    pub(super) activity: ActivityRecorder,
    pub(super) notices: OperatorNotices,
    pub(super) damage: DamageCheck,
    pub(super) policy: ReloadablePolicy,
    pub(super) access_log: Option<LogFormat>,
    /// Where clients reach the proxy in front of the server.
    pub(super) public_url: Option<BaseUrl>,
    /// The host of `public_url`, as addresses have it.
    pub(super) public_host: Option<Hostname>,
    /// Where the server listens. `Server::bind` fills in a port that the system has chosen.
    pub(super) address: SocketAddr,
    /// How long a client may take for the handshake or the headers, or pause in a body.
    pub(super) timeout: Duration,
    pub(super) publishing: PublishingOptions,
    pub(super) metrics: Arc<Metrics>,
    /// `None` if the server serves only the packages that are already in its mirror.
    pub(super) pull_through: Option<PullThrough>,
    pub(super) capacity: StorageCapacity,
    pub(super) mirror: Mirror,
    pub(super) catalogs: CatalogCache,
    pub(super) repositories: Repositories,
}

impl ServerState {
    /// Whether `host` is an upstream registry.
    pub(super) fn pulls_from(&self, host: &Hostname) -> bool {
        self.pull_through.as_ref().is_some_and(|pull| pull.upstreams.registries.contains(host))
    }

    /// The catalog with its current statuses, which is empty if the mirror lacks it.
    pub(super) async fn catalog_or_empty(
        &self,
        id: &CatalogId,
    ) -> Result<Arc<Catalog>, RequestError> {
        // A new rule that denies only upstream versions changes no catalog.
        if self.pull_through.is_some() {
            self.policy.refresh_recorded(&self.mirror).await;
        }
        Ok(Arc::clone(&self.catalogs.get_or_empty(id, Instant::now()).await?.catalog))
    }
}
