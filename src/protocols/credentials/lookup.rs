//! Looks up tokens: environment variables first, then the CLI configuration with the credentials
//! file, then the credentials helper (facts/login 4.5).

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::{Hostname, Tool};
use provender_foundation::diagnostic::{Diagnostic, Hint, Suggestion, UserDisplay, hint, warning};
use provender_foundation::secret::Secret;
use provender_foundation::task::{SingleFlightCache, boxed};
use provender_settings::{CliConfig, Environment, SettingLocation, TF_TOKEN_PREFIX, home_dir};

use crate::credentials::helper::{CredentialsHelper, HELPER_NAME};
use crate::credentials::keyring_logins::KeyringLogins;
use crate::credentials::login_record::{LoginExpiry, LoginRecord, now};
use crate::http::Client;

/// How many seconds a run waits after a failed renewal before it tries again.
const RENEWAL_RETRY_DELAY: i64 = 60;

/// After how many seconds a run looks again for a token that is missing, or whose login has ended.
/// Each look may start the credentials helper.
const NEW_LOGIN_DELAY: i64 = 10;

/// Where a token comes from. Displays as a phrase for messages.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CredentialsSource {
    /// The name of an environment variable.
    Variable(String),
    /// A `credentials` block in a CLI configuration file, including `credentials.tfrc.json`.
    File(SettingLocation),
    /// The name of the credentials helper.
    Helper(String),
}

impl fmt::Display for CredentialsSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Variable(name) => write!(f, "the environment variable `{name}`"),
            Self::File(location) => write!(f, "`{location}`"),
            Self::Helper(name) => write!(f, "the credentials helper `{name}`"),
        }
    }
}

/// A usable token and its source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostCredentials {
    /// The token without surrounding white space. It is not empty and is valid in a header.
    pub token: Secret,
    pub source: CredentialsSource,
}

/// The result of looking for a host's token.
#[derive(Debug, Clone)]
struct Lookup {
    credentials: Option<HostCredentials>,
    /// When to look again, in seconds since 1970. A server outlasts many tokens and logins.
    expires_at: Option<i64>,
}

impl Lookup {
    fn missing() -> Self {
        Self { credentials: None, expires_at: Some(now() + NEW_LOGIN_DELAY) }
    }

    fn lasting(credentials: Option<HostCredentials>) -> Self {
        Self { credentials, expires_at: None }
    }
}

/// Finds the token for a host as Terraform does: in `TF_TOKEN_*` variables, then in `credentials`
/// blocks, then with the credentials helper.
///
/// [`CredentialsPaths::credentials`](super::CredentialsPaths::credentials) creates it from the
/// user's settings, and the registry and mirror clients share it. A token is returned only for its
/// exact host and port. Clones share the cache of lookups.
#[derive(Debug, Clone, Default)]
pub struct Credentials {
    entries: BTreeMap<Hostname, HostToken>,
    /// The location of each host's `credentials` block, even if a variable overrides the block.
    blocks: BTreeMap<Hostname, SettingLocation>,
    /// By host, the file with a token that is ignored because `TF_CLI_CONFIG_FILE` is set. The
    /// tools ignore these files, too.
    ignored_token_files: BTreeMap<Hostname, PathBuf>,
    /// The credentials file, which is the only file that `login` edits.
    pub(super) login_file: Option<PathBuf>,
    /// What it takes to read that file again.
    pub(super) settings: Option<Arc<(Tool, Environment)>>,
    helper: Option<CredentialsHelper>,
    /// If the helper is this program: its logins, and the client that renews them.
    pub(super) keyring: Option<(KeyringLogins, Client)>,
    cache: Arc<SingleFlightCache<Hostname, Lookup>>,
}

/// A host's token from the variable or `credentials` block that takes precedence. The token is not
/// yet trimmed or validated.
#[derive(Debug, Clone)]
struct HostToken {
    token: Option<Secret>,
    source: CredentialsSource,
}

impl Credentials {
    /// Collects the entries of variables and files. If two variables are for the same host, the
    /// last in the environment is used. A variable replaces a `credentials` block, even if it is
    /// empty.
    pub fn new(environment: &Environment, config: &CliConfig) -> Self {
        let blocks = config.credentials.iter().map(|(host, entry)| {
            let source = CredentialsSource::File(entry.location.clone());
            (host.clone(), HostToken { token: entry.token.clone(), source })
        });
        let variables = environment.iter().filter_map(|(name, value)| {
            let host = parse_token_variable(name)?;
            let source = CredentialsSource::Variable(name.to_owned());
            Some((host, HostToken { token: Some(Secret::new(value)), source }))
        });

        let ignored_token_files = config.ignored_token_files.clone();
        let locations =
            config.credentials.iter().map(|(host, entry)| (host.clone(), entry.location.clone()));
        Self {
            entries: blocks.chain(variables).collect(),
            blocks: locations.collect(),
            ignored_token_files,
            ..Self::default()
        }
    }

