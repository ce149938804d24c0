//! `login`: gets a token for a host and stores it where the tools find it (facts/login 2, 4.7).

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use url::Url;

use crate::address::Hostname;
use crate::auth::login::Page;
use crate::auth::{ConfirmedHosts, CredentialsHelper, Edited, Storage, variable_for};
use crate::config::cli_config::tofu_xdg_config_dir;
use crate::config::{CliConfig, Environment, environment, home_dir};
use crate::document::oauth::TokenResponse;
use crate::failure::{Diagnostic, ExitCode};
use crate::http::Client;
use crate::ops::auth::browser::{BrowserLogin, ask_for_code, exchange, no_response};
use crate::ops::auth::confirm::confirm_hosts;
use crate::ops::auth::token::{ask_for_password, ask_for_token, check_token, read_token};
use crate::ops::auth::way::{TFE, discovery_error};
use crate::ops::{BrowserUse, LoginDialog, LoginWay, login_way};
use crate::registry::DiscoveryClient;
use crate::secret::Secret;

#[derive(Debug, Clone)]
pub struct LoginRequest {
    pub host: Hostname,
    pub from: TokenFrom,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TokenFrom {
    /// From the login that the host supports.
    Host {
        browser: BrowserUse,
        /// How long to wait for the browser.
        timeout: Duration,
    },
    /// From the first line of standard input.
    StandardInput,
}

/// The clients and settings that a login uses.
pub struct LoginParts<'a> {
    /// For requests to token endpoints and account APIs.
    pub http: &'a Client,
    /// Finds the services. Does not send the host's old token, which may have expired.
    pub discovery: &'a DiscoveryClient,
    pub config: &'a CliConfig,
    pub environment: &'a Environment,
    /// The tool's credentials file.
    pub file: Option<PathBuf>,
    /// `false` under `--offline`.
    pub is_online: bool,
    /// The directory for this program's own data.
    pub data_dir: Option<PathBuf>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoginOutcome {
    pub host: Hostname,
    /// Where the token is stored.
    pub storage: Storage,
    /// The user name, if the host returns it.
    pub account: Option<String>,
    /// The lifetime of the token in seconds, if the host returns it.
    pub expires_in: Option<u64>,
}

/// Logs in and stores the token.
pub async fn log_in(
    request: &LoginRequest,
    parts: &LoginParts<'_>,
    helper: Option<Result<CredentialsHelper, Diagnostic>>,
    dialog: Arc<dyn LoginDialog>,
) -> Result<LoginOutcome, Diagnostic> {
    let host = &request.host;
    let storage = Storage::of(host, parts.config, parts.file.as_deref(), helper)?;
    let hidden = hidden_by(&storage, parts.environment);
    storage.prepare(host).await?;
    dialog.note(&format!("the token for `{host}` will be stored in {storage}"));
    warn_of_hiding(host, &storage, hidden.as_deref(), parts);
    let login = Login { host, parts, storage, dialog };
    match request.from {
        TokenFrom::StandardInput => login.with_given_token().await,
        TokenFrom::Host { .. } if !parts.is_online => {
            Err(ExitCode::Usage.error("cannot log in with `--offline`"))
        }
        TokenFrom::Host { browser, timeout } => login.by_host(browser, timeout).await,
    }
}

struct Login<'a> {
    host: &'a Hostname,
    parts: &'a LoginParts<'a>,
    storage: Storage,
    dialog: Arc<dyn LoginDialog>,
}

