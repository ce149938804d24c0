//! `provender login` and `provender logout`.

use std::sync::Arc;
use std::time::Duration;

use clap::Args;

use provender_configuration::ToolChoiceOrigin;
use provender_foundation::address::{Hostname, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ParseError};
use provender_protocols::login::{
    BrowserMode, LoginOutcome, LoginRequest, LogoutOutcome, TokenSource, log_in, log_out,
};
use provender_settings::parse_duration;

use crate::output::TerminalDialog;
use crate::session::Session;

#[derive(Debug, Args)]
pub(crate) struct LoginArgs {
    /// Host to log in to, e.g. `registry.example.com:8443` [default: `app.terraform.io` if the
    /// tool is Terraform]
    #[arg(value_name = "HOST", value_parser = parse_host)]
    pub(crate) host: Option<Hostname>,

    /// Print the login URL instead of opening a browser
    ///
    /// For machines without a browser: open the URL on another machine, then paste the URL that the
    /// browser ends up at.
    #[arg(long)]
    pub(crate) no_browser: bool,

    /// Read a token from standard input; needs HOST
    #[arg(long, alias = "with-token", conflicts_with_all = ["no_browser", "timeout"])]
    #[arg(requires = "host")]
    pub(crate) token_stdin: bool,

    /// How long to wait for the browser, e.g. `90s`
    #[arg(long, value_name = "DURATION", value_parser = parse_timeout, default_value = "5m")]
    #[arg(hide_short_help = true)]
    pub(crate) timeout: Duration,
}

pub(crate) fn parse_host(text: &str) -> Result<Hostname, String> {
    // An HCP Terraform token parses as a host name, so it would be printed and sent to a DNS
    // server.
    if has_hcp_token(text) {
        return Err("expected a host name, not a token".to_owned());
    }

    text.parse().map_err(|error: ParseError| error.to_string())
}

/// Whether the text contains a token of HCP Terraform or Terraform Enterprise.
pub(crate) fn has_hcp_token(text: &str) -> bool {
    text.to_ascii_lowercase().contains(".atlasv1.")
}

/// The host that the tool's own `login` uses if none is named. `tofu login` has none.
fn default_host(tool: Tool) -> Result<Hostname, Diagnostic> {
    match tool {
        Tool::Terraform => Ok("app.terraform.io".parse::<Hostname>()?),
        Tool::Tofu => Err(ErrorKind::Usage
            .error("`login` needs a host, because OpenTofu has no default one")
            .hint("run `provender login HOST`")),
    }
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
        let auth = session.auth_session()?;
        let host = match &self.host {
            Some(host) => host.clone(),
            None => default_host(auth.tool)?,
        };

        let token_source = if self.token_stdin {
            TokenSource::StandardInput
        } else {
            TokenSource::Host {
                browser: if self.no_browser { BrowserMode::Manual } else { BrowserMode::Open },
                timeout: self.timeout,
            }
        };
        let is_tool_named = matches!(
            session.tool_choice().chosen_by,
            ToolChoiceOrigin::User | ToolChoiceOrigin::ProjectFile
        );
        let request = LoginRequest { host, token_source, is_tool_named };

        let dialog = Arc::new(TerminalDialog { printer: session.printer.clone() });
        log_in(&auth, &request, dialog).await
    }
}

#[derive(Debug, Args)]
pub(crate) struct LogoutArgs {
    /// Host whose token to remove
    #[arg(value_name = "HOST", value_parser = parse_host)]
    pub(crate) host: Hostname,
}

impl LogoutArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<LogoutOutcome, Diagnostic> {
        log_out(&session.auth_session()?, &self.host).await
    }
}
