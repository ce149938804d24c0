//! The files and the helpers in which Docker, Podman and similar programs store logins
//! (facts/providers 10.9).

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, with_causes};
use provender_foundation::fs::{self, DiskError};
use provender_foundation::json::{self, JsonError};
use provender_foundation::secret::Secret;
use provender_settings::{Environment, environment, home_dir, is_safe_helper_name};

use crate::credentials::{HelperOutput, error_message, run_helper};

/// A login for an OCI registry. It is sent only to this registry and to its token server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum OciCredential {
    Password {
        username: String,
        password: Secret,
    },
    /// `refresh` is exchanged for an access token at the registry's token server.
    Token {
        access: Option<Secret>,
        refresh: Option<Secret>,
    },
}

/// The placeholder user name with which Docker marks a secret as an identity token.
const IDENTITY_TOKEN_USERNAME: &str = "<token>";

impl OciCredential {
    /// Converts a login as Docker stores it.
    fn from_docker(username: String, secret: Secret) -> Self {
        if username == IDENTITY_TOKEN_USERNAME {
            return Self::Token { access: None, refresh: Some(secret) };
        }
        Self::Password { username, password: secret }
    }
}

/// A credential and where it was found.
#[derive(Debug, Clone)]
pub(crate) struct OciLogin {
    pub(crate) credential: OciCredential,
    /// The file or helper that has the credential, as the words after "the login from" in a hint.
    pub(crate) source: String,
}

/// A login, and the repositories that it is for.
#[derive(Debug, Clone)]
pub(super) struct CredentialEntry {
    /// `DOMAIN` or `DOMAIN/PATH`. `None` for all registries.
    pub(super) prefix: Option<String>,
    pub(super) source: EntrySource,
}

#[derive(Debug, Clone)]
pub(super) enum EntrySource {
    Static(OciLogin),
    Helper(DockerCredentialHelper),
}

/// `config.json` of Docker or `auth.json` of Podman.
///
/// The file belongs to the user. Passwords are `Secret`s, and errors contain no values. The
/// caller limits the size. Settings for other programs are ignored.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawDockerConfig {
    /// The logins by `DOMAIN` or `DOMAIN/PATH`.
    #[serde(deserialize_with = "json::null_as_default")]
    auths: BTreeMap<String, Option<AuthEntry>>,
    /// The names of credentials helpers by domain.
    #[serde(deserialize_with = "json::null_as_default")]
    cred_helpers: BTreeMap<String, Option<String>>,
    /// The credentials helper for all other domains.
    creds_store: Option<String>,
}

#[derive(Default, Deserialize)]
struct AuthEntry {
    /// `USER:PASSWORD` in base64.
    auth: Option<String>,
    /// An OAuth refresh token, which is used if `auth` has no password.
    identitytoken: Option<String>,
}

impl AuthEntry {
    /// The login of the entry `name`, if it has one. `docker login` writes entries without a login
    /// if a helper stores the password.
    fn into_credential(self, name: &str) -> Result<Option<OciCredential>, JsonError> {
        let decoded = STANDARD.decode(self.auth.unwrap_or_default());
        let decoded = decoded
            .map_err(|_| JsonError::invalid(&format!("auths.{name}.auth"), &"expected base64"))?;
        let decoded = String::from_utf8_lossy(&decoded);

        let (user, secret) = match (decoded.split_once(':'), self.identitytoken.as_deref()) {
            (None | Some((_, "")), Some(token)) if !token.is_empty() => {
                (IDENTITY_TOKEN_USERNAME, token)
            }
            (Some(login), _) => login,
            (None, _) => return Ok(None),
        };
        Ok(Some(OciCredential::from_docker(user.to_owned(), Secret::new(secret))))
    }
}

/// The logins and then the helpers in `bytes`, the content of `file`.
fn parse_entries(bytes: &[u8], file: &Path) -> Result<Vec<CredentialEntry>, JsonError> {
    let RawDockerConfig { auths, cred_helpers, creds_store } = json::from_slice(bytes)?;

    let mut entries = Vec::new();
    for (name, entry) in auths {
        if let Some(credential) = entry.unwrap_or_default().into_credential(&name)? {
            let login = OciLogin { credential, source: format!("`{}`", file.user_display()) };
            let source = EntrySource::Static(login);
            entries.push(CredentialEntry { prefix: Some(name), source });
        }
    }

    // A helper serves a whole registry, so skip keys that have a path.
    let helpers = cred_helpers.into_iter().filter(|(domain, _)| !domain.contains('/'));
    let helpers = helpers.map(|(domain, name)| (Some(domain), name));
    for (prefix, name) in helpers.chain([(None, creds_store)]) {
        if let Some(name) = name.filter(|name| !name.is_empty()) {
            let helper = DockerCredentialHelper { name, file: file.to_owned() };
            entries.push(CredentialEntry { prefix, source: EntrySource::Helper(helper) });
        }
    }
    Ok(entries)
}

