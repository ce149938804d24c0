//! What the keyring knows of a login besides its token: when that expires, and how to renew it.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use provender_foundation::hash::Sha256Digest;
use provender_foundation::secret::Secret;

/// A token is renewed at most this many seconds before its end. The tools ask for it once in a run, and
/// a remote backend keeps it for a whole apply.
const MAX_RENEWAL_MARGIN: u64 = 60 * 60;

/// The result of a login or of its renewal.
pub(crate) struct NewLogin {
    pub(crate) token: Secret,
    /// The lifetime of the token in seconds, if the host states it.
    pub(crate) expires_in: Option<u64>,
    pub(crate) grant: Option<RefreshGrant>,
}

impl NewLogin {
    /// A token that the user has created, of which nothing else is known.
    pub(crate) fn from_token(token: Secret) -> Self {
        Self { token, expires_in: None, grant: None }
    }
}

/// A refresh token, and the only endpoint that may get it (promise 5). It has no `Debug`, so that it
/// cannot be logged.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RefreshGrant {
    pub(crate) endpoint: String,
    pub(crate) client_id: String,
    pub(crate) refresh_token: String,
    /// The scope that the endpoint has granted, if it has named one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) scope: Option<String>,
}

/// When a token ends, and whether its login goes on after that.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LoginExpiry {
    /// In seconds since 1970.
    pub expires_at: i64,
    pub renews: bool,
}

impl LoginExpiry {
    /// The remaining seconds; 0 if the token has expired.
    pub fn seconds_left(self) -> u64 {
        self.expires_at.saturating_sub(now()).try_into().unwrap_or(0)
    }
}

/// The keyring's second entry for a host. Only a token with a known lifetime has one.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LoginRecord {
    /// The digest of the token. Other programs replace a token and leave this record.
    token: Sha256Digest,
    /// The digest of the token before the last renewal. The record is stored first, so a kill can leave
    /// that token beside it.
    previous_token: Option<Sha256Digest>,
    /// In seconds since 1970.
    expires_at: i64,
    /// In seconds.
    pub(super) lifetime: u64,
    pub(super) renewal: Renewal,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Renewal {
    NotOffered,
    Possible(RefreshGrant),
    /// The host has refused the refresh token.
    Refused,
}

impl LoginRecord {
    /// The record of a `login` that has just been issued, in place of the token `previous`.
    pub(super) fn new(login: &NewLogin, previous: Option<&Secret>) -> Option<Self> {
        let lifetime = login.expires_in?;

        Some(Self {
            token: digest(&login.token),
            previous_token: previous.map(digest),
            expires_at: now().saturating_add_unsigned(lifetime),
            lifetime,
            renewal: login.grant.clone().map_or(Renewal::NotOffered, Renewal::Possible),
        })
    }

    /// This record as it applies to the stored `token`; `None` if it belongs to another login.
    pub(super) fn for_token(self, token: &Secret) -> Option<Self> {
        let token = digest(token);
        if token == self.token {
            return Some(self);
        }

        // The new token is lost, and the old one was due for renewal.
        let expires_at = now().saturating_add_unsigned(self.margin());
        (Some(token) == self.previous_token).then_some(Self { token, expires_at, ..self })
    }

    pub(super) fn expiry(&self) -> LoginExpiry {
        let renews = matches!(self.renewal, Renewal::Possible(_));
        LoginExpiry { expires_at: self.expires_at, renews }
    }

    /// From when the token should be renewed, in seconds since 1970.
    pub(super) fn due_at(&self) -> i64 {
        self.expires_at.saturating_sub_unsigned(self.margin())
    }

    /// The grant with which to renew the token, if it is time for that.
    pub(super) fn due_grant(&self) -> Option<&RefreshGrant> {
        let Renewal::Possible(grant) = &self.renewal else { return None };
        (now() >= self.due_at()).then_some(grant)
    }

    fn margin(&self) -> u64 {
        self.lifetime.div_ceil(2).min(MAX_RENEWAL_MARGIN)
    }
}

fn digest(token: &Secret) -> Sha256Digest {
    Sha256Digest::compute(token.expose().as_bytes())
}

/// The current time in seconds since 1970.
pub(super) fn now() -> i64 {
    Timestamp::now().as_second()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(lifetime: u64) -> LoginRecord {
        let grant = RefreshGrant {
            endpoint: "https://example.com/token".to_owned(),
            client_id: String::new(),
            refresh_token: "refresh".to_owned(),
            scope: None,
        };
        let login =
            NewLogin { token: Secret::new("new"), expires_in: Some(lifetime), grant: Some(grant) };
        LoginRecord::new(&login, Some(&Secret::new("old"))).unwrap()
    }

    #[test]
    fn token_is_due_an_hour_before_its_end_or_after_half_of_its_life() {
        for (lifetime, margin) in [(86_400, 3600), (7200, 3600), (3600, 1800), (60, 30), (1, 1)] {
            let record = record(lifetime);
            assert_eq!(record.expires_at - record.due_at(), margin, "{lifetime}");
        }
    }

    #[test]
    fn grant_that_was_stored_without_a_scope_is_read() {
        let stored =
            r#"{"endpoint":"https://example.com/token","client_id":"","refresh_token":"a"}"#;

        let grant: RefreshGrant = serde_json::from_str(stored).unwrap();

        assert_eq!(serde_json::to_string(&grant).unwrap(), stored);
    }

    #[test]
    fn record_renews_the_token_that_a_kill_has_left_but_not_that_of_another_login() {
        for (token, is_due) in [("new", Some(false)), ("old", Some(true)), ("other", None)] {
            let record = record(86_400).for_token(&Secret::new(token));
            assert_eq!(record.map(|record| record.due_grant().is_some()), is_due, "{token}");
        }
    }
}
