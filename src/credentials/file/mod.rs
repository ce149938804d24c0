//! The credentials file, `credentials.tfrc.json`.

pub(crate) mod edit;
mod format;

pub(crate) use edit::EditOutcome;
pub(crate) use format::CredentialsResponse;
pub use format::{CredentialsFile, CredentialsFileError};
