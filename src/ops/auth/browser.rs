//! Logins in the browser: authorization code with PKCE (facts/login 2.2 to 2.7).

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;
use url::Url;

use crate::address::Hostname;
use crate::auth::login::{Arrival, Browser, CallbackListener, CallbackServer, random_bytes};
use crate::auth::request_token;
use crate::config::Environment;
use crate::document::LoginService;
use crate::document::oauth::{
    AuthorizationRequest, Callback, State, TokenResponse, Verifier, code_fields, pasted_callback,
    redirect_uri,
};
use crate::failure::{Diagnostic, ExitCode, ResultExt};
use crate::http::{Client, place_of};
use crate::ops::LoginDialog;
use crate::ops::auth::way::by_hand;
use crate::secret::Secret;

/// Whether the login starts a browser.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BrowserUse {
    /// Starts one if there is one. The URL is shown in any case.
    Open,
    /// The user opens the URL, perhaps on another machine.
    Leave,
}

pub(in crate::ops) struct BrowserLogin<'a> {
    pub(in crate::ops) host: &'a Hostname,
    pub(in crate::ops) service: &'a LoginService,
    pub(in crate::ops) authz: &'a Url,
    pub(in crate::ops) browser: BrowserUse,
    pub(in crate::ops) timeout: Duration,
    pub(in crate::ops) environment: &'a Environment,
}

impl BrowserLogin<'_> {
    /// Whether the host lists the server `issuer` for its logins.
    fn names(&self, issuer: &str) -> bool {
        let issuer = Url::parse(issuer).ok().and_then(|url| place_of(&url));
        let mut endpoints = [&self.service.authz, &self.service.token].into_iter().flatten();
        endpoints.any(|url| place_of(url) == issuer)
    }
}

/// An authorization code, what proves that it is ours, and the browser that waits for a page, if
/// the code came from one.
pub(in crate::ops) struct GivenCode {
    pub(in crate::ops) code: Result<Secret, Diagnostic>,
    pub(in crate::ops) arrival: Option<Arrival>,
    verifier: Verifier,
    port: u16,
    /// Kept until the browser has its page.
    _server: CallbackServer,
}

/// Sends the user to the login page and waits for the result.
pub(in crate::ops) async fn ask_for_code(
    login: &BrowserLogin<'_>,
    dialog: &Arc<dyn LoginDialog>,
) -> Result<GivenCode, Diagnostic> {
    let listener = CallbackListener::bind(login.service.ports.clone()).await;
    let listener = listener.context("cannot wait for the browser")?;
    let port = listener.port();
    let state = State::from_random(random_bytes()?);
    let verifier = Verifier::from_random(random_bytes()?);
    let request = AuthorizationRequest {
        authz: login.authz,
        client: &login.service.client,
        scopes: &login.service.scopes,
        port,
        state: state.expose(),
        challenge: &verifier.challenge(),
    };
    let url = request.url();
    let mut server = CallbackServer::start(listener, state.clone());
    let pasted = (!open(login, dialog, &url)).then(|| invite(dialog, port));
    let waiting = wait(&mut server, pasted, port, &state);
    let Ok(came) = tokio::time::timeout(login.timeout, waiting).await else {
        let seconds = login.timeout.as_secs();
        let plural = if seconds == 1 { "" } else { "s" };
        let error = format!("no response from the browser within {seconds} second{plural}");
        let error = ExitCode::Authentication.error(error);
        let error = error.hint("allow more time with `--timeout SECONDS`");
        return Err(error.hint("if the browser is on another machine, use `--no-browser`"));
    };
    let (callback, arrival) = came?;
    let code = match callback {
        Callback::Code { code, issuers } => {
            let other = issuers.into_iter().find(|issuer| !login.names(issuer));
            other.map_or(Ok(code), |issuer| {
                let host = login.host;
                let error = format!("the login to `{host}` was answered by `{issuer}`, which `{host}` does not list for its logins");
                Err(ExitCode::Authentication.error(error).hint(by_hand(host)))
            })
        }
        Callback::Refused(refusal) => {
            let error = format!("`{}` refused the login: {refusal}", login.host);
            let error = ExitCode::Authentication.error(error);
            Err(error.hint("try again and allow the login in the browser"))
        }
    };
    Ok(GivenCode { code, arrival, verifier, port, _server: server })
}

pub(super) fn no_response() -> Diagnostic {
    ExitCode::Local.error("the sockets for the browser's response failed")
}

/// Shows the URL before starting the browser, because a launcher may hang or wrongly report
/// success. Returns whether a browser was started.
fn open(login: &BrowserLogin<'_>, dialog: &Arc<dyn LoginDialog>, url: &Url) -> bool {
    dialog.note(&format!("log in to `{}` at this address:", login.host));
    dialog.url(url);
    let browser =
        Browser::find(login.environment, url).filter(|_| login.browser == BrowserUse::Open);
    let Some(mut browser) = browser else {
        return false;
    };
    match browser.open() {
        Ok(()) => {
            dialog.note(
                "waiting for the browser; if it does not show the page, open the address yourself",
            );
            true
        }
        Err(error) => {
            tracing::warn!(
                "cannot start the browser `{}`: {error}; open the address yourself",
                browser.program().display()
            );
            false
        }
    }
}

/// For a browser on another machine: explains what to do, and reads the result from standard input.
fn invite(dialog: &Arc<dyn LoginDialog>, port: u16) -> mpsc::Receiver<Secret> {
    dialog.note(&format!(
        "if the browser is on another machine, first run `ssh -L {port}:127.0.0.1:{port} MACHINE` there, or paste \
         the address that the browser ends up at; it starts with `{}`",
        redirect_uri(port)
    ));
    dialog.lines()
}

/// Waits for the callback, from the browser or pasted. Other pasted text is reported and skipped.
/// The end of standard input does not end the wait.
async fn wait(
    server: &mut CallbackServer,
    mut pasted: Option<mpsc::Receiver<Secret>>,
    port: u16,
    state: &State,
) -> Result<(Callback, Option<Arrival>), Diagnostic> {
    loop {
        let next_line = async {
            match &mut pasted {
                Some(lines) => lines.recv().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            arrival = server.arrival() => {
                let arrival = arrival.ok_or_else(no_response)?;
                return Ok((arrival.callback.clone(), Some(arrival)));
            }
            line = next_line => match line {
                None => pasted = None,
                Some(line) if line.expose().trim().is_empty() => {}
                Some(line) => match pasted_callback(line.expose(), port, state) {
                    Ok(callback) => return Ok((callback, None)),
                    Err(error) => tracing::warn!("ignored the pasted text: {error}"),
                },
            },
        }
    }
}

/// Exchanges the code for a token.
pub(in crate::ops) async fn exchange(
    http: &Client,
    login: &BrowserLogin<'_>,
    token_endpoint: &Url,
    given: &GivenCode,
    code: &Secret,
) -> Result<TokenResponse, Diagnostic> {
    let uri = redirect_uri(given.port);
    let client = &login.service.client;
    let fields = code_fields(client, code.expose(), &given.verifier, &uri);
    let asked = request_token(http, token_endpoint, &fields).await;
    asked.with_context(|| format!("cannot get a token for `{}`", login.host))
}