impl Login<'_> {
    async fn by_host(
        &self,
        browser: BrowserUse,
        timeout: Duration,
    ) -> Result<LoginOutcome, Diagnostic> {
        let (host, parts, dialog) = (self.host, self.parts, &self.dialog);
        let services = parts.discovery.services(host).await;
        let services = services.map_err(|source| discovery_error(host, source))?;
        let way = login_way(host, &services)?;
        // The services of a `host` block need no confirmation, because the user has written them.
        if !services.hops().is_empty() {
            let confirmed = parts.data_dir.as_deref().map(ConfirmedHosts::in_dir);
            confirm_hosts(host, &way, confirmed.as_ref(), dialog).await?;
        }
        match way {
            LoginWay::Browser { service, authz, token } => {
                let login = BrowserLogin {
                    host,
                    service: &service,
                    authz: &authz,
                    browser,
                    timeout,
                    environment: parts.environment,
                };
                self.by_browser(&login, &token).await
            }
            LoginWay::Password { service, token } => {
                let response = ask_for_password(host, &service, &token, parts.http, dialog).await?;
                self.keep(response, None).await
            }
            LoginWay::Paste { tfe } => {
                let token = ask_for_token(host, &tfe, browser, parts, dialog).await?;
                let account = check_token(host, &tfe, &token, parts.http).await?;
                self.keep(bare(token), account).await
            }
        }
    }

    /// The browser gets its last page after the token has been stored or the login has failed.
    async fn by_browser(
        &self,
        login: &BrowserLogin<'_>,
        token_endpoint: &Url,
    ) -> Result<LoginOutcome, Diagnostic> {
        let mut given = ask_for_code(login, &self.dialog).await?;
        let arrival = given.arrival.take();
        let code = std::mem::replace(&mut given.code, Err(no_response()));
        let outcome = match code {
            Ok(code) => {
                let response =
                    exchange(self.parts.http, login, token_endpoint, &given, &code).await;
                match response {
                    Ok(response) => self.keep(response, None).await,
                    Err(error) => Err(error),
                }
            }
            Err(error) => Err(error),
        };
        if let Some(arrival) = arrival {
            arrival.show(self.page(&outcome)).await;
        }
        outcome
    }

    fn page(&self, outcome: &Result<LoginOutcome, Diagnostic>) -> Page {
        match outcome {
            Ok(_) => Page::success(format!(
                "The token for {} is stored on this machine. You can close this page.",
                self.host
            )),
            Err(error) => {
                let cause = std::error::Error::source(error);
                let cause = cause.map_or_else(String::new, |cause| format!(": {cause}"));
                Page::failure(format!("{error}{cause}. See the terminal for details."))
            }
        }
    }

    /// `--token-stdin`: checks the token if the host has an API for that, and stores it unless the
    /// host refuses it.
    async fn with_given_token(&self) -> Result<LoginOutcome, Diagnostic> {
        let host = self.host;
        let token = read_token(host, &self.dialog).await?;
        let mut account = None;
        if self.parts.is_online {
            match self.parts.discovery.services(host).await {
                Ok(services) => {
                    if let Ok(tfe) = services.url(TFE) {
                        account = check_token(host, &tfe, &token, self.parts.http).await?;
                    }
                }
                Err(error) => {
                    tracing::warn!("the token will be stored without a check by `{host}`: {error}");
                }
            }
        }
        self.keep(bare(token), account).await
    }

    async fn keep(
        &self,
        response: TokenResponse,
        account: Option<String>,
    ) -> Result<LoginOutcome, Diagnostic> {
        let edited = self.storage.store(self.host, &response.access_token).await?;
        self.tell_of_edit(&edited);
        Ok(LoginOutcome {
            host: self.host.clone(),
            storage: self.storage.clone(),
            account,
            expires_in: response.expires_in,
        })
    }

    fn tell_of_edit(&self, edited: &Edited) {
        if let Some(reason) = &edited.unreadable {
            tracing::warn!(
                "`terraform` and `tofu` cannot read {} or any token in it: {reason}",
                self.storage
            );
        }
        if edited.replaced_link {
            tracing::warn!("{} was a symbolic link and is now a regular file", self.storage);
        }
    }
}

fn bare(access_token: Secret) -> TokenResponse {
    TokenResponse { access_token, expires_in: None }
}

/// The directory with tokens that `tofu` will no longer read, because the login creates another
/// directory.
fn hidden_by(storage: &Storage, environment: &Environment) -> Option<PathBuf> {
    let Storage::File(path) = storage else {
        return None;
    };
    let dir = tofu_xdg_config_dir(environment, home_dir(environment).as_deref())?;
    let has_tokens = dir.join(path.file_name()?).exists();
    (has_tokens && path.parent() != Some(&dir)).then_some(dir)
}

/// Warns about everything that will hide the new token, or other tokens, from the tools.
fn warn_of_hiding(
    host: &Hostname,
    storage: &Storage,
    hidden: Option<&Path>,
    parts: &LoginParts<'_>,
) {
    let credentials = crate::auth::Credentials::new(parts.environment, &CliConfig::default());
    let hides = credentials
        .configured(host)
        .map(|found| found.source)
        .or_else(|| credentials.without_token(host).cloned());
    if let Some(source) = hides {
        tracing::warn!("{source} is set and hides the new token from all tools");
    }
    let Storage::File(path) = storage else {
        return;
    };
    let variables = [environment::TF_CLI_CONFIG_FILE, environment::TERRAFORM_CONFIG];
    let named = variables.into_iter().find(|name| parts.environment.non_empty(name).is_some());
    if let Some(name) = named
        && !parts.config.files.contains(path)
    {
        let instead = variable_for(host);
        let instead = instead.map_or_else(String::new, |it| format!(", or set `{it}` instead"));
        tracing::warn!("`{name}` is set, so the tools do not read {storage}; unset it{instead}");
    }
    if let Some(entry) = parts.config.credentials.get(host)
        && entry.place.file != *path
    {
        tracing::warn!("`{}` hides the new token", entry.place);
    }
    if let Some(hidden) = hidden {
        tracing::warn!(
            "the login creates `{}`, so `tofu` will no longer read `{}`",
            path.parent().unwrap_or(path).display(),
            hidden.display()
        );
    }
}