    /// Uses `helper` for hosts without an entry in variables and files.
    #[must_use]
    pub fn with_helper(self, helper: CredentialsHelper) -> Self {
        Self { helper: Some(helper), ..self }
    }

    /// The token for exactly this host, including the port and without parent domains. Each host is
    /// looked up once per run, and again when its login has to be renewed, has ended, or is missing.
    ///
    /// If the helper fails, logs a warning and returns no token.
    #[boxed]
    pub async fn for_host(&self, host: &Hostname) -> Option<HostCredentials> {
        let cached = self.cache.get_or_init(host.clone(), || self.look_up(host)).await;
        if cached.expires_at.is_none_or(|time| time > now()) {
            return cached.credentials.clone();
        }

        if cached.credentials.is_none() {
            // The requests that arrive meanwhile must not each start the helper.
            self.cache.replace(host.clone(), Lookup::missing());
        }

        let lookup = match self.new_file_token(host) {
            Some(credentials) => Lookup::lasting(Some(credentials)),
            None => self.look_up(host).await,
        };
        self.cache.replace(host.clone(), lookup).credentials.clone()
    }

    async fn look_up(&self, host: &Hostname) -> Lookup {
        if let Some(HostToken { token, source }) = self.entries.get(host) {
            if token.as_ref().is_some_and(|token| token.expose().trim().contains(char::is_control))
            {
                tracing::warn!("not using the token in {source}: it contains a control character");
            }
            return Lookup::lasting(self.configured_token(host));
        }

        let lookup = self.look_up_in_helper(host).await.unwrap_or_else(|error| {
            warning!("not using a token for `{host}`: {error}").with_hints(error.hints()).warn();
            Lookup::missing()
        });
        if lookup.credentials.is_none() {
            self.warn_if_token_ignored(host);
        }

        lookup
    }

    /// The token that a login has written to the credentials file since this run has read it.
    fn new_file_token(&self, host: &Hostname) -> Option<HostCredentials> {
        let (tool, environment) = self.settings.as_deref()?;
        let home = home_dir(environment);

        let mut config = CliConfig::load(*tool, environment, home.as_deref(), Path::new(""));
        config
            .credentials
            .retain(|_, entry| self.login_file.as_ref() == Some(&entry.location.file));
        Self::new(environment, &config).configured_token(host)
    }

    /// Warns if a stored token for this host is not used.
    pub(crate) fn warn_if_token_ignored(&self, host: &Hostname) {
        if let Some(reason) = self.ignored_token_reason(host) {
            tracing::warn!("{reason}");
        }
    }

    /// Why a stored token for this host is not used, if there is one.
    fn ignored_token_reason(&self, host: &Hostname) -> Option<String> {
        if self.entries.contains_key(host) {
            return None;
        }

        let file = self.ignored_token_files.get(host)?;
        Some(format!(
            "the token for `{host}` in `{}` is not used, because `TF_CLI_CONFIG_FILE` is set",
            file.user_display()
        ))
    }

    /// Why stored tokens are not used, one reason for each host.
    pub(crate) fn ignored_token_warnings(&self) -> impl Iterator<Item = String> {
        self.ignored_token_files.keys().filter_map(|host| self.ignored_token_reason(host))
    }

    /// Runs the credentials helper, bypassing the cache, variables and files. `None` without a
    /// helper or a usable token.
    pub(crate) async fn query_helper(
        &self,
        host: &Hostname,
    ) -> Result<Option<HostCredentials>, Diagnostic> {
        Ok(self.look_up_in_helper(host).await?.credentials)
    }

    async fn look_up_in_helper(&self, host: &Hostname) -> Result<Lookup, Diagnostic> {
        let Some(helper) = &self.helper else {
            return Ok(Lookup::missing());
        };

        let (token, record) = match &self.keyring {
            Some((logins, http)) => {
                let login = logins.current(host, http).await?;
                login.map_or((None, None), |login| (Some(login.token), login.record))
            }
            None => (helper.get(host).await?, None),
        };

        let Some(token) = token.as_ref().and_then(usable_token) else {
            return Ok(Lookup::missing());
        };

        let expires_at = record.map(|record| {
            let delay = if record.expiry().renews { RENEWAL_RETRY_DELAY } else { NEW_LOGIN_DELAY };
            if record.due_at() > now() { record.due_at() } else { now() + delay }
        });
        let source = CredentialsSource::Helper(helper.name.clone());
        Ok(Lookup { credentials: Some(HostCredentials { token, source }), expires_at })
    }

