//! Gets documents: small responses, read into memory.

use std::time::Duration;

use reqwest::Method;
use reqwest::header::{ACCEPT, ACCEPT_ENCODING, HeaderMap, HeaderName, HeaderValue};
use url::Url;

use super::login::secrets_of;
use crate::http::answer::{text, texts};
use crate::http::client::Limits;
use crate::http::exchange::{AttemptError, Outgoing, Reply, exchange};
use crate::http::retry::is_passing_status;
use crate::http::tries::Tries;
use crate::http::{Answer, Client, Content, HttpError, RetryPolicy, TransportError, TransportKind};
use crate::secret::{RedactedUrl, Secret};

/// The body of an error response is only shown to the user, so the rest is not needed.
const ERROR_BODY_CAP: u64 = 64 << 10;

/// What to do if a body exceeds the limit without having announced it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Overflow {
    /// The request fails.
    #[default]
    Refuse,
    /// The body is cut off, as service discovery requires (facts/providers 1.9). A body that
    /// announces too many bytes is still refused.
    Cut,
}

#[derive(Debug, Clone)]
pub struct GetRequest<'a> {
    /// User information in the URL is sent as basic authentication, unless there is a token.
    pub url: Url,
    pub accept: Option<&'static str>,
    /// The token for the host of `url`.
    pub bearer: Option<&'a Secret>,
    /// Further headers. They are also sent to the targets of redirects, so they must not be secret.
    pub headers: Vec<(&'static str, String)>,
    /// The maximum size of the body in bytes.
    pub cap: u64,
    pub overflow: Overflow,
    pub max_redirects: usize,
    pub retry: RetryPolicy,
}

impl GetRequest<'_> {
    /// A request for `url` with a body of at most `cap` bytes, without a token, with up to ten
    /// redirects and no retries.
    pub fn new(url: Url, cap: u64) -> Self {
        Self {
            url,
            accept: None,
            bearer: None,
            headers: Vec::new(),
            cap,
            overflow: Overflow::Refuse,
            max_redirects: 10,
            retry: RetryPolicy::none(),
        }
    }

    fn outgoing(&self, method: Method, content: Content) -> Result<Outgoing<'_>, HttpError> {
        let mut headers = HeaderMap::new();
        if method == Method::GET {
            headers.insert(ACCEPT_ENCODING, HeaderValue::from_static("gzip"));
        }
        if let Some(accept) = self.accept {
            headers.insert(ACCEPT, HeaderValue::from_static(accept));
        }
        for (name, value) in &self.headers {
            let bad = || HttpError::BadHeader { name: (*name).to_owned() };
            let key = HeaderName::from_bytes(name.as_bytes()).map_err(|_| bad())?;
            headers.insert(key, HeaderValue::from_str(value).map_err(|_| bad())?);
        }
        let outgoing = Outgoing::get(&self.url, headers, self.bearer, self.max_redirects);
        Ok(Outgoing { method, content, ..outgoing })
    }
}

impl Client {
    /// Gets a document. After the last retry, any status is returned as a response.
    pub async fn get(&self, request: &GetRequest<'_>) -> Result<Answer, HttpError> {
        self.send(Method::GET, Content::Nothing, request).await
    }

    /// Like [`Self::get`], with another method and a body. Repeating the request must do no harm.
    pub async fn send(
        &self,
        method: Method,
        content: Content,
        request: &GetRequest<'_>,
    ) -> Result<Answer, HttpError> {
        let outgoing = request.outgoing(method, content)?;
        let mut tries = Tries::of(self, &request.url, request.retry);
        loop {
            let admission = tries.admission().await;
            let result = self.get_once(&outgoing, request).await;
            let pause = match &result {
                Ok(answer) if is_passing_status(answer.status) => {
                    let retry_after = answer.header("retry-after");
                    let error =
                        AttemptError::of_status(&answer.final_url, answer.status, retry_after);
                    tries.pause_after(&error)
                }
                Ok(_) => {
                    tries.succeeded();
                    None
                }
                Err(error) => tries.pause_after(error),
            };
            let Some(pause) = pause else {
                return result
                    .map(|answer| Answer { tries: tries.count, ..answer })
                    .map_err(|error| error.into_error(tries.count));
            };
            drop(admission);
            tokio::time::sleep(pause).await;
        }
    }

