//! The results of `login`, `logout` and `auth status`, and their JSON form. None has a token.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::Diagnostic;

use crate::credentials::{CredentialsSource, LoginExpiry, TokenStorage};

/// The result of a successful login, without the token.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema)]
#[schemars(with = "LoginDocument")]
pub struct LoginOutcome {
    pub host: Hostname,
    /// Where the token is stored.
    pub storage: TokenStorage,
    /// The user name, if the host returns it.
    pub account: Option<String>,
    /// The lifetime of the token in seconds, if the host returns it.
    pub expires_in: Option<u64>,
    pub renewal: LoginRenewal,
}

/// What happens when the token of a login expires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LoginRenewal {
    Automatic,
    /// The host has given a refresh token, but only the keyring may store one.
    NeedsHelper,
    /// The user has to log in again.
    Manual,
}

/// Where a token was deleted, and whether the host still has another one.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema)]
#[schemars(with = "LogoutDocument")]
pub struct LogoutOutcome {
    pub host: Hostname,
    /// The storage from which the token was deleted; `None` if there was no token.
    pub removed_from: Option<TokenStorage>,
    /// Another source that still provides a token for the host.
    pub remaining: Option<CredentialsSource>,
}

/// Describes a host's credentials, but never contains the token.
#[derive(Debug, JsonSchema)]
#[schemars(with = "HostRow")]
pub struct HostStatus {
    pub host: Hostname,
    /// The source that takes precedence, if any has the host.
    pub source: Option<CredentialsSource>,
    /// Whether the source has a usable token.
    pub has_token: bool,
    /// Known only for a login in the keyring.
    pub expiry: Option<LoginExpiry>,
    /// Why the credentials helper could not be asked.
    pub failure: Option<Diagnostic>,
}

/// Where a token is stored, as the JSON output shows it.
#[derive(Serialize, JsonSchema)]
struct TokenLocation {
    /// `variable`, `file` or `helper`.
    source: &'static str,
    /// The name of the variable or helper, or the file, with its line if that is known.
    location: String,
}

impl TokenLocation {
    fn from_source(source: &CredentialsSource) -> Self {
        match source {
            CredentialsSource::Variable(name) => {
                Self { source: "variable", location: name.clone() }
            }
            CredentialsSource::File(line) => Self { source: "file", location: line.to_string() },
            CredentialsSource::Helper(name) => Self { source: "helper", location: name.clone() },
        }
    }

    fn from_storage(storage: &TokenStorage) -> Self {
        match storage {
            TokenStorage::File(path) => {
                Self { source: "file", location: path.to_string_lossy().into_owned() }
            }
            TokenStorage::Helper(helper) => {
                Self { source: "helper", location: helper.name.clone() }
            }
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct LoginDocument {
    host: String,
    #[serde(flatten)]
    stored: TokenLocation,
    account: Option<String>,
    /// In seconds since 1970.
    expires_at: Option<i64>,
    /// Whether the token will be renewed without another login.
    renews: bool,
}

impl Serialize for LoginOutcome {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let now = Timestamp::now().as_second();

        let document = LoginDocument {
            host: self.host.to_string(),
            stored: TokenLocation::from_storage(&self.storage),
            account: self.account.clone(),
            expires_at: self.expires_in.map(|seconds| now.saturating_add_unsigned(seconds)),
            renews: self.renewal == LoginRenewal::Automatic,
        };
        document.serialize(serializer)
    }
}

#[derive(Serialize, JsonSchema)]
struct LogoutDocument {
    host: String,
    removed_from: Option<TokenLocation>,
    /// What still provides a token.
    remaining: Option<TokenLocation>,
}

impl Serialize for LogoutOutcome {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let document = LogoutDocument {
            host: self.host.to_string(),
            removed_from: self.removed_from.as_ref().map(TokenLocation::from_storage),
            remaining: self.remaining.as_ref().map(TokenLocation::from_source),
        };
        document.serialize(serializer)
    }
}

#[derive(Serialize, JsonSchema)]
struct HostRow {
    host: String,
    /// `variable`, `file` or `helper`.
    source: Option<&'static str>,
    location: Option<String>,
    has_token: bool,
    /// In seconds since 1970. Known only for a login in the keyring.
    expires_at: Option<i64>,
    /// Whether the token will be renewed without another login.
    renews: bool,
    /// Why the helper has failed.
    failure: Option<String>,
}

impl Serialize for HostStatus {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let token = self.source.as_ref().map(TokenLocation::from_source);

        let row = HostRow {
            host: self.host.to_string(),
            source: token.as_ref().map(|token| token.source),
            location: token.map(|token| token.location),
            has_token: self.has_token,
            expires_at: self.expiry.map(|expiry| expiry.expires_at),
            renews: self.expiry.is_some_and(|expiry| expiry.renews),
            failure: self.failure.as_ref().map(ToString::to_string),
        };
        row.serialize(serializer)
    }
}
