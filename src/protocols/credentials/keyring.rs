//! The operating system's keyring: Secret Service, Keychain or Credential Manager. Calls block, and
//! may wait until the user unlocks the keyring, so async callers use the blocking pool.
//!
//! Tokens are stored in the same form as by `terraform-credentials-keychain`, so that both programs
//! can read each other's tokens: service `terraform`, the host as account, and the JSON object of
//! the helper protocol as secret (facts/login 4.8).

use keyring::Entry;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, Suggestion, hint,
};
use provender_foundation::secret::Secret;

use crate::credentials::file::CredentialsResponse;

/// The service name for tokens.
const SERVICE_NAME: &str = "terraform";

/// Why the keyring cannot be used. Callers may tolerate `Unavailable`.
#[derive(Debug, thiserror::Error)]
pub enum KeyringError {
    /// There is no keyring, or it cannot be reached or unlocked.
    #[error("no keyring is available")]
    Unavailable(#[source] keyring::Error),
    #[error(transparent)]
    Other(#[from] Diagnostic),
}

impl Classify for KeyringError {
    fn classify(&self) -> Classification {
        match self {
            Self::Unavailable(_) => ErrorKind::Local.hints([
                "unlock the keyring of your desktop session, or on Linux start a Secret Service such as `gnome-keyring-daemon`",
                "or remove the `credentials_helper` block to store tokens in `credentials.tfrc.json`",
            ]),
            Self::Other(error) => error.classify(),
        }
    }
}

/// The token for `host`; `None` without an entry.
///
/// Fails with [`KeyringError::Unavailable`] if the keyring cannot be read. Also fails if the entry
/// has no token.
pub fn read_token(host: &Hostname) -> Result<Option<Secret>, KeyringError> {
    let text = match entry(host)?.get_password() {
        Ok(text) => text,
        Err(keyring::Error::NoEntry) => return Ok(None),
        Err(error) => return Err(KeyringError::Unavailable(error)),
    };

    let token = CredentialsResponse::parse_token(text.as_bytes()).unwrap_or_default();
    token.map(Some).ok_or_else(|| {
        ErrorKind::Local
            .error(format!("the keyring entry for `{host}` is not a JSON object with a `token`"))
            .hint(hint!("log in again with ", Suggestion::LogIn(host.to_string())))
            .into()
    })
}

/// Stores the token for `host`, replacing the old one.
///
/// Fails if no keyring is available, or it refuses the token. A refusal also deletes the old token.
pub fn store_token(host: &Hostname, token: &Secret) -> Result<(), KeyringError> {
    let object = CredentialsResponse::new(Some(token)).render();
    let entry = entry(host)?;

    entry.set_password(&object).map_err(|error| {
        // Remove the old token, because it would be used as if it were the new one.
        let _ = entry.delete_credential();
        // The secret may be too long for the keyring.
        ErrorKind::Local.error("the keyring cannot store the secret").caused_by(&error).into()
    })
}

/// Removes the token for `host`. Returns whether there was one.
///
/// Fails with [`KeyringError::Unavailable`] if the keyring cannot be reached or refuses the
/// deletion.
pub fn delete_token(host: &Hostname) -> Result<bool, KeyringError> {
    match entry(host)?.delete_credential() {
        Ok(()) => Ok(true),
        Err(keyring::Error::NoEntry) => Ok(false),
        Err(error) => Err(KeyringError::Unavailable(error)),
    }
}

fn entry(host: &Hostname) -> Result<Entry, KeyringError> {
    Entry::new(SERVICE_NAME, host.for_comparison()).map_err(KeyringError::Unavailable)
}