    /// Like [`Self::query_helper`], but renews nothing. Returns the source of the token, and its expiry
    /// if that is known.
    pub(crate) async fn describe_helper_token(
        &self,
        host: &Hostname,
    ) -> Result<Option<(CredentialsSource, Option<LoginExpiry>)>, Diagnostic> {
        let Some((logins, _)) = &self.keyring else {
            return Ok(self
                .query_helper(host)
                .await?
                .map(|credentials| (credentials.source, None)));
        };

        let login = logins.stored(host).await?.filter(|login| usable_token(&login.token).is_some());
        let source = CredentialsSource::Helper(HELPER_NAME.to_owned());
        Ok(login.map(|login| (source, login.record.as_ref().map(LoginRecord::expiry))))
    }

    /// The token from a variable or file for exactly this host.
    pub fn configured_token(&self, host: &Hostname) -> Option<HostCredentials> {
        let entry = self.entries.get(host)?;
        let token = usable_token(entry.token.as_ref()?)?;
        Some(HostCredentials { token, source: entry.source.clone() })
    }

    /// Where the usable token for `host` comes from. A helper counts only after it was asked.
    pub(crate) fn token_source(&self, host: &Hostname) -> Option<CredentialsSource> {
        if let Some(configured) = self.configured_token(host) {
            return Some(configured.source);
        }

        Some(self.cache.get(host)?.credentials.as_ref()?.source.clone())
    }

    /// The hint for a request that `host` has refused. The advice depends on the source of the
    /// host's token.
    pub fn refusal_hint(&self, host: &Hostname) -> Hint {
        let log_in = hint!("log in with ", Suggestion::LogIn(host.to_string()));

        let usable = self.token_source(host);
        match usable.as_ref().or_else(|| self.source_without_usable_token(host)) {
            Some(CredentialsSource::Variable(name)) => self.variable_hint(host, name),
            Some(source) if usable.is_none() => {
                hint!("the block in {source} has no usable token; set its `token`")
            }
            Some(source @ CredentialsSource::File(location)) => {
                let problem =
                    hint!("the token in {source} may have expired or lack access to this address");

                // `login` refuses to replace a token in any other file than its own.
                if self.login_file.as_ref() == Some(&location.file) {
                    problem.and(log_in)
                } else if let Some(renewal) = CliConfig::renewal_hint(&location.file) {
                    renewal.into()
                } else {
                    problem.and("put a new token there")
                }
            }
            Some(source @ CredentialsSource::Helper(_)) => {
                hint!("the token from {source} may have expired or lack access to this address")
                    .and(log_in)
            }
            None => match token_variable_name(host) {
                Some(name) => log_in.or(format!("set `{name}` to a token")),
                None => log_in
                    .or(format!("add a `credentials \"{host}\"` block to the CLI configuration")),
            },
        }
    }

    /// The hint for a refused token from the variable `name`. It suggests no login, since the
    /// variable would override the new token.
    fn variable_hint(&self, host: &Hostname, name: &str) -> Hint {
        let problem = match self.configured_token(host) {
            Some(_) => {
                hint!("the token in `{name}` may have expired or lack access to this address")
            }
            None => hint!("`{name}` is set, but has no usable token"),
        };

        match (self.blocks.get(host), &self.helper) {
            (Some(location), _) => {
                problem.and(format!("unset it to use the token in `{location}`, which it hides"))
            }
            (None, Some(helper)) => {
                problem.and(format!("unset it to use the credentials helper `{}`", helper.name))
            }
            (None, None) => problem.and("set it to a new token"),
        }
    }

    /// The hosts with an entry in variables or files, whether or not the token is usable.
    pub fn hosts(&self) -> impl Iterator<Item = &Hostname> {
        self.entries.keys()
    }

    /// The variable or file that has an entry for `host`, whether or not its token is usable.
    pub(crate) fn configured_source(&self, host: &Hostname) -> Option<&CredentialsSource> {
        self.entries.get(host).map(|entry| &entry.source)
    }

    /// The source that ends the search for this host without a usable token: an empty variable, or
    /// a block without a string `token`. Used in error messages after a host has refused a request.
    pub fn source_without_usable_token(&self, host: &Hostname) -> Option<&CredentialsSource> {
        if self.configured_token(host).is_none() { self.configured_source(host) } else { None }
    }
}

/// The token without surrounding white space, such as the line break at the end of a file. `None`
/// if it is empty or not valid in a header, which would make every request fail (facts/login 2.7).
pub(crate) fn usable_token(token: &Secret) -> Option<Secret> {
    let text = token.expose().trim();
    if text.is_empty() || text.contains(char::is_control) {
        return None;
    }

    Some(Secret::new(text))
}

