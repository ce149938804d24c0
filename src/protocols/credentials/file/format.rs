//! Edits `credentials.tfrc.json` and produces the same bytes that terraform would write
//! (facts/login 4.3, 4.4).
//!
//! The file is shared with the tools and other programs, and contains all of the user's logins. The
//! main danger is therefore to lose one of them.
//!
//! | problem | handling |
//! |---|---|
//! | unknown keys, other hosts, unusual numbers | kept exactly as they are |
//! | a truncated file, text after the object, or several `credentials` | refused, never rewritten |
//! | a result that the tools cannot read | written, because the file was unreadable before, and reported |

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use provender_foundation::address::Hostname;
use provender_foundation::json;
use provender_foundation::json::{JsonTree, JsonTreeError, json_members};
use provender_foundation::secret::Secret;
use provender_foundation::text::PartCount;
use provender_settings::hcl1;

/// The contents of `credentials.tfrc.json`: `{"credentials": {"HOST": {"token": "…"}}}`, and any
/// other members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CredentialsFile {
    members: BTreeMap<String, JsonTree>,
}

/// Why editing a file would lose some of its contents.
#[derive(Debug, thiserror::Error)]
pub enum CredentialsFileError {
    #[error("the file is not valid JSON")]
    Syntax(#[source] serde_json::Error),
    #[error("the file is too deeply nested")]
    TooDeep,
    #[error("the file is not a JSON object")]
    NotAnObject,
    /// Rewriting the file would keep only one of its `credentials` objects.
    #[error("the file contains `credentials` more than once")]
    SeveralCredentials,
    #[error("`credentials` in the file is not a JSON object")]
    CredentialsNotObject,
}

impl From<JsonTreeError> for CredentialsFileError {
    fn from(error: JsonTreeError) -> Self {
        match error {
            JsonTreeError::Syntax(source) => Self::Syntax(source),
            JsonTreeError::TooDeep => Self::TooDeep,
        }
    }
}

const CREDENTIALS: &str = "credentials";

impl CredentialsFile {
    /// Reads the file. An empty file has no entries.
    ///
    /// Fails if the text is not a JSON object or is nested too deeply, or if `credentials` is
    /// repeated or is not an object.
    pub fn parse(bytes: &[u8]) -> Result<Self, CredentialsFileError> {
        if bytes.is_empty() {
            return Ok(Self { members: BTreeMap::new() });
        }

        let JsonTree::Object(members) = JsonTree::parse(bytes)? else {
            return Err(CredentialsFileError::NotAnObject);
        };
        let pairs =
            json_members(bytes, &PartCount::default()).map_err(CredentialsFileError::Syntax)?;
        if pairs.iter().filter(|(key, _)| key == CREDENTIALS).count() > 1 {
            return Err(CredentialsFileError::SeveralCredentials);
        }

        match members.get(CREDENTIALS) {
            None | Some(JsonTree::Object(_)) => Ok(Self { members }),
            Some(JsonTree::Literal(_) | JsonTree::String(_) | JsonTree::List(_)) => {
                Err(CredentialsFileError::CredentialsNotObject)
            }
        }
    }

    fn entries(&self) -> Option<&BTreeMap<String, JsonTree>> {
        match self.members.get(CREDENTIALS) {
            Some(JsonTree::Object(entries)) => Some(entries),
            Some(JsonTree::Literal(_) | JsonTree::String(_) | JsonTree::List(_)) | None => None,
        }
    }

    fn entries_mut(&mut self) -> Option<&mut BTreeMap<String, JsonTree>> {
        match self.members.get_mut(CREDENTIALS) {
            Some(JsonTree::Object(entries)) => Some(entries),
            Some(JsonTree::Literal(_) | JsonTree::String(_) | JsonTree::List(_)) | None => None,
        }
    }

    /// Whether there is an entry for `host`, in any spelling.
    pub fn contains(&self, host: &Hostname) -> bool {
        let entries = self.entries();
        entries.is_some_and(|entries| entries.keys().any(|key| is_key_for_host(key, host)))
    }

    /// The token of the first entry for `host`; `None` if it is missing or not a string.
    pub fn token(&self, host: &Hostname) -> Option<Secret> {
        let (_, entry) = self.entries()?.iter().find(|(key, _)| is_key_for_host(key, host))?;
        match entry {
            JsonTree::Object(members) => match members.get("token") {
                Some(JsonTree::String(token)) => Some(Secret::new(token.clone())),
                Some(JsonTree::Literal(_) | JsonTree::List(_) | JsonTree::Object(_)) | None => None,
            },
            JsonTree::Literal(_) | JsonTree::String(_) | JsonTree::List(_) => None,
        }
    }

