//! The provider registry protocol, `providers.v1`. `client` makes the requests, and `response` has
//! the JSON documents.
//!
//! Specification:
//! <https://developer.hashicorp.com/terraform/internals/provider-registry-protocol>

mod client;
mod response;

use provender_foundation::diagnostic::{Classification, Classify, Diagnostic, ErrorKind};

pub use client::{ProviderRegistryClient, RegistryPackageMeta};
pub use response::{
    AvailableVersion, AvailableVersions, GpgPublicKey, ListedPlatform, ListedVersion,
    PackageResponse, ReportedPackage, SigningKeys, VersionsResponse,
    is_supported as is_supported_protocol,
};

/// Why a provider registry or network mirror gave no usable response.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub enum ProviderRegistryError {
    /// The server does not have the provider or the version.
    NotFound(Diagnostic),
    /// The server has the version only for other platforms.
    NoPlatform(Diagnostic),
    /// A network mirror has the provider, but not the version.
    NoVersionDocument(Diagnostic),
    /// Neither `terraform` nor `tofu` supports the plugin protocol of the package.
    Unsupported(Diagnostic),
    /// A URL in the response was refused, perhaps because it has expired.
    UrlRefused(Diagnostic),
    /// The request failed, or the response is invalid.
    Other(#[from] Diagnostic),
}

impl Classify for ProviderRegistryError {
    fn classify(&self) -> Classification {
        match self {
            Self::NotFound(error)
            | Self::NoPlatform(error)
            | Self::NoVersionDocument(error)
            | Self::Unsupported(error)
            | Self::UrlRefused(error)
            | Self::Other(error) => error.classify(),
        }
    }
}

/// The error for a registry that violates the protocol.
pub(crate) fn protocol_violation(message: impl Into<String>) -> Diagnostic {
    let error = ErrorKind::Remote.error(message).with_permanence(true);
    error.hint("this is a bug in the registry; report it to its operator")
}
