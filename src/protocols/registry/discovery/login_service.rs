//! The value of `login.v1`: where and how users log in to a host (facts/login 1).
//!
//! The value comes from the host and may be hostile. Attacks and defences:
//! - *Endpoints that would reveal codes and tokens over plain http*: refused, unless they are on
//!   this machine.
//! - *System ports for the callback*: refused.
//! - *Values of the wrong type*: an error or treated as missing, as in the tools.

use std::ops::RangeInclusive;

use serde_json::Value;
use url::Url;

use provender_foundation::address::Hostname;
use provender_foundation::secret::RedactedUrl;

use crate::http::is_https_or_loopback;
use crate::registry::discovery::services::{ServiceUrlError, Services, resolve_service_url};

/// Lower ports are reserved for system services.
const MIN_PORT: u16 = 1024;

/// The only host for which the user may be asked for a password (the protocol page, "grant types").
const PASSWORD_HOST: &str = "app.terraform.io";

/// The contents of `login.v1`, with defaults filled in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoginService {
    /// The OAuth client id, which may be empty.
    pub client: String,
    /// The keywords of the grant types, without duplicates. Unknown ones are kept.
    pub grant_types: Vec<String>,
    /// The authorization endpoint.
    pub authz: Option<Url>,
    /// The token endpoint.
    pub token: Option<Url>,
    /// The ports that the callback may use.
    pub ports: RangeInclusive<u16>,
    /// The scopes to request. If empty, the request has no `scope`.
    pub scopes: Vec<String>,
}

/// The login method that both the host and this program support.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Grant {
    /// Authorization code with PKCE.
    AuthorizationCode {
        /// The URL that the browser opens.
        authz: Url,
        /// The URL that exchanges the code for a token.
        token: Url,
    },
    /// The user's own password.
    Password {
        /// The URL that exchanges the password for a token.
        token: Url,
    },
}

/// Why the value of `login.v1` is unusable.
#[derive(Debug, Clone, thiserror::Error)]
pub enum LoginServiceError {
    #[error("`login.v1` must be an object")]
    NotAnObject,
    #[error("`login.v1` has no `client`, which must be a string")]
    MissingClient,
    #[error("`grant_types` of `login.v1` must be a list of strings")]
    GrantTypesNotList,
    /// The grant types require this endpoint.
    #[error("`login.v1` has no `{member}`, which must be a URL")]
    MissingEndpoint {
        /// `authz` or `token`.
        member: &'static str,
    },
    #[error("`{member}` of `login.v1` is not a usable URL")]
    Endpoint {
        /// `authz` or `token`.
        member: &'static str,
        source: ServiceUrlError,
    },
    /// The endpoint would send codes or tokens unencrypted.
    #[error("`{member}` of `login.v1` is `{url}`, which is not https")]
    Insecure {
        /// `authz` or `token`.
        member: &'static str,
        url: RedactedUrl,
    },
    #[error("`ports` of `login.v1` must be a list of two numbers, the lowest and the highest port")]
    PortsNotPair,
    #[error(
        "`ports` of `login.v1` must be two integers from {MIN_PORT} to 65535, the lower one first"
    )]
    PortsOutOfRange,
    #[error("`scopes` of `login.v1` must be a list of strings")]
    ScopesNotStrings,
    #[error("`login.v1` offers no supported login method, only {}", describe(offered))]
    NoSupportedGrantType {
        /// The keywords of the offered grant types.
        offered: Vec<String>,
    },
}

fn describe(offered: &[String]) -> String {
    if offered.is_empty() {
        return "an empty list of `grant_types`".to_owned();
    }
    format!("`{}`", offered.join("`, `"))
}

impl LoginService {
    /// Reads the value. Relative endpoints are resolved against `base`, the final URL of the
    /// discovery document.
    ///
    /// Fails if the value is not an object, lacks `client` or an endpoint that its grant types
    /// need, or has invalid grant types, endpoints, ports or scopes.
    pub fn parse(value: &Value, base: &Url) -> Result<Self, LoginServiceError> {
        if !value.is_object() {
            return Err(LoginServiceError::NotAnObject);
        }

        // As in the tools, a member of the wrong type counts as missing, except `grant_types`.
        let client = value["client"].as_str().ok_or(LoginServiceError::MissingClient)?;

        let grant_types = match value.get("grant_types") {
            None => vec!["authz_code".to_owned()],
            Some(Value::Array(elements)) => parse_grant_types(elements),
            Some(_) => return Err(LoginServiceError::GrantTypesNotList),
        };
        let offers = |keyword: &str| grant_types.iter().any(|known| known == keyword);
        let authz = parse_endpoint(value, "authz", base, offers("authz_code"))?;
        let needs_token = offers("authz_code") || offers("password");
        let token = parse_endpoint(value, "token", base, needs_token)?;

        Ok(Self {
            client: client.to_owned(),
            authz,
            token,
            ports: parse_ports(&value["ports"])?,
            scopes: parse_scopes(&value["scopes"])?,
            grant_types,
        })
    }

