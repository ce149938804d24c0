//! Chooses where to store the token of a login, following the table in facts/login 4.7.

use std::fmt;
use std::path::PathBuf;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::secret::Secret;
use provender_foundation::task::run_blocking;
use provender_settings::CliConfig;

use crate::credentials::helper::CredentialsHelper;
use crate::credentials::keyring_logins::KeyringLogins;
use crate::credentials::{CredentialsPaths, file, keyring};

/// Where `login` stores a token: the credentials file or a credentials helper.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TokenStorage {
    File(PathBuf),
    Helper(CredentialsHelper),
}

impl TokenStorage {
    /// Chooses the storage for the token of `host`, as the tools do: the credentials file if it has
    /// the host, otherwise the helper if one is configured, otherwise the credentials file. A
    /// configured helper that is not installed is an error, whereas the tools silently write the
    /// token to the plain text file. A `credentials` block for the host in another file is an
    /// error, too.
    pub(crate) fn for_host(
        host: &Hostname,
        config: &CliConfig,
        paths: &CredentialsPaths,
    ) -> Result<Self, Diagnostic> {
        let file = paths.file.as_deref();
        let loaded = file.filter(|file| config.files.iter().any(|loaded_file| loaded_file == file));
        if let Some(file) = loaded
            && file::read(file).is_ok_and(|content| content.contains(host))
        {
            return Ok(Self::File(file.to_owned()));
        }

        if let Some(entry) = config.credentials.get(host)
            && Some(entry.location.file.as_path()) != file
        {
            // Only the user may edit a configuration file.
            let location = &entry.location;
            let file = location.file.user_display();
            if let Some(hint) = CliConfig::renewal_hint(&location.file) {
                let message =
                    format!("the token for `{host}` is from a server's settings in `{file}`");
                return Err(ErrorKind::Local
                    .error(message)
                    .hint(hint)
                    .hint("to stop using the server, delete the file"));
            }

            let message =
                format!("the credentials for `{host}` were added manually in `{location}`");
            return Err(ErrorKind::Local.error(message).hint(format!(
                    "remove the `credentials \"{host}\"` block from `{file}`, or put the new token there"
                )));
        }

        if let Some(helper) = paths.helper(config) {
            return Ok(Self::Helper(helper?));
        }

        let file = file.ok_or_else(Self::no_home)?;
        Ok(Self::File(file.to_owned()))
    }

    /// The logins in the keyring, if the storage is this program as the helper.
    pub(crate) fn keyring(&self) -> Option<&KeyringLogins> {
        match self {
            Self::File(_) => None,
            Self::Helper(helper) => helper.keyring.as_ref(),
        }
    }

    /// The error for a user without a home directory.
    pub(crate) fn no_home() -> Diagnostic {
        let message = "cannot find the credentials file without a home directory";
        ErrorKind::Local.error(message).hint("set `HOME`")
    }

    /// Checks before a login that the token for `host` can be stored. If the helper does not work,
    /// the token would be lost, and the tools could not use it either.
    pub(crate) async fn check_writable(&self, host: &Hostname) -> Result<(), Diagnostic> {
        match self {
            Self::File(path) => file::check_writable(path),
            Self::Helper(_) => self.get(host).await.map(drop),
        }
    }

    /// The token that this storage has for `host`, regardless of variables and other files.
    pub(crate) async fn get(&self, host: &Hostname) -> Result<Option<Secret>, Diagnostic> {
        match self {
            Self::File(path) => Ok(file::read(path)?.token(host)),
            // Our helper would renew the login, and report "no token" if the keyring is unavailable.
            Self::Helper(helper) if helper.keyring.is_some() => {
                let host = host.clone();
                Ok(run_blocking(move || keyring::read_token(&host)).await?)
            }
            Self::Helper(helper) => helper.get(host).await,
        }
    }

    pub(crate) async fn store(&self, host: &Hostname, token: &Secret) -> Result<(), Diagnostic> {
        match self {
            Self::File(path) => file::store(path, host, token).await,
            Self::Helper(helper) => helper.store(host, token).await,
        }
    }

    /// Removes the token for `host`, and returns whether there was one. A helper does not report
    /// that, so it always counts as having had one.
    pub(crate) async fn forget(&self, host: &Hostname) -> Result<bool, Diagnostic> {
        match self {
            Self::File(path) => file::forget(path, host).await,
            Self::Helper(helper) => helper.forget(host).await.map(|()| true),
        }
    }
}

impl fmt::Display for TokenStorage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(path) => write!(f, "`{}`", path.user_display()),
            Self::Helper(helper) => write!(f, "the credentials helper `{}`", helper.name),
        }
    }
}
