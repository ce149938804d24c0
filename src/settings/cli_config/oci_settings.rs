//! The settings for credentials of OCI registries (facts/providers 10.9).

use std::collections::BTreeMap;
use std::path::PathBuf;

use provender_foundation::secret::Secret;

use crate::cli_config::setting::SettingLocation;

/// The OCI blocks of all files. Of two blocks for the same thing, the first is kept.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct OciSettings {
    /// `oci_credentials` blocks by label, which is `DOMAIN` or `DOMAIN/PATH`.
    pub credentials: BTreeMap<String, OciCredentials>,
    /// The `oci_default_credentials` block.
    pub defaults: Option<OciDefaults>,
}

/// An `oci_credentials` block of the CLI configuration (facts/providers 10.9).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OciCredentials {
    pub auth: OciAuthMethod,
    pub location: SettingLocation,
}

/// How an `oci_credentials` block authenticates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OciAuthMethod {
    Password {
        username: String,
        password: Secret,
    },
    Tokens {
        access: Secret,
        refresh: Secret,
    },
    /// The name of a helper, see [`is_safe_helper_name`].
    Helper(String),
}

/// The `oci_default_credentials` block, which says where to look for credentials that no
/// `oci_credentials` block has (facts/providers 10.9).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OciDefaults {
    /// The files of Docker and similar programs to read. `None` for those at the default paths.
    pub files: Option<Vec<PathBuf>>,
    /// The name of the helper for all other registries.
    pub helper: Option<String>,
    pub location: SettingLocation,
}

/// Whether `docker-credential-NAME` can be a program in `PATH`.
pub fn is_safe_helper_name(name: &str) -> bool {
    !name.is_empty() && !name.contains(['/', '\\'])
}
