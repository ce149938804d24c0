//! The options of `provender serve` that decide who may use the server: tokens and sign-in.

use std::path::PathBuf;
use std::time::Duration;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{ArgGroup, Args};

use provender_server::{AccessOptions, BaseUrl, LogFormat, RequiredClaim, SignInOptions};
use provender_settings::parse_duration;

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
    #[arg(long, value_name = "FORMAT", value_parser = log_format_parser(), help_heading = HEADING)]
    pub(super) access_log: Option<LogFormat>,

    #[command(flatten)]
    sign_in: SignInArgs,
}

impl AccessArgs {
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

fn log_format_parser() -> impl TypedValueParser<Value = LogFormat> {
    let format = |name: String| if name == "json" { LogFormat::Json } else { LogFormat::Text };
    PossibleValuesParser::new(["text", "json"]).map(format)
}

const DEFAULT_LOGIN_TTL: Duration = Duration::from_hours(24);

#[derive(Debug, Args)]
#[command(next_help_heading = "Sign-in")]
struct SignInArgs {
    /// Require a login, and offer `terraform login` with the accounts of this OIDC issuer
    ///
    /// Register `/-/login/callback` of this server as the redirect URL there. Also needs the client
    /// secret and a signing secret.
    #[arg(long, value_name = "URL", requires_all = ["oidc_client_id", "oidc_claim"])]
    #[arg(hide_short_help = true)]
    oidc_issuer: Option<BaseUrl>,

    /// Client id of this server at the issuer
    #[arg(long, value_name = "ID", requires = "oidc_issuer", hide_short_help = true)]
    oidc_client_id: Option<String>,

    /// File with the client secret (or the secret in `PROVENDER_SERVE_OIDC_CLIENT_SECRET`)
    #[arg(long, value_name = "FILE", requires = "oidc_issuer", hide_short_help = true)]
    oidc_client_secret_file: Option<PathBuf>,

    /// Claim that a user must have, e.g. `groups=engineering`
    ///
    /// Can be repeated: a user needs one of the values for each name.
    #[arg(long, value_name = "NAME=VALUE", requires = "oidc_issuer", hide_short_help = true)]
    oidc_claim: Vec<RequiredClaim>,

    /// Scope to request besides `openid`; can be repeated [default: `email`, `profile` and the
    /// names of the claims, if the issuer lists them]
    #[arg(long, value_name = "SCOPE", requires = "oidc_issuer", hide_short_help = true)]
    oidc_scope: Vec<String>,

    /// How long a login lasts [default: 1d]
    #[arg(long, value_name = "DURATION", value_parser = parse_ttl, requires = "oidc_issuer")]
    #[arg(hide_short_help = true)]
    login_ttl: Option<Duration>,
}

impl SignInArgs {
    fn options(&self) -> Option<SignInOptions> {
        Some(SignInOptions {
            issuer: self.oidc_issuer.clone()?,
            client_id: self.oidc_client_id.clone()?,
            claims: self.oidc_claim.clone(),
            scopes: self.oidc_scope.clone(),
            ttl: self.login_ttl.unwrap_or(DEFAULT_LOGIN_TTL),
        })
    }
}

fn parse_ttl(text: &str) -> Result<Duration, String> {
    let ttl = parse_duration(text)?;
    if ttl.is_zero() { Err("a login must last some time, e.g. `8h`".to_owned()) } else { Ok(ttl) }
}
