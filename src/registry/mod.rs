//! Clients for the registry protocols: service discovery, provider and module registries, network
//! mirrors, OCI registries.

mod api_client;
mod discovery;
mod modules;
mod network_mirror;
mod providers;
mod published_at;
mod specified_module;

pub use discovery::{
    DiscoveryClient, LoginService, LoginServiceError, ServiceId, ServiceUrlError, Services,
};
pub(crate) use discovery::{Grant, is_https_or_loopback, is_loopback};
pub use modules::{AvailableModuleVersions, ModuleDownloadResponse, ModuleRegistryClient};
pub(crate) use modules::{DirectArchive, ModuleLocation};
pub(crate) use network_mirror::mirror_host;
pub use network_mirror::{ArchiveEntry, MirrorIndex, NetworkMirrorClient, VersionDocument};
pub(crate) use providers::{
    AvailableVersion, GpgPublicKey, ListedPlatform, ListedVersion, RegistryPackageMeta,
    ReportedPackage, SigningKeys, VersionsResponse,
};
pub use providers::{
    AvailableVersions, PackageResponse, ProviderRegistryClient, ProviderRegistryError,
};
pub(crate) use specified_module::SpecifiedModule;
