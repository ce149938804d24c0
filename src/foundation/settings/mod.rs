//! The user's settings: environment variables, the CLI configuration and `provender.hcl`.
//!
//! - `environment` lists the variables and reads them. `retry` derives retries and timeouts.
//! - `cli_config` reads `.terraformrc` and related files.
//! - `project_file` reads `provender.hcl`, with its rules for denied and too new releases.
//! - `netrc` reads `.netrc`.
//! - `user_dirs` and `implied_mirrors` know the default directories.
//! - `checkout` decides whether a path is inside an untrusted checkout.

mod checkout;
mod cli_config;
mod duration;
pub mod environment;
mod implied_mirrors;
mod netrc;
mod project_file;
mod retry;
mod user_dirs;

pub(crate) use checkout::{Checkout, display_path_in_repository, find_repository_root};
#[cfg(test)]
pub(crate) use cli_config::CredentialsEntry;
pub use cli_config::{
    CliConfig, CliConfigProblem, CliConfigWarning, InstallationMethod, InstallationMethodKind,
    InstallationProblem, ProviderInstallation, ServiceValue, SettingLocation, credentials_file,
    helper_dirs,
};
pub(crate) use cli_config::{
    HelperInstallDir, HelperSetting, HostServices, OciAuthMethod, OciSettings, TofuSetting,
    helper_install_dir, is_safe_helper_name, tofu_only_config_file, tofu_xdg_config_dir,
};
pub(crate) use duration::parse_duration;
pub use environment::Environment;
pub(crate) use environment::TF_TOKEN_PREFIX;
pub use implied_mirrors::implied_mirror_dirs;
pub use netrc::read_netrc;
pub(crate) use netrc::{NetrcEntry, netrc_passwords};
pub use project_file::ProjectFile;
pub(crate) use project_file::{
    AgeLimit, BlockReason, BlockedRelease, KnownProviders, LoadedProjectFile, PROJECT_FILE_NAME,
    ProjectFiles, ProjectSettings, ReleaseRules, Rule, RuleAction, format_utc_minute,
};
pub(crate) use retry::{RetrySettings, find_invalid_duration_variable};
pub(crate) use user_dirs::{default_cache_dir, home_dir, temp_dir, user_data_dir};
