//! The operating system's keyring: Secret Service, Keychain or Credential Manager. Calls block, and
//! may wait until the user unlocks the keyring, so async callers use the blocking pool.
//!
//! Tokens are stored in the same form as by `terraform-credentials-keychain`, so that both programs
//! can read each other's tokens: service `terraform`, the host as account, and the JSON object of
//! the helper protocol as secret (facts/login 4.8). What else is known of a login has an entry of its
//! own, with the service `provender`.

use std::collections::BTreeSet;
use std::error::Error;
use std::path::{Path, PathBuf};

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, Suggestion, hint,
};
use provender_foundation::fs::{self, ConfinedPath, DiskError, Durability, FileLock};
use provender_foundation::secret::Secret;

use crate::credentials::file::CredentialsResponse;

const REMEDY: &str = if cfg!(feature = "keyring") {
    "unlock the keyring of your desktop session, or on Linux start a Secret Service such as `gnome-keyring-daemon`"
} else {
    "build `provender` again without `--no-default-features`, or with `--features keyring`"
};

/// Why the keyring cannot be used. Callers may tolerate `Unavailable`.
#[derive(Debug, thiserror::Error)]
pub(crate) enum KeyringError {
    /// There is no keyring, or it cannot be reached or unlocked.
    #[error("no keyring is available")]
    Unavailable(#[source] Box<dyn Error + Send + Sync>),
    #[error(transparent)]
    Other(#[from] Diagnostic),
}

impl Classify for KeyringError {
    fn classify(&self) -> Classification {
        match self {
            Self::Unavailable(_) => ErrorKind::Local.hints([
                REMEDY,
                "or remove the `credentials_helper` block to store tokens in `credentials.tfrc.json`",
            ]),
            Self::Other(error) => error.classify(),
        }
    }
}

/// Fails if this build has no keyring.
pub(crate) fn check_support() -> Result<(), KeyringError> {
    if cfg!(feature = "keyring") {
        return Ok(());
    }
    Err(KeyringError::Unavailable("this build lacks the cargo feature `keyring`".into()))
}

/// The token for `host`; `None` without an entry.
///
/// Fails with [`KeyringError::Unavailable`] if the keyring cannot be read. Also fails if the entry
/// has no token.
pub(super) fn read_token(host: &Hostname) -> Result<Option<Secret>, KeyringError> {
    let Some(text) = system::read(host)? else { return Ok(None) };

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
/// Fails if no keyring is available, or it refuses the token.
pub(super) fn store_token(host: &Hostname, token: &Secret) -> Result<(), KeyringError> {
    system::write(host, &CredentialsResponse::new(Some(token)).render())
}

pub(super) use system::{delete_record, delete_token, read_record, write_record};

#[cfg(feature = "keyring")]
mod system {
    use keyring::Entry;

    use super::{CredentialsResponse, ErrorKind, Hostname, KeyringError, Secret};
    use crate::credentials::token_variable_name;

    const TOKEN_SERVICE: &str = "terraform";
    const RECORD_SERVICE: &str = "provender";

    pub(super) fn read(host: &Hostname) -> Result<Option<String>, KeyringError> {
        if_exists(entry(TOKEN_SERVICE, host)?.get_password())
    }

    pub(super) fn write(host: &Hostname, secret: &str) -> Result<(), KeyringError> {
        let written = entry(TOKEN_SERVICE, host)?.set_password(secret);
        written.map_err(|error| token_refusal(host, &error))
    }

    /// Only Windows has a limit that real tokens reach. It counts the bytes of UTF-16.
    pub(super) fn token_refusal(host: &Hostname, error: &keyring::Error) -> KeyringError {
        let keyring::Error::TooLong(_, max_bytes) = error else { return refusal(error) };

        let wrapper = CredentialsResponse::new(Some(&Secret::new(""))).render();
        let max_len = (*max_bytes as usize / 2).saturating_sub(wrapper.len());
        ErrorKind::Local
            .error(format!("the token is too long for the keyring, which takes {max_len} characters"))
            .hint("remove the `credentials_helper` block and log in again, to store tokens in `credentials.tfrc.json`")
            .with_hints(token_variable_name(host).map(|name| format!("or set `{name}` to the token")))
            .into()
    }

    pub(crate) fn delete_token(host: &Hostname) -> Result<(), KeyringError> {
        if_exists(entry(TOKEN_SERVICE, host)?.delete_credential()).map(drop)
    }

    pub(crate) fn read_record(host: &Hostname) -> Result<Option<Vec<u8>>, KeyringError> {
        if_exists(entry(RECORD_SERVICE, host)?.get_secret())
    }

    /// Stores bytes, because the Credential Manager takes 2,560 of them, but only half as many
    /// characters of a password.
    pub(crate) fn write_record(host: &Hostname, record: &[u8]) -> Result<(), KeyringError> {
        entry(RECORD_SERVICE, host)?.set_secret(record).map_err(|error| refusal(&error))
    }

    pub(crate) fn delete_record(host: &Hostname) -> Result<(), KeyringError> {
        if_exists(entry(RECORD_SERVICE, host)?.delete_credential()).map(drop)
    }

    fn entry(service: &str, host: &Hostname) -> Result<Entry, KeyringError> {
        let entry = Entry::new(service, host.for_comparison());
        entry.map_err(|error| KeyringError::Unavailable(error.into()))
    }

    /// The secret may be too long for the keyring.
    fn refusal(error: &keyring::Error) -> KeyringError {
        ErrorKind::Local.error("the keyring cannot store the secret").caused_by(error).into()
    }

    fn if_exists<T>(result: Result<T, keyring::Error>) -> Result<Option<T>, KeyringError> {
        match result {
            Err(keyring::Error::NoEntry) => Ok(None),
            result => result.map(Some).map_err(|error| KeyringError::Unavailable(error.into())),
        }
    }
}

#[cfg(not(feature = "keyring"))]
mod system {
    use super::{Hostname, KeyringError, check_support};

    pub(super) fn read(_: &Hostname) -> Result<Option<String>, KeyringError> {
        check_support().map(|()| None)
    }

    pub(super) fn write(_: &Hostname, _: &str) -> Result<(), KeyringError> {
        check_support()
    }

    pub(crate) fn delete_token(_: &Hostname) -> Result<(), KeyringError> {
        check_support()
    }

    pub(crate) fn read_record(_: &Hostname) -> Result<Option<Vec<u8>>, KeyringError> {
        check_support().map(|()| None)
    }

    pub(crate) fn write_record(_: &Hostname, _: &[u8]) -> Result<(), KeyringError> {
        check_support()
    }

    pub(crate) fn delete_record(_: &Hostname) -> Result<(), KeyringError> {
        check_support()
    }
}

/// The size limit for the list of hosts, far above any real one.
const MAX_FILE_SIZE: u64 = 1 << 20;

/// The hosts whose tokens are in the keyring, stored in this program's data directory without any
/// secrets. If the keyring is unavailable, as in SSH sessions or CI, the helper uses the list to
/// see which hosts are affected.
///
/// `keyring-hosts.txt`: one host per line.
#[derive(Debug, Clone)]
pub(super) struct KeyringHosts {
    path: PathBuf,
}

impl KeyringHosts {
    /// The list in the data directory `dir`.
    pub(super) fn in_dir(dir: &Path) -> Self {
        Self { path: dir.join("keyring-hosts.txt") }
    }

    /// The listed hosts. A missing file counts as empty, and invalid lines are skipped.
    pub(super) fn read(&self) -> Result<BTreeSet<Hostname>, DiskError> {
        let bytes =
            fs::unless_missing(fs::read_capped(&self.path, MAX_FILE_SIZE))?.unwrap_or_default();

        let text = String::from_utf8_lossy(&bytes);
        let hosts = text.lines().map(Hostname::lenient_display);
        Ok(hosts.filter_map(|host| host.parse().ok()).collect())
    }

    /// Adds `host`. Returns `false` if it is already in the list. Blocks the thread.
    pub(super) fn add(&self, host: &Hostname) -> Result<bool, DiskError> {
        self.edit(|hosts| hosts.insert(host.clone()))
    }

    /// Removes `host`. Returns `false` if it is not in the list. Blocks the thread.
    pub(super) fn remove(&self, host: &Hostname) -> Result<bool, DiskError> {
        self.edit(|hosts| hosts.remove(host))
    }

    /// Applies `change` to the list, and writes the file if `change` returns `true`. `change` first
    /// runs without the lock, so that an unchanged list needs none.
    fn edit(&self, change: impl Fn(&mut BTreeSet<Hostname>) -> bool) -> Result<bool, DiskError> {
        if !change(&mut self.read()?) {
            return Ok(false);
        }

        let path = ConfinedPath::from_file(&self.path);
        fs::create_private_dir_all(path.unchecked().parent().unwrap_or(Path::new(".")))?;
        let _lock = FileLock::exclusive(&path.with_file_name("keyring-hosts.lock"), || {})?;

        let mut hosts = self.read()?;
        let is_changed = change(&mut hosts);
        if is_changed {
            let text: String =
                hosts.iter().flat_map(|host| [host.for_comparison(), "\n"]).collect();
            fs::write_atomically_private(&path, text.as_bytes(), Durability::Synced)?;
        }

        Ok(is_changed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(feature = "keyring")]
    #[test]
    fn token_that_is_too_long_gets_the_limit_and_a_remedy() {
        let refusal = keyring::Error::TooLong("password encoded as UTF-16".to_owned(), 2560);
        let error = system::token_refusal(&"tf.example.com".parse().unwrap(), &refusal);

        let error = Diagnostic::from(error);
        assert!(error.to_string().ends_with("takes 1268 characters"), "{error}");
        assert!(format!("{:?}", error.hints()).contains("TF_TOKEN_tf_example_com"));
    }

    #[test]
    fn concurrent_additions_are_all_kept() {
        let dir = tempfile::tempdir().unwrap();
        let list = KeyringHosts::in_dir(&dir.path().join("new"));
        let host = |number| format!("bücher{number}.example:8443").parse().unwrap();

        std::thread::scope(|scope| {
            for number in 0..8 {
                let list = &list;
                let host = host(number);
                scope.spawn(move || assert!(list.add(&host).unwrap()));
            }
        });

        assert!(!list.add(&host(3)).unwrap());
        assert!(list.remove(&host(3)).unwrap());
        assert!(!list.remove(&host(3)).unwrap());
        let remaining = (0..8).filter(|number| *number != 3).map(host);
        assert_eq!(list.read().unwrap(), remaining.collect());
    }
}
