//! Clients for the registry protocols: service discovery, provider and module registries, network
//! mirrors, OCI registries.
mod call;
mod discovery;
mod json_setting;
mod media_type;
mod module_registry;
mod named_module;
mod network_mirror;
mod oci;
mod protocol_support;
mod provider_registry;
mod publication;
mod registry_error;
mod services;

pub use discovery::DiscoveryClient;
pub use module_registry::{DirectArchive, ModuleLocation, ModuleRegistryClient};
pub use named_module::SpecifiedModule;
pub use network_mirror::{MirroredPackage, NetworkMirrorClient, mirror_host};
pub use oci::{OciClient, OciError, PulledManifest};
pub use provider_registry::{ProviderRegistryClient, RegistryPackageMeta};
pub use registry_error::ProviderRegistryError;
pub use services::{RegistryKind, ServiceId, Services};
