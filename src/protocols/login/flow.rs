//! `login`: gets a token for a host and stores it where the tools find it (facts/login 2, 4.7).

use std::sync::Arc;
use std::time::Duration;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, warning};
use provender_settings::{
    CliConfig, Environment, environment, home_dir, tofu_xdg_settings_dir, user_data_dir,
};

use crate::credentials::{NewLogin, TokenStorage, token_variable_name};
use crate::login::auth_session::{AuthSession, Login};
use crate::login::confirm_hosts::{ConfirmedHosts, confirm_hosts};
use crate::login::dialog::{BrowserMode, LoginDialog};
use crate::login::method::{LoginMethod, TFE_V2, discovery_error, select_login_method};
use crate::login::outcome::LoginOutcome;
use crate::login::token::warn_about_unchecked_token;
use crate::registry::Grant;

/// The arguments of `provender login`.
#[derive(Debug, Clone)]
pub struct LoginRequest {
    pub host: Hostname,
    pub token_source: TokenSource,
    /// Whether the user or the project file has named the tool, which is otherwise a guess.
    pub is_tool_named: bool,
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

    let storage = TokenStorage::for_host(host, &auth.config, &auth.paths)?;
    let shadowing = tofu_shadowing(&storage, &auth.environment);
    if let Some(problem) = &shadowing
        && !request.is_tool_named
    {
        return Err(ErrorKind::Usage
            .error(problem.clone())
            .hint("to log in for OpenTofu, add `--tool tofu`")
            .hint(
                "for Terraform, first move those files to the new directory, which both tools read",
            ));
    }
    storage.check_writable(host).await?;
    dialog.note(&format!("the token for `{host}` will be stored in {storage}"));
    warn_about_shadowing(host, &storage, auth);
    if let Some(problem) = shadowing {
        warning!("{problem}")
            .hint("move those files to the new directory, which both tools read, and then log in again")
            .warn();
    }

    let login = Login { host, auth, storage, dialog };
    match request.token_source {
        TokenSource::StandardInput => login.run_stdin_login().await,
        TokenSource::Host { .. } if !auth.is_online => {
            Err(ErrorKind::Usage.error("cannot log in with `--offline`"))
        }
        TokenSource::Host { browser, timeout } => login.run_host_login(browser, timeout).await,
    }
}

impl Login<'_> {
    async fn run_host_login(
        &self,
        browser: BrowserMode,
        timeout: Duration,
    ) -> Result<LoginOutcome, Diagnostic> {
        let Self { host, auth, dialog, .. } = self;

        let services = auth.discovery.services(host).await;
        let services = services.map_err(|source| discovery_error(host, source))?;
        let method = select_login_method(host, &services)?;

        // The services of a `host` block need no confirmation, because the user has written them.
        if !services.redirect_chain().is_empty() {
            let confirmed = user_data_dir(&auth.environment).as_deref().map(ConfirmedHosts::in_dir);
            confirm_hosts(host, &method, confirmed.as_ref(), dialog).await?;
        }

        match method {
            LoginMethod::OAuth { service, grant: Grant::AuthorizationCode { authz, token } } => {
                self.run_browser_login(&service, [&authz, &token], browser, timeout).await
            }
            LoginMethod::OAuth { service, grant: Grant::Password { token } } => {
                self.store_token(self.password_grant(&service, &token).await?, None).await
            }
            LoginMethod::PasteToken { tfe } => {
                let token = self.prompt_for_token(&tfe, browser).await?;
                let account = self.validate_token(&tfe, &token).await?;
                self.store_token(NewLogin::from_token(token), account).await
            }
        }
    }

    /// `--token-stdin`: checks the token if the host has an API for that, and stores it unless the
    /// host refuses it.
    async fn run_stdin_login(&self) -> Result<LoginOutcome, Diagnostic> {
        let host = self.host;
        let token = self.read_token().await?;

        let mut account = None;
        if self.auth.is_online {
            match self.auth.discovery.services(host).await {
                Ok(services) => {
                    if let Ok(tfe) = services.url(TFE_V2) {
                        account = self.validate_token(&tfe, &token).await?;
                    }
                }
                Err(error) => warn_about_unchecked_token(host, &error.to_string()),
            }
        }

        self.store_token(NewLogin::from_token(token), account).await
    }
}

/// Says which settings `tofu` will no longer read, if the login creates another directory.
fn tofu_shadowing(storage: &TokenStorage, environment: &Environment) -> Option<String> {
    let TokenStorage::File(path) = storage else {
        return None;
    };

    let new_dir = path.parent()?;
    let dir = tofu_xdg_settings_dir(environment, home_dir(environment).as_deref())?;
    (new_dir != dir).then(|| {
        format!(
            "once the login has created `{}`, `tofu` no longer reads the `*.tfrc` and `*.tfrc.json` files in `{}`",
            new_dir.user_display(),
            dir.user_display()
        )
    })
}

/// Warns about everything that will hide the new token from the tools.
fn warn_about_shadowing(host: &Hostname, storage: &TokenStorage, auth: &AuthSession) {
    let credentials =
        crate::credentials::Credentials::new(&auth.environment, &CliConfig::default());
    if let Some(source) = credentials.configured_source(host) {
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
}
