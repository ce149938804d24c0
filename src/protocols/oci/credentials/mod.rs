//! Credentials for OCI registries, found as `tofu` finds them (facts/providers 10.9).
//!
//! `OciCredentialStore` selects the most specific credentials for a repository, and caches the
//! results of helpers. `docker` reads the files and runs the helpers of Docker and Podman.

mod docker;

use std::cmp::Reverse;
use std::fmt;

use tokio::sync::OnceCell;

use provender_foundation::diagnostic::{Diagnostic, UserDisplay, shell};
use provender_foundation::task::{SingleFlightCache, run_blocking};
use provender_settings::{Environment, OciAuthMethod, OciSettings, SettingLocation, environment};

use crate::credentials::usable_token;
use crate::oci::credentials::docker::{
    CredentialEntry, DockerCredentialHelper, EntrySource, read_configured_entries,
    read_default_entries, read_variable_entries,
};

pub(super) use docker::{OciCredential, OciLogin};

/// The variables that name files with logins. `tofu` ignores them.
const VARIABLES: [&str; 2] = [environment::REGISTRY_AUTH_FILE, environment::DOCKER_CONFIG];

/// Finds logins as `tofu` does: `oci_credentials` and `oci_default_credentials` blocks, then the
/// files of Podman and Docker, with their helpers. Unlike `tofu`, it tries the files that
/// `REGISTRY_AUTH_FILE` and `DOCKER_CONFIG` name before the default files.
pub struct OciCredentialStore {
    settings: OciSettings,
    environment: Environment,
    entries: OnceCell<Result<Vec<CredentialEntry>, Diagnostic>>,
    variable_entries: SingleFlightCache<&'static str, Vec<CredentialEntry>>,
    /// The result of each helper run, by the name of the helper and the registry.
    helper_cache: SingleFlightCache<(String, String), Result<Option<OciCredential>, Diagnostic>>,
}

impl OciCredentialStore {
    /// Creates a store that reads its files only when a login is needed.
    pub fn new(settings: OciSettings, environment: &Environment) -> Self {
        let environment = environment.clone();
        Self {
            settings,
            environment,
            entries: OnceCell::new(),
            variable_entries: SingleFlightCache::default(),
            helper_cache: SingleFlightCache::default(),
        }
    }

    /// The first `count` logins to try for a repository, such as `corp/mirror/hashicorp/aws` on
    /// `registry.example.com:5000`. The last of all is the one that `tofu` would send.
    ///
    /// May run a helper that asks the user to unlock a keyring, so call this only if the registry
    /// requires a login. Each result is cached. An error counts only if there is no login.
    pub(crate) async fn find(
        &self,
        registry: &str,
        repository: &str,
        count: usize,
    ) -> Result<Vec<OciLogin>, Diagnostic> {
        let has_variables = !self.is_configured(registry, repository);
        let variables = if has_variables { VARIABLES.as_slice() } else { &[] };

        let mut logins = Vec::new();
        let mut first_error = None;
        for variable in variables.iter().copied().map(Some).chain([None]) {
            let found = match variable {
                _ if logins.len() == count => break,
                Some(name) => self.find_by_variable(name, registry, repository).await,
                None => self.find_like_tofu(registry, repository).await,
            };
            match found {
                Ok(login) => logins.extend(login),
                Err(error) => first_error = first_error.or(Some(error)),
            }
        }

        match first_error {
            Some(error) if logins.is_empty() => Err(error),
            Some(_) | None => Ok(logins),
        }
    }

    /// The hint on how to store a login for the repository so that [`Self::find`] finds it.
    pub(crate) fn login_hint(&self, registry: &str, repository: &str) -> String {
        if self.is_configured(registry, repository) {
            return format!(
                "put a valid login into an `oci_credentials \"{registry}\"` block; the CLI configuration overrides `docker login` and `DOCKER_CONFIG`"
            );
        }

        let docker = shell::literal("docker login").value(registry);
        let podman = shell::literal("podman login").value(registry);
        format!("log in with {docker} or {podman}")
    }

    /// Whether the CLI configuration has a block for the repository, or its own list of files.
    fn is_configured(&self, registry: &str, repository: &str) -> bool {
        let mut prefixes =
            cli_config_entries(&self.settings).into_iter().filter_map(|entry| entry.prefix);
        prefixes.any(|prefix| matching_segments(&prefix, registry, repository).is_some())
            || self.settings.defaults.as_ref().is_some_and(|defaults| defaults.files.is_some())
    }