/// The host that a variable is for, or `None` if it is not a token variable with a valid host.
///
/// `__` stands for a hyphen, and any other `_` for a dot. The result is converted like a host name
/// for display, so that punycode, which works in a POSIX shell, stands for the Unicode host name.
fn parse_token_variable(variable: &str) -> Option<Hostname> {
    let encoded = variable.strip_prefix(TF_TOKEN_PREFIX)?;
    let name = encoded.replace("__", "-").replace('_', ".");
    // Like the tools, silently ignore names that are not hosts. They may belong to another program.
    Hostname::lenient_display(&name).parse().ok()
}

/// The name of the variable for `host`, if a POSIX shell can set it. There is none for a host with
/// a port.
pub fn token_variable_name(host: &Hostname) -> Option<String> {
    let name = host.for_comparison();
    let is_allowed = |byte: u8| matches!(byte, b'.' | b'-') || byte.is_ascii_alphanumeric();
    if !name.bytes().all(is_allowed) {
        return None;
    }

    Some(format!("{TF_TOKEN_PREFIX}{}", name.replace('-', "__").replace('.', "_")))
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use provender_foundation::diagnostic::Position;
    use provender_settings::CredentialsEntry;

    use super::*;

    fn environment(variables: &[(&str, &str)]) -> Environment {
        variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    fn config(host: &str, token: Option<&str>) -> CliConfig {
        let position = Position { line: 3, column: 1 };
        let location = SettingLocation { file: PathBuf::from("/h/.terraformrc"), position };
        let entry = CredentialsEntry { token: token.map(Secret::new), location };
        CliConfig { credentials: [(host.parse().unwrap(), entry)].into(), ..CliConfig::default() }
    }

    #[test]
    fn the_first_source_with_an_entry_ends_the_search() {
        let variable = ("TF_TOKEN_example_com", "variable");
        let empty = ("TF_TOKEN_example_com", "");

        for (variables, block, token, source) in [
            (vec![variable], Some("block"), Some("variable"), "environment variable"),
            (vec![], Some("block"), Some("block"), "`/h/.terraformrc:3`"),
            (vec![empty], Some("block"), None, "environment variable `TF_TOKEN_example_com`"),
            (vec![("TF_TOKEN_example_com", " a\r\n")], None, Some("a"), "environment variable"),
            (vec![], Some("block\n"), Some("block"), "`/h/.terraformrc:3`"),
            (vec![], None, None, "`/h/.terraformrc:3`"),
            (vec![], Some("a\nb"), None, "`/h/.terraformrc:3`"),
        ] {
            let credentials =
                Credentials::new(&environment(&variables), &config("example.com", block));
            let host = "EXAMPLE.com:443".parse().unwrap();

            let actual = credentials.configured_token(&host);
            assert_eq!(actual.as_ref().map(|actual| actual.token.expose()), token);

            let description = match actual {
                Some(actual) => actual.source.to_string(),
                None => credentials.source_without_usable_token(&host).unwrap().to_string(),
            };
            assert!(description.contains(source), "{description}");
        }
    }

    #[test]
    fn a_token_belongs_to_exactly_one_host() {
        let credentials = Credentials::new(&environment(&[]), &config("example.com", Some("t")));
        for host in ["sub.example.com", "com", "example.com:8443", "example.com."] {
            assert_eq!(credentials.configured_token(&host.parse().unwrap()), None, "{host}");
        }
    }

    #[test]
    fn debug_output_shows_no_token() {
        let credentials =
            Credentials::new(&environment(&[]), &config("example.com", Some("hunter2")));
        let host = "example.com".parse().unwrap();
        assert!(
            !format!("{credentials:?} {:?}", credentials.configured_token(&host))
                .contains("hunter2")
        );
    }

    #[test]
    fn only_the_exact_prefix_counts() {
        for name in ["tf_token_example_com", "TF_TOKENexample_com", "TF_TOKEN_", "PATH"] {
            assert_eq!(parse_token_variable(name), None, "{name}");
        }
    }

    #[test]
    fn variable_name_round_trips_to_its_host() {
        for name in ["example.com", "my-reg.example.com", "café.fr", "straße.de", "a--b.example"]
        {
            let host: Hostname = name.parse().unwrap();
            let variable = token_variable_name(&host).unwrap();
            assert_eq!(parse_token_variable(&variable), Some(host), "{variable}");
        }

        assert_eq!(token_variable_name(&"localhost:8443".parse().unwrap()), None);
    }
}
