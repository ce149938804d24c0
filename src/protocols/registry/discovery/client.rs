//! Service discovery: finds out once per process which services a host offers (facts/providers 1).
//!
//! Hostile input: the document and the redirects of any host that an address names. The response is
//! capped at 1 MiB, must have a JSON content type, and must be a single JSON object. Redirects are
//! counted and never lead to http on another host (`http`). The token is sent only to the host
//! itself.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use regex::Regex;
use url::Url;

use provender_foundation::address::{Hostname, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, hint};
use provender_foundation::secret::{RedactedUrl, Secret, register_path_tokens};
use provender_foundation::task::SingleFlightCache;
use provender_settings::{HostServices, ServiceValue};

use crate::credentials::{Credentials, CredentialsSource};
use crate::http::{
    Client, DocumentRequest, RequestedResource, Response, RetryPolicy, SpecifiedBy,
    TransportErrorKind, allow_host_hint, is_https_or_loopback,
};
use crate::registry::discovery::blocked::{
    blocked_error, reject_firewall_response, reject_public_refusal,
};
use crate::registry::discovery::services::{
    LOGIN_SERVICE, ServiceId, Services, bad_discovery, service_to_json,
};

/// `terraform` and `tofu` refuse longer documents (facts/providers 1.9).
const MAX_DOCUMENT_SIZE: u64 = 1 << 20;

const DOCUMENT_PATH: &str = "/.well-known/terraform.json";

/// Finds the services of a host in its `/.well-known/terraform.json`, or in the user's `host`
/// block.
///
/// A command creates it from the CLI configuration. The registry clients share it, and also get
/// each host's token from it. Each host is discovered at most once; failures are cached too.
#[derive(Debug)]
pub struct DiscoveryClient {
    http: Client,
    pub(in crate::registry) credentials: Arc<Credentials>,
    overrides: BTreeMap<Hostname, HostServices>,
    max_redirects: usize,
    retry: RetryPolicy,
    cache: SingleFlightCache<Hostname, Result<Arc<Services>, Diagnostic>>,
}

impl DiscoveryClient {
    /// Creates a client. It does not ask the hosts in `overrides` (from `host` blocks), but uses
    /// the services given there.
    pub fn new(
        http: Client,
        credentials: Arc<Credentials>,
        overrides: BTreeMap<Hostname, HostServices>,
        tool: Tool,
        retry: RetryPolicy,
    ) -> Self {
        // `terraform` follows 3 redirects, `tofu` uses Go's default (facts/providers 1.6).
        let max_redirects = match tool {
            Tool::Terraform => 3,
            Tool::Tofu => 10,
        };

        for (host, block) in &overrides {
            let urls = block
                .services
                .values()
                .filter_map(|value| host.url("/").join(&string_value(value)?).ok());
            urls.for_each(|url| register_path_tokens(&url));
        }

        Self {
            http,
            credentials,
            overrides,
            max_redirects,
            retry,
            cache: SingleFlightCache::default(),
        }
    }

    /// Whether a `host` block of the user configures the services of `host`.
    pub fn has_override(&self, host: &Hostname) -> bool {
        self.overrides.contains_key(host)
    }

    /// The services of `host`. It is asked only once, even if it does not respond, since each
    /// attempt may take as long as the timeout.
    ///
    /// Status 404 is not an error: such a host offers no services. The public registries are known
    /// to offer some, so for them it is one.
    ///
    /// Fails if the request fails or the response is not a discovery document. Later calls return
    /// the same error.
    pub async fn services(&self, host: &Hostname) -> Result<Arc<Services>, Diagnostic> {
        let fetch = || async { self.discover(host).await.map(Arc::new) };
        let cached = self.cache.get_or_init(host.clone(), fetch).await;
        cached.as_ref().clone()
    }

