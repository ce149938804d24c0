//! One API call to a provider or module registry. Finds the registry by service discovery and sends
//! the token of its host.

use std::fmt::Display;
use std::sync::Arc;

use url::Url;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, ErrorScope, Hint, ReasonKind, ResultExt, hint,
};
use provender_foundation::json::JsonError;
use provender_foundation::secret::{RedactedUrl, sanitize_server_text};
use provender_foundation::task::boxed;

use crate::credentials::Credentials;
use crate::http::{
    Client, DocumentRequest, RequestedResource, Response, RetryPolicy, SpecifiedBy,
    allow_host_hint, host_and_port, is_permanent_status, is_same_origin, may_be_expired,
};
use crate::registry::discovery::blocked::{reject_firewall_response, reject_public_refusal};
use crate::registry::discovery::{DiscoveryClient, RegistryKind};
use crate::registry::providers::{ProviderRegistryError, protocol_violation};

/// Sends API requests to either provider registries or module registries, with service discovery
/// and each host's token.
#[derive(Debug)]
pub(crate) struct ApiClient {
    pub(crate) http: Client,
    pub(crate) discovery: Arc<DiscoveryClient>,
    pub(crate) retry: RetryPolicy,
    pub(crate) kind: RegistryKind,
    /// A hint that suggests another package source. It is added to the error if the registry cannot
    /// be reached.
    pub(crate) alternative: Option<String>,
}

/// A response, with the context that error messages about it need.
#[derive(Debug)]
pub(crate) struct ApiResponse {
    /// The URL of the request, before redirects.
    pub(crate) request_url: Url,
    pub(crate) response: Response,
    host: Hostname,
    description: String,
    /// Whether the access rules allow sending the host its token.
    allows_token: bool,
    /// Whether the token was left out, because the connection is not encrypted.
    is_unencrypted: bool,
    credentials: Arc<Credentials>,
}

/// The URL of `path` below the URL of a service. Resolved as a relative reference: it replaces the
/// last segment of a URL without a final slash, and drops its query (facts/providers 1.14).
fn join_service_url(service: &Url, path: &str) -> Url {
    let (path, query) =
        path.split_once('?').map_or((path, None), |(path, query)| (path, Some(query)));
    let mut url = service.clone();
    let (dir, _) = service.path().rsplit_once('/').unwrap_or_default();
    url.set_path(&format!("{dir}/{path}"));
    url.set_query(query);
    url
}

impl ApiClient {
    pub(super) fn new(
        http: Client,
        discovery: Arc<DiscoveryClient>,
        retry: RetryPolicy,
        kind: RegistryKind,
    ) -> Self {
        Self { http, discovery, retry, kind, alternative: None }
    }

    /// Sends a `GET` request with the token of `host`. The caller checks the status.
    ///
    /// `path` is relative to the URL of the service, and may have an encoded query. `description` names
    /// the document in messages.
    #[boxed]
    pub(super) async fn send(
        &self,
        host: &Hostname,
        path: String,
        description: String,
        max_size: u64,
    ) -> Result<ApiResponse, Diagnostic> {
        let (base, specified_by) = self.service_url(host).await.map_err(|error| {
            let kind = self.kind.noun();
            self.suggest_alternative(error)
                .with_scope(ErrorScope::Host)
                .with_reason(ReasonKind::Host(host.to_string()).with([]))
                .context(format!("cannot find the {kind} registry of `{host}`"))
        })?;

        let request_url = join_service_url(&base, &path);
        if specified_by == SpecifiedBy::User {
            self.http.access_rules().add_user_origin(&base);
        }

        let token = self.discovery.token(host, &request_url).await;
        let request = DocumentRequest {
            accept: Some("application/json"),
            bearer: token.as_ref(),
            ..DocumentRequest::new(request_url.clone(), max_size)
        };
        let response = self.get(request, specified_by, &description).await;
        let response = response.map_err(|error| self.suggest_alternative(error))?;
        let with_alternative = |error: Diagnostic| error.with_hints(self.alternative.clone());
        if !self.discovery.has_override(host) {
            reject_public_refusal(host, &response).map_err(with_alternative)?;
        }
        reject_firewall_response(host, &response).map_err(with_alternative)?;

        Ok(ApiResponse {
            is_unencrypted: self.discovery.exposes_token(host, &request_url),
            request_url,
            response,
            host: host.clone(),
            description,
            credentials: Arc::clone(&self.discovery.credentials),
            allows_token: self.http.access_rules().allows_token(&host.url("/")),
        })
    }

    /// Advises the other source first if the registry is unreachable, or if a `host` block leaves
    /// out its service.
    fn suggest_alternative(&self, error: Diagnostic) -> Diagnostic {
        match &self.alternative {
            Some(hint) if matches!(error.kind(), ErrorKind::Remote | ErrorKind::NotFound) => {
                error.hint_first(hint.clone())
            }
            Some(_) | None => error,
        }
    }

    /// Fetches a document outside the registry's API, such as SHA256SUMS. No token is sent.
    pub(crate) async fn fetch_document(
        &self,
        request: DocumentRequest<'_>,
        description: &str,
    ) -> Result<Vec<u8>, ProviderRegistryError> {
        let response = self.get(request, SpecifiedBy::ThirdParty, description).await?;
        if response.status == 200 {
            response.reject_web_page().with_context(|| format!("cannot get {description}"))?;
            return Ok(response.body);
        }

        let error = unexpected_status(&response, description, &[200], RequestedResource::Document)
            .with_request_failure(response.details.request_failure());
        if may_be_expired(response.status) {
            return Err(ProviderRegistryError::UrlRefused(error));
        }
        Err(error.into())
    }

