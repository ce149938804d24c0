//! Parses the file in which Docker, Podman and similar programs store logins (facts/providers
//! 10.9).
//!
//! The file belongs to the user. Passwords are [`Secret`]s, and errors contain no values. The
//! caller limits the size. Settings for other programs are ignored.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;

use provender_foundation::json;
use provender_foundation::json::JsonError;
use provender_foundation::secret::Secret;

use crate::oci::credentials::credential::IDENTITY_TOKEN_USERNAME;

/// `config.json` of Docker or `auth.json` of Podman.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct DockerConfig {
    /// User names and passwords by `DOMAIN` or `DOMAIN/PATH`.
    pub(crate) logins: BTreeMap<String, (String, Secret)>,
    /// The names of credentials helpers by domain.
    pub(crate) helpers: BTreeMap<String, String>,
    /// The credentials helper for all other domains.
    pub(crate) default_helper: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawDockerConfig {
    #[serde(deserialize_with = "json::null_as_default")]
    auths: BTreeMap<String, Option<AuthEntry>>,
    #[serde(deserialize_with = "json::null_as_default")]
    cred_helpers: BTreeMap<String, Option<String>>,
    creds_store: Option<String>,
}

#[derive(Default, Deserialize)]
struct AuthEntry {
    /// `USER:PASSWORD` in base64.
    auth: Option<String>,
    /// An OAuth refresh token, which is used if `auth` has no password.
    identitytoken: Option<String>,
}

impl DockerConfig {
    /// Parses the file, and skips entries without a login. `docker login` writes such entries if a
    /// helper stores the password.
    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, JsonError> {
        let RawDockerConfig { auths, cred_helpers, creds_store } = json::from_slice(bytes)?;

        let mut logins = BTreeMap::new();
        for (name, entry) in auths {
            let entry = entry.unwrap_or_default();
            let decoded = STANDARD.decode(entry.auth.unwrap_or_default());
            let decoded = decoded.map_err(|_| {
                JsonError::invalid(&format!("auths.{name}.auth"), &"expected base64")
            })?;
            let decoded = String::from_utf8_lossy(&decoded);

            let login = match (decoded.split_once(':'), entry.identitytoken.as_deref()) {
                (None | Some((_, "")), Some(token)) if !token.is_empty() => {
                    Some((IDENTITY_TOKEN_USERNAME, token))
                }
                (login, _) => login,
            };
            if let Some((user, password)) = login {
                logins.insert(name, (user.to_owned(), Secret::new(password)));
            }
        }

        let non_empty = |helper: Option<String>| helper.filter(|name| !name.is_empty());
        let helpers = cred_helpers
            .into_iter()
            .filter_map(|(domain, helper)| Some((domain, non_empty(helper)?)));
        Ok(Self { logins, helpers: helpers.collect(), default_helper: non_empty(creds_store) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_without_a_login_are_skipped() {
        for (entry, expected) in [
            (r#"{"auth": "dTpwOnc="}"#, Some(("u", "p:w"))),
            (r#"{"AUTH": "dTo=", "identitytoken": "x"}"#, Some(("<token>", "x"))),
            (r#"{"auth": "dQ=="}"#, None),
            (r#"{"auth": ""}"#, None),
            (r#"{"auth": null}"#, None),
            ("{}", None),
            ("null", None),
        ] {
            let text = format!(r#"{{"auths": {{"x.example/a": {entry}}}, "detachKeys": 1}}"#);

            let config = DockerConfig::parse(text.as_bytes()).unwrap();
            let login = config.logins.get("x.example/a");
            let login = login.map(|(user, password)| (user.as_str(), password.expose()));
            assert_eq!(login, expected, "{entry}");
        }
    }

    #[test]
    fn empty_names_of_helpers_are_skipped() {
        let text = r#"{"credsStore": "", "credHelpers": {"a": "", "b": null, "c": "pass"}}"#;
        let config = DockerConfig::parse(text.as_bytes()).unwrap();
        assert_eq!(config.helpers, [("c".to_owned(), "pass".to_owned())].into());
        assert_eq!(config.default_helper, None);
    }

    #[test]
    fn errors_do_not_show_passwords() {
        for text in [
            "",
            "[]",
            r#"{"auths": {"x": {"auth": "hunter2!"}}}"#,
            r#"{"auths": {"x": "hunter2"}}"#,
            r#"{"auths": {"x": {"auth": "hunter2"}}"#,
            r#"{"credsStore": 1}"#,
        ] {
            let error = DockerConfig::parse(text.as_bytes()).unwrap_err();
            assert!(!format!("{error} {error:?}").contains("hunter2"), "{error:?}");
        }
    }
}
