//! Selects how to log in to a host (facts/login 1, 2.9).

use std::sync::Arc;

use url::Url;

use crate::address::Hostname;
use crate::document::{Grant, LoginService};
use crate::failure::ExitCode;
use crate::ops::LoginError;
use crate::ops::auth::error::by_hand;
use crate::registry::{DiscoveryError, ServiceId, Services};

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
pub fn login_way(host: &Hostname, services: &Services) -> Result<LoginWay, LoginError> {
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
        (Err(_), Some(source)) => Err(LoginError::Service { host, source }),
        (Err(source @ DiscoveryError::ServiceUrl { .. }), None) => {
            let source = Arc::new(source);
            Err(LoginError::Discovery { host, source })
        }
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
            Err(ExitCode::NotFound.error(error).hint(by_hand(&host)).into())
        }
    }
}

fn by_service(host: &Hostname, service: LoginService) -> Result<LoginWay, LoginError> {
    match service.grant(host) {
        Ok(Grant::AuthorizationCode { authz, token }) => {
            Ok(LoginWay::Browser { service, authz, token })
        }
        Ok(Grant::Password { token }) => Ok(LoginWay::Password { service, token }),
        Err(source) => Err(LoginError::Service { host: host.clone(), source }),
    }
}
