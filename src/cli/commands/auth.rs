//! `provender auth`: show which credentials are used, print a token, install the credentials
//! helper.

use clap::{Args, Subcommand};

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::Diagnostic;
use provender_protocols::login::{auth_status, auth_token, install_as_helper};

use crate::args::{SharedArgGroup, no_report, shared_options};
use crate::commands::login::{LoginArgs, parse_host};
use crate::commands::logout::LogoutArgs;
use crate::help::HelpAttributes as _;
use crate::output::AnyReport;
use crate::session::Session;

#[derive(Debug, Args)]
pub(crate) struct AuthArgs {
    /// Subcommand to run
    #[command(subcommand)]
    pub(crate) command: AuthCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum AuthCommand {
    /// Same as `provender login`
    #[command(hide = true)]
    #[command(args = shared_options(&[SharedArgGroup::Tls]))]
    Login(LoginArgs),
    /// Same as `provender logout`
    #[command(hide = true)]
    Logout(LogoutArgs),
    /// List the credentials source used for each host, without showing tokens
    ///
    /// Without hosts, lists every host that has a token in an environment variable, a configuration
    /// file or the `provender` credentials helper. Other credentials helpers cannot list their
    /// hosts.
    #[command(short_help_adds = &["tool", "json"])]
    #[command(example = "auth status app.terraform.io")]
    Status {
        /// Hosts to look up
        #[arg(value_name = "HOST", value_parser = parse_host)]
        hosts: Vec<Hostname>,
    },
    /// Print the token for a host, for scripts
    #[command(args = no_report())]
    #[command(short_help_adds = &["tool"])]
    #[command(example = "auth token app.terraform.io")]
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
    #[command(short_help_adds = &["tool"])]
    #[command(example = "auth install-helper")]
    InstallHelper,
}

impl AuthArgs {
    pub(crate) fn has_report(&self) -> bool {
        !matches!(self.command, AuthCommand::Token { .. })
    }

    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<AnyReport, Diagnostic> {
        match &self.command {
            AuthCommand::Login(args) => args.run(session).await.map(AnyReport::new),
            AuthCommand::Logout(args) => args.run(session).await.map(AnyReport::new),
            AuthCommand::Status { hosts } => {
                auth_status(&session.auth_session()?, hosts).await.map(AnyReport::new)
            }
            AuthCommand::InstallHelper => {
                install_as_helper(&session.auth_session()?).map(AnyReport::new)
            }
            AuthCommand::Token { host } => {
                // Reports are serializable, so a token is never part of one.
                session.printer.print_secret(&auth_token(&session.auth_session()?, host).await?);
                Ok(AnyReport::new(()))
            }
        }
    }
}
