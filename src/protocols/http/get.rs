//! Gets documents, which are small responses that are read into memory, or only the head of a
//! response.

use std::time::Duration;

use reqwest::Method;
use reqwest::header::{ACCEPT, ACCEPT_ENCODING, HeaderMap, HeaderName, HeaderValue, RANGE};
use url::Url;

use provender_foundation::secret::{RedactedUrl, Secret};
use provender_foundation::task::boxed;

use crate::http::attempt::{
    OutgoingRequest, ResponseStream, send_following_redirects, waiting_for,
};
use crate::http::basic_auth::url_secrets;
use crate::http::client::{Client, Pool};
use crate::http::error::HttpError;
use crate::http::request_body::RequestBody;
use crate::http::response::{Response, header_pairs, header_str};
use crate::http::response_details::{refusal_reason, sent_secrets};
use crate::http::retry::{Attempts, RetryPolicy, is_transient_status};
use crate::http::transport_error::{TransportError, TransportErrorKind};

/// How much of an error response is read. The body is only used in messages, so the rest is not
/// needed.
pub(crate) const MAX_ERROR_BODY_SIZE: u64 = 64 << 10;

/// What to do if a body exceeds the limit without having announced it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum OverflowPolicy {
    /// The request fails.
    #[default]
    Fail,
    /// The body is cut off at the limit. A body that announces too many bytes is still refused.
    Truncate,
}

/// A request for a document: a response that is small enough to read into memory.
#[derive(Debug, Clone)]
pub struct DocumentRequest<'a> {
    /// User information in the URL is sent as basic authentication, unless there is a token.
    pub url: Url,
    /// The media types for the `Accept` header.
    pub accept: Option<&'static str>,
    /// The token for the host of `url`.
    pub bearer: Option<&'a Secret>,
    /// Further headers. They are also sent to the targets of redirects, so they may be secret only
    /// if `max_redirects` is 0.
    pub headers: Vec<(&'a str, String)>,
    /// The maximum size of the body in bytes.
    pub max_size: u64,
    /// What happens to a body that exceeds the size limit.
    pub overflow: OverflowPolicy,
    /// A longer redirect chain is an error.
    pub max_redirects: usize,
    /// How often to try again after a transient error.
    pub retry: RetryPolicy,
    /// Whether the caller can do without the response. Such a request is sent once, and does not wait
    /// for the end of a rate limit that other requests have met.
    pub has_fallback: bool,
    /// Added to the timeout for the whole document, if it is known to be large. Such a document is
    /// requested over HTTP/1.1.
    pub extra_timeout: Duration,
}

impl DocumentRequest<'_> {
    /// A request for `url` with a body of at most `max_size` bytes, without a token, with up to ten
    /// redirects and no retries.
    pub fn new(url: Url, max_size: u64) -> Self {
        Self {
            url,
            accept: None,
            bearer: None,
            headers: Vec::new(),
            max_size,
            overflow: OverflowPolicy::Fail,
            max_redirects: 10,
            retry: RetryPolicy::none(),
            has_fallback: false,
            extra_timeout: Duration::ZERO,
        }
    }

    fn to_outgoing(
        &self,
        method: Method,
        body: RequestBody,
    ) -> Result<OutgoingRequest<'_>, HttpError> {
        let mut headers = HeaderMap::new();
        if method == Method::GET {
            headers.insert(ACCEPT_ENCODING, HeaderValue::from_static("gzip"));
        }
        if let Some(accept) = self.accept {
            headers.insert(ACCEPT, HeaderValue::from_static(accept));
        }

        for (name, value) in &self.headers {
            let header_error = || HttpError::BadHeader { name: (*name).to_owned() };
            let key = HeaderName::from_bytes(name.as_bytes()).map_err(|_| header_error())?;
            // The value may be a token, which need not be ASCII.
            let value = HeaderValue::from_bytes(value.as_bytes()).map_err(|_| header_error())?;
            headers.insert(key, value);
        }

        let outgoing = OutgoingRequest::get(&self.url, headers, self.bearer, self.max_redirects);
        Ok(OutgoingRequest { method, body, ..outgoing })
    }
}

