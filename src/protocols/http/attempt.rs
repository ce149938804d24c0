//! One attempt: a request, its redirects, and the head of the response.

use std::time::Duration;

use bytes::Bytes;
use reqwest::Method;
use reqwest::header::{
    ACCEPT_ENCODING, AUTHORIZATION, CONTENT_LENGTH, HeaderMap, HeaderValue, LOCATION,
};
use url::Url;

use provender_foundation::secret::{RedactedUrl, Secret};
use provender_foundation::task::{WaitGuard, boxed};

use crate::http::access::{SpecifiedBy, host_and_port};
use crate::http::basic_auth::{url_secrets, without_userinfo};
use crate::http::client::{Client, Pool};
use crate::http::error::HttpError;
use crate::http::origin;
use crate::http::request_body::RequestBody;
use crate::http::response::{GzipDecoder, header_str};
use crate::http::response_details::{ResponseDetails, SentAuthentication, starts_like_web_page};
use crate::http::transport_error::{TransportError, TransportErrorKind};
use crate::silence::OpenRequest;

pub(crate) struct OutgoingRequest<'a> {
    pub(crate) method: Method,
    pub(crate) url: &'a Url,
    pub(crate) headers: HeaderMap,
    pub(crate) bearer: Option<&'a Secret>,
    pub(crate) body: RequestBody,
    pub(crate) max_redirects: usize,
}

/// The slowest upload rate that the timeouts allow for.
pub(crate) const MIN_UPLOAD_BYTES_PER_SEC: u64 = 32 << 10;
/// The timeout of an upload whose caller watches its progress.
const MAX_MONITORED_UPLOAD: Duration = Duration::from_hours(24);

impl<'a> OutgoingRequest<'a> {
    pub(crate) fn get(
        url: &'a Url,
        headers: HeaderMap,
        bearer: Option<&'a Secret>,
        max_redirects: usize,
    ) -> Self {
        Self { method: Method::GET, url, headers, bearer, body: RequestBody::Empty, max_redirects }
    }

    /// The time that sending the body may take.
    pub(crate) fn upload_timeout(&self) -> Duration {
        if matches!(self.body, RequestBody::Monitored { .. }) {
            return MAX_MONITORED_UPLOAD;
        }

        Duration::from_secs(self.body.size() / MIN_UPLOAD_BYTES_PER_SEC)
    }
}

/// The head of the final response. The body has not been read yet.
pub(crate) struct ResponseStream {
    pub(crate) response: reqwest::Response,
    pub(crate) url: Url,
    /// All requested URLs, the final one last.
    pub(crate) redirect_chain: Vec<RedactedUrl>,
    /// Who chose the final URL.
    pub(crate) specified_by: SpecifiedBy,
    pub(crate) details: ResponseDetails,
    decoder: Option<GzipDecoder>,
    /// The first chunk of the body, if `reject_web_page` has read it. `chunk` returns it next.
    peeked: Option<Bytes>,
    /// The announced `Content-Length`. It is saved here because the value in `reqwest` shrinks as
    /// the body is read.
    length: Option<u64>,
    /// How long to wait for each chunk.
    stall_timeout: Duration,
}

impl ResponseStream {
    /// The response to a request for `url` without a token or redirects.
    pub(crate) fn new(client: &Client, response: reqwest::Response, url: Url) -> Self {
        Self {
            redirect_chain: vec![RedactedUrl::new(&url)],
            length: response.content_length(),
            details: ResponseDetails::new(response.status().as_u16(), response.headers(), &url),
            decoder: GzipDecoder::for_headers(response.headers()),
            response,
            url,
            specified_by: client.specified_by(),
            peeked: None,
            stall_timeout: client.stall_timeout(),
        }
    }

    /// Whether lengths and ranges in the headers refer to compressed bytes.
    pub(crate) fn is_compressed(&self) -> bool {
        self.decoder.is_some()
    }

    /// The length of the decoded body, if it is known in advance.
    pub(crate) fn content_length(&self) -> Option<u64> {
        if self.is_compressed() { None } else { self.length }
    }

