//! `provender logout`.

use clap::Args;

use crate::address::Hostname;
use crate::cli::commands::login::parse_host;
use crate::cli::output::{CredentialsRow, JsonReport, logout_lines};
use crate::cli::session::{AuthSession, CredentialsPaths, Session};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::login::log_out;

#[derive(Debug, Args)]
pub struct LogoutArgs {
    /// Host whose token to remove
    #[arg(value_name = "HOST", value_parser = parse_host)]
    pub host: Hostname,
}

impl LogoutArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let auth = AuthSession::new(session)?;
        let login = auth.login_context(session);
        let reload_credentials = || {
            CredentialsPaths::new(session).credentials(session.environment, &session.cli_config())
        };
        let outcome = log_out(&self.host, &login, auth.helper(), reload_credentials).await?;
        if session.printer.is_json() {
            let rows = vec![CredentialsRow::from_logout(&outcome)];
            let report = JsonReport::from_credentials("logout", rows);
            session.printer.json(&report);
        } else {
            session.printer.output(logout_lines(&outcome));
        }
        Ok(None)
    }
}
