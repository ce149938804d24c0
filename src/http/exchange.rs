//! One attempt: a request, its redirects, and the head of the response.

use std::time::{Duration, SystemTime};

use bytes::Bytes;
use reqwest::Method;
use reqwest::header::{
    ACCEPT_ENCODING, AUTHORIZATION, CONTENT_LENGTH, HeaderMap, HeaderValue, LOCATION,
};
use url::Url;

use crate::http::answer::text;
use crate::http::client::Pool;
use crate::http::encoding::Gunzip;
use crate::http::login::secrets_of;
use crate::http::realm;
use crate::http::retry::{asked_wait, is_passing_status};
use crate::http::{Client, Content, HttpError, SpecifiedBy, TransportError, TransportKind};
use crate::secret::{RedactedUrl, Secret};

pub(super) struct Outgoing<'a> {
    pub(super) method: Method,
    pub(super) url: &'a Url,
    pub(super) headers: HeaderMap,
    pub(super) bearer: Option<&'a Secret>,
    pub(super) content: Content,
    pub(super) max_redirects: usize,
}

/// Slower connections need too long for large packages.
pub(super) const SLOWEST_UPLOAD: u64 = 32 << 10;

impl<'a> Outgoing<'a> {
    pub(super) fn get(
        url: &'a Url,
        headers: HeaderMap,
        bearer: Option<&'a Secret>,
        max_redirects: usize,
    ) -> Self {
        Self { method: Method::GET, url, headers, bearer, content: Content::Nothing, max_redirects }
    }

    /// The time that sending the body may take.
    pub(super) fn time_to_send(&self) -> Duration {
        Duration::from_secs(self.content.size() / SLOWEST_UPLOAD)
    }
}

/// The head of the final response. The body has not been read yet.
pub(super) struct Reply {
    pub(super) response: reqwest::Response,
    pub(super) url: Url,
    /// All requested URLs, the final one last.
    pub(super) hops: Vec<RedactedUrl>,
    pub(super) token_sent: bool,
    /// Who chose the final URL.
    pub(super) by: SpecifiedBy,
    gunzip: Option<Gunzip>,
}

impl Reply {
    /// The response to a request for `url` without a token or redirects.
    pub(super) fn new(response: reqwest::Response, url: Url, by: SpecifiedBy) -> Self {
        let gunzip = Gunzip::for_headers(response.headers());
        Self { hops: vec![RedactedUrl::of(&url)], response, url, token_sent: false, by, gunzip }
    }

    /// Whether lengths and ranges in the headers refer to compressed bytes.
    pub(super) fn is_compressed(&self) -> bool {
        self.gunzip.is_some()
    }

    /// The length of the decoded body, if it is known in advance.
    pub(super) fn length(&self) -> Option<u64> {
        self.response.content_length().filter(|_| !self.is_compressed())
    }

    /// The next part of the decoded body, which may be empty. Waits for at most `silence`.
    pub(super) async fn chunk(&mut self, silence: Duration) -> Result<Option<Bytes>, AttemptError> {
        let next = receive(self.response.chunk(), &self.url, TransportKind::Stalled, silence);
        let Some(gunzip) = &mut self.gunzip else {
            return next.await;
        };
        let invalid =
            |source| HttpError::ContentEncoding { url: RedactedUrl::of(&self.url), source };
        if gunzip.needs_input() {
            let Some(input) = next.await? else {
                gunzip.finish().map_err(invalid)?;
                return Ok(None);
            };
            gunzip.feed(input);
        }
        Ok(Some(gunzip.step().map_err(invalid)?))
    }
}

/// Why an attempt failed.
#[derive(Debug)]
pub(super) enum AttemptError {
    /// A retry may help, depending on the kind.
    Transport { url: RedactedUrl, source: TransportError },
    /// An unexpected status, and the wait that the server requests.
    Status { url: RedactedUrl, status: u16, asked: Option<Duration> },
    /// A retry would fail in the same way.
    Final(HttpError),
}

impl AttemptError {
    /// The error that an answer with `status` and this `Retry-After` is.
    pub(super) fn of_status(url: &Url, status: u16, retry_after: Option<&str>) -> Self {
        let asked = asked_wait(status, retry_after, SystemTime::now());
        Self::Status { url: RedactedUrl::of(url), status, asked }
    }

    pub(super) fn is_passing(&self) -> bool {
        match self {
            Self::Transport { source, .. } => source.kind().is_passing(),
            Self::Status { status, .. } => is_passing_status(*status),
            Self::Final(_) => false,
        }
    }

    pub(super) fn asked_wait(&self) -> Option<Duration> {
        match self {
            Self::Status { asked, .. } => *asked,
            Self::Transport { .. } | Self::Final(_) => None,
        }
    }

    /// Whether the host has too many requests, and not another problem.
    pub(super) fn is_rate_limit(&self) -> bool {
        match self {
            Self::Status { status, asked, .. } => *status == 429 || asked.is_some(),
            Self::Transport { .. } | Self::Final(_) => false,
        }
    }

    /// Whether the only problem was that the connection ended.
    pub(super) fn is_end_of_input(&self) -> bool {
        match self {
            Self::Transport { source, .. } => source.is_end_of_input(),
            Self::Status { .. } | Self::Final(_) => false,
        }
    }