/// The size limit for a credentials file of Docker or Podman, far above any real one.
const MAX_FILE_SIZE: u64 = 1 << 20;

/// The entries of the files at the default paths. Like `tofu`, ignores all of them if one is
/// broken.
pub(super) fn read_default_entries(environment: &Environment) -> Vec<CredentialEntry> {
    let files = default_files(environment);
    let is_missing = |error: &DiskError| error.source.kind() == io::ErrorKind::NotFound;
    let results = files.iter().map(|file| read_entries(file));
    let results = results.filter(|result| !result.as_ref().is_err_and(is_missing));
    let entries: Result<Vec<_>, _> = results.collect();

    let entries = entries.unwrap_or_else(|error| {
        let reason = with_causes(&error);
        tracing::warn!("like `tofu`, not using the logins of Docker and Podman: {reason}");
        Vec::new()
    });
    entries.concat()
}

/// The entries of the file that `REGISTRY_AUTH_FILE` or `DOCKER_CONFIG` names. A broken file is
/// only a warning, since `tofu` works without it.
pub(super) fn read_variable_entries(
    environment: &Environment,
    variable: &str,
) -> Vec<CredentialEntry> {
    let Some(mut file) = environment.non_empty(variable).map(PathBuf::from) else {
        return Vec::new();
    };
    if variable == environment::DOCKER_CONFIG {
        file.push("config.json");
    }

    let mut entries = read_entries(&file).unwrap_or_else(|error| {
        if error.source.kind() != io::ErrorKind::NotFound {
            tracing::warn!("not using the logins of `{variable}`: {}", with_causes(&error));
        }
        Vec::new()
    });

    // Docker prefers the helper of a registry to a stored password.
    entries.sort_by_key(|entry| matches!(entry.source, EntrySource::Static(_)));

    let by_url: Vec<_> = entries.iter().filter_map(entry_for_url).collect();
    entries.extend(by_url);
    entries
}

/// Docker also accepts a URL as the name of a registry, and CI systems write such names.
fn entry_for_url(entry: &CredentialEntry) -> Option<CredentialEntry> {
    let (_, rest) = entry.prefix.as_ref()?.split_once("://")?;
    let registry = rest.split('/').next()?;
    Some(CredentialEntry { prefix: Some(registry.to_owned()), source: entry.source.clone() })
}

/// The entries of files that the user has listed, which must be valid.
pub(super) fn read_configured_entries(
    files: &[PathBuf],
) -> Result<Vec<CredentialEntry>, DiskError> {
    let entries: Result<Vec<_>, _> = files.iter().map(|file| read_entries(file)).collect();
    Ok(entries?.concat())
}

fn default_files(environment: &Environment) -> Vec<PathBuf> {
    let directory = |name| environment.non_empty(name).map(PathBuf::from);
    let home = home_dir(environment);
    let in_home = |name| home.as_ref().map(|home| home.join(name));

    let first = if cfg!(any(windows, target_os = "macos")) {
        in_home(".config")
    } else if cfg!(target_os = "linux") {
        directory(environment::XDG_RUNTIME_DIR)
    } else {
        None
    };
    let second = directory(environment::XDG_CONFIG_HOME).or_else(|| in_home(".config"));

    let podman_dirs = [first, second].into_iter().flatten();
    let mut files: Vec<_> =
        podman_dirs.map(|dir| dir.join("containers").join("auth.json")).collect();
    files.dedup();
    files.extend([in_home(".docker/config.json"), in_home(".dockercfg")].into_iter().flatten());
    files
}

fn read_entries(file: &Path) -> Result<Vec<CredentialEntry>, DiskError> {
    let bytes = fs::read_capped(file, MAX_FILE_SIZE)?;
    parse_entries(&bytes, file)
        .map_err(|error| DiskError::wrap("read", file)(io::Error::other(error)))
}

/// All helpers print this if they have no login for a registry.
const NOT_FOUND_MESSAGE: &str = "credentials not found in native keychain";

/// Runs `docker-credential-NAME`, a program that stores logins for Docker and similar programs.
///
/// The user has chosen the program, but its output is still not trusted. `run_helper` limits its
/// time and output.
///
/// | problem | handling |
/// |---|---|
/// | a name that leads to a program outside of `PATH` | reported as not installed |
/// | output that is not a login | an error; the output, which may hold a password, is not shown |
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct DockerCredentialHelper {
    pub(super) name: String,
    /// The file that names the helper.
    pub(super) file: PathBuf,
}

