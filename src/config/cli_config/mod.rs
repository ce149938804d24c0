//! The tools' CLI configuration: where it is, what it contains, and how several files are merged
//! (facts/login 6, facts/providers 9).
//!
//! A mistake in it never stops a command. It becomes a warning, and a file with a syntax or type
//! error is treated as empty. Warnings never contain tokens.
//!
//! The files belong to the user. `document::hcl1` protects against oversized, deeply nested and
//! malformed text.
mod arguments;
mod expansion;
mod file_settings;
mod installation;
mod installation_problem;
mod installation_reader;
mod load;
mod location;
mod oci_reader;
mod oci_settings;
mod setting;
mod tool_dirs;
mod typed;
mod warning;

pub use arguments::IgnoredSetting;
pub use installation::{
    InstallationMethod, InstallationMethodKind, MatchReason, ProviderInstallation,
};
pub use installation_problem::InstallationProblem;
pub use load::CliConfig;
pub use oci_settings::{OciAuthMethod, OciCredentials, OciDefaults, OciSettings, is_helper_name};
pub use setting::{
    CredentialsEntry, HelperSetting, HostServices, ServiceValue, SettingLocation, TofuSetting,
    UnsupportedSetting,
};
pub use tool_dirs::{
    HelperInstallDir, credentials_file, helper_dirs, helper_install_dir, tofu_only_config_file,
    tofu_xdg_config_dir,
};
pub use warning::{CliConfigProblem, CliConfigWarning};
