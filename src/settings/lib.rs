//! The user's settings: environment variables, the CLI configuration and `provender.hcl`.
//!
//! - `environment` lists the variables and reads them. `retry` derives retries and timeouts.
//! - `cli_config` reads `.terraformrc` and related files, and [`hcl1`] parses their syntax.
//! - `project_file` reads `provender.hcl`, with its rules for denied and too new releases.
//! - `netrc` reads `.netrc`.
//! - `user_dirs` knows the default directories.
//! - `checkout` decides whether a path is inside an untrusted checkout.
//! - `terragrunt_names` has the names of the directories that Terragrunt fills.
//!
//! Start reading at [`Environment`], then [`CliConfig::load`] for the tools' settings and
//! [`ProjectFiles`] for our own.

#![cfg_attr(test, expect(clippy::disallowed_methods, reason = "tests are exempt"))]

mod checkout;
mod cli_config;
mod duration;
pub mod environment;
pub mod hcl1;
mod netrc;
mod project_file;
mod requester;
mod retry;
pub mod terragrunt_names;
mod user_dirs;

pub use checkout::{
    UntrustedDirs, display_path_in_repository, find_repository_root, is_linked_worktree,
    may_be_sparse,
};
pub use cli_config::{
    CliConfig, CliConfigProblem, CliConfigWarning, CredentialsEntry, HelperInstallDir,
    HelperSetting, HostServices, InstallationMethod, InstallationMethodKind, InstallationProblem,
    OciAuthMethod, OciSettings, ProviderInstallation, ServiceValue, SettingLocation, TofuSetting,
    credentials_file, helper_dirs, helper_install_dir, is_safe_helper_name, tofu_only_config_file,
    tofu_xdg_settings_dir,
};
pub use duration::parse_duration;
pub use environment::{Environment, TF_TOKEN_PREFIX};
pub use netrc::{NetrcEntry, netrc_passwords, read_netrc};
pub use project_file::{
    AgeLimit, BlockReason, BlockedRelease, DirectSources, IN_THIS_MIRROR, KnownProviders,
    LoadedProjectFile, PROJECT_FILE_NAME, PartlyKnownSource, ProjectFile, ProjectFiles,
    ProjectSettings, ReleaseRules, Rule, RuleAction, RuleScope, RunStart, format_utc_minute,
};
pub use requester::Requester;
pub use retry::{RetrySettings, find_invalid_duration_variable};
pub use user_dirs::{
    default_cache_dir, home_dir, implied_mirror_dir, implied_mirror_dirs, system_data_dirs,
    temp_dir, terragrunt_store_dir, user_data_dir,
};
