//! The options of `provender serve` for sign-in.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use provender_server::{BaseUrl, RequiredClaim, SignInOptions};
use provender_settings::parse_duration;

const DEFAULT_LOGIN_TTL: Duration = Duration::from_hours(24);

#[derive(Debug, Args)]
#[command(next_help_heading = "Sign-in")]
pub(super) struct SignInArgs {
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
    pub(super) oidc_client_secret_file: Option<PathBuf>,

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
    pub(super) fn options(&self) -> Option<SignInOptions> {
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