impl DockerCredentialHelper {
    /// The login that is stored for `server`, a registry with or without `https://`.
    pub(super) async fn get(
        &self,
        server: &str,
        environment: &Environment,
    ) -> Result<Option<OciCredential>, Diagnostic> {
        let registry = server.trim_start_matches("https://");
        let program = format!("docker-credential-{}", self.name);
        let path =
            if is_safe_helper_name(&self.name) { environment.find_program(&program) } else { None };
        let Some(path) = path else {
            let file = self.file.user_display();
            let hint =
                format!("install `{program}` in a directory of `PATH`, or remove it from `{file}`");
            return Err(ErrorKind::Local.error(format!("`{program}` is not installed")).hint(hint));
        };

        tracing::info!("asking `{program}` for the login for `{registry}`");
        let output = run_helper(&path, ["get"], Some(server)).await;
        let output = output.map_err(|cause| {
            ErrorKind::Local.error(format!("cannot run `{program}`")).caused_by(&cause)
        })?;

        if output.status.success() {
            return parse_credential(&output.stdout).map_err(|_| {
                ErrorKind::Local.error(format!("`{program}` did not return a login"))
            });
        }

        let message = helper_error_message(&output);
        if message == NOT_FOUND_MESSAGE {
            return Ok(None);
        }
        Err(ErrorKind::Local
            .error(format!("`{program}` failed to get the login for `{registry}`: {message}")))
    }
}

/// The JSON that a Docker credential helper prints for `get`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct HelperResponse {
    #[serde(deserialize_with = "json::null_as_default")]
    username: String,
    #[serde(deserialize_with = "json::null_as_default")]
    secret: String,
}

fn parse_credential(output: &[u8]) -> Result<Option<OciCredential>, JsonError> {
    let HelperResponse { username, secret } = json::from_slice(output)?;
    let is_empty = username.is_empty() && secret.is_empty();
    Ok((!is_empty).then(|| OciCredential::from_docker(username, Secret::new(secret))))
}

/// The error message of a failed helper. Helpers print errors to standard output, but standard
/// error is used if that output is empty or may be JSON with a password.
fn helper_error_message(output: &HelperOutput) -> String {
    let stdout = output.stdout.trim_ascii();
    let is_text = !stdout.is_empty() && !stdout.contains(&b'{');
    error_message(if is_text { stdout } else { &output.stderr }, None)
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

            let entries = parse_entries(text.as_bytes(), Path::new("config.json")).unwrap();

            let credential = entries.first().map(|found| match &found.source {
                EntrySource::Static(login) => login.credential.clone(),
                EntrySource::Helper(helper) => panic!("{helper:?}"),
            });
            let expected = expected.map(|(user, secret)| {
                OciCredential::from_docker(user.to_owned(), Secret::new(secret))
            });
            assert_eq!(credential, expected, "{entry}");
        }
    }

    #[test]
    fn empty_names_of_helpers_are_skipped() {
        let text = r#"{"credsStore": "", "credHelpers": {"a": "", "b": null, "c": "pass"}}"#;
        let entries = parse_entries(text.as_bytes(), Path::new("config.json")).unwrap();

        assert_eq!(entries.len(), 1);
        assert_eq!(entries[0].prefix.as_deref(), Some("c"));
        assert!(matches!(&entries[0].source, EntrySource::Helper(helper) if helper.name == "pass"));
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
            let error = parse_entries(text.as_bytes(), Path::new("config.json")).unwrap_err();
            assert!(!format!("{error} {error:?}").contains("hunter2"), "{error:?}");
        }
    }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod docker_files_tests {
    use super::*;

    #[test]
    fn podman_files_come_before_docker_files() {
        let docker = ["/h/.docker/config.json", "/h/.dockercfg"];
        let home = ("HOME", "/h");

        for (variables, podman) in [
            (vec![home], vec!["/h/.config"]),
            (
                vec![home, ("XDG_RUNTIME_DIR", "/r"), ("XDG_CONFIG_HOME", "")],
                vec!["/r", "/h/.config"],
            ),
            (vec![home, ("XDG_RUNTIME_DIR", "/r"), ("XDG_CONFIG_HOME", "/c")], vec!["/r", "/c"]),
            (vec![home, ("XDG_RUNTIME_DIR", "/c"), ("XDG_CONFIG_HOME", "/c")], vec!["/c"]),
            (vec![home, ("DOCKER_CONFIG", "/d")], vec!["/h/.config"]),
        ] {
            let pairs = variables.iter().map(|(name, value)| ((*name).into(), (*value).into()));
            let podman = podman.iter().map(|dir| Path::new(dir).join("containers/auth.json"));
            let expected: Vec<_> = podman.chain(docker.map(PathBuf::from)).collect();
            assert_eq!(default_files(&pairs.collect()), expected, "{variables:?}");
        }
    }
}
