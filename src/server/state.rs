//! [`ServerState`]: the state that all requests share, and the [`ServerOptions`] from which it is
//! made.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use rustls::ServerConfig;

use provender_foundation::address::Hostname;
use provender_mirror::{Catalog, CatalogId, Mirror};
use provender_protocols::git::GitClient;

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
use crate::pull_through::{PullThrough, PullThroughOptions};
use crate::reload::Reloadable;
use crate::routing::routes::parse_host;
use crate::settings::BaseUrl;
use crate::upload::PublishingOptions;

/// The mirror, settings and caches of a running server.
///
/// `Server::bind` creates the state once, and all handlers and background tasks share it in an
/// `Arc`. Everything that must survive a restart is stored in the mirror, so several servers can
/// share one mirror.
#[derive(Debug)]
pub(super) struct ServerState {
    pub(super) access: ReloadableAccess,
    pub(super) tls: Option<Reloadable<ServerConfig>>,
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
    pub(super) public_url: Option<BaseUrl>,
    /// The host of `public_url`, as addresses have it.
    pub(super) public_host: Option<Hostname>,
    /// The port on which the server listens.
    pub(super) port: u16,
    pub(super) publishing: PublishingOptions,
    pub(super) metrics: Metrics,
    pub(super) pull_through: Option<PullThrough>,
    pub(super) capacity: StorageCapacity,
    pub(super) mirror: Mirror,
    pub(super) catalogs: CatalogCache,
    pub(super) repositories: Repositories,
}

impl ServerState {
    pub(super) fn new(mirror: Mirror, options: ServerOptions, port: u16) -> Self {
        let capacity =
            StorageCapacity::new(options.pull_through.as_ref().and_then(|pull| pull.max_size));
        let notices = OperatorNotices::default();
        let catalogs = CatalogCache::new(mirror.clone(), options.policy.clone(), notices.clone());

        Self {
            access: options.access,
            tls: options.tls,
            host_check: options.host_check,
            readiness: Readiness::default(),
            namespaces: Namespaces::default(),
            directory: CatalogDirectory::default(),
            documentation: DocumentationCache::default(),
            submodules: SubmoduleIndex::default(),
            pull_through: options.pull_through.map(PullThrough::new),
            activity: options.activity,
            policy: options.policy,
            access_log: options.access_log,
            public_host: options
                .public_url
                .as_ref()
                .and_then(|url| parse_host(url.as_url().authority())),
            public_url: options.public_url,
            port,
            publishing: options.publishing,
            notices,
            damage: DamageCheck::new(),
            capacity,
            catalogs,
            repositories: Repositories::new(options.git),
            metrics: Metrics::default(),
            mirror,
        }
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
        Ok(Arc::clone(&self.catalogs.get_or_empty(id).await?.catalog))
    }
}

/// The configuration of a server.
#[derive(Debug)]
pub(crate) struct ServerOptions {
    pub(crate) access: ReloadableAccess,
    pub(crate) host_check: HostPolicy,
    pub(crate) activity: ActivityRecorder,
    pub(crate) policy: ReloadablePolicy,
    pub(crate) access_log: Option<LogFormat>,
    /// Where clients reach the proxy in front of the server.
    pub(crate) public_url: Option<BaseUrl>,
    /// `None` if the server serves only the packages that are already in its mirror.
    pub(crate) pull_through: Option<PullThroughOptions>,
    pub(crate) publishing: PublishingOptions,
    pub(crate) listen: SocketAddr,
    pub(crate) tls: Option<Reloadable<ServerConfig>>,
    /// How long a client may take for the handshake or the headers, or pause in a body.
    pub(crate) timeout: Duration,
    /// Runs git on the server's temporary clones of mirrored repositories.
    pub(crate) git: GitClient,
}