    /// Checks that a registry does not respond to every request with 404. Only then does that
    /// status show that a package was withdrawn.
    ///
    /// Fails with kind `Remote` if its server has no discovery document, and like
    /// [`Self::services`].
    pub async fn check_available(
        &self,
        host: &Hostname,
        service: ServiceId,
    ) -> Result<(), Diagnostic> {
        let services = self.services(host).await?;
        let base = services.url(service).map_err(|error| blocked_error(host).caused_by(&error))?;
        if !self.has_override(host) {
            return Ok(());
        }

        // A `host` block replaces discovery. Its server may have the document below a prefix.
        for path in [DOCUMENT_PATH, DOCUMENT_PATH.trim_start_matches('/')] {
            let Ok(url) = base.join(path) else { continue };
            let request = DocumentRequest::new(url, MAX_DOCUMENT_SIZE);
            let response = self.http.with_specified_by(SpecifiedBy::User).get(&request).await?;
            if !matches!(response.status, 404 | 500..) {
                return Ok(());
            }
        }

        Err(blocked_error(host))
    }

    /// The hosts discovered so far that offer services besides the registries, such as `tfe.v2` or
    /// `login.v1`.
    pub fn hosts_with_other_services(&self) -> Vec<Hostname> {
        self.cache.keys_where(|result| result.as_deref().is_ok_and(Services::has_other_services))
    }

    /// Whether a token for `host` would cross the network in the clear on its way to `url`, an
    /// address that the user has not written (promise 5).
    pub(crate) fn exposes_token(&self, host: &Hostname, url: &Url) -> bool {
        !is_https_or_loopback(url) && !self.has_override(host)
    }

    /// The token of `host` for a request to `url`, one of its services, if it may be sent.
    pub async fn token(&self, host: &Hostname, url: &Url) -> Option<Secret> {
        if !self.http.access_rules().allows_token(&host.url("/")) || self.exposes_token(host, url) {
            return None;
        }

        let credentials = self.credentials.for_host(host).await;
        credentials.map(|credentials| credentials.token)
    }

    /// Where the token from [`Self::token`] came from.
    pub fn token_source(&self, host: &Hostname) -> Option<CredentialsSource> {
        self.credentials.token_source(host)
    }

    async fn discover(&self, host: &Hostname) -> Result<Services, Diagnostic> {
        let url = host.url(DOCUMENT_PATH);
        if let Some(services) = self.overrides.get(host) {
            tracing::info!(
                "services of `{host}` come from its `host` block in the CLI configuration"
            );

            let values =
                services.services.iter().map(|(id, value)| (id.clone(), string_value(value)));
            let mut configured = Services::new(host.clone(), url, values.collect());
            configured.login = services.services.get(LOGIN_SERVICE).map(service_to_json);
            return Ok(configured);
        }

        let response = self.fetch_document(host, url).await?;
        let mut services = parse_response(host, &response, &self.credentials)
            .map_err(|error| error.with_request_failure(response.details.request_failure()))?;
        services.redirect_chain = response.redirect_chain;
        Ok(services)
    }

    async fn fetch_document(&self, host: &Hostname, url: Url) -> Result<Response, Diagnostic> {
        let token = self.token(host, &url).await;
        let request = DocumentRequest {
            accept: Some("application/json"),
            bearer: token.as_ref(),
            max_redirects: self.max_redirects,
            retry: self.retry,
            ..DocumentRequest::new(url, MAX_DOCUMENT_SIZE)
        };

        let specified_by = self.http.access_rules().registry_specified_by(&host.url("/"));
        let http = self.http.with_specified_by(specified_by);
        http.get(&request).await.map_err(|error| {
            // The public registries have TLS, so there the response comes from a firewall.
            let is_plain = error.transport_kind() == Some(TransportErrorKind::NotTls)
                && !host.is_public_registry();

            Diagnostic::from(error).with_hints(is_plain.then(|| host_block_hint(host)))
        })
    }
}

