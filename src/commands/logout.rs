//! `provender logout`.

use clap::Args;

use crate::address::Hostname;
use crate::commands::auth_parts::{AuthParts, CredentialsPlaces};
use crate::commands::context::Context;
use crate::commands::login::parse_host;
use crate::failure::{Diagnostic, ExitCode};
use crate::ops::log_out;
use crate::ui::{CredentialsRow, JsonReport, logout_lines};

#[derive(Debug, Args)]
pub struct LogoutArgs {
    /// Host whose token to remove
    #[arg(value_name = "HOST", value_parser = parse_host)]
    pub host: Hostname,
}

impl LogoutArgs {
    pub(super) async fn run(&self, context: &Context<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let parts = AuthParts::of(context)?;
        let login = parts.login_parts(context);
        let reread = || {
            CredentialsPlaces::of(context).credentials(context.environment, &context.cli_config())
        };
        let outcome = log_out(&self.host, &login, parts.helper(), reread).await?;
        if context.printer.is_json() {
            let rows = vec![CredentialsRow::of_logout(&outcome)];
            let report = JsonReport::of_credentials("logout", rows);
            context.printer.json(&report);
        } else {
            context.printer.answer(logout_lines(&outcome));
        }
        Ok(None)
    }
}
