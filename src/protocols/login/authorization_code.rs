//! Logins in the browser: authorization code with PKCE (facts/login 2.2 to 2.7).

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;
use url::Url;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt, shell, warning};
use provender_foundation::secret::Secret;
use provender_settings::Environment;

use crate::http::{Client, host_and_port};
use crate::login::callback::{CallbackListener, CallbackServer, PendingCallback};
use crate::login::flow::LoginDialog;
use crate::login::method::manual_token_hint;
use crate::login::oauth::{
    AuthorizationRequest, Callback, OAuthState, PkceVerifier, TokenResponse,
    authorization_code_form, parse_pasted_callback, random_bytes, redirect_uri, request_token,
};
use crate::login::open_browser::Browser;
use crate::registry::LoginService;

/// Whether the login starts a browser.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BrowserMode {
    /// Starts a browser if one is available. The URL is shown in any case.
    Open,
    /// The user opens the URL, perhaps on another machine.
    Manual,
}

/// The inputs of one login in the browser.
pub(crate) struct BrowserLogin<'a> {
    pub(crate) host: &'a Hostname,
    pub(crate) service: &'a LoginService,
    pub(crate) authz: &'a Url,
    pub(crate) browser: BrowserMode,
    pub(crate) timeout: Duration,
    pub(crate) environment: &'a Environment,
}

impl BrowserLogin<'_> {
    /// Whether the host lists the server `issuer` for its logins.
    fn is_known_issuer(&self, issuer: &str) -> bool {
        let issuer = Url::parse(issuer).ok().and_then(|url| host_and_port(&url));
        let mut endpoints = [&self.service.authz, &self.service.token].into_iter().flatten();
        endpoints.any(|url| host_and_port(url) == issuer)
    }
}

/// The authorization code or the server's refusal, the PKCE verifier, and the browser's pending
/// request unless the user pasted the URL.
pub(crate) struct AuthorizationResponse {
    pub(crate) code: Result<Secret, Diagnostic>,
    pub(crate) callback_request: Option<PendingCallback>,
    verifier: PkceVerifier,
    port: u16,
    /// Keeps the callback server running until the browser has received the result page.
    _server: CallbackServer,
}

/// Sends the user to the login page and waits for the result.
pub(crate) async fn authorize(
    login: &BrowserLogin<'_>,
    dialog: &Arc<dyn LoginDialog>,
) -> Result<AuthorizationResponse, Diagnostic> {
    let listener = CallbackListener::bind(login.service.ports.clone()).await;
    let listener = listener.context("cannot wait for the browser")?;
    let port = listener.port();

    let state = OAuthState::from_random(random_bytes()?);
    let verifier = PkceVerifier::from_random(random_bytes()?);
    let request = AuthorizationRequest {
        authz: login.authz,
        client_id: &login.service.client,
        scopes: &login.service.scopes,
        port,
        state: state.expose(),
        challenge: &verifier.challenge(),
    };
    let url = request.url();

    let mut server = CallbackServer::start(listener, state.clone());
    let is_opened = open_browser(login, dialog, &url);
    explain_pasting(dialog, port, is_opened);

    // Accept a pasted address even if a browser was started, because its launcher may still fail.
    let waiting = wait_for_callback(&mut server, dialog.stdin_lines(), port, &state);
    let Ok(received) = tokio::time::timeout(login.timeout, waiting).await else {
        let seconds = login.timeout.as_secs();
        let plural = if seconds == 1 { "" } else { "s" };
        let error = format!("no response from the browser within {seconds} second{plural}");
        let error = ErrorKind::Authentication.error(error);
        let error = error.hint("allow more time with `--timeout DURATION`");
        return Err(error.hint("if the browser is on another machine, use `--no-browser`"));
    };

    let (callback, callback_request) = received?;
    let code = match callback {
        Callback::Code { code, issuers } => {
            let unknown_issuer = issuers.into_iter().find(|issuer| !login.is_known_issuer(issuer));
            unknown_issuer.map_or(Ok(code), |issuer| {
                let host = login.host;
                let error = format!("the login response comes from the issuer `{issuer}`, which `{host}` does not list for its logins");
                let hint = "if that is another name of your server, use that name for `login.v1` in the `host` block of your CLI configuration";
                Err(ErrorKind::Authentication.error(error).hint(hint).hint(manual_token_hint(host)))
            })
        }
        Callback::Error(refusal) => {
            let error = format!("`{}` refused the login: {refusal}", login.host);
            let error = ErrorKind::Authentication.error(error);
            Err(error.hint("try again and allow the login in the browser"))
        }
    };

    Ok(AuthorizationResponse { code, callback_request, verifier, port, _server: server })
}

fn no_response_error() -> Diagnostic {
    ErrorKind::Local.error("the sockets for the browser's response failed")
}

/// Shows the URL before starting the browser, because a launcher may hang or wrongly report
/// success. Returns whether a browser was started.
fn open_browser(login: &BrowserLogin<'_>, dialog: &Arc<dyn LoginDialog>, url: &Url) -> bool {
    dialog.note(&format!("log in to `{}` at this address:", login.host));
    dialog.show_url(url);

    if login.browser != BrowserMode::Open {
        return false;
    }
    let Some(mut browser) = Browser::find(login.environment, url) else {
        return false;
    };

    match browser.open() {
        Ok(()) => true,
        Err(error) => {
            warning!("cannot start the browser `{}`: {error}", browser.program().display())
                .hint("open the address yourself")
                .warn();
            false
        }
    }
}

/// Explains what to do if the browser cannot reach this machine.
fn explain_pasting(dialog: &Arc<dyn LoginDialog>, port: u16, is_opened: bool) {
    if is_opened {
        return dialog.note(
            "waiting for the browser; if you use another one, paste the address that it ends up at",
        );
    }

    let tunnel =
        shell::literal("ssh -L").value(format!("{port}:127.0.0.1:{port}")).literal("MACHINE");
    dialog.note(&format!(
        "if the browser is on another machine, first run {tunnel} there, or paste \
         the address that the browser ends up at; it starts with `{}`",
        redirect_uri(port)
    ));
}

/// Waits for the callback, from the browser or pasted. Other pasted text is reported and skipped.
/// The end of standard input does not end the wait.
async fn wait_for_callback(
    server: &mut CallbackServer,
    mut pasted: mpsc::Receiver<Secret>,
    port: u16,
    state: &OAuthState,
) -> Result<(Callback, Option<PendingCallback>), Diagnostic> {
    loop {
        tokio::select! {
            callback_request = server.next_callback() => {
                let callback_request = callback_request.ok_or_else(no_response_error)?;
                return Ok((callback_request.callback.clone(), Some(callback_request)));
            }
            Some(line) = pasted.recv() => match parse_pasted_callback(line.expose(), port, state) {
                Ok(callback) => return Ok((callback, None)),
                Err(_) if line.expose().trim().is_empty() => {}
                Err(error) => tracing::warn!("ignored the pasted text: {error}"),
            },
        }
    }
}

/// Exchanges the code for a token.
pub(crate) async fn exchange_code(
    http: &Client,
    login: &BrowserLogin<'_>,
    token_endpoint: &Url,
    authorization: &AuthorizationResponse,
    code: &Secret,
) -> Result<TokenResponse, Diagnostic> {
    let uri = redirect_uri(authorization.port);
    let client = &login.service.client;
    let fields = authorization_code_form(client, code.expose(), &authorization.verifier, &uri);

    let response = request_token(http, token_endpoint, &fields).await;
    response.with_context(|| format!("cannot get a token for `{}`", login.host))
}
