//! `provender auth`: show which credentials are used, print a token, install the credentials
//! helper.

use clap::Subcommand;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::Diagnostic;
use provender_protocols::login::{auth_status, auth_token, install_as_helper};

use crate::args::{TLS, no_report, shared_options};
use crate::commands::login::{LoginArgs, LogoutArgs, parse_host};
use crate::help::HelpAttributes as _;
use crate::output::AnyReport;
use crate::session::Session;

#[derive(Debug, Subcommand)]
pub(crate) enum AuthCommand {
    /// Same as `provender login`
    #[command(hide = true)]
    #[command(args = shared_options(&[TLS]))]
    Login(LoginArgs),
    /// Same as `provender logout`
    #[command(hide = true)]
    Logout(LogoutArgs),
    /// List the credentials source used for each host, without showing tokens
    ///
    /// Without hosts, lists every host that has a token in an environment variable, a configuration
    /// file or the `provender` credentials helper. Other credentials helpers cannot list their
    /// hosts. For a login in the keyring, also shows when its token expires, and whether it renews.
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
    /// text file, and a login renews itself if its host gives a refresh token.
    #[command(short_help_adds = &["tool"])]
    #[command(example = "auth install-helper")]
    InstallHelper,
}

impl AuthCommand {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<AnyReport, Diagnostic> {
        match self {
            Self::Login(args) => args.run(session).await.map(AnyReport::new),
            Self::Logout(args) => args.run(session).await.map(AnyReport::new),
            Self::Status { hosts } => {
                auth_status(&session.auth_session()?, hosts).await.map(AnyReport::new)
            }
            Self::InstallHelper => install_as_helper(&session.auth_session()?).map(AnyReport::new),
            Self::Token { host } => {
                // Reports are serializable, so a token is never part of one.
                session.printer.print_secret(&auth_token(&session.auth_session()?, host).await?);
                Ok(AnyReport::new(()))
            }
        }
    }
}