impl Client {
    /// Gets a document. After the last retry, any status is returned as a response.
    ///
    /// Fails if the URL or a redirect is not allowed, a network error outlasts the retries, or the
    /// body is larger than the request accepts.
    pub async fn get(&self, request: &DocumentRequest<'_>) -> Result<Response, HttpError> {
        self.send(Method::GET, RequestBody::Empty, request).await
    }

    /// Like [`Self::get`], with another method and a body. The request must be idempotent.
    ///
    /// Fails like [`Self::get`], and if a file of the body cannot be read.
    #[boxed]
    pub async fn send(
        &self,
        method: Method,
        body: RequestBody,
        request: &DocumentRequest<'_>,
    ) -> Result<Response, HttpError> {
        let outgoing = request.to_outgoing(method, body)?;
        if request.has_fallback {
            return self.get_once(&outgoing, request).await;
        }

        let mut attempts = Attempts::new(self, &request.url, request.retry);

        loop {
            let permit = attempts.acquire_permit().await;
            let result = self.get_once(&outgoing, request).await;

            let delay = match &result {
                Ok(response) if is_transient_status(response.status) => {
                    let error = HttpError::from_status(&response.final_url, &response.details);
                    attempts.record_failure(&permit, &error)
                }
                Ok(_) => {
                    attempts.record_success();
                    None
                }
                Err(error) => attempts.record_failure(&permit, error),
            };
            let Some(delay) = delay else {
                return result.map_err(|error| error.after_attempts(attempts.count));
            };

            drop(permit);
            tokio::time::sleep(delay).await;
        }
    }

    async fn get_once(
        &self,
        outgoing: &OutgoingRequest<'_>,
        request: &DocumentRequest<'_>,
    ) -> Result<Response, HttpError> {
        let _waiting = waiting_for(&request.url);

        // Upload files and download large documents over HTTP/1.1. Over HTTP/2, a ping or its pong
        // would queue behind a slow transfer, time out, and close the connection.
        let is_large = match outgoing.body {
            RequestBody::Empty | RequestBody::Bytes(_) => !request.extra_timeout.is_zero(),
            RequestBody::File { .. } | RequestBody::Monitored { .. } => true,
        };
        let pool = if is_large { Pool::Packages } else { Pool::Documents };

        let work = async {
            let stream = send_following_redirects(self, pool, outgoing).await?;
            if outgoing.method == Method::HEAD {
                // `Content-Length` describes a body that is not sent, so no size limit applies.
                return Ok(response_without_body(&stream));
            }

            let mut response = read_response(stream, request.max_size, request.overflow).await?;

            if response.is_success() {
                let secrets = request.bearer.cloned().into_iter().chain(url_secrets(&request.url));
                secrets.for_each(|secret| secret.register_if_in(&response.body));
                return Ok(response);
            }

            // Further headers may have secrets that only the caller knows.
            let secrets = sent_secrets(&response, &request.url, request.bearer);
            if request.headers.is_empty() {
                response.details.reason = refusal_reason(&response, &request.url, &secrets);
            }

            // The body of an error is only used in messages, so masking a secret in it breaks
            // nothing.
            for secret in secrets {
                response.body = secret.redact_bytes(response.body);
            }
            Ok(response)
        };

        let extra = outgoing.upload_timeout() + request.extra_timeout;
        let timeout = self.options().request_timeout.map(|timeout| timeout.saturating_add(extra));
        with_timeout(timeout, &request.url, work).await
    }

    /// The size of the package at `url`, if its server announces it. Uses the same credentials as a
    /// download, and does not retry.
    ///
    /// Fails if the URL or a redirect is not allowed, or no response arrives. An error status gives
    /// `None`.
    pub async fn content_length(
        &self,
        url: &Url,
        bearer: Option<&Secret>,
        max_redirects: usize,
    ) -> Result<Option<u64>, HttpError> {
        let headers =
            self.probe(Method::HEAD, url, HeaderMap::new(), bearer, max_redirects).await?;
        Ok(headers.and_then(|headers| header_str(&headers, "content-length")?.parse().ok()))
    }

    /// Whether the package at `url` can be downloaded. Requests its first byte, because a signed URL may
    /// refuse HEAD.
    ///
    /// Fails like [`Self::content_length`].
    pub async fn has_package(&self, url: &Url, max_redirects: usize) -> Result<bool, HttpError> {
        let headers = HeaderMap::from_iter([(RANGE, HeaderValue::from_static("bytes=0-0"))]);
        Ok(self.probe(Method::GET, url, headers, None, max_redirects).await?.is_some())
    }

