//! The provider registry protocol, `providers.v1`. `client` makes the requests, and `response` has
//! the JSON documents.
//!
//! Specification:
//! <https://developer.hashicorp.com/terraform/internals/provider-registry-protocol>

mod client;
mod error;
mod plugin_protocol;
mod response;

pub use client::{ProviderRegistryClient, RegistryPackageMeta};
pub use error::ProviderRegistryError;
pub(crate) use error::protocol_violation;
pub use plugin_protocol::is_supported as is_supported_protocol;
pub use response::{
    AvailableVersion, AvailableVersions, GpgPublicKey, ListedPlatform, ListedVersion,
    PackageResponse, ReportedPackage, SigningKeys, VersionsResponse,
};