    /// Replaces all entries for `host` with `token`.
    pub fn insert(&mut self, host: &Hostname, token: &Secret) {
        self.remove(host);

        let entry =
            BTreeMap::from([("token".to_owned(), JsonTree::String(token.expose().to_owned()))]);
        self.members
            .entry(CREDENTIALS.to_owned())
            .or_insert_with(|| JsonTree::Object(BTreeMap::new()));
        if let Some(entries) = self.entries_mut() {
            entries.insert(host.for_display().to_owned(), JsonTree::Object(entry));
        }
    }

    /// Removes all entries for `host` and returns whether there were any.
    pub fn remove(&mut self, host: &Hostname) -> bool {
        let Some(entries) = self.entries_mut() else {
            return false;
        };

        let before = entries.len();
        entries.retain(|key, _| !is_key_for_host(key, host));
        entries.len() < before
    }

    /// The new contents of the file.
    pub fn render(&self) -> String {
        JsonTree::Object(self.members.clone()).render()
    }

    /// The reason why the tools cannot read the file, or `None` if they can. They write it as JSON,
    /// but read it with the parser for HCL 1 (facts/login 4.3).
    pub(crate) fn unreadable_reason(&self) -> Option<String> {
        let nested = self.entries()?.iter().find(|(_, entry)| has_object(entry));
        if let Some((key, _)) = nested {
            return Some(format!("the entry for `{key}` contains an object"));
        }

        let parsed = hcl1::parse(self.render().as_bytes());
        parsed.err().map(|error| error.message)
    }
}

fn is_key_for_host(key: &str, host: &Hostname) -> bool {
    key.parse().is_ok_and(|other: Hostname| other == *host)
}

/// Whether a member of the entry is an object or a list that contains one, which crashes the tools.
fn has_object(entry: &JsonTree) -> bool {
    let is_or_contains_object = |value: &JsonTree| match value {
        JsonTree::Object(_) => true,
        JsonTree::List(elements) => {
            elements.iter().any(|element| matches!(element, JsonTree::Object(_)))
        }
        JsonTree::Literal(_) | JsonTree::String(_) => false,
    };

    match entry {
        JsonTree::Object(members) => members.values().any(is_or_contains_object),
        JsonTree::Literal(_) | JsonTree::String(_) | JsonTree::List(_) => false,
    }
}

/// The credentials of one host as helpers and the keyring hold them: `{"token": "…"}`. It has no
/// `Debug`, so that the token is never printed.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct CredentialsResponse {
    #[serde(deserialize_with = "json::invalid_as_none", skip_serializing_if = "Option::is_none")]
    token: Option<String>,
}

impl CredentialsResponse {
    /// Credentials with this token, or the empty object.
    pub fn new(token: Option<&Secret>) -> Self {
        Self { token: token.map(|token| token.expose().to_owned()) }
    }

    /// Reads the token. `null`, and an object without a string as `token`, have none.
    pub(crate) fn parse_token(document: &[u8]) -> Result<Option<Secret>, json::JsonError> {
        let credentials: Option<Self> = json::from_slice(document)?;
        Ok(credentials.and_then(|response| response.token).map(Secret::new))
    }

    /// The object on a single line.
    pub fn render(&self) -> String {
        serde_json::json!(self).to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn malformed_file_is_rejected_rather_than_rewritten() {
        for text in [
            "{\"credentials\":{}} x",
            "{\"credentials\":{}} {}",
            "{\"credentials\":{\"a.example\":{}},\"credentials\":{}}",
            "{\"credentials\":{},}",
            "credentials \"a.example\" {}",
            "\u{feff}{}",
        ] {
            assert!(CredentialsFile::parse(text.as_bytes()).is_err(), "{text}");
        }
    }

    #[test]
    fn entries_that_the_tools_cannot_read_are_reported() {
        for (text, is_readable) in [
            (r#"{"credentials":{"a.example":{"token":"t","x":5}}}"#, true),
            (r#"{"credentials":{"a.example":{"token":"t","x":{}}}}"#, false),
            (r#"{"credentials":{"a.example":{"token":"t","x":[{}]}}}"#, false),
        ] {
            let file = CredentialsFile::parse(text.as_bytes()).unwrap();
            assert_eq!(file.unreadable_reason().is_none(), is_readable, "{text}");
        }
    }
}
