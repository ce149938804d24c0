//! `login`: gets a token for a host and stores it where the tools find it (facts/login 2, 4.7).

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use schemars::JsonSchema;
use tokio::sync::mpsc;
use url::Url;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, warning};
use provender_foundation::secret::Secret;
use provender_settings::{
    CliConfig, Environment, environment, home_dir, tofu_xdg_config_dir, user_data_dir,
};

use crate::credentials::{EditOutcome, TokenStorage, token_variable_name};
use crate::login::auth_session::AuthSession;
use crate::login::authorization_code::{BrowserLogin, BrowserMode, authorize, exchange_code};
use crate::login::callback::ResultPage;
use crate::login::confirm_hosts::{ConfirmedHosts, confirm_hosts};
use crate::login::json::LoginDocument;
use crate::login::method::{LoginMethod, TFE_V2, discovery_error, select_login_method};
use crate::login::oauth::TokenResponse;
use crate::login::token::{
    password_grant, prompt_for_token, read_token, validate_token, warn_about_unchecked_token,
};

/// The arguments of `provender login`.
#[derive(Debug, Clone)]
pub struct LoginRequest {
    pub host: Hostname,
    pub token_source: TokenSource,
}

/// Where a login gets its token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TokenSource {
    /// From the login that the host supports.
    Host {
        browser: BrowserMode,
        /// How long to wait for the browser.
        timeout: Duration,
    },
    /// From standard input.
    StandardInput,
}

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
}

/// Logs in and stores the token. Checks first that the storage works, so that no token is lost.
///
/// Fails if the token cannot be stored, the host is unreachable or offers no supported login, or
/// the login is refused, cancelled or times out. Under `--offline`, only standard input can give a
/// token.
pub async fn log_in(
    auth: &AuthSession,
    request: &LoginRequest,
    dialog: Arc<dyn LoginDialog>,
) -> Result<LoginOutcome, Diagnostic> {
    let host = &request.host;

    let storage =
        TokenStorage::for_host(host, &auth.config, auth.paths.file.as_deref(), auth.helper())?;
    let shadowed = shadowed_tofu_dir(&storage, &auth.environment);
    storage.check_writable(host).await?;
    dialog.note(&format!("the token for `{host}` will be stored in {storage}"));
    warn_about_shadowing(host, &storage, shadowed.as_deref(), auth);

    let login = Login { host, auth, storage, dialog };
    match request.token_source {
        TokenSource::StandardInput => login.run_stdin_login().await,
        TokenSource::Host { .. } if !auth.is_online => {
            Err(ErrorKind::Usage.error("cannot log in with `--offline`"))
        }
        TokenSource::Host { browser, timeout } => login.run_host_login(browser, timeout).await,
    }
}

struct Login<'a> {
    host: &'a Hostname,
    auth: &'a AuthSession,
    storage: TokenStorage,
    dialog: Arc<dyn LoginDialog>,
}

impl Login<'_> {
    async fn run_host_login(
        &self,
        browser: BrowserMode,
        timeout: Duration,
    ) -> Result<LoginOutcome, Diagnostic> {
        let host = self.host;
        let auth = self.auth;
        let dialog = &self.dialog;

        let services = auth.discovery.services(host).await;
        let services = services.map_err(|source| discovery_error(host, source))?;
        let method = select_login_method(host, &services)?;

        // The services of a `host` block need no confirmation, because the user has written them.
        if !services.redirect_chain().is_empty() {
            let confirmed = user_data_dir(&auth.environment).as_deref().map(ConfirmedHosts::in_dir);
            confirm_hosts(host, &method, confirmed.as_ref(), dialog).await?;
        }

        match method {
            LoginMethod::Browser { service, authz, token } => {
                let login = BrowserLogin {
                    host,
                    service: &service,
                    authz: &authz,
                    browser,
                    timeout,
                    environment: &auth.environment,
                };
                self.run_browser_login(&login, &token).await
            }
            LoginMethod::Password { service, token } => {
                let response = password_grant(host, &service, &token, &auth.http, dialog).await?;
                self.store_token(response, None).await
            }
            LoginMethod::PasteToken { tfe } => {
                let token =
                    prompt_for_token(host, &tfe, browser, &auth.environment, dialog).await?;
                let account = validate_token(host, &tfe, &token, &auth.http).await?;
                self.store_token(token_without_expiry(token), account).await
            }
        }
    }

    /// Logs in through the browser and stores the token. The browser gets its result page only
    /// afterwards, so that the page shows the real outcome.
    async fn run_browser_login(
        &self,
        login: &BrowserLogin<'_>,
        token_endpoint: &Url,
    ) -> Result<LoginOutcome, Diagnostic> {
        let mut authorization = authorize(login, &self.dialog).await?;
        let callback_request = authorization.callback_request.take();

        let exchange_and_store = async {
            let code = authorization.code.clone()?;
            let response =
                exchange_code(&self.auth.http, login, token_endpoint, &authorization, &code)
                    .await?;
            self.store_token(response, None).await
        };
        let outcome = exchange_and_store.await;

        if let Some(callback_request) = callback_request {
            callback_request.respond(self.result_page(&outcome)).await;
        }
        outcome
    }

    fn result_page(&self, outcome: &Result<LoginOutcome, Diagnostic>) -> ResultPage {
        match outcome {
            Ok(_) => ResultPage::success(format!(
                "The token for {} is stored on this machine. You can close this page.",
                self.host
            )),
            Err(error) => {
                let cause = std::error::Error::source(error);
                let cause = cause.map_or_else(String::new, |cause| format!(": {cause}"));
                ResultPage::failure(format!("{error}{cause}. See the terminal for details."))
            }
        }
    }

    /// `--token-stdin`: checks the token if the host has an API for that, and stores it unless the
    /// host refuses it.
    async fn run_stdin_login(&self) -> Result<LoginOutcome, Diagnostic> {
        let host = self.host;
        let token = read_token(host, &self.dialog).await?;

        let mut account = None;
        if self.auth.is_online {
            match self.auth.discovery.services(host).await {
                Ok(services) => {
                    if let Ok(tfe) = services.url(TFE_V2) {
                        account = validate_token(host, &tfe, &token, &self.auth.http).await?;
                    }
                }
                Err(error) => warn_about_unchecked_token(host, &error.to_string()),
            }
        }

        self.store_token(token_without_expiry(token), account).await
    }

    async fn store_token(
        &self,
        response: TokenResponse,
        account: Option<String>,
    ) -> Result<LoginOutcome, Diagnostic> {
        let edited = self.storage.store(self.host, &response.access_token).await?;
        self.warn_about_edit(&edited);

        Ok(LoginOutcome {
            host: self.host.clone(),
            storage: self.storage.clone(),
            account,
            expires_in: response.expires_in,
        })
    }

    fn warn_about_edit(&self, edited: &EditOutcome) {
        if let Some(reason) = &edited.unreadable_reason {
            tracing::warn!(
                "`terraform` and `tofu` cannot read {} or any token in it: {reason}",
                self.storage
            );
        }
    }
}

