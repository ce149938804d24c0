//! Authentication: finds the credentials for a host (facts/login 4.5), stores tokens, and logs in
//! (facts/login 2).
//!
//! This module only looks tokens up, for one host at a time; `http` and `registry` send them.
//! Tokens are [`Secret`](crate::secret::Secret)s and never appear in messages.

mod file;
mod helper;
pub(crate) mod keyring;
mod keyring_hosts;
mod lookup;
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
pub(crate) use lookup::{CredentialsSource, sanitize_token};
pub(crate) use token_storage::TokenStorage;
pub use token_variable::token_variable_name;
