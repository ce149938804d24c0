//! Finds and stores the tokens of hosts (facts/login 4).
//!
//! - `lookup`: [`Credentials`] finds the token for a host (facts/login 4.5).
//! - `paths`: where the file and the helpers of a tool are.
//! - `token_storage`: chooses where `login` stores a token.
//! - `token_variable`, `file`, `helper`, `keyring`: `TF_TOKEN_*` variables,
//!   `credentials.tfrc.json`, credentials helpers and the operating system's keyring.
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
pub mod keyring;
mod keyring_hosts;
mod lookup;
mod paths;
mod token_storage;
mod token_variable;

pub(crate) use file::EditOutcome;
pub use file::{CredentialsFile, CredentialsFileError, CredentialsResponse};
#[cfg(unix)]
#[cfg(test)]
pub(crate) use helper::write_executable;
pub use helper::{CredentialsHelper, HELPER_NAME, HELPER_PROGRAM};
pub(crate) use helper::{HelperOutput, error_message, install_helper, run_helper};
pub use keyring::KeyringError;
pub use keyring_hosts::KeyringHosts;
pub(crate) use lookup::usable_token;
pub use lookup::{Credentials, CredentialsSource};
pub use paths::CredentialsPaths;
pub use token_storage::TokenStorage;
pub use token_variable::token_variable_name;
