//! Logins in the browser: authorization code with PKCE (facts/login 2.2 to 2.7).

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;
use url::Url;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt, shell, warning};
use provender_foundation::secret::Secret;

use crate::http::host_and_port;
use crate::login::auth_session::Login;
use crate::login::callback::{CallbackListener, CallbackServer, PendingCallback, ResultPage};
use crate::login::dialog::{BrowserMode, LoginDialog};
use crate::login::method::manual_token_hint;
use crate::login::oauth::{
    AuthorizationRequest, Callback, OAuthState, PkceVerifier, authorization_code_form,
    parse_pasted_callback, random_bytes, redirect_uri,
};
use crate::login::open_browser::Browser;
use crate::login::outcome::LoginOutcome;
use crate::registry::LoginService;

impl Login<'_> {
    /// Logs in through the browser and stores the token. The browser gets its result page only
    /// afterwards, so that the page shows the real outcome.
    pub(super) async fn run_browser_login(
        &self,
        service: &LoginService,
        [authz, token_endpoint]: [&Url; 2],
        browser: BrowserMode,
        timeout: Duration,
    ) -> Result<LoginOutcome, Diagnostic> {
        let listener = CallbackListener::bind(service.ports.clone()).await;
        let listener = listener.context("cannot wait for the browser")?;
        let port = listener.port;

        let state = OAuthState::from_random(random_bytes()?);
        let verifier = PkceVerifier::from_random(random_bytes()?);
        let request = AuthorizationRequest {
            authz,
            client_id: &service.client,
            scopes: &service.scopes,
            port,
            state: state.expose(),
            challenge: &verifier.challenge(),
        };

        // The server runs until the browser has received the result page.
        let mut server = CallbackServer::start(listener, state.clone());
        let is_opened = self.open_browser(browser, &request.url());
        explain_pasting(&self.dialog, port, is_opened);

        // Accept a pasted address even if a browser was started, because its launcher may still fail.
        let waiting = wait_for_callback(&mut server, self.dialog.stdin_lines(), port, &state);
        let received = tokio::time::timeout(timeout, waiting).await;
        let (callback, callback_request) = received.map_err(|_| timeout_error(timeout))??;

        let exchange_and_store = async {
            let code = accept_code(self.host, service, callback)?;
            let uri = redirect_uri(port);
            let fields = authorization_code_form(&service.client, code.expose(), &verifier, &uri);
            self.store_token(self.request_token(service, token_endpoint, &fields).await?, None)
                .await
        };
        let outcome = exchange_and_store.await;
        if let Some(callback_request) = callback_request {
            callback_request.respond(self.result_page(&outcome)).await;
        }
        outcome
    }

    /// Shows the URL before starting the browser, because a launcher may hang or wrongly report
    /// success. Returns whether a browser was started.
    fn open_browser(&self, mode: BrowserMode, url: &Url) -> bool {
        self.dialog.note(&format!("log in to `{}` at this address:", self.host));
        self.dialog.show_url(url);
        if mode != BrowserMode::Open {
            return false;
        }

        let Some(mut browser) = Browser::find(&self.auth.environment, url) else { return false };
        let Err(error) = browser.open() else { return true };
        warning!("cannot start the browser `{}`: {error}", browser.program().display())
            .hint("open the address yourself")
            .warn();
        false
    }

    fn result_page(&self, outcome: &Result<LoginOutcome, Diagnostic>) -> ResultPage {
        let text = match outcome {
            Ok(_) => format!(
                "The token for {} is stored on this machine. You can close this page.",
                self.host
            ),
            Err(error) => {
                let cause = std::error::Error::source(error);
                let cause = cause.map_or_else(String::new, |cause| format!(": {cause}"));
                format!("{error}{cause}. See the terminal for details.")
            }
        };
        ResultPage { text, is_success: outcome.is_ok() }
    }
}

fn timeout_error(timeout: Duration) -> Diagnostic {
    let seconds = timeout.as_secs();
    let plural = if seconds == 1 { "" } else { "s" };
    ErrorKind::Authentication
        .error(format!("no response from the browser within {seconds} second{plural}"))
        .hint("allow more time with `--timeout DURATION`")
        .hint("if the browser is on another machine, use `--no-browser`")
}

/// The authorization code. Fails for a refusal, and for an issuer that the host does not list.
fn accept_code(
    host: &Hostname,
    service: &LoginService,
    callback: Callback,
) -> Result<Secret, Diagnostic> {
    let (code, issuers) = match callback {
        Callback::Code { code, issuers } => (code, issuers),
        Callback::Error(refusal) => {
            let error =
                ErrorKind::Authentication.error(format!("`{host}` refused the login: {refusal}"));
            return Err(error.hint("try again and allow the login in the browser"));
        }
    };

    let is_listed = |issuer: &str| {
        let issuer = Url::parse(issuer).ok().and_then(|url| host_and_port(&url));
        let mut endpoints = [&service.authz, &service.token].into_iter().flatten();
        endpoints.any(|url| host_and_port(url) == issuer)
    };
    let Some(issuer) = issuers.iter().find(|issuer| !is_listed(issuer)) else { return Ok(code) };

    let error = format!(
        "the login response comes from the issuer `{issuer}`, which `{host}` does not list for its logins"
    );
    let hint = "if that is another name of your server, use that name for `login.v1` in the `host` block of your CLI configuration";
    Err(ErrorKind::Authentication.error(error).hint(hint).hint(manual_token_hint(host)))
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
                let callback_request = callback_request.ok_or_else(|| {
                    ErrorKind::Local.error("the sockets for the browser's response failed")
                })?;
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
