//! One API call to a provider or module registry. Finds the registry by service discovery and sends
//! the token of its host.

use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use url::Url;

use crate::address::Hostname;
use crate::document::JsonError;
use crate::failure::{Diagnostic, Scope};
use crate::http::{Answer, Client, GetRequest, RetryPolicy, SpecifiedBy, is_same_realm};
use crate::registry::{CallError, DiscoveryClient, DiscoveryError, RegistryKind};
use crate::secret::RedactedUrl;

/// Calls registries of one kind.
#[derive(Debug)]
pub(super) struct Caller {
    pub(super) http: Client,
    pub(super) discovery: Arc<DiscoveryClient>,
    pub(super) retry: RetryPolicy,
    pub(super) kind: RegistryKind,
}

#[derive(Debug)]
pub(super) struct Call<'a> {
    /// The host whose registry is called.
    pub(super) host: &'a Hostname,
    /// Relative to the URL of the service.
    pub(super) path: String,
    /// A description of the requested document, for messages.
    pub(super) what: String,
    /// The maximum size of the answer in bytes.
    pub(super) cap: u64,
}

/// An answer, with the context that error messages about it need.
#[derive(Debug)]
pub(super) struct Reply {
    /// The URL of the request, before redirects.
    pub(super) asked: Url,
    pub(super) answer: Answer,
    host: Hostname,
    what: String,
    /// Whether the host's token may be sent to it.
    allows_token: bool,
}

/// The URL of `path` below the URL of a service. Resolved as a relative reference: it replaces the
/// last segment of a URL without a final slash, and drops a query string (facts/providers 1.14).
fn below(service: &Url, path: &str) -> Url {
    let mut url = service.clone();
    let (dir, _) = service.path().rsplit_once('/').unwrap_or_default();
    url.set_path(&format!("{dir}/{path}"));
    url.set_query(None);
    url
}

impl Caller {
    /// Makes a call. Any HTTP status counts as an answer.
    pub(super) fn call<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Reply, CallError>> {
        // Boxed, because the nested futures would otherwise exceed the compiler's limit for type
        // depth.
        self.answer(call).boxed()
    }

    async fn answer(&self, call: Call<'_>) -> Result<Reply, CallError> {
        let base = self.base(call.host).await;
        let (base, by) = base.map_err(|source| CallError::Discovery {
            kind: self.kind,
            host: call.host.clone(),
            source: Diagnostic::from(source).with_scope(Scope::Host),
        })?;
        let asked = below(&base, &call.path);
        if by == SpecifiedBy::User {
            self.http.rules().note_own(&base);
        }
        let token = self.discovery.token(call.host).await;
        let request = GetRequest {
            accept: Some("application/json"),
            bearer: token.as_ref(),
            ..GetRequest::new(asked.clone(), call.cap)
        };
        let answer = self.get(request, by, &call.what).await?;
        Ok(Reply {
            asked,
            answer,
            host: call.host.clone(),
            what: call.what,
            allows_token: self.http.rules().allows_token(&call.host.url("/")),
        })
    }

    /// The document at `url`, which comes from an answer. It is not part of the API, so no token is
    /// sent.
    pub(super) async fn document(
        &self,
        url: &Url,
        what: &str,
        cap: u64,
    ) -> Result<Vec<u8>, CallError> {
        let request = GetRequest::new(url.clone(), cap);
        let answer = self.get(request, SpecifiedBy::Others, what).await?;
        match answer.status {
            200 => Ok(answer.body),
            status => Err(CallError::Status {
                what: what.to_owned(),
                url: RedactedUrl::of(&answer.final_url),
                status,
                expected: &[200],
            }),
        }
    }

    async fn get(
        &self,
        request: GetRequest<'_>,
        by: SpecifiedBy,
        what: &str,
    ) -> Result<Answer, CallError> {
        let request = GetRequest { retry: self.retry, ..request };
        let http = self.http.specified_by(by);
        let sent = http.get(&request).await;
        sent.map_err(|source| CallError::Request {
            what: what.to_owned(),
            source: Box::new(source),
        })
    }

    /// The URL of the service, and who named it.
    async fn base(&self, host: &Hostname) -> Result<(Url, SpecifiedBy), Arc<DiscoveryError>> {
        let services = self.discovery.services(host).await?;
        let mut base = services.url(self.kind.service())?;
        let own = host.url("/");
        let by = if self.discovery.is_configured(host) {
            SpecifiedBy::User
        } else if is_same_realm(&own, &base) {
            self.http.rules().namer_of_registry(&own)
        } else {
            SpecifiedBy::Others
        };
        // Unlike for providers, a missing final slash is added (facts/modules 2.1).
        if self.kind == RegistryKind::Modules && !base.path().ends_with('/') {
            base.set_path(&format!("{}/", base.path()));
        }
        Ok((base, by))
    }
}

impl Reply {
    /// Whether the answer is 404.
    pub(super) fn is_not_found(&self) -> bool {
        self.answer.status == 404
    }

    /// The URL that answered, after redirects.
    pub(super) fn url(&self) -> RedactedUrl {
        RedactedUrl::of(&self.answer.final_url)
    }

    /// Refuses all other statuses.
    pub(super) fn expect(&self, expected: &'static [u16]) -> Result<(), CallError> {
        match self.answer.status {
            status if expected.contains(&status) => Ok(()),
            status @ (401 | 403) if !self.allows_token => {
                Err(CallError::Withheld { host: self.host.clone(), url: self.url(), status })
            }
            status @ (401 | 403) => Err(CallError::Unauthorized {
                host: self.host.clone(),
                url: self.url(),
                status,
                token_sent: self.answer.token_sent,
            }),
            status => Err(CallError::Status {
                what: self.what.clone(),
                url: self.url(),
                status,
                expected,
            }),
        }
    }

    /// The error for a body that cannot be parsed.
    pub(super) fn malformed(&self, source: JsonError) -> CallError {
        CallError::Malformed { what: self.what.clone(), url: self.url(), source }
    }
}
