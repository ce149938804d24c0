//! The options of `provender serve` that decide who may use the server.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use crate::cli::session::Session;
use crate::server::{BaseUrl, LogFormat, TokenFiles};

const HEADING: &str = "Access and logging";

#[derive(Debug, Args)]
pub(super) struct AccessArgs {
    /// Require one of the tokens in this file, one per line; needs https or a loopback address
    ///
    /// A comment names a token in the access log, as in `TOKEN # ci`.
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    token_file: Option<PathBuf>,

    /// File with a secret that signs the URLs of downloads together with the client's token; all
    /// replicas need the same
    #[arg(long, value_name = "FILE", requires = "token_file", help_heading = HEADING)]
    signing_secret_file: Option<PathBuf>,

    /// URL of the proxy or load balancer through which clients reach this server
    #[arg(long, value_name = "URL", help_heading = HEADING)]
    pub(super) public_url: Option<BaseUrl>,

    /// Print a line for each request on standard output
    #[arg(long, value_name = "FORMAT", help_heading = HEADING)]
    access_log: Option<LogFormatArg>,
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

    pub(super) fn token_files(&self, session: &Session<'_>) -> Option<TokenFiles> {
        let signing_secret = self.signing_secret_file.as_ref();

        Some(TokenFiles {
            tokens: session.resolve_path(self.token_file.as_ref()?),
            signing_secret: signing_secret.map(|file| session.resolve_path(file)),
        })
    }
}
