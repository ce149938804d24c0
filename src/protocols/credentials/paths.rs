//! Locates the user's credentials, for `login`, `logout`, `auth` and the registry clients.

use std::path::PathBuf;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Diagnostic;
use provender_settings::{
    CliConfig, Environment, UntrustedDirs, credentials_file, helper_dirs, home_dir,
};

use crate::credentials::{Credentials, CredentialsHelper};

/// Where the credentials file and the credentials helpers of a tool are.
pub struct CredentialsPaths {
    pub(crate) file: Option<PathBuf>,
    helper_dirs: Vec<PathBuf>,
}

impl CredentialsPaths {
    /// Finds the paths that `tool` uses. Helper directories inside the `checkout` are left out.
    pub fn new(tool: Tool, environment: &Environment, checkout: &UntrustedDirs) -> Self {
        let home = home_dir(environment);

        Self {
            file: credentials_file(tool, environment, home.as_deref()),
            // A helper is a program, so it must not come from the repository.
            helper_dirs: helper_dirs(tool, environment, home.as_deref())
                .into_iter()
                .filter(|dir| !checkout.contains(dir))
                .collect(),
        }
    }

    /// Creates the token lookup, which tries variables, files and the helper in this order. Logs a
    /// warning if the configured helper is not installed.
    pub fn credentials(&self, environment: &Environment, config: &CliConfig) -> Credentials {
        let mut credentials = Credentials::new(environment, config);
        credentials.login_file.clone_from(&self.file);

        match self.helper(config) {
            Some(Ok(helper)) => credentials = credentials.with_helper(helper),
            Some(Err(error)) => tracing::warn!("ignoring the credentials helper: {error}"),
            None => {}
        }
        credentials
    }

    /// The helper of `config`. If it has several, returns the first by name; the configuration
    /// reader has already warned.
    pub(crate) fn helper(
        &self,
        config: &CliConfig,
    ) -> Option<Result<CredentialsHelper, Diagnostic>> {
        let setting = config.helpers.values().next()?;
        Some(CredentialsHelper::find(setting, &self.helper_dirs))
    }
}
