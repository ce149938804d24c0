//! Clients and documents of the Terraform registry protocols.
//!
//! - `discovery`: [`DiscoveryClient`] finds the services of a host.
//! - `providers`: [`ProviderRegistryClient`], for `providers.v1`.
//! - `modules`: [`ModuleRegistryClient`], for `modules.v1`.
//! - `listing`: [`ListingClient`] finds the names of all packages of a registry.
//! - `network_mirror`: [`NetworkMirrorClient`], for provider network mirrors.
//! - `api_client`: the requests and errors that both kinds of registry share.
//!
//! OCI registries are in the `oci` module.

mod api_client;
mod discovery;
mod listing;
mod modules;
mod network_mirror;
mod providers;
mod release;

pub use discovery::{
    DiscoveryClient, Grant, LoginService, LoginServiceError, ServiceId, ServiceUrlError, Services,
};
pub use listing::{
    Listing, ListingClient, ListingEntry, ListingError, ListingPage, ListingRequest, PageMeta,
};
pub use modules::{
    AvailableModuleVersions, DirectArchive, ModuleDownloadResponse, ModuleLocation,
    ModuleRegistryClient, SpecifiedModule,
};
pub use network_mirror::{
    ArchiveEntry, MirrorIndex, NetworkMirrorClient, VersionDocument, mirror_host,
    require_mirror_success,
};
pub use providers::{
    AvailableVersion, AvailableVersions, GpgPublicKey, ListedPlatform, ListedVersion,
    PackageResponse, ProviderRegistryClient, ProviderRegistryError, RegistryPackageMeta,
    ReportedPackage, SigningKeys, VersionsResponse, is_supported_protocol,
};
pub use release::{Deprecation, ReleaseResponse, is_stated_date};
