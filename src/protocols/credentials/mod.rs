//! Finds and stores the tokens of hosts (facts/login 4).
//!
//! - `lookup`: [`Credentials`] finds the token for a host (facts/login 4.5).
//! - `paths`: where the file and the helpers of a tool are.
//! - `token_storage`: chooses where `login` stores a token.
//! - `token_variable`, `file`, `helper`, `keyring`: `TF_TOKEN_*` variables,
//!   `credentials.tfrc.json`, credentials helpers and the operating system's keyring.
//!
//! `login` obtains tokens; `http` and `registry` send them. Tokens are
//! [`Secret`](crate::secret::Secret)s and never appear in messages.

mod file;
mod helper;
pub(crate) mod keyring;
mod keyring_hosts;
mod lookup;
mod paths;
mod token_storage;
mod token_variable;

pub use file::{CredentialsFile, CredentialsFileError};
pub(crate) use file::{CredentialsResponse, EditOutcome};
pub use helper::CredentialsHelper;
pub(crate) use helper::{
    HELPER_NAME, HELPER_PROGRAM, HelperOutput, error_message, install_helper, run_helper,
};
pub(crate) use keyring::KeyringError;
pub(crate) use keyring_hosts::KeyringHosts;
pub use lookup::Credentials;
pub(crate) use lookup::{CredentialsSource, usable_token};
pub(crate) use paths::CredentialsPaths;
pub(crate) use token_storage::TokenStorage;
pub use token_variable::token_variable_name;
