//! `provender auth`: show which credentials are used, print a token, install the credentials
//! helper.

use clap::{Args, Subcommand};

use crate::address::Hostname;
use crate::auth::HELPER_NAME;
use crate::commands::auth_parts::AuthParts;
use crate::commands::context::Context;
use crate::commands::login::parse_host;
use crate::commands::{LoginArgs, LogoutArgs};
use crate::config::cli_config::helper_place;
use crate::config::home_dir;
use crate::failure::{Diagnostic, ExitCode};
use crate::ops::{auth_status, auth_token, install_helper};
use crate::ui::{CredentialsRow, JsonReport, status_lines};

#[derive(Debug, Args)]
pub struct AuthArgs {
    /// Subcommand to run
    #[command(subcommand)]
    pub command: AuthCommand,
}

#[derive(Debug, Subcommand)]
pub enum AuthCommand {
    /// Same as `provender login`
    #[command(hide = true)]
    Login(LoginArgs),
    /// Same as `provender logout`
    #[command(hide = true)]
    Logout(LogoutArgs),
    /// List the credentials source used for each host, without showing tokens
    ///
    /// Without hosts, lists every host that has a token in an environment variable, a configuration
    /// file or the `provender` credentials helper. Other credentials helpers cannot list their
    /// hosts.
    Status {
        /// Hosts to look up
        #[arg(value_name = "HOST", value_parser = parse_host)]
        hosts: Vec<Hostname>,
    },
    /// Print the token for a host, for scripts
    Token {
        /// Host whose token to print
        #[arg(value_name = "HOST", value_parser = parse_host)]
        host: Hostname,
    },
    /// Install `provender` as a credentials helper for `terraform` and `tofu`
    ///
    /// Creates a link where the tools look for helpers, and prints the block to add to the CLI
    /// configuration. Tokens are then stored in the operating system's keyring instead of a plain
    /// text file.
    InstallHelper,
}

impl AuthArgs {
    pub(super) async fn run(&self, context: &Context<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        match &self.command {
            AuthCommand::Login(args) => return args.run(context).await,
            AuthCommand::Logout(args) => return args.run(context).await,
            AuthCommand::Status { hosts } => status(context, hosts).await?,
            AuthCommand::Token { host } => {
                let parts = AuthParts::of(context)?;
                let token = auth_token(host, &parts.credentials()).await?;
                context.printer.reveal(&token);
            }
            AuthCommand::InstallHelper => install(context, &AuthParts::of(context)?)?,
        }
        Ok(None)
    }

    /// The command's name in reports.
    pub(super) fn name(&self) -> &'static str {
        match self.command {
            AuthCommand::Login(_) => "login",
            AuthCommand::Logout(_) => "logout",
            AuthCommand::Status { .. } => "auth status",
            AuthCommand::Token { .. } => "auth token",
            AuthCommand::InstallHelper => "auth install-helper",
        }
    }
}

async fn status(context: &Context<'_>, hosts: &[Hostname]) -> Result<(), Diagnostic> {
    let parts = AuthParts::of(context)?;
    let credentials = parts.credentials();
    let statuses = auth_status(hosts, &credentials, parts.keyring_hosts()?).await;
    credentials.unread_tokens().for_each(|reason| tracing::warn!("{reason}"));
    if context.printer.is_json() {
        let rows = statuses.iter().map(CredentialsRow::of_status).collect();
        let report = JsonReport::of_credentials("auth status", rows);
        context.printer.json(&report);
    } else {
        context.printer.answer(status_lines(&statuses));
    }
    Ok(())
}

fn install(context: &Context<'_>, parts: &AuthParts) -> Result<(), Diagnostic> {
    let program = std::env::current_exe().map_err(|error| {
        ExitCode::Local.error("cannot determine the path of this program").caused_by(&error)
    })?;
    let home = home_dir(context.environment);
    let place = helper_place(context.tool, context.environment, home.as_deref());
    let place = install_helper(&program, place)?;
    context.printer.note(&format!("installed as `{}`", place.display()));
    let known = parts.config.helpers.get(HELPER_NAME);
    if let Some(known) = known {
        context.printer.note(&format!("`{}` uses it already", known.place));
        return Ok(());
    }
    context.printer.note(&format!("add this to the CLI configuration{}:", parts.main_file()));
    context.printer.answer(format!("credentials_helper \"{HELPER_NAME}\" {{}}"));
    Ok(())
}
