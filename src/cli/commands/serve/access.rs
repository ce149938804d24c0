//! The options of `provender serve` that decide who may use the server.

use std::path::PathBuf;

use clap::{ArgGroup, Args, ValueEnum};

use provender_server::{AccessOptions, BaseUrl, LogFormat};

use crate::commands::serve::sign_in::SignInArgs;
use crate::session::Session;

const HEADING: &str = "Access and logging";

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("tokens").args(["token_file", "oidc_issuer"]).multiple(true))]
pub(super) struct AccessArgs {
    /// Require one of the tokens in this file, one per line; needs https or a loopback address
    ///
    /// A comment names a token in the access log, as in `TOKEN # ci`. With
    /// `TOKEN publish=acme,platform`, the token may also publish to these namespaces.
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    token_file: Option<PathBuf>,

    /// File with a secret that signs logins and the URLs of downloads (or the secret in
    /// `PROVENDER_SERVE_SIGNING_SECRET`); all replicas need the same secret
    #[arg(long, value_name = "FILE", requires = "tokens", help_heading = HEADING)]
    #[arg(hide_short_help = true)]
    signing_secret_file: Option<PathBuf>,

    /// Require no token for the providers and modules of the two public registries
    ///
    /// The server pulls these packages without its logins, and never from the hosts of `--upstream`
    /// on a private network.
    #[arg(long, requires = "tokens", help_heading = HEADING, hide_short_help = true)]
    open_public_packages: bool,

    /// URL of the proxy or load balancer through which clients reach this server
    #[arg(long, value_name = "URL", help_heading = HEADING)]
    pub(super) public_url: Option<BaseUrl>,

    /// Print a line for each request on standard output
    ///
    /// With `json`, the start-up message goes to standard error.
    #[arg(long, value_name = "FORMAT", help_heading = HEADING)]
    access_log: Option<LogFormatArg>,

    #[command(flatten)]
    sign_in: SignInArgs,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum LogFormatArg {
    Text,
    Json,
}

impl AccessArgs {
    pub(super) fn log_format(&self) -> Option<LogFormat> {
        self.access_log.map(|format| match format {
            LogFormatArg::Text => LogFormat::Text,
            LogFormatArg::Json => LogFormat::Json,
        })
    }

    pub(super) fn request(&self, session: &Session<'_>) -> AccessOptions {
        let resolve = |file: &PathBuf| session.resolve_path(file);

        AccessOptions {
            token_file: self.token_file.as_ref().map(resolve),
            signing_secret_file: self.signing_secret_file.as_ref().map(resolve),
            client_secret_file: self.sign_in.oidc_client_secret_file.as_ref().map(resolve),
            sign_in: self.sign_in.options(),
            opens_public_packages: self.open_public_packages,
        }
    }
}
