//! Authentication: finds the credentials for a host (facts/login 4.5), stores tokens, and logs in
//! (facts/login 2).
//!
//! This module only looks tokens up, for one host at a time; `http` and `registry` send them.
//! Tokens are [`Secret`](crate::secret::Secret)s and never appear in messages.
mod confirmed_hosts;
mod credentials;
mod exchange;
mod helper;
mod helper_search;
pub mod keyring;
mod keyring_hosts;
pub mod login;
mod oci;
mod program;
mod storage;
mod stored_file;
mod token_variable;

pub use confirmed_hosts::{ConfirmedHosts, LoginOrigins};
pub use credentials::{Credentials, CredentialsSource, HostCredentials, sanitize_token};
pub use exchange::request_token;
pub use helper::{CredentialsHelper, HELPER_NAME};
pub use keyring_hosts::KeyringHosts;
pub use oci::{OciCredential, OciCredentialStore};
pub use storage::TokenStorage;
pub use stored_file::EditOutcome;
pub use token_variable::token_variable_name;
