//! `auth status` and `auth token`: which source provides a host's credentials, and its token.

use std::collections::BTreeSet;

use crate::address::Hostname;
use crate::auth::{Credentials, CredentialsSource};
use crate::failure::{Diagnostic, ExitCode, hint};
use crate::ops::auth::way::by_hand;
use crate::secret::Secret;

/// Describes a host's credentials, but never contains the token.
#[derive(Debug)]
pub struct HostStatus {
    pub host: Hostname,
    /// The source that takes precedence, if any has the host.
    pub source: Option<CredentialsSource>,
    /// Whether the source has a usable token.
    pub has_token: bool,
    /// Why the credentials helper could not be asked.
    pub failure: Option<Diagnostic>,
}

/// The status of `hosts`. Without hosts, it covers all hosts in variables and files, and those
/// `in_keyring`.
pub async fn auth_status(
    hosts: &[Hostname],
    credentials: &Credentials,
    in_keyring: BTreeSet<Hostname>,
) -> Vec<HostStatus> {
    let named: BTreeSet<Hostname> = if hosts.is_empty() {
        credentials.hosts().cloned().chain(in_keyring).collect()
    } else {
        hosts.iter().cloned().collect()
    };
    let mut found = Vec::new();
    for host in named {
        found.push(of_host(host, credentials).await);
    }
    found
}

async fn of_host(host: Hostname, credentials: &Credentials) -> HostStatus {
    let unusable = credentials.without_token(&host).cloned();
    let mut failure = None;
    let mut found = credentials.configured(&host);
    if found.is_none() && unusable.is_none() {
        match credentials.from_helper(&host).await {
            Ok(answer) => found = answer,
            Err(error) => failure = Some(error),
        }
    }
    HostStatus {
        has_token: found.is_some(),
        source: found.map(|found| found.source).or(unusable),
        failure,
        host,
    }
}

pub async fn auth_token(host: &Hostname, credentials: &Credentials) -> Result<Secret, Diagnostic> {
    if let Some(found) = credentials.configured(host) {
        return Ok(found.token);
    }
    if let Some(source) = credentials.without_token(host) {
        let error = ExitCode::Authentication.error(format!("{source} has no usable token"));
        let hint = "fix the token there; it must be text without control characters";
        return Err(error.hint(hint));
    }
    if let Some(found) = credentials.from_helper(host).await? {
        return Ok(found.token);
    }
    credentials.warn_of_unread(host);
    let error = ExitCode::Authentication.error(format!("there is no token for `{host}`"));
    Err(error.hint(hint!("log in with ", ["login", host])).hint(by_hand(host)))
}
