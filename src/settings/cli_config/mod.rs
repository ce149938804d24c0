//! The tools' CLI configuration: where it is, what it contains, and how several files are merged
//! (facts/login 6, facts/providers 9).
//!
//! A mistake in it never stops a command. It becomes a warning, and a file with a syntax or type
//! error is treated as empty. Warnings never contain tokens.
//!
//! The files belong to the user. `hcl1` protects against oversized, deeply nested and
//! malformed text.
//!
//! `paths` finds the files, `file_settings` decodes one, and `load` merges them into [`CliConfig`].
//! `tool_dirs` has the paths of the credentials file and of credentials helpers.

mod decode;
mod env_expansion;
mod file_settings;
mod installation;
mod installation_reader;
mod load;
mod oci_reader;
mod paths;
mod setting;
mod tool_dirs;
mod warning;

pub use installation::{InstallationMethod, InstallationMethodKind, ProviderInstallation};
pub use load::CliConfig;
pub use oci_reader::is_safe_helper_name;
pub use setting::{
    CredentialsEntry, HelperSetting, HostServices, OciAuthMethod, OciSettings, ServiceValue,
    SettingLocation, TofuSetting,
};
pub use tool_dirs::{
    HelperInstallDir, credentials_file, helper_dirs, helper_install_dir, tofu_only_config_file,
    tofu_xdg_settings_dir,
};
pub use warning::{CliConfigProblem, CliConfigWarning, InstallationProblem};