/// Discovery always uses https, as in the tools, but a `host` block may name http URLs.
fn host_block_hint(host: &Hostname) -> Hint {
    let services = format!(
        r#"{{ "providers.v1" = "http://{host}/v1/providers/", "modules.v1" = "http://{host}/v1/modules/" }}"#
    );
    hint!(
        "for a registry with plain http, put its URLs in a `host` block of the CLI configuration, e.g. `host \"{host}\" {{ services = {services} }}`"
    )
}

fn string_value(value: &ServiceValue) -> Option<String> {
    match value {
        ServiceValue::Url(text) => Some(text.clone()),
        ServiceValue::Other(_) => None,
    }
}

fn parse_response(
    host: &Hostname,
    response: &Response,
    credentials: &Credentials,
) -> Result<Services, Diagnostic> {
    let base = response.final_url.clone();
    let url = RedactedUrl::new(&response.final_url);

    reject_firewall_response(host, response)?;
    reject_public_refusal(host, response)?;

    match response.status {
        200 => {}
        404 if host.is_public_registry() => return Err(blocked_error(host)),
        404 => return Ok(Services::new(host.clone(), base, BTreeMap::new())),
        status => {
            let message = format!(
                "`{host}` responded with status {status} to the service discovery request `{url}`"
            );
            let is_token_denied =
                credentials.token_source(host).is_some() && !response.details.had_credentials();
            let token = if is_token_denied {
                allow_host_hint(&response.details.host).into()
            } else {
                credentials.refusal_hint(host)
            };

            let hints = response.details.host_hints(RequestedResource::Api(token));
            return Err(match status {
                401 | 403 | 407 => ErrorKind::Authentication.error(message).with_hints(hints),
                408 | 429 | 451 | 500.. => ErrorKind::Remote.error(message).with_hints(hints),
                _ => bad_discovery(host, format!("{message}, expected 200 or 404"))
                    .with_hints(response.details.reason_hint()),
            });
        }
    }

    // Blame a web page on the network only after a proxy or a redirect. Otherwise the host is
    // probably an ordinary web site, which answers every path with a page.
    if response.details.proxy.is_some() || response.details.is_redirected {
        response.reject_web_page()?;
    }

    check_json_type(response).map_err(|problem| bad_document(&url, &problem))?;
    Services::parse(host.clone(), base, &response.body)
        .map_err(|cause| bad_document(&url, "is malformed").caused_by(&cause))
}

fn bad_document(url: &RedactedUrl, problem: &str) -> Diagnostic {
    ErrorKind::Remote
        .error(format!("the service discovery document `{url}` {problem}"))
        .hint(format!("if you run this registry, fix its response at `{url}`"))
}

/// Fails unless `Content-Type` is well-formed and has the media type `application/json`
/// (facts/providers 1.8).
pub(crate) fn check_json_type(response: &Response) -> Result<(), String> {
    let declared = response.content_type.as_deref();
    let media_type = declared.and_then(parse_media_type).unwrap_or_default();
    if media_type.eq_ignore_ascii_case("application/json") {
        return Ok(());
    }

    let got = declared.map_or_else(|| "none".to_owned(), |value| format!("`{value}`"));
    Err(format!("must have content type `application/json`, got {got}"))
}

/// The part after the first semicolon: a possibly empty list of `name=value` (RFC 9110, 5.6.6).
static PARAMETER_LIST: LazyLock<Regex> = LazyLock::new(|| {
    let space = r"[ \t]*";
    let token = "[-!#$%&'*+.^_`{|}~0-9A-Za-z]+";
    let quoted = r#""(?:[^"\\]|\\.)*""#;
    let parameter = format!("{token}{space}={space}(?:{token}|{quoted})");
    Regex::new(&format!("^(?:{space}{parameter}{space}(?:;|$))*{space}$"))
        .expect("the pattern is valid")
});

