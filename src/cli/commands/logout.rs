//! `provender logout`.

use clap::Args;

use crate::address::Hostname;
use crate::cli::commands::login::parse_host;
use crate::cli::session::Session;
use crate::diagnostic::Diagnostic;
use crate::login::{LogoutOutcome, log_out};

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
