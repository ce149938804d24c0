//! The settings and clients that `login`, `logout` and `auth` work with.

use std::collections::BTreeSet;
use std::path::PathBuf;

use crate::address::Hostname;
use crate::context::{CredentialsPaths, RunContext};
use crate::credentials::{Credentials, CredentialsHelper, KeyringHosts};
use crate::diagnostic::Diagnostic;
use crate::http::Client;
use crate::login::context::LoginContext;
use crate::registry::DiscoveryClient;
use crate::settings::{CliConfig, Environment, user_data_dir};

/// The user's credentials settings, and the clients that use them.
pub(super) struct AuthSession {
    pub(super) config: CliConfig,
    paths: CredentialsPaths,
    http: Client,
    discovery: DiscoveryClient,
    environment: Environment,
}

impl AuthSession {
    /// Reads the CLI configuration and prints its warnings.
    pub(super) fn new(context: &RunContext<'_>) -> Result<Self, Diagnostic> {
        let config = context.cli_config();
        for warning in &config.warnings {
            tracing::warn!("{warning}");
        }

        let http = context.http_client()?;
        let discovery = context.discovery(context.tool, &http, &config, Credentials::default());

        Ok(Self {
            config,
            paths: CredentialsPaths::new(context),
            http,
            discovery,
            environment: context.environment.clone(),
        })
    }

    pub(super) fn login_context<'a>(&'a self, context: &RunContext<'_>) -> LoginContext<'a> {
        LoginContext {
            http: &self.http,
            discovery: &self.discovery,
            config: &self.config,
            environment: &self.environment,
            credentials_file: self.paths.file.clone(),
            is_online: context.is_online(),
            data_dir: user_data_dir(&self.environment),
        }
    }

    /// The credentials helper from the CLI configuration.
    pub(super) fn helper(&self) -> Option<Result<CredentialsHelper, Diagnostic>> {
        self.paths.helper(&self.config)
    }

    /// The hosts whose tokens this program keeps in the keyring. Empty unless it is the configured
    /// helper.
    pub(super) fn keyring_hosts(&self) -> Result<BTreeSet<Hostname>, Diagnostic> {
        let is_helper = matches!(self.helper(), Some(Ok(helper)) if helper.is_this_program());
        let dir = if is_helper { user_data_dir(&self.environment) } else { None };
        let hosts = dir.map(|dir| KeyringHosts::in_dir(&dir).read());
        Ok(hosts.transpose()?.unwrap_or_default())
    }

    pub(super) fn credentials(&self) -> Credentials {
        self.paths.credentials(&self.environment, &self.config)
    }

    /// The main CLI configuration file, if it exists.
    pub(super) fn main_file(&self) -> Option<&PathBuf> {
        self.config.files.iter().find(|file| Some(*file) != self.paths.file.as_ref())
    }
}