    async fn get(
        &self,
        request: DocumentRequest<'_>,
        specified_by: SpecifiedBy,
        description: &str,
    ) -> Result<Response, Diagnostic> {
        let request = DocumentRequest { retry: self.retry, ..request };
        let http = self.http.with_specified_by(specified_by);
        http.get(&request).await.with_context(|| format!("cannot get {description}"))
    }

    /// The URL of the service, and who named it.
    async fn service_url(&self, host: &Hostname) -> Result<(Url, SpecifiedBy), Diagnostic> {
        let services = self.discovery.services(host).await?;
        let mut base = services.url(self.kind.service())?;

        let host_url = host.url("/");
        let specified_by = if self.discovery.has_override(host) {
            SpecifiedBy::User
        } else if is_same_origin(&host_url, &base) {
            self.http.access_rules().registry_specified_by(&host_url)
        } else {
            SpecifiedBy::ThirdParty
        };

        // Unlike for providers, a missing final slash is added (facts/modules 2.1).
        if self.kind == RegistryKind::Modules && !base.path().ends_with('/') {
            base.set_path(&format!("{}/", base.path()));
        }

        Ok((base, specified_by))
    }
}

impl ApiResponse {
    pub(crate) fn is_not_found(&self) -> bool {
        self.response.status == 404
    }

    /// The final URL, after redirects.
    pub(crate) fn url(&self) -> RedactedUrl {
        RedactedUrl::new(&self.response.final_url)
    }

    /// Fails unless the status is one of `expected`. 401 and 403 are authentication errors.
    pub(crate) fn expect_status(&self, expected: &'static [u16]) -> Result<(), Diagnostic> {
        let error = match self.response.status {
            status if expected.contains(&status) => return Ok(()),
            401 | 403 => self.unauthorized().with_permanence(true),
            _ => unexpected_status(&self.response, &self.description, expected, self.resource()),
        };
        Err(error.with_request_failure(self.response.details.request_failure()))
    }

    fn unauthorized(&self) -> Diagnostic {
        let host = &self.host;
        let response = format!("{} from `{}`", self.response.status, self.url());
        let error = |problem| ErrorKind::Authentication.error(format!("host `{host}` {problem}"));
        let reason = self.response.details.reason_hint();

        if self.is_unencrypted {
            let problem =
                format!("requires credentials ({response}), but none are sent without TLS");
            return error(problem).with_hints(reason).hint(
                "ask its operator for https, or name that URL in a `host` block of your CLI configuration",
            );
        }
        if !self.allows_token {
            let problem = format!(
                "requires credentials ({response}), but none are sent to addresses that come from a mirror or its clients"
            );
            return error(problem).with_hints(reason).with_hints(
                host_and_port(&host.url("/")).map(|address| allow_host_hint(&address)),
            );
        }

        let problem = match (self.response.status, self.response.details.had_credentials()) {
            (_, true) => format!("rejected its credentials ({response})"),
            (401, false) => format!("requires credentials ({response}), but none were sent"),
            (_, false) => format!("refused a request without credentials ({response})"),
        };
        error(problem).with_hints(self.response.details.hints(self.resource()))
    }

    /// The hint for a 404 or an empty list of versions. Private registries use both to hide a
    /// package from users without access.
    pub(crate) fn not_found_hint(&self, addr: &impl Display) -> Hint {
        let problem = if self.response.details.had_credentials() {
            self.credentials.refusal_hint(&self.host)
        } else {
            hint!("a private registry may hide `{addr}` from requests without a token")
        };
        hint!("check the address").and(problem)
    }

    fn resource(&self) -> RequestedResource {
        RequestedResource::Api(self.credentials.refusal_hint(&self.host))
    }

    /// The error for a body that cannot be parsed.
    pub(crate) fn malformed_error(&self, cause: &JsonError) -> Diagnostic {
        let description = &self.description;
        let url = self.url();
        if let Err(error) = self.response.reject_web_page() {
            return Diagnostic::from(error).context(format!("cannot get {description}"));
        }

        protocol_violation(format!(
            "the registry's response for {description} (`{url}`) is malformed"
        ))
        .caused_by(cause)
    }
}

/// The error for a status that has no meaning in the protocol.
fn unexpected_status(
    response: &Response,
    description: &str,
    expected: &[u16],
    resource: RequestedResource,
) -> Diagnostic {
    let status = response.status;
    let url = RedactedUrl::new(&response.final_url);
    let expected = expected.iter().map(ToString::to_string).collect::<Vec<_>>().join(" or ");
    let message = format!(
        "the registry responded with status {status} for {description} (`{url}`), expected {expected}"
    );

    // `provender serve` sends the reason for a denial or a refused listing as the body.
    let is_text =
        response.content_type.as_deref().is_some_and(|value| value.starts_with("text/plain"));
    if matches!(status, 410 | 501) && is_text {
        let reason = sanitize_server_text(String::from_utf8_lossy(&response.body).trim());
        return ErrorKind::Remote
            .error(format!(
                "the registry does not offer {description} ({status} from `{url}`): {reason}"
            ))
            .hint("ask the registry's operator")
            .with_permanence(true);
    }

    let error = ErrorKind::Remote.error(message).with_permanence(is_permanent_status(status));
    if status == 423 {
        // Terragrunt's provider cache sends this status. If the word "locked" follows it in our
        // output, Terragrunt hides the error and goes on.
        return error.with_hints(response.details.reason_hint()).hint("if Terragrunt runs with `--provider-cache` or `TG_PROVIDER_CACHE`, leave that out; `provender` has its own cache");
    }
    error.with_hints(response.details.hints(resource))
}
