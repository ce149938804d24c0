//! The settings and clients that `login`, `logout` and `auth` work with.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use url::Url;

use provender_foundation::address::{Hostname, Tool};
use provender_foundation::diagnostic::{Diagnostic, ResultExt};
use provender_settings::{CliConfig, Environment, home_dir};

use crate::credentials::{
    Credentials, CredentialsHelper, CredentialsPaths, NewLogin, TokenStorage,
};
use crate::http::Client;
use crate::login::dialog::LoginDialog;
use crate::login::oauth::request_token;
use crate::login::outcome::{LoginOutcome, LoginRenewal};
use crate::registry::{DiscoveryClient, LoginService};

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
    /// The hosts whose tokens this program keeps in the keyring. Empty unless this program is the
    /// configured helper.
    pub(super) fn keyring_hosts(&self) -> Result<BTreeSet<Hostname>, Diagnostic> {
        let helper = self.paths.helper(&self.config);
        let Some(Ok(CredentialsHelper { keyring: Some(logins), .. })) = helper else {
            return Ok(BTreeSet::new());
        };
        Ok(logins.hosts()?)
    }

    pub(super) fn credentials(&self) -> Credentials {
        self.paths.credentials(&self.environment, &self.config, &self.http)
    }

    /// The credentials that the CLI configuration has now, after an edit.
    pub(super) fn reload_credentials(&self) -> Credentials {
        let home = home_dir(&self.environment);
        let config =
            CliConfig::load(self.tool, &self.environment, home.as_deref(), &self.working_dir);

        self.paths.credentials(&self.environment, &config, &self.http)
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
        service: &LoginService,
        endpoint: &Url,
        fields: &[(&str, &str)],
    ) -> Result<NewLogin, Diagnostic> {
        let response = request_token(&self.auth.http, endpoint, fields).await;
        let response =
            response.with_context(|| format!("cannot get a token for `{}`", self.host))?;
        Ok(response.into_login(endpoint, &service.client))
    }

    pub(super) async fn store_token(
        &self,
        login: NewLogin,
        account: Option<String>,
    ) -> Result<LoginOutcome, Diagnostic> {
        let expires_in = login.expires_in;
        let renewal = self.store(login).await?;

        let host = self.host.clone();
        Ok(LoginOutcome { host, storage: self.storage.clone(), account, expires_in, renewal })
    }

    /// Only the keyring gets a refresh token (promise 5).
    async fn store(&self, login: NewLogin) -> Result<LoginRenewal, Diagnostic> {
        let storage = &self.storage;
        if let Some(logins) = storage.keyring() {
            let renews = logins.store(self.host, login).await?;
            return Ok(if renews { LoginRenewal::Automatic } else { LoginRenewal::Manual });
        }

        storage.store(self.host, &login.token).await?;
        Ok(if login.grant.is_some() { LoginRenewal::NeedsHelper } else { LoginRenewal::Manual })
    }
}
