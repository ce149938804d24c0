//! `provender logout`.

use clap::Args;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::Diagnostic;
use provender_protocols::login::{LogoutOutcome, log_out};

use crate::commands::login::parse_host;
use crate::session::Session;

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
