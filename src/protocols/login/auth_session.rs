//! The settings and clients that `login`, `logout` and `auth` work with.

use std::collections::BTreeSet;
use std::path::PathBuf;

use provender_foundation::address::{Hostname, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_settings::{CliConfig, Environment, home_dir, user_data_dir};

use crate::credentials::{Credentials, CredentialsHelper, CredentialsPaths, KeyringHosts};
use crate::http::Client;
use crate::registry::DiscoveryClient;

/// The settings and clients that `login`, `logout` and `auth` need to find, obtain and store the
/// user's tokens.
pub struct AuthSession {
    pub tool: Tool,
    pub config: CliConfig,
    pub paths: CredentialsPaths,
    pub http: Client,
    /// Finds a host's login service. It must send no credentials, since the host's old token may
    /// have expired.
    pub discovery: DiscoveryClient,
    pub environment: Environment,
    /// Base of the relative paths in the variables that name the CLI configuration.
    pub working_dir: PathBuf,
    /// Whether requests are allowed; `false` under `--offline`.
    pub is_online: bool,
}

impl AuthSession {
    /// The credentials helper from the CLI configuration.
    pub(super) fn helper(&self) -> Option<Result<CredentialsHelper, Diagnostic>> {
        self.paths.helper(&self.config)
    }

    /// The hosts whose tokens this program keeps in the keyring. Empty unless this program is the
    /// configured helper.
    pub(super) fn keyring_hosts(&self) -> Result<BTreeSet<Hostname>, Diagnostic> {
        let is_helper = matches!(self.helper(), Some(Ok(helper)) if helper.is_this_program());
        let dir = if is_helper { user_data_dir(&self.environment) } else { None };
        let hosts = dir.map(|dir| KeyringHosts::in_dir(&dir).read());
        Ok(hosts.transpose()?.unwrap_or_default())
    }

    pub(super) fn credentials(&self) -> Credentials {
        self.paths.credentials(&self.environment, &self.config)
    }

    /// The credentials that the CLI configuration has now, after an edit.
    pub(super) fn reload_credentials(&self) -> Credentials {
        let home = home_dir(&self.environment);
        let config =
            CliConfig::load(self.tool, &self.environment, home.as_deref(), &self.working_dir);

        self.paths.credentials(&self.environment, &config)
    }

    /// The main CLI configuration file, if it exists.
    pub(super) fn main_file(&self) -> Option<&PathBuf> {
        self.config.files.iter().find(|file| Some(*file) != self.paths.file.as_ref())
    }
}
