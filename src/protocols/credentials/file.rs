//! The credentials file, `credentials.tfrc.json`: its format, and how it is changed under a lock.
//!
//! If the file is a symbolic link, its target is edited. A new file in place of the link would leave
//! the old tokens in that target, even after a logout (promise 5).

use std::collections::BTreeMap;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, notice};
use provender_foundation::fs::{
    self, ConfinedPath, DiskError, Durability, FileLock, ResolvedPath, TempDir, TempFile,
};
use provender_foundation::json::{self, JsonTree, JsonTreeError, json_members};
use provender_foundation::secret::Secret;
use provender_foundation::task::poll_until_ready;
use provender_foundation::text::PartCount;
use provender_settings::hcl1;

/// The size limit for the credentials file, far above any real one.
const MAX_FILE_SIZE: u64 = 4 << 20;

/// Reads the credentials file at `path`. A missing file is treated as empty.
pub(crate) fn read(path: &Path) -> Result<CredentialsFile, Diagnostic> {
    let bytes = fs::unless_missing(fs::read_capped(path, MAX_FILE_SIZE))?.unwrap_or_default();

    CredentialsFile::parse(&bytes).map_err(|cause| {
        let path = path.user_display();
        ErrorKind::Local
            .error(format!("cannot edit the credentials file `{path}`"))
            .caused_by(&cause)
            .hint(format!("fix the errors in `{path}` or move it away; nothing in it was changed"))
    })
}

/// Checks before a login that the token can be stored: creates the directory with mode 0700 if
/// needed, and checks that it is writable and that the file can be edited.
pub(crate) fn check_writable(path: &Path) -> Result<(), Diagnostic> {
    let path = &link_target(path)?;
    fs::create_private_dir_all(path.parent().unwrap_or(Path::new(".")))?;

    // Write a few bytes, because creating an empty file succeeds even on a full disk.
    let mut probe = TempFile::create_private_beside(&ConfinedPath::from_file(path))?;
    probe.write_all(b"{}").map_err(DiskError::wrap("write", path))?;

    // Detect a file that is bind-mounted into a container. It cannot be replaced, and a hard link
    // to it fails.
    let dir = TempDir::create_beside(&ConfinedPath::from_file(path))?;
    let linked = std::fs::hard_link(path, dir.path().join("link").unchecked());
    if linked.is_err_and(|error| error.kind() == io::ErrorKind::CrossesDevices) {
        return Err(ErrorKind::Local
            .error(format!("cannot replace `{}`, since it is a mount point", path.user_display()))
            .hint("mount its directory instead, or set the token in a `TF_TOKEN_` variable"));
    }
    read(path).map(drop)
}

/// Stores `token` for `host` in the file at `path`, with mode 0600. Warns if the tools cannot read
/// the result.
pub(crate) async fn store(path: &Path, host: &Hostname, token: &Secret) -> Result<(), Diagnostic> {
    check_writable(path)?;

    let _lock = lock(path).await?;
    let mut file = read(path)?;
    file.insert(host, token);
    write(path, &file)?;

    if let Some(reason) = file.unreadable_reason() {
        let path = path.user_display();
        tracing::warn!("`terraform` and `tofu` cannot read `{path}` or any token in it: {reason}");
    }
    Ok(())
}

/// Removes the entry for `host` from the file at `path`, and returns whether there was one. Without
/// an entry, the file is not changed.
pub(crate) async fn forget(path: &Path, host: &Hostname) -> Result<bool, Diagnostic> {
    // A killed run may have left a temporary copy of the file that still contains the token.
    if let Some(dir) = link_target(path)?.parent() {
        fs::try_remove_stale_temps(&ConfinedPath::new(dir));
    }

    if !read(path)?.contains(host) {
        return Ok(false);
    }

    let _lock = lock(path).await?;
    let mut file = read(path)?;
    if !file.remove(host) {
        return Ok(false);
    }

    write(path, &file)?;
    Ok(true)
}

fn write(path: &Path, file: &CredentialsFile) -> Result<(), DiskError> {
    let target = ConfinedPath::from_file(&link_target(path)?);
    fs::write_atomically_private(&target, file.render().as_bytes(), Durability::Synced)
}

/// The file to which the symbolic link at `path` leads, or else `path`.
fn link_target(path: &Path) -> Result<PathBuf, DiskError> {
    if !path.is_symlink() {
        return Ok(path.to_owned());
    }
    Ok(ResolvedPath::resolve(path).map_err(DiskError::wrap("follow", path))?.target)
}

/// Locks the credentials file, so that two simultaneous logins do not overwrite each other's token.
/// The user can interrupt the wait.
async fn lock(path: &Path) -> Result<FileLock, Diagnostic> {
    let mut name = std::ffi::OsString::from(".");
    name.push(path.file_name().unwrap_or_default());
    name.push(".provender.lock");
    let file = ConfinedPath::from_file(path).with_file_name(name);

    let try_lock = || {
        let file = file.clone();
        move || Ok(FileLock::try_exclusive(&file)?)
    };
    let warn_waiting = || {
        let path = path.user_display();
        notice!("waiting for another process to finish editing `{path}`");
    };

    poll_until_ready(try_lock, warn_waiting).await
}

