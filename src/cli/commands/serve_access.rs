//! The options of `provender serve` that decide who may use the server.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use url::Url;

use crate::cli::session::Session;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::read_capped;
use crate::http::{is_https_or_loopback, is_loopback, is_private_ip, resolve_host};
use crate::server::{Access, BaseUrl, LogFormat, parse_token_file};

const HEADING: &str = "Access and logging";
const MAX_FILE_LEN: u64 = 1 << 20;

#[derive(Debug, Args)]
pub(super) struct AccessArgs {
    /// Require one of the tokens in this file, one per line; needs https or a loopback address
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

/// Who can reach a server, and what it can reach for them.
pub(super) struct Exposure {
    pub(super) listen: SocketAddr,
    pub(super) has_tls: bool,
    /// The upstreams besides the default ones, as `HOST[:PORT]`.
    pub(super) upstreams: Vec<String>,
    /// Whether `--allow-host` is given.
    pub(super) has_allowed_hosts: bool,
}

impl AccessArgs {
    pub(super) fn log_format(&self) -> Option<LogFormat> {
        self.access_log.map(|format| match format {
            LogFormatArg::Text => LogFormat::Text,
            LogFormatArg::Json => LogFormat::Json,
        })
    }

    /// Reads the tokens. Fails if the server would expose them, or private packages.
    pub(super) async fn load(
        &self,
        session: &Session<'_>,
        exposure: &Exposure,
    ) -> Result<Access, Diagnostic> {
        let public_url = self.public_url.as_ref().map(BaseUrl::as_url);
        let listens_locally = exposure.listen.ip().to_canonical().is_loopback();
        let Some(path) = &self.token_file else {
            if !listens_locally || !public_url.is_none_or(is_loopback) {
                exposure.refuse_private_upstreams().await?;
            }
            return Ok(Access::default());
        };
        // Promise 5.
        if !public_url.map_or(exposure.has_tls || listens_locally, is_https_or_loopback) {
            return Err(ExitCode::Usage
                .error("clients would send their tokens over the network without TLS")
                .hint("add `--tls-cert` and `--tls-key`, or name a proxy that has TLS with `--public-url https://HOST`"));
        }
        self.read_tokens(session, path)
    }

    fn read_tokens(&self, session: &Session<'_>, path: &Path) -> Result<Access, Diagnostic> {
        let read = |path: &Path| read_capped(&session.resolve_path(path), MAX_FILE_LEN);
        let secret = self.signing_secret_file.as_deref().map(read).transpose()?.unwrap_or_default();
        let tokens = parse_token_file(&String::from_utf8_lossy(&read(path)?), secret.trim_ascii());
        tokens.map(Access::new).map_err(|cause| {
            ExitCode::Usage
                .error(format!("cannot use the token file `{}`", path.display()))
                .caused_by(&cause)
                .hint("write one token per line, such as the output of `openssl rand -hex 32`")
        })
    }
}

impl Exposure {
    /// Promise 6: anybody on the network could read a private upstream through the server.
    async fn refuse_private_upstreams(&self) -> Result<(), Diagnostic> {
        let refusal = |what: &str| {
            ExitCode::Usage
                .error(format!("other machines could use {what} without a token"))
                .hint("add `--token-file FILE`, or accept only this machine")
        };
        if self.has_allowed_hosts {
            return Err(refusal("the access that `--allow-host` grants"));
        }
        for host in &self.upstreams {
            if may_be_private(host).await {
                return Err(refusal(&format!(
                    "the upstream `{host}`, which has no public address,"
                )));
            }
        }
        Ok(())
    }
}

/// A name that does not resolve now may lead to a private address later.
async fn may_be_private(host: &str) -> bool {
    let Ok(url) = Url::parse(&format!("https://{host}/")) else { return true };
    let addresses = resolve_host(&url).await;
    addresses.is_empty() || addresses.iter().any(is_private_ip)
}