    /// Fails if the body is a web page. Some servers label every file `text/html`, so the first
    /// bytes of the body must look like HTML too.
    pub(crate) async fn reject_web_page(&mut self) -> Result<(), HttpError> {
        if !self.details.is_html {
            return Ok(());
        }

        self.peeked = self.chunk().await?;
        if self.peeked.as_deref().is_some_and(starts_like_web_page) {
            return Err(HttpError::web_page(&self.url, &self.details));
        }
        Ok(())
    }

    /// The next part of the decoded body, which may be empty. Fails if the server stalls.
    pub(crate) async fn chunk(&mut self) -> Result<Option<Bytes>, HttpError> {
        if let Some(peeked) = self.peeked.take() {
            return Ok(Some(peeked));
        }

        let next = receive_with_timeout(self.response.chunk(), &self.url, self.stall_timeout);
        let Some(decoder) = &mut self.decoder else {
            return next.await;
        };

        let invalid =
            |source| HttpError::ContentEncoding { url: RedactedUrl::new(&self.url), source };
        if decoder.needs_input() {
            let Some(input) = next.await? else {
                decoder.finish().map_err(invalid)?;
                return Ok(None);
            };
            decoder.feed(input);
        }

        Ok(Some(decoder.decode_chunk().map_err(invalid)?))
    }
}

/// Sends `request` and follows redirects by the rules in the documentation of `http`.
#[boxed]
pub(crate) async fn send_following_redirects(
    client: &Client,
    pool: Pool,
    request: &OutgoingRequest<'_>,
) -> Result<ResponseStream, HttpError> {
    origin::check_scheme(request.url)?;

    let _waiting = waiting_for(request.url);
    let mut url = request.url.clone();
    let mut bearer = request.bearer;
    let mut specified_by = client.specified_by();
    let mut redirect_chain = vec![RedactedUrl::new(&url)];
    let mut has_left_allowed_paths = false;

    loop {
        let http_client = client.client_for(pool, &url, specified_by).await?;
        let timeout = client.options().head_timeout() + request.upload_timeout();
        let response = send(request, &http_client, &url, bearer, timeout).await;
        let response = name_proxy(response, client, &url).await?;

        let Some(mut target) = redirect_location(&response, &url, &request.method)? else {
            let mut stream = ResponseStream::new(client, response, url);
            stream.details.is_redirected = !origin::is_same_origin(request.url, &stream.url);
            stream.details.proxy = client.proxy_for(&stream.url).cloned();
            stream.details.sent = if bearer.is_some() {
                SentAuthentication::Token
            } else {
                client.sent_login(&stream.url)
            };
            if !stream.details.is_redirected {
                stream.details.netrc = client.netrc_name().map(str::to_owned);
                stream.details.has_left_allowed_paths = has_left_allowed_paths;
            }

            return Ok(ResponseStream { redirect_chain, specified_by, ..stream });
        };

        redirect_chain.push(RedactedUrl::new(&target));
        if redirect_chain.len() > request.max_redirects + 1 {
            let limit = request.max_redirects;
            return Err(HttpError::TooManyRedirects { limit, redirect_chain });
        }

        if !origin::is_same_origin(&url, &target) {
            specified_by = SpecifiedBy::ThirdParty;
            // Once dropped, the token is never sent again, even if a later redirect leads back to
            // its host.
            bearer = None;
        } else if client.leaves_allowed_paths(&url, &target) {
            has_left_allowed_paths = true;
            bearer = None;
            // A relative target inherits the login in `url`. That is right only for the source's own
            // login, which its author knows anyway (promise 6).
            if client.is_machine_login(&target) {
                target = without_userinfo(&target);
            }
        }
        url = target;
    }
}

/// Shows "waiting for HOST" in the progress display until the guard is dropped.
pub(crate) fn waiting_for(url: &Url) -> WaitGuard {
    WaitGuard::new(format!("waiting for {}", host_and_port(url).unwrap_or_default()))
}