    async fn get_once(
        &self,
        outgoing: &Outgoing<'_>,
        request: &GetRequest<'_>,
    ) -> Result<Answer, AttemptError> {
        let limits = self.limits();
        let work = async {
            let reply = exchange(self, self.documents(), outgoing).await?;
            if outgoing.method == Method::HEAD {
                // Its `Content-Length` is that of a body which is not sent, so no limit applies.
                return Ok(without_body(&reply));
            }
            let mut answer = read_answer(reply, request.cap, request.overflow, limits).await?;
            let secrets = request.bearer.cloned().into_iter().chain(secrets_of(&request.url));
            for secret in secrets {
                if answer.is_success() {
                    secret.hide_if_in(&answer.body);
                } else {
                    // The body of an error is only used in messages.
                    answer.body = secret.masked_in(answer.body);
                }
            }
            Ok(answer)
        };
        let limit = self.request_timeout().map(|limit| limit + outgoing.time_to_send());
        within(limit, &request.url, work).await
    }
}

pub(super) async fn within<T>(
    limit: Option<Duration>,
    url: &Url,
    work: impl Future<Output = Result<T, AttemptError>>,
) -> Result<T, AttemptError> {
    let Some(limit) = limit else {
        return work.await;
    };
    tokio::time::timeout(limit, work).await.unwrap_or_else(|_| {
        let source = TransportError::timeout(TransportKind::TimedOut, limit);
        Err(AttemptError::Transport { url: RedactedUrl::of(url), source })
    })
}

/// Reads the body, up to its size limit.
pub(super) async fn read_answer(
    mut reply: Reply,
    cap: u64,
    overflow: Overflow,
    limits: Limits,
) -> Result<Answer, AttemptError> {
    let mut answer = without_body(&reply);
    if !answer.is_success() {
        // Report the status, even if the body is odd, endless or incomplete.
        answer.body = read_error_body(&mut reply, cap, limits).await;
        return Ok(answer);
    }
    if answer.content_length.is_some_and(|length| length > cap) {
        return Err(HttpError::TooLarge { url: RedactedUrl::of(&reply.url), cap }.into());
    }
    answer.body = read_body(&mut reply, cap, overflow, limits).await?;
    Ok(answer)
}

fn without_body(reply: &Reply) -> Answer {
    let headers = reply.response.headers();
    Answer {
        status: reply.response.status().as_u16(),
        final_url: reply.url.clone(),
        hops: reply.hops.clone(),
        content_type: text(headers, "content-type").map(str::to_owned),
        content_length: reply.length(),
        headers: texts(headers),
        body: Vec::new(),
        token_sent: reply.token_sent,
        tries: 1,
    }
}

async fn read_error_body(reply: &mut Reply, cap: u64, limits: Limits) -> Vec<u8> {
    let body = read_body(reply, cap.min(ERROR_BODY_CAP), Overflow::Cut, limits).await;
    body.unwrap_or_else(|error| {
        tracing::info!(
            "cannot read the body from `{}`: {}",
            RedactedUrl::of(&reply.url),
            error.reason()
        );
        Vec::new()
    })
}

async fn read_body(
    reply: &mut Reply,
    cap: u64,
    overflow: Overflow,
    limits: Limits,
) -> Result<Vec<u8>, AttemptError> {
    let mut body = Vec::new();
    let ends_with_connection = ends_with_connection(&reply.response);
    loop {
        let bytes = match reply.chunk(limits.silence).await {
            Ok(Some(bytes)) => bytes,
            Ok(None) => return Ok(body),
            // The parser of the document will notice if it is incomplete.
            Err(error) if ends_with_connection && error.is_end_of_input() => return Ok(body),
            Err(error) => return Err(error),
        };
        body.extend_from_slice(&bytes);
        if body.len() as u64 > cap {
            if overflow == Overflow::Refuse {
                return Err(HttpError::TooLarge { url: RedactedUrl::of(&reply.url), cap }.into());
            }
            body.truncate(usize::try_from(cap).unwrap_or(usize::MAX));
            return Ok(body);
        }
    }
}

/// Whether the body ends when the connection does, because nothing else marks its end (RFC 9112,
/// 6.3). Some servers close such connections without a TLS closure alert.
fn ends_with_connection(response: &reqwest::Response) -> bool {
    response.version() <= reqwest::Version::HTTP_11
        && response.content_length().is_none()
        && !response.headers().contains_key("transfer-encoding")
}
