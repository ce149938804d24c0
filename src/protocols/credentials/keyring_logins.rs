//! The logins that this program keeps as the credentials helper, and their renewal (RFC 6749, 6).
//!
//! A host may accept each refresh token only once, and end the login if it gets one again. So every
//! change happens under the host's lock file, after reading the keyring again.

use std::collections::BTreeSet;
use std::path::PathBuf;

use futures_util::FutureExt as _;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Suggestion, hint, warning, with_causes,
};
use provender_foundation::fs::{self, ConfinedPath, DiskError, FileLock};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::secret::Secret;
use provender_foundation::task::{WaitGuard, run_blocking};
use provender_settings::{Environment, user_data_dir};

use crate::credentials::keyring::{self, KeyringError, KeyringHosts};
use crate::credentials::login_record::{LoginRecord, NewLogin, Renewal};
use crate::credentials::lookup::token_variable_name;
use crate::http::Client;
use crate::login::oauth::renew_login;

/// The logins in the keyring. The helper and the other commands of this program both use it, so that
/// a renewal obeys the options of its run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyringLogins {
    /// Has the list of hosts and the lock files, but no secret.
    data_dir: PathBuf,
}

/// A token in the keyring, with its record if it has one.
#[derive(Clone)]
pub(super) struct StoredLogin {
    pub(super) token: Secret,
    pub(super) record: Option<LoginRecord>,
}

impl KeyringLogins {
    /// The logins of the user; `None` without a home directory.
    pub fn new(environment: &Environment) -> Option<Self> {
        user_data_dir(environment).map(|data_dir| Self { data_dir })
    }

    /// The hosts that have a login.
    pub(crate) fn hosts(&self) -> Result<BTreeSet<Hostname>, DiskError> {
        self.host_list().read()
    }

    /// The token of `host`. If it is about to expire, it is first renewed through `http`.
    ///
    /// Fails if the keyring has the host and cannot be read, or if the token has expired and the host has
    /// refused to renew it. After any other failed renewal, this warns and returns the old token.
    pub async fn token(
        &self,
        host: &Hostname,
        http: &Client,
    ) -> Result<Option<Secret>, Diagnostic> {
        Ok(self.current(host, http).await?.map(|login| login.token))
    }

    /// Like [`Self::token`], with the record.
    pub(super) async fn current(
        &self,
        host: &Hostname,
        http: &Client,
    ) -> Result<Option<StoredLogin>, Diagnostic> {
        let mut login = self.stored(host).await?;

        let record = login.as_ref().and_then(|login| login.record.as_ref());
        if record.and_then(LoginRecord::due_grant).is_some() && !http.options().is_offline {
            match self.renew(host, http).boxed().await {
                Ok(renewed) => login = renewed,
                Err(error) => {
                    warning!("cannot renew the login for `{host}`: {}", with_causes(&error))
                        .hint(hint!("if that goes on, run ", Suggestion::LogIn(host.to_string())))
                        .warn();
                }
            }
        }

        if let Some(record) = login.as_ref().and_then(|login| login.record.as_ref()) {
            check_refusal(host, record)?;
        }
        Ok(login)
    }

    /// The login of `host` as it is stored. If the keyring is unavailable, fails only for hosts whose
    /// tokens are there, because the tools ask the helper for every host and stop if it fails.
    pub(super) async fn stored(&self, host: &Hostname) -> Result<Option<StoredLogin>, Diagnostic> {
        self.run(host, |logins, host| {
            let hosts = logins.host_list();
            let login = match read_login(host) {
                Ok(login) => login,
                Err(KeyringError::Unavailable(_)) if !hosts.read()?.contains(host) => {
                    return Ok(None);
                }
                Err(source @ KeyringError::Unavailable(_)) => {
                    return Err(unavailable(host, source));
                }
                Err(error) => return Err(error.into()),
            };

            // Update the list of hosts, because other programs may have stored or deleted the token.
            let updated = if login.is_some() { hosts.add(host) } else { hosts.remove(host) };
            if let Err(error) = updated {
                tracing::warn!("cannot update the list of hosts in the keyring: {error}");
            }
            Ok(login)
        })
        .await
    }

    /// Stores a token that the tools have obtained, and drops the refresh token of an earlier login.
    ///
    /// Fails if no keyring is available, or it refuses the token.
    pub async fn store_token(&self, host: &Hostname, token: Secret) -> Result<(), Diagnostic> {
        self.store(host, NewLogin::from_token(token)).await.map(drop)
    }

    /// Replaces the login of `host`. Returns whether it will be renewed.
    pub(crate) async fn store(&self, host: &Hostname, login: NewLogin) -> Result<bool, Diagnostic> {
        self.run(host, move |logins, host| {
            let _lock = logins.lock(host)?;
            keyring::delete_record(host)?;

            // List the host first, so that every token in the keyring is listed.
            logins.host_list().add(host)?;
            if let Err(error) = keyring::store_token(host, &login.token) {
                // The old token would be used as if it were the new one.
                keyring::delete_token(host)?;
                logins.host_list().remove(host)?;
                return Err(error.into());
            }

            let record = LoginRecord::new(&login, None);
            Ok(record
                .is_some_and(|record| try_write_record(host, &record) && record.expiry().renews))
        })
        .await
    }

