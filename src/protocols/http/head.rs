//! Asks about a package without downloading it.

use reqwest::Method;
use reqwest::header::{HeaderMap, HeaderValue, RANGE};
use url::Url;

use provender_foundation::secret::Secret;

use crate::http::attempt::{OutgoingRequest, send_following_redirects};
use crate::http::client::Client;
use crate::http::error::HttpError;
use crate::http::get::with_timeout;
use crate::http::response::header_str;
use crate::http::retry::attempts::Attempts;
use crate::http::retry::policy::RetryPolicy;

impl Client {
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
        let pending = send_following_redirects(self, self.package_pool(), &outgoing);
        let stream = with_timeout(self.request_timeout(), &url, pending).await;
        let response = stream.map_err(|error| error.into_error(1))?.response;

        Ok(response.status().is_success().then(|| response.headers().clone()))
    }
}