fn token_without_expiry(access_token: Secret) -> TokenResponse {
    TokenResponse { access_token, expires_in: None }
}

/// The directory with tokens that `tofu` will no longer read, because the login creates another
/// directory.
fn shadowed_tofu_dir(storage: &TokenStorage, environment: &Environment) -> Option<PathBuf> {
    let TokenStorage::File(path) = storage else {
        return None;
    };

    let dir = tofu_xdg_config_dir(environment, home_dir(environment).as_deref())?;
    let has_tokens = dir.join(path.file_name()?).exists();
    (has_tokens && path.parent() != Some(&dir)).then_some(dir)
}

/// Warns about everything that will hide the new token, or other tokens, from the tools.
fn warn_about_shadowing(
    host: &Hostname,
    storage: &TokenStorage,
    shadowed: Option<&Path>,
    auth: &AuthSession,
) {
    let credentials =
        crate::credentials::Credentials::new(&auth.environment, &CliConfig::default());
    let overriding_source = credentials
        .configured_token(host)
        .map(|credential| credential.source)
        .or_else(|| credentials.source_without_usable_token(host).cloned());
    if let Some(source) = overriding_source {
        tracing::warn!("{source} is set and hides the new token from all tools");
    }

    let TokenStorage::File(path) = storage else {
        return;
    };
    let variables = [environment::TF_CLI_CONFIG_FILE, environment::TERRAFORM_CONFIG];
    let set_variable =
        variables.into_iter().find(|name| auth.environment.non_empty(name).is_some());
    if let Some(name) = set_variable
        && !auth.config.files.contains(path)
    {
        let instead = token_variable_name(host);
        let instead =
            instead.map_or_else(String::new, |variable| format!(", or set `{variable}` instead"));
        warning!("`{name}` is set, so the tools do not read {storage}")
            .hint(format!("unset it{instead}"))
            .warn();
    }

    if let Some(entry) = auth.config.credentials.get(host)
        && entry.location.file != *path
    {
        tracing::warn!("`{}` hides the new token", entry.location);
    }

    if let Some(shadowed) = shadowed {
        tracing::warn!(
            "the login creates `{}`, so `tofu` will no longer read `{}`",
            path.parent().unwrap_or(path).user_display(),
            shadowed.user_display()
        );
    }
}

/// Prints messages and asks questions. Questions block, so each runs on its own thread.
pub trait LoginDialog: Send + Sync {
    /// Prints a status message at the default verbosity.
    fn note(&self, text: &str);
    /// Prints a URL to open, alone on its line so that people and scripts can copy it. It is shown
    /// in any case.
    fn show_url(&self, url: &Url);
    /// Whether a person answers the questions, not a script.
    fn is_interactive(&self) -> bool;
    /// Asks for a line that is shown while it is typed.
    ///
    /// Fails if the input cannot be read, or ends before a line.
    fn prompt(&self, question: &str) -> io::Result<String>;
    /// Asks for a line that must not be shown.
    ///
    /// Fails if the input cannot be read, or ends before a line.
    fn prompt_secret(&self, question: &str) -> io::Result<Secret>;
    /// Like [`Self::prompt_secret`], but reads to the end of an input that is not a terminal.
    fn read_secret(&self, question: &str) -> io::Result<Secret>;
    /// The lines of standard input from now on. The channel closes at the end of the input.
    fn stdin_lines(&self) -> mpsc::Receiver<Secret>;
}

/// Runs a question on its own thread. If the command is interrupted, nothing waits for that thread.
pub(crate) async fn spawn_prompt<T: Send + 'static>(
    dialog: &Arc<dyn LoginDialog>,
    question: impl FnOnce(&dyn LoginDialog) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let dialog = Arc::clone(dialog);
    let (sender, receiver) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        // Fails if the command was interrupted and no longer waits for the answer.
        let _ = sender.send(question(dialog.as_ref()));
    });
    receiver.await.unwrap_or_else(|_| Err(io::ErrorKind::UnexpectedEof.into()))
}

/// The error for a prompt that failed or that the user interrupted.
pub(crate) fn input_error(error: &io::Error) -> Diagnostic {
    if error.kind() == io::ErrorKind::Interrupted {
        return ErrorKind::Interrupted.error("interrupted");
    }
    ErrorKind::Local.error("cannot read the input").caused_by(error)
}