    async fn find_like_tofu(
        &self,
        registry: &str,
        repository: &str,
    ) -> Result<Option<OciLogin>, Diagnostic> {
        let entries = self.entries.get_or_init(|| self.load_entries()).await.as_ref();
        let source = find_most_specific(entries.map_err(Clone::clone)?, registry, repository);
        self.read_login(source, &format!("https://{registry}")).await
    }

    async fn find_by_variable(
        &self,
        variable: &'static str,
        registry: &str,
        repository: &str,
    ) -> Result<Option<OciLogin>, Diagnostic> {
        let read = || {
            let environment = self.environment.clone();
            run_blocking(move || read_variable_entries(&environment, variable))
        };
        let entries = self.variable_entries.get_or_init(variable, read).await;
        let source = find_most_specific(&entries, registry, repository);

        // Docker gives a helper the plain name, and `tofu` a URL. Some helpers tell them apart.
        let login = match self.read_login(source, registry).await? {
            None => self.read_login(source, &format!("https://{registry}")).await?,
            login => login,
        };
        Ok(login
            .map(|login| OciLogin { source: format!("{} (`{variable}`)", login.source), ..login }))
    }

    async fn read_login(
        &self,
        source: Option<&EntrySource>,
        server: &str,
    ) -> Result<Option<OciLogin>, Diagnostic> {
        let helper = match source {
            None => return Ok(None),
            Some(EntrySource::Static(login)) => return Ok(Some(login.clone())),
            Some(EntrySource::Helper(helper)) => helper,
        };

        let key = (helper.name.clone(), server.to_owned());
        let fetch = || helper.get(server, &self.environment);
        let credential = self.helper_cache.get_or_init(key, fetch).await.as_ref().clone()?;

        let source =
            format!("`docker-credential-{}` in `{}`", helper.name, helper.file.user_display());
        Ok(credential.map(|credential| OciLogin { credential, source }))
    }

    /// All entries, the preferred ones first.
    async fn load_entries(&self) -> Result<Vec<CredentialEntry>, Diagnostic> {
        let mut entries = cli_config_entries(&self.settings);

        let configured_files =
            self.settings.defaults.as_ref().and_then(|defaults| defaults.files.clone());
        let environment = self.environment.clone();
        let stored = run_blocking(move || match configured_files {
            Some(files) => read_configured_entries(&files),
            None => Ok(read_default_entries(&environment)),
        });
        let hint = "correct the file, or `docker_style_config_files` in the CLI configuration";
        entries.extend(stored.await.map_err(|error| Diagnostic::from(error).hint(hint))?);

        Ok(entries)
    }
}

/// Leaves out the logins and the environment, which hold secrets.
impl fmt::Debug for OciCredentialStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OciCredentialStore").finish_non_exhaustive()
    }
}

/// The entries of the CLI configuration.
fn cli_config_entries(settings: &OciSettings) -> Vec<CredentialEntry> {
    let helper = |name: &str, location: &SettingLocation| {
        EntrySource::Helper(DockerCredentialHelper {
            name: name.to_owned(),
            file: location.file.clone(),
        })
    };

    let blocks = settings.credentials.iter().map(|(label, block)| {
        let login = |credential| {
            EntrySource::Static(OciLogin { credential, source: format!("`{}`", block.location) })
        };
        let source = match &block.auth {
            OciAuthMethod::Password { username, password } => login(OciCredential::Password {
                username: username.clone(),
                password: password.clone(),
            }),
            OciAuthMethod::Tokens { access, refresh } => login(OciCredential::Token {
                access: usable_token(access),
                refresh: usable_token(refresh),
            }),
            OciAuthMethod::Helper(name) => helper(name, &block.location),
        };
        CredentialEntry { prefix: Some(label.clone()), source }
    });

    let default = settings.defaults.iter().filter_map(|block| {
        Some(CredentialEntry {
            prefix: None,
            source: helper(block.helper.as_ref()?, &block.location),
        })
    });

    blocks.chain(default).collect()
}

