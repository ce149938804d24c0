//! `provender login`.

use std::sync::Arc;
use std::time::Duration;

use clap::Args;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::Diagnostic;
use provender_protocols::login::{BrowserMode, LoginOutcome, LoginRequest, TokenSource, log_in};
use provender_settings::parse_duration;

use crate::output::TerminalDialog;
use crate::session::Session;

#[derive(Debug, Args)]
pub(crate) struct LoginArgs {
    /// Host to log in to, e.g. `app.terraform.io` or `registry.example.com:8443`
    #[arg(value_name = "HOST", value_parser = parse_host)]
    pub(crate) host: Hostname,

    /// Print the login URL instead of opening a browser
    ///
    /// For machines without a browser: open the URL on another machine, then paste the URL that the
    /// browser ends up at.
    #[arg(long)]
    pub(crate) no_browser: bool,

    /// Read a token from the first line of standard input
    #[arg(long, alias = "with-token", conflicts_with_all = ["no_browser", "timeout"])]
    pub(crate) token_stdin: bool,

    /// How long to wait for the browser, e.g. `90s`
    #[arg(long, value_name = "DURATION", value_parser = parse_timeout, default_value = "5m")]
    #[arg(hide_short_help = true)]
    pub(crate) timeout: Duration,
}

pub(crate) fn parse_host(text: &str) -> Result<Hostname, String> {
    text.parse().map_err(|error: provender_foundation::address::HostnameError| error.to_string())
}

fn parse_timeout(text: &str) -> Result<Duration, String> {
    let timeout = parse_duration(text)?;

    if timeout.is_zero() {
        return Err("expected at least `1s`".to_owned());
    }

    Ok(timeout)
}

impl LoginArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<LoginOutcome, Diagnostic> {
        let token_source = if self.token_stdin {
            TokenSource::StandardInput
        } else {
            TokenSource::Host {
                browser: if self.no_browser { BrowserMode::Manual } else { BrowserMode::Open },
                timeout: self.timeout,
            }
        };
        let request = LoginRequest { host: self.host.clone(), token_source };

        let dialog = Arc::new(TerminalDialog::new(session.printer.clone()));
        log_in(&session.auth_session()?, &request, dialog).await
    }
}
