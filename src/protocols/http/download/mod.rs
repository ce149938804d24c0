//! Downloads of packages, which are written to disk and hashed while they arrive.
//!
//! `transfer` makes the attempts of a request. They `resume` after an interruption, use parallel
//! `ranges` on a slow connection, and ask for the renewal of an expired URL.

pub(super) mod hashing_writer;
pub(super) mod ranges;
mod resume;
pub(super) mod speed_monitor;
mod transfer;

use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;
use futures_util::future::BoxFuture;
use url::Url;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::TempFile;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::secret::{RedactedUrl, Secret};
use provender_foundation::task::boxed;

use crate::http::client::Client;
use crate::http::download::ranges::RangeSource;
use crate::http::download::transfer::Transfer;
use crate::http::error::HttpError;
use crate::http::retry::RetryPolicy;

/// Receives the progress of a download.
pub trait DownloadProgress: Send + Sync {
    /// The server announced a total of `bytes`. Called again whenever the download starts over.
    fn set_total(&self, bytes: u64);

    /// `bytes` more have arrived.
    fn advance(&self, bytes: u64);

    /// The download continues a partial file from an earlier run, which already has `bytes`.
    fn resume(&self, bytes: u64) {
        self.advance(bytes);
    }

    /// The download starts over from 0 bytes.
    fn restart(&self);

    /// Reports that the server may accept range requests, so that the receiver can fetch other
    /// parts early. Called with the current offset, and only for downloads with a known digest.
    fn on_ranges_available(&self, _source: RangeSource, _offset: u64) {}

    /// Waits until `wait` is done. An implementation can let other tasks run in the meantime.
    fn while_waiting<'a>(&'a self, wait: BoxFuture<'a, ()>) -> BoxFuture<'a, ()> {
        wait
    }
}

/// Ignores all progress.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoProgress;

impl DownloadProgress for NoProgress {
    fn set_total(&self, _bytes: u64) {}

    fn advance(&self, _bytes: u64) {}

    fn restart(&self) {}
}

/// A request for a package. Registry tokens are not sent for providers (facts/providers 2.8), and
/// for modules only if the registry itself serves the package (facts/modules 2.4). User information
/// in the URL, or the entry for its host in `.netrc`, is sent to that host as basic authentication.
#[derive(Debug, Clone)]
pub struct DownloadRequest {
    /// Where the first request goes, before any redirect.
    pub url: Url,
    /// Where to get a new URL if `url` is refused.
    pub renewal: Option<Arc<dyn UrlRenewal>>,
    /// The announced digest of the package. If it is known, existing content of the target is
    /// treated as the beginning of the package, and only the rest is requested.
    pub digest: Option<Sha256Digest>,
    /// The size of the package in bytes, if known from elsewhere.
    pub expected_size: Option<u64>,
    /// The token for the host of `url`. It is not sent after a redirect to another origin, or to a
    /// renewed URL.
    pub bearer: Option<Secret>,
    /// The maximum size in bytes.
    pub max_size: u64,
    /// A longer redirect chain is an error.
    pub max_redirects: usize,
    /// How often to try again after a transient error.
    pub retry: RetryPolicy,
}

impl DownloadRequest {
    /// A request for `url` with a body of at most `max_size` bytes, without a token or a known
    /// digest. It follows up to ten redirects, like Go's client, which the tools use for packages.
    pub fn new(url: Url, max_size: u64, retry: RetryPolicy) -> Self {
        Self {
            url,
            renewal: None,
            digest: None,
            expected_size: None,
            bearer: None,
            max_size,
            max_redirects: 10,
            retry,
        }
    }
}

/// A downloaded package that has not been verified.
#[derive(Debug, Clone)]
pub struct DownloadedFile {
    /// The SHA-256 digest of the whole file. The caller must compare it with the expected digest.
    pub digest: Sha256Digest,
    /// The size of the file in bytes, including any part from an earlier run.
    pub size: u64,
    /// The URL that sent the package, after redirects.
    pub(crate) final_url: Url,
    /// Whether the file combines several responses.
    is_multipart: bool,
}

/// Gets a new download URL from the registry or mirror that issued the first one, which may have
/// expired.
///
/// Some sources sign each URL for a short time, Artifactory for 90 seconds. The tools ask for a URL
/// just before they use it, but ours can wait in a queue. So a source is asked again if its URL is
/// refused.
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

impl Client {
    /// Downloads a package into `target` and hashes it while it arrives.
    ///
    /// An interrupted download is resumed if a validator shows that the file is the same, and
    /// otherwise started over. If the digest is known, a partial file from an earlier run is also
    /// resumed; if the result has the wrong digest, the package is downloaded again from the
    /// beginning. Nothing is requested if the file is already complete. When this function returns,
    /// the file is complete but not synced; `TempFile::persist` does that.
    ///
    /// If the URL is refused, at the start or midway, the download continues at the URL from the
    /// request's `renewal`. That URL is renewed in turn only after it has made progress.
    ///
    /// Fails if the URL or a redirect is not allowed, a network error or an unexpected status
    /// outlasts the retries, the size is wrong, or `target` cannot be written. A wrong digest is
    /// not an error: the caller verifies it.
    #[boxed]
    pub async fn download(
        &self,
        request: &DownloadRequest,
        target: &TempFile,
        progress: &dyn DownloadProgress,
    ) -> Result<DownloadedFile, HttpError> {
        let with_login =
            DownloadRequest { url: self.url_with_credentials(&request.url), ..request.clone() };
        let result = self.download_from(&with_login, target, progress).await;

        // OpenTofu sends no login from `.netrc` for providers, so its users never notice a stale
        // one for a host that needs none.
        let is_refused = matches!(result, Err(HttpError::UnexpectedStatus { status: 401, .. }));
        if is_refused && with_login.url != request.url {
            let anonymous = self.without_netrc();
            let retried = Box::pin(anonymous.download_from(request, target, progress)).await;
            return retried.or(result);
        }
        result
    }

    async fn download_from(
        &self,
        request: &DownloadRequest,
        target: &TempFile,
        progress: &dyn DownloadProgress,
    ) -> Result<DownloadedFile, HttpError> {
        if let Some(digest) = request.digest {
            let downloaded = Transfer::new(self, request, target, progress, true)?.run().await?;
            if !downloaded.is_multipart || downloaded.digest == digest {
                return Ok(downloaded);
            }

            let url = RedactedUrl::new(&request.url);
            tracing::info!("the parts of `{url}` do not match, starting over");
            progress.restart();
        }

        Transfer::new(self, request, target, progress, false)?.run().await
    }
}
