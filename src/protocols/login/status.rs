//! `auth status` and `auth token`: which source provides a host's credentials, and its token.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_foundation::secret::Secret;

use crate::credentials::{Credentials, CredentialsSource};
use crate::login::auth_session::AuthSession;
use crate::login::json::HostRow;
use crate::login::method::manual_token_hint;

/// Describes a host's credentials, but never contains the token.
#[derive(Debug, JsonSchema)]
#[schemars(with = "HostRow")]
pub struct HostStatus {
    pub host: Hostname,
    /// The source that takes precedence, if any has the host.
    pub source: Option<CredentialsSource>,
    /// Whether the source has a usable token.
    pub has_token: bool,
    /// Why the credentials helper could not be asked.
    pub failure: Option<Diagnostic>,
}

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

pub(super) async fn host_status(host: Hostname, credentials: &Credentials) -> HostStatus {
    let unusable = credentials.source_without_usable_token(&host).cloned();
    let mut failure = None;
    let mut credential = credentials.configured_token(&host);
    if credential.is_none() && unusable.is_none() {
        match credentials.query_helper(&host).await {
            Ok(response) => credential = response,
            Err(error) => failure = Some(error),
        }
    }

    HostStatus {
        has_token: credential.is_some(),
        source: credential.map(|credential| credential.source).or(unusable),
        failure,
        host,
    }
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