/// The media type in `value` without its parameters; `None` if the header is malformed.
///
/// It is as strict as `terraform` and `tofu` are about `Content-Type` (facts/providers 1.8).
fn parse_media_type(value: &str) -> Option<&str> {
    let (media_type, parameters) = value.split_once(';').unwrap_or((value, ""));
    (parameters.is_empty() || PARAMETER_LIST.is_match(parameters)).then(|| media_type.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn response(status: u16, content_type: Option<&str>, body: &str) -> Response {
        Response {
            status,
            final_url: "https://example.com/.well-known/terraform.json".parse().unwrap(),
            redirect_chain: Vec::new(),
            content_type: content_type.map(str::to_owned),
            headers: Vec::new(),
            body: body.as_bytes().to_vec(),
            details: crate::http::ResponseDetails { status, ..Default::default() },
        }
    }

    fn parse(status: u16, content_type: Option<&str>, body: &str) -> Result<Services, String> {
        let host = "example.com".parse().unwrap();
        parse_response(&host, &response(status, content_type, body), &Credentials::default())
            .map_err(|error| error.to_string())
    }

    fn services(values: &[(&str, Option<&str>)]) -> Services {
        let owned =
            |(id, value): &(&str, Option<&str>)| ((*id).to_owned(), value.map(str::to_owned));
        let base = response(200, None, "").final_url;
        let values = values.iter().map(owned).collect();
        Services::new("example.com".parse().unwrap(), base, values)
    }

    #[test]
    fn temporary_failure_hints_at_a_later_attempt() {
        let host = "example.com".parse().unwrap();

        for (status, is_temporary) in [(503, true), (429, true), (400, false)] {
            let response = response(status, None, "");
            let error = parse_response(&host, &response, &Credentials::default()).unwrap_err();
            assert_eq!(
                format!("{:?}", error.hints()[0]).contains("later"),
                is_temporary,
                "{status}"
            );
        }
    }

    #[test]
    fn public_registry_without_a_document_is_blocked_or_down() {
        for tool in Tool::ALL {
            let host = tool.default_host().parse().unwrap();
            let parsed = parse_response(&host, &response(404, None, ""), &Credentials::default());
            assert_eq!(parsed.unwrap_err().kind(), ErrorKind::Remote, "{host}");
        }
    }

    #[test]
    fn accepts_an_object_null_and_404() {
        let object = parse(200, Some("Application/JSON; charset=x"), r#"{"a.v1":"x","b":1}"#);

        for (parsed, expected) in [
            (object, services(&[("a.v1", Some("x")), ("b", None)])),
            (parse(200, Some("application/json"), "null"), services(&[])),
            (parse(404, None, ""), services(&[])),
        ] {
            assert_eq!(format!("{:?}", parsed.unwrap()), format!("{expected:?}"));
        }
    }

    #[test]
    fn rejects_other_statuses_content_types_and_bodies() {
        for (status, content_type, body) in [
            (204, Some("application/json"), "{}"),
            (410, Some("application/json"), "{}"),
            (200, None, "{}"),
            (200, Some("text/html"), "{}"),
            (200, Some("application/json; ;;x"), "{}"),
            (200, Some("application/vnd.api+json"), "{}"),
            (200, Some("application/json"), "[]"),
            (200, Some("application/json"), "{} x"),
            (200, Some("application/json"), "\u{feff}{}"),
        ] {
            assert!(parse(status, content_type, body).is_err(), "{status} {content_type:?} {body}");
        }
    }

    #[test]
    fn parameters_are_validated_and_ignored() {
        for (value, expected) in [
            ("application/json", Some("application/json")),
            ("application/json;", Some("application/json")),
            (" text/html ; charset = utf-8 ", Some("text/html")),
            ("a/b; c=\"d;\\\"e\"; f=g", Some("a/b")),
            ("a/b; ;;x", None),
            ("a/b; x", None),
            ("a/b; c=", None),
            ("a/b; c=\"d", None),
            ("a/b; c=d e", None),
        ] {
            assert_eq!(parse_media_type(value), expected, "{value}");
        }
    }
}
