//! Download URLs that expire.
//!
//! Some sources sign each URL for a short time, Artifactory for 90 seconds. The tools ask for a URL
//! just before they use it, but ours can wait in a queue. So a source is asked again if its URL is
//! refused.

use std::fmt;

use async_trait::async_trait;
use url::Url;

use provender_foundation::diagnostic::Diagnostic;

/// Gets a new download URL from the registry or mirror that issued the first one, which may have
/// expired.
#[async_trait]
pub trait UrlRenewal: fmt::Debug + Send + Sync {
    /// Requests the URL of the same package again, without using a cached response.
    ///
    /// Fails if the request fails, or the source no longer offers the same package.
    async fn renew(&self) -> Result<Url, Diagnostic>;
}

/// Whether a server may respond with `status` because the signature of a URL has expired. Servers
/// differ: S3 and Azure send 403, Google Cloud Storage 400, and others 401, 404 or 410.
pub fn may_be_expired(status: u16) -> bool {
    matches!(status, 400 | 401 | 403 | 404 | 410)
}