/// The source of the entry with the longest matching prefix. On a tie, the earlier entry wins.
fn find_most_specific<'e>(
    entries: &'e [CredentialEntry],
    registry: &str,
    repository: &str,
) -> Option<&'e EntrySource> {
    let matching = entries.iter().filter_map(|entry| {
        let prefix = entry.prefix.as_deref();
        let matched =
            prefix.map_or(Some(0), |prefix| matching_segments(prefix, registry, repository))?;
        Some((matched, &entry.source))
    });

    matching.min_by_key(|(matched, _)| Reverse(*matched)).map(|(_, source)| source)
}

/// The number of parts in `prefix`, if the repository is below it. Names with a scheme, such as
/// `https://index.docker.io/v1/`, never match.
fn matching_segments(prefix: &str, registry: &str, repository: &str) -> Option<usize> {
    let full_name = format!("{registry}/{repository}/");
    let is_below = full_name.strip_prefix(prefix)?.starts_with('/');
    is_below.then(|| prefix.split('/').count())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_path_segments_match() {
        for (prefix, matched) in [
            ("x.example:5000", Some(1)),
            ("x.example:5000/a", Some(2)),
            ("x.example:5000/a/b", Some(3)),
            ("x.example:5000/a/b/c", None),
            ("x.example:5000/a/", None),
            ("x.example:5000/aa", None),
            ("x.example:5000/b", None),
            ("x.example", None),
            ("X.example:5000", None),
            ("https://x.example:5000", None),
            ("https://x.example:5000/a", None),
            ("", None),
        ] {
            assert_eq!(matching_segments(prefix, "x.example:5000", "a/b"), matched, "{prefix}");
        }

        assert_eq!(matching_segments("x.example/a", "x.example", "ab"), None);
    }
}

#[cfg(test)]
#[cfg(unix)]
mod lookup_tests {
    use std::path::Path;

    use base64::Engine as _;
    use base64::engine::general_purpose::STANDARD;
    use tempfile::TempDir;

    use provender_foundation::address::Tool;
    use provender_foundation::secret::Secret;
    use provender_settings::CliConfig;

    use super::*;
    use crate::credentials::write_executable;

    const PODMAN: &str = ".config/containers/auth.json";
    const DOCKER: &str = ".docker/config.json";

