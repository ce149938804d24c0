//! A password or token for an OCI registry, and the repositories that it is for.

use crate::oci::credentials::docker_helper::DockerCredentialHelper;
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

/// The placeholder user name with which Docker marks a secret as an identity token.
pub(super) const IDENTITY_TOKEN_USERNAME: &str = "<token>";

impl OciCredential {
    /// Converts a login as Docker stores it.
    pub(super) fn from_docker(username: String, secret: Secret) -> Self {
        if username == IDENTITY_TOKEN_USERNAME {
            return Self::Token { access: None, refresh: Some(secret) };
        }
        Self::Password { username, password: secret }
    }
}

/// A credential and where it was found.
#[derive(Debug, Clone)]
pub(crate) struct OciLogin {
    pub(crate) credential: OciCredential,
    /// The file or helper that has the credential, as the words after "the login from" in a hint.
    pub(crate) source: String,
}

/// A login, and the repositories that it is for.
#[derive(Debug, Clone)]
pub(super) struct CredentialEntry {
    /// `DOMAIN` or `DOMAIN/PATH`. `None` for all registries.
    pub(super) prefix: Option<String>,
    pub(super) source: EntrySource,
}

#[derive(Debug, Clone)]
pub(super) enum EntrySource {
    Static(OciLogin),
    Helper(DockerCredentialHelper),
}
