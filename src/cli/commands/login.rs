//! `provender login`.

use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use clap::builder::RangedU64ValueParser;

use crate::address::Hostname;
use crate::cli::output::{CredentialsRow, JsonReport, TerminalDialog, login_lines};
use crate::cli::session::{AuthSession, Session};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::login::{BrowserMode, LoginRequest, TokenSource, log_in};

#[derive(Debug, Args)]
pub struct LoginArgs {
    /// Host to log in to, e.g. `app.terraform.io` or `registry.example.com:8443`
    #[arg(value_name = "HOST", value_parser = parse_host)]
    pub host: Hostname,

    /// Print the login URL instead of opening a browser
    ///
    /// For machines without a browser: open the URL on another machine, then paste the URL that the
    /// browser ends up at.
    #[arg(long)]
    pub no_browser: bool,

    /// Read a token from the first line of standard input
    #[arg(long, conflicts_with_all = ["no_browser", "timeout"])]
    pub token_stdin: bool,

    /// How long to wait for the browser, in seconds [default: 300]
    #[arg(long, value_name = "SECONDS", value_parser = RangedU64ValueParser::<u64>::new().range(1..=86_400))]
    pub timeout: Option<u64>,
}

pub(crate) fn parse_host(text: &str) -> Result<Hostname, String> {
    text.parse().map_err(|error: crate::address::HostnameError| error.to_string())
}

impl LoginArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let auth = AuthSession::new(session)?;
        let from = if self.token_stdin {
            TokenSource::StandardInput
        } else {
            TokenSource::Host {
                browser: if self.no_browser { BrowserMode::Manual } else { BrowserMode::Open },
                timeout: Duration::from_secs(self.timeout.unwrap_or(300)),
            }
        };
        let request = LoginRequest { host: self.host.clone(), token_source: from };
        let dialog = Arc::new(TerminalDialog::new(session.printer.clone()));
        let login = auth.login_context(session);
        let outcome = log_in(&request, &login, auth.helper(), dialog).await?;
        if session.printer.is_json() {
            let rows = vec![CredentialsRow::from_login(&outcome)];
            let report = JsonReport::from_credentials("login", rows);
            session.printer.json(&report);
        } else {
            session.printer.output(login_lines(&outcome));
        }
        Ok(None)
    }
}
