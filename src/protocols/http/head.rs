//! Gets the size of a package with a HEAD request.

use reqwest::Method;
use reqwest::header::HeaderMap;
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
        let url = self.url_with_credentials(url);
        let _permit = Attempts::new(self, &url, RetryPolicy::none()).acquire_permit().await;

        let headers = HeaderMap::new();
        let outgoing = OutgoingRequest::get(&url, headers, bearer, max_redirects);
        let outgoing = OutgoingRequest { method: Method::HEAD, ..outgoing };
        let pending = send_following_redirects(self, self.package_pool(), &outgoing);
        let stream = with_timeout(self.request_timeout(), &url, pending).await;
        let response = stream.map_err(|error| error.into_error(1))?.response;

        if !response.status().is_success() {
            return Ok(None);
        }
        Ok(header_str(response.headers(), "content-length").and_then(|text| text.parse().ok()))
    }
}
