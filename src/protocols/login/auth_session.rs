//! The settings and clients that `login`, `logout` and `auth` work with.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use url::Url;

use provender_foundation::address::{Hostname, Tool};
use provender_foundation::diagnostic::{Diagnostic, ResultExt};
use provender_settings::{CliConfig, Environment, home_dir, user_data_dir};

use crate::credentials::{
    Credentials, CredentialsHelper, CredentialsPaths, KeyringHosts, TokenStorage,
};
use crate::http::Client;
use crate::login::dialog::LoginDialog;
use crate::login::oauth::{TokenResponse, request_token};
use crate::login::outcome::LoginOutcome;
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

/// One login, with what all its methods need.
pub(super) struct Login<'a> {
    pub(super) host: &'a Hostname,
    pub(super) auth: &'a AuthSession,
    pub(super) storage: TokenStorage,
    pub(super) dialog: Arc<dyn LoginDialog>,
}

impl Login<'_> {
    pub(super) async fn request_token(
        &self,
        endpoint: &Url,
        fields: &[(&str, &str)],
    ) -> Result<TokenResponse, Diagnostic> {
        let response = request_token(&self.auth.http, endpoint, fields).await;
        response.with_context(|| format!("cannot get a token for `{}`", self.host))
    }

    pub(super) async fn store_token(
        &self,
        response: TokenResponse,
        account: Option<String>,
    ) -> Result<LoginOutcome, Diagnostic> {
        let edited = self.storage.store(self.host, &response.access_token).await?;
        if let Some(reason) = edited.unreadable_reason {
            let storage = &self.storage;
            tracing::warn!(
                "`terraform` and `tofu` cannot read {storage} or any token in it: {reason}"
            );
        }

        Ok(LoginOutcome {
            host: self.host.clone(),
            storage: self.storage.clone(),
            account,
            expires_in: response.expires_in,
        })
    }
}
