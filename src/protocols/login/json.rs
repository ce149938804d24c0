//! The JSON form of the results of `login`, `logout` and `auth status`. None has a token.

use jiff::Timestamp;
use serde::{Serialize, Serializer};
use serde_json::json;

use crate::credentials::{CredentialsSource, TokenStorage};
use crate::login::{HostStatus, LoginOutcome, LogoutOutcome};

/// Where a token is stored, as the JSON output shows it.
#[derive(Serialize)]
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
                Self { source: "helper", location: helper.name().to_owned() }
            }
        }
    }
}

impl Serialize for LoginOutcome {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let stored = TokenLocation::from_storage(&self.storage);
        let now = Timestamp::now().as_second();

        let object = json!({
            "host": self.host,
            "source": stored.source,
            "location": stored.location,
            "account": self.account,
            "expires_at": self.expires_in.map(|seconds| now.saturating_add_unsigned(seconds)),
        });
        object.serialize(serializer)
    }
}

impl Serialize for LogoutOutcome {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let object = json!({
            "host": self.host,
            "removed_from": self.removed_from.as_ref().map(TokenLocation::from_storage),
            "remaining": self.remaining.as_ref().map(TokenLocation::from_source),
        });
        object.serialize(serializer)
    }
}

impl Serialize for HostStatus {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let token = self.source.as_ref().map(TokenLocation::from_source);

        let object = json!({
            "host": self.host,
            "source": token.as_ref().map(|token| token.source),
            "location": token.as_ref().map(|token| &token.location),
            "has_token": self.has_token,
            "failure": self.failure.as_ref().map(ToString::to_string),
        });
        object.serialize(serializer)
    }
}
