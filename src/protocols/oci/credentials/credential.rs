//! A password or token for an OCI registry.

use provender_foundation::secret::Secret;

/// A login for an OCI registry. It is sent only to this registry and to its token server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum OciCredential {
    Password {
        username: String,
        password: Secret,
    },
    /// `refresh` is exchanged for an access token at the registry's token server.
    Token {
        access: Option<Secret>,
        refresh: Option<Secret>,
    },
}