    /// The headers of the response, whose body is not read; `None` for an error status.
    async fn probe(
        &self,
        method: Method,
        url: &Url,
        headers: HeaderMap,
        bearer: Option<&Secret>,
        max_redirects: usize,
    ) -> Result<Option<HeaderMap>, HttpError> {
        let url = self.url_with_credentials(url);
        let _permit = Attempts::new(self, &url, RetryPolicy::none()).acquire_permit().await;

        let outgoing = OutgoingRequest::get(&url, headers, bearer, max_redirects);
        let outgoing = OutgoingRequest { method, ..outgoing };
        let pending = send_following_redirects(self, Pool::Packages, &outgoing);
        let response = with_timeout(self.options().request_timeout, &url, pending).await?.response;

        Ok(response.status().is_success().then(|| response.headers().clone()))
    }
}

pub(crate) async fn with_timeout<T>(
    timeout: Option<Duration>,
    url: &Url,
    work: impl Future<Output = Result<T, HttpError>>,
) -> Result<T, HttpError> {
    let Some(timeout) = timeout else {
        return work.await;
    };

    tokio::time::timeout(timeout, work).await.unwrap_or_else(|_| {
        let source = TransportError::timeout(TransportErrorKind::TimedOut, timeout);
        Err(HttpError::transport(url, source))
    })
}

/// Reads the body, up to its size limit.
pub(crate) async fn read_response(
    mut stream: ResponseStream,
    max_size: u64,
    overflow: OverflowPolicy,
) -> Result<Response, HttpError> {
    let mut response = response_without_body(&stream);
    if !response.is_success() {
        // Report the status, even if the body is odd, endless or incomplete.
        response.body = read_error_body(&mut stream, max_size).await;
        return Ok(response);
    }

    if stream.content_length().is_some_and(|length| length > max_size) {
        return Err(HttpError::too_large(&stream.url, max_size));
    }

    response.body = read_body(&mut stream, max_size, overflow).await?;
    Ok(response)
}

fn response_without_body(stream: &ResponseStream) -> Response {
    let headers = stream.response.headers();
    Response {
        status: stream.response.status().as_u16(),
        final_url: stream.url.clone(),
        redirect_chain: stream.redirect_chain.clone(),
        content_type: header_str(headers, "content-type").map(str::to_owned),
        headers: header_pairs(headers),
        body: Vec::new(),
        details: stream.details.clone(),
    }
}

async fn read_error_body(stream: &mut ResponseStream, max_size: u64) -> Vec<u8> {
    let body = read_body(stream, max_size.min(MAX_ERROR_BODY_SIZE), OverflowPolicy::Truncate).await;
    body.unwrap_or_else(|error| {
        let url = RedactedUrl::new(&stream.url);
        tracing::info!("cannot read the body from `{url}`: {}", error.reason());
        Vec::new()
    })
}

async fn read_body(
    stream: &mut ResponseStream,
    max_size: u64,
    overflow: OverflowPolicy,
) -> Result<Vec<u8>, HttpError> {
    let mut body = Vec::new();
    let ends_with_connection = ends_with_connection(&stream.response);

    loop {
        let bytes = match stream.chunk().await {
            Ok(Some(bytes)) => bytes,
            Ok(None) => return Ok(body),
            // The parser of the document will notice if it is incomplete.
            Err(error) if ends_with_connection && error.is_unexpected_eof() => return Ok(body),
            Err(error) => return Err(error),
        };

        body.extend_from_slice(&bytes);
        if body.len() as u64 > max_size {
            if overflow == OverflowPolicy::Fail {
                return Err(HttpError::too_large(&stream.url, max_size));
            }
            body.truncate(usize::try_from(max_size).unwrap_or(usize::MAX));
            return Ok(body);
        }
    }
}

/// Whether the body ends when the connection does, because nothing else marks its end (RFC 9112,
/// 6.3). Some servers close such connections without a TLS closure alert.
pub(crate) fn ends_with_connection(response: &reqwest::Response) -> bool {
    response.version() <= reqwest::Version::HTTP_11
        && response.content_length().is_none()
        && !response.headers().contains_key("transfer-encoding")
}