    /// A home directory with these files.
    fn home(files: &[(&str, &str)]) -> TempDir {
        let home = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let file = home.path().join(name);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(&file, text).unwrap();
        }
        home
    }

    fn credential_store(home: &Path) -> OciCredentialStore {
        let home = home.display().to_string();
        let path = format!("{home}/bin");
        let docker = ("DOCKER_CONFIG".to_owned(), format!("{home}/ci"));
        let environment = [docker, ("HOME".to_owned(), home.clone()), ("PATH".to_owned(), path)];
        let environment = environment.into_iter().collect();

        let config = CliConfig::load(Tool::Terraform, &environment, None, Path::new(&home));
        assert_eq!(config.warnings, []);
        OciCredentialStore::new(config.oci, &environment)
    }

    /// The user name of the login, or the error.
    async fn find_username(
        credential_store: &OciCredentialStore,
        registry: &str,
        repository: &str,
    ) -> String {
        let logins = credential_store.find(registry, repository, 1).await;
        match logins.map(|mut logins| logins.pop().map(|login| login.credential)) {
            Ok(Some(OciCredential::Password { username, .. })) => username,
            Ok(other) => format!("{other:?}"),
            Err(error) => format!("{error}: {:?}", error.hints()),
        }
    }

    fn auths(users: &[(&str, &str)]) -> String {
        let entry = |(name, username): &(&str, &str)| {
            format!(r#""{name}": {{"auth": "{}"}}"#, STANDARD.encode(format!("{username}:p")))
        };
        let entries: Vec<_> = users.iter().map(entry).collect();
        format!(r#"{{"auths": {{{}}}}}"#, entries.join(", "))
    }

    #[tokio::test]
    async fn the_most_specific_credential_wins_then_the_earlier_source() {
        let block =
            "oci_credentials \"x.example\" {\n  username = \"block\"\n  password = \"p\"\n}\n";
        let podman = auths(&[("x.example", "podman"), ("x.example/a", "podman-a")]);
        let docker = auths(&[
            ("x.example/a", "docker-a"),
            ("x.example/a/b", "docker-b"),
            ("y.example", "docker"),
            ("https://z.example/v1/", "docker"),
        ]);
        let home = home(&[(".terraformrc", block), (PODMAN, &podman), (DOCKER, &docker)]);
        let credential_store = credential_store(home.path());

        for (registry, repository, expected) in [
            ("x.example", "c", "block"),
            ("x.example", "a/c", "podman-a"),
            ("x.example", "a/b/c", "docker-b"),
            ("y.example", "a", "docker"),
            ("z.example", "v1", "None"),
        ] {
            assert_eq!(
                find_username(&credential_store, registry, repository).await,
                expected,
                "{repository}"
            );
        }

        assert_eq!(format!("{credential_store:?}"), "OciCredentialStore { .. }");
    }

    #[tokio::test]
    async fn a_broken_file_matters_only_if_it_is_listed() {
        let list = "oci_default_credentials {\n  docker_style_config_files = [\"a\", \"b\"]\n}\n";
        let good = auths(&[("x.example", "good")]);
        for (settings, files, expected) in [
            ("", [PODMAN, ".dockercfg"], "None"),
            ("", [PODMAN, "other"], "good"),
            (list, ["a", "b"], "cannot read"),
            (list, ["a", "other"], "cannot read"),
        ] {
            let home = home(&[(".terraformrc", settings), (files[0], &good), (files[1], "{")]);

            let actual = find_username(&credential_store(home.path()), "x.example", "a").await;
            assert!(actual.starts_with(expected), "{files:?}: {actual}");
        }
    }

    #[tokio::test]
    async fn helper_of_docker_config_comes_before_the_default_files() {
        let script = r#"#!/bin/sh
            read -r server
            [ "$server" = x.example ] && echo '{"Username": "helper", "Secret": "p"}'
        "#;
        let default = auths(&[("x.example", "default"), ("y.example", "default")]);
        let home = home(&[(DOCKER, &default), ("ci/config.json", r#"{"credsStore": "fake"}"#)]);
        write_executable(&home.path().join("bin/docker-credential-fake"), script);
        let store = credential_store(home.path());

        assert_eq!(find_username(&store, "x.example", "a").await, "helper");
        assert_eq!(find_username(&store, "y.example", "a").await, "default");
    }

    #[tokio::test]
    async fn helpers_run_once_for_each_registry() {
        let script = r#"#!/bin/sh
            read -r url
            echo "$1 $url" >> "${0%/*}/asked"
            case $url in
            https://a.example:5000) echo '{"ServerURL": "x", "Username": "u", "Secret": "p"}' ;;
            https://b.example) echo '{"Username": "<token>", "Secret": "t"}' ;;
            https://c.example) echo 'credentials not found in native keychain'; exit 1 ;;
            https://d.example) echo 'the keyring is locked'; exit 1 ;;
            https://e.example) echo '{"Secret": "hunter2"}'; echo oops >&2; exit 1 ;;
            https://f.example) echo hunter2 ;;
            *) echo '{}' ;;
            esac
        "#;
        let config = r#"{"credsStore": "fake", "credHelpers": {"g.example": "gone", "h.example": "../bin/fake", "i.example/a": "gone"}}"#;
        let home = home(&[(DOCKER, config)]);
        write_executable(&home.path().join("bin/docker-credential-fake"), script);
        let credential_store = credential_store(home.path());

        let token = OciCredential::Token { access: None, refresh: Some(Secret::new("t")) };
        let actual = credential_store.find("b.example", "a", 1).await.unwrap();
        assert_eq!(actual[0].credential, token);

        let cases = [
            ("a.example:5000", "u"),
            ("c.example", "None"),
            (
                "d.example",
                "`docker-credential-fake` failed to get the login for `d.example`: the keyring is locked",
            ),
            ("e.example", "`docker-credential-fake` failed to get the login for `e.example`: oops"),
            ("f.example", "`docker-credential-fake` did not return a login"),
            ("g.example", "`docker-credential-gone` is not installed"),
            ("h.example", "`docker-credential-../bin/fake` is not installed"),
            ("i.example", "None"),
        ];
        for (registry, expected) in cases.iter().chain(&cases) {
            let actual = find_username(&credential_store, registry, "a").await;
            assert!(actual.starts_with(expected), "{registry}: {actual}");
        }

        let calls = std::fs::read_to_string(home.path().join("bin/asked")).unwrap();
        let calls: Vec<_> = calls.lines().collect();
        assert_eq!(calls.len(), 7, "{calls:?}");
        assert_eq!(calls[1], "get https://a.example:5000");
    }
}
