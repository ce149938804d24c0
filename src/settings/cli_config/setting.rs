//! The types of `host`, `credentials`, `credentials_helper` and OCI blocks, and of unsupported
//! settings.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use provender_foundation::diagnostic::{Position, UserDisplay};
use provender_foundation::secret::Secret;

use crate::hcl1::Value;

/// The location of a setting. Displays as `FILE:LINE`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SettingLocation {
    /// Which of the merged configuration files has the setting.
    pub file: PathBuf,
    /// Where the setting begins.
    pub position: Position,
}

impl fmt::Display for SettingLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file.user_display(), self.position.line)
    }
}

/// The services in a `host` block. The block replaces discovery, so services that it does not list
/// are not available.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostServices {
    /// Values by service id as written, e.g. `providers.v1`. Empty if the block has no services.
    pub services: BTreeMap<String, ServiceValue>,
    pub location: SettingLocation,
}

/// The value of one service in a `host` block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ServiceValue {
    /// A URL, which may be relative to the host's discovery URL.
    Url(String),
    /// Anything else, e.g. the object of `login.v1`.
    Other(Value),
}

/// The contents of a `credentials` block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CredentialsEntry {
    /// The token as written, or `None` if the block has no token or it is not a string.
    pub token: Option<Secret>,
    pub location: SettingLocation,
}

/// A `credentials_helper` block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HelperSetting {
    /// The label. The program is called `terraform-credentials-NAME`.
    pub name: String,
    /// The arguments that the helper gets before `get`, `store` or `forget`.
    pub args: Vec<String>,
    pub location: SettingLocation,
}

/// A setting that this version does not support, so that commands affected by it can report it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnsupportedSetting {
    pub setting: TofuSetting,
    pub(crate) location: SettingLocation,
}

/// The settings of OpenTofu that have no effect here.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TofuSetting {
    /// `registry_protocols`: retries and timeouts of registry requests.
    RegistryProtocols,
    /// `download_retry_count` of a network mirror.
    DownloadRetryCount,
}

impl fmt::Display for UnsupportedSetting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = match self.setting {
            TofuSetting::RegistryProtocols => "registry_protocols",
            TofuSetting::DownloadRetryCount => "download_retry_count",
        };
        write!(f, "`{name}` ({})", self.location)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum OciBlock {
    /// An `oci_credentials` block with its label.
    Credentials(String, OciCredentials),
    Defaults(OciDefaults),
}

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
    /// The name of a helper, see `is_safe_helper_name`.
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
