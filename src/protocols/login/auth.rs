//! `logout` and `auth`: the commands for the credentials that a machine has, which ask no host.

use std::collections::BTreeSet;
use std::path::PathBuf;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_foundation::process::current_program;
use provender_foundation::secret::Secret;
use provender_settings::{helper_install_dir, home_dir};

use crate::credentials::{Credentials, HELPER_NAME, TokenStorage, install_helper, keyring};
use crate::login::auth_session::AuthSession;
use crate::login::method::manual_token_hint;
use crate::login::outcome::{HostStatus, LogoutOutcome};

/// The result of `auth status`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct AuthStatus {
    /// Sorted by host.
    pub credentials: Vec<HostStatus>,
}

/// The status of `hosts`. Without hosts, it covers all hosts in variables, files and the keyring.
///
/// Fails if the list of the keyring's hosts is needed and cannot be read.
pub async fn auth_status(auth: &AuthSession, hosts: &[Hostname]) -> Result<AuthStatus, Diagnostic> {
    let credentials = auth.credentials();

    let selected: BTreeSet<Hostname> = if hosts.is_empty() {
        credentials.hosts().cloned().chain(auth.keyring_hosts()?).collect()
    } else {
        hosts.iter().cloned().collect()
    };

    let mut statuses = Vec::new();
    for host in selected {
        statuses.push(host_status(host, &credentials).await);
    }

    for reason in credentials.ignored_token_warnings() {
        tracing::warn!("{reason}");
    }

    Ok(AuthStatus { credentials: statuses })
}

async fn host_status(host: Hostname, credentials: &Credentials) -> HostStatus {
    if let Some(source) = credentials.configured_source(&host).cloned() {
        let has_token = credentials.configured_token(&host).is_some();
        return HostStatus { host, source: Some(source), has_token, expiry: None, failure: None };
    }

    let (found, failure) = match credentials.describe_helper_token(&host).await {
        Ok(found) => (found, None),
        Err(error) => (None, Some(error)),
    };
    let (source, expiry) = found.unzip();
    HostStatus { host, has_token: source.is_some(), source, expiry: expiry.flatten(), failure }
}

/// The token that requests to `host` would use.
///
/// Fails if there is none, or if the helper fails.
pub async fn auth_token(auth: &AuthSession, host: &Hostname) -> Result<Secret, Diagnostic> {
    let credentials = auth.credentials();

    if let Some(credential) = credentials.configured_token(host) {
        return Ok(credential.token);
    }
    if let Some(source) = credentials.source_without_usable_token(host) {
        let error = ErrorKind::Authentication.error(format!("{source} has no usable token"));
        let hint = "fix the token there; it must be text without control characters";
        return Err(error.hint(hint));
    }
    if let Some(credential) = credentials.query_helper(host).await? {
        return Ok(credential.token);
    }

    credentials.warn_if_token_ignored(host);
    let error = ErrorKind::Authentication.error(format!("there is no token for `{host}`"));
    Err(error
        .hint(hint!("log in with ", Suggestion::LogIn(host.to_string())))
        .hint(manual_token_hint(host)))
}

/// Deletes the stored token of `host`, and its refresh token.
///
/// Fails if the user has configured the token by hand, the credentials file cannot be edited, or
/// the helper is missing or fails.
///
/// Reports any other source that still has a token for the host (facts/login 5). The token itself
/// stays valid on the server, as with the tools.
pub async fn log_out(auth: &AuthSession, host: &Hostname) -> Result<LogoutOutcome, Diagnostic> {
    let storage = TokenStorage::for_host(host, &auth.config, &auth.paths)?;

    // A helper does not report whether it had a token, so this asks for the token first.
    let may_have_token = match &storage {
        TokenStorage::File(_) => true,
        TokenStorage::Helper(_) => storage.get(host).await?.is_some(),
    };
    let is_removed = match storage.keyring() {
        // Another program may have deleted the token, and left the refresh token.
        Some(logins) => logins.forget(host).await.map(|()| may_have_token)?,
        None => may_have_token && storage.forget(host).await?,
    };

    // Read all sources again, since the deleted token may have hidden another one.
    let credentials = auth.reload_credentials();
    let status = host_status(host.clone(), &credentials).await;
    if let Some(failure) = &status.failure {
        tracing::warn!("the credentials helper may still have a token: {failure}");
    }

    Ok(LogoutOutcome {
        host: host.clone(),
        removed_from: is_removed.then_some(storage),
        remaining: if status.has_token { status.source } else { None },
    })
}

/// Where the helper is, and whether the tools use it.
#[derive(Debug, Serialize, JsonSchema)]
pub struct InstalledHelper {
    pub path: PathBuf,
    /// File and line of the block that selects the helper. `None` if the user has to add it.
    pub configured_in: Option<String>,
    /// The main CLI configuration file, if it exists.
    pub config_file: Option<PathBuf>,
}

/// Links this program where the tool looks for helpers.
///
/// Fails if this build has no keyring, there is no home directory, another program has the helper's
/// name, the link cannot be created, or its directory would hide the settings of `tofu`.
pub fn install_as_helper(auth: &AuthSession) -> Result<InstalledHelper, Diagnostic> {
    keyring::check_support()?;

    let home = home_dir(&auth.environment);
    let dir = helper_install_dir(auth.tool, &auth.environment, home.as_deref());
    let path = install_helper(&current_program()?, dir.ok_or_else(TokenStorage::no_home)?)?;

    Ok(InstalledHelper {
        path,
        configured_in: auth.config.helpers.get(HELPER_NAME).map(|block| block.location.to_string()),
        config_file: auth.main_file().cloned(),
    })
}
