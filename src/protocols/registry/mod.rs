//! Clients and documents of the Terraform registry protocols.
//!
//! - `discovery`: [`DiscoveryClient`] finds the services of a host.
//! - `providers`: [`ProviderRegistryClient`], for `providers.v1`.
//! - `modules`: [`ModuleRegistryClient`], for `modules.v1`.
//! - `network_mirror`: [`NetworkMirrorClient`], for provider network mirrors.
//! - `api_client`: the requests and errors that both kinds of registry share.
//!
//! OCI registries are in the `oci` module.

mod api_client;
mod discovery;
mod modules;
mod network_mirror;
mod providers;
mod published_at;
mod specified_module;

pub(crate) use discovery::Grant;
pub use discovery::{
    DiscoveryClient, LoginService, LoginServiceError, ServiceId, ServiceUrlError, Services,
};
pub use modules::{AvailableModuleVersions, ModuleDownloadResponse, ModuleRegistryClient};
pub(crate) use modules::{DirectArchive, ModuleLocation};
pub use network_mirror::{ArchiveEntry, MirrorIndex, NetworkMirrorClient, VersionDocument};
pub(crate) use network_mirror::{mirror_host, require_mirror_success};
pub(crate) use providers::{
    AvailableVersion, GpgPublicKey, ListedPlatform, ListedVersion, RegistryPackageMeta,
    ReportedPackage, SigningKeys, VersionsResponse, is_supported_protocol,
};
pub use providers::{
    AvailableVersions, PackageResponse, ProviderRegistryClient, ProviderRegistryError,
};
pub(crate) use specified_module::SpecifiedModule;