/// The contents of `credentials.tfrc.json`: `{"credentials": {"HOST": {"token": "…"}}}`, and any
/// other members.
///
/// An edit produces the same bytes that `terraform` would write (facts/login 4.3, 4.4).
///
/// The file is shared with the tools and other programs, and contains all of the user's logins. The
/// main danger is therefore to lose one of them.
///
/// | problem | handling |
/// |---|---|
/// | unknown keys, other hosts, unusual numbers | kept exactly as they are |
/// | a truncated file, text after the object, or several `credentials` | refused, never rewritten |
/// | a result that the tools cannot read | written, because the file was unreadable before, and reported |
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

        if members.get(CREDENTIALS).is_some_and(|entries| entries.as_object().is_none()) {
            return Err(CredentialsFileError::CredentialsNotObject);
        }
        Ok(Self { members })
    }

    fn entries(&self) -> Option<&BTreeMap<String, JsonTree>> {
        self.members.get(CREDENTIALS)?.as_object()
    }

    fn entries_mut(&mut self) -> Option<&mut BTreeMap<String, JsonTree>> {
        let JsonTree::Object(entries) = self.members.get_mut(CREDENTIALS)? else { return None };
        Some(entries)
    }

    /// Whether there is an entry for `host`, in any spelling.
    pub fn contains(&self, host: &Hostname) -> bool {
        let entries = self.entries();
        entries.is_some_and(|entries| entries.keys().any(|key| is_key_for_host(key, host)))
    }

    /// The token of the first entry for `host`; `None` if it is missing or not a string.
    pub fn token(&self, host: &Hostname) -> Option<Secret> {
        let (_, entry) = self.entries()?.iter().find(|(key, _)| is_key_for_host(key, host))?;
        let JsonTree::String(token) = entry.as_object()?.get("token")? else { return None };
        Some(Secret::new(token.clone()))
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
    fn unreadable_reason(&self) -> Option<String> {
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

    entry.as_object().is_some_and(|members| members.values().any(is_or_contains_object))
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

    fn host() -> Hostname {
        "example.test".parse().unwrap()
    }

    #[tokio::test]
    async fn store_and_forget_change_one_host() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("d/credentials.tfrc.json");

        assert!(!forget(&path, &host()).await.unwrap());
        assert!(!path.exists());

        store(&path, &host(), &Secret::new("t")).await.unwrap();
        let other = "b.example".parse().unwrap();
        store(&path, &other, &Secret::new("u")).await.unwrap();

        assert!(forget(&path, &host()).await.unwrap());
        let text = std::fs::read_to_string(&path).unwrap();
        assert_eq!(
            text,
            "{\n  \"credentials\": {\n    \"b.example\": {\n      \"token\": \"u\"\n    }\n  }\n}"
        );
    }

    #[tokio::test]
    async fn malformed_file_is_rejected_and_left_unchanged() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("credentials.tfrc.json");
        std::fs::write(&path, "{\"credentials\":").unwrap();

        for error in [
            check_writable(&path).unwrap_err(),
            store(&path, &host(), &Secret::new("t")).await.unwrap_err(),
            forget(&path, &host()).await.unwrap_err(),
        ] {
            assert!(error.to_string().starts_with("cannot edit the credentials file"), "{error}");
        }

        assert_eq!(std::fs::read_to_string(&path).unwrap(), "{\"credentials\":");
    }

    #[cfg(unix)]
    #[tokio::test]
    async fn symlink_stays_and_its_target_is_edited() {
        use std::os::unix::fs::PermissionsExt;

        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("credentials.tfrc.json");
        let link_target = root.path().join("x");
        let text = "{\"credentials\":{\"b.example\":{\"token\":\"u\"}}}";
        std::fs::write(&link_target, text).unwrap();
        std::os::unix::fs::symlink(&link_target, &path).unwrap();

        store(&path, &host(), &Secret::new("t")).await.unwrap();
        assert!(path.is_symlink());

        let stored = read(&link_target).unwrap();
        assert!(stored.contains(&host()) && stored.contains(&"b.example".parse().unwrap()));
        let metadata = link_target.metadata().unwrap();
        assert_eq!(metadata.permissions().mode() & 0o7777, 0o600);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn concurrent_logins_are_all_kept() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("credentials.tfrc.json");
        let host = |number| format!("h{number}.example").parse().unwrap();
        let log_in = |number| {
            let path = path.clone();
            let host = host(number);
            tokio::spawn(async move { store(&path, &host, &Secret::new("t")).await })
        };

        let logins: Vec<_> = (0..8).map(log_in).collect();
        for login in logins {
            login.await.unwrap().unwrap();
        }

        let file = read(&path).unwrap();
        assert!((0..8).all(|number| file.contains(&host(number))));
    }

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
