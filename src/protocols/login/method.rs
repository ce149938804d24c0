//! Selects how to log in to a host (facts/login 1, 2.9).

use url::Url;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, Suggestion, hint};

use crate::credentials::token_variable_name;
use crate::registry::{Grant, LoginService, LoginServiceError, ServiceId, Services};

/// How the user gets a token from a host, with the endpoints for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum LoginMethod {
    /// With `login.v1`: in the browser, or with the user's password.
    OAuth { service: Box<LoginService>, grant: Grant },
    /// With a token that the user creates on a page of the host.
    PasteToken {
        /// The API that checks the token.
        tfe: Url,
    },
}

/// The API of HCP Terraform and compatible services.
pub(crate) const TFE_V2: ServiceId = ServiceId::new("tfe.v2");

/// Selects how to log in. If `login.v1` cannot be read, this warns and selects the page for tokens.
/// If `login.v1` contains nothing usable, this fails.
pub(crate) fn select_login_method(
    host: &Hostname,
    services: &Services,
) -> Result<LoginMethod, Diagnostic> {
    let parse_error = match services.login() {
        Ok(Some(service)) => {
            let grant = service.grant(host).map_err(|source| invalid_service(host, &source))?;
            return Ok(LoginMethod::OAuth { service: Box::new(service), grant });
        }
        Ok(None) => None,
        Err(error) => Some(error),
    };

    match (services.url(TFE_V2), parse_error) {
        (Ok(tfe), None) => Ok(LoginMethod::PasteToken { tfe }),
        (Ok(tfe), Some(error)) => {
            tracing::warn!("cannot use the browser login of `{host}`: {error}");
            Ok(LoginMethod::PasteToken { tfe })
        }
        (Err(_), Some(source)) => Err(invalid_service(host, &source)),
        (Err(source), None) if services.offers(TFE_V2) => Err(discovery_error(host, source)),
        (Err(_), None) => {
            let names = ["login", "tfe"].into_iter();
            let others: Vec<String> =
                names.flat_map(|name| services.service_versions(name)).collect();
            let error = if others.is_empty() {
                format!("host `{host}` does not support logins")
            } else {
                let others = others.join("`, `");
                format!(
                    "host `{host}` only supports login services that `provender` does not know: `{others}`"
                )
            };
            Err(ErrorKind::NotFound.error(error).hint(manual_token_hint(host)))
        }
    }
}

/// The error for a host whose services are unknown or unusable.
pub(crate) fn discovery_error(host: &Hostname, cause: impl Into<Diagnostic>) -> Diagnostic {
    cause.into().context(format!("cannot find out how to log in to `{host}`"))
}

fn invalid_service(host: &Hostname, cause: &LoginServiceError) -> Diagnostic {
    let error = ErrorKind::Remote.error(format!("cannot log in to `{host}`")).caused_by(cause);
    error
        .hint("if this is your host, fix `login.v1` in its discovery document")
        .hint(manual_token_hint(host))
}

/// How to provide a token without a login.
pub(crate) fn manual_token_hint(host: &Hostname) -> Hint {
    let hint = hint!("if you already have a token, run ", Suggestion::StoreToken(host.to_string()));
    match token_variable_name(host) {
        Some(name) => hint.or(format!("set `{name}`")),
        None => hint,
    }
}
