//! Shows logins and credentials as text and in the JSON document, but never a token.

use std::time::{SystemTime, UNIX_EPOCH};

use serde::Serialize;

use crate::cli::output::lines::Lines;
use crate::cli::output::table::Table;
use crate::credentials::CredentialsSource;
use crate::login::{HostStatus, LoginOutcome, LogoutOutcome};

/// An element of `credentials` in the JSON document.
#[derive(Debug, Serialize)]
pub struct CredentialsRow {
    host: String,
    /// `variable`, `file`, `helper`, or null.
    source: Option<&'static str>,
    /// The name of the variable or helper, or the file with its line.
    location: Option<String>,
    has_token: bool,
    /// Seconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    account: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    failure: Option<String>,
}

impl CredentialsRow {
    pub fn from_status(status: &HostStatus) -> Self {
        Self {
            host: status.host.to_string(),
            source: status.source.as_ref().map(source_kind),
            location: status.source.as_ref().map(source_location),
            has_token: status.has_token,
            expires_at: None,
            account: None,
            failure: status.failure.as_ref().map(ToString::to_string),
        }
    }

    pub fn from_login(outcome: &LoginOutcome) -> Self {
        let (source, location) = match &outcome.storage {
            crate::credentials::TokenStorage::File(path) => ("file", path.display().to_string()),
            crate::credentials::TokenStorage::Helper(helper) => {
                ("helper", helper.name().to_owned())
            }
        };
        let now = SystemTime::now().duration_since(UNIX_EPOCH);
        let now = now.map_or(0, |since| since.as_secs());
        Self {
            host: outcome.host.to_string(),
            source: Some(source),
            location: Some(location),
            has_token: true,
            expires_at: outcome.expires_in.map(|seconds| now.saturating_add(seconds)),
            account: outcome.account.clone(),
            failure: None,
        }
    }

    /// The source that still provides a token after a logout.
    pub fn from_logout(outcome: &LogoutOutcome) -> Self {
        Self {
            host: outcome.host.to_string(),
            source: outcome.remaining.as_ref().map(source_kind),
            location: outcome.remaining.as_ref().map(source_location),
            has_token: outcome.remaining.is_some(),
            expires_at: None,
            account: None,
            failure: None,
        }
    }
}

fn source_kind(source: &CredentialsSource) -> &'static str {
    match source {
        CredentialsSource::Variable(_) => "variable",
        CredentialsSource::File(_) => "file",
        CredentialsSource::Helper(_) => "helper",
    }
}

fn source_location(source: &CredentialsSource) -> String {
    match source {
        CredentialsSource::Variable(name) | CredentialsSource::Helper(name) => name.clone(),
        CredentialsSource::File(location) => location.to_string(),
    }
}

pub(crate) fn login_lines(outcome: &LoginOutcome) -> Lines {
    let account = outcome.account.as_ref();
    let account = account.map_or_else(String::new, |name| format!(" as `{name}`"));
    let mut lines = Lines::from(format!(
        "logged in to `{}`{account}; the token is stored in {}",
        outcome.host, outcome.storage
    ));
    if let Some(seconds) = outcome.expires_in {
        let host = &outcome.host;
        lines.push(format!(
            "it expires in {}; to renew it, run `provender login {host}`",
            format_duration(seconds)
        ));
    }
    lines
}

pub(crate) fn logout_lines(outcome: &LogoutOutcome) -> Lines {
    let host = &outcome.host;
    let mut lines = Lines::from(match &outcome.removed_from {
        Some(storage) => {
            format!(
                "removed the token for `{host}` from {storage}; it remains valid until you revoke it on the host"
            )
        }
        None => format!("no token for `{host}` was stored"),
    });
    if let Some(source) = &outcome.remaining {
        lines.push(format!("{source} still provides a token for this host"));
    }
    lines
}

pub(crate) fn status_lines(statuses: &[HostStatus]) -> Lines {
    if statuses.is_empty() {
        return "no credentials are configured".into();
    }
    let mut table = Table::new(&["host", "token", "source"]);
    for status in statuses {
        let source = match (&status.source, &status.failure) {
            (Some(source), _) => source.to_string(),
            (None, Some(failure)) => failure.to_string(),
            (None, None) => "-".to_owned(),
        };
        table.add_row(vec![status.host.to_string(), token_state(status).to_owned(), source]);
    }
    table.render()
}

fn token_state(status: &HostStatus) -> &'static str {
    match (status.has_token, &status.source, &status.failure) {
        (true, _, _) => "yes",
        (false, Some(_), _) => "unusable",
        (false, None, Some(_)) => "unknown",
        (false, None, None) => "none",
    }
}

/// A time span in a suitable unit, rounded down.
fn format_duration(seconds: u64) -> String {
    let (count, unit) = match seconds {
        0..120 => (seconds, "second"),
        120..7200 => (seconds / 60, "minute"),
        7200..172_800 => (seconds / 3600, "hour"),
        172_800.. => (seconds / 86_400, "day"),
    };
    crate::cli::output::pluralize(usize::try_from(count).unwrap_or(usize::MAX), unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_use_a_suitable_unit() {
        for (seconds, expected) in [
            (1, "1 second"),
            (119, "119 seconds"),
            (3600, "60 minutes"),
            (7200, "2 hours"),
            (172_800, "2 days"),
        ] {
            assert_eq!(format_duration(seconds), expected);
        }
    }
}
