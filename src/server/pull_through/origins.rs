//! The clients for upstream requests. They cache responses for as long as they exist, so each task
//! creates new clients.

use std::fmt;
use std::sync::Arc;

use provender_foundation::address::Tool;
use provender_packages::module::ModuleResolver;
use provender_packages::provider::{
    PackageSizes, PackageSource, ProviderDownloader, SignaturePolicy,
};
use provender_packages::report::Reporter;
use provender_protocols::http::{Client, RetryPolicy};
use provender_protocols::registry::DiscoveryClient;
use provender_protocols::signature::{ExpiredKeyPolicy, GpgEnforcement};

/// The clients that download from upstreams. They apply no release rules. They send credentials
/// only to hosts that `--allow-host` names, since every client of the server can read the downloads
/// (promise 6).
#[derive(Debug)]
pub(crate) struct OriginClients {
    pub(crate) source: Box<dyn PackageSource>,
    pub(crate) modules: ModuleResolver,
    pub(crate) discovery: Arc<DiscoveryClient>,
    pub(crate) tool: Tool,
    pub(crate) http: Client,
    pub(crate) package_retry: RetryPolicy,
    pub(crate) expired_keys: ExpiredKeyPolicy,
    pub(crate) enforcement: GpgEnforcement,
}

/// Creates [`OriginClients`] that share one connection pool.
#[derive(Clone)]
pub(crate) struct OriginFactory {
    create: Arc<dyn Fn() -> OriginClients + Send + Sync>,
}

impl OriginClients {
    /// Creates a downloader without the package cache, which may hold packages that clients must
    /// not get.
    pub(super) fn downloader<'r>(&'r self, reporter: &'r dyn Reporter) -> ProviderDownloader<'r> {
        ProviderDownloader {
            http: &self.http,
            retry: self.package_retry,
            signatures: SignaturePolicy::SourceDefault,
            cache: None,
            expired_keys: self.expired_keys,
            reporter,
            sizes: PackageSizes::default(),
            enforcement: self.enforcement,
        }
    }
}

impl OriginFactory {
    pub(crate) fn new(create: impl Fn() -> OriginClients + Send + Sync + 'static) -> Self {
        Self { create: Arc::new(create) }
    }

    pub(super) fn create(&self) -> OriginClients {
        (self.create)()
    }
}

impl fmt::Debug for OriginFactory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OriginFactory").finish_non_exhaustive()
    }
}
