//! Logins without a browser callback: with an existing token or a password (facts/login 2.9, 3,
//! 7.2).

use std::io;

use serde_json::Value;
use url::Url;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, warning, with_causes};
use provender_foundation::secret::{Secret, sanitize_server_text};

use crate::credentials::{NewLogin, usable_token};
use crate::http::DocumentRequest;
use crate::login::auth_session::Login;
use crate::login::dialog::{BrowserMode, input_error, spawn_prompt};
use crate::login::oauth::password_form;
use crate::login::open_browser::Browser;
use crate::registry::LoginService;

/// The size limit for the response of `account/details`, far above any real one.
const MAX_ACCOUNT_BYTES: u64 = 1 << 20;

impl Login<'_> {
    /// Shows the page for tokens, and asks for the token that the user creates there.
    pub(super) async fn prompt_for_token(
        &self,
        tfe: &Url,
        browser: BrowserMode,
    ) -> Result<Secret, Diagnostic> {
        let Self { host, dialog, .. } = self;
        dialog.note(&format!("create a token for `{host}` on this page:"));
        if let Some(page) = token_page_url(tfe) {
            dialog.show_url(&page);
            if browser == BrowserMode::Open
                && let Some(mut program) = Browser::find(&self.auth.environment, &page)
                && let Err(error) = program.open()
            {
                warning!("cannot start the browser: {error}").hint("open the page yourself").warn();
            }
        }

        let question = token_question(host);
        let entered = spawn_prompt(dialog, move |dialog| dialog.prompt_secret(&question)).await;
        parse_token_input(host, entered)
    }

    /// Reads all of standard input as the token, so that a wrapped token is refused and not cut. On a
    /// terminal, reads one line without showing it.
    pub(super) async fn read_token(&self) -> Result<Secret, Diagnostic> {
        let Self { host, dialog, .. } = self;
        let question = token_question(host);
        let entered = spawn_prompt(dialog, move |dialog| dialog.read_secret(&question)).await;
        parse_token_input(host, entered)
    }

    /// Checks the token with the API. Returns the user name, if the response contains one.
    ///
    /// Fails only for status 401 (facts/login 2.9). Any other failure says nothing about the token:
    /// some hosts have no `account/details`, or keep it from the tokens of teams.
    pub(super) async fn validate_token(
        &self,
        tfe: &Url,
        token: &Secret,
    ) -> Result<Option<String>, Diagnostic> {
        let host = self.host;
        let mut base = tfe.clone();
        if !base.path().ends_with('/') {
            base.set_path(&format!("{}/", tfe.path()));
        }
        let Ok(url) = base.join("account/details") else {
            return Ok(None);
        };

        let request = DocumentRequest {
            accept: Some("application/vnd.api+json"),
            bearer: Some(token),
            max_redirects: 0,
            ..DocumentRequest::new(url, MAX_ACCOUNT_BYTES)
        };
        let reason = match self.auth.http.get(&request).await {
            Ok(response) if response.is_success() => return Ok(parse_user_name(&response.body)),
            Ok(response) if response.status == 401 => {
                let error = format!("`{host}` does not accept the token (401)");
                let hint = "create a new token on the host's settings page and try again";
                return Err(ErrorKind::Authentication.error(error).hint(hint));
            }
            Ok(response) => format!("it responded with status {}", response.status),
            Err(error) => with_causes(&error),
        };

        warn_about_unchecked_token(host, &reason);
        Ok(None)
    }

    /// Logs in with the resource owner password grant.
    pub(super) async fn password_grant(
        &self,
        service: &LoginService,
        token_endpoint: &Url,
    ) -> Result<NewLogin, Diagnostic> {
        let Self { host, dialog, .. } = self;
        let question = format!("user name for {host}: ");
        let username = spawn_prompt(dialog, move |dialog| dialog.prompt(&question)).await;
        let username = username.map_err(|error| input_error(&error))?;

        let question = format!("password for {host} (not shown): ");
        let password = spawn_prompt(dialog, move |dialog| dialog.prompt_secret(&question)).await;
        let password = password.map_err(|error| input_error(&error))?;

        let scope = service.scopes.join(" ");
        let fields = password_form(&service.client, username.trim(), password.expose(), &scope);
        self.request_token(service, token_endpoint, &fields).await
    }
}

/// The page where users of this API create tokens. Unlike the tools, this keeps the port.
pub(crate) fn token_page_url(tfe: &Url) -> Option<Url> {
    let mut page = tfe.join("/app/settings/tokens").ok()?;
    page.set_query(Some("source=terraform-login"));
    page.set_fragment(None);
    Some(page)
}

fn token_question(host: &Hostname) -> String {
    format!("token for {host} (not shown): ")
}

/// Trims and validates the token that the user entered. Fails if the input is empty or is not text.
fn parse_token_input(host: &Hostname, entered: io::Result<Secret>) -> Result<Secret, Diagnostic> {
    use io::ErrorKind::{InvalidData, UnexpectedEof};

    match entered {
        Ok(token) => usable_token(&token).ok_or_else(|| invalid_token_error(host)),
        Err(error) if [UnexpectedEof, InvalidData].contains(&error.kind()) => {
            Err(invalid_token_error(host))
        }
        Err(error) => Err(input_error(&error)),
    }
}

fn invalid_token_error(host: &Hostname) -> Diagnostic {
    let error = ErrorKind::Authentication.error(format!("the input for `{host}` is not a token"));
    error.hint("enter only the token, on one line")
}

pub(crate) fn warn_about_unchecked_token(host: &Hostname, reason: &str) {
    tracing::warn!("the token will be stored without a check by `{host}`: {reason}");
}

fn parse_user_name(account: &[u8]) -> Option<String> {
    let account: Value = serde_json::from_slice(account).ok()?;
    let name = sanitize_server_text(account["data"]["attributes"]["username"].as_str()?);
    (!name.is_empty()).then_some(name)
}
