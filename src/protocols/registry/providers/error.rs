//! The error of provider registries and network mirrors, and hints for all registries.

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ExitCode, Hint, hint,
};

use crate::credentials::{Credentials, token_variable_name};

/// Why a provider registry or network mirror gave no usable response.
#[derive(Debug, thiserror::Error)]
pub enum ProviderRegistryError {
    /// The server does not have the provider or the version.
    #[error(transparent)]
    NotFound(Diagnostic),
    /// The server has the version only for other platforms.
    #[error(transparent)]
    NoPlatform(Diagnostic),
    /// A network mirror has the provider, but not the version.
    #[error(transparent)]
    NoVersionDocument(Diagnostic),
    /// Neither `terraform` nor `tofu` supports the plugin protocol of the package.
    #[error(transparent)]
    Unsupported(Diagnostic),
    /// A URL in the response was refused, perhaps because it has expired.
    #[error(transparent)]
    UrlRefused(Diagnostic),
    /// The request failed, or the response is invalid.
    #[error(transparent)]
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
    let error = ExitCode::Remote.error(message).with_permanence(true);
    error.hint("this is a bug in the registry; report it to its operator")
}

/// The hint for setting a token for `host`.
pub(crate) fn token_hint(host: &Hostname, credentials: &Credentials) -> Hint {
    if let Some(hint) = credentials.renewal_hint(host) {
        return hint.into();
    }

    let variable =
        token_variable_name(host).map(|name| format!("`{name}` or in ")).unwrap_or_default();
    hint!("log in with ", ["login", host]).or(format!(
        "set a token for it in {variable}a `credentials \"{host}\"` block of the CLI configuration"
    ))
}
