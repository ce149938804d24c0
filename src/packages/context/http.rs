//! Builds the HTTP client of a run from its certificates, proxies, timeouts and `.netrc`, and gives
//! it the user's credentials.

use std::sync::Arc;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt};
use provender_protocols::credentials::{Credentials, CredentialsPaths};
use provender_protocols::http::{
    AccessRules, BasicCredentials, Client, ClientOptions, NoProxy, Proxies, ProxyUrl, RetryPolicy,
    TrustStore,
};
use provender_protocols::login::AuthSession;
use provender_protocols::registry::DiscoveryClient;
use provender_settings::{
    CliConfig, Environment, NetrcEntry, RetrySettings, credentials_file, environment, home_dir,
    read_netrc,
};

use crate::context::run_context::RunContext;

impl RunContext<'_> {
    /// A client for requests that need no passwords.
    ///
    /// Fails if a CA file or the client certificate is unreadable or invalid.
    pub fn http_client(&self) -> Result<Client, Diagnostic> {
        self.build_http_client(Vec::new(), AccessRules::default())
    }

    pub(super) fn build_http_client(
        &self,
        logins: Vec<BasicCredentials>,
        access: AccessRules,
    ) -> Result<Client, Diagnostic> {
        build_client(ClientOptions {
            ca_files: self.settings.ca_files.clone(),
            client_identity: self.settings.client_identity.clone(),
            netrc_credentials: logins,
            access: Arc::new(access),
            is_offline: !self.is_online(),
            ..client_options(self.environment, &self.settings.retry)
        })
    }

    /// The logins in `.netrc`.
    pub(super) fn netrc_logins(&self) -> Vec<BasicCredentials> {
        let entries = read_netrc(self.environment).unwrap_or_else(|error| {
            tracing::warn!("not using passwords: {error}");
            Vec::new()
        });
        entries.into_iter().map(login_from_netrc).collect()
    }

    /// A service discovery client that obeys the `host` blocks of `config`.
    pub fn discovery(
        &self,
        tool: Tool,
        http: &Client,
        config: &CliConfig,
        credentials: impl Into<Arc<Credentials>>,
    ) -> DiscoveryClient {
        let retry = RetryPolicy::for_discovery(&self.settings.retry);
        DiscoveryClient::new(http.clone(), credentials.into(), config.hosts.clone(), tool, retry)
    }

    /// The registry tokens from `TF_TOKEN_*` variables, the CLI configuration and its credentials
    /// helper.
    ///
    /// Fails like [`Self::http_client`].
    pub fn credentials(&self, config: &CliConfig) -> Result<Credentials, Diagnostic> {
        Ok(self.credentials_paths().credentials(self.environment, config, &self.http_client()?))
    }

    /// Reads the CLI configuration and prints its warnings.
    ///
    /// Fails if that configuration is not understood, or the HTTP client cannot be built.
    pub fn auth_session(&self) -> Result<AuthSession, Diagnostic> {
        let config = self.cli_config();
        let home = home_dir(self.environment);
        let edited = credentials_file(self.tool, self.environment, home.as_deref());
        config.report_problems(edited.as_deref())?;

        let http = self.http_client()?;
        let discovery = self.discovery(self.tool, &http, &config, Credentials::default());

        Ok(AuthSession {
            tool: self.tool,
            config,
            paths: self.credentials_paths(),
            http,
            discovery,
            environment: self.environment.clone(),
            working_dir: self.settings.working_dir.clone(),
            is_online: self.is_online(),
        })
    }

    fn credentials_paths(&self) -> CredentialsPaths {
        CredentialsPaths::new(self.tool, self.environment, &self.settings.checkout)
    }
}

/// A client that only variables configure, for the credentials helper, which has no options.
///
/// Fails if the client cannot be built.
pub fn helper_http_client(environment: &Environment) -> Result<Client, Diagnostic> {
    build_client(client_options(environment, &RetrySettings::from_environment(environment)))
}

fn build_client(options: ClientOptions) -> Result<Client, Diagnostic> {
    Client::new(options)
        .context("cannot set up the HTTP client")
        .map_err(|error| error.with_kind(ErrorKind::Local))
}

fn client_options(environment: &Environment, retry: &RetrySettings) -> ClientOptions {
    let variable = |name| environment.non_empty(name);
    let default_netrc = if cfg!(windows) { "_netrc" } else { ".netrc" };

    ClientOptions {
        trust_store: TrustStore::new(
            variable(environment::SSL_CERT_FILE),
            variable(environment::SSL_CERT_DIR),
        ),
        netrc_name: variable(environment::NETRC).unwrap_or(default_netrc).to_owned(),
        request_timeout: Some(retry.registry_timeout),
        stall_timeout: retry.stall_timeout,
        retry_delay: retry.retry_delay,
        proxies: proxies(environment),
        ..ClientOptions::default()
    }
}

/// Reads the proxy variables. As in Go, the upper-case name has precedence, and an invalid
/// value means no proxy.
fn proxies(environment: &Environment) -> Proxies {
    let variable = |name: &str| {
        let mut names = [name.to_owned(), name.to_lowercase()].into_iter();
        names.find_map(|name| environment.non_empty(&name).map(|value| (name, value)))
    };
    let proxy = |name| {
        let (name, value) = variable(name)?;
        let url = ProxyUrl::parse(&name, value);
        if url.is_none() {
            // Do not print the value, because it may contain a password.
            tracing::warn!(
                "ignoring `{name}`, which is not a URL such as `http://proxy.example.com:3128`"
            );
        }
        url
    };

    Proxies {
        https: proxy(environment::HTTPS_PROXY),
        http: proxy(environment::HTTP_PROXY),
        no_proxy: NoProxy::parse(variable(environment::NO_PROXY).map_or("", |(_, value)| value)),
    }
}

fn login_from_netrc(entry: NetrcEntry) -> BasicCredentials {
    BasicCredentials { host: entry.machine, username: entry.login, password: entry.password }
}
