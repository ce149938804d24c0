//! Locates the user's credentials, for `login`, `logout`, `auth` and the registry clients.

use std::collections::BTreeSet;
use std::path::PathBuf;

use crate::address::Hostname;
use crate::cli::session::context::Session;
use crate::credentials::{Credentials, CredentialsHelper, KeyringHosts};
use crate::diagnostic::Diagnostic;
use crate::http::Client;
use crate::login::LoginContext;
use crate::registry::DiscoveryClient;
use crate::settings::{
    CliConfig, Environment, credentials_file, helper_dirs, home_dir, user_data_dir,
};

/// The user's credentials settings, and the clients that use them.
pub(crate) struct AuthSession {
    pub(crate) config: CliConfig,
    helper_dirs: Vec<PathBuf>,
    credentials_file: Option<PathBuf>,
    http: Client,
    discovery: DiscoveryClient,
    environment: Environment,
}

impl AuthSession {
    /// Reads the CLI configuration and prints its warnings.
    pub(crate) fn new(session: &Session<'_>) -> Result<Self, Diagnostic> {
        let config = session.cli_config();
        for warning in &config.warnings {
            tracing::warn!("{warning}");
        }
        let http = session.http_client()?;
        let discovery = session.discovery(session.tool, &http, &config, Credentials::default());
        let paths = CredentialsPaths::new(session);
        Ok(Self {
            config,
            helper_dirs: paths.helper_dirs,
            credentials_file: paths.file,
            http,
            discovery,
            environment: session.environment.clone(),
        })
    }

    pub(crate) fn login_context<'a>(&'a self, session: &Session<'_>) -> LoginContext<'a> {
        LoginContext {
            http: &self.http,
            discovery: &self.discovery,
            config: &self.config,
            environment: &self.environment,
            credentials_file: self.credentials_file.clone(),
            is_online: session.is_online(),
            data_dir: user_data_dir(&self.environment),
        }
    }

    /// The credentials helper from the CLI configuration.
    pub(crate) fn helper(&self) -> Option<Result<CredentialsHelper, Diagnostic>> {
        find_helper(&self.config, &self.helper_dirs)
    }

    /// The hosts whose tokens this program keeps in the keyring. Empty unless it is the configured
    /// helper.
    pub(crate) fn keyring_hosts(&self) -> Result<BTreeSet<Hostname>, Diagnostic> {
        let is_helper = matches!(self.helper(), Some(Ok(helper)) if helper.is_this_program());
        let dir = user_data_dir(&self.environment).filter(|_| is_helper);
        let hosts = dir.map(|dir| KeyringHosts::in_dir(&dir).read());
        Ok(hosts.transpose()?.unwrap_or_default())
    }

    pub(crate) fn credentials(&self) -> Credentials {
        let paths = CredentialsPaths {
            file: self.credentials_file.clone(),
            helper_dirs: self.helper_dirs.clone(),
        };
        paths.credentials(&self.environment, &self.config)
    }

    /// The main CLI configuration file, worded to follow "the CLI configuration".
    pub(crate) fn main_file_suffix(&self) -> String {
        let main =
            self.config.files.iter().find(|file| Some(*file) != self.credentials_file.as_ref());
        main.map_or_else(String::new, |file| format!(" (`{}`)", file.display()))
    }
}

/// Where the credentials file and the credentials helpers of the session's tool are.
pub(crate) struct CredentialsPaths {
    file: Option<PathBuf>,
    helper_dirs: Vec<PathBuf>,
}

impl CredentialsPaths {
    pub(crate) fn new(session: &Session<'_>) -> Self {
        let home = home_dir(session.environment);
        let (tool, environment) = (session.tool, session.environment);
        Self {
            file: credentials_file(tool, environment, home.as_deref()),
            // A helper is a program, so it must not come from the repository.
            helper_dirs: helper_dirs(tool, environment, home.as_deref())
                .into_iter()
                .filter(|dir| !session.settings.checkout.contains(dir))
                .collect(),
        }
    }

    /// Variables, files and the helper, in this order. Logs a warning if the helper is not
    /// installed.
    pub(crate) fn credentials(&self, environment: &Environment, config: &CliConfig) -> Credentials {
        let mut credentials = Credentials::new(environment, config);
        match find_helper(config, &self.helper_dirs) {
            Some(Ok(helper)) => credentials = credentials.with_helper(helper),
            Some(Err(error)) => tracing::warn!("ignoring the credentials helper: {error}"),
            None => {}
        }
        credentials
    }
}

/// If several helpers are configured, returns the first by name; the configuration reader has
/// already warned.
fn find_helper(
    config: &CliConfig,
    dirs: &[PathBuf],
) -> Option<Result<CredentialsHelper, Diagnostic>> {
    let setting = config.helpers.values().next()?;
    Some(CredentialsHelper::find(setting, dirs))
}
