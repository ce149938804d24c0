//! An entry of the CLI configuration or a Docker file: which repositories use which credentials.

use crate::oci::credentials::credential::OciLogin;
use crate::oci::credentials::docker_helper::DockerCredentialHelper;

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
