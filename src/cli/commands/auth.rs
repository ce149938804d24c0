//! `provender auth`: show which credentials are used, print a token, install the credentials
//! helper.

use clap::{Args, Subcommand};

use crate::address::Hostname;
use crate::cli::commands::login::{LoginArgs, parse_host};
use crate::cli::commands::logout::LogoutArgs;
use crate::cli::output::{CredentialsRow, JsonReport, status_lines};
use crate::cli::session::{AuthSession, Session};
use crate::credentials::{HELPER_NAME, install_helper};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::login::{auth_status, auth_token};
use crate::settings::{helper_install_dir, home_dir};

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
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        match &self.command {
            AuthCommand::Login(args) => return args.run(session).await,
            AuthCommand::Logout(args) => return args.run(session).await,
            AuthCommand::Status { hosts } => show_status(session, hosts).await?,
            AuthCommand::Token { host } => {
                let auth = AuthSession::new(session)?;
                let token = auth_token(host, &auth.credentials()).await?;
                session.printer.print_secret(&token);
            }
            AuthCommand::InstallHelper => run_install_helper(session, &AuthSession::new(session)?)?,
        }
        Ok(None)
    }

    /// The command's name in reports.
    pub(crate) fn name(&self) -> &'static str {
        match self.command {
            AuthCommand::Login(_) => "login",
            AuthCommand::Logout(_) => "logout",
            AuthCommand::Status { .. } => "auth status",
            AuthCommand::Token { .. } => "auth token",
            AuthCommand::InstallHelper => "auth install-helper",
        }
    }
}

async fn show_status(session: &Session<'_>, hosts: &[Hostname]) -> Result<(), Diagnostic> {
    let auth = AuthSession::new(session)?;
    let credentials = auth.credentials();
    let statuses = auth_status(hosts, &credentials, auth.keyring_hosts()?).await;
    credentials.ignored_token_warnings().for_each(|reason| tracing::warn!("{reason}"));
    if session.printer.is_json() {
        let rows = statuses.iter().map(CredentialsRow::from_status).collect();
        let report = JsonReport::from_credentials("auth status", rows);
        session.printer.json(&report);
    } else {
        session.printer.output(status_lines(&statuses));
    }
    Ok(())
}

fn run_install_helper(session: &Session<'_>, auth: &AuthSession) -> Result<(), Diagnostic> {
    let program = std::env::current_exe().map_err(|error| {
        ExitCode::Local.error("cannot determine the path of this program").caused_by(&error)
    })?;
    let home = home_dir(session.environment);
    let path = helper_install_dir(session.tool, session.environment, home.as_deref());
    let path = install_helper(&program, path)?;
    session.printer.note(&format!("installed as `{}`", path.display()));
    let configured = auth.config.helpers.get(HELPER_NAME);
    if let Some(configured) = configured {
        session.printer.note(&format!("`{}` uses it already", configured.location));
        return Ok(());
    }
    session.printer.note(&format!("add this to the CLI configuration{}:", auth.main_file_suffix()));
    session.printer.output(format!("credentials_helper \"{HELPER_NAME}\" {{}}"));
    Ok(())
}
