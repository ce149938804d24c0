//! The provider registry protocol, `providers.v1`. `client` makes the requests, and `response` has
//! the JSON documents.

mod client;
mod error;
mod plugin_protocol;
mod response;

pub use client::ProviderRegistryClient;
pub(crate) use client::RegistryPackageMeta;
pub use error::ProviderRegistryError;
pub(crate) use error::{protocol_violation, token_hint};
pub(crate) use plugin_protocol::is_supported as is_supported_protocol;
pub(crate) use response::{
    AvailableVersion, GpgPublicKey, ListedPlatform, ListedVersion, ReportedPackage, SigningKeys,
    VersionsResponse,
};
pub use response::{AvailableVersions, PackageResponse};