    /// The login method for `host`: an authorization code if the host supports it, or a password
    /// for a single known host.
    ///
    /// Fails if the host offers neither.
    pub fn grant(&self, host: &Hostname) -> Result<Grant, LoginServiceError> {
        let offers = |keyword: &str| self.grant_types.iter().any(|known| known == keyword);
        match (&self.authz, &self.token) {
            (Some(authz), Some(token)) if offers("authz_code") => {
                Ok(Grant::AuthorizationCode { authz: authz.clone(), token: token.clone() })
            }
            (_, Some(token)) if offers("password") && host.for_comparison() == PASSWORD_HOST => {
                Ok(Grant::Password { token: token.clone() })
            }
            (_, _) => {
                Err(LoginServiceError::NoSupportedGrantType { offered: self.grant_types.clone() })
            }
        }
    }
}

/// The distinct keywords in `grant_types`, in order. Elements that are not strings are skipped.
fn parse_grant_types(elements: &[Value]) -> Vec<String> {
    let mut keywords: Vec<String> = Vec::new();
    for keyword in elements.iter().filter_map(Value::as_str) {
        if !keywords.iter().any(|known| known == keyword) {
            keywords.push(keyword.to_owned());
        }
    }
    keywords
}

fn parse_endpoint(
    service: &Value,
    member: &'static str,
    base: &Url,
    is_required: bool,
) -> Result<Option<Url>, LoginServiceError> {
    let text = match service[member].as_str() {
        Some(text) => text,
        None if is_required => return Err(LoginServiceError::MissingEndpoint { member }),
        None => return Ok(None),
    };

    let url = resolve_service_url(base, text)
        .map_err(|source| LoginServiceError::Endpoint { member, source })?;
    if !is_https_or_loopback(&url) {
        let url = RedactedUrl::new(&url);
        return Err(LoginServiceError::Insecure { member, url });
    }

    Ok(Some(url))
}

/// Parses `ports`, the lowest and the highest port for the callback. As in the tools, all
/// unprivileged ports are allowed if the value is missing or not a list.
fn parse_ports(ports: &Value) -> Result<RangeInclusive<u16>, LoginServiceError> {
    let Some(elements) = ports.as_array() else {
        return Ok(MIN_PORT..=u16::MAX);
    };
    let [lowest, highest] = elements.as_slice() else {
        return Err(LoginServiceError::PortsNotPair);
    };

    match (parse_port(lowest), parse_port(highest)) {
        (Some(lowest), Some(highest)) if lowest <= highest => Ok(lowest..=highest),
        (_, _) => Err(LoginServiceError::PortsOutOfRange),
    }
}

fn parse_port(value: &Value) -> Option<u16> {
    u16::try_from(value.as_u64()?).ok().filter(|port| *port >= MIN_PORT)
}

fn parse_scopes(scopes: &Value) -> Result<Vec<String>, LoginServiceError> {
    let elements = scopes.as_array().into_iter().flatten();
    let texts = elements.map(|element| element.as_str().map(str::to_owned));
    texts.collect::<Option<_>>().ok_or(LoginServiceError::ScopesNotStrings)
}

impl Services {
    /// How to log in to the host, if it announces `login.v1`.
    ///
    /// Fails if [`LoginService::parse`] refuses the announced value.
    pub fn login(&self) -> Result<Option<LoginService>, LoginServiceError> {
        let value = self.login.as_ref();
        value.map(|value| LoginService::parse(value, &self.base)).transpose()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn parse(value: &Value) -> Result<LoginService, LoginServiceError> {
        let base = "https://example.com/.well-known/terraform.json";
        LoginService::parse(value, &base.parse().unwrap())
    }

    #[test]
    fn rejects_plain_http_endpoints_except_on_loopback() {
        for (authz, token, is_accepted) in [
            ("/a", "http://example.com/t", false),
            ("http://idp.example/a", "/t", false),
            ("http://localhost:1/a", "http://[::1]:1/t", true),
            ("http://localhost.example/a", "/t", false),
        ] {
            let parsed = parse(&json!({ "client": "c", "authz": authz, "token": token }));
            assert_eq!(parsed.is_ok(), is_accepted, "{authz} {token}");
        }
    }

    #[test]
    fn password_grant_is_a_fallback_for_one_host_only() {
        let only = json!({ "client": "c", "token": "/t", "grant_types": ["password"] });
        let both = json!({
            "client": "c", "authz": "/a", "token": "/t", "grant_types": ["password", "authz_code"],
        });
        let grant = |value: &Value, host: &str| parse(value).unwrap().grant(&host.parse().unwrap());

        assert!(matches!(grant(&only, "APP.terraform.io:443"), Ok(Grant::Password { .. })));
        for host in ["example.com", "app.terraform.io:8443", "x.app.terraform.io"] {
            let error = grant(&only, host).unwrap_err();
            assert!(matches!(error, LoginServiceError::NoSupportedGrantType { .. }), "{host}");
        }
        assert!(matches!(grant(&both, "app.terraform.io"), Ok(Grant::AuthorizationCode { .. })));
    }
}