    /// The error to return after `tries` attempts.
    pub(super) fn into_error(self, tries: u32) -> HttpError {
        match self {
            Self::Transport { url, source } => HttpError::Transport { url, tries, source },
            Self::Status { url, status, .. } => HttpError::UnexpectedStatus { url, status, tries },
            Self::Final(error) => error,
        }
    }

    /// The reason, for the log message before a retry.
    pub(super) fn reason(&self) -> String {
        match self {
            Self::Transport { source, .. } => source.to_string(),
            Self::Status { status, .. } => format!("status {status}"),
            Self::Final(error) => error.to_string(),
        }
    }
}

impl<E: Into<HttpError>> From<E> for AttemptError {
    fn from(error: E) -> Self {
        Self::Final(error.into())
    }
}

/// Sends `request` and follows redirects according to the rules in the module's documentation.
pub(super) async fn exchange(
    client: &Client,
    pool: &Pool,
    request: &Outgoing<'_>,
) -> Result<Reply, AttemptError> {
    realm::check_scheme(request.url)?;
    let mut url = request.url.clone();
    let mut bearer = request.bearer;
    let mut by = client.by();
    let mut hops = vec![RedactedUrl::of(&url)];
    loop {
        let sender = client.client_for(pool, &url, by).await?;
        let limit = client.limits().head + request.time_to_send();
        let response = send(request, &sender, &url, bearer, limit).await?;
        let Some(target) = redirect(&response, &url, &request.method)? else {
            return Ok(Reply {
                hops,
                token_sent: bearer.is_some(),
                ..Reply::new(response, url, by)
            });
        };
        hops.push(RedactedUrl::of(&target));
        if hops.len() > request.max_redirects + 1 {
            return Err(HttpError::TooManyRedirects { limit: request.max_redirects, hops }.into());
        }
        if !realm::is_same(&url, &target) {
            by = SpecifiedBy::Others;
            // Once dropped, the token is never sent again, even if a later redirect leads back to
            // its host.
            bearer = None;
        }
        url = target;
    }
}

/// The target of a redirect. A redirect without `Location` is treated like any other response, and so is
/// one that would turn another method into GET.
fn redirect(
    response: &reqwest::Response,
    url: &Url,
    method: &Method,
) -> Result<Option<Url>, HttpError> {
    let is_redirect = match response.status().as_u16() {
        301..=303 => [Method::GET, Method::HEAD].contains(method),
        status => matches!(status, 307 | 308),
    };
    if !is_redirect {
        return Ok(None);
    }
    match response.headers().get(LOCATION) {
        Some(location) => realm::redirect_target(url, location.as_bytes()).map(Some),
        None => Ok(None),
    }
}

async fn send(
    request: &Outgoing<'_>,
    client: &reqwest::Client,
    url: &Url,
    token: Option<&Secret>,
    limit: Duration,
) -> Result<reqwest::Response, AttemptError> {
    let (method, mut headers) = (request.method.clone(), request.headers.clone());
    headers.entry(ACCEPT_ENCODING).or_insert(HeaderValue::from_static("identity"));
    let mut target = url.clone();
    if let Some(token) = token {
        headers.insert(AUTHORIZATION, bearer_header(token)?);
        // User information in the URL would add a second `Authorization` header.
        let _ = target.set_username("");
        let _ = target.set_password(None);
    }
    tracing::info!("{method} `{}`", RedactedUrl::of(url));
    let mut sending = client.request(method, target).headers(headers);
    if !matches!(request.content, Content::Nothing) {
        // The library does not know the size of a stream.
        sending = sending.header(CONTENT_LENGTH, request.content.size());
        sending = sending.body(request.content.body());
    }
    let sending = sending.send();
    let response = receive(sending, url, TransportKind::Stalled, limit).await?;
    for secret in token.cloned().into_iter().chain(secrets_of(url)) {
        response.headers().values().for_each(|value| secret.hide_if_in(value.as_bytes()));
    }
    log_head(&response, url);
    Ok(response)
}

fn bearer_header(token: &Secret) -> Result<HeaderValue, HttpError> {
    let mut value = HeaderValue::from_str(&format!("Bearer {}", token.expose()))
        .map_err(|_| HttpError::BadHeader { name: AUTHORIZATION.to_string() })?;
    value.set_sensitive(true);
    Ok(value)
}

/// Waits for the next part of a response, for at most `limit`.
pub(super) async fn receive<T>(
    part: impl Future<Output = Result<T, reqwest::Error>>,
    url: &Url,
    kind: TransportKind,
    limit: Duration,
) -> Result<T, AttemptError> {
    let fault = |source| AttemptError::Transport { url: RedactedUrl::of(url), source };
    match tokio::time::timeout(limit, part).await {
        Ok(Ok(part)) => Ok(part),
        Ok(Err(error)) => Err(fault(TransportError::of(&error))),
        Err(_) => Err(fault(TransportError::timeout(kind, limit))),
    }
}

/// The headers that help with debugging and are not meant for secrets.
const SHOWN_HEADERS: [&str; 12] = [
    "accept-ranges",
    "age",
    "content-encoding",
    "content-length",
    "content-range",
    "content-type",
    "date",
    "etag",
    "last-modified",
    "retry-after",
    "server",
    "via",
];

fn log_head(response: &reqwest::Response, url: &Url) {
    let status = response.status().as_u16();
    tracing::info!("{status} from `{}` ({:?})", RedactedUrl::of(url), response.version());
    for name in SHOWN_HEADERS {
        if let Some(value) = text(response.headers(), name) {
            tracing::debug!("  {name}: {value}");
        }
    }
}
