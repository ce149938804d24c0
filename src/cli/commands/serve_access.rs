//! The options of `provender serve` that decide who may use the server.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use url::Url;

use crate::cli::session::Session;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::read_capped;
use crate::http::{is_https_or_loopback, is_loopback, is_private_ip, resolve_host};
use crate::server::{Access, BaseUrl, HostCheck, LogFormat, Reloadable, parse_token_file};

const HEADING: &str = "Access and logging";
const MAX_FILE_LEN: u64 = 1 << 20;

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

    /// Promise 6: without tokens, a web page could read private sources through a server on loopback.
    pub(super) async fn host_check(&self, exposure: &Exposure) -> HostCheck {
        let is_unprotected =
            self.token_file.is_none() && exposure.listen.ip().to_canonical().is_loopback();

        if is_unprotected && exposure.refuse_private_upstreams().await.is_err() {
            HostCheck::OwnNames
        } else {
            HostCheck::AnyName
        }
    }

    /// Reads the tokens. Fails if the server would expose them, or private packages.
    pub(super) async fn load(
        &self,
        session: &Session<'_>,
        exposure: &Exposure,
    ) -> Result<Reloadable<Access>, Diagnostic> {
        let public_url = self.public_url.as_ref().map(BaseUrl::as_url);
        let listens_locally = exposure.listen.ip().to_canonical().is_loopback();
        let Some(path) = &self.token_file else {
            if !listens_locally || !public_url.is_none_or(is_loopback) {
                exposure.refuse_private_upstreams().await?;
            }
            return Reloadable::load("tokens", Vec::new(), || Ok(Access::default()));
        };
        // Promise 5.
        if !public_url.map_or(exposure.has_tls || listens_locally, is_https_or_loopback) {
            return Err(ExitCode::Usage
                .error("clients would send their tokens over the network without TLS")
                .hint("add `--tls-cert` and `--tls-key`, or name a proxy that has TLS with `--public-url https://HOST`"));
        }

        let files = TokenFiles {
            name: path.clone(),
            tokens: session.resolve_path(path),
            signing_secret: self
                .signing_secret_file
                .as_ref()
                .map(|file| session.resolve_path(file)),
        };
        let paths = files.signing_secret.iter().chain([&files.tokens]).cloned().collect();
        Reloadable::load("tokens", paths, move || files.read())
    }
}

struct TokenFiles {
    /// `tokens` as the user wrote it.
    name: PathBuf,
    tokens: PathBuf,
    signing_secret: Option<PathBuf>,
}

impl TokenFiles {
    fn read(&self) -> Result<Access, Diagnostic> {
        let secret = self.signing_secret.as_deref().map(read_signing_secret).transpose()?;
        let text = read_capped(&self.tokens, MAX_FILE_LEN)?;

        let tokens = parse_token_file(&String::from_utf8_lossy(&text), &secret.unwrap_or_default());
        tokens.map(Access::new).map_err(|cause| {
            ExitCode::Usage
                .error(format!("cannot use the token file `{}`", self.name.display()))
                .caused_by(&cause)
                .hint("write one token per line, such as the output of `openssl rand -hex 32`")
        })
    }
}

fn read_signing_secret(path: &Path) -> Result<Vec<u8>, Diagnostic> {
    let secret = read_capped(path, MAX_FILE_LEN)?.trim_ascii().to_vec();

    if secret.is_empty() {
        return Err(ExitCode::Usage
            .error(format!("the signing secret in `{}` is empty", path.display()))
            .hint("write the output of `openssl rand -hex 32` into the file"));
    }
    Ok(secret)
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
