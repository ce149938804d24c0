//! Gives the user's credentials to the registry clients, and to `login`, `logout` and `auth`.

use provender_foundation::diagnostic::Diagnostic;
use provender_protocols::credentials::{Credentials, CredentialsPaths};
use provender_protocols::login::AuthSession;
use provender_settings::{CliConfig, credentials_file, home_dir};

use crate::context::run_context::RunContext;

impl RunContext<'_> {
    /// The registry tokens from `TF_TOKEN_*` variables, the CLI configuration and its credentials
    /// helper.
    pub fn credentials(&self, config: &CliConfig) -> Credentials {
        self.credentials_paths().credentials(self.environment, config)
    }

    /// Reads the CLI configuration and prints its warnings.
    ///
    /// Fails if that configuration is not understood, or the HTTP client cannot be built.
    pub fn auth_session(&self) -> Result<AuthSession, Diagnostic> {
        let config = self.cli_config();
        let home = home_dir(self.environment);
        let edited = credentials_file(self.tool, self.environment, home.as_deref());
        config.report_problems(edited.as_deref())?;

        let http = self.http_client()?;
        let discovery = self.discovery(self.tool, &http, &config, Credentials::default());

        Ok(AuthSession {
            tool: self.tool,
            config,
            paths: self.credentials_paths(),
            http,
            discovery,
            environment: self.environment.clone(),
            working_dir: self.settings.working_dir.clone(),
            is_online: self.is_online(),
        })
    }

    fn credentials_paths(&self) -> CredentialsPaths {
        CredentialsPaths::new(self.tool, self.environment, &self.settings.checkout)
    }
}