    /// Removes both tokens of `host`, if it has any.
    ///
    /// Fails if the keyring cannot be reached, or refuses the deletion.
    pub async fn forget(&self, host: &Hostname) -> Result<(), Diagnostic> {
        self.run(host, |logins, host| {
            let _lock = logins.lock(host)?;
            keyring::delete_record(host)?;
            keyring::delete_token(host)?;
            logins.host_list().remove(host)?;
            Ok(())
        })
        .await
    }

    /// Renews the login, unless another process has done that meanwhile. Returns what is then stored.
    async fn renew(
        &self,
        host: &Hostname,
        http: &Client,
    ) -> Result<Option<StoredLogin>, Diagnostic> {
        let _waiting = WaitGuard::new(format!("renewing the login for {host}"));
        let _lock = self.run(host, Self::lock).await?;

        let stored = self.stored(host).await?;
        let Some(StoredLogin { token, record: Some(record) }) = stored.clone() else {
            return Ok(stored);
        };
        let Some(grant) = record.due_grant() else { return Ok(stored) };

        let renewed = renew_login(http, grant).await?;
        self.run(host, move |_, host| match renewed {
            Some(login) => {
                let expires_in = login.expires_in.or(Some(record.lifetime));
                Ok(Some(store_renewed(host, NewLogin { expires_in, ..login }, &token)))
            }
            None => store_refusal(host, &record.renewal),
        })
        .await
    }

    fn host_list(&self) -> KeyringHosts {
        KeyringHosts::in_dir(&self.data_dir)
    }

    /// Blocks the thread.
    fn lock(&self, host: &Hostname) -> Result<FileLock, Diagnostic> {
        let dir = self.data_dir.join("login-locks");
        fs::create_private_dir_all(&dir)?;

        // Not every host name is a valid file name.
        let name = Sha256Digest::compute(host.for_comparison().as_bytes()).to_string();
        Ok(FileLock::exclusive(&ConfinedPath::from_file(&dir.join(name)), || {})?)
    }

    /// Runs `work` on the blocking pool.
    async fn run<T: Send + 'static>(
        &self,
        host: &Hostname,
        work: impl FnOnce(&Self, &Hostname) -> Result<T, Diagnostic> + Send + 'static,
    ) -> Result<T, Diagnostic> {
        let logins = self.clone();
        let host = host.clone();
        run_blocking(move || work(&logins, &host)).await
    }
}

/// Reads the token before its record, which is the reverse of a renewal. So a reader without the lock
/// never gets a record that is older than its token.
fn read_login(host: &Hostname) -> Result<Option<StoredLogin>, KeyringError> {
    let Some(token) = keyring::read_token(host)? else { return Ok(None) };

    // The token works without a record, so one in an unknown format is ignored.
    let record = keyring::read_record(host)?;
    let record = record.and_then(|bytes| serde_json::from_slice::<LoginRecord>(&bytes).ok());
    Ok(Some(StoredLogin { record: record.and_then(|record| record.for_token(&token)), token }))
}

/// Stores the record first, because the host may no longer accept the old refresh token. A failure only
/// causes a warning, since this run can use the new token in any case.
fn store_renewed(host: &Hostname, login: NewLogin, previous: &Secret) -> StoredLogin {
    let record = LoginRecord::new(&login, Some(previous));
    let record = record.filter(|record| try_write_record(host, record));

    if let Err(error) = keyring::store_token(host, &login.token) {
        tracing::warn!("cannot store the new token for `{host}`: {}", with_causes(&error));
    }
    StoredLogin { token: login.token, record }
}

/// Drops the refresh token that the host has `refused`. The login's token may still work.
fn store_refusal(host: &Hostname, refused: &Renewal) -> Result<Option<StoredLogin>, Diagnostic> {
    // A process with another data directory has another lock, and may have renewed the login.
    let mut login = read_login(host)?;
    if let Some(record) = login.as_mut().and_then(|login| login.record.as_mut())
        && record.renewal == *refused
    {
        record.renewal = Renewal::Refused;
        try_write_record(host, record);
    }
    Ok(login)
}

/// Returns whether the keyring has taken the record, and warns otherwise.
fn try_write_record(host: &Hostname, record: &LoginRecord) -> bool {
    let written = keyring::write_record(host, serde_json::json!(record).to_string().as_bytes());
    if let Err(error) = &written {
        tracing::warn!("the login for `{host}` will not be renewed: {}", with_causes(error));
    }
    written.is_ok()
}

/// Warns if the host has refused to renew the login, and fails once its token has expired.
fn check_refusal(host: &Hostname, record: &LoginRecord) -> Result<(), Diagnostic> {
    if record.renewal != Renewal::Refused {
        return Ok(());
    }

    let error = ErrorKind::Authentication
        .error(format!("`{host}` has refused to renew your login"))
        .hint(hint!("log in again with ", Suggestion::LogIn(host.to_string())));
    if record.expiry().seconds_left() == 0 {
        return Err(error);
    }

    error.warn();
    Ok(())
}

fn unavailable(host: &Hostname, source: KeyringError) -> Diagnostic {
    let error = Diagnostic::from(source)
        .context(format!("cannot get the token for `{host}` from the keyring"));
    let variable = token_variable_name(host).map(|name| format!("or set `{name}`"));
    error.with_kind(ErrorKind::Local).with_hints(variable)
}
