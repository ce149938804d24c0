//! Selects how to log in to a host (facts/login 1, 2.9).

use url::Url;

use crate::address::Hostname;
use crate::auth::variable_for;
use crate::document::{Grant, LoginService, LoginServiceError};
use crate::failure::{Diagnostic, ExitCode, Hint, hint};
use crate::registry::{ServiceId, Services};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LoginWay {
    /// In the browser, with an authorization code.
    Browser {
        service: LoginService,
        /// The authorization endpoint.
        authz: Url,
        /// The token endpoint.
        token: Url,
    },
    /// With the user's password.
    Password {
        service: LoginService,
        /// The token endpoint.
        token: Url,
    },
    /// With a token that the user creates on a page of the host.
    Paste {
        /// The API that checks the token.
        tfe: Url,
    },
}

/// The API of HCP Terraform and compatible services.
pub(in crate::ops) const TFE: ServiceId = ServiceId::new("tfe.v2");

/// Selects how to log in. If `login.v1` cannot be read, this warns and selects the page for tokens.
/// If `login.v1` contains nothing usable, this fails.
pub fn login_way(host: &Hostname, services: &Services) -> Result<LoginWay, Diagnostic> {
    let unreadable = match services.login() {
        Ok(Some(service)) => return by_service(host, service),
        Ok(None) => None,
        Err(error) => Some(error),
    };
    let host = host.clone();
    match (services.url(TFE), unreadable) {
        (Ok(tfe), None) => Ok(LoginWay::Paste { tfe }),
        (Ok(tfe), Some(error)) => {
            tracing::warn!("cannot use the browser login of `{host}`: {error}");
            Ok(LoginWay::Paste { tfe })
        }
        (Err(_), Some(source)) => Err(invalid_service(&host, &source)),
        (Err(source), None) if services.offers(TFE) => Err(discovery_error(&host, source)),
        (Err(_), None) => {
            let names = ["login", "tfe"].into_iter();
            let others: Vec<String> = names.flat_map(|name| services.versions_of(name)).collect();
            let error = if others.is_empty() {
                format!("host `{host}` does not support logins")
            } else {
                let others = others.join("`, `");
                format!(
                    "host `{host}` only supports login services that `provender` does not know: `{others}`"
                )
            };
            Err(ExitCode::NotFound.error(error).hint(by_hand(&host)))
        }
    }
}

fn by_service(host: &Hostname, service: LoginService) -> Result<LoginWay, Diagnostic> {
    match service.grant(host) {
        Ok(Grant::AuthorizationCode { authz, token }) => {
            Ok(LoginWay::Browser { service, authz, token })
        }
        Ok(Grant::Password { token }) => Ok(LoginWay::Password { service, token }),
        Err(source) => Err(invalid_service(host, &source)),
    }
}

/// The error for a host whose services are unknown or unusable.
pub(super) fn discovery_error(host: &Hostname, cause: impl Into<Diagnostic>) -> Diagnostic {
    cause.into().context(format!("cannot find out how to log in to `{host}`"))
}

fn invalid_service(host: &Hostname, cause: &LoginServiceError) -> Diagnostic {
    let error = ExitCode::Remote.error(format!("cannot log in to `{host}`")).caused_by(cause);
    error.hint("if this is your host, fix `login.v1` in its discovery document").hint(by_hand(host))
}

/// How to provide a token without a login.
pub(super) fn by_hand(host: &Hostname) -> Hint {
    let hint = hint!("if you already have a token, run ", ["login", host, "--token-stdin"]);
    match variable_for(host) {
        Some(name) => hint.or(format!("set `{name}`")),
        None => hint,
    }
}
