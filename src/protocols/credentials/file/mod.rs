//! The credentials file, `credentials.tfrc.json`. `format` parses and renders it; `edit` changes it
//! on disk under a lock.

pub(crate) mod edit;
mod format;

pub(crate) use edit::EditOutcome;
pub use format::{CredentialsFile, CredentialsFileError, CredentialsResponse};
