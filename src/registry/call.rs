//! One API call to a provider or module registry. Finds the registry by service discovery and sends
//! the token of its host.

use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use url::Url;

use crate::address::Hostname;
use crate::document::JsonError;
use crate::failure::{Diagnostic, ExitCode, ResultExt, Scope, hint};
use crate::http::{
    Answer, Client, GetRequest, RetryPolicy, SpecifiedBy, allow_hint, is_same_realm, place_of,
};
use crate::registry::registry_error::{protocol_violation, token_hint};
use crate::registry::{DiscoveryClient, RegistryKind};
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
    pub(super) fn call<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Reply, Diagnostic>> {
        // Boxed, because the nested futures would otherwise exceed the compiler's limit for type
        // depth.
        self.answer(call).boxed()
    }

    async fn answer(&self, call: Call<'_>) -> Result<Reply, Diagnostic> {
        let (base, by) = self.base(call.host).await.map_err(|error| {
            let (kind, host) = (self.kind.of_one(), call.host);
            error
                .with_scope(Scope::Host)
                .context(format!("cannot find the {kind} registry of `{host}`"))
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
    ) -> Result<Vec<u8>, Diagnostic> {
        let request = GetRequest::new(url.clone(), cap);
        let answer = self.get(request, SpecifiedBy::Others, what).await?;
        match answer.status {
            200 => Ok(answer.body),
            _ => Err(unexpected_status(&answer, what, &[200])),
        }
    }

    async fn get(
        &self,
        request: GetRequest<'_>,
        by: SpecifiedBy,
        what: &str,
    ) -> Result<Answer, Diagnostic> {
        let request = GetRequest { retry: self.retry, ..request };
        let http = self.http.specified_by(by);
        http.get(&request).await.with_context(|| format!("cannot get {what}"))
    }

    /// The URL of the service, and who named it.
    async fn base(&self, host: &Hostname) -> Result<(Url, SpecifiedBy), Diagnostic> {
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
    pub(super) fn expect(&self, expected: &'static [u16]) -> Result<(), Diagnostic> {
        match self.answer.status {
            status if expected.contains(&status) => Ok(()),
            401 | 403 => Err(self.unauthorized()),
            _ => Err(unexpected_status(&self.answer, &self.what, expected)),
        }
    }

    fn unauthorized(&self) -> Diagnostic {
        let host = &self.host;
        let response = format!("{} from `{}`", self.answer.status, self.url());
        let error = |problem| ExitCode::Authentication.error(format!("host `{host}` {problem}"));
        if !self.allows_token {
            let problem = format!(
                "requires credentials ({response}), but none are sent to addresses that come from a mirror"
            );
            return error(problem).with_hints(place_of(&host.url("/")).map(|it| allow_hint(&it)));
        }
        if self.answer.token_sent {
            let reason =
                hint!("the token for `{host}` may have expired or lack access to this address");
            return error(format!("rejected its credentials ({response})"))
                .hint(reason.and(token_hint(host)));
        }
        error(format!("requires credentials ({response}), but none are configured"))
            .hint(token_hint(host))
    }

    /// The error for a body that cannot be parsed.
    pub(super) fn malformed(&self, cause: &JsonError) -> Diagnostic {
        let (what, url) = (&self.what, self.url());
        protocol_violation(format!("the registry's answer for {what} (`{url}`) is malformed"))
            .caused_by(cause)
    }
}

/// The error for a status that has no meaning in the protocol.
fn unexpected_status(answer: &Answer, what: &str, expected: &[u16]) -> Diagnostic {
    let (status, url) = (answer.status, RedactedUrl::of(&answer.final_url));
    let expected = expected.iter().map(ToString::to_string).collect::<Vec<_>>().join(" or ");
    let message =
        format!("the registry answered {status} for {what} (`{url}`), expected {expected}");
    ExitCode::Remote.error(message).hint(match status {
        429 => "the registry limits requests; try again later or with a lower `--jobs`",
        300..=499 => "check the registry's URL, and that the address exists there",
        _ => "the registry has a problem; try again later",
    })
}
