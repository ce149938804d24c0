//! Finds and stores the tokens of hosts (facts/login 4).
//!
//! - `lookup`: [`Credentials`] finds the token for a host (facts/login 4.5).
//! - [`CredentialsPaths`]: where the file and the helpers of a tool are.
//! - `token_storage`: chooses where `login` stores a token.
//! - `file`, `helper`, `keyring`: `credentials.tfrc.json`, credentials helpers and the operating
//!   system's keyring.
//! - `keyring_logins`: this program as the helper, which renews a login by its `login_record`.
//!
//! `login` obtains tokens; `http` and `registry` send them. Tokens are
//! [`Secret`](provender_foundation::secret::Secret)s and never appear in messages.
//!
//! Specifications:
//!
//! - <https://developer.hashicorp.com/terraform/cli/config/config-file>
//! - <https://developer.hashicorp.com/terraform/internals/credentials-helpers>

mod file;
mod helper;
pub(crate) mod keyring;
mod keyring_logins;
mod login_record;
mod lookup;
mod token_storage;

use std::path::PathBuf;
use std::sync::Arc;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Diagnostic;
use provender_settings::{
    CliConfig, Environment, UntrustedDirs, credentials_file, helper_dirs, home_dir,
};

use crate::http::Client;

pub use file::{CredentialsFile, CredentialsFileError, CredentialsResponse};
#[cfg(unix)]
#[cfg(test)]
pub(crate) use helper::write_executable;
pub use helper::{CredentialsHelper, HELPER_NAME, HELPER_PROGRAM};
pub(crate) use helper::{HelperOutput, error_message, install_helper, run_helper};
pub use keyring_logins::KeyringLogins;
pub use login_record::LoginExpiry;
pub(crate) use login_record::{NewLogin, RefreshGrant};
pub(crate) use lookup::usable_token;
pub use lookup::{Credentials, CredentialsSource, token_variable_name};
pub use token_storage::TokenStorage;

/// Where the credentials file and the credentials helpers of a tool are.
pub struct CredentialsPaths {
    tool: Tool,
    pub(crate) file: Option<PathBuf>,
    helper_dirs: Vec<PathBuf>,
    /// `None` if this build has no keyring. The helper may be another build.
    keyring: Option<KeyringLogins>,
}

impl CredentialsPaths {
    /// Finds the paths that `tool` uses. Helper directories inside the `checkout` are left out.
    pub fn new(tool: Tool, environment: &Environment, checkout: &UntrustedDirs) -> Self {
        let home = home_dir(environment);

        Self {
            tool,
            file: credentials_file(tool, environment, home.as_deref()),
            // A helper is a program, so it must not come from the repository.
            helper_dirs: helper_dirs(tool, environment, home.as_deref())
                .into_iter()
                .filter(|dir| !checkout.contains(dir))
                .collect(),
            keyring: if cfg!(feature = "keyring") { KeyringLogins::new(environment) } else { None },
        }
    }

    /// Creates the token lookup, which tries variables, files and the helper in this order. Logs a
    /// warning if the configured helper is not installed. A login in the keyring is renewed through `http`.
    pub fn credentials(
        &self,
        environment: &Environment,
        config: &CliConfig,
        http: &Client,
    ) -> Credentials {
        let mut credentials = Credentials::new(environment, config);
        credentials.login_file.clone_from(&self.file);
        credentials.settings = Some(Arc::new((self.tool, environment.clone())));

        match self.helper(config) {
            Some(Ok(helper)) => {
                credentials.keyring = helper.keyring.clone().map(|logins| (logins, http.clone()));
                credentials = credentials.with_helper(helper);
            }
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
        let helper = CredentialsHelper::find(setting, &self.helper_dirs);
        Some(helper.map(|helper| helper.with_keyring(self.keyring.as_ref())))
    }
}