/// Adds the proxy of the request to a network error. If the proxy refused the tunnel, asks it again
/// to learn the status.
pub(crate) async fn name_proxy<T>(
    result: Result<T, HttpError>,
    client: &Client,
    target: &Url,
) -> Result<T, HttpError> {
    const TIMEOUT: Duration = Duration::from_secs(5);
    let Some(proxy) = client.proxy_for(target) else { return result };
    let Err(HttpError::Transport { url, attempts, source }) = result else { return result };

    let mut response = None;
    if matches!(source.kind, TransportErrorKind::Proxy | TransportErrorKind::ProxyRefused(_)) {
        let probe = Box::pin(proxy.probe_tunnel(target));
        response = tokio::time::timeout(TIMEOUT, probe).await.ok().flatten();
    }
    Err(HttpError::Transport { url, attempts, source: source.through_proxy(proxy, response) })
}

/// The target of a redirect. `None` for other responses, for a redirect without `Location`, and for
/// a redirect that would change the method to GET.
fn redirect_location(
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
        Some(location) => origin::redirect_target(url, location.as_bytes()).map(Some),
        None => Ok(None),
    }
}

async fn send(
    request: &OutgoingRequest<'_>,
    client: &reqwest::Client,
    url: &Url,
    token: Option<&Secret>,
    timeout: Duration,
) -> Result<reqwest::Response, HttpError> {
    let method = request.method.clone();
    let mut headers = request.headers.clone();
    headers.entry(ACCEPT_ENCODING).or_insert(HeaderValue::from_static("identity"));

    let mut target = url.clone();
    if let Some(token) = token {
        headers.insert(AUTHORIZATION, bearer_header(token)?);
        // User information in the URL would add a second `Authorization` header.
        target = without_userinfo(url);
    }

    tracing::info!("{method} `{}`", RedactedUrl::new(url));
    let mut pending = client.request(method, target).headers(headers);
    if !matches!(request.body, RequestBody::Empty) {
        // Set the length explicitly, because `reqwest` does not know the size of a streamed body.
        pending = pending.header(CONTENT_LENGTH, request.body.size());
        pending = pending.body(request.body.to_reqwest());
    }

    let response = receive_with_timeout(pending.send(), url, timeout).await?;

    for secret in token.cloned().into_iter().chain(url_secrets(url)) {
        response.headers().values().for_each(|value| secret.register_if_in(value.as_bytes()));
    }

    log_head(&response, url);
    Ok(response)
}

/// The `Authorization` header with the bytes of `token`. The tools send a token that is not ASCII as
/// UTF-8, too. Fails for an ASCII control character other than a tab.
fn bearer_header(token: &Secret) -> Result<HeaderValue, HttpError> {
    let mut value = HeaderValue::from_bytes(format!("Bearer {}", token.expose()).as_bytes())
        .map_err(|_| HttpError::BadHeader { name: AUTHORIZATION.to_string() })?;
    value.set_sensitive(true);
    Ok(value)
}

/// Waits for the next part of a response, for at most `timeout`.
pub(crate) async fn receive_with_timeout<T>(
    part: impl Future<Output = Result<T, reqwest::Error>>,
    url: &Url,
    timeout: Duration,
) -> Result<T, HttpError> {
    let request = OpenRequest::new(|| host_and_port(url).unwrap_or_default());
    let source = match tokio::time::timeout(timeout, part).await {
        Ok(Ok(part)) => {
            request.record_response();
            return Ok(part);
        }
        Ok(Err(error)) => TransportError::from_reqwest(&error),
        Err(_) => TransportError::timeout(TransportErrorKind::Stalled, timeout),
    };
    Err(HttpError::transport(url, source))
}

/// The headers that help with debugging and are not meant for secrets.
const LOGGED_HEADERS: [&str; 12] = [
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
    tracing::info!("{status} from `{}` ({:?})", RedactedUrl::new(url), response.version());

    for name in LOGGED_HEADERS {
        if let Some(value) = header_str(response.headers(), name) {
            tracing::debug!("  {name}: {value}");
        }
    }
}
